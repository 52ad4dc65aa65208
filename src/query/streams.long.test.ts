/** Tests of statements on STREAM tables, on one node and across a cluster. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { TableKeyspace } from '../sql/rows/storage-keys.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'
import { runSql } from '../testing/node-sim/sql-client.ts'
import { orThrow } from '../testing/or-throw.ts'
import { TestAccount } from '../testing/queries/accounts.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

/** Access paths: keys, ranges, indexes, scans and counters. */
const READS = {
  'SELECT id FROM t': [[3], [4]],
  'SELECT * FROM t WHERE id IN (1, 2)': [],
  'SELECT id FROM t WHERE id = 4': [[4]],
  'SELECT id FROM t WHERE id BETWEEN 2 AND 3': [[3]],
  'SELECT id FROM t ORDER BY id DESC LIMIT 1': [[4]],
  "SELECT id FROM t WHERE kind = 'a'": [[3]],
  'SELECT kind FROM t ORDER BY kind LIMIT 1': [['a']],
  'SELECT COUNT(*) FROM t': [[2]],
  'SELECT COUNT(*), SUM(id), MIN(id), MAX(n) FROM t': [[2, 7, 3, 40]],
  'SELECT MIN(n) FROM t': [[30]],
  'SELECT kind, COUNT(*) FROM t GROUP BY kind ORDER BY kind': [
    ['a', 1],
    ['b', 1],
  ],
  'SELECT id FROM t WHERE _deleted = true': [],
}

async function withRows(more: number): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(
    `CREATE STREAM TABLE t (id INT PRIMARY KEY, kind TEXT, n INT) WITH (TTL_SECONDS = 10);
     CREATE INDEX kinds ON t (kind); CREATE UNIQUE INDEX numbers ON t (n)`,
  )
  const rows = Array.from({ length: more }, (_none, i) => `, (${i + 100}, 'c', ${i + 100})`)
  await node.rows(`INSERT INTO t VALUES (1, 'a', 10), (2, 'b', 20)${rows.join('')}`)
  node.executor.pass(5_000)
  await node.rows("INSERT INTO t VALUES (3, 'a', 30), (4, 'b', 40), (5, 'b', 50); DELETE FROM t WHERE id = 5")
  return node
}

test('Q15: every way to the rows passes over those whose time is over', async () => {
  for (const more of [0, 1_000]) {
    const node = await withRows(more)
    assert.deepEqual(await node.rows('SELECT COUNT(*) FROM t'), [[4 + more]])
    node.executor.pass(5_000)
    for (const [text, expected] of Object.entries(READS)) {
      assert.deepEqual(await node.rows(text), expected, text)
    }
    await node.rows("INSERT INTO t VALUES (1, 'new', 20)")
    assert.deepEqual(await node.rows('SELECT id FROM t'), [[1], [3], [4]])
    await node.rows('DELETE FROM t WHERE id < 50')
    assert.deepEqual(await node.rows('SELECT * FROM t'), [])
  }
})

test('what streams cannot do is refused by name', async () => {
  const node = await withRows(0)
  const refused = {
    "UPDATE t SET kind = 'x' WHERE id = 3": /UPDATE not supported for STREAM tables/,
    "INSERT INTO t VALUES (3, 'x', 1) ON CONFLICT (id) DO UPDATE SET kind = 'x'":
      /DO UPDATE not supported for STREAM tables/,
    'STORAGE FLUSH TABLE t': /Cannot flush STREAM table 'default.t'/,
    'CREATE STREAM TABLE s (id INT)': /must specify 'TTL_SECONDS'/,
    "CREATE STREAM TABLE s (id INT) WITH (TTL_SECONDS = 1, FLUSH_POLICY = 'rows:5')": /FLUSH_POLICY is not/,
    'CREATE STREAM TABLE s (id INT) WITH (TTL_SECONDS = 1, DELETED_RETENTION_HOURS = 5)':
      /DELETED_RETENTION_HOURS is not/,
    'ALTER TABLE t SET TBLPROPERTIES (TTL_SECONDS = 0)': /must be between 1 and/,
  }
  for (const [text, expected] of Object.entries(refused)) {
    await assert.rejects(node.rows(text), (error) => {
      assert(error instanceof SqlFailure)
      assert.match(error.message, expected, text)
      return true
    })
  }
})

