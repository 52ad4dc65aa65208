/** Tests of the relay in a cluster with two shards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlRunResult } from '../../api/sql.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { Value } from '../../sql/types/value.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { RowList } from '../../testing/queries/sql-node.ts'

function sql(cluster: SmallCluster, text: string, machine: Machine = cluster.leader): Value[][] {
  const { results, error } = cluster.ask<SqlRunResult>(machine, (node, answer) =>
    node.sql.run(
      {
        text,
        parameters: [],
        namespace: 'default',
        idempotency: null,
        rows: (columns) => new RowList(columns),
      },
      optionsOf(machine, node),
      answer,
    ),
  )
  assert.equal(error, null)
  const result = results.at(-1)
  return result?.kind === 'rows' ? (result.sink as RowList).rows : []
}

function statesOf({ machines }: SmallCluster) {
  return machines.flatMap(({ node }) => node?.groups.all.map(({ state }) => state) ?? [])
}

function untilRelayed(cluster: SmallCluster): void {
  cluster.until('every replica has the last record and all reports', () => {
    const all = statesOf(cluster).map(({ sharding }) => sharding)
    const last = Math.max(1, ...all.map(({ version }) => version))
    return all.every(({ reportedByAll }) => reportedByAll.version === last)
  })
}

test('M6, M7: an idle cluster gives its shards record 1, and later records follow across a restart', () => {
  const cluster = new SmallCluster({ params: { shards: 2 } })
  untilRelayed(cluster)
  for (const { engineLevel } of statesOf(cluster)) assert.equal(engineLevel, ENGINE_LEVEL)
  sql(cluster, 'CREATE USER TABLE notes (id BIGINT PRIMARY KEY)')
  sql(cluster, "CREATE USER ann WITH PASSWORD 'a long password' ROLE user")
  for (const machine of cluster.machines) machine.kill()
  cluster.startAll()
  sql(cluster, 'ALTER TABLE notes ADD COLUMN body TEXT')
  untilRelayed(cluster)
  const states = statesOf(cluster)
  assert.equal(new Set(states.map(({ sharding }) => sharding.head.digest.toString('hex'))).size, 1)
  for (const { tables } of states) assert.equal(tables.definitions.table('default', 'notes')?.version, 2)
  assert.equal(states[0]?.sharding.reportOf(2).configuration.voters.length, 3)
})
