/** Tests of how a QueryTask ends when it is canceled or evicted. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ExecuteOptions, ROOT } from '../../api/execute.ts'
import type { Clock } from '../../lib/clock.ts'
import { Scheduler } from '../../lib/scheduler.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { drive, onOwnDriver, wait } from '../runtime/driver.ts'
import { PausedQueries } from '../runtime/paused-queries.ts'
import { RunControl } from '../runtime/run-control.ts'
import { QueryTask } from './query-task.ts'

/** Runs `work` as an execution. `events` also gets its closing and the code of the task's failure. */
function start(events: string[], work: Pauses, control = new RunControl()) {
  const deferred: (() => void)[] = []
  const time = { nowMs: 0 }
  const clock = {
    defer: (callback: () => void) => deferred.push(callback),
    monotonicMs: () => time.nowMs,
    setTimer: () => ({ cancel: () => {} }),
  } as unknown as Clock
  const scheduler = new Scheduler(clock)
  const paused = new PausedQueries(clock)
  const options = { principal: ROOT, session: { closed: false }, deadlineMs: Infinity } as ExecuteOptions
  function* query(): Pauses {
    const task = new QueryTask({ clock, scheduler }, paused, { options, control, worked: () => {} }, true)
    yield* task.run(() => ({ step: () => work.next().value ?? 'done', close: () => events.push('closed') }))
  }
  drive(
    scheduler,
    query(),
    () => events.push('done'),
    (thrown) => events.push((thrown as SqlFailure).code),
  )
  const runSlices = (): void => {
    while (deferred.length > 0) deferred.shift()?.()
  }
  runSlices()
  return { paused, time, runSlices }
}

test('a canceled query waits for all of its request, and then closes its execution', () => {
  const events: string[] = []
  const answers: (() => void)[] = []
  function* request(): Pauses {
    yield* wait((done) => answers.push(done))
    yield* wait((done) => answers.push(done))
    events.push('answered')
  }
  function* work(): Pauses {
    yield* onOwnDriver(request())
    events.push('continued')
  }
  const control = new RunControl()
  const { runSlices } = start(events, work(), control)
  control.cancel(new SqlFailure('CANCELED'))
  answers[0]?.()
  runSlices()
  assert.deepEqual(events, [])
  answers[1]?.()
  runSlices()
  assert.deepEqual(events, ['answered', 'closed', 'CANCELED'])
})

test('an evicted query ends at once, even if it has been woken and waits for a slice', () => {
  const events: string[] = []
  const control = new RunControl()
  function* work(): Pauses {
    control.sleepMs = 60_000
    yield 'again'
  }
  const { paused, time, runSlices } = start(events, work(), control)
  time.nowMs = 5_000
  control.resume()
  assert.ok(paused.freeSnapshot())
  assert.deepEqual(events, ['closed', 'SNAPSHOT_TOO_OLD'])
  runSlices()
  assert.deepEqual([events.length, paused.freeSnapshot(), control.wake], [2, false, null])
})
