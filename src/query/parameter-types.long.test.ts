/** Tests of P7: parameter types are inferred without values, as PostgreSQL infers them. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../testing/extended.ts'
import { SqlNode } from '../testing/queries/sql-node.ts'
import { openPglite } from '../testing/sql/pglite.ts'

const SCHEMA = `CREATE TABLE t (id INT PRIMARY KEY, big BIGINT, small SMALLINT, name TEXT, price DECIMAL(10, 2),
  ratio DOUBLE PRECISION, done BOOLEAN, at TIMESTAMP, day DATE, tag UUID, doc JSONB, raw BYTEA)`

/** By PostgreSQL's OID. */
const TYPES: Readonly<Record<number, string>> = {
  16: 'BOOLEAN',
  17: 'BYTES',
  20: 'BIGINT',
  21: 'SMALLINT',
  23: 'INT',
  25: 'TEXT',
  701: 'DOUBLE',
  1007: 'INT[]',
  1009: 'TEXT[]',
  1082: 'DATE',
  1114: 'TIMESTAMP',
  1186: 'INTERVAL',
  1700: 'DECIMAL',
  2950: 'UUID',
  3802: 'JSON',
}

const STATEMENTS = [
  'SELECT $1',
  'SELECT $1::INT, CAST($2 AS DATE), $3::DECIMAL(5, 1)',
  'SELECT 1 FROM t WHERE id = $1 AND $2 < big AND small <> $3 AND name >= $4 AND price > $5 AND ratio <= $6',
  'SELECT 1 FROM t WHERE done = $1 AND at > $2 AND day = $3 AND tag = $4 AND raw = $5 AND doc @> $6',
  'SELECT 1 FROM t WHERE $1 AND NOT $2 OR $3 IS TRUE',
  'SELECT 1 FROM t WHERE $1 = $2',
  'SELECT 1 FROM t WHERE id BETWEEN $1 AND $2 AND big IN ($3, $4) AND name LIKE $5 AND $6 IN (id, 7)',
  'SELECT 1 FROM t WHERE (id, name) > ($1, $2) AND day IS DISTINCT FROM $3',
  'SELECT 1 FROM t WHERE id = ANY ($1) AND name <> ALL ($2)',
  'SELECT 1 FROM t WHERE id = $1 OR big = $1 OR $1 IS NULL',
  'SELECT $1 + 1, big * $2, price - $3, $4 / ratio, $5 * 1.5, id % $6, name || $7 FROM t',
  'SELECT at - $1, at + $2, day - $3, day + $4::INT FROM t',
  'SELECT LOWER($1), LENGTH($2), SQRT($3), ABS($4), REPLACE(name, $5, $6), DATE_TRUNC($7, at), doc ->> $8 FROM t',
  'SELECT COALESCE($1, id), NULLIF(name, $2), GREATEST($3, big), CASE WHEN $4 THEN $5 ELSE day END FROM t',
  "SELECT ROUND($1), FLOOR($2), POWER(ratio, $3), INTERVAL '1 day' * $4, $5 - at FROM t",
  'SELECT CASE id WHEN $1 THEN $2 END FROM t',
  'SELECT SUM(id * $1) FILTER (WHERE $2), STRING_AGG(name, $3) FROM t HAVING COUNT(*) > $4',
  'SELECT id FROM t ORDER BY id + $1 LIMIT $2 OFFSET $3',
  'SELECT 1 FROM t a JOIN t b ON a.id = b.id + $1 LEFT JOIN t c ON c.name = $2',
  'SELECT (SELECT MAX(day) FROM t WHERE id > $1) = $2, $3 IN (SELECT big FROM t), $4 < ALL (SELECT price FROM t)',
  'SELECT 1 FROM t a WHERE EXISTS (SELECT 1 FROM t b WHERE b.id = a.id AND b.at < $1)',
  'SELECT n FROM (SELECT $1 AS n, id FROM t) s, LATERAL (SELECT s.id + $2 AS m) l WHERE m > $3',
  'SELECT * FROM generate_series(1, $1) n, jsonb_array_elements($2) e WHERE n > $3',
  'SELECT SUM(id) OVER (ORDER BY id + $1 ROWS $2 PRECEDING), LAG(day, 1, $3) OVER () FROM t',
  'VALUES ($1, $2, $3), (1, TRUE, $4)',
  'SELECT id, $1 FROM t UNION SELECT $2, day FROM t EXCEPT SELECT $3, $4',
  'SELECT $1 UNION ALL SELECT $2',
  'WITH RECURSIVE r (n) AS (SELECT $1::INT UNION ALL SELECT n + $2 FROM r WHERE n < $3) SELECT * FROM r',
  'INSERT INTO t (id, name, price) VALUES ($1, $2, $3), ($4, $5, $6 * 2.5) RETURNING id + $7',
  'INSERT INTO t (id) VALUES ($1) ON CONFLICT (id) DO UPDATE SET day = $2 WHERE t.big < $3',
  'INSERT INTO t (id) SELECT id + $1 FROM t WHERE name = $2',
  'INSERT INTO t (id) SELECT MAX(id) + $1 FROM t WHERE name = $2',
  'UPDATE t SET name = $1, big = big + $2, doc = $3 WHERE id = $4',
  'DELETE FROM t WHERE at < $1 AND id = ANY ($2)',
]

