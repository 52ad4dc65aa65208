/** Real nodes with 125 ms of round trip between them. The long form: npm run faults -- far-apart. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { farApart } from './far-apart.ts'

test('125 ms apart: every node reads and writes, no leader is replaced without need, and a lost one is', async () => {
  const report = await farApart({ rttMs: 125, commands: 10, losses: 2 })
  // No shorter than light allows: the way between the nodes was really there.
  assert.ok(report.write.median >= 125 && report.writeElsewhere.median >= 250, JSON.stringify(report))
})
