/**
 * Driver for the cluster of deploy/docker/compose.yaml, started exactly as a user would. Its containers, ports, volumes
 * and networks have the fixed names from that file, so only one can run on a machine at a time.
 */
import { join } from 'node:path'
import { Connection } from '../../client/connection.ts'
import { httpRequest, type TestHttpResponse } from '../../testing/clients/http-client.ts'
import { until } from '../../testing/processes/wait.ts'
import type { Reachable } from '../../testing/processes/writer.ts'
import { docker, ROOT, run } from './docker-cli.ts'

export const NETWORK = 'simple-kv_kv-cluster'
export const VOLUMES = ['simple-kv_node1-data', 'simple-kv_node2-data', 'simple-kv_node3-data']

const FOLDER = join(ROOT, 'deploy', 'docker')
const HEALTHY_MS = 180_000
const ANSWER_MS = 5_000

/** One container and the ports that the file publishes for it. */
export class ComposeContainer implements Reachable {
  readonly name: string
  readonly container: string
  readonly service: string
  readonly httpPort: number
  readonly redisPort: number

  constructor(number: number) {
    this.name = `node${number}`
    this.container = `simple-kv-node${number}`
    this.service = `kv-node${number}`
    this.httpPort = 8080 + number
    this.redisPort = 6378 + number
  }

  connect(commandTimeoutMs = 10_000): Promise<Connection> {
    const url = { host: '127.0.0.1', port: this.redisPort, user: '', password: '', database: 0 }
    return Connection.open(url, { commandTimeoutMs })
  }

  /** Runs one command and returns the reply as text. Throws on an error reply. */
  async command(name: string, ...args: string[]): Promise<string> {
    const connection = await this.connect()
    try {
      const reply = await connection.command(name, ...args)
      if (reply.kind === 'bulk') return reply.bytes.toString()
      return reply.kind === 'status' ? reply.text : reply.kind
    } finally {
      connection.close()
    }
  }

  async inspect(format: string): Promise<string> {
    return (await docker('inspect', '--format', format, this.container)).trim()
  }

  async isHealthy(): Promise<boolean> {
    return (await this.inspect('{{.State.Health.Status}}')) === 'healthy'
  }

  /** Sends a GET to the published HTTP port. Fails while nothing listens in the container. */
  http(path: string): Promise<TestHttpResponse> {
    return httpRequest(this.httpPort, path, { limitMs: ANSWER_MS })
  }

  ready(): Promise<boolean> {
    return until(`${this.name} is ready`, async () => (await this.http('/readyz')).status === 200)
  }
}

export const containers = [1, 2, 3].map((number) => new ComposeContainer(number))

export function container(number: number): ComposeContainer {
  const found = containers[number - 1]
  if (found === undefined) throw new Error(`There is no container ${number}`)
  return found
}

export function compose(...args: string[]): Promise<string> {
  return composeWith({}, ...args)
}

/** Runs Compose with environment variables that the file reads. */
export function composeWith(env: Readonly<Record<string, string>>, ...args: string[]): Promise<string> {
  return run('docker', ['compose', ...args], { cwd: FOLDER, env })
}

/** Runs `docker compose up -d` and returns the milliseconds until Docker reports all three healthy. */
export async function up(env: Readonly<Record<string, string>> = {}): Promise<number> {
  const start = performance.now()
  await composeWith(env, 'up', '-d')
  await until('three healthy containers', allHealthy, HEALTHY_MS)
  return Math.round(performance.now() - start)
}

async function allHealthy(): Promise<boolean> {
  const states = await Promise.all(containers.map((node) => node.isHealthy()))
  return states.every(Boolean)
}

/** Waits until exactly one of `nodes` reports that it is the leader, and that node is not `other`. */
export function leader(
  nodes: readonly ComposeContainer[] = containers,
  other: ComposeContainer | null = null,
): Promise<ComposeContainer> {
  return until('one leader', async () => {
    const answers = await Promise.all(nodes.map((node) => node.http('/readyz/leader')))
    const leading = nodes.filter((_, index) => answers[index]?.status === 200)
    const [only] = leading
    return leading.length === 1 && only !== undefined && only !== other ? only : null
  })
}
