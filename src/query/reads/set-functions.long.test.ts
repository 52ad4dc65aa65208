/** Tests of set-returning functions, whole-row values and grouping sets, mostly against PostgreSQL's answers. */
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { disagreement, type OracleResult, PostgresOracle } from '../../testing/sql/oracle.ts'

let oracle: PostgresOracle

before(async () => {
  oracle = await PostgresOracle.open()
  await oracle.reset()
  for (const text of [
    'CREATE TABLE o.a (id INT PRIMARY KEY, x INT, s TEXT, j JSON)',
    'CREATE TABLE o.b (id INT PRIMARY KEY, x INT)',
    'CREATE TABLE o.loose (n INT)',
    `INSERT INTO o.a VALUES (1, 1, 'p,q', '["u","v"]'), (2, 2, 'p', '["v",null]'), (3, NULL, 'p', '[]'),
      (4, 2, NULL, NULL), (5, 3, '', '{"k":[1,2]}')`,
    'INSERT INTO o.b VALUES (1, 1), (2, NULL), (6, 7)',
    'INSERT INTO o.loose VALUES (1), (NULL)',
  ]) {
    assert.equal((await oracle.theirs(text)).kind, 'rows')
    assert.equal((await oracle.ours(text)).kind, 'rows')
  }
})
after(() => oracle.close())

/** PostgreSQL puts white space into the JSON that it generates. */
function compact(result: OracleResult): OracleResult {
  if (result.kind === 'error') return result
  return { kind: 'rows', rows: result.rows.map((row) => row.map((cell) => cell?.replace(/\s/g, '') ?? null)) }
}

/** `queries` must succeed and `failing` must fail, as in PostgreSQL. A final ORDER BY is checked too. */
async function compare(queries: readonly string[], failing: readonly string[]): Promise<void> {
  const differences: string[] = []
  for (const text of [...queries, ...failing]) {
    const [theirs, ours] = [await oracle.theirs(text), await oracle.ours(text)]
    assert.equal(theirs.kind, queries.includes(text) ? 'rows' : 'error', `${text}: ${JSON.stringify(theirs)}`)
    const found = disagreement(compact(theirs), compact(ours), /ORDER BY [^()]*$/.test(text))
    if (found !== '') differences.push(`${text}\n${found}`)
    else if (ours.kind === 'rows')
      assert.equal((await oracle.ours(`EXPLAIN ANALYZE ${text}`)).kind, 'rows', text)
  }
  assert.equal(differences.join('\n'), '')
}

/** The rows as JSON objects, which show the names of the columns. */
const named = (from: string): string => `SELECT to_json(q) FROM (SELECT * FROM ${from}) q`

