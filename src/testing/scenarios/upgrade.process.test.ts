/** A short rolling upgrade from the latest release. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sized } from '../extended.ts'
import { upgrade } from './upgrade.ts'

test('R7: the latest release is upgraded node by node, under load and with open transactions', async (t) => {
  const large = { rows: 22_000, triesEveryMix: sized(false, true) }
  const report = await upgrade({
    clients: 3,
    writes: 100,
    commands: 30,
    rollsBack: false,
    large,
  })
  if (report === null) return t.skip('the released commit is not in the history')
  assert.ok(report.acknowledged > 0 && report.sqlAcknowledged > 0)
  // All four pairs of binaries, the three restarts, before and afterward.
  assert.equal(report.largeMoments?.length, sized(2, 9), `${report.largeMoments}`)
})
