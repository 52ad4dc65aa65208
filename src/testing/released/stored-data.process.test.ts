/** Tests of released data directories and backups on real processes. cli/released-data.long.test.ts has them all. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import {
  FIRST_LEVEL,
  LEASES_LEVEL,
  POSTGRES_LEVEL,
  SHARDS_LEVEL,
  WALL_TIME_LEVEL,
} from '../../engine/history/versions.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { httpRequest } from '../clients/http-client.ts'
import { extendedTest, sized } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { withCluster } from '../processes/cluster.ts'
import { runOrThrow } from '../processes/executables.ts'
import { type NodeProcess, WRONG_CLOCK_ENTRY } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { makeBackup } from './backups.ts'
import { FAR_MS, plain } from './contents.ts'
import { makeDirectory } from './directories.ts'
import { BACKUP_LEVEL, LAST_STORED_LEVEL, readFixture } from './fixtures.ts'
import { leasedKeys, leasesOf } from './leases.ts'
import { EARLY_RELEASE } from './released-build.ts'
import { shardFlags, verifyShards } from './shards.ts'
import {
  type FixtureRunner,
  type UseNode,
  verifyBackup,
  verifyDirectory,
  withUnpacked,
} from './stored-data.ts'

const WRITER_ENTRY = fileURLToPath(new URL('./writer-main.ts', import.meta.url))
const DAY_MS = 86_400_000
/** These changed the stored format of the clock and of table definitions. */
const FORMAT_CHANGES = [WALL_TIME_LEVEL, POSTGRES_LEVEL]
const LEVELS = [...FORMAT_CHANGES, LAST_STORED_LEVEL]

const processes: FixtureRunner = {
  withNode,
  restore(backup, keyFile, data, aheadMs) {
    const words = ['restore', backup, '--data', data, ...(keyFile === null ? [] : ['--key-file', keyFile])]
    return runOrThrow('env', [`CLOCK_AHEAD_MS=${aheadMs}`, process.execPath, WRONG_CLOCK_ENTRY, ...words])
  },
}

const sharded: FixtureRunner = {
  ...processes,
  withNode: async (data, aheadMs, use) =>
    withNode(
      data,
      aheadMs,
      (node, port) => verifyShards(node).then(() => use(node, port)),
      await shardFlags(),
    ),
}

// An open version has no stored fixtures, so this build writes them. Sharded ones have all the contents of the others.
for (let level = SHARDS_LEVEL; level <= sized(LAST_STORED_LEVEL, ENGINE_LEVEL); level++) {
  const isOpen = level > LAST_STORED_LEVEL
  const writer = { entry: WRITER_ENTRY, level, writtenBy: 'this build' }
  test(`R7: a sharded data directory of cluster version ${level} opens whole, and again after a kill`, async () => {
    const fixture = isOpen
      ? makeDirectory('sharded-folder', writer, { mayFlush: true })
      : readFixture('sharded-folder', level)
    await verifyDirectory(sharded, level, await fixture)
  })
  extendedTest(`R7: kvorum restore restores a sharded backup of cluster version ${level}`, async () => {
    const fixture = isOpen ? makeBackup('sharded-backup', writer) : readFixture('sharded-backup', level)
    await verifyBackup(sharded, level, await fixture)
  })
}

for (const level of [FIRST_LEVEL, ...LEVELS])
  extendedTest(`R7: a data folder of engine level ${level} opens whole, and again after a kill`, async () =>
    verifyDirectory(processes, level, await readFixture('folder', level)),
  )

for (const level of [BACKUP_LEVEL, ...LEVELS.filter((one) => one > BACKUP_LEVEL)])
  extendedTest(`R7: kvorum restore restores a backup of engine level ${level}`, async () =>
    verifyBackup(processes, level, await readFixture('backup', level)),
  )

// Encryption has had only one format.
for (const level of [BACKUP_LEVEL, LAST_STORED_LEVEL])
  extendedTest(`R7: kvorum restore restores an encrypted backup of engine level ${level}`, async () =>
    verifyBackup(processes, level, await readFixture('encrypted', level)),
  )

// The clock has had two stored formats. The current one is used from WALL_TIME_LEVEL on.
for (const level of [FIRST_LEVEL, EARLY_RELEASE.engineLevel]) {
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
  flags: Readonly<Record<string, string | number>> = {},
): Promise<void> {
  await withUnpacked(await readFixture('folder', level), laterMs, (data, aheadMs) =>
    withNode(data, aheadMs, (node) => use(node, aheadMs), flags),
  )
}

async function withNode(
  data: string,
  aheadMs: number,
  use: UseNode<NodeProcess>,
  flags: Readonly<Record<string, string | number>> = {},
): Promise<void> {
  const host = { host: '127.0.0.1', prefix: ['env', `CLOCK_AHEAD_MS=${aheadMs}`] }
  const port = await freePorts(1)
  const options = { size: 1, dataFolders: [data], hosts: [host], entry: WRONG_CLOCK_ENTRY }
  return withCluster({ ...options, flags: { ...flags, 'postgres-port': port } }, (cluster) =>
    use(cluster.node(0), port),
  )
}
