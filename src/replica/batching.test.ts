/** Tests of group commit: how long commands wait for others. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../protocol/limits.ts'
import { Gathering } from './batching.ts'

const { entryDelayMs } = limits
/** The round trip of an entry, and the time that an answered client takes to return. */
const WAY_MS = 0.8
const BACK_MS = 0.1

/** Sends and applies batches of the given sizes. After each, its clients return at once, one by one. */
function habit(gathering: Gathering, sizes: readonly number[], backMs = BACK_MS): number {
  let nowMs = 0
  for (const [i, size] of sizes.entries()) {
    assert.equal(gathering.waitMs(size, 0, nowMs), 0)
    gathering.left(i, size, nowMs)
    nowMs += WAY_MS
    gathering.applied(i, 0, nowMs)
    gathering.onTurn(nowMs)
    nowMs += backMs
  }
  return nowMs
}

test('R1: a lone client waits for nobody', () => {
  habit(new Gathering(), new Array(100).fill(1))
})

test('R1: commands wait until they are as many as those under way, for 4 ms at most', () => {
  const gathering = new Gathering()
  gathering.left(1, 2, 0)
  assert.equal(gathering.waitMs(1, 1, 1), entryDelayMs - 1)
  assert.equal(gathering.waitMs(2, 1, 1), 0)
  assert.equal(gathering.waitMs(1, entryDelayMs, 4), 0)
  gathering.left(2, 2, 4)
  assert.equal(gathering.waitMs(3, 0, 4), entryDelayMs)
  gathering.applied(1, 3, 5)
  assert.equal(gathering.waitMs(3, 1, 5), 0)
})

test('R1: who always came back at once is waited for, once nothing is under way', () => {
  const gathering = new Gathering()
  const nowMs = habit(gathering, new Array(20).fill(4))
  assert.equal(gathering.waitMs(4, 0, nowMs), 0)
  gathering.left(20, 4, nowMs)
  assert.equal(gathering.waitMs(5, 0, nowMs), entryDelayMs, 'others wait for those under way')
  gathering.applied(20, 5, nowMs + WAY_MS)
  gathering.onTurn(nowMs + WAY_MS)
  assert.ok(gathering.waitMs(8, 0, nowMs + WAY_MS + BACK_MS) > 0, 'and then for those just answered')
  assert.equal(gathering.waitMs(9, 0, nowMs + WAY_MS + BACK_MS), 0)
})

test('R1: one who does not come back is waited for once, for a moment', () => {
  const gathering = new Gathering()
  const nowMs = habit(gathering, new Array(20).fill(4))
  const waitMs = gathering.waitMs(3, 0, nowMs)
  assert.ok(waitMs > 0 && waitMs < 1, `${waitMs} ms`)
  assert.equal(gathering.waitMs(3, 1, nowMs + 1), 0)
  gathering.left(20, 3, nowMs + 1)
  gathering.applied(20, 0, nowMs + 2)
  gathering.onTurn(nowMs + 2)
  assert.equal(gathering.waitMs(3, 0, nowMs + 2 + BACK_MS), 0)
})

test('R1: nobody waits for clients that take their time, nor for all while entries take long', () => {
  const slowClients = new Gathering()
  const nowMs = habit(slowClients, new Array(20).fill(4), 2)
  assert.equal(slowClients.waitMs(1, 0, nowMs), 0)
  const farNodes = new Gathering()
  const laterMs = habit(farNodes, new Array(20).fill(4))
  farNodes.left(20, 4, laterMs)
  farNodes.applied(20, 0, laterMs + entryDelayMs)
  farNodes.onTurn(laterMs + entryDelayMs)
  assert.equal(farNodes.waitMs(1, 0, laterMs + entryDelayMs), 0)
})

test('R1: where an entry takes 4 ms or more, commands wait for 1 ms at most', () => {
  const gathering = new Gathering()
  gathering.left(1, 2, 0)
  gathering.left(2, 2, 0)
  gathering.applied(1, 0, entryDelayMs)
  assert.equal(gathering.waitMs(1, 0, 5), 1)
  assert.equal(gathering.waitMs(1, 1, 6), 0)
  gathering.left(3, 1, 6)
  gathering.applied(3, 0, 6 + WAY_MS)
  gathering.left(4, 2, 7)
  assert.equal(gathering.waitMs(1, 0, 7), entryDelayMs, 'and longer again once it is quick')
})

test('R20: applying may stand still while more and more leaves', () => {
  const gathering = new Gathering()
  for (let i = 1; i <= 2_500; i++) gathering.left(i, 1, i)
  gathering.applied(2_499, 0, 3_000)
  assert.equal(gathering.waitMs(1_501, 0, 3_000), 0)
  assert.equal(gathering.waitMs(1_500, 0, 3_000), 1)
  gathering.applied(2_500, 0, 3_000)
  assert.equal(gathering.waitMs(1, 0, 3_000), 0)
})
