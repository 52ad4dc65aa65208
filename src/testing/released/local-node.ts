/** A single node in this process, with a real disk and real ports. Unlike a new process, it finds its code compiled. */
import { readFileSync } from 'node:fs'
import { fromCallback } from '../../cli/from-callback.ts'
import { Connection } from '../../client/connection.ts'
import { openFrontends } from '../../frontends/frontends.ts'
import { defaultFrontendConfig } from '../../frontends/settings/config.ts'
import { silentLogger } from '../../lib/logger.ts'
import type { Node } from '../../node/node.ts'
import type { NodeSeams } from '../../node/node-options.ts'
import { openNode } from '../../node/open-node.ts'
import { resolveConfig } from '../../server/config.ts'
import { nodeSettings } from '../../server/main.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

const TIMEOUT_MS = 60_000

export async function withLocalNode(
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
