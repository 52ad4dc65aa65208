/** Schema changes in transactions, in a cluster whose nodes fail. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { encodeTable } from '../../sql/schema/definition-codec.ts'
import { exportedRows, exportFilesIn, settleFlushes } from '../../testing/node-sim/export-files.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

function setUp(rows: number): { cluster: SmallCluster; client: SimSqlConnection; gateway: Machine } {
  const cluster = new SmallCluster()
  const gateway = cluster.follower
  const client = new SimSqlConnection(cluster, gateway)
  runAll(
    client,
    'CREATE TABLE t (id int PRIMARY KEY, v text)',
    `INSERT INTO t SELECT n, n FROM generate_series(1, ${rows}) n`,
  )
  return { cluster, client, gateway }
}

function runAll(client: SimSqlConnection, ...statements: string[]): void {
  for (const statement of statements) assert.doesNotMatch(client.run(statement), /^(ERROR|FATAL)/, statement)
}

const definitionsOf = ({ node }: Machine) => must(node, 'node').engine.tables.definitions

test('P21: a migration commits across a failover, and all nodes have its schema after a restart', () => {
  const { cluster, client } = setUp(1_500)
  runAll(client, 'BEGIN', 'CREATE TABLE c (id serial PRIMARY KEY, v text)', "INSERT INTO c (v) VALUES ('7')")
  const { leader } = cluster
  client.send('CREATE UNIQUE INDEX ON t (v)')
  cluster.until('the build to begin', () => definitionsOf(leader).table('default', 't')?.indexes.length === 1)
  leader.kill()
  assert.equal(client.wait(), 'CREATE INDEX')
  runAll(client, 'ALTER TABLE c ADD FOREIGN KEY (v) REFERENCES t (v)', 'COMMIT')
  for (const machine of cluster.machines) if (machine.node !== null) machine.crash()
  cluster.startAll()
  const schemas = cluster.machines.map((machine, at) => {
    const reader = new SimSqlConnection(cluster, machine)
    assert.equal(reader.run("INSERT INTO c (v) VALUES ('1500') RETURNING id"), `${at + 2}`)
    assert.equal(reader.run("INSERT INTO t VALUES (0, '1499')"), 'ERROR 23505')
    return definitionsOf(machine).tables.map(encodeTable)
  })
  for (const schema of schemas) assert.deepEqual(schema, schemas[0])
})

test('P21: a transaction that has locked a table waits for its pending change, and builds on it', () => {
  const { cluster, client, gateway } = setUp(3_000)
  const other = new SimSqlConnection(cluster, gateway)
  runAll(client, 'BEGIN')
  other.send('ALTER TABLE t ADD a int DEFAULT 1, ADD UNIQUE (v)')
  cluster.until(
    'the validation to begin',
    () => definitionsOf(gateway).table('default', 't')?.pending !== undefined,
  )
  runAll(client, 'LOCK TABLE t; ALTER TABLE t ADD b int DEFAULT 2', 'COMMIT')
  assert.equal(other.wait(), 'ALTER TABLE')
  assert.equal(client.run("SELECT a + b FROM t WHERE v = '3000'"), '3')
})

test('P22: the leader removes the entries that a dead node has built', () => {
  const { cluster, client, gateway } = setUp(10)
  runAll(client, 'BEGIN', 'CREATE UNIQUE INDEX ON t (v)')
  gateway.kill()
  const { leader } = cluster
  cluster.until(
    'the index to be removed',
    () => definitionsOf(leader).table('default', 't')?.indexes.length === 0,
  )
  // The next index gets the same id.
  runAll(
    new SimSqlConnection(cluster, leader),
    "UPDATE t SET v = 'n' || v",
    'CREATE UNIQUE INDEX ON t (v)',
    "INSERT INTO t VALUES (0, '1')",
  )
})

test('P22: Parquet export starts over after a rewrite', async () => {
  const { cluster, client } = setUp(2)
  const flush = (): void => {
    runSql(cluster, cluster.leader, 'STORAGE FLUSH TABLE default.t')
    settleFlushes(cluster, (machine) => exportFilesIn(machine, 'default/t').join())
    cluster.pass(2_000)
  }
  flush()
  runAll(
    client,
    'BEGIN',
    'ALTER TABLE t ALTER id TYPE int USING id + 10',
    'ALTER TABLE t RENAME v TO w',
    'COMMIT',
  )
  flush()
  assert.deepEqual(await exportedRows(cluster.leader, 'default/t', 'w'), [
    [11, '1'],
    [12, '2'],
  ])
})
