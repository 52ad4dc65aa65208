/** Tests of the data directories and backups of every released version, on nodes in this process. */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { ROOT } from '../api/execute.ts'
import { Connection } from '../client/connection.ts'
import { FIRST_LEVEL, LEASES_LEVEL, POSTGRES_LEVEL } from '../engine/history/versions.ts'
import { openFrontends } from '../frontends/frontends.ts'
import { defaultFrontendConfig } from '../frontends/settings/config.ts'
import { must } from '../lib/assert.ts'
import { silentLogger } from '../lib/logger.ts'
import type { Node } from '../node/node.ts'
import type { NodeSeams } from '../node/node-options.ts'
import { openNode } from '../node/open-node.ts'
import { restoreInto } from '../node/restore/restore.ts'
import { keySlot, shardOfSlot } from '../protocol/shards.ts'
import { resolveConfig } from '../server/config.ts'
import { fileJobCatalogModule, jobCatalogModule } from '../server/job-catalog.ts'
import { nodeSettings } from '../server/main.ts'
import { realPasswordWork } from '../server/seams/password-work.ts'
import { RealClock } from '../server/seams/real-clock.ts'
import { RealDisk } from '../server/seams/real-disk.ts'
import { RealJobs } from '../server/seams/real-jobs.ts'
import { RealNetwork } from '../server/seams/real-network.ts'
import { RealRandom } from '../server/seams/real-random.ts'
import { takeBackup } from '../storage/backup/take-backup.ts'
import type { BackupSource } from '../storage/backup/types.ts'
import { rowsOf } from '../testing/clients/sql-request.ts'
import { sized } from '../testing/extended.ts'
import { command } from '../testing/node-sim/commands.ts'
import type { NodeEndpoint } from '../testing/processes/node-process.ts'
import { withTemporaryFolder } from '../testing/processes/temporary-folder.ts'
import { until } from '../testing/processes/wait.ts'
import { BACKUP_LEVEL, LAST_STORED_LEVEL, readFixture } from '../testing/released/fixtures.ts'
import {
  type FixtureRunner,
  verifyBackup,
  verifyDirectory,
  withUnpacked,
} from '../testing/released/stored-data.ts'
import { OfflineNode } from '../transfer/restore-missing/offline-node.ts'
import { openForWriting } from './backup/open-destination.ts'
import { fromCallback } from './from-callback.ts'
import { type RestoreRequest, withBackup } from './restore/choose-backup.ts'

const TIMEOUT_MS = 60_000

/** All nodes share these, because each has a thread to start. */
const threads = {
  disk: new RealDisk(),
  jobs: new RealJobs(jobCatalogModule),
  logJobs: new RealJobs(jobCatalogModule),
  fileJobs: new RealJobs(fileJobCatalogModule),
}

after(() => {
  for (const seam of Object.values(threads)) seam.close()
})

function seamsAt(aheadMs: number): NodeSeams {
  const clock = Object.assign(new RealClock(), { wallMs: () => Date.now() + aheadMs })
  return {
    ...threads,
    clock,
    random: new RealRandom(),
    network: new RealNetwork(),
    passwordWork: realPasswordWork(),
  }
}

/** Runs a single node with a real disk and real ports. Unlike a new process, it finds its code compiled. */
async function withLocalNode(
  data: string,
  seams: NodeSeams,
  use: (endpoint: NodeEndpoint, postgresPort: number, node: Node) => Promise<void>,
): Promise<void> {
  const ports = { 'redis-port': '0', 'http-port': '0', 'postgres-port': '0', 'peer-port': '0' }
  const flags = { data, 'node-id': 'n1', 'hold-ms': `${TIMEOUT_MS}`, ...ports }
  const { config } = resolveConfig({ flags, env: {}, readFile: (path) => readFileSync(path) })
  const onExit = (cause?: unknown): never => {
    throw new Error('The node would have exited', { cause })
  }
  const hooks = { onFatal: onExit, onDead: onExit, onShutdown: onExit }
  const node = await fromCallback<Node>((done) =>
    openNode(
      { settings: nodeSettings(config), seams, logger: silentLogger, version: 'test', ...hooks },
      done,
    ),
  )
  const frontends = await openFrontends({
    executor: node,
    clock: seams.clock,
    config: { ...defaultFrontendConfig, ...config, commandTimeoutMs: TIMEOUT_MS },
    log: () => {},
  })
  const { host } = config
  const server = { host, port: frontends.redisPort, user: '', password: '', database: 0, tls: false }
  try {
    await until('the node to be ready', () => node.status().ready)
    const endpoint: NodeEndpoint = {
      options: { host, httpPort: frontends.httpPort },
      connect: () => Connection.open(server, { connectTimeoutMs: TIMEOUT_MS, commandTimeoutMs: TIMEOUT_MS }),
      status: async () => node.status(),
    }
    await use(endpoint, must(frontends.postgresPort, 'PostgreSQL port'), node)
  } finally {
    await new Promise<void>((resolve) => frontends.close(() => node.close(resolve)))
  }
}

