/** Tests of joins, subqueries, WITH and set operations. Each query is compared with PostgreSQL's answer. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { openPglite } from '../../testing/sql/pglite.ts'

const node = new SqlNode()
const postgres = await openPglite()

before(async () => {
  const numbers = (count: number) => Array.from({ length: count }, (_none, i) => i + 1)
  const statements = [
    'CREATE TABLE a (id INT PRIMARY KEY, x INT, s TEXT)',
    'CREATE TABLE b (id INT PRIMARY KEY, x INT, d DECIMAL(6, 2))',
    'CREATE TABLE big (id INT PRIMARY KEY, parent INT, n INT)',
    'CREATE INDEX big_parent ON big (parent)',
    "INSERT INTO a VALUES (1, 1, 'one'), (2, 2, 'two'), (3, NULL, 'three'), (4, 2, NULL), (5, 9, 'five')",
    'INSERT INTO b VALUES (1, 1, 1), (2, 1, 2.5), (3, 2, NULL), (4, NULL, 2), (6, 7, 9)',
    `INSERT INTO big VALUES ${numbers(3000).map((id) => `(${id}, ${id >> 1}, ${id % 7})`)}`,
  ]
  for (const text of statements) await Promise.all([node.rows(text), postgres.exec(text)])
})
after(() => postgres.close())

const QUERIES = [
  ...['', 'LEFT', 'RIGHT', 'FULL'].flatMap((join) => [
    `SELECT a.id, b.id FROM a ${join} JOIN b ON a.x = b.x AND a.id <> b.id`,
    `SELECT x, a.id, b.id FROM a ${join} JOIN b USING (x) WHERE x IS NULL OR x > 1`,
    `SELECT id, x, s FROM a NATURAL ${join} JOIN b`,
    `SELECT a.id, big.id FROM a ${join} JOIN big ON big.parent = a.x WHERE big.id IS NULL OR big.id < 9`,
  ]),
  'SELECT a.id, b.id FROM a JOIN b ON a.x = b.d',
  'SELECT j.p, j.q FROM (a CROSS JOIN b) AS j (p, q) WHERE p < 3',
  'SELECT c.id, p.id FROM big c JOIN big p ON p.id = c.parent ORDER BY c.id DESC LIMIT 3',
  'SELECT COUNT(*), SUM(p.n) FROM big c JOIN big p ON p.id = c.parent JOIN a ON a.id = c.n',
  'SELECT a.id, t.id FROM a LEFT JOIN LATERAL (SELECT id FROM b WHERE b.x = a.x ORDER BY id DESC LIMIT 1) t ON t.id > 2',
  'SELECT a.id, b.id, t.v FROM a, b LEFT JOIN LATERAL (VALUES (a.x + b.x)) t (v) ON v < 4',
  'SELECT id, (SELECT COUNT(*) FROM big WHERE n = a.x), (SELECT MAX(id) FROM b WHERE b.x <= a.x) FROM a',
  'SELECT id, CASE WHEN x = 2 THEN (SELECT id FROM b WHERE b.x = a.x) END FROM a',
  'SELECT CASE WHEN 0 <> 0 THEN (SELECT (SELECT 100 / 0)) END, COALESCE(1, (SELECT 1 / 0))',
  'SELECT EXISTS (SELECT DISTINCT 1 / 0 FROM a ORDER BY 1), EXISTS (SELECT 1 / 0 FROM a WHERE id > 9)',
  'SELECT EXISTS (SELECT 1 / 0 FROM a LIMIT 1), EXISTS (SELECT 1 / 0 FROM a ORDER BY x FETCH FIRST 2 ROWS WITH TIES)',
  ...['LIMIT 1', 'LIMIT 0', 'LIMIT NULL', "LIMIT '0'", 'LIMIT 1 OFFSET 1', 'HAVING COUNT(*) > 1 LIMIT 1'].map(
    (end) =>
      `SELECT id FROM a WHERE id = 5 OR id < 5 AND NOT EXISTS (SELECT 1 FROM b WHERE b.x = a.x ${end})`,
  ),
  ...['LIMIT 1', 'LIMIT 0', 'LIMIT 1 OFFSET 1'].map(
    (end) => `SELECT id FROM a WHERE EXISTS (SELECT 1 FROM b WHERE b.x = a.x ${end})`,
  ),
  'SELECT id FROM a WHERE x IN (SELECT x FROM b ORDER BY id LIMIT 1)',
  'SELECT id FROM a WHERE 1 = 1 OR id = (SELECT 1 / 0)',
  'SELECT id FROM a WHERE 1 = 1 OR id IN (SELECT n FROM (SELECT (SELECT 1 / 0) AS n) t)',
  'SELECT id FROM a WHERE 1 = 2 OR id = (SELECT 1 + 1)',
  'SELECT id FROM a WHERE 1 = 2 AND id = (SELECT id FROM b LIMIT 2 - 1) UNION SELECT 1',
  ...['<', '<=', '>', '>=', '<>', '='].flatMap((operator) =>
    ['true', 'x IS NOT NULL', 'x IS NULL', 'x = 1', 'false', 'b.id > a.id'].map(
      (where) =>
        `SELECT id, x ${operator} ANY (SELECT x FROM b WHERE ${where}), x ${operator} ALL (SELECT d FROM b WHERE ${where}) FROM a`,
    ),
  ),
  'SELECT id FROM big WHERE id = (SELECT MAX(id) FROM big)',
  'SELECT (SELECT COUNT(*) FROM big WHERE a.x <> 2 AND id BETWEEN a.id AND a.id + 14 / (a.x - 2)) FROM a',
  'SELECT (SELECT COUNT(*) FROM big WHERE parent = -a.id AND id < 100 / (a.id - 1)) FROM a',
  'SELECT a.id, big.id FROM a JOIN big ON big.id BETWEEN a.x AND a.x + 2',
  'SELECT a.id, big.id FROM a LEFT JOIN big ON big.parent = a.x OR big.parent = a.id',
  'SELECT id FROM big WHERE (parent, n) IN ((1, 2), (2, 5), (1, 4), (NULL, 1))',
  'SELECT id FROM big WHERE (parent, id) < (700, 1401) ORDER BY parent DESC, id DESC LIMIT 3',
  'SELECT id FROM big WHERE id > 2995 OR id = 2990 AND n > 0 OR id = NULL AND n = 1',
  'SELECT id FROM big WHERE id IN (SELECT x FROM a)',
  'SELECT id, x IN (SELECT x FROM b), x NOT IN (SELECT x FROM b WHERE id < 4), x > ALL (SELECT x FROM b WHERE b.id < a.id) FROM a',
  'SELECT id, (id, x) IN (SELECT id, x FROM b), (id, x) < (SELECT 2, 3) FROM a',
  'SELECT id FROM a WHERE EXISTS (SELECT y FROM (SELECT x AS y FROM b) t WHERE y = a.x)',
  'SELECT id FROM a WHERE NOT EXISTS (SELECT 1 FROM b WHERE b.x = a.x AND b.id > a.id)',
  'SELECT a.id, b.id FROM a LEFT JOIN b ON b.id = (SELECT MIN(id) FROM big WHERE parent = a.x + b.x)',
  'SELECT x, (SELECT MAX(a.id) + COUNT(*) FROM b WHERE b.x = a.x) FROM a GROUP BY x',
  'SELECT SUM((SELECT n FROM big WHERE big.id = a.id)) FROM a HAVING COUNT(*) > (SELECT 1)',
  'SELECT * FROM (SELECT x, COUNT(*) AS c FROM a GROUP BY x) t WHERE x > 1 AND c < 2',
  'WITH t AS (SELECT id, n FROM big WHERE id < 2000) SELECT COUNT(*) FROM t p JOIN t q ON p.id = q.n',
  'SELECT id, (WITH t AS (SELECT id FROM b WHERE b.x = a.x) SELECT COUNT(*) FROM t p, t q) FROM a',
  'WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT n FROM t LIMIT 5',
  'WITH RECURSIVE t AS (SELECT id FROM big WHERE id = 5 UNION SELECT big.id FROM big JOIN t ON parent = t.id) SELECT COUNT(*) FROM t',
  'WITH RECURSIVE t (n) AS (SELECT 1 UNION SELECT n * 3 % 7 FROM t) SELECT n FROM t',
  ...['UNION', 'INTERSECT', 'EXCEPT'].flatMap((set) => [
    `SELECT x FROM a ${set} SELECT x FROM b`,
    `SELECT * FROM (SELECT x FROM a ${set} ALL SELECT x FROM b ${set} ALL SELECT NULL) t WHERE x IS DISTINCT FROM 9`,
  ]),
  'SELECT DISTINCT ON (a.x) a.x, b.id FROM a JOIN b ON a.x = b.x ORDER BY a.x, b.id DESC',
  'SELECT DISTINCT ON (2, 1) x, id % 2 FROM a',
  'SELECT DISTINCT (SELECT MAX(d) > 2 FROM b WHERE b.x = a.x) FROM a ORDER BY (SELECT MAX(d) > 2 FROM b WHERE b.x = a.x)',
  "SELECT DISTINCT SUM(id * 2), STRING_AGG(s, '' ORDER BY id) FROM a GROUP BY x ORDER BY SUM(id * 2), STRING_AGG(s, '' ORDER BY id)",
  'SELECT (WITH t AS MATERIALIZED (SELECT x), unused AS (SELECT * FROM t) SELECT 1) FROM a',
  'SELECT (n * 100)::int FROM (SELECT SUM(x * 0.5) AS n FROM a UNION SELECT 1.25) t',
  'SELECT (n * 100)::int FROM (SELECT SUM(x * 0.5) AS n FROM a) t FULL JOIN (SELECT 1.25 AS n) u USING (n)',
  'SELECT (n * 100)::int FROM (VALUES ((SELECT SUM(x * 0.5) FROM a)), (1.25)) t (n)',
  "SELECT (n * 100)::int FROM (VALUES (1.5), ('2.25'), (NULL), ('300')) t (n)",
  "SELECT COUNT(*) FROM (SELECT 1.5 INTERSECT SELECT '1.54') t",
  'SELECT (n * 100)::int FROM UNNEST(ARRAY[(SELECT SUM(x * 0.5) FROM a), 1.25]) n',
  'SELECT (LAG(SUM(d), 1, 1.255) OVER (ORDER BY id) * 1000)::int FROM b GROUP BY id',
  'SELECT x FROM (SELECT x FROM a EXCEPT SELECT 1) t WHERE 10 / (x - 1) > 1',
  'SELECT x FROM (SELECT x FROM a GROUP BY x HAVING x <> 1) t WHERE 10 / (x - 1) > 1',
  'SELECT (WITH t AS (SELECT a.x) SELECT SUM((SELECT x FROM t)) FROM b) FROM a',
  'SELECT id FROM a WHERE 1 = 1 AND 2 = 2 AND (x = 1 OR 1 <> 2)',
  'SELECT x, x IS NULL, x IS NOT NULL, NOT (x IS NULL) FROM a GROUP BY GROUPING SETS ((x), (x IS NULL))',
  'SELECT x, x NOT IN (1, 2) FROM a GROUP BY GROUPING SETS ((x), (x IN (1, 2)))',
  "SELECT s FROM a GROUP BY GROUPING SETS ((s), (s LIKE 't%')) HAVING s NOT LIKE 't%'",
  'SELECT x, x::bigint, GROUPING(x, x::bigint) FROM a GROUP BY CUBE (x, x::bigint)',
  'SELECT id FROM a ORDER BY x FETCH FIRST 2 ROWS WITH TIES',
  'SELECT 10 / (3 - id) FROM (SELECT id FROM a ORDER BY id) t LIMIT 2',
]

test('P9: queries give the rows that PostgreSQL gives', async () => {
  const sorted = (rows: readonly unknown[]) => rows.map((row) => JSON.stringify(row)).sort()
  for (const text of QUERIES) {
    const { rows } = await postgres.query(text, [], { rowMode: 'array' })
    assert.deepEqual(sorted(await node.rows(text)), sorted(rows), text)
    assert.notEqual((await node.rows(`EXPLAIN ANALYZE ${text}`)).length, 0)
  }
})

const MISTAKES = [
  'SELECT id FROM a, b',
  'SELECT 1 FROM a, a',
  'SELECT 1 FROM a JOIN b USING (s)',
  'SELECT 1 FROM a RIGHT JOIN LATERAL (SELECT a.x) t ON true',
  'SELECT (SELECT id FROM a)',
  'SELECT (SELECT id, x FROM a)',
  'SELECT 1 IN (SELECT id, x FROM a)',
  'SELECT (SELECT a.id) FROM a GROUP BY x',
  'SELECT COUNT(*) FROM a GROUP BY 1',
  'SELECT id FROM a UNION SELECT id, x FROM b',
  'SELECT id FROM a UNION SELECT s FROM a',
  'WITH t AS (SELECT 1), t AS (SELECT 2) SELECT 1',
  'WITH RECURSIVE t AS (SELECT * FROM t) SELECT 1',
  'WITH RECURSIVE t (n) AS (SELECT 1 UNION SELECT p.n FROM t p, t q) SELECT 1',
]

test('P7: invalid queries fail with the SQLSTATE that PostgreSQL reports', async () => {
  for (const text of MISTAKES) {
    const expected = await postgres.query(text).catch(({ code }) => code)
    const { error } = await node.answer(text)
    assert.equal(error?.kind === 'sql' && error.failure.form.state, expected, text)
  }
})

test('a cached plan of EXISTS keeps a LIMIT that is not positive', async () => {
  const text = 'SELECT id FROM a WHERE id = 1 AND EXISTS (SELECT 1 FROM b WHERE b.x = a.x LIMIT $1)'
  assert.deepEqual(await node.rows(text, 1), [[1]])
  assert.deepEqual(await node.rows(text, 0), [])
  await assert.rejects(node.rows(text, -1), /negative/)
})

test('a condition on parameters before OR guards the constants of a subquery', async () => {
  const text = "SELECT COUNT(*) FROM a WHERE $1 = '' OR id IN (SELECT id FROM b WHERE x = CAST($1 AS INT))"
  assert.deepEqual(await node.rows(text, ''), [[5]])
  assert.deepEqual(await node.rows(text, '1'), [[2]])
  await assert.rejects(node.rows(text, 'x'), /invalid input syntax/)
  const repeated = 'SELECT (SELECT 1 + 1) AS n FROM a HAVING COUNT(*) > 0 AND (1 = 1 OR n > 0)'
  assert.deepEqual(await node.rows(repeated), [[2]])
})

test('ALL and ANY with an inequality need no memory for the rows of the subquery', async () => {
  const long = "SELECT REPEAT('x', 100000) || n FROM generate_series(1000, 1999) n"
  assert.deepEqual(await node.rows(`SELECT 'y' >= ALL (${long}), 'y' < ANY (${long})`), [[true, false]])
})

test('a cached plan computes the range of an OR from the values of each execution', async () => {
  const text = 'SELECT id FROM big WHERE id < $1 OR id = $2 AND n >= 0'
  assert.deepEqual(await node.rows(text, 2, 2), [[1], [2]])
  assert.deepEqual(await node.rows(text, 2, 9), [[1], [9]])
  assert.deepEqual(await node.rows(text, 3, 1), [[1], [2]])
})

test('a write keeps the whole condition of a list of rows', async () => {
  await node.rows('CREATE TABLE pairs (p INT, q INT, PRIMARY KEY (p, q))')
  await node.rows('INSERT INTO pairs VALUES (1, 1), (1, 2), (2, 1), (2, 2)')
  await node.rows('DELETE FROM pairs WHERE (p, q) IN ((1, 1), (2, 2)) AND p > 0')
  assert.deepEqual(await node.rows('SELECT p + q FROM pairs'), [[3], [3]])
})

test('a cached plan does not round a string to the scale of an earlier one', async () => {
  const text = 'SELECT (n * 1000)::int FROM (SELECT 1.5 AS n UNION SELECT $1) t WHERE n > 2'
  assert.deepEqual(await node.rows(text, '2.5'), [[2500]])
  assert.deepEqual(await node.rows(text, '2.125'), [[2125]])
})

test('a cached plan does not match GROUP BY with a select list that has other literals', async () => {
  assert.equal((await node.rows('SELECT x + 1 FROM a GROUP BY x + 1')).length, 4)
  await assert.rejects(node.rows('SELECT x + 2 FROM a GROUP BY x + 1'), /GROUP BY/)
  const grouped = (n: number) => node.rows(`SELECT (SELECT x + ${n}) FROM a GROUP BY (SELECT x + 1)`)
  assert.equal((await grouped(1)).length, 4)
  await assert.rejects(grouped(2), /GROUP BY/)
})

test('a subquery in a recursive term reads the rows of the current iteration', async () => {
  const text = 'WITH RECURSIVE r (n) AS (SELECT 1 UNION SELECT (SELECT n % 3 + 1 FROM r)) SELECT n FROM r'
  assert.deepEqual(await new SqlNode().rows(text), [[1], [2], [3]])
})
