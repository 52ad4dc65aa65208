/** Tests that abbreviated keys order rows exactly as their keys do. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { COLUMN_TYPES, pick, randomValue } from '../../../testing/sql/random-values.ts'
import type { Value } from '../../types/value.ts'
import { AbbreviatedKeys } from './abbreviated-keys.ts'
import { rowOrder, type SortDirection } from './row-order.ts'

function assertSameOrder(columns: readonly SortDirection[], rows: readonly Value[][]): void {
  const order = rowOrder(columns)
  const keys = new AbbreviatedKeys(columns, order)
  for (const row of rows) keys.add(row)
  for (const [a, left] of rows.entries()) {
    for (const [b, right] of rows.entries())
      assert.equal(Math.sign(keys.compare(a, b)), Math.sign(order(left, right)))
  }
}

test('every pair of rows compares alike, for all types, directions and NULLs', () => {
  const random = new SeededRandom(1)
  for (let round = 0; round < 1_000; round++) {
    const columns = Array.from({ length: 1 + random.below(3) }, () => {
      const type = pick(random, COLUMN_TYPES)
      const values = Array.from({ length: 5 }, () =>
        random.below(15) === 0 ? null : randomValue(random, type),
      )
      return { values, isDescending: random.below(2) === 0, nullsFirst: random.below(2) === 0 }
    })
    const rows = Array.from({ length: 12 }, () => columns.map(({ values }) => pick(random, values)))
    assertSameOrder(columns, rows)
  }
})

test('texts that share their first characters compare alike', () => {
  const random = new SeededRandom(2)
  const text = () =>
    Array.from({ length: random.below(4) }, () => pick(random, ['\0', 'a', '\x7f', 'é', 'ü'])).join('')
  for (let round = 0; round < 1_000; round++) {
    const columns = [0, 1].map(() => ({
      isDescending: random.below(2) === 0,
      nullsFirst: random.below(2) === 0,
    }))
    const prefix = 'x'.repeat(random.below(16))
    const value = () => (random.below(8) === 0 ? null : prefix + text())
    assertSameOrder(
      columns,
      Array.from({ length: 12 }, () => [value(), value()]),
    )
  }
})
