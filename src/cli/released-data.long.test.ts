/** Tests of the data directories and backups of every released version, on nodes in this process. */

import { readFileSync } from 'node:fs'
import { after, test } from 'node:test'
import { Connection } from '../client/connection.ts'
import { FIRST_LEVEL } from '../engine/level.ts'
import { openFrontends } from '../frontends/frontends.ts'
import { defaultFrontendConfig } from '../frontends/settings/config.ts'
import { silentLogger } from '../lib/logger.ts'
import type { Node } from '../node/node.ts'
import type { NodeSeams } from '../node/node-options.ts'
import { openNode } from '../node/open-node.ts'
import { restoreInto } from '../node/restore/restore.ts'
import { resolveConfig } from '../server/config.ts'
import { fileJobCatalogModule, jobCatalogModule } from '../server/job-catalog.ts'
import { nodeSettings } from '../server/main.ts'
import { realPasswordWork } from '../server/seams/password-work.ts'
import { RealClock } from '../server/seams/real-clock.ts'
import { RealDisk } from '../server/seams/real-disk.ts'
import { RealJobs } from '../server/seams/real-jobs.ts'
import { RealNetwork } from '../server/seams/real-network.ts'
import { RealRandom } from '../server/seams/real-random.ts'
import type { NodeEndpoint } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'
import { BACKUP_LEVEL, LAST_STORED_LEVEL } from '../testing/released/fixtures.ts'
import { type FixtureRunner, verifyBackup, verifyDirectory } from '../testing/released/stored-data.ts'
import { fromCallback } from './from-callback.ts'
import { withBackup } from './restore/choose-backup.ts'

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
  use: (node: NodeEndpoint) => Promise<void>,
): Promise<void> {
  const ports = { 'redis-port': '0', 'http-port': '0', 'peer-port': '0' }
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
    await use({
      options: { host, httpPort: frontends.httpPort },
      connect: () => Connection.open(server, { connectTimeoutMs: TIMEOUT_MS, commandTimeoutMs: TIMEOUT_MS }),
      status: async () => node.status(),
    })
  } finally {
    await new Promise<void>((resolve) => frontends.close(() => node.close(resolve)))
  }
}

const inProcess: FixtureRunner = {
  withNode: (data, aheadMs, use) => withLocalNode(data, seamsAt(aheadMs), use),
  restore: (backup, keyFile, folder, aheadMs) =>
    withBackup({ backup, keyFile, untilMs: null }, ({ source, entries, untilMs }) => {
      const nodes = [{ name: '', folder, peerAddress: '' }]
      return fromCallback((done) =>
        restoreInto({ backup: source, entries, untilMs, nodes, seams: seamsAt(aheadMs) }, done),
      )
    }),
}

for (let level = FIRST_LEVEL; level <= LAST_STORED_LEVEL; level++) {
  test(`R7: a data folder of engine level ${level} opens whole, twice`, () =>
    verifyDirectory(inProcess, level))
  if (level < BACKUP_LEVEL) continue
  test(`R7: a backup of engine level ${level} is restored whole`, () =>
    verifyBackup(inProcess, 'backup', level))
  test(`R7: an encrypted backup of engine level ${level} is restored whole`, () =>
    verifyBackup(inProcess, 'encrypted', level))
}