describe('set-returning functions', () => {
  test('in FROM they give the rows and column names of PostgreSQL', () =>
    compare(
      [
        ...[
          'generate_series(1, 3)',
          'generate_series(10, 1, -4) g',
          'generate_series(3, 1)',
          'generate_series(1, NULL)',
          'generate_series(1, 2) WITH ORDINALITY',
          'pg_catalog.generate_series(5, 6) WITH ORDINALITY g (n)',
          'generate_series(9223372036854775805, 9223372036854775807, 2)',
          'generate_series(9007199254740990, 9007199254740993)',
          'generate_series(2147483646, 2147483647)',
          'generate_series(0.5, 2.25, 0.5)',
          'generate_series(1.5, -1, -1)',
          "generate_series(TIMESTAMP '2026-01-31', '2026-04-30', '1 month')",
          "generate_series(TIMESTAMP '2026-01-02', TIMESTAMP '2026-01-01', INTERVAL '-9 hours')",
          `json_array_elements(' [1, "a" ,null, {"b": [2]}] ') e`,
          `jsonb_array_elements_text('[1, "a\\"b", null, true]') WITH ORDINALITY e (v, n)`,
          `json_each('{"a": 1, "b\\u0041": null, "a": "x"}')`,
          `jsonb_each_text('{"a": "x", "b": null}') e (k)`,
          `json_object_keys('{"a": 1, "b": 2}') k`,
          "string_to_table('a,,b,', ',', 'b')",
          "string_to_table('a😀', NULL)",
          "string_to_table('ab', '')",
          'unnest(ARRAY[[1, 2], [NULL, 4]]) u',
          'unnest(ARRAY[]::INT[])',
          `unnest('{"NULL",NULL}'::TEXT[])`,
          "unnest('{1,NULL,3}'::INT[], ARRAY['a', 'b']) WITH ORDINALITY u (n, s)",
          `json_to_recordset('[{"a": 1, "b": {"c": 2}, "z": 0}, {"a": "3", "b": null}, {}]') AS r (a INT, b JSON)`,
          `json_to_record('{"a": 1, "a": 2.5}') AS (a TEXT)`,
          "upper('a')",
          'abs(NULL::INT) WITH ORDINALITY x',
        ].map(named),
        'SELECT id, g FROM o.a, generate_series(1, x) g',
        "SELECT id, e FROM o.a LEFT JOIN LATERAL string_to_table(s, ',') e ON e <> 'q'",
        'SELECT id, e, e.value FROM o.a, json_array_elements_text(j) e WHERE id < 5',
        `SELECT e->>'k' FROM json_array_elements('[{"k": 1}]') e`,
        'SELECT g, b.x FROM generate_series(1, 3) g FULL JOIN o.b ON b.id = g',
        'SELECT id, (SELECT sum(g) FROM generate_series(1, x) g) FROM o.a',
        'SELECT id FROM o.a WHERE EXISTS (SELECT 1 FROM generate_series(2, x) g WHERE g = id)',
        'SELECT count(*), sum(g) FROM generate_series(1, (SELECT 3000)) g WHERE g % 2 = 0',
      ],
      [
        'SELECT * FROM generate_series(1, 2, 0)',
        "SELECT * FROM generate_series(TIMESTAMP '2026-01-01', '2026-01-02', '0 days')",
        'SELECT * FROM generate_series(1)',
        'SELECT * FROM generate_series(1, 2) g (a, b)',
        'SELECT * FROM generate_series(1, 2) g (a INT)',
        'SELECT * FROM generate_series(1, generate_series(1, 2))',
        'SELECT * FROM o.a RIGHT JOIN generate_series(1, x) g ON true',
        'SELECT * FROM o.a, generate_series(1, max(x))',
        "SELECT * FROM json_array_elements('{}')",
        "SELECT * FROM json_each('[]')",
        "SELECT * FROM json_to_recordset('[]')",
        "SELECT * FROM json_to_recordset('[1]') AS r (a INT)",
        "SELECT * FROM json_to_recordset('[]') AS r (a INT, a INT)",
        `SELECT * FROM json_to_record('{"a": "abc"}') AS r (a VARCHAR(2))`,
      ],
    ))

  test('in a select list they run side by side, after grouping unless they are a key', () =>
    compare(
      [
        "SELECT generate_series(1, 3), unnest(ARRAY['a', 'b']), 10 * generate_series(1, 1)",
        'SELECT generate_series(1, generate_series(1, 3)), generate_series(7, 8)',
        'SELECT id, generate_series(1, x) FROM o.a ORDER BY id DESC LIMIT 4 OFFSET 1',
        'SELECT id, generate_series(1, x) AS g FROM o.a ORDER BY g DESC, id',
        'SELECT id FROM o.b ORDER BY generate_series(1, 2), id',
        'SELECT count(*) FROM (SELECT generate_series(1, x) FROM o.a) q',
        'SELECT * FROM (SELECT id, generate_series(1, x) AS g FROM o.a) q WHERE g = 2 AND id > 2',
        'SELECT DISTINCT generate_series(1, x) FROM o.a ORDER BY 1',
        'SELECT x, generate_series(1, count(*)) FROM o.a GROUP BY x',
        'SELECT generate_series(1, count(*)) FROM o.b',
        "SELECT json_array_elements_text(j) AS tag, count(*) FROM o.a WHERE json_typeof(j) = 'array' GROUP BY tag",
        'SELECT generate_series(1, x) % 2, count(*) FROM o.a GROUP BY generate_series(1, x) % 2',
        'SELECT * FROM (SELECT generate_series(1, x) AS g, count(*) FROM o.a GROUP BY 1) q WHERE g > 1',
        'SELECT id FROM o.a WHERE id IN (SELECT generate_series(1, b.x, 3) FROM o.b)',
        'SELECT id FROM o.a WHERE EXISTS (SELECT generate_series(1, b.x) FROM o.b WHERE b.id = a.id)',
        'SELECT generate_series(1, (SELECT max(x) FROM o.b WHERE b.id <= a.id)) FROM o.a',
        'SELECT generate_series(1, row_number() OVER (ORDER BY id)), count(*) OVER () FROM o.b',
      ],
      [
        'SELECT 1 WHERE generate_series(1, 2) = 1',
        'SELECT CASE WHEN true THEN generate_series(1, 2) END',
        'SELECT coalesce(1, generate_series(1, 2))',
        'SELECT sum(generate_series(1, 2))',
        'SELECT sum(generate_series(1, 2)) OVER ()',
        'SELECT 1 HAVING generate_series(1, 2) = 1',
        'SELECT 1 LIMIT generate_series(1, 2)',
        'VALUES (generate_series(1, 2))',
        'UPDATE o.b SET x = generate_series(1, 2)',
        'SELECT generate_series(1, x) FROM o.a GROUP BY s',
        'SELECT generate_series(1, count(*)) FROM o.a GROUP BY 1',
      ],
    ))

  test('they produce only the rows that are needed', async () => {
    const node = new SqlNode()
    assert.deepEqual(await node.rows('SELECT * FROM generate_series(1, 1000000000000000) LIMIT 2'), [
      [1],
      [2],
    ])
    assert.deepEqual(await node.rows('SELECT generate_series(1, 1000000000000000) LIMIT 1 OFFSET 5000'), [
      [5001],
    ])
  })

  test('UNNEST reads JSON arrays and parameters, and JSON_OBJECT_KEYS stays a scalar in a select list', async () => {
    const node = new SqlNode()
    assert.deepEqual(await node.rows('SELECT unnest($1::INT[]) + 1', { json: '[1, null]' }), [[2], [null]])
    assert.deepEqual(await node.rows('SELECT * FROM unnest($1)', { json: '["a", null]' }), [['"a"'], [null]])
    assert.deepEqual(await node.rows("SELECT unnest(ARRAY(SELECT 'a')::TEXT[])"), [['a']])
    assert.deepEqual(await node.rows(`SELECT jsonb_object_keys('{"a": 1, "b": 2}')`), [['["a","b"]']])
    assert.match(await node.message("SELECT json_each('{}')"), /json_each\(\) outside FROM is not supported/)
  })
})

