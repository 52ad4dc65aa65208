/** Tests of the replicas that a node creates and deletes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NO_PLACEMENT } from '../engine/shards/placement.ts'
import { nextReplicaChange } from './replica-changes.ts'

const SELF = 100

/** For a node whose log has generation 5, and a placement whose newest replica is on `node`. */
function change(isDeleted: boolean, node: number, generation: number) {
  const shards = [{ replicas: [{ node, generation }], move: null, generation, preferredLeader: node }]
  return nextReplicaChange({ ...NO_PLACEMENT, shards }, SELF, new Map([[1, { generation: 5, isDeleted }]]))
}

test('M25: a replayed placement neither revives a deleted replica nor deletes a newer one', () => {
  for (const generation of [4, 5]) assert.equal(change(true, SELF, generation), null)
  for (const node of [SELF, 200]) assert.equal(change(false, node, 4), null)
})

test('M25: a node deletes its old replica before it creates a later one', () => {
  for (const node of [SELF, 200])
    assert.deepEqual(change(false, node, 6), { shard: 1, generation: 5, isDeleted: true })
  assert.deepEqual(change(true, SELF, 6), { shard: 1, generation: 6, isDeleted: false })
})
