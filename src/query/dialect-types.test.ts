/** Tests that each dialect reads, compares and writes the column types of the other (P1, P4). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { printValue } from '../sql/types/print.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import type { RowList } from '../testing/queries/sql-node.ts'

function dialects() {
  const session = new LocalSession()
  const postgres = async (text: string): Promise<string> => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.M}` : answer.rows.map((row) => row.join('|')).join('\n')
  }
  const classic = async (text: string): Promise<string> => {
    const { results, error } = await session.node.answer(text, [])
    if (error !== null) return error.kind === 'sql' ? error.failure.message : error.code
    const result = results.findLast(({ kind }) => kind === 'rows')
    const { columns = [], rows = [] } = result?.kind === 'rows' ? (result.sink as RowList) : {}
    return rows
      .map((row) => columns.map(({ type }, at) => printValue(row[at] ?? '', type)).join('|'))
      .join('\n')
  }
  return { postgres, classic }
}

test('P1: postgres sees DECIMAL, FLOAT and EMBEDDING as its own types, and still uses their keys', async () => {
  const { postgres, classic } = dialects()
  await classic('CREATE TABLE t (id DECIMAL(10, 2) PRIMARY KEY, f FLOAT, e EMBEDDING(2))')
  await postgres("INSERT INTO t VALUES (1.505, 0.1, '[1,2]'), (2, 2.5, '{3,4}'), (3, 1, ARRAY[5, 6.5])")
  assert.equal(
    await postgres('SELECT *, id / 3, f * 2, e[2] FROM t WHERE id = 1.510'),
    '1.51|0.1|{1,2}|0.50333333333333333333|0.2|2',
  )
  assert.equal(await postgres('SELECT id FROM t WHERE id = 1.505 OR id > 2.999'), '3.00')
  assert.equal(await postgres('SELECT id FROM t JOIN (VALUES (1.505), (2.000)) v (n) ON n = id'), '2.00')
  assert.equal(
    await postgres("SELECT l2_distance(e, '[0,0]'), l2_distance(e, ARRAY[3, 3]) FROM t WHERE e = '{3,4}'"),
    '5|1',
  )
  assert.match(await postgres("EXPLAIN SELECT * FROM t WHERE id IN (2, '3', 1.510)"), /Read .* where id IN/)
})

test('P4: classic reads, compares and writes the types that postgres adds', async () => {
  const { postgres, classic } = dialects()
  await postgres("CREATE TYPE mood AS ENUM ('sad', 'ok')")
  await postgres(
    'CREATE TABLE t (id int PRIMARY KEY, n numeric(6,2), v varchar(3), ip inet, tags text[], m mood)',
  )
  await classic(
    "INSERT INTO t VALUES (1, 2.555, 'abc', '1.2.3.4', '{a}', 'ok'), (2, 3, 12, '::1', ARRAY['b'], 'sad')",
  )
  assert.equal(
    await classic("INSERT INTO t (id, v) VALUES (3, 'abcd')"),
    'value too long for type character varying(3)',
  )
  await classic(
    "UPDATE t SET n = n * 1.1 WHERE n > 2 AND ip = '1.2.3.4' AND m > 'sad' AND tags = '{a}' AND v <> 'abcdef'",
  )
  assert.equal(
    await classic(
      'SELECT n, UPPER(v), ip, tags, m, SUM(n) OVER (ORDER BY n RANGE 1 PRECEDING) FROM t ORDER BY id',
    ),
    '2.82|ABC|1.2.3.4|{a}|ok|2.82\n3.00|12|::1|{b}|sad|5.82',
  )
  assert.equal(
    await classic('BEGIN; DELETE FROM t WHERE id = 3; SELECT AVG(n), MAX(m) FROM t; COMMIT'),
    '2.9100000000000000|ok',
  )
})

test('P1: equal intervals are one value for DISTINCT in classic too', async () => {
  const text = "SELECT COUNT(DISTINCT i) FROM (VALUES (INTERVAL '1 day'), (INTERVAL '24 hours')) t (i)"
  assert.equal(await dialects().classic(text), '1')
})

test('F17: classic stores a change of case in a citext, and a deleted row keeps the case of its key', async () => {
  const { postgres, classic } = dialects()
  await postgres(
    'CREATE EXTENSION citext; CREATE TABLE t (id citext PRIMARY KEY, name citext, tags citext[])',
  )
  await classic("INSERT INTO t VALUES ('Ärø', 'ann', '{a}')")
  await classic("UPDATE t SET name = 'Ann' WHERE id = 'äRØ'; UPDATE t SET tags = '{A}' WHERE name LIKE 'AN%'")
  assert.equal(await classic('SELECT id, name, tags FROM t'), 'Ärø|Ann|{A}')
  assert.equal(await classic('DELETE FROM t; SELECT id FROM t WHERE _deleted = true'), 'Ärø')
})

test('F17: classic stores a tsquery that differs only in its weights or prefix marks', async () => {
  const { postgres, classic } = dialects()
  await postgres(
    "CREATE TABLE t (id int PRIMARY KEY, q tsquery, list tsquery[]); INSERT INTO t VALUES (1, 'a', '{a}')",
  )
  await classic("UPDATE t SET q = 'a:*'; UPDATE t SET list = '{a:B}'")
  assert.equal(await postgres('SELECT q, list FROM t'), "'a':*|{'a':B}")
})