describe('whole-row values', () => {
  test('they are NULL on the missing side of an outer join, and only there', () =>
    compare(
      [
        "SELECT to_json(a), row_to_json(a.*), json_build_object('k', a), json_build_array(id, a) FROM o.a",
        'SELECT json_agg(b ORDER BY id), json_agg(b.* ORDER BY id DESC), array_to_json(array_agg(b ORDER BY id)) FROM o.b',
        'SELECT to_json(t), t IS NULL, t IS NOT NULL FROM o.a t (p, q)',
        'SELECT to_json(b), count(*) FROM o.b GROUP BY id',
        'SELECT (SELECT to_json(b)) FROM o.b',
        'SELECT to_json(x) FROM o.b x',
        `SELECT to_json(e), to_json(k) FROM json_each('{"a": 1}') e, generate_series(1, 2) k`,
        'SELECT to_json(ROW(id, b, (1, NULL))), (id, x) IS NULL, (id, x) IS NOT NULL FROM o.b',
        ...[
          'o.b r ON r.id = a.id',
          'o.loose r ON a.id < 3',
          '(SELECT x FROM o.b) r ON a.id = coalesce(r.x, 2)',
          '(SELECT NULL::INT AS n UNION SELECT 1) r ON a.id = 1',
          '(o.b FULL JOIN (VALUES (NULL::INT)) v (n) ON false) r ON a.id = 1',
        ].flatMap((right) => [
          `SELECT a.id, to_json(r), r IS NULL, r IS NOT NULL FROM o.a LEFT JOIN ${right}`,
          `SELECT count(r), count(r.*), count(DISTINCT r), count(a) FROM o.a LEFT JOIN ${right}`,
        ]),
        'SELECT to_json(l), to_json(r) FROM (SELECT id FROM o.a) l FULL JOIN o.b r USING (id)',
        "SELECT a.id FROM o.a LEFT JOIN (SELECT id, x FROM o.b) r ON r.id = a.id WHERE r.id > 0 AND to_json(r)->>'x' = '1'",
        'SELECT to_json(r) FROM o.a LEFT JOIN LATERAL (SELECT a.x WHERE a.id > 2) r ON true',
      ],
      ['SELECT to_json(b) FROM o.b GROUP BY x', 'SELECT to_json(c.*) FROM o.b', 'SELECT to_json(c) FROM o.b'],
    ))

  test('ARRAY (SELECT …) keeps the order of its query', () =>
    compare(
      [
        'SELECT id, to_json(ARRAY(SELECT b.x FROM o.b WHERE b.id >= 2 * a.id - 1 ORDER BY b.id DESC)) FROM o.a',
        'SELECT id FROM o.a WHERE id = ANY (ARRAY(SELECT id FROM o.b))',
      ],
      ['SELECT ARRAY(SELECT 1, 2)'],
    ))

  test('other uses are refused by name, and a row has no system columns', async () => {
    const node = new SqlNode()
    await node.rows('CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)')
    assert.deepEqual(await node.rows('SELECT to_json(t) FROM t'), [['{"id":1}']])
    assert.deepEqual(await node.rows('SELECT count(s) FROM t LEFT JOIN system.tables s ON false'), [[0]])
    for (const text of ['SELECT t FROM t', 'SELECT max(t) FROM t', 'DELETE FROM t RETURNING t'])
      assert.equal(await node.message(text), 'the whole row "t" as a value is not supported', text)
  })
})

