/** Tests of the apply trace: what the next process learns from each way in which a process can end. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '../lib/clock.ts'
import type { Disk, DiskFile } from '../storage/disk.ts'
import { ApplyTrace, decodeFailures } from './apply-trace.ts'

const LAST = 10

function fixture() {
  const state = { bytes: Buffer.alloc(0), writes: 0, nowMs: 0 }
  const file = {
    writeNow(_offset: number, bytes: Buffer) {
      state.bytes = Buffer.from(bytes)
      state.writes++
    },
    sync() {},
  } as unknown as DiskFile
  const clock = { monotonicMs: () => state.nowMs } as Clock
  const failures = () => decodeFailures(state.bytes, 0, 99)
  /** A process that begins to apply entries up to command 2 of `index`. */
  const replayTo = (index: number): ApplyTrace => {
    const options = { disk: {} as Disk, clock, folder: '', applied: 0, last: LAST }
    const trace = new ApplyTrace(options, file, failures())
    for (let at = 1; at <= index; at++) for (const command of [0, 1, 2]) trace.enter(at, command)
    return trace
  }
  return { state, failures, replayTo }
}

test('R21: repeated kills at one entry are counted, and the second one names the command', () => {
  const { failures, replayTo } = fixture()
  replayTo(7)
  assert.deepEqual(failures(), [{ index: 7, command: 0, count: 1 }])
  replayTo(7)
  assert.deepEqual(failures(), [{ index: 7, command: 2, count: 2 }])
})

test('R21: a stop or a kill before the entry keeps the record, and applying the entry clears it', () => {
  const { failures, replayTo } = fixture()
  replayTo(7)
  replayTo(7)
  replayTo(3).leave(2)
  replayTo(4)
  assert.deepEqual(failures(), [
    { index: 4, command: 0, count: 1 },
    { index: 7, command: 2, count: 2 },
  ])
  replayTo(7).leave(7)
  assert.deepEqual(failures(), [])
})

test('R21: a kill at an earlier command of the entry does not blame that command, but an exception does', () => {
  const { failures, replayTo } = fixture()
  replayTo(7).fail()
  for (const command of [0, 1]) {
    replayTo(6).enter(7, command)
    assert.equal(failures()[0]?.command, 2)
  }
  const trace = replayTo(6)
  trace.enter(7, 1)
  trace.fail()
  assert.equal(failures()[0]?.command, 1)
})

test('R21: kills at different entries, or after the replay, add up to nothing', () => {
  const { failures, replayTo } = fixture()
  for (const index of [2, 5, 9]) replayTo(index)
  assert.deepEqual(failures(), [{ index: 9, command: 0, count: 1 }])
  replayTo(LAST + 1)
  assert.deepEqual(failures(), [])
})

test('R21: new entries cause no write, unless one throws', () => {
  const { state, failures, replayTo } = fixture()
  const trace = replayTo(LAST + 1)
  state.writes = 0
  trace.leave(LAST + 1)
  for (const command of [0, 1]) trace.enter(LAST + 2, command)
  assert.equal(state.writes, 0)
  assert.deepEqual(trace.fail(), { index: LAST + 2, command: 1 })
  assert.deepEqual(failures(), [{ index: LAST + 2, command: 1, count: 1 }])
})

test('R21: a clean stop counts only if the entry has been under way for long', () => {
  const { state, failures, replayTo } = fixture()
  replayTo(7).leave(6)
  assert.deepEqual(failures(), [])
  const trace = replayTo(7)
  state.nowMs += 60_000
  trace.leave(6)
  assert.deepEqual(failures(), [{ index: 7, command: 2, count: 1 }])
})

test('R21: a damaged trace, and records outside the log to replay, are ignored', () => {
  const { state, failures, replayTo } = fixture()
  replayTo(7)
  assert.deepEqual([decodeFailures(state.bytes, 7, 99), decodeFailures(state.bytes, 0, 6)], [[], []])
  state.bytes[12] = 9
  assert.deepEqual(failures(), [])
})
