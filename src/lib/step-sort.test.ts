/** Tests of StepSort against the built-in sort. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CountedSlice } from '../testing/counted-slice.ts'
import { SeededRandom } from './random.ts'
import { StepSort } from './step-sort.ts'

test('any number of items is sorted in slices of any length, equal ones in the order in which they came', () => {
  const random = new SeededRandom(1)
  for (const size of [0, 1, 2, 511, 512, 513, 1_024, 1_600, 5_000, 8_192]) {
    const items = Array.from({ length: size }, (_none, number) => ({
      key: random.below(size / 3 + 1),
      number,
    }))
    const sort = new StepSort<(typeof items)[number]>((a, b) => a.key - b.key)
    for (const item of items) sort.add(item)
    let sorted = sort.finish(new CountedSlice(0))
    let slices = 0
    while (sorted === null) {
      slices++
      sorted = sort.finish(new CountedSlice(1 + random.below(700)))
    }
    assert.deepEqual(
      sorted,
      items.toSorted((a, b) => a.key - b.key),
    )
    assert(size <= 512 || slices > 0)
  }
})
