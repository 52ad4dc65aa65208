/** Tests of the driver of generators. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Scheduler } from '../../lib/scheduler.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { currentDriver, drive, inParallel, onOwnDriver, wait } from './driver.ts'

function start(work: Pauses<unknown>) {
  const deferred: (() => void)[] = []
  const scheduler = new Scheduler({ defer: (callback) => deferred.push(callback), monotonicMs: () => 0 })
  const ends: unknown[] = []
  drive(
    scheduler,
    work,
    (result) => ends.push(result),
    (thrown) => ends.push({ thrown }),
  )
  return { ends, nextSlice: () => deferred.shift()?.() }
}

test('answers that come at once cause no pause, and do not grow the stack', () => {
  function* count(): Pauses<number> {
    let sum = 0
    for (let step = 0; step < 100_000; step++) sum += yield* wait<number>((done) => done(1))
    return sum
  }
  assert.deepEqual(start(count()).ends, [100_000])
})

test('a request that throws before it is sent does not count as a wait', () => {
  function* refused(): Pauses<number> {
    try {
      yield* wait(() => assert.fail('refused'))
    } catch {}
    return currentDriver().waits
  }
  assert.deepEqual(start(refused()).ends, [0])
})

test('an answer resumes the generator at once, and no other call does', () => {
  let answer = (_text: string): void => {}
  let ready = (): void => {}
  function* ask(): Pauses<string> {
    ready = currentDriver().ready
    return yield* wait<string>((done) => {
      answer = done
    })
  }
  const { ends } = start(ask())
  ready()
  assert.deepEqual(ends, [])
  answer('a')
  ready()
  assert.deepEqual(ends, ['a'])
})

test('after its time slice, only the scheduler resumes the generator', () => {
  let ready = (): void => {}
  function* pause(): Pauses<string> {
    ready = currentDriver().ready
    yield 'again'
    return 'over'
  }
  const { ends, nextSlice } = start(pause())
  ready()
  assert.deepEqual(ends, [])
  nextSlice()
  assert.deepEqual(ends, ['over'])
})

test('a wake that comes before its pause is not lost', () => {
  function* early(): Pauses<string> {
    currentDriver().ready()
    yield 'waiting'
    return 'woken'
  }
  assert.deepEqual(start(early()).ends, ['woken'])
})

test('a generator that starts another keeps its own driver, also if the other one fails', () => {
  const answers: (() => void)[] = []
  function* failing(): Pauses {
    yield* wait((done) => done())
    throw 'failure'
  }
  function* outer(): Pauses<unknown> {
    const inner = start(failing())
    yield* wait((done) => answers.push(done))
    return inner.ends
  }
  const { ends } = start(outer())
  answers[0]?.()
  assert.deepEqual(ends, [[{ thrown: 'failure' }]])
})

test('interrupt() does not wait for the next slice', () => {
  let interrupt = (): void => {}
  function* pause(): Pauses<string> {
    const driver = currentDriver()
    interrupt = () => driver.interrupt()
    yield 'again'
    return 'over'
  }
  const { ends, nextSlice } = start(pause())
  interrupt()
  assert.deepEqual(ends, ['over'])
  nextSlice()
  assert.deepEqual(ends, ['over'])
})

test('recursion through own drivers is resumed without the frames of its callers', () => {
  let deepest = 0
  function* descend(left: number): Pauses<number> {
    deepest = Math.max(deepest, currentDriver().nesting)
    yield 'again'
    return left === 0 ? 0 : 1 + (yield* onOwnDriver(descend(left - 1)))
  }
  const { ends, nextSlice } = start(descend(200))
  nextSlice()
  assert.deepEqual([ends, deepest], [[200], 2])
})

test('parallel work throws its first failure only when all of it has ended', () => {
  const answers: (() => void)[] = []
  function* fail(name: string): Pauses {
    yield* wait((done) => answers.push(done))
    throw name
  }
  const { ends } = start(inParallel([fail('a'), fail('b')]))
  answers[1]?.()
  assert.deepEqual(ends, [])
  answers[0]?.()
  assert.deepEqual(ends, [{ thrown: 'b' }])
})