async function withTable(): Promise<SqlNode> {
  const node = new SqlNode()
  await node.rows(SCHEMA)
  return node
}

extendedTest('P7: the inferred types are those that PostgreSQL describes', async (t) => {
  const node = await withTable()
  const postgres = await openPglite()
  t.after(() => postgres.close())
  await postgres.exec(SCHEMA)
  const [inferred, described]: [string[], string[]] = [[], []]
  for (const text of STATEMENTS) {
    const { queryParams } = await postgres.describeQuery(text)
    const types = queryParams.map(({ dataTypeID }, at) => `$${at + 1} ${TYPES[dataTypeID] ?? dataTypeID}`)
    described.push(`${text} -- Parameters: ${types.join(', ')}`)
    inferred.push(`${text} -- ${(await node.rows(`EXPLAIN ${text}`)).at(-1)}`)
  }
  assert.deepEqual(inferred, described)
})

test('P7: an integer argument of a function is BIGINT, where PostgreSQL has INT', async () => {
  const node = await withTable()
  const plan = await node.rows('EXPLAIN SELECT REPEAT(name, $1), NTILE($2) OVER () FROM t')
  assert.deepEqual(plan.at(-1), ['Parameters: $1 BIGINT, $2 BIGINT'])
})

test('P7: a generic plan shows parameters by number, and evaluates only what does not depend on them', async () => {
  const node = await withTable()
  const plan = async (text: string): Promise<string> => (await node.rows(`EXPLAIN ${text}`)).join('\n')
  assert.match(
    await plan('SELECT name FROM t WHERE id = $1 + 2 AND big < 2 * 3'),
    /Read "default".t where id = \(\$1 \+ 2\),/,
  )
  assert.match(await plan('SELECT 1 FROM t WHERE big < 2 * 3 AND id = ANY ($1)'), /big < 6.*id = \$1\[\*\]/s)
  assert.match(await plan('UPDATE t SET name = UPPER($2) WHERE id = $1'), /name = UPPER\(\$2\)\n.* id = \$1/s)
  assert.match(await plan('INSERT INTO t (id) SELECT MAX(id) FROM t WHERE name = $1'), /name = \$1/)
  assert.match(await plan('SELECT 1 FROM t WHERE $2 IS NULL OR id = $2'), /Parameters: \$1 TEXT, \$2 INT$/)
  await assert.rejects(plan('SELECT 1 FROM t WHERE id = $1 AND day = $1 AND done = $1'), {
    code: 'NO_OPERATOR',
  })
})

test('P7: everything but a plain EXPLAIN without values needs all of them', async () => {
  const node = await withTable()
  const text = 'SELECT $1 + $2 + 1.5 FROM t'
  await assert.rejects(node.rows(text), { code: 'MISSING_PARAMETER' })
  await assert.rejects(node.rows(`EXPLAIN ANALYZE ${text}`), { code: 'MISSING_PARAMETER' })
  await assert.rejects(node.rows(`EXPLAIN ${text}`, 1), { code: 'MISSING_PARAMETER' })
  assert.doesNotMatch((await node.rows(`EXPLAIN ${text}`, 1, 2)).join(), /\$/)
})
