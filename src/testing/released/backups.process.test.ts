/**
 * Tests that backups from released versions are restored completely, including their log archive. The clock is set to
 * an hour after they were taken, when their leases are still live.
 */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { FUNCTIONS_LEVEL, LEASES_LEVEL, SLOTS_LEVEL } from '../../engine/level.ts'
import { TOPICS_LEVEL, TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { withCluster } from '../processes/cluster.ts'
import { runOrThrow } from '../processes/executables.ts'
import { WRONG_CLOCK_ENTRY } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { BACKUP_LEVEL, readNodeContents } from './backups.ts'
import { lastWriteMs, withoutFooters } from './contents.ts'
import { LAST_STORED_LEVEL, readFixture, unpack } from './fixtures.ts'
import { useFunctions } from './functions.ts'
import { renewAndRevoke } from './leases.ts'
import { useSlotsAndLocks } from './slots-and-locks.ts'
import { useTopicsAndFiles } from './topics-and-files.ts'
import { useTransactions } from './transactions.ts'

const HOUR_MS = 3_600_000

for (let level = BACKUP_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: a backup of engine level ${level} is restored whole`, () => restored('backup', level))
  test(`R7: an encrypted backup of engine level ${level} is restored whole`, () =>
    restored('encrypted', level))
}

async function restored(kind: 'backup' | 'encrypted', level: number): Promise<void> {
  const { writtenBy, key, files, contents, tables, orders = {}, leases = {} } = await readFixture(kind, level)
  await withTemporaryFolder('backup', async (folder) => {
    const destination = join(folder, 'place')
    const data = join(folder, 'data')
    const keyFile = join(folder, 'key')
    await unpack(files, destination)
    await writeFile(keyFile, key)
    const clock = `CLOCK_AHEAD_MS=${lastWriteMs(contents) + HOUR_MS - Date.now()}`
    const words = ['restore', destination, '--data', data, ...(key === '' ? [] : ['--key-file', keyFile])]
    await runOrThrow('env', [clock, process.execPath, WRONG_CLOCK_ENTRY, ...words])
    const where = { host: '127.0.0.1', prefix: ['env', clock] }
    const options = { size: 1, dataFolders: [data], hosts: [where], entry: WRONG_CLOCK_ENTRY }
    await withCluster(options, async (cluster) => {
      const found = await readNodeContents(cluster.node(0), level)
      assert.deepEqual(withoutFooters(found.contents), withoutFooters(contents), `made by ${writtenBy}`)
      assert.deepEqual(found.tables, tables, `made by ${writtenBy}`)
      assert.deepEqual(found.orders, orders, `made by ${writtenBy}`)
      assert.deepEqual(found.leases, leases, `made by ${writtenBy}`)
      if (level >= LEASES_LEVEL) await renewAndRevoke(cluster.node(0), leases)
      if (level >= FUNCTIONS_LEVEL) await useFunctions(cluster.node(0), ['table', 'later'])
      if (level >= SLOTS_LEVEL) await useSlotsAndLocks(cluster.node(0), ['table', 'later'])
      if (level >= TRANSACTIONS_LEVEL) await useTransactions(cluster.node(0), level)
      if (level >= TOPICS_LEVEL) await useTopicsAndFiles(cluster.node(0))
    })
  })
}
