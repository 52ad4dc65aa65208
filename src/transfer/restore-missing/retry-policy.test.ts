/** Tests of how long requests to an unresponsive cluster are retried. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RetryableError, RetryPolicy, UnknownOutcome } from '../retry-policy.ts'

const LONG_MS = 121_000

test('a cluster that nobody has asked for long has not been silent', async () => {
  let nowMs = 0
  const retryPolicy = new RetryPolicy({ isResumable: true, nowMs: () => nowMs })
  await retryPolicy.retry(async () => 'first')
  nowMs += LONG_MS
  let attempts = 0
  const { value, isRepeated } = await retryPolicy.retry(async () => {
    if (attempts++ === 0) throw new RetryableError('an election', true)
    return 'second'
  })
  assert.deepEqual([value, isRepeated], ['second', true])
})

test('one that was asked all that time is given up, unless it has answered something else', async () => {
  let nowMs = 0
  const retryPolicy = new RetryPolicy({ isResumable: true, nowMs: () => nowMs })
  let attempts = 0
  const asked = retryPolicy.retry(async () => {
    nowMs += LONG_MS
    if (attempts++ === 0) await retryPolicy.retry(async () => 'something else')
    throw new RetryableError('no leader', false)
  })
  await assert.rejects(asked, /^CliError: The cluster has not accepted a request for 120 s: no leader$/)
  assert.equal(attempts, 2)
})

test('without resumption, each request has its own time limit, and an unknown outcome is reported', async () => {
  let nowMs = 0
  const retryPolicy = new RetryPolicy({ nowMs: () => nowMs })
  const asked = retryPolicy.retry(async () => {
    nowMs += LONG_MS
    await retryPolicy.retry(async () => 'something else')
    throw new RetryableError('no answer', true)
  })
  await assert.rejects(asked, UnknownOutcome)
})
