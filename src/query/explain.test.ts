/** Tests of EXPLAIN for INSERT, UPDATE and DELETE. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { answerText } from '../testing/postgres/wire-client.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'

const ROWS = "(1, 'tea', 3.5, 1), (2, 'cup', 12, 1), (3, 'pot', 30, 2)"
const SEARCHED =
  'Raft log: one write plan that contains the keys found by a search; rows that changed after the search are checked again'
const BY_KEYS = 'Raft log: one write plan that looks up the rows by primary key'

async function items(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(
    `CREATE TABLE items (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), name TEXT NOT NULL UNIQUE,
       price DECIMAL(10, 2) CHECK (price >= 0), kind INT)`,
  )
  await node.rows('CREATE INDEX by_kind ON items (kind)')
  await node.rows(`INSERT INTO items VALUES ${ROWS}`)
  return node
}

test('EXPLAIN tells how a change finds its rows, what it computes, and what it touches', async () => {
  const node = await items()
  const cases: Readonly<Record<string, readonly string[]>> = {
    'UPDATE items SET price = price * 2 WHERE id IN (1, 2) AND kind = 1': [
      'Update "default".items: price = CAST((price * 2) AS DECIMAL(10, 2))',
      '  -> Filter ((id IN (1, 2)) AND (kind = 1))',
      '    -> Read "default".items where id IN (1, 2), about 1 row',
      'Constraints: items_price_check CHECK (price >= 0.00)',
      BY_KEYS,
    ],
    "UPDATE items SET name = 'all' WHERE id > 1": [
      `Update "default".items: name = 'all'`,
      '  -> Filter (id > 1)',
      '    -> Read "default".items where id > 1, about 1 row',
      'Constraints: name NOT NULL, items_price_check CHECK (price >= 0.00)',
      'Indexes: items_name_key UNIQUE (name)',
      SEARCHED,
    ],
    'DELETE FROM items WHERE id = 2': [
      'Delete from "default".items',
      '  -> Read "default".items where id = 2, about 1 row',
      'Indexes: items_name_key UNIQUE (name), by_kind (kind)',
      BY_KEYS,
    ],
    'DELETE FROM items': [
      'Delete from "default".items',
      '  -> Scan "default".items, about 3 rows',
      'Indexes: items_name_key UNIQUE (name), by_kind (kind)',
      SEARCHED,
    ],
  }
  for (const [text, expected] of Object.entries(cases)) {
    assert.deepEqual((await node.rows(`EXPLAIN ${text}`)).flat(), expected, text)
  }
})

test('EXPLAIN of INSERT tells of defaults, conflicts, and where the rows come from', async () => {
  const node = await items()
  const explain = async (text: string): Promise<string> => (await node.rows(`EXPLAIN ${text}`)).join('\n')
  const upsert = await explain(
    "INSERT INTO items (name) VALUES ('a'), ('b') ON CONFLICT (name) DO UPDATE SET kind = items.kind + 1",
  )
  assert.match(upsert, /^Insert into "default"\.items \(name\)\n {2}-> Values: 2 rows\n/)
  assert.match(upsert, /^On conflict with items_name_key UNIQUE \(name\): update kind = \(kind \+ 1\)$/m)
  assert.match(upsert, /^Defaults: id = SNOWFLAKE_ID\(\)$/m)
  assert.match(upsert, /^Constraints: PRIMARY KEY \(id\), id NOT NULL, name NOT NULL, /m)
  assert.match(upsert, /^Raft log: one write plan that contains the rows$/m)
  const copy = await explain(
    "INSERT INTO items (id, name) SELECT id + 9, name || '2' FROM items WHERE id = 1",
  )
  assert.match(copy, /-> Compute \(id \+ 9\), \(name \|\| '2'\)\n {4}-> Read "default"\.items where id = 1, /)
  const computed = await explain(
    'INSERT INTO items (id, name) SELECT kind, MAX(name) FROM items GROUP BY kind',
  )
  assert.match(computed, /\n {2}-> Group by kind, about 1 row\n {4}-> Scan "default"\.items, about 3 rows\n/)
  assert.match(
    computed,
    /returned by the query; the statement restarts if the source table changes before the write$/,
  )
})

test('EXPLAIN changes nothing without ANALYZE', async () => {
  const node = await items()
  for (const text of [
    'DELETE FROM items',
    "INSERT INTO items (name) VALUES ('x')",
    'UPDATE items SET kind = 9',
  ]) {
    await node.rows(`EXPLAIN ${text}`)
    await node.rows(`EXPLAIN (ANALYZE off, FORMAT JSON) ${text}`)
    await assert.rejects(node.rows(`EXPLAIN (ANALYZE no) ${text}`), /syntax error/)
  }
  assert.deepEqual(await node.rows('SELECT COUNT(*), MAX(kind) FROM items'), [[3, 2]])
})

test('EXPLAIN ANALYZE of a write takes effect once under an idempotency key', async () => {
  const node = await items()
  const idempotency = { key: Buffer.from('k'), fingerprint: Buffer.alloc(16) }
  const text = 'EXPLAIN ANALYZE UPDATE items SET kind = kind + 1 WHERE price > 10'
  assert.equal((await node.answer(text, [], {}, { idempotency })).effect, 'applied')
  const { results, isReplay } = await node.answer(text, [], {}, { idempotency })
  assert(isReplay)
  assert.match(JSON.stringify(results), /Changed 2 rows, read 3 rows/)
  assert.deepEqual(await node.rows('SELECT kind FROM items'), [[1], [2], [3]])
})

test('EXPLAIN ANALYZE of a write follows its transaction', async () => {
  const session = new LocalSession()
  const ask = async (text: string): Promise<string> => answerText(await session.query(text))
  await ask('CREATE TABLE t (id serial PRIMARY KEY, n int)')
  assert.match(await ask('EXPLAIN ANALYZE INSERT INTO t (n) VALUES (1), (2) RETURNING id'), /Changed 2 rows/)
  assert.equal(await ask('BEGIN; EXPLAIN ANALYZE DELETE FROM t; SELECT count(*) FROM t'), '0')
  await ask('ROLLBACK')
  await ask('BEGIN; EXPLAIN ANALYZE DELETE FROM t; ROLLBACK')
  assert.match(await ask('EXPLAIN ANALYZE DELETE FROM t; SELECT 1 / 0'), / 22012$/)
  assert.match(await ask('EXPLAIN ANALYZE UPDATE t SET id = 1'), / 23505$/)
  assert.match(await ask('BEGIN READ ONLY; EXPLAIN ANALYZE DELETE FROM t'), / 25006$/)
  assert.equal(await ask('ROLLBACK; SELECT id FROM t ORDER BY id'), '1;2')
})

test("EXPLAIN takes PostgreSQL's options, and has its names in JSON", async () => {
  const node = await items()
  assert.deepEqual(
    await node.rows('EXPLAIN (ANALYSE, COSTS off, SUMMARY false, BUFFERS) SELECT * FROM items'),
    [['Scan "default".items, actually 3']],
  )
  const query = 'SELECT (SELECT name FROM items o WHERE id = 1) FROM items WHERE price > 10 ORDER BY price'
  const [{ Plan: sort, ...summary }] = JSON.parse(
    String(await node.rows(`EXPLAIN (ANALYZE true, FORMAT JSON) ${query}`)),
  )
  const [scan, subquery] = sort.Plans
  assert.deepEqual([sort['Node Type'], sort['Sort Key'], sort['Actual Rows']], ['Sort', ['items.price'], 2])
  assert.deepEqual(
    [scan['Node Type'], scan['Relation Name'], scan['Rows Removed by Filter']],
    ['Seq Scan', 'items', 1],
  )
  assert.deepEqual(
    [subquery['Subplan Name'], subquery['Index Name'], subquery['Plan Rows']],
    ['Subquery 1, run once', 'items_pkey', 1],
  )
  assert.equal(summary['Rows Read'], 4)
})
