/** HAProxy runner: Debian's HAProxy with deploy/haproxy's configuration, adapted to a test's ports and servers. */
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '../free-ports.ts'
import { BackgroundProcess } from '../processes/executables.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'

/** The ports of the shipped configuration, by purpose. */
const SHIPPED = {
  redis: 6390,
  redisLeader: 6391,
  http: 8090,
  httpLeader: 8091,
  postgres: 5440,
  statistics: 8404,
} as const
const SHIPPED_REDIS = 6379
const SHIPPED_HTTP = 8081
const SHIPPED_POSTGRES = 5432

export type HaproxyPorts = Readonly<Record<keyof typeof SHIPPED, number>>

/** One server of one section, as HAProxy sees it. */
export interface ServerState {
  readonly section: string
  readonly server: string
  readonly isUp: boolean
}

/** The address of a node, whether or not it is running. */
export interface BackendNode {
  readonly options: {
    readonly host: string
    readonly redisPort: number
    readonly httpPort: number
    readonly postgresPort?: number
  }
}

export class Haproxy {
  readonly ports: HaproxyPorts

  constructor(ports: HaproxyPorts) {
    this.ports = ports
  }

  /** Runs HAProxy in front of three nodes until `use` returns. `edit` changes the shipped configuration. */
  static with<T>(
    nodes: readonly BackendNode[],
    use: (haproxy: Haproxy) => Promise<T>,
    edit: (config: string) => string = (config) => config,
  ): Promise<T> {
    return withTemporaryFolder('haproxy', async (folder) => {
      const first = await freePorts(Object.keys(SHIPPED).length)
      const names = Object.keys(SHIPPED) as (keyof typeof SHIPPED)[]
      const ports = Object.fromEntries(names.map((name, i) => [name, first + i])) as unknown as HaproxyPorts
      const file = join(folder, 'haproxy.cfg')
      const shipped = await readFile(join(DEPLOY_DIRECTORY, 'haproxy', 'haproxy.cfg'), 'utf8')
      await writeFile(file, edit(configFor(shipped, ports, nodes)))
      const server = new BackgroundProcess('haproxy', ['-f', file, '-db'])
      return server.during(() => use(new Haproxy(ports)))
    })
  }

  async servers(): Promise<ServerState[]> {
    const url = `http://127.0.0.1:${this.ports.statistics}/;csv`
    const text = await (await fetch(url, { signal: AbortSignal.timeout(5_000) })).text()
    const [head = '', ...rows] = text.trim().split('\n')
    const status = head.split(',').indexOf('status')
    return rows
      .map((row) => row.split(','))
      .filter(([, name = '']) => name.startsWith('node'))
      .map((cells) => ({
        section: cells[0] ?? '',
        server: cells[1] ?? '',
        isUp: (cells[status] ?? '').startsWith('UP'),
      }))
  }

  /**
   * Waits until the leader sections have only the leader up, and the other sections have all of `ready` up. It calls
   * `findLeader` on every attempt, because on a busy machine the leader may change in the meantime.
   */
  settled(findLeader: () => Promise<NodeProcess>, ready: readonly NodeProcess[]): Promise<NodeProcess> {
    return until('HAProxy to see who leads', async () => {
      const leader = await findLeader()
      const servers = await this.servers()
      const isRight = servers.every(({ section, server, isUp }) => {
        const names = section.endsWith('-leader') ? [leader.name] : ready.map(({ name }) => name)
        return isUp === names.includes(server.replace('node', 'n'))
      })
      return isRight ? leader : null
    })
  }
}

/** Marks a node as down only if it refuses connections, not if it responds late on a busy machine. */
export function withLongCheckTimeout(config: string): string {
  return replaced(config, 'timeout check 1s', 'timeout check 30s')
}

function configFor(shipped: string, ports: HaproxyPorts, nodes: readonly BackendNode[]): string {
  let config = shipped
  for (const [name, port] of Object.entries(SHIPPED)) {
    config = replaced(
      config,
      `bind 127.0.0.1:${port}`,
      `bind 127.0.0.1:${ports[name as keyof typeof SHIPPED]}`,
    )
  }
  for (const [i, { options }] of nodes.entries()) {
    // A node without a PostgreSQL port still passes the checks of that section.
    const { host, redisPort, httpPort, postgresPort = httpPort } = options
    const postgres = `127.0.0.1:${SHIPPED_POSTGRES + i} check port ${SHIPPED_HTTP + i}`
    config = replaced(config, postgres, `${host}:${postgresPort} check port ${httpPort}`)
    config = replaced(config, `127.0.0.1:${SHIPPED_REDIS + i} check`, `${host}:${redisPort} check`)
    config = replaced(config, `127.0.0.1:${SHIPPED_HTTP + i} check`, `${host}:${httpPort} check`)
  }
  return config
}

function replaced(text: string, from: string, to: string): string {
  if (!text.includes(from)) throw new Error(`The shipped configuration has no '${from}'`)
  return text.replaceAll(from, to)
}
