/** Tests of the leader job runner: pauses, pacing, failures and changes of leader. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ExecuteDone } from '../../api/execute.ts'
import type { LeaderJob } from '../../api/group.ts'
import { LeaderJobRunner } from './job-runner.ts'

const COMMAND = { code: 1, args: [] }
const RANGE = { from: 'a', to: 'b' }
const OK = { reply: Buffer.from('+OK\r\n'), error: null }
const REFUSED = { reply: Buffer.alloc(0), error: 'NO_LEADER' } as const

function start(run: LeaderJob['run']) {
  const group = { isLeader: true, readError: null as Error | null, pending: [] as ExecuteDone[], stops: 0 }
  const runner = new LeaderJobRunner({
    leaderTimeMs: () => (group.isLeader ? 5_000 : null),
    readRange: (_range, _limit, done) => done(group.readError, [{ key: 'a', value: Buffer.alloc(0) }]),
    submit: (_command, done) => group.pending.push(done),
  })
  runner.add({ name: 'job', intervalMs: 1_000, run, stop: () => group.stops++ })
  return { group, runner }
}

test('a pass starts only on the leader, and one interval after the last pass ended', () => {
  const times: number[] = []
  const { group, runner } = start(function* (pass) {
    yield* pass.read(RANGE, 1)
    times.push(pass.nowMs())
  })
  group.isLeader = false
  runner.tick(0)
  assert.deepEqual(times, [])
  group.isLeader = true
  for (const nowMs of [10, 20, 1_009]) runner.tick(nowMs)
  assert.deepEqual(times, [5_000])
  runner.tick(1_010)
  assert.deepEqual(runner.metrics, [{ name: 'job', rowsRead: 2, commands: 0, failures: 0 }])
})

test('sleep() waits for a later tick and bounds the commands in flight', () => {
  const { group, runner } = start(function* (pass) {
    for (;;) {
      pass.propose(COMMAND)
      yield* pass.sleep(0, 2)
    }
  })
  runner.tick(0)
  assert.equal(group.pending.length, 1)
  for (let nowMs = 10; nowMs < 100; nowMs += 10) runner.tick(nowMs)
  assert.equal(group.pending.length, 3)
  group.pending.shift()?.(OK)
  runner.tick(100)
  assert.equal(group.pending.length, 3)
})

test('a failed read or command ends the pass, is counted, and is retried after a pause', () => {
  const seen: string[] = []
  const { group, runner } = start(function* (pass) {
    seen.push('begin')
    yield* pass.read(RANGE, 1)
    seen.push(String(yield* pass.submit(COMMAND)))
  })
  group.readError = new Error('damaged')
  runner.tick(0)
  runner.tick(100)
  assert.deepEqual(seen, ['begin'])
  group.readError = null
  runner.tick(200)
  group.pending.shift()?.(REFUSED)
  runner.tick(400)
  group.pending.shift()?.(OK)
  assert.deepEqual(seen, ['begin', 'begin', 'begin', '+OK\r\n'])
  assert.deepEqual(runner.metrics, [{ name: 'job', rowsRead: 2, commands: 2, failures: 2 }])
})

test('an error reply that the job does not read counts as a failure', () => {
  const { group, runner } = start(function* (pass) {
    for (;;) {
      pass.propose(COMMAND)
      yield* pass.sleep(0)
    }
  })
  runner.tick(0)
  group.pending.shift()?.({ reply: Buffer.from('-ERR no\r\n'), error: null })
  runner.tick(10)
  assert.deepEqual(runner.metrics, [{ name: 'job', rowsRead: 0, commands: 1, failures: 1 }])
})

test('a pass does not outlive leadership, and the next one waits for its commands', () => {
  const seen: string[] = []
  const { group, runner } = start(function* (pass) {
    seen.push('begin')
    yield* pass.submit(COMMAND)
    seen.push('end')
  })
  runner.tick(0)
  group.isLeader = false
  runner.tick(10)
  runner.tick(20)
  assert.equal(group.stops, 1)
  group.isLeader = true
  runner.tick(30)
  group.pending.shift()?.(OK)
  assert.deepEqual(seen, ['begin'])
  runner.tick(40)
  assert.deepEqual(seen, ['begin', 'begin'])
})

test('reads that end at once do not grow the stack', () => {
  const { runner } = start(function* (pass) {
    for (let i = 0; i < 100_000; i++) yield* pass.read(RANGE, 1)
  })
  runner.tick(0)
  assert.equal(runner.metrics[0]?.rowsRead, 100_000)
})
