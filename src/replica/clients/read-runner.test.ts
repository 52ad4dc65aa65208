/** Tests of the read runner: misses, reads that wait for a tick (R12), and completion callbacks. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stateCommand } from '../../engine/kv/kv-command.ts'
import type { Engine } from '../../engine/types.ts'
import type { Command } from '../../protocol/commands.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import { MISS, type Store } from '../../storage/lsm/types.ts'
import type { OrderedSession, PendingRead } from './pending.ts'
import { ReadRunner } from './read-runner.ts'

function fixture() {
  const answers: (ErrorCode | null)[] = []
  const ticks: number[] = []
  const fetches: (() => void)[] = []
  const ranges: (() => void)[] = []
  const jobs: (() => void)[] = []
  const boundaries: ((inTime: boolean) => void)[] = []
  const lookUps: ((error: Error | null) => void)[] = []
  const state = {
    stampMs: 100,
    dueMs: Number.POSITIVE_INFINITY,
    missing: false,
    isLong: false,
    isOrder: false,
    bytes: 0,
    canPin: true,
    hasTime: true,
  }
  const engine = {
    get stampMs() {
      return state.stampMs
    },
    missedKeys: [],
    missedRanges: [],
    executeRead: (_: Command, nowMs: number) => {
      if (state.missing) throw MISS
      const needsTick = nowMs >= state.dueMs && state.stampMs < state.dueMs
      if (state.isOrder) {
        const rows = [['row'], []]
        const order = {
          bytes: state.bytes,
          needsTick: false,
          nextKeys: () => rows.shift(),
          take: () => {},
          reply: () => OK_REPLY,
        }
        return { kind: 'long', read: order }
      }
      if (state.isLong) return { kind: 'long', read: { needsTick, range: {}, reply: () => OK_REPLY } }
      return needsTick ? { kind: 'tick' } : { kind: 'reply', reply: OK_REPLY }
    },
  } as unknown as Engine
  const store = {
    get canPin() {
      return state.canPin
    },
    pin: () => ({
      scan: (_range: unknown, _visit: unknown, done: (error: null) => void) => done(null),
      lookUp: (_keys: unknown, _visit: unknown, done: (error: Error | null) => void) => lookUps.push(done),
      release: () => {},
    }),
    fetch: (
      _keys: readonly string[],
      _ranges: readonly unknown[],
      done: (error: null, pin: { release(): void }) => void,
    ) => fetches.push(() => done(null, { release: () => {} })),
    fetchRange: (...[, , , done]: Parameters<Store['fetchRange']>) =>
      ranges.push(() => done(null, [{ key: 'due', value: Buffer.alloc(0) }])),
  } as unknown as Store
  const runner = new ReadRunner({
    staleMs: () => engine.stampMs,
    slicedReplyBytes: 100,
    engine,
    store,
    queue: { hasTime: () => state.hasTime, push: (job) => jobs.push(job) },
    rttMs: () => NaN,
    atBoundary: (_deadlineMs, done) => boundaries.push(done),
    wantTick: (nowMs) => ticks.push(nowMs),
  })
  const session: OrderedSession = { id: 1, closed: false, lastWrite: 0, newestWrite: null, reads: [] }
  const read = (nowMs: number): PendingRead => ({
    session,
    command: { spec: { name: 'get' } } as unknown as Command,
    consistency: 'linearizable',
    deadlineMs: 5_000,
    done: (result) => answers.push(result.error),
    after: null,
    nowMs,
    rules: null,
  })
  return { runner, answers, ticks, fetches, ranges, jobs, boundaries, lookUps, state, read, session }
}

test('R12: a read of a key that is due waits for a tick, which is asked for again until it comes', () => {
  const { runner, answers, ticks, state, read } = fixture()
  state.dueMs = 150
  runner.serve(read(200))
  runner.tick(1_000, true)
  runner.tick(1_010, true)
  runner.tick(1_250, true)
  assert.deepEqual([ticks, answers], [[200, 200, 200], []])
  state.stampMs = 200
  runner.applied()
  runner.tick(2_000, true)
  assert.deepEqual([ticks.length, answers], [3, [null]])
})

test('R12: so does one that was made in slices and left out a field that is due', () => {
  const { runner, answers, ticks, state, read } = fixture()
  state.isLong = true
  state.dueMs = 150
  runner.serve(read(200))
  assert.deepEqual([ticks, answers], [[200], []])
  state.stampMs = 200
  runner.applied()
  assert.deepEqual([ticks.length, answers], [1, [null]])
})

test('R3: one that is made in slices goes on when a write behind it is applied, on the state ahead of that', () => {
  const { runner, answers, lookUps, state, read } = fixture()
  state.isOrder = true
  for (const error of [null, Object.assign(new Error(), { code: 'GONE' })]) {
    const long = read(0)
    runner.serve(long)
    assert.ok(runner.serveNow(long, () => {}))
    assert.ok(long.done !== null)
    lookUps.pop()?.(error)
  }
  assert.deepEqual([answers, lookUps.length], [[null, 'NOT_READY'], 0])
})

test('C13: replies that are made in slices share the memory for clients, and give it back', () => {
  const { runner, answers, lookUps, state, read } = fixture()
  state.isOrder = true
  for (const bytes of [60, 60, 101]) {
    state.bytes = bytes
    runner.serve(read(0))
  }
  lookUps.pop()?.(null)
  state.bytes = 100
  runner.serve(read(0))
  lookUps.pop()?.(null)
  assert.deepEqual(answers, ['OVERLOADED', 'TOO_LARGE', null, null])
})

test('R15: one that came within an entry is made in slices behind it, or refused at its deadline', () => {
  const { runner, answers, boundaries, state, read } = fixture()
  state.isLong = true
  state.canPin = false
  runner.serve(read(0))
  runner.serve(read(0))
  assert.deepEqual(answers, [])
  state.canPin = true
  boundaries[0]?.(true)
  boundaries[1]?.(false)
  assert.deepEqual(answers, [null, 'BEHIND'])
})

test('R15: reads that wait for a tick are refused at their deadline, without a majority, and at the end', () => {
  const { runner, answers, state, read } = fixture()
  state.dueMs = 150
  runner.serve(read(200))
  runner.tick(4_999, true)
  assert.deepEqual(answers, [])
  runner.tick(5_000, true)
  runner.serve(read(200))
  runner.tick(0, false)
  runner.serve(read(200))
  runner.close()
  assert.deepEqual(answers, ['NO_LEADER', 'NO_QUORUM', 'SHUTTING_DOWN'])
})

test('R17: a read that waits for the store is answered when its node ends, and once', () => {
  const { runner, answers, fetches, state, read } = fixture()
  state.missing = true
  runner.serve(read(0))
  runner.close()
  assert.deepEqual(answers, ['SHUTTING_DOWN'])
  state.missing = false
  fetches[0]?.()
  assert.deepEqual(answers, ['SHUTTING_DOWN'])
})

test('R17: so are the reads that still wait for a time slice', () => {
  const { runner, answers, jobs, state, read } = fixture()
  state.hasTime = false
  for (let count = 0; count < 3; count++) runner.serve(read(0))
  jobs.shift()?.()
  runner.close()
  assert.deepEqual(answers, [null, 'SHUTTING_DOWN', 'SHUTTING_DOWN'])
  for (const job of jobs) job()
  assert.equal(answers.length, 3)
})

test('R3: the applier is told once a read ahead of a write is answered, whoever answered it', () => {
  const { runner, answers, fetches, state, read } = fixture()
  state.missing = true
  const one = read(0)
  let notified = 0
  runner.serve(one)
  assert.equal(
    runner.serveNow(one, () => notified++),
    false,
  )
  fetches[0]?.()
  fetches[1]?.()
  assert.equal(notified, 0)
  state.missing = false
  fetches[2]?.()
  fetches[3]?.()
  assert.deepEqual([answers, notified], [[null], 1])
})

test('R12: with another leader what waits for a tick is confirmed anew: at the applied stamp it might be over', () => {
  const { runner, answers, state, read } = fixture()
  state.dueMs = 150
  runner.serve(read(200))
  assert.deepEqual(answers, [])
  const [waiting] = runner.takeWaiting()
  assert.deepEqual([waiting?.nowMs, answers, runner.isWaiting], [0, [], false])
})

test('R12: a listing does not wait for a tick that was applied while it looked for due keys', () => {
  const { runner, answers, ranges, state, read } = fixture()
  runner.serve({ ...read(200), command: stateCommand(0) })
  state.stampMs = 200
  runner.applied()
  assert.equal(ranges.length, 1)
  ranges[0]?.()
  assert.deepEqual([answers, runner.isWaiting], [[null], false])
})
