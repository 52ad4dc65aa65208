/** Tests that a type change without a table rewrite loses no values. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { COLUMN_TYPES, randomValue } from '../../testing/sql/random-values.ts'
import { encodeNullableColumns } from '../rows/key-codec.ts'
import { castValue } from './cast.ts'
import { printValue, typeText } from './print.ts'
import type { SqlType } from './sql-type.ts'
import { isSameInKeys, isWidening } from './widening.ts'

const types: readonly SqlType[] = [
  ...COLUMN_TYPES,
  { kind: 'decimal', precision: 38, scale: 0 },
  { kind: 'decimal', precision: 10, scale: 4 },
]

test('widening gives every value back, and in keys the same bytes', () => {
  const random = new SeededRandom(19)
  let pairs = 0
  for (const from of types) {
    for (const to of types) {
      if (!isWidening(from, to)) continue
      pairs++
      for (let i = 0; i < 100; i++) {
        const value = randomValue(random, from)
        const wide = castValue(value, from, to)
        const message = `${typeText(from)} to ${typeText(to)}: ${printValue(value, from)}`
        assert.equal(printValue(castValue(wide, to, from), from), printValue(value, from), message)
        if (isSameInKeys(from, to))
          assert.equal(encodeNullableColumns([to], [wide]), encodeNullableColumns([from], [value]), message)
      }
    }
  }
  assert.ok(pairs > 50, String(pairs))
})

test('types that could lose something are not wider', () => {
  const wrong: readonly (readonly [SqlType, SqlType])[] = [
    [{ kind: 'bigint' }, { kind: 'int' }],
    [{ kind: 'bigint' }, { kind: 'double' }],
    [{ kind: 'text' }, { kind: 'json' }],
    [{ kind: 'int' }, { kind: 'decimal', precision: 10, scale: 2 }],
    [
      { kind: 'decimal', precision: 10, scale: 2 },
      { kind: 'decimal', precision: 10, scale: 3 },
    ],
    [{ kind: 'timestamp' }, { kind: 'date' }],
  ]
  for (const [from, to] of wrong)
    assert.equal(isWidening(from, to), false, `${typeText(from)} to ${typeText(to)}`)
})
