/** Tests of the failover loop: which requests are repeated, at which node, and with which idempotency key. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KvorumError, type Outcome } from './error.ts'
import { Failover, Failures, type RequestKind } from './failover.ts'

/** Sends a request whose first attempts fail with the given outcomes. */
async function send(kind: RequestKind, outcomes: Outcome[], failover = new Failover(['a', 'b', 'c'])) {
  const failures = new Failures()
  const keys: (string | undefined)[] = []
  const result = await failover
    .send<string>(failures, {
      kind,
      attempt: async (node, headers) => {
        const outcome = outcomes[keys.push(headers['idempotency-key']) - 1]
        return outcome ? new KvorumError('UNREACHABLE', `${node} failed`, { outcome, retryable: true }) : node
      },
      beforeRetry: () => {},
    })
    .catch((error) => error.message)
  return { result, keys, outcome: failures.outcome }
}

test('a write keeps one idempotency key at every node, and a later refusal does not make it certain', async () => {
  const { result, keys, outcome } = await send('once', ['unknown', 'none'])
  assert.deepEqual([result, outcome], ['c', 'unknown'])
  assert.ok(keys[0])
  assert.deepEqual(keys, [keys[0], keys[0], keys[0]])
  assert.notEqual((await send('once', [])).keys[0], keys[0])
})

test('a write without a key is repeated only while it certainly had no effect', async () => {
  const expected = { result: 'b failed', keys: [undefined, undefined], outcome: 'unknown' }
  assert.deepEqual(await send('risky', ['none', 'unknown']), expected)
})

test('concurrent requests that fail at one node move to the same next node', async () => {
  const failover = new Failover(['a', 'b', 'c'])
  const sent = await Promise.all([1, 2, 3].map(() => send('read', ['unknown'], failover)))
  for (const { result, outcome } of sent) assert.deepEqual([result, outcome], ['b', 'none'])
})
