/** Tests of the sort buffer for numbers. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededRandom } from '../../../lib/random.ts'
import { rowOrder } from '../pipeline/row-order.ts'
import { NumberBuffer } from './sort-buffers.ts'

const VALUES = [null, 0, -0, 1, -1, 0.5, 2 ** 31, -(2 ** 31), Number.MAX_SAFE_INTEGER, -Number.MAX_VALUE]

test('O13: rows of numbers come back unchanged, in the stable order of their values', () => {
  const random = new SeededRandom(1)
  for (let round = 0; round < 50; round++) {
    const directions = Array.from({ length: 1 + random.below(3) }, () => ({
      isDescending: random.below(2) === 0,
      nullsFirst: random.below(2) === 0,
    }))
    const rows = Array.from({ length: 200 }, () =>
      Array.from({ length: 4 }, () => VALUES[random.below(VALUES.length)] ?? null),
    )
    const buffer = new NumberBuffer(directions)
    for (const row of rows) assert.ok(buffer.add(row))
    for (const other of [Number.NaN, Number.POSITIVE_INFINITY, 1n, '1', true])
      assert.equal(buffer.add([1, 2, 3, other]), false)
    assert.equal(buffer.add([1, 2, 3]), false)
    const sorted = buffer.numbers.finish({ shouldContinue: () => true })?.map((number) => buffer.at(number))
    assert.deepEqual(sorted, rows.toSorted(rowOrder(directions)))
  }
})