test('each user has rows of his own there, and changes of the table count for all', async () => {
  const node = new SqlNode()
  await node.rows('CREATE STREAM TABLE t (x INT) WITH (TTL_SECONDS = 10)')
  const people = ['ann', 'bob'].map((name) => new TestAccount(name, 'user').principal)
  const [ann, bob] = people as [(typeof people)[0], (typeof people)[0]]
  await node.rowsAs(ann, 'INSERT INTO t VALUES (3), (1), (3)')
  await node.rowsAs(bob, 'INSERT INTO t VALUES (7)')
  await node.rows("EXECUTE AS USER 'bob' (INSERT INTO t VALUES (8))")
  assert.deepEqual(await node.rowsAs(ann, 'SELECT x FROM t'), [[3], [1], [3]])
  assert.deepEqual(await node.rowsAs(bob, 'SELECT x FROM t'), [[7], [8]])
  assert.deepEqual(await node.rows('SELECT x FROM t'), [])
  await node.rows('ALTER TABLE t SET TBLPROPERTIES (TTL_SECONDS = 100)')
  await node.rows('ALTER TABLE t ADD COLUMN y INT DEFAULT 5')
  node.executor.pass(50_000)
  assert.deepEqual(await node.rowsAs(bob, 'SELECT x, y FROM t'), [
    [7, 5],
    [8, 5],
  ])
  await node.rows('ALTER TABLE t SET TBLPROPERTIES (TTL_SECONDS = 20)')
  assert.deepEqual(await node.rowsAs(bob, 'SELECT * FROM t'), [])
  await node.rowsAs(bob, 'INSERT INTO t VALUES (9, 9)')
  await node.rows('TRUNCATE TABLE t')
  assert.deepEqual(await node.rowsAs(bob, 'SELECT * FROM t'), [])
  await node.rows('DROP STREAM TABLE t')
})

test('Q15: without any write rows end at every node, and are removed everywhere', () => {
  const cluster = new SmallCluster()
  const { follower, machines } = cluster
  const values = Array.from({ length: 1_500 }, (_none, id) => `(${id}, ${id % 7})`).join()
  runSql(
    cluster,
    follower,
    `CREATE STREAM TABLE default.t (id INT PRIMARY KEY, n INT) WITH (TTL_SECONDS = 20);
     CREATE INDEX numbers ON default.t (n);
     INSERT INTO default.t VALUES ${values}`,
  )
  const READ = ['SELECT id FROM default.t WHERE id = 5', 'SELECT id FROM default.t WHERE n = 5 AND id < 9']
  cluster.pass(10_000)
  for (const machine of machines)
    for (const text of READ) assert.deepEqual(runSql(cluster, machine, text), [[5]])
  cluster.pass(10_000)
  for (const text of [...READ, 'SELECT id FROM default.t ORDER BY n'])
    for (const machine of machines) assert.deepEqual(runSql(cluster, machine, text), [], text)
  const tables = machines.map(({ node }) => must(node, 'node').engine.tables)
  const table = must(tables[0]?.definitions.table('default', 't'), 'table')
  const stored = (): number[] => tables.map((one) => one.rowsOf(table.id))
  assert.deepEqual(stored(), [1_500, 1_500, 1_500])
  cluster.pass(100_000)
  cluster.until('all have removed them', () => stored().every((count) => count === 0))
  // Their index entries and other records are removed too.
  const { prefix } = TableKeyspace.of(table, 'root')
  for (const { node } of machines) {
    let left: readonly string[] | null = null
    must(node, 'node').storage.store.fetchRange(
      prefix,
      `${prefix}\xff`,
      10,
      orThrow((rows) => {
        left = rows.map(({ key }) => key)
      }),
    )
    cluster.until('it is read', () => left !== null)
    assert.deepEqual(left, [])
  }
})
