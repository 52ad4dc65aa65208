/** Tests of the limits, cluster version and stored bytes of tsvector, tsquery and bit strings. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CostLimitExceeded, CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { vectorMatches } from '../../sql/functions/postgres/text-search/match.ts'
import { coverDensityRank, DEFAULT_SCORES, rank } from '../../sql/functions/postgres/text-search/rank.ts'
import {
  readBinaryTsQuery,
  readBinaryTsVector,
  tsVectorBinary,
} from '../../sql/types/text-search/binary-forms.ts'
import { readTsQuery, readTsVector } from '../../sql/types/text-search/text-input.ts'
import { TsVector, tsVectorOf } from '../../sql/types/text-search/tsvector.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')

async function stateOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? String(answer.error.C) : 'ok'
}

const LONG = tsVectorOf(
  Array.from({ length: 4_000 }, (_, at) => ({ lexeme: `w${at}`, positions: [at + 1, at + 5_000] })),
)

test('F17: the stored and binary forms are fixed, and malformed ones are refused', () => {
  const vector = readTsVector('bc a:1,2A')
  assert.deepEqual(vector.bytes, hex('00000002 00000001 00002802 61 0001 c002 6263'))
  const sent = hex('00000002 6100 0002 0001 c002 626300 0000')
  assert.deepEqual([tsVectorBinary(vector), readBinaryTsVector(sent)], [sent, vector])
  for (let end = 0; end < sent.length; end++) assert.equal(readBinaryTsVector(sent.subarray(0, end)), null)
  assert.equal(readBinaryTsVector(hex('00000001 6100 0002 0002 0001')), null)

  const query = hex('00000004 02040003 0201 0100006200 0108016100')
  assert.deepEqual(readTsQuery('a:*A <3> !b').bytes, query)
  assert.equal(String(readBinaryTsQuery(query)), "'a':*A <3> !'b'")
  for (let end = 0; end < query.length; end++)
    assert.throws(() => readBinaryTsQuery(query.subarray(0, end)), { code: 'INVALID_BINARY' })
  assert.throws(() => readBinaryTsQuery(hex('00000001 010000ff00')), /invalid byte sequence/)
})

test('F17: matching and ranking read only a small part of a stored vector', () => {
  let reads = 0
  const get = (bytes: Buffer, key: string | symbol): unknown => {
    reads++
    return Reflect.get(bytes, key)
  }
  const vector = new TsVector(new Proxy(LONG.bytes, { get }))
  const query = readTsQuery('w2000 <-> w2001:*')
  assert.ok(vectorMatches(vector, query, undefined))
  for (const rankOf of [rank, coverDensityRank])
    assert.ok(rankOf(DEFAULT_SCORES, vector, query, 0, undefined) > 0)
  assert.ok(reads < LONG.count / 4, `${reads} reads`)
})

test('Q8: work that grows with both the vector and the query is charged', () => {
  const words = Array.from({ length: 400 }, (_, at) => `w${at}:*`)
  const meter = new CostMeter()
  for (const run of [
    () => vectorMatches(LONG, readTsQuery(`w:*${' <-> w:*'.repeat(400)}`), meter),
    () => rank(DEFAULT_SCORES, LONG, readTsQuery(words.join('&')), 0, meter),
    () => coverDensityRank(DEFAULT_SCORES, LONG, readTsQuery(words.join('&')), 0, meter),
  ]) {
    meter.begin(true, 30_000_000)
    assert.throws(run, CostLimitExceeded)
  }
})

test('the deepest query can be used and read back, and larger values are refused', async () => {
  const session = new LocalSession()
  const levels = limits.sqlTsqueryDepth - 1
  const deepest = `(repeat('a <0> (', ${levels}) || 'a' || repeat(')', ${levels}))::tsquery`
  for (const [expression, state] of [
    [
      `q::text::tsquery, 'a:1'::tsvector @@ q, ts_rank_cd('a:1', q), q < ts_rewrite(q, 'a', 'b') FROM (SELECT ${deepest} AS q) s`,
      'ok',
    ],
    [`!!${deepest}`, '54001'],
    [`ts_rewrite(${deepest}, 'a', ${deepest})`, '54001'],
    ...['(', '!', 'a&'].map((part) => [`(repeat('${part}', 20000) || 'a')::tsquery`, '54001']),
    ["websearch_to_tsquery(repeat('-', 20000))", '54001'],
    ["plainto_tsquery(repeat('x ', 2000))", '54001'],
    ["array_to_tsvector(array_agg(n || repeat('x', 2000))) FROM generate_series(1, 600) n", '54000'],
    [`1::bit(${limits.sqlBits}) || B'1'`, '54000'],
    [`('{' || repeat('1,', 50000) || '1}')::bit(${limits.sqlBits})[]`, '54000'],
  ])
    assert.equal(await stateOf(session, `SELECT ${expression}`), state, expression)
})

test('their overloads do not capture the untyped arguments of other calls', async () => {
  const session = new LocalSession()
  await session.query('CREATE EXTENSION vector')
  for (const expression of [
    "sqrt('[1,2]' <-> '[3,4]')",
    "get_bit('\\x01', 0)",
    "'1' # '3'",
    "bit_or('3')",
    "'4' << 1",
  ])
    assert.equal(await stateOf(session, `SELECT ${expression}`), 'ok', expression)
})
