/** Tests that the write plans of old log entries make no value that their cluster version lacked. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ARRAY_DIMENSIONS_LEVEL, SPECIAL_VALUES_LEVEL } from '../../engine/history/versions.ts'
import { readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { SqlNode } from '../queries/sql-node.ts'

async function errorOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C} ${answer.error.M}` : ''
}

test('P4: in a log entry from before its cluster version, no write plan makes such an array', async () => {
  const session = new LocalSession(new SqlNode({ engineLevel: ARRAY_DIMENSIONS_LEVEL - 1 }))
  await session.query(
    "CREATE TABLE t (id int PRIMARY KEY, a int[], s text); INSERT INTO t VALUES (1, '{1,1}', '{{1}}')",
  )
  for (const text of ['UPDATE t SET a = s::int[]', 'UPDATE t SET a = array_fill(id, a)'])
    assert.match(await errorOf(session, text), /^0A000 .*multidimensional/, text)
})

test('F48: in a log entry from before its cluster version, a write plan fails as it did', async () => {
  const session = new LocalSession(new SqlNode({ engineLevel: SPECIAL_VALUES_LEVEL - 1 }))
  await session.query(
    `CREATE TABLE t (id int PRIMARY KEY, n numeric, i interval, s text, f float8, at timestamp);
    INSERT INTO t VALUES (1, 1, '1 day', 'infinity', 'infinity', 'infinity')`,
  )
  for (const [text, expected] of [
    ['UPDATE t SET n = s::numeric', /^0A000 NaN or Infinity/],
    ['UPDATE t SET n = f', /^0A000 NaN or Infinity/],
    ['UPDATE t SET n = extract(epoch FROM at)', /^0A000 EXTRACT/],
    ['UPDATE t SET i = s::interval', /^22007/],
    ['UPDATE t SET i = i * f', /^22008 interval out of range/],
    ["UPDATE t SET i = at - timestamp '2020-01-01'", /^22008 cannot subtract infinite/],
    ["UPDATE t SET i = age(at, timestamp '2020-01-01')", /^22008 timestamp out of range/],
  ] as const)
    assert.match(await errorOf(session, text), expected, text)
})

test('the binary forms of such values are refused at those versions too', () => {
  const matrix = '00000002 00000001 00000017 00000002 00000001 00000001 00000001 00000004 00000001 ffffffff'
  for (const [hex, type, level, expected] of [
    [matrix, { kind: 'array', element: { kind: 'int' } }, ARRAY_DIMENSIONS_LEVEL, /multidimensional/],
    ['00000000 c0000000', { kind: 'numeric' }, SPECIAL_VALUES_LEVEL, /NaN/],
  ] as const) {
    const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex')
    assert.throws(() => readPostgresBinary(bytes, type, { clusterVersion: level - 1 }), expected)
  }
})
