/**
 * Tests that data directories from released versions open intact: every value, TTL, revision and lease. The clock is
 * set to an hour after they were written, when their leases are still live.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  ACCOUNTS_LEVEL,
  ENGINE_LEVEL,
  FIRST_LEVEL,
  FUNCTIONS_LEVEL,
  LEASES_LEVEL,
  SLOTS_LEVEL,
  SQL_LEVEL,
} from '../../engine/level.ts'
import { TOPICS_LEVEL, TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { httpRequest } from '../clients/http-client.ts'
import { rowsOf } from '../clients/sql-request.ts'
import { withCluster } from '../processes/cluster.ts'
import { type NodeProcess, WRONG_CLOCK_ENTRY } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { readNodeContents } from './backups.ts'
import { FAR_MS, lastWriteMs, plain, withoutFooters } from './contents.ts'
import { LAST_STORED_LEVEL, readFixture, unpack } from './fixtures.ts'
import { useFunctions } from './functions.ts'
import { leasedKeys, leasesOf, renewAndRevoke } from './leases.ts'
import { EARLY_RELEASE } from './released-build.ts'
import { useSlotsAndLocks } from './slots-and-locks.ts'
import { hasExport, useTopicsAndFiles } from './topics-and-files.ts'
import { useTransactions } from './transactions.ts'
import { verifyReturningUser } from './users.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

for (let level = FIRST_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: a data folder of engine level ${level} opens whole, twice`, async () => {
    const { contents, tables = {}, orders = {}, leases = {}, writtenBy } = await readFixture('folder', level)
    const verify = async (node: NodeProcess): Promise<void> => {
      const found = await readNodeContents(node, level)
      assert.deepEqual(withoutFooters(found.contents), withoutFooters(contents), `written by ${writtenBy}`)
      assert.deepEqual(found.tables, tables, `written by ${writtenBy}`)
      assert.deepEqual(found.orders, orders, `written by ${writtenBy}`)
      assert.deepEqual(found.leases, leases, `written by ${writtenBy}`)
      if (level >= SQL_LEVEL) assert.deepEqual(await rowsOf(node, 'CHECK DATABASE'), [])
      if (level >= ACCOUNTS_LEVEL) await verifyReturningUser(node)
    }
    await withDirectory(level, HOUR_MS, async (node) => {
      await verify(node)
      // Reopen what this version has made of it, with its own state and SSTables.
      await node.kill()
      await node.restart()
      await verify(node)
      if (level >= LEASES_LEVEL) await renewAndRevoke(node, leases)
      if (level >= FUNCTIONS_LEVEL) await useFunctions(node, ['table', 'log'])
      if (level >= SLOTS_LEVEL) await useSlotsAndLocks(node, ['table', 'log'])
      if (level >= TRANSACTIONS_LEVEL) await useTransactions(node, level)
      if (level >= TOPICS_LEVEL) assert.ok(await hasExport(node))
      if (level >= TOPICS_LEVEL) await useTopicsAndFiles(node)
    })
  })

  // The clock has had two stored formats. The current one is used from WALL_TIME_LEVEL on.
  if (level !== FIRST_LEVEL && level !== EARLY_RELEASE.engineLevel) continue
  test(`R12: what is written to one of engine level ${level} at once, days later, has the day's date`, async () => {
    await withDirectory(level, 5 * DAY_MS, async (node, aheadMs) => {
      const path = '/v1/kv/new'
      await httpRequest(node.options.httpPort, path, { method: 'PUT', body: 'value' })
      if (level < ENGINE_LEVEL)
        await until('the highest engine level', () => /cluster_version_raised/.test(node.output))
      const { created_at } = (await httpRequest(node.options.httpPort, `${path}?format=json`)).json<{
        created_at: string
      }>()
      const oldMs = Date.now() + aheadMs - Date.parse(created_at)
      assert.ok(oldMs < DAY_MS, `the key seems to be ${oldMs} ms old`)
    })
  })
}

for (const [days, flags] of [
  [8, {}],
  [400, { 'confirm-outage-until': '2099-12-31' }],
] as const) {
  test(`R12: after an outage of ${days} days leases have ended, and absolute expiry times are unchanged`, async () => {
    const check = async (node: NodeProcess): Promise<void> => {
      assert.deepEqual(await leasesOf(node), {})
      await until('the end of the leased keys', async () => (await leasedKeys(node)).length === 0)
      assert.equal(plain(await node.command('PEXPIRETIME', 'table:to')), FAR_MS)
    }
    await withDirectory(LEASES_LEVEL, days * DAY_MS, check, flags)
  })
}

/** Runs a node on a released version's data, with the clock set to `laterMs` after it was written. */
async function withDirectory(
  level: number,
  laterMs: number,
  use: (node: NodeProcess, aheadMs: number) => Promise<void>,
  flags: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { files, contents } = await readFixture('folder', level)
  await withTemporaryFolder('data-folder', async (folder) => {
    await unpack(files, folder)
    const aheadMs = lastWriteMs(contents) + laterMs - Date.now()
    const host = { host: '127.0.0.1', prefix: ['env', `CLOCK_AHEAD_MS=${aheadMs}`] }
    const options = { size: 1, dataFolders: [folder], hosts: [host], entry: WRONG_CLOCK_ENTRY, flags }
    await withCluster(options, (cluster) => use(cluster.node(0), aheadMs))
  })
}
