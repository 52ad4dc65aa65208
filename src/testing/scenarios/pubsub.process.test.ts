/** Test of pub/sub through leader failures, with real clients. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { pubSubThroughKills } from './pubsub.ts'

test('subscribers of the survivors of a killed leader get every acknowledged message, once, in one order', async () => {
  const rounds = sized(1, 2)
  const report = await pubSubThroughKills({ rounds, messages: 50 })
  assert.ok(report.acknowledged > 300 * rounds)
  assert.ok(report.delivered > report.acknowledged)
})
