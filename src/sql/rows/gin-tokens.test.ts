/** GIN tokens are stored, so these bytes must never change. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CostMeter } from '../../protocol/cost-meter.ts'
import type { TokenExtractor } from '../schema/definition-parts.ts'
import { readJsonb } from '../types/jsonb.ts'
import { type SqlType, TEXT } from '../types/sql-type.ts'
import { tsVectorOf } from '../types/text-search/tsvector.ts'
import type { Value } from '../types/value.ts'
import { encodeToken, primaryKeyOfEntry, tokensOf } from './gin-tokens.ts'

function hex(extractor: TokenExtractor, value: Value, type: SqlType = TEXT): string {
  const tokens = tokensOf(extractor, value, type, new CostMeter())
  return tokens.map((token) => Buffer.from(token, 'latin1').toString('hex')).join(' ')
}

test('F19: each extractor gives distinct tokens in key order', () => {
  const long = 'x'.repeat(128)
  assert.equal(hex('scalar', 5, { kind: 'int' }), '8000000000000005')
  assert.equal(hex('scalar', null), '')
  assert.equal(
    hex('array', ['é', null, `${long}1`, 'a', `${long}2`], { kind: 'array', element: TEXT }),
    `61 ${'78'.repeat(128)} c3a9`,
  )
  assert.equal(
    hex('tsvector', tsVectorOf(['é', 'ab'].map((lexeme) => ({ lexeme, positions: [1] })))),
    '6162 c3a9',
  )
  assert.equal(hex('trigram', 'Ab, ab'), '202061 206162 616220')
  assert.equal(
    hex('jsonb', readJsonb('{"a": [{"b": "c:"}, null], "d": {}}')),
    '00bd6ca39d 00d131581f 0161 0164',
  )
  assert.equal(hex('jsonb', readJsonb('["a", ["b"]]')), '00543405ff 00e22c96c4 0161')
  assert.equal(hex('jsonb path', readJsonb('[1.0, [1.00]]')), hex('jsonb path', readJsonb('1')))
})

test('F19: the primary key is found after any token', () => {
  for (const token of ['', '\x01', '\0', '\0\x01'])
    assert.equal(primaryKeyOfEntry(`\0\x01${encodeToken(0, token)}\0\x01k`, 2), '\0\x01k')
})
