/** Tests that the leader finds the expired tombstones of USER tables, and that all nodes remove them. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

test('what an owner has deleted is forgotten at every node when its time is over', () => {
  const cluster = new SmallCluster()
  const { follower, machines } = cluster
  runSql(
    cluster,
    follower,
    `CREATE USER TABLE default.t (id INT PRIMARY KEY) WITH (DELETED_RETENTION_HOURS = 0);
     INSERT INTO default.t VALUES (1), (2); DELETE FROM default.t WHERE id = 1`,
  )
  /** The number of root's tombstones on each node. */
  const remembered = (): number[] =>
    machines.map(({ node }) => {
      const { engine, storage } = must(node, 'node')
      const table = must(engine.tables.definitions.table('default', 't'), 'table')
      const { from, to } = TableKeyspace.of(table, 'root').range(kinds.deleted)
      return storage.store.range(from, to, 10).length
    })
  cluster.until('all have it', () => remembered().every((count) => count === 1))
  cluster.pass(60_000)
  cluster.until('all have forgotten it', () => remembered().every((count) => count === 0))
  assert.deepEqual(runSql(cluster, follower, 'SELECT id FROM default.t'), [[2]])
})
