/** Tests of schema changes on tables with rows: validation of the existing rows, and their values afterwards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../extended.ts'
import type { Machine } from './machine.ts'
import { SmallCluster } from './small-cluster.ts'
import { runSql, runSqlAtOnce } from './sql-client.ts'

function withRows(): { cluster: SmallCluster; run: (text: string) => ReturnType<typeof runSql> } {
  const cluster = new SmallCluster()
  const machine = cluster.follower
  const run = (text: string): ReturnType<typeof runSql> => runSql(cluster, machine, text)
  run('CREATE NAMESPACE app')
  run('CREATE TABLE app.t (id INT PRIMARY KEY, email TEXT, n INT)')
  run("INSERT INTO app.t VALUES (1, 'a', 1), (2, NULL, 2), (3, 'a', 3)")
  return { cluster, run }
}

test('columns come, go, and are called otherwise, and rows have what they had', () => {
  const { run } = withRows()
  assert.throws(() => run('ALTER TABLE app.t ADD COLUMN x TEXT NOT NULL'), /NOT NULL without a DEFAULT/)
  run("ALTER TABLE app.t ADD COLUMN status TEXT NOT NULL DEFAULT 'active'")
  run('ALTER TABLE app.t RENAME COLUMN email TO mail')
  run('ALTER TABLE app.t MODIFY COLUMN n BIGINT')
  run("INSERT INTO app.t (id, n, status) VALUES (4, 5000000000, 'new')")
  assert.deepEqual(run('SELECT id, mail, n, status FROM app.t ORDER BY id'), [
    [1, 'a', 1, 'active'],
    [2, null, 2, 'active'],
    [3, 'a', 3, 'active'],
    [4, null, 5_000_000_000, 'new'],
  ])
  run('ALTER TABLE app.t DROP COLUMN mail')
  run('ALTER TABLE app.t ADD COLUMN mail INT')
  assert.deepEqual(run('SELECT mail FROM app.t WHERE id = 1'), [[null]], 'not what the other one had')
  assert.throws(() => run('ALTER TABLE app.t MODIFY COLUMN n SMALLINT'), /some values might not fit/)
})

test('NOT NULL and CHECK count once the rows that are there obey them, else nothing has changed', () => {
  const { run } = withRows()
  assert.throws(
    () => run('ALTER TABLE app.t ALTER COLUMN email SET NOT NULL'),
    /an existing row violates.*email/,
  )
  run('INSERT INTO app.t (id) VALUES (4)')
  run("UPDATE app.t SET email = 'b' WHERE email IS NULL")
  run('ALTER TABLE app.t MODIFY email TEXT NOT NULL')
  assert.throws(() => run('INSERT INTO app.t (id) VALUES (5)'), /email.*cannot be NULL/)
  assert.deepEqual(run("SELECT nullable FROM system.columns WHERE column_name = 'email'"), [[false]])

  assert.throws(
    () => run('ALTER TABLE app.t ADD CONSTRAINT few CHECK (n < 3)'),
    /an existing row violates.*few/,
  )
  run("INSERT INTO app.t VALUES (6, 'c', 100)")
  run('ALTER TABLE app.t ADD CONSTRAINT few CHECK (n < 1000)')
  assert.throws(() => run("INSERT INTO app.t VALUES (7, 'c', 1000)"), /few/)
})

extendedTest('Q8: rows that are dear to judge, or large, go through the log a few at a time', () => {
  const { run } = withRows()
  const rows = Array.from({ length: 50 }, (_none, i) => `(${10 + i}, REPEAT('x', 300000), 1)`)
  run(`INSERT INTO app.t VALUES ${rows.join()}`)
  run("ALTER TABLE app.t ADD CONSTRAINT dear CHECK (email IS NULL OR MD5(email) <> '')")
  run('CREATE INDEX parts ON app.t (n)')
  assert.deepEqual(run('SELECT COUNT(*) FROM app.t WHERE id >= 10'), [[50]])
})

test('an index is filled with the rows that are there; a unique one is refused where two are alike', () => {
  const { cluster, run } = withRows()
  assert.throws(
    () => run('CREATE UNIQUE INDEX mails ON app.t (email)'),
    /an existing row violates.*already exists/,
  )
  assert.deepEqual(run('SHOW INDEXES FROM app.t'), [])
  run("INSERT INTO app.t VALUES (4, 'a', 4)")
  run('DELETE FROM app.t WHERE id IN (3, 4)')
  const writes = cluster.machines.map((machine, i): [Machine, string] => [
    machine,
    `INSERT INTO app.t VALUES (${10 + i}, 'new ${i}', 0)`,
  ])
  const outcomes = runSqlAtOnce(cluster, [
    [cluster.leader, 'CREATE UNIQUE INDEX mails ON app.t (email)'],
    ...writes,
  ])
  assert.deepEqual(
    outcomes.filter((outcome) => outcome instanceof Error),
    [],
  )
  assert.deepEqual(run('SHOW INDEXES FROM app.t'), [['mails', 'email', true, 'ready', null]])
  assert.deepEqual(run("SELECT id FROM app.t WHERE email = 'new 1'"), [[11]])
  for (const mail of ['a', 'new 2']) {
    assert.throws(() => run(`INSERT INTO app.t VALUES (99, '${mail}', 0)`), /already exists/)
  }
})

test('rows of one node are those of all: every door writes, all read the same', () => {
  const { cluster, run } = withRows()
  const { machines } = cluster
  run('CREATE TABLE app.many (id INT PRIMARY KEY, kind TEXT, n INT DEFAULT 0)')
  const insert = (machine: Machine, i: number): [Machine, string] => [
    machine,
    `INSERT INTO app.many (id, kind) VALUES (${i}, '${i % 2 === 0 ? 'even' : 'odd'}')`,
  ]
  const outcomes = runSqlAtOnce(
    cluster,
    machines.flatMap((machine, at) => Array.from({ length: 10 }, (_, i) => insert(machine, 10 * at + i))),
  )
  assert.deepEqual(new Set(outcomes), new Set(['insert 1']))
  const [n1, n2, n3] = machines as [Machine, Machine, Machine]
  assert.equal(runSql(cluster, n2, 'UPDATE app.many SET n = 7 WHERE id = 1'), 'update 1')
  assert.equal(runSql(cluster, n3, "DELETE FROM app.many WHERE kind = 'even'"), 'delete 15')
  const all = machines.map((machine) => runSql(cluster, machine, 'SELECT * FROM app.many ORDER BY id'))
  assert.equal(all[0]?.length, 15)
  assert.deepEqual(all[1], all[0])
  assert.deepEqual(all[2], all[0])
  assert.deepEqual(runSql(cluster, n1, 'SELECT n FROM app.many WHERE id = 1'), [[7]])
})

test('system.cluster has every node, one leader, and the one that was asked', () => {
  const { cluster } = withRows()
  const seen = cluster.machines.map((machine) => {
    const text = 'SELECT cluster_id, node_id, is_leader, is_self FROM system.cluster ORDER BY node_id'
    const rows = runSql(cluster, machine, text) as [string, string, boolean, boolean][]
    assert.deepEqual(
      rows.filter(([, , , isSelf]) => isSelf).map(([, name]) => name),
      [machine.name],
    )
    assert.deepEqual(
      rows.filter(([, , isLeader]) => isLeader).map(([, name]) => name),
      [cluster.leader.name],
    )
    return rows.map(([id, name]) => [id, name])
  })
  assert.equal(seen[0]?.length, 3)
  assert.deepEqual(seen[1], seen[0])
  assert.deepEqual(seen[2], seen[0])
})
