/**
 * The servers of the TPC-H benchmark: one Kvorum node and one PostgreSQL node with the same data, the same size of
 * cache, and the same memory for a query.
 */

import { existsSync } from 'node:fs'
import { chmod, mkdir, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { limits } from '../../../protocol/limits.ts'
import { withCluster } from '../../processes/cluster.ts'
import { withTemporaryFolder } from '../../processes/temporary-folder.ts'
import { plainCell } from '../../sql/result-comparison.ts'
import { SqlHttp } from '../../sql/sql-http.ts'
import { waitForCompaction } from '../loading.ts'
import type { Print } from '../markdown-table.ts'
import { startPostgres } from '../postgres.ts'
import type { TextRows } from './answers.ts'
import { loadStatements } from './data.ts'

/** Holds all tables and indexes at scale 0.1. */
const CACHE_BYTES = 512 * 1024 * 1024

const POSTGRES_SETTINGS = [
  `shared_buffers=${CACHE_BYTES / 1024}kB`,
  `work_mem=${limits.queryBytes / 1024}kB`,
  'max_parallel_workers_per_gather=0',
  // At these sizes, compiling a query takes PostgreSQL longer than it saves.
  'jit=off',
]

export interface TpchServers {
  kvorum(text: string): Promise<TextRows>
  postgres(text: string): Promise<TextRows>
  readonly redisPort: number
}

/** Runs `use` on loaded servers. Unless `folder` is '', the data is kept there, and loaded only the first time. */
export function withTpchServers<T>(
  scale: number,
  folder: string,
  print: Print,
  use: (servers: TpchServers) => Promise<T>,
): Promise<T> {
  if (folder !== '') return withServersIn(resolve(folder, `tpch-${scale}`), scale, print, use)
  return withTemporaryFolder('tpch', async (temporary) => {
    // PostgreSQL may run under another account.
    await chmod(temporary, 0o755)
    return withTpchServers(scale, temporary, print, use)
  })
}

async function withServersIn<T>(
  directory: string,
  scale: number,
  print: Print,
  use: (servers: TpchServers) => Promise<T>,
): Promise<T> {
  const [ours, theirs, mark] = [
    join(directory, 'kvorum'),
    join(directory, 'postgres'),
    join(directory, 'loaded'),
  ]
  const isLoaded = existsSync(mark)
  // An interrupted load starts again.
  if (!isLoaded) for (const path of [ours, theirs]) await rm(path, { recursive: true, force: true })
  await mkdir(directory, { recursive: true })
  const flags = { 'block-cache-bytes': CACHE_BYTES }
  return withCluster({ size: 1, flags, dataFolders: [ours] }, async (cluster) => {
    const { httpPort, redisPort } = cluster.node(0).options
    const postgres = await startPostgres(POSTGRES_SETTINGS, theirs)
    if (postgres === null) throw new Error('This benchmark requires PostgreSQL, which is not installed')
    const [http, session] = [new SqlHttp(httpPort), postgres.connect()]
    const kvorum = async (text: string): Promise<TextRows> => {
      const answer = await http.ask(text, 'default')
      if (answer.kind === 'error') throw new Error(answer.message)
      const { rows, types } = answer
      return rows.map((row) => row.map((cell, at) => (cell === null ? null : plainCell(cell, types[at]))))
    }
    try {
      if (!isLoaded) {
        print(`Loading scale ${scale}`)
        for (const text of loadStatements(scale)) await Promise.all([kvorum(text), session.rows(text)])
        await session.rows('VACUUM ANALYZE; CHECKPOINT')
        await writeFile(mark, '')
      }
      await waitForCompaction(cluster)
      return await use({ kvorum, postgres: session.rows, redisPort })
    } finally {
      http.close()
      session.close()
      postgres.stop()
    }
  })
}
