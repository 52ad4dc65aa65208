/** Tests of sequential steps: their order, stopping at the first failure, and very long lists. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eachInSeries, steps } from './steps.ts'

test('steps run in order, whether they call back at once or later, until one fails', async () => {
  const ran: number[] = []
  const failure = new Error('no')
  const result = await new Promise((resolve) =>
    eachInSeries(
      [1, 2, 3, 4, 5],
      (item, next) => {
        ran.push(item)
        const error = item === 4 ? failure : null
        if (item % 2 === 0) setImmediate(next, error)
        else next(error)
      },
      resolve,
    ),
  )
  assert.deepEqual([ran, result], [[1, 2, 3, 4], failure])
})

test('the end comes once, also without steps', () => {
  let ends = 0
  steps([], () => ends++)
  steps([(next) => next(null)], () => ends++)
  assert.equal(ends, 2)
})

test('a hundred thousand steps that call back at once take no stack', () => {
  let count = 0
  const items = Array.from({ length: 100_000 }, (_, i) => i)
  eachInSeries(
    items,
    (_, next) => next(null),
    () => count++,
  )
  assert.equal(count, 1)
})
