/** Tests of backups and restores under faults: a few seeds with many of both. */
import assert from 'node:assert/strict'
import { extendedTest as test } from '../extended.ts'
import { runNodeSeeds } from './seeds.ts'

test('backups that are taken while everything fails restore exactly what the cluster had', () => {
  const params = { backupMs: 150, backupsKept: 0, backupEveryMs: 400, faultyMs: 1_500 }
  const { failures, faults } = runNodeSeeds({ from: 1, count: 3, checkEvery: 3, params })
  for (const { seed, violation } of failures) assert.fail(`seed ${seed}: ${violation}`)
  for (const what of ['backups', 'backupsFailed', 'restores', 'recoveries', 'newClustersEnded'])
    assert.ok((faults[what] ?? 0) > 0, `no ${what}: ${JSON.stringify(faults)}`)
})
