/** Test of backup and disaster recovery. npm run faults -- backup runs the long version. */
import { test } from 'node:test'
import { backupDrill } from './backup.ts'

test('a cluster is restored key by key and row by row, whoever is killed on the way', async () => {
  await backupDrill({ rounds: 1, writers: 3, seed: 1 })
})