function restore(request: RestoreRequest, folder: string, aheadMs: number): Promise<unknown> {
  return withBackup(request, ({ source, entries, untilMs }) => {
    const options = { backup: source, entries, untilMs, shards: request.shards, seams: seamsAt(aheadMs) }
    return fromCallback((done) =>
      restoreInto({ ...options, nodes: [{ name: '', folder, peerAddress: '' }] }, done),
    )
  })
}

async function backUp(node: Node, destination: string, { clock }: NodeSeams): Promise<void> {
  const target = await openForWriting(destination, null, clock)
  const options = node.group.ownReadOptions('linearizable')
  const source = await fromCallback<BackupSource>((done) => node.backups.open(options, done))
  await fromCallback<unknown>((done) => takeBackup({ source, target, clock }, done)).finally(() =>
    source.release(),
  )
}

const CLUSTER_KEYS = Array.from({ length: 24 }, (_, at) => `key ${at}`)

function onClusterKey(node: Node, name: string, key: string, ...args: string[]): Promise<string> {
  const session = node.openSession(shardOfSlot(keySlot(Buffer.from(key)), node.shardCount))
  const options = { ...node.group.ownReadOptions('linearizable'), session, principal: ROOT }
  return new Promise((resolve) =>
    node.execute(command(name, key, ...args), options, ({ reply }) => resolve(`${reply}`)),
  )
}

const inProcess: FixtureRunner = {
  withNode: (data, aheadMs, use) => withLocalNode(data, seamsAt(aheadMs), use),
  restore: (backup, keyFile, folder, aheadMs) => restore({ backup, keyFile, untilMs: null }, folder, aheadMs),
}

/** Restores to four shards, backs that cluster up, and restores the new backup to eight. */
const throughShards: FixtureRunner = {
  withNode: (data, aheadMs, use) =>
    withLocalNode(data, seamsAt(aheadMs), async (endpoint, postgresPort, node) => {
      assert.equal(node.shardCount, 8)
      for (const key of CLUSTER_KEYS) assert.equal(await onClusterKey(node, 'hstrlen', key, 'f'), ':5000\r\n')
      if (node.engine.tables.definitions.tableCount > 0)
        assert.deepEqual(await rowsOf(endpoint, 'CHECK DATABASE'), [])
      await use(endpoint, postgresPort)
    }),
  async restore(backup, keyFile, folder, aheadMs) {
    const [four, backups, seams] = [`${folder}-4`, `${folder}-backups`, seamsAt(aheadMs)]
    await restore({ backup, keyFile, untilMs: null, shards: 4 }, four, aheadMs)
    await withLocalNode(four, seams, async (_endpoint, _postgresPort, node) => {
      await Promise.all(CLUSTER_KEYS.map((key) => onClusterKey(node, 'hset', key, 'f', 'v'.repeat(5_000))))
      await backUp(node, backups, seams)
    })
    await restore({ backup: backups, keyFile: null, untilMs: null, shards: 8 }, folder, aheadMs)
  },
}

for (let level = sized(LAST_STORED_LEVEL, FIRST_LEVEL); level <= LAST_STORED_LEVEL; level++) {
  test(`R7: a data folder of engine level ${level} opens whole, twice`, async () =>
    verifyDirectory(inProcess, level, await readFixture('folder', level)))
  if (level < BACKUP_LEVEL) continue
  test(`R7: a backup of engine level ${level} is restored whole`, async () =>
    verifyBackup(inProcess, level, await readFixture('backup', level)))
  test(`R7: an encrypted backup of engine level ${level} is restored whole`, async () =>
    verifyBackup(inProcess, level, await readFixture('encrypted', level)))
}

for (const level of [POSTGRES_LEVEL - 1, POSTGRES_LEVEL]) {
  test(`restore --missing knows whether the OIDs of a backup of engine level ${level} are its own`, async () =>
    withUnpacked(await readFixture('backup', level), 0, (backup, aheadMs) =>
      withTemporaryFolder('restored', async (folder) => {
        const data = join(folder, 'data')
        await inProcess.restore(backup, null, data, aheadMs)
        const node = await OfflineNode.open(data, seamsAt(aheadMs).clock)
        try {
          assert.ok(node.definitions.nextOid > 0)
          assert.equal(node.hasOwnOids, level >= POSTGRES_LEVEL)
        } finally {
          await node.close()
        }
      }),
    ))
}

for (const level of sized([BACKUP_LEVEL], [BACKUP_LEVEL, LEASES_LEVEL, LAST_STORED_LEVEL])) {
  test(`M22: a backup of engine level ${level} is restored whole to four shards, and from there to eight`, async () =>
    verifyBackup(throughShards, level, await readFixture('backup', level)))
}
