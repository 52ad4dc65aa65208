/** Tests that long JSON is read with pauses, and with the results of the plain functions. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { atOnce } from '../../lib/long-work.ts'
import { SeededRandom } from '../../lib/random.ts'
import type { SqlFailure } from '../../sql/errors/failure.ts'
import { isJson } from '../../sql/types/json.ts'
import { checkJson, jsonbOf, readJsonb } from '../../sql/types/jsonb.ts'
import { isLongJson, longJsonbOf } from './long-json.ts'

const SCALARS =
  String.raw`0 -1.50 2E+3 1e9999 true null "" "é😀" "a\"\\" "\ud83d\uDE00" "\u0000" "\u0061"`.split(' ')
const KEYS = ['"a"', '"\\u0061"', '"bb"', '"é"', '""']
const DAMAGE = [...'[]{},:"\\ \n\u0001\u00a0-.0eu', '\\ud800', '\\udc00', '']

function outcomeOf(work: () => unknown): string {
  try {
    return String(work())
  } catch (error) {
    return `fails with ${(error as SqlFailure).code}`
  }
}

test('F22: valid and damaged documents are read as by isJson() and jsonbOf(), also by readJsonb()', () => {
  const random = new SeededRandom(1)
  const pick = (items: readonly string[]): string => items[random.below(items.length)] as string
  const documentOf = (depth: number): string => {
    const kind = depth === 0 ? 0 : random.below(3)
    if (kind === 0) return pick(SCALARS)
    const items = Array.from({ length: random.below(4) }, () => documentOf(depth - 1))
    return kind === 1 ? `[${items.join(' ,')}]` : `{${items.map((item) => `${pick(KEYS)}: ${item}`)}}`
  }
  const texts = [1_000, 1_001].flatMap((depth) =>
    ['', 'x', ']', '"'].map((start) => start + '['.repeat(depth) + ']'.repeat(depth)),
  )
  for (let count = 0; count < 5_000; count++) {
    const text = documentOf(3)
    const marks = [...text]
    marks.splice(random.below(marks.length + 1), random.below(2), pick(DAMAGE))
    texts.push(text, marks.join(''))
  }
  for (const text of texts) {
    const expected = outcomeOf(() => isJson(text) && jsonbOf(text))
    assert.equal(
      outcomeOf(() => atOnce(isLongJson(text)) && atOnce(longJsonbOf(text))),
      expected,
      text,
    )
    assert.equal(
      outcomeOf(() => readJsonb(text)),
      outcomeOf(() => jsonbOf(checkJson(text))),
      text,
    )
  }
})

test('F22: it pauses among items, and among the escapes of one string', () => {
  const items = `[${'1,'.repeat(20_000)}1]`
  for (const work of [isLongJson(items), longJsonbOf(items), isLongJson(`"${'\\n'.repeat(40_000)}"`)])
    assert.ok([...work].length >= 10)
})
