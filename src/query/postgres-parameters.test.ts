/** Tests that parameters get the types that PostgreSQL 15 infers for them (P7). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postgresTypeText } from '../sql/types/postgres/builtin-types.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'
import { RowList } from '../testing/queries/sql-node.ts'

const TABLE = `CREATE TABLE t (id bigint PRIMARY KEY, n numeric(8,2), v varchar(5), c char(3), r real, s smallint,
  at timestamptz(3), d date, j jsonb, tags text[], ip inet)`

const INFERRED = `
  SELECT $1 => text
  SELECT $1::varchar(3), $2::numeric(5,2) => character varying, numeric
  SELECT * FROM t WHERE id = $1 AND n > $2 AND v = $3 AND c = $4 AND r < $5 => bigint, numeric, text, character, real
  SELECT * FROM t WHERE at BETWEEN $1 AND $2 AND s IN ($3, $4)
    => timestamp with time zone, timestamp with time zone, smallint, smallint
  SELECT * FROM t WHERE id = ANY ($1) AND v = ANY ($2) AND tags @> $3 AND j @> $4 AND ip << $5
    => bigint[], text[], text[], jsonb, inet
  SELECT v IN ($1, $2), v IN ($3) FROM t => character varying, character varying, text
  SELECT * FROM t WHERE $1 AND v LIKE $2 LIMIT $3 OFFSET $4 => boolean, text, bigint, bigint
  SELECT n * $1, s + $2, $3 + 1, $4 * 1.5, v || $5, id << $6 FROM t
    => numeric, smallint, integer, numeric, text, integer
  SELECT round(n, $1), substr(v, $2), sqrt($3), lower($4), to_timestamp($5) FROM t
    => integer, integer, double precision, text, double precision
  SELECT at + $1, at - $2, d - $3, j -> $4, $5 * interval '1 day' FROM t
    => interval, timestamp with time zone, date, text, double precision
  SELECT coalesce($1, n), CASE WHEN $2 THEN $3 ELSE v END, nullif(s, $4), greatest($5, d) FROM t
    => numeric, boolean, character varying, smallint, date
  SELECT lag(n, $1, $2) OVER (), ntile($3) OVER () FROM t => integer, numeric, integer
  SELECT id FROM t UNION SELECT $1 => bigint
  INSERT INTO t (id, n, v, c, at, tags) VALUES ($1, $2, $3, $4, $5, $6)
    => bigint, numeric, character varying, character, timestamp with time zone, text[]
  UPDATE t SET v = $1, n = n + $2 WHERE id = $3 => character varying, numeric, bigint`

test('P7: the first use of a parameter gives it the type that PostgreSQL infers', async () => {
  const session = new LocalSession()
  await session.query(TABLE)
  const connection = await session.connection()
  const lines = INFERRED.trim().replaceAll('\n    =>', ' =>').split(/\n\s*/)
  const found: string[] = []
  for (const [text = ''] of lines.map((line) => line.split(' => '))) {
    const error = await new Promise((done) => connection.prepare('', text, [], done))
    const types = connection.statement('')?.parameters.map(postgresTypeText).join(', ')
    found.push(`${text} => ${error === null ? types : JSON.stringify(error)}`)
  }
  assert.deepEqual(found, lines)
})

test('P7: in a request, the cast at the first use of a string applies to the later uses that it fits', async () => {
  const { node } = new LocalSession()
  const rows = async (text: string, value: string) => {
    const [result] = (await node.answer(text, [value], {}, { dialect: 'postgres' })).results
    return result?.kind === 'rows' && result.sink instanceof RowList ? result.sink.rows : null
  }
  const text = "SELECT CASE WHEN $1::int > 0 THEN $1 ELSE '0' END < '10'"
  assert.deepEqual([await rows(text, '9'), await rows(text, '010')], [[[true]], [[false]]])
  assert.deepEqual(await rows('SELECT $1::int, length($1)', '007'), [[7, 3]])
})
