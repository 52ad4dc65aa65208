/** The migration simulation can replay a seed. `npm run sim -- --migrations` runs many. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runMigrationSeed } from './simulation.ts'

test('a migration seed has the same events every time, with waiting statements and job steps', () => {
  const report = runMigrationSeed(1)
  assert.equal(report.violation, null)
  assert.ok(report.counts.waits > 0 && report.counts.jobSteps > 0)
  assert.deepEqual(runMigrationSeed(1), report)
})
