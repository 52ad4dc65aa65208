/** Tests of the distribution of owners, on which stored data depends. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupOfOwner, INCARNATION, shardOfSlot, slotOf } from './shards.ts'

test('M2: slots are those of Redis Cluster, and shards have equal ranges of them', () => {
  assert.deepEqual(
    ['123456789', 'foo', ''].map((key) => slotOf(Buffer.from(key))),
    [0x31c3, 12_182, 0],
  )
  assert.deepEqual(
    [0, 4_095, 4_096, 16_383].map((slot) => shardOfSlot(slot, 4)),
    [1, 1, 2, 4],
  )
})

test('M2: the whole name of an owner decides its shard, and its incarnation does not', () => {
  assert.equal(groupOfOwner('foo', 64), 48)
  assert.equal(groupOfOwner(`foo${INCARNATION}3`, 64), 48)
  assert.notEqual(groupOfOwner('{foo}', 64), 48)
  assert.equal(groupOfOwner('foo', 0), 0)
})
