/** Tests of group commit: how long commands wait for others. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import { GroupCommit } from './group-commit.ts'

const { entryDelayMs } = limits
/** The round trip of an entry, and the time that an answered client takes to return. */
const ROUND_TRIP_MS = 0.8
const RETURN_MS = 0.1

/** Sends and applies batches of the given sizes. After each, its clients return at once, one by one. */
function runClosedLoop(groupCommit: GroupCommit, sizes: readonly number[], backMs = RETURN_MS): number {
  let nowMs = 0
  for (const [i, size] of sizes.entries()) {
    assert.equal(groupCommit.waitMs(size, 0, nowMs), 0)
    groupCommit.sent(i, size, nowMs)
    nowMs += ROUND_TRIP_MS
    groupCommit.applied(i, 0, nowMs)
    groupCommit.onIteration(nowMs)
    nowMs += backMs
  }
  return nowMs
}

test('R1: a lone client waits for nobody', () => {
  runClosedLoop(new GroupCommit(), new Array(100).fill(1))
})

test('R1: commands wait until they are as many as those under way, for 4 ms at most', () => {
  const groupCommit = new GroupCommit()
  groupCommit.sent(1, 2, 0)
  assert.equal(groupCommit.waitMs(1, 1, 1), entryDelayMs - 1)
  assert.equal(groupCommit.waitMs(2, 1, 1), 0)
  assert.equal(groupCommit.waitMs(1, entryDelayMs, 4), 0)
  groupCommit.sent(2, 2, 4)
  assert.equal(groupCommit.waitMs(3, 0, 4), entryDelayMs)
  groupCommit.applied(1, 3, 5)
  assert.equal(groupCommit.waitMs(3, 1, 5), 0)
})

test('R1: who always came back at once is waited for, once nothing is under way', () => {
  const groupCommit = new GroupCommit()
  const nowMs = runClosedLoop(groupCommit, new Array(20).fill(4))
  assert.equal(groupCommit.waitMs(4, 0, nowMs), 0)
  groupCommit.sent(20, 4, nowMs)
  assert.equal(groupCommit.waitMs(5, 0, nowMs), entryDelayMs, 'others wait for those under way')
  groupCommit.applied(20, 5, nowMs + ROUND_TRIP_MS)
  groupCommit.onIteration(nowMs + ROUND_TRIP_MS)
  assert.ok(
    groupCommit.waitMs(8, 0, nowMs + ROUND_TRIP_MS + RETURN_MS) > 0,
    'and then for those just answered',
  )
  assert.equal(groupCommit.waitMs(9, 0, nowMs + ROUND_TRIP_MS + RETURN_MS), 0)
})

test('R1: one who does not come back is waited for once, for a moment', () => {
  const groupCommit = new GroupCommit()
  const nowMs = runClosedLoop(groupCommit, new Array(20).fill(4))
  const waitMs = groupCommit.waitMs(3, 0, nowMs)
  assert.ok(waitMs > 0 && waitMs < 1, `${waitMs} ms`)
  assert.equal(groupCommit.waitMs(3, 1, nowMs + 1), 0)
  groupCommit.sent(20, 3, nowMs + 1)
  groupCommit.applied(20, 0, nowMs + 2)
  groupCommit.onIteration(nowMs + 2)
  assert.equal(groupCommit.waitMs(3, 0, nowMs + 2 + RETURN_MS), 0)
})

test('R1: nobody waits for clients that take their time, nor for all while entries take long', () => {
  const slowClients = new GroupCommit()
  const nowMs = runClosedLoop(slowClients, new Array(20).fill(4), 2)
  assert.equal(slowClients.waitMs(1, 0, nowMs), 0)
  const farNodes = new GroupCommit()
  const laterMs = runClosedLoop(farNodes, new Array(20).fill(4))
  farNodes.sent(20, 4, laterMs)
  farNodes.applied(20, 0, laterMs + entryDelayMs)
  farNodes.onIteration(laterMs + entryDelayMs)
  assert.equal(farNodes.waitMs(1, 0, laterMs + entryDelayMs), 0)
})

test('R1: where an entry takes 4 ms or more, commands wait for 1 ms at most', () => {
  const groupCommit = new GroupCommit()
  groupCommit.sent(1, 2, 0)
  groupCommit.sent(2, 2, 0)
  groupCommit.applied(1, 0, entryDelayMs)
  assert.equal(groupCommit.waitMs(1, 0, 5), 1)
  assert.equal(groupCommit.waitMs(1, 1, 6), 0)
  groupCommit.sent(3, 1, 6)
  groupCommit.applied(3, 0, 6 + ROUND_TRIP_MS)
  groupCommit.sent(4, 2, 7)
  assert.equal(groupCommit.waitMs(1, 0, 7), entryDelayMs, 'and longer again once it is quick')
})

test('R20: applying may stand still while more and more leaves', () => {
  const groupCommit = new GroupCommit()
  for (let i = 1; i <= 2_500; i++) groupCommit.sent(i, 1, i)
  groupCommit.applied(2_499, 0, 3_000)
  assert.equal(groupCommit.waitMs(1_501, 0, 3_000), 0)
  assert.equal(groupCommit.waitMs(1_500, 0, 3_000), 1)
  groupCommit.applied(2_500, 0, 3_000)
  assert.equal(groupCommit.waitMs(1, 0, 3_000), 0)
})
