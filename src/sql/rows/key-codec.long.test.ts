/** Tests that encoded keys sort like their values, and decode back to them. */

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { COLUMN_TYPES, POSTGRES_COLUMN_TYPES, pick, randomValue } from '../../testing/sql/random-values.ts'
import { hashKeyOfRow } from '../executor/pipeline/hash-key.ts'
import { compareValues } from '../types/compare.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import { printValue, typeText } from '../types/print.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import {
  decodeIndexColumns,
  decodeKey,
  encodeIndexColumns,
  encodeKey,
  encodeNullableColumns,
} from './key-codec.ts'

/** NULLs last. */
function compareRows(a: readonly Value[], b: readonly Value[]): number {
  for (let i = 0; i < a.length; i++) {
    const [left, right] = [a[i] as Value, b[i] as Value]
    const order =
      left === null || right === null
        ? Number(left === null) - Number(right === null)
        : compareValues(left, right)
    if (order !== 0) return Math.sign(order)
  }
  return 0
}

function compareBytes(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

describe('Q3: encoded keys', () => {
  for (const type of [...COLUMN_TYPES, ...POSTGRES_COLUMN_TYPES, { kind: 'interval' } as const]) {
    test(`order as values of ${typeText(type)} do`, () => {
      const random = new SeededRandom(7)
      for (let i = 0; i < 2000; i++) {
        const [a, b] = [randomValue(random, type), randomValue(random, type)]
        const order = Math.sign(compareValues(a, b))
        const message = `${printValue(a, type)} and ${printValue(b, type)}`
        assert.equal(compareBytes(encodeKey([type], [a]), encodeKey([type], [b])), order, message)
        assert.equal(
          compareBytes(encodeNullableColumns([type], [a]), encodeNullableColumns([type], [b])),
          order,
          message,
        )
      }
    })
  }

  test('P4: equal values have one hash, and their key is read as an equal value', () => {
    const random = new SeededRandom(5)
    const decodable = POSTGRES_COLUMN_TYPES.filter(({ kind }) => kind !== 'jsonb')
    for (let i = 0; i < 5000; i++) {
      const type = pick(random, [...decodable, { kind: 'interval' } as const])
      const [a, b] = [randomValue(random, type), randomValue(random, type)]
      assert.equal(hashKeyOfRow([a, 1]) === hashKeyOfRow([b, 1]), compareValues(a, b) === 0)
      assert.equal(compareRows(decodeKey([type, type], encodeKey([type, type], [a, b])), [a, b]), 0)
    }
  })

  test('P4: the bytes of the keys of a numeric, an inet and an array never change', () => {
    const hex = (text: string, type: SqlType) =>
      Buffer.from(encodeKey([type], [readPostgresText(text, type, 'UTC')]), 'latin1').toString('hex')
    assert.equal(hex('12.50', { kind: 'numeric' }), '038000000231323500')
    assert.equal(hex('-0.01', { kind: 'numeric' }), '0180000000ceff')
    assert.equal(hex('10.1.2.3/8', { kind: 'inet' }), '040a000000080a010203')
    assert.equal(hex('{1,NULL}', { kind: 'array', element: { kind: 'int' } }), '0180000000000000010200')
  })

  test('of several columns order by the first that differs, and are read again', () => {
    const random = new SeededRandom(11)
    for (let i = 0; i < 5000; i++) {
      const types = Array.from({ length: 1 + random.below(4) }, () => pick(random, COLUMN_TYPES))
      const draw = (): Value[] => types.map((type) => randomValue(random, type))
      const a = draw()
      const b = draw().map((value, at) => (random.below(2) === 0 ? (a[at] as Value) : value))
      assert.equal(compareBytes(encodeKey(types, a), encodeKey(types, b)), compareRows(a, b))
      assertSame(types, decodeKey(types, encodeKey(types, a)), a)
    }
  })

  test('of indexes keep NULLs last, and end where the key of the row begins', () => {
    const random = new SeededRandom(13)
    for (let i = 0; i < 5000; i++) {
      const types = Array.from({ length: 1 + random.below(3) }, () => pick(random, COLUMN_TYPES))
      const draw = (): Value[] =>
        types.map((type) => (random.below(4) === 0 ? null : randomValue(random, type)))
      const [a, b] = [draw(), draw()]
      assert.equal(
        compareBytes(encodeIndexColumns(types, a), encodeIndexColumns(types, b)),
        compareRows(a, b),
      )
      const encoded = encodeIndexColumns(types, a)
      const { values, end } = decodeIndexColumns(types, `..${encoded}key`, 2)
      assert.equal(end, 2 + encoded.length)
      assertSame(types, values, a)
    }
  })

  test('have a greatest size', () => {
    const text: SqlType = { kind: 'text' }
    assert.equal(encodeKey([text], ['x'.repeat(4096)]).length, 4096)
    assert.throws(() => encodeKey([text], ['x'.repeat(4097)]), /the key is 4097 bytes long/)
    assert.throws(() => encodeIndexColumns([text], ['x'.repeat(4096)]), /the maximum is 4096/)
  })
})

function assertSame(types: readonly SqlType[], found: readonly Value[], expected: readonly Value[]): void {
  const texts = (values: readonly Value[]): (string | null)[] =>
    values.map((value, i) => (value === null ? null : printValue(value, types[i] as SqlType)))
  // -0 is stored as 0.
  assert.deepEqual(texts(found), texts(expected.map((value) => (Object.is(value, -0) ? 0 : value))))
}
