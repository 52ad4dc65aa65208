/** Tests of a consumer group's cursor, against a model that tracks every message. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { GroupCursor, type OffsetRange } from './group-cursor.ts'

const TIMEOUT_MS = 60

const ask = (count: number, consumer = 0) => ({ consumer, count, timeoutMs: TIMEOUT_MS })

test('slow, dead and impatient consumers with ids never lose a message or share one before its claim ends', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = new SeededRandom(seed)
    const below = (bound: number): number => random.below(bound)
    let cursor = new GroupCursor(0)
    const processed = new Set<number>()
    const claimedUntil = new Map<number, number>()
    const batches: OffsetRange[] = []
    let [end, nowMs] = [0, 1]
    for (let step = 0; step < 400; step++) {
      cursor = GroupCursor.decode(cursor.encode())
      end += below(3)
      nowMs += below(10)
      if (below(2) === 0) {
        const batch = must(cursor.claim(ask(1 + below(8), 1 + step), end, nowMs), 'batch')
        for (let offset = batch.from; offset < batch.to; offset++) {
          assert.ok((claimedUntil.get(offset) ?? 0) <= nowMs, `seed ${seed}: ${offset} is claimed twice`)
          claimedUntil.set(offset, nowMs + TIMEOUT_MS)
        }
        if (batch.from < batch.to) batches.push(batch)
      } else if (batches.length > 0) {
        // Any consumer, however late, processes a part of its batch.
        const { from, to } = batches.splice(below(batches.length), 1)[0] as OffsetRange
        const last = from + below(to - from)
        for (let offset = from; offset <= last; offset++) processed.add(offset)
        cursor.acknowledge(last, 1)
      }
    }
    while (cursor.hasAvailable(end, nowMs + TIMEOUT_MS)) {
      const { from, to } = must(cursor.claim(ask(5), end, nowMs + TIMEOUT_MS), 'batch')
      for (let offset = from; offset < to; offset++) processed.add(offset)
      cursor.acknowledge(to - 1, 1)
    }
    assert.deepEqual([processed.size, cursor.committed, cursor.pending], [end, end - 1, 0], `seed ${seed}`)
  }
})

test('retention counts what it takes from the group, but not what a consumer is still working on', () => {
  const cursor = new GroupCursor(0)
  cursor.claim(ask(3), 20, 0)
  cursor.claim(ask(3), 20, 50)
  assert.equal(cursor.skipTo(10, TIMEOUT_MS), 3 + 4)
  cursor.acknowledge(5, 0)
  assert.deepEqual([cursor.committed, cursor.skipped], [9, 7])
})

test('a group at its limit of claims gets no new ones, but can be drained in smaller batches', () => {
  const cursor = new GroupCursor(0)
  const end = 4 * limits.topicClaims
  for (let count = 0; count < limits.topicClaims; count++) cursor.claim(ask(2, 2 + count), end, 0)
  assert.equal(cursor.claim(ask(2, 1), end, 0), null)
  assert.deepEqual(cursor.claim(ask(1), end, TIMEOUT_MS), { from: 0, to: 1 })
})

test('an anonymous consumer may poll any number of batches, and acknowledge only the last', () => {
  const cursor = new GroupCursor(0)
  const end = 3 * limits.topicClaims
  for (let from = 0; from < end; from++)
    assert.deepEqual(cursor.claim(ask(1), end, 0), { from, to: from + 1 })
  cursor.acknowledge(end - 1, 0)
  assert.deepEqual([cursor.committed, cursor.hasAvailable(end, TIMEOUT_MS)], [end - 1, false])
})

test('an anonymous acknowledgment covers neither the batch of a consumer with an id, nor what nobody received', () => {
  const cursor = new GroupCursor(0)
  for (const consumer of [7, 0, 0, 0]) cursor.claim(ask(4, consumer), 16, 0)
  cursor.restore({ from: 6, to: 8 })
  cursor.acknowledge(15, 0)
  cursor.restore({ from: 9, to: 12 })
  assert.deepEqual(
    [1, 2, 3].map(() => cursor.claim(ask(9), 16, TIMEOUT_MS)),
    [
      { from: 0, to: 4 },
      { from: 6, to: 8 },
      { from: 9, to: 12 },
    ],
  )
})
