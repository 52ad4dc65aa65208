/** The delays of exponential backoff, and their jitter. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { backoffMs, withJitter } from './backoff.ts'

test('the delay doubles up to the maximum and stays there, even when the power overflows', () => {
  const delays = [0, 1, 2, 3, 4, 5000].map((retries) => backoffMs({ initialMs: 100, maxMs: 500 }, retries))
  assert.deepEqual(delays, [100, 200, 400, 500, 500, 500])
  assert.equal(backoffMs({ initialMs: 100, maxMs: 30 }, 0), 30)
})

test('jitter shortens a delay by at most half', () => {
  assert.equal(withJitter(200, 0), 100)
  assert.equal(withJitter(200, 0.5), 150)
})
