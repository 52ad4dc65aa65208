/** Tests of the SUBSCRIBE TO statement. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'

test('SUBSCRIBE TO answers with the SELECT that it means, and opens nothing', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, a INT)')
  const ask = async (text: string): Promise<unknown> => JSON.parse(`${(await node.rows(text))[0]?.[2]}`)
  const first = await ask('SUBSCRIBE TO default.t WHERE a = 1 OPTIONS (last_rows=10)')
  const second = await ask('SUBSCRIBE TO default.t WHERE a = 2 OPTIONS (last_rows=9)')
  const sqlOf = (answer: unknown): unknown => (answer as { sql: string }).sql
  assert.deepEqual(first, {
    id: 'sub-d9c5825d',
    sql: 'SELECT * FROM default.t WHERE a = 1',
    options: { last_rows: 10 },
  })
  assert.equal(sqlOf(second), 'SELECT * FROM default.t WHERE a = 2')
  assert.equal(sqlOf(await ask('subscribe to select id from default.t')), 'select id from default.t')
  await node.rows('CREATE NAMESPACE shop; CREATE TABLE shop.t (id INT PRIMARY KEY)')
  const { results: inShop } = await node.answer('SUBSCRIBE TO t WHERE id = 1', [], {}, { namespace: 'shop' })
  const message = inShop[0]?.kind === 'rows' ? (inShop[0].sink as RowList).rows[0]?.[2] : null
  assert.equal(sqlOf(JSON.parse(`${message}`)), 'SELECT * FROM "shop".t WHERE id = 1')
  for (const [isSecure, scheme] of [
    [false, 'ws'],
    [true, 'wss'],
  ] as const) {
    const { results } = await node.answer('SUBSCRIBE TO default.t', [], {}, { isSecure })
    const [row] = results[0]?.kind === 'rows' ? (results[0].sink as RowList).rows : []
    assert.equal(row?.[1], `${scheme}://127.0.0.1:8080/v1/ws`)
  }
  assert.equal(node.executor.live.list().length, 0)
  await assert.rejects(node.rows('SUBSCRIBE TO default.missing'), /not found/)
  await assert.rejects(
    node.rows('SUBSCRIBE TO SELECT count(*) FROM default.t'),
    /a live query must have the form SELECT/,
  )
  await assert.rejects(node.rows('SUBSCRIBE TO default.t OPTIONS (limit=1)'), /last_rows, batch_size, from/)
})

test('P2: in postgres, the subscription names the schema of the search path that has the table', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY); CREATE SCHEMA empty')
  for (const text of ['SUBSCRIBE TO t', 'SET search_path = missing, empty, public; SUBSCRIBE TO t']) {
    const result = (await node.answer(text, [], {}, { dialect: 'postgres' })).results.at(-1)
    const message = result?.kind === 'rows' ? (result.sink as RowList).rows[0]?.[2] : null
    assert.equal(JSON.parse(`${message}`)?.namespace_id, 'public')
  }
})
