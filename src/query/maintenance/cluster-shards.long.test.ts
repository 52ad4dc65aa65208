/** Tests of the CLUSTER statements, the system tables and the counters of a sharded cluster (M6). */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { Value } from '../../sql/types/value.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

const GROUPS = ['meta', 'shard1', 'shard2', 'shard3']

describe('CLUSTER with shards', () => {
  const cluster = new SmallCluster({ params: { shards: 3 } })
  const machine = must(cluster.machines[0], 'machine')
  const node = must(machine.node, 'node')
  const rowsOf = (text: string) => runSql(cluster, machine, text) as Value[][]
  const succeedsInAll = (action: string): void => {
    assert.deepEqual(
      rowsOf(`CLUSTER ${action}`).map((row) => row.slice(1, 4)),
      GROUPS.map((name) => [name, true, null]),
    )
    cluster.until('all leaders to be known', () =>
      node.status().groups.every(({ id, leader }) => leader === cluster.leaderOf(id).name),
    )
  }

  test('M6: TRANSFER LEADER moves every group, and the system tables show it', () => {
    succeedsInAll('TRANSFER LEADER 2')
    assert.deepEqual(
      rowsOf('SELECT group_id, group_type, current_leader, has_quorum FROM system.cluster_groups'),
      GROUPS.map((name) => [name, name === 'meta' ? 'shared_data' : 'user_data', 'n2', true]),
    )
    assert.deepEqual(
      rowsOf('SELECT groups_leading, total_groups FROM system.cluster ORDER BY node_id').map(String),
      ['0,4', '4,4', '0,4'],
    )
  })

  test('M5: REBALANCE spreads the leaders of the shards', () => {
    succeedsInAll('TRANSFER LEADER 3')
    succeedsInAll('REBALANCE')
    assert.deepEqual([1, 2, 3].map((shard) => cluster.leaderOf(shard).name).sort(), ['n1', 'n2', 'n3'])
  })

  test('M6: SNAPSHOT flushes every group, and the metrics of the node count all of them', () => {
    succeedsInAll('SNAPSHOT')
    assert.ok(Number(node.status().counters.flushes) >= GROUPS.length)
    const applied = node.groups.all.map((group) => group.metrics().stages.applied?.count ?? 0)
    assert.equal(
      node.measurements().stages.applied?.count,
      applied.reduce((sum, count) => sum + count),
    )
  })

  test('M6: a shard without a quorum is shown as such, and fails only its own row', () => {
    for (const { deafGroups } of cluster.machines) deafGroups.add(2)
    cluster.until('the loss of the leader', () => node.status().groups[2]?.leader === '')
    assert.deepEqual(rowsOf('SELECT group_id FROM system.cluster_groups WHERE NOT has_quorum'), [['shard2']])
    assert.deepEqual(
      rowsOf('CLUSTER REBALANCE').map((row) => row[2]),
      [true, true, false, true],
    )
  })
})
