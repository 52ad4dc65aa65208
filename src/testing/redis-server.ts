/**
 * redis-server launcher for comparison tests. It uses the system's server, or a version of Redis or Valkey that
 * scripts/install-test-packages.mjs installs into this checkout. Each server is its own process on a free port, with no
 * files.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { RespTestClient } from './clients/resp-client.ts'
import { freePorts } from './free-ports.ts'
import type { NodeHost } from './processes/cluster.ts'
import { until } from './processes/wait.ts'

const SYSTEM_DIRECTORIES = ['/usr/bin', '/usr/local/bin', '/opt/homebrew/bin']

/** A running server and a connection to it. */
export interface RedisServer {
  readonly client: RespTestClient
  readonly port: number
  readonly pid: number
  stop(): Promise<void>
}

/** The path of the server, or null if there is none. `version` requires a version with that prefix. */
export function findRedisServer(version = '', product: 'redis' | 'valkey' = 'redis'): string | null {
  const installed = fileURLToPath(new URL(`../../.tmp/${product}-${version}/bin`, import.meta.url))
  const paths = [installed, ...SYSTEM_DIRECTORIES].map((directory) => `${directory}/${product}-server`)
  return paths.find((path) => existsSync(path) && (version === '' || isOfVersion(path, version))) ?? null
}

/** The skip reason for node:test if `path` is null. In CI the tests fail instead. */
export function skipWithout(path: string | null): string | false {
  if (path !== null || process.env.CI !== undefined) return false
  return 'no such Redis or Valkey here: `node scripts/install-test-packages.mjs` installs it with micromamba'
}

function isOfVersion(path: string, version: string): boolean {
  return spawnSync(path, ['--version'], { encoding: 'utf8' }).stdout?.includes(` v=${version}.`) ?? false
}

/** Starts the binary at `path` with `extra` options and waits until it responds. Throws if `path` is null. */
export async function startRedisServer(
  path: string | null,
  extra: readonly string[] = [],
  at?: NodeHost & { readonly port: number },
): Promise<RedisServer> {
  if (path === null) throw new Error('redis-server is not installed; in CI no test goes without it')
  const { host, port, prefix } = at ?? { host: '127.0.0.1', port: await freePorts(1), prefix: [] }
  const options = ['--port', String(port), '--bind', host, '--save', '', ...extra]
  const [executable = path, ...words] = [...prefix, path, ...options]
  const child = spawn(executable, words, { stdio: 'ignore' })
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const client = await connectTo(host, port, child)
  return {
    client,
    port,
    pid: child.pid ?? 0,
    stop: () => {
      client.close()
      child.kill('SIGKILL')
      return exited
    },
  }
}

async function connectTo(host: string, port: number, child: ChildProcess): Promise<RespTestClient> {
  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null
  try {
    const client = await until<RespTestClient | 'ended'>('redis-server to answer', () =>
      hasEnded() ? 'ended' : RespTestClient.connect(port, host),
    )
    if (client === 'ended') throw new Error('redis-server ended while it was starting')
    return client
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  }
}
