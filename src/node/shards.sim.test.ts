/** Tests of a node with several Raft groups: bootstrap, status, log lines and shutdown. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'

test('M1: a cluster keeps its shards, and warns about a flag that differs', () => {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  for (const [at, machine] of cluster.machines.entries()) {
    machine.crash()
    machine.shards = 2 * at
  }
  cluster.startAll()
  for (const { node } of cluster.machines)
    assert.deepEqual(
      node?.status().groups.map(({ leader }) => leader !== ''),
      [true, true, true],
    )
  assert.deepEqual(
    cluster.notes.filter((note) => note.includes('shards_ignored')),
    ['n3: --shards 4 is ignored, because the cluster was created with --shards 2 {"event":"shards_ignored"}'],
  )
})
