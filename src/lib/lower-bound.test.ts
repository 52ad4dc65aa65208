/** Tests of binary search over sorted keys. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { lowerBound } from './lower-bound.ts'

test('lowerBound() finds the first key that is not below', () => {
  assert.deepEqual(
    ['a', 'b', 'bb', 'c', 'd'].map((key) => lowerBound(['b', 'c'], key)),
    [0, 0, 1, 1, 2],
  )
})
