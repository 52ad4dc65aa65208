/** Tests of F20: the statements that GIN indexes serve, and how many records they read. */

import assert from 'node:assert/strict'
import { before, test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { CountingSession } from '../../testing/queries/counting-session.ts'

const session = new CountingSession()

before(() =>
  session.run(
    'CREATE EXTENSION pg_trgm; CREATE EXTENSION btree_gin',
    `CREATE TABLE t (id int PRIMARY KEY, n int, owner int, tags varchar(9)[], doc jsonb, words tsvector,
      name varchar(40))`,
    'CREATE INDEX t_tags ON t USING gin (tags, n); CREATE INDEX t_doc ON t USING gin (doc); CREATE INDEX ON t (owner)',
    'CREATE INDEX ON t USING gin (words); CREATE INDEX ON t USING gin (name gin_trgm_ops)',
    'CREATE INDEX ON t USING gin (upper(name) gin_trgm_ops) WHERE n < 50',
    "CREATE INDEX ON t USING gin (to_tsvector('simple', name))",
    `INSERT INTO t SELECT g, g % 500, g % 499, ARRAY['all', 't' || g % 500, 'm' || g % 50],
      jsonb_build_object('k' || g % 500, 1, 'm', g % 49),
      format('all:1 w%sx:2', g % 500)::tsvector, left(md5((g % 500)::text), 8) FROM generate_series(1, 1500) g`,
    'CREATE TABLE terms (id int PRIMARY KEY, n int); INSERT INTO terms VALUES (1, 7), (2, NULL)',
    "CREATE FUNCTION wanted() RETURNS tsquery STABLE LANGUAGE sql AS $$ SELECT 'w7x'::tsquery $$",
  ),
)

const explain = async (text: string): Promise<string> => (await session.run(`EXPLAIN ${text}`)).join('\n')

async function assertSelective(): Promise<void> {
  const conditions = [
    "tags @> '{all,t7}'",
    "tags && ARRAY['t7', 'none']::varchar(9)[]",
    "tags::text[] @> ARRAY['t7']",
    "n = 7 AND tags @> '{all}'",
    "doc ? 'k7'",
    `'{"k7": 1.0}' <@ doc`,
    `doc @> ANY (ARRAY['{"k7": 1}', '{"k8": 2}']::jsonb[])`,
    "doc @@ '$.k7 == 1'",
    "doc @? '$.k7 ? (@ == 1)'",
    "words @@ 'all <-> w7x & !w8x'",
    "words @@ 'w7x:* & all'",
    "words @@ (SELECT 'w7x'::tsquery)",
    'words @@ wanted()',
    "name::text ILIKE '%F14E4%'",
    "name % '8f14e45'",
    "upper(name::text) LIKE upper('%f14e4%') AND n < 10",
    "to_tsvector('simple', name) @@ plainto_tsquery('simple', '8f14e45f')",
    "doc ? 'k7' OR words @@ 'none' OR id = 7",
    "EXISTS (SELECT FROM terms WHERE doc ? ('k' || terms.n)) AND n = 7",
  ]
  for (const text of [
    ...conditions.map((condition) => `SELECT id FROM t WHERE ${condition}`),
    `SELECT t.id FROM t, to_tsquery('simple', 'w7x') q WHERE words @@ q AND name <> ''
      ORDER BY ts_rank(words, q), 1 LIMIT 5`,
    "SELECT t.id FROM t JOIN t u ON u.id = t.n, to_tsquery('simple', 'w7x') q WHERE t.words @@ q",
    "SELECT t.id FROM terms JOIN t ON doc ? ('k' || terms.n)",
    `SELECT t.id FROM terms LEFT JOIN t ON doc ? ('k' || terms.n) OR tags && ARRAY['t' || terms.n]::varchar[]
      WHERE terms.id = 1`,
    "SELECT unnest(ARRAY(SELECT id FROM t WHERE doc ? ('k' || terms.n))) FROM terms",
    "SELECT id FROM t WHERE doc ? 'k7' FOR UPDATE",
    "UPDATE t SET n = n WHERE doc ? 'k7' RETURNING id",
    "UPDATE t SET n = n WHERE words @@ to_tsquery('w7x') RETURNING id",
    "UPDATE t SET n = n WHERE to_tsvector('simple', name) @@ plainto_tsquery('simple', '8f14e45f') RETURNING id",
  ])
    assert.equal((await session.assertReads(text, 200)).join(), '7,507,1007', text)
  await session.assertReads("DELETE FROM t WHERE tags @> '{t7,t8}'", 20)
  await session.assertReads(
    "SELECT FROM terms WHERE NOT EXISTS (SELECT FROM t WHERE doc ? ('x' || terms.n))",
    20,
  )
  await session.assertReads("SELECT id FROM t WHERE words @@ 'all' LIMIT 5", 100)
  await session.assertReads("SELECT id FROM t WHERE tags @> '{m1}' AND id > 1300", 12)
  await session.assertReads("SELECT id FROM t WHERE words @@ 'w7x & w:*'", 1_100)
  await session.assertReads("SELECT id FROM t WHERE owner = 7 AND words @@ 'all'", 600)
  await session.assertReads("SELECT id FROM t WHERE owner = 7 AND doc @> '{}'", 10)
}

test('F20: a selective search reads few records without statistics', assertSelective)

test('F20: a scan continues across windows, and in the table if its operand has no token', async () => {
  const many = Array.from({ length: 300 }, (_, i) => `k${i}`)
  for (const [condition, count] of [
    ["words @@ 'all & w:*' AND tags @> '{all}'", 1_500],
    ["tags && '{all,m1}' AND doc ? 'm'", 1_500],
    [`doc ?| '{${many}}'`, 900],
    ["words @@ '!w7x'", 1_497],
    ["doc ? 'k7' OR doc @> '{}'", 1_500],
  ])
    assert.deepEqual(await session.run(`SELECT count(*) FROM t WHERE ${condition}`), [[`${count}`]])
  assert.match(await explain("ANALYZE SELECT id FROM t WHERE doc @> '{}'"), /switched to the table/)
})

test('F20: several indexes are intersected before rows are fetched', async () => {
  const text = `SELECT id FROM t WHERE tags @> '{m1}' AND doc @> '{"m": 1}'`
  assert.equal((await session.reads(text)).tableRows, 1)
  assert.match(
    await explain(`ANALYZE ${text}`),
    /using index t_tags and index t_doc where .*tags @> .* index entries: \d+/,
  )
  assert.match(await explain("(FORMAT JSON) SELECT FROM t WHERE doc ? 'k7'"), /"Index Name": "t_doc"/)
})

test('F20: a join searches the index even if the other table is the larger one', async () => {
  for (const condition of ["name LIKE '%' || g || '%'", "doc ? ('k' || g)"])
    assert.match(
      await explain(
        `SELECT FROM (SELECT id FROM t UNION ALL SELECT n FROM t) many (g) JOIN t ON ${condition}`,
      ),
      /using index t_(name|doc)/,
    )
})

test('F20: a GIN index serves no order, range or lookup join', async () => {
  for (const text of [
    'SELECT name FROM t ORDER BY name LIMIT 1',
    'SELECT min(name) FROM t',
    "SELECT id FROM t WHERE name > 'ff' OR doc IS NULL",
    'SELECT t.id FROM terms JOIN t ON t.name = terms.n::text',
    "SELECT id FROM t WHERE upper(name) LIKE '%F14E4%'",
  ])
    assert.equal((await session.reads(text)).indexEntries, 0, text)
})

test('F20: statistics tell common tokens from rare ones', async () => {
  await session.run('ANALYZE')
  assert.match(await explain("SELECT id FROM t WHERE tags @> '{all}'"), /Scan .*about 1500 rows/)
  assert.match(await explain("SELECT id FROM t WHERE tags @> '{m1}'"), /index t_tags .*about [23]\d rows/)
  assert.equal(
    (await session.reads("SELECT id FROM t WHERE words @@ to_tsquery('simple', 'al:*')")).indexEntries,
    0,
  )
  await session.assertReads("SELECT id FROM t WHERE words @@ to_tsquery('simple', 'w7x:*')", 10)
  await session.assertReads("SELECT id FROM t WHERE words @@ 'all' ORDER BY owner LIMIT 5", 50)
  await assertSelective()
})

test('F20: a serializable search conflicts only with changes of its result or tokens', async () => {
  const other = new LocalSession(session.node)
  for (const [change, code] of [
    ["INSERT INTO t (id, tags) VALUES (4000, '{other}')", undefined],
    ["INSERT INTO t (id, tags) VALUES (4001, '{a,m9,t9}')", '40001'],
    ["UPDATE t SET tags = '{t9}' WHERE id = 9", '40001'],
    ["UPDATE t SET tags = '{t9,m9}' WHERE id = 9", '40001'],
    ['DELETE FROM t WHERE id = 1009', '40001'],
  ] as const) {
    await session.run(
      'BEGIN ISOLATION LEVEL SERIALIZABLE',
      "SELECT id FROM t WHERE tags @> '{m9,t9}'",
      'UPDATE terms SET n = 1 + n WHERE id = 1',
    )
    assert.ok('rows' in (await other.query(change)))
    const answer = await session.query('COMMIT')
    assert.equal('error' in answer ? answer.error.C : undefined, code, change)
  }
})

test('F20: USER and STREAM tables are searched by their indexes', async () => {
  for (const [kind, options] of [
    ['USER', ''],
    ['STREAM', 'WITH (TTL_SECONDS = 3600)'],
  ]) {
    await session.run(
      `CREATE ${kind} TABLE own (id int PRIMARY KEY, tags int[]) ${options}`,
      'CREATE INDEX ON own USING gin (tags)',
      'INSERT INTO own SELECT g, ARRAY[0, g] FROM generate_series(1, 200) g',
    )
    assert.deepEqual(await session.assertReads("SELECT id FROM own WHERE tags @> '{0,150}'", 30), [['150']])
    await session.run('DROP TABLE own')
  }
})
