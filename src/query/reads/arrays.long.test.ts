/** Arrays and JSON in the `postgres` dialect, beyond what the scripts can show: parameters, plans and limits. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ParameterValue } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { postgresTypeText } from '../../sql/types/postgres/builtin-types.ts'
import type { Value } from '../../sql/types/value.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { type RowList, SqlNode } from '../../testing/queries/sql-node.ts'

/** The values of the last result, or the name of the error. */
async function answer(
  node: SqlNode,
  text: string,
  ...parameters: ParameterValue[]
): Promise<Value[] | string> {
  const { results, error } = await node.answer(text, parameters, {}, { dialect: 'postgres' })
  if (error !== null) return error.kind === 'sql' ? error.failure.code : error.code
  const result = results.at(-1)
  return result?.kind === 'rows' ? (result.sink as RowList).rows.flat() : []
}

function integers(value: readonly Value[] | null): ParameterValue {
  return { type: { kind: 'array', element: { kind: 'int' } }, value }
}

async function withNumbers(): Promise<SqlNode> {
  const node = new SqlNode()
  await answer(node, 'CREATE TABLE t (id int PRIMARY KEY, n int); CREATE INDEX ON t (n)')
  await answer(node, 'INSERT INTO t SELECT g, 2000 - g FROM generate_series(1, 2000) g')
  return node
}

test('= ANY ($1) reads only its keys, in the order of the query', async () => {
  const node = await withNumbers()
  const ids = integers([7, 5, null, 5, 9_999])
  for (const [column, path] of [
    ['id', /id IN \('\{7,5/],
    ['n', /t_n_idx/],
  ] as const) {
    const query = `SELECT ${column} FROM t WHERE ${column} = ANY ($1) ORDER BY 1`
    assert.match(String(await answer(node, `EXPLAIN ${query}`, ids)), path)
    assert.deepEqual(await answer(node, query, ids), [5, 7])
    assert.deepEqual(await answer(node, query, integers([3])), [3])
    assert.deepEqual(await answer(node, query, integers([])), [])
    assert.deepEqual(await answer(node, query, integers(null)), [])
  }
  assert.match(String(await answer(node, 'EXPLAIN DELETE FROM t WHERE id = ANY ($1)', ids)), /by primary key/)
  await answer(node, 'DELETE FROM t WHERE id = ANY ($1)', ids)
  assert.deepEqual(await answer(node, 'SELECT id FROM t WHERE id BETWEEN 4 AND 8'), [4, 6, 8])
})

test('a long array is hashed and charged once, not for each row', async () => {
  const node = await withNumbers()
  const evens = integers(Array.from({ length: 100_000 }, (_, at) => 2 * at))
  assert.deepEqual(await answer(node, 'UPDATE t SET n = -1 WHERE id + 0 = ANY ($1)', evens), [])
  assert.deepEqual(await answer(node, 'SELECT count(*) FROM t WHERE id = ANY ($1) AND n = -1', evens), [1000])
})

test('a JSON array in an HTTP request is an array where one is expected', async () => {
  const node = new SqlNode()
  const text = 'SELECT 2 = ANY ($1), $2::text[], ($3::jsonb[])[1]::text'
  const given = ['[1, 2]', '["a,b", null, "NULL"]', '["x"]'].map((json) => ({ json }))
  assert.deepEqual(await answer(node, text, ...given), [true, ['a,b', null, 'NULL'], '"x"'])
  assert.equal(await answer(node, 'SELECT $1::int[]', { json: '{}' }), 'MALFORMED_LITERAL')
})

test("P7: parameters get PostgreSQL's types", async () => {
  const connection = await new LocalSession().connection()
  const types = {
    '1 = ANY ($1)': 'integer[]',
    '$1 = ANY (ARRAY[1])': 'integer',
    '$1 = ANY ($2)': 'text, text[]',
    "'a'::varchar <> ALL ($1)": 'text[]',
    "'a' LIKE ANY ($1)": 'text[]',
    'ARRAY[$1, 2], ARRAY[$2]::uuid[], (ARRAY[1])[$3]': 'integer, uuid, integer',
    'ARRAY[1] @> $1, ARRAY[1] || $2, array_append(ARRAY[1], $3)': 'integer[], integer[], integer',
    "'{}'::jsonb -> $1, '{}'::jsonb #>> $2, '{}'::jsonb @> $3, '{}'::jsonb ?| $4":
      'text, text[], jsonb, text[]',
    "jsonb_set($1, $2, $3), '{}'::jsonb - $4, '{}'::jsonb || $5": 'jsonb, text[], jsonb, text, jsonb',
    '* FROM unnest($1::int[], $2::text[])': 'integer[], text[]',
  }
  for (const [items, expected] of Object.entries(types)) {
    assert.equal(await new Promise((resolve) => connection.prepare('', `SELECT ${items}`, [], resolve)), null)
    const { parameters } = must(connection.statement(''), 'statement')
    assert.equal(parameters.map((type) => postgresTypeText(type)).join(', '), expected, items)
  }
})

test('P4: values that multiply are refused before they are built', async () => {
  const node = new SqlNode()
  const nested = (levels: number, item: string): string =>
    levels === 0 ? `SELECT '"'::text AS r` : `SELECT ${item} AS r FROM (${nested(levels - 1, item)}) t`
  const refusals = {
    "SELECT array_fill(repeat('x', 100000), ARRAY[100000])": 'TEXT_TOO_LONG',
    "SELECT array_to_string(array_fill(1, ARRAY[10000]), repeat('x', 100000))": 'TEXT_TOO_LONG',
    "SELECT array_replace(array_fill('a'::text, ARRAY[100000]), 'a', repeat('x', 100000))": 'TEXT_TOO_LONG',
    "SELECT jsonb_pretty((repeat('[', 900) || repeat('1,', 20000) || '1' || repeat(']', 900))::jsonb)":
      'TEXT_TOO_LONG',
    "SELECT ('[' || repeat('1e999,', 10000) || '1]')::jsonb": 'NOT_SUPPORTED',
    "SELECT (repeat('[', 5000) || repeat(']', 5000))::jsonb": 'JSON_TOO_DEEP',
    "SELECT jsonb_build_array((repeat('[', 1000) || repeat(']', 1000))::jsonb)": 'JSON_TOO_DEEP',
    [`SELECT r::text FROM (${nested(26, 'ROW(r)')}) t`]: 'TEXT_TOO_LONG',
    [nested(20, 'ROW(r, r)')]: 'NOT_SUPPORTED',
  }
  for (const [query, code] of Object.entries(refusals)) assert.equal(await answer(node, query), code, query)
})

test('a commit holds no memory for the replaced rows on which a concatenation in a new index fails', async () => {
  const node = await new RoleNode().run(
    'root',
    'CREATE TABLE t (id int PRIMARY KEY, n int)',
    'INSERT INTO t SELECT g, 9000000 FROM generate_series(1, 6) g',
    'BEGIN',
    'UPDATE t SET n = 1',
    "CREATE INDEX ON t (cardinality(ARRAY[repeat('x', n)] || ARRAY[repeat('y', n)]))",
    'COMMIT',
  )
  assert.equal(await node.ask('root', 'SELECT sum(n) FROM t'), '6')
})
