/**
 * Redis for comparisons, syncing every write: a single server, or a primary and two replicas. A client that sends
 * WAIT 1 after a write knows that two of the three have it.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'
import { findRedisServer, type RedisServer, startRedisServer } from '../redis-server.ts'
import type { ServerProcesses } from './costs.ts'

const REPLICAS = 2
export const SYNC_ALWAYS = ['--appendonly', 'yes', '--appendfsync', 'always']
/** Sent after each write. It returns once a replica has the write, or after one second. */
export const WAIT_REQUEST = '*3\r\n$4\r\nWAIT\r\n$1\r\n1\r\n$4\r\n1000\r\n'

export interface RedisReplicas {
  /** The primary first. */
  readonly servers: readonly RedisServer[]
  close(): Promise<void>
}

export async function openRedisReplicas(): Promise<RedisReplicas> {
  const path = findRedisServer()
  const folder = mkdtempSync(join(tmpdir(), 'kvorum-redis-'))
  const servers: RedisServer[] = []
  const start = async (name: string, ...extra: string[]): Promise<RedisServer> => {
    const options = [...SYNC_ALWAYS, '--repl-diskless-sync-delay', '0']
    const data = mkdtempSync(join(folder, name))
    const server = await startRedisServer(path, [...options, '--dir', data, ...extra])
    servers.push(server)
    return server
  }
  const close = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.stop()))
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    const primary = await start('primary')
    const follow = ['--replicaof', '127.0.0.1', String(primary.port)]
    for (let i = 0; i < REPLICAS; i++) await start('replica', ...follow)
    await until('the replicas to follow', async (saw) => {
      const state = await primary.client.text('INFO', 'replication')
      saw(state)
      return [...state.matchAll(/state=online/g)].length === REPLICAS
    })
    return { servers, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Runs `use` on a single server. Throws if redis-server is not installed. */
export function withDurableRedis<T>(
  use: (server: ServerProcesses & { port: number }) => Promise<T>,
): Promise<T> {
  return withTemporaryFolder('redis', async (folder) => {
    const { port, pid, stop } = await startRedisServer(findRedisServer(), [...SYNC_ALWAYS, '--dir', folder])
    return use({ port, pids: [pid], httpPorts: [] }).finally(stop)
  })
}
