/** Tests that short statements on PostgreSQL's types cannot cause work or memory that the limits miss (Q8). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sizeOfKey } from '../sql/executor/pipeline/distinct.ts'
import { hashKeyOf, setKeyOf } from '../sql/executor/pipeline/hash-key.ts'
import { mapElements } from '../sql/types/postgres/array-text.ts'
import { LocalSession } from '../testing/postgres/local-session.ts'

function list(count: number, item: (at: number) => string, separator = ', '): string {
  return Array.from({ length: count }, (_none, at) => item(at)).join(separator)
}

function nested(depth: number, value: string): string {
  return `${'ROW('.repeat(depth)}${value}${')'.repeat(depth)}`
}

/** Returns a function that gives the error message of a statement, or else its tag. */
async function sessionWith(...statements: readonly string[]): Promise<(text: string) => Promise<string>> {
  const session = new LocalSession()
  const outcome = async (text: string): Promise<string> => {
    const answer = await session.query(text)
    return 'error' in answer ? `${answer.error.M}` : answer.tag
  }
  for (const text of statements) assert.match(await outcome(text), /^(CREATE|INSERT)/)
  return outcome
}

const TABLE = ['CREATE TABLE t (id int PRIMARY KEY, s text)', `INSERT INTO t VALUES (1, '"')`]

test('Q8: the padding of a character value counts as its length', async () => {
  const outcome = await sessionWith(...TABLE)
  assert.equal(await outcome('UPDATE t SET s = octet_length(s::char(1000))'), 'UPDATE 1')
  assert.match(await outcome('UPDATE t SET s = octet_length(s::char(10000000))'), /sqlCallSteps/)
  const columns = list(30, (at) => `s::char(${10_000_000 + at})`)
  assert.match(await outcome(`SELECT ${columns} FROM t`), /MemoryBytes/)
})

test('Q8: so do the quotes that nested records double', async () => {
  const outcome = await sessionWith(...TABLE)
  assert.equal(await outcome(`UPDATE t SET s = ${nested(10, 's')}::varchar(1)`), 'UPDATE 1')
  assert.match(await outcome(`UPDATE t SET s = ${nested(20, 's')}::varchar(1)`), /sqlCallSteps/)
  assert.match(await outcome(`SELECT ${nested(7, `repeat('"', 1000000)`)}`), /sqlTextLength/)
})

test('Q8: an array whose elements grow is refused before all of them are computed', () => {
  const long = 'x'.repeat(2 ** 20)
  let count = 0
  const grow = (): string => (++count > 16 ? assert.fail('too many elements') : long)
  assert.throws(() => mapElements(new Array(100).fill(0), grow), { code: 'TEXT_TOO_LONG' })
})

test('Q8: sets do not hash wide numerics as bigints, and the counted size of their keys stays as released', () => {
  const wide = { units: -(2n ** 64n), scale: 0 }
  assert.equal(typeof setKeyOf(wide), 'string')
  assert.equal(sizeOfKey(hashKeyOf(wide)), sizeOfKey(1n))
})

test('Q8: encoding stops when the labels of an enum make a write plan too large', async () => {
  const outcome = await sessionWith(
    `CREATE TYPE long AS ENUM (${list(1_000, (at) => `'${`${at}`.padStart(63, 'x')}'`)})`,
    'CREATE TABLE u (id int PRIMARY KEY, e long)',
    'INSERT INTO u VALUES (1, enum_first(NULL::long))',
  )
  assert.match(await outcome(`DELETE FROM u WHERE ${list(400, () => 'e = e', ' OR ')}`), /enum labels/)
})

test('Q8: no function or aggregate makes an array that is too long to print', async () => {
  const outcome = await sessionWith(...TABLE)
  for (const query of [
    'percentile_disc(array_fill(0.5::float8, ARRAY[100])) WITHIN GROUP (ORDER BY repeat(s, 1000000)) FROM t',
    'array_agg(s::char(9000000)) FROM t, generate_series(1, 2)',
    `x.* FROM json_to_record(('{"a": [' || repeat('1e999, ', 17000) || '1]}')::json) x (a numeric[])`,
    'array_fill(s::char(9000000), ARRAY[2]) FROM t',
  ])
    assert.match(
      await outcome(`SELECT 1 FROM (SELECT ${query} OFFSET 0) q (a) WHERE a IS NULL`),
      /sqlTextLength/,
    )
})

test('Q8: each use of a wide record is charged for its fields', async () => {
  const outcome = await sessionWith(...TABLE)
  const record = `SELECT ROW(${list(1_000, () => 'id')}) AS r FROM t`
  const condition = list(200, () => 'r = r', ' OR ')
  assert.match(await outcome(`SELECT 1 FROM (${record}) x WHERE ${condition}`), /sqlPlanningCost/)
})

test('Q8: a write whose returned arrays or padding no frontend could send has no effect', async () => {
  const outcome = await sessionWith(...TABLE, `INSERT INTO t SELECT g, 'x' FROM generate_series(2, 9) g`)
  const arrays = list(8, (at) => `ARRAY[repeat(s, ${9_000_000 + at})]`)
  assert.match(await outcome(`DELETE FROM t RETURNING ${arrays}`), /queryBytes/)
  assert.match(await outcome('DELETE FROM t RETURNING s::char(9000000)'), /queryBytes/)
  assert.equal(await outcome('SELECT FROM t'), 'SELECT 9')
})

test('Q8: the work, the result and the depth of a JSON path are limited', async () => {
  const outcome = await sessionWith(...TABLE)
  const update = (document: string, path: string): Promise<string> =>
    outcome(`UPDATE t SET s = jsonb_path_query_array(to_jsonb(${document}), '${path}', '{}', true)`)
  assert.match(await update('id', `$${'[0, 0]'.repeat(60)}.x`), /sqlCallSteps/)
  assert.match(await update('repeat(s, 100000)', `$${'[0, 0]'.repeat(10)}`), /sqlCallSteps/)
  assert.equal(await update('id', `$${'[0]'.repeat(120)}`), 'UPDATE 1')
  for (const path of ['('.repeat(5000), `1${'+1'.repeat(5000)}`, `$${'.a'.repeat(5000)}`])
    assert.match(await update('id', path), /sqlJsonPathDepth/)
  assert.match(await update('id', `$[${list(100, () => '1e999')}]`), /sqlJsonPathLength/)
})

test('Q8: the literals of the keys are not recorded again for each constant in GROUPING', async () => {
  const outcome = await sessionWith(...TABLE)
  const calls = list(300, () => `GROUPING(${list(30, () => '7')})`)
  const keys = `7::int, ARRAY[${list(4_000, (at) => `id + ${at}`)}]`
  assert.equal(await outcome(`SELECT ${calls} FROM t GROUP BY ${keys}`), 'SELECT 1')
})
