/** Tests that the SQL in `system.definitions` recreates expressions with the same meaning. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'

const COLUMNS = `i int DEFAULT -7, n numeric DEFAULT 2.50, v varchar(5) DEFAULT 'Ab', c char(3) DEFAULT 'a',
  a int[] DEFAULT '{1,2,3}', j jsonb DEFAULT '{"k": [1, "x"]}', ts timestamp DEFAULT '2024-02-29 12:00',
  m mood DEFAULT 'ok', b bytea DEFAULT '\\x00ff', e text[] DEFAULT ARRAY[]::text[], z numeric DEFAULT NULL`

const GENERATED = [
  ...[
    'i / 2',
    'i / 2.0',
    'n / 3',
    '-i % 4',
    'i * 10000000000',
    '1e3 + n',
    'i::real / 3',
    'round(n, 1)',
    'abs(i)',
  ],
  ...[
    "v || c || '!'",
    'lower(v)',
    "c = 'a  '",
    "v LIKE 'A%'",
    "v NOT IN ('x', 'y')",
    'v::char(1)',
    'substring(v from 2 for 1)',
  ],
  ...["position('b' in v)", "trim(both 'A' from v)", 'coalesce(z, n, 0)', 'nullif(i, -7)', 'greatest(i, n)'],
  ...['a[2]', 'a[2:]', 'cardinality(a || 4)', '2 = ANY (a)', '2 < ALL (a)', 'i <> ALL (a)', "a @> '{1}'"],
  ...["j -> 'k' ->> 1", "j #>> '{k,0}'", "j ? 'k'", "j['k'][0]", `j @> '{"k": [1]}'`, 'jsonb_typeof(j)'],
  ...[
    'extract(year from ts)',
    "date_part('month', ts)",
    "ts + interval '1 day'",
    'ts::date',
    "date_trunc('day', ts)",
  ],
  ...[
    "m > 'sad'",
    "CASE m WHEN 'ok' THEN 1.5 ELSE 2 END",
    'i BETWEEN -9 AND n',
    'z IS NOT NULL',
    "b || '\\x01'",
  ],
]
const VOLATILE = [
  ...['now()', 'CURRENT_TIMESTAMP', 'CURRENT_TIMESTAMP(3)', 'CURRENT_DATE', 'LOCALTIMESTAMP', 'CURRENT_USER'],
  ...['gen_random_uuid()', "now() + interval '1 hour'", "now() AT TIME ZONE 'utc'", "timezone('utc', now())"],
]

async function run(node: SqlNode, text: string): Promise<unknown> {
  const { results, error } = await node.answer(text, [], {}, { dialect: 'postgres' })
  assert.equal(error?.kind === 'sql' ? error.failure.message : error, null, text)
  return results.map((result) => (result.kind === 'rows' ? (result.sink as RowList).rows : null))
}

test('P3: a recreated table computes the same values, and has the same definition', async () => {
  const [first, second] = [new SqlNode(), new SqlNode()]
  await run(first, "CREATE TYPE mood AS ENUM ('sad', 'ok')")
  const columns = [
    ...GENERATED.map((text, at) => `g${at} text GENERATED ALWAYS AS ((${text})::text) STORED`),
    ...VOLATILE.map((text, at) => `d${at} text DEFAULT (${text})`),
  ]
  await run(first, `CREATE TABLE t (${COLUMNS}, ${columns.join(', ')})`)
  const definitions = 'SELECT statements FROM system.definitions ORDER BY ordinal'
  for (const [statements] of await first.rows(definitions))
    for (const text of JSON.parse(`${statements}`)) await run(second, text)
  assert.deepEqual(await second.rows(definitions), await first.rows(definitions))
  const values = `INSERT INTO t DEFAULT VALUES; SELECT ${GENERATED.map((_, at) => `g${at}`).join(', ')} FROM t`
  assert.deepEqual(await run(second, values), await run(first, values))
})

test('DESCRIBE names the sequence of a default, and SHOW INDEXES shows expressions', async () => {
  const node = new SqlNode()
  await run(node, 'CREATE TABLE t (id bigserial, v text); CREATE INDEX i ON t (length(v), id DESC)')
  assert.equal((await node.rows('DESCRIBE t'))[0]?.[6], "NEXTVAL('t_id_seq')")
  assert.equal((await node.rows('SHOW INDEXES FROM t'))[0]?.[1], 'LENGTH(v), id DESC')
})
