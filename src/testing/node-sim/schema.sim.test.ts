/** Tests of the schema on simulated nodes: a change is visible on all nodes at once, also with concurrent changes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'
import { runSql, runSqlAtOnce, type SimSqlOutcome } from './sql-client.ts'

const CREATE = 'CREATE TABLE app.t (id BIGINT PRIMARY KEY, name TEXT)'

function withApp(): { cluster: SmallCluster; machines: [Machine, Machine, Machine] } {
  const cluster = new SmallCluster()
  const machines = cluster.machines as [Machine, Machine, Machine]
  runSql(cluster, machines[0], 'CREATE NAMESPACE app')
  return { cluster, machines }
}

const errorsOf = (outcomes: readonly SimSqlOutcome[]): string[] =>
  outcomes.flatMap((outcome) => (outcome instanceof Error ? [outcome.message] : []))

test('Q5: what one node makes, changes and drops is so on all of them at once', () => {
  const { cluster, machines } = withApp()
  const [n1, n2, n3] = machines
  assert.deepEqual(runSql(cluster, n2, 'SHOW NAMESPACES').length, 2)
  runSql(cluster, n2, CREATE)
  assert.equal(runSql(cluster, n3, "INSERT INTO app.t VALUES (1, 'a')"), 'insert 1')
  runSql(cluster, n1, 'ALTER TABLE app.t ADD COLUMN age INT DEFAULT 7')
  assert.deepEqual(runSql(cluster, n2, 'SELECT name, age FROM app.t'), [['a', 7]])
  runSql(cluster, n3, 'DROP TABLE app.t')
  for (const machine of machines) {
    assert.throws(() => runSql(cluster, machine, 'SELECT * FROM app.t'), /not found/)
    assert.deepEqual(runSql(cluster, machine, 'SHOW TABLES'), [])
  }
  runSql(cluster, n1, 'DROP NAMESPACE app')
  runSql(cluster, n2, 'CREATE NAMESPACE IF NOT EXISTS app')
  runSql(cluster, n3, CREATE)
})

test('what there is from the start is as old as the cluster', () => {
  const cluster = new SmallCluster()
  const [machine] = cluster.machines as [Machine]
  const age = 'SELECT (EXTRACT(EPOCH FROM NOW()) - EXTRACT(EPOCH FROM created_at)) BETWEEN 0 AND 60'
  assert.deepEqual(runSql(cluster, machine, `${age} FROM system.namespaces`), [[true]])
})

test('Q5: one CREATE TABLE sent to three nodes makes one table, and all three succeed', () => {
  const { cluster, machines } = withApp()
  const outcomes = runSqlAtOnce(
    cluster,
    machines.map((machine) => [machine, CREATE]),
  )
  assert.deepEqual([...outcomes].sort(), [
    'Shared table app.t created successfully',
    'Table app.t already exists (IF NOT EXISTS)',
    'Table app.t already exists (IF NOT EXISTS)',
  ])
  const different = machines.map(
    (machine, i) => [machine, `CREATE TABLE app.u (id BIGINT PRIMARY KEY, c${i} INT)`] as const,
  )
  assert.equal(errorsOf(runSqlAtOnce(cluster, different)).length, 2)
})

test('Q5: changes of one table by three nodes, and writes between them, all take effect', () => {
  const { cluster, machines } = withApp()
  runSql(cluster, machines[0], CREATE)
  const requests = machines.flatMap((machine, i) =>
    Array.from({ length: 8 }, (_, k) => [
      [machine, `ALTER TABLE app.t ADD COLUMN c${i}_${k} INT DEFAULT ${k}`] as const,
      [machine, `INSERT INTO app.t (id, name) VALUES (${10 * i + k}, 'x')`] as const,
      [machine, `CREATE TABLE app.t${i}_${k} (id INT PRIMARY KEY)`] as const,
    ]).flat(),
  )
  assert.deepEqual(errorsOf(runSqlAtOnce(cluster, requests)), [])
  for (const machine of machines) {
    assert.equal(runSql(cluster, machine, 'DESCRIBE app.t').length, 26)
    assert.deepEqual(runSql(cluster, machine, 'SELECT COUNT(*), SUM(c0_0), SUM(c2_7) FROM app.t'), [
      [24, 0, 168],
    ])
    assert.equal(runSql(cluster, machine, 'SHOW TABLES IN app').length, 25)
  }
})

test('Q5: a node that was down has the schema when it is back', () => {
  const { cluster, machines } = withApp()
  const [n1, n2, n3] = machines
  runSql(cluster, n1, CREATE)
  n3.kill()
  cluster.until('a leader', () => machines.some(({ node }) => node?.status().role === 'leader'))
  runSql(cluster, n1, 'ALTER TABLE app.t ADD COLUMN age INT; CREATE TABLE app.u (id INT PRIMARY KEY)')
  runSql(
    cluster,
    n2,
    'INSERT INTO app.t (id, age) VALUES (1, 2); DROP TABLE app.u; CREATE TABLE app.v (id INT PRIMARY KEY)',
  )
  cluster.startAll()
  assert.deepEqual(runSql(cluster, n3, 'SELECT id, age FROM app.t'), [[1, 2]])
  const names = (runSql(cluster, n3, 'SHOW TABLES IN app') as string[][]).map(([, name]) => name)
  assert.deepEqual(names, ['t', 'v'])
})
