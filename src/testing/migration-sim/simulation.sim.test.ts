/** Tests of the migration simulation. Longer runs use `npm run tool -- sim --migrations`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runMigrationSeed } from './simulation.ts'
import { FEATURE_SETS } from './themes.ts'

test('concurrent migrations and writes get the answers of the model, in one seed of each set of features', () => {
  for (let seed = 1; seed <= FEATURE_SETS.length; seed++)
    assert.equal(runMigrationSeed(seed).violation, null, `seed ${seed}`)
})

test('a migration seed has the same events every time, with waiting statements and job steps', () => {
  const report = runMigrationSeed(1)
  assert.equal(report.violation, null)
  assert.ok(report.counts.waits > 0 && report.counts.jobSteps > 0)
  assert.deepEqual(runMigrationSeed(1), report)
})
