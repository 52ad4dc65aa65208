/** Large and small writers of the same rows (O16). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { extendedTest } from '../../extended.ts'
import { type RivalCounts, writeAmongRivals } from './rival-writers.ts'
import { ONE_NODE } from './scenarios.ts'

test('O16: small writers wait for stored locks, which savepoints release', () => {
  let missing: (keyof RivalCounts)[] = ['largeCommits', 'storedLocks', 'waits', 'voidRanges']
  for (let seed = 1; seed <= 10 && missing.length > 0; seed++) {
    const counts = writeAmongRivals(seed, ONE_NODE)
    missing = missing.filter((event) => counts[event] === 0)
  }
  assert.deepEqual(missing, [])
})

extendedTest(
  'O16: stored locks hold through failovers and full disks, in shared tables and for owners',
  () => {
    for (let seed = 1; seed <= 12; seed++) {
      const fault = seed % 2 === 0 ? 'failover' : 'full disk'
      assert.ok(writeAmongRivals(seed, { fault, shards: [undefined, 0, 1][seed % 3] }).storedLocks > 0)
    }
  },
)