describe('grouping sets', () => {
  const repeated = (text: string, count: number): string => new Array(count).fill(text).join(', ')

  test('they give the groups of PostgreSQL, also for no rows', () =>
    compare(
      [
        ...[
          'x, s',
          'ROLLUP (x, s)',
          'CUBE (x, s)',
          'x, ROLLUP ((x, s), 2)',
          'DISTINCT ROLLUP (x, s), ROLLUP (s, x)',
          'GROUPING SETS ((1, 2), (), (), s, GROUPING SETS (ROLLUP (x)))',
        ].flatMap((keys) => [
          `SELECT x, s, GROUPING(x, s), count(*), sum(x), count(DISTINCT s) FROM o.a GROUP BY ${keys}`,
          `SELECT x, s, GROUPING(s), count(*) FROM o.a WHERE id < 0 GROUP BY ${keys}`,
        ]),
        'SELECT 1 FROM o.a GROUP BY ()',
        'SELECT count(*), min(id) FROM o.a GROUP BY GROUPING SETS ((), ())',
        'SELECT count(*) FROM o.a GROUP BY GROUPING SETS ((), ())',
        'SELECT x % 2, x + 1, GROUPING(x % 2) FROM o.a GROUP BY CUBE (x % 2, x)',
        "SELECT 'k' AS k, coalesce(s, 'k') FROM o.a GROUP BY ROLLUP (s, 1)",
        'SELECT * FROM (SELECT x, count(*) FROM o.a GROUP BY ROLLUP (x)) q WHERE x IS NULL',
        'SELECT x, sum(id) AS n FROM o.a GROUP BY ROLLUP (x) HAVING GROUPING(x) = 1 OR x > 1 ORDER BY n',
        'SELECT x, (SELECT count(*) FROM o.b WHERE b.id > a.x), (SELECT GROUPING(a.x)) FROM o.a GROUP BY ROLLUP (x)',
        'SELECT id, s, x FROM o.a GROUP BY id, ROLLUP (x)',
        'SELECT x, rank() OVER (PARTITION BY GROUPING(x) ORDER BY sum(id)) FROM o.a GROUP BY ROLLUP (x)',
        'SELECT g % 3, count(*) FROM generate_series(1, 3000) g GROUP BY ROLLUP (1)',
        `SELECT count(*) FROM (SELECT 1 FROM o.b GROUP BY CUBE (${repeated('id, x', 6)})) q`,
      ],
      [
        'SELECT s FROM o.a GROUP BY ROLLUP (id)',
        'SELECT GROUPING(s) FROM o.a GROUP BY x',
        'SELECT GROUPING(x) FROM o.a',
        'SELECT x FROM o.a WHERE GROUPING(x) = 0 GROUP BY x',
        'SELECT sum(GROUPING(x)) FROM o.a GROUP BY x',
        `SELECT GROUPING(${repeated('x', 32)}) FROM o.a GROUP BY x`,
        `SELECT 1 FROM o.a GROUP BY CUBE (${repeated('x', 13)})`,
        `SELECT 1 FROM o.a GROUP BY ${repeated('CUBE (x, s)', 600)}`,
        `SELECT 1 FROM o.a GROUP BY ROLLUP (${repeated('x', 4096)})`,
      ],
    ))

  test('all sets see the same value of a volatile expression', async () => {
    const rows = await new SqlNode().rows('SELECT max(random()) GROUP BY GROUPING SETS ((), ())')
    assert.equal(rows.length, 2)
    assert.deepEqual(rows[0], rows[1])
  })
})
