/** Tests of GENERATED ALWAYS AS IDENTITY, and of the results of a transaction that is rolled back. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function table(how: string): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(`CREATE TABLE t (id BIGINT GENERATED ${how} AS IDENTITY PRIMARY KEY, n INT)`)
  return node
}

test('a column that is always generated takes no given value', async () => {
  const node = await table('ALWAYS')
  for (const text of [
    'INSERT INTO t VALUES (5, 1)',
    'INSERT INTO t (id) SELECT 5',
    'UPDATE t SET id = 5',
    'INSERT INTO t (n) VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 5',
  ]) {
    await assert.rejects(node.rows(text), {
      message: "column 'id' is GENERATED ALWAYS and cannot be given a value",
    })
  }
  await node.rows('INSERT INTO t (n) VALUES (1)')
  await node.rows('INSERT INTO t VALUES (DEFAULT, 2)')
  await node.rows('INSERT INTO t OVERRIDING SYSTEM VALUE VALUES (5, 3)')
  assert.deepEqual(await node.rows('SELECT n FROM t WHERE id = 5 OR n < 3 ORDER BY n'), [[1], [2], [3]])
  const given = await table('BY DEFAULT')
  await given.rows('INSERT INTO t VALUES (5, 1)')
  assert.deepEqual(await given.rows('SELECT id FROM t'), [[5]])
})

test('a transaction that is rolled back answers no changed rows', async () => {
  const node = await table('ALWAYS')
  await node.rows('INSERT INTO t (n) VALUES (1), (2)')
  const { results } = await node.answer(
    'BEGIN; DELETE FROM t WHERE n = 1; DELETE FROM t RETURNING n; ROLLBACK',
  )
  assert.deepEqual(
    results.map((result) => (result.kind === 'done' ? result.message.replace(/\(\S+\)$/, '') : result.kind)),
    ['Transaction started ', 'DELETE of 1 row(s), rolled back', 'rows', 'Transaction rolled back '],
  )
  assert.deepEqual(await node.rows('SELECT COUNT(*) FROM t'), [[2]])
})
