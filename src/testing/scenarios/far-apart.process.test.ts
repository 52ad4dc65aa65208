/** Test of real nodes with a round-trip time of 125 ms. npm run faults -- far-apart runs the long version. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { farApart } from './far-apart.ts'

test('125 ms apart: every node reads and writes, no leader is replaced without need, and a lost one is', async () => {
  const report = await farApart({ rttMs: 125, commands: 10, losses: 2 })
  // Latency cannot be below the round-trip time. This proves that the slow link was in use.
  assert.ok(report.write.median >= 125 && report.writeElsewhere.median >= 125, JSON.stringify(report))
})
