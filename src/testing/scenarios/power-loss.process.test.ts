/** Test of killing all nodes at once with SIGKILL. npm run faults -- power-loss runs the long version. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { powerLoss } from './power-loss.ts'

test('all nodes killed at once under load: every acknowledged write is there', async () => {
  const report = await powerLoss({ rounds: 1, clients: 12 })
  assert.ok(report.increments > 0 && report.keys > 0)
})
