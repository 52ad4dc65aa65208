/** Ranges (F44): versions, limits and binary input. postgres/scripts/ranges.sql has PostgreSQL's answers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { encodeKey } from '../../sql/rows/key-codec.ts'
import { readPostgresBinary } from '../../sql/types/postgres/binary-form.ts'
import { readPostgresText } from '../../sql/types/postgres/text-form.ts'
import type { RangeTypeKind } from '../../sql/types/sql-type.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'

test('R7: a routine with the name of a constructor keeps its calls', async () => {
  const session = new LocalSession()
  const routine = 'CREATE FUNCTION daterange(a date, b date) RETURNS int RETURN b - a'
  assert.equal(await runAll(session, routine, `SELECT daterange('2024-01-01', '2024-01-03')`), '2')
  assert.equal(await runAll(session, `SELECT pg_catalog.daterange('2024-01-01', NULL)`), '[2024-01-01,)')
})

test('F44: a multirange has a limited number of ranges, however it is made', async () => {
  const session = new LocalSession()
  const most = limits.sqlMultirangeRanges
  const ranges = (count: number): string =>
    `(SELECT int4range(2 * n, 2 * n + 1) AS r FROM generate_series(1, ${count}) AS n) AS ranges`
  assert.equal(await runAll(session, `SELECT upper(range_agg(r)) FROM ${ranges(most)}`), `${2 * most + 1}`)
  for (const text of [
    `range_agg(r) FROM ${ranges(most + 1)}`,
    `'{(,)}' - range_agg(r) FROM ${ranges(most)}`,
    `('{' || repeat('(,),', ${most}) || '(,)}')::int4multirange`,
  ])
    assert.equal(await runAll(session, `SELECT ${text}`), '54000', text)
})

test('F44: binary input is made canonical, and refused if it is malformed', () => {
  const read = (kind: RangeTypeKind, hex: string): string =>
    String(readPostgresBinary(Buffer.from(hex.replaceAll(' ', ''), 'hex'), { kind }))
  const [one, five] = ['00000004 00000001', '00000004 00000005']
  assert.equal(read('int4range', `04 ${one} ${five}`), '[2,6)')
  assert.equal(read('int4range', `0a ${five}`), '(,5)')
  assert.equal(read('int4multirange', `00000002 00000001 01 00000009 12 ${five}`), '{[5,)}')
  assert.throws(() => read('int4range', `02 ${five} ${one}`), /lower bound must be less/)
  for (const hex of ['', '01 00', `02 ${one}`, `18 ${one}`, '12 ffffffff', '12 00000001 01'])
    assert.throws(() => read('int4range', hex), /incorrect binary data format/, hex)
  for (const hex of ['', '00000001', '00000001 00000000', '00000000 00'])
    assert.throws(() => read('int4multirange', hex), /incorrect binary data format/, hex)
})

test('F44: the keys of ranges never change', () => {
  const hex = (kind: RangeTypeKind, text: string): string =>
    Buffer.from(encodeKey([{ kind }], [readPostgresText(text, { kind }, 'UTC')]), 'latin1').toString('hex')
  assert.equal(hex('int4range', 'empty'), '')
  assert.equal(hex('int4range', '[1,)'), '0280000000000000010103')
  assert.equal(hex('nummultirange', '{(,0]}'), '01020202')
})
