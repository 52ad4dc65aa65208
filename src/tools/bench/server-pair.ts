/**
 * The servers of the query benchmarks: one Kvorum node and one PostgreSQL node with the same data, the same size of
 * cache, and the same memory for a query.
 */

import { existsSync } from 'node:fs'
import { chmod, mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { limits } from '../../protocol/limits.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { type PostgresServer, startPostgres } from '../../testing/postgres/postgres-server.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { waitForCompaction } from './loading.ts'

/** Holds all tables and indexes of TPC-H at scale 0.1. */
const CACHE_BYTES = 512 * 1024 * 1024

const POSTGRES_SETTINGS = [
  `shared_buffers=${CACHE_BYTES / 1024}kB`,
  `work_mem=${limits.queryBytes / 1024}kB`,
  'max_parallel_workers_per_gather=0',
  // At these sizes, compiling a query takes PostgreSQL longer than it saves.
  'jit=off',
]

export interface ServerPair {
  readonly node: NodeProcess
  /** Where the node speaks PostgreSQL's protocol. */
  readonly nodePort: number
  readonly postgres: PostgresServer
  /** Calls `load` unless the data is left from an earlier run. Only PostgreSQL is analyzed afterward. */
  loadOnce(load: () => Promise<void>): Promise<void>
}

/** Unless `folder` is '', the data is kept in its subdirectory `name`. */
export async function withServerPair<T>(
  folder: string,
  name: string,
  use: (servers: ServerPair) => Promise<T>,
): Promise<T> {
  if (folder === '') {
    return withTemporaryFolder('bench', async (temporary) => {
      // PostgreSQL may run under another account.
      await chmod(temporary, 0o755)
      return withServerPair(temporary, name, use)
    })
  }
  const directory = resolve(folder, name)
  const [ours, theirs, mark] = [
    join(directory, 'kvorum'),
    join(directory, 'postgres'),
    join(directory, 'loaded'),
  ]
  const isLoaded = existsSync(mark)
  // An interrupted load starts again.
  if (!isLoaded) for (const path of [ours, theirs]) await rm(path, { recursive: true, force: true })
  await mkdir(directory, { recursive: true })
  const nodePort = await freePorts(1)
  const flags = { 'block-cache-bytes': CACHE_BYTES, 'postgres-port': nodePort, 'sql-timeout': '3600000ms' }
  return withCluster({ size: 1, flags, dataFolders: [ours] }, async (cluster) => {
    const postgres = await startPostgres(POSTGRES_SETTINGS, theirs)
    if (postgres === null) throw new Error('This benchmark requires PostgreSQL, which is not installed')
    const loadOnce: ServerPair['loadOnce'] = async (load) => {
      if (!isLoaded) {
        await load()
        postgres.sql('VACUUM ANALYZE; CHECKPOINT')
        await writeFile(mark, '')
      }
      await waitForCompaction(cluster)
    }
    try {
      return await use({ node: cluster.node(0), nodePort, postgres, loadOnce })
    } finally {
      postgres.stop()
    }
  })
}
