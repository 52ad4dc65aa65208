/** The servers of the SQL benchmarks, one Kvorum node and one PostgreSQL node, and how a load is compared on them. */

import { httpRequest } from '../../testing/clients/http-client.ts'
import { type PostgresServer, startPostgres } from '../../testing/postgres/postgres-server.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { cpuUs, machineInfo } from '../../testing/processes/statistics.ts'
import { encodeJsonPost, httpLoad } from './http-load.ts'
import { interleave } from './interleave.ts'
import type { Print } from './markdown-table.ts'
import { runPgbench } from './pgbench.ts'

interface SqlStats {
  readonly perSecond: number
  /** Latency. For point statements it is the median for Kvorum and the mean for PostgreSQL. */
  readonly ms: number
}

export interface SqlRow extends SqlStats {
  readonly target: string
  readonly operation: string
  readonly connections: number
  /** The server's CPU time per statement, in microseconds. */
  readonly serverCpuUs: number
  readonly load1: number
}

export interface SqlWorkload {
  readonly operation: string
  readonly connections: number
  readonly count: number
  /** A statement whose parameter $1 is a primary key, or a query without parameters. */
  readonly text: string
  /** $1 is one of the first `keys` ids, or with 'new' the next unused id. */
  readonly keys?: number | 'new'
}

interface SqlServer {
  readonly name: string
  sql(text: string): unknown
  load(load: SqlWorkload): Promise<SqlStats>
  cpuUs(): number
}

export interface SqlServers {
  /** Runs a statement on each server. */
  sql(text: string): Promise<void>
  /** Inserts `rows` rows into a table on each server. `rowOf` returns the VALUES tuple of a row. */
  fill(table: string, rowOf: (n: number) => string): Promise<void>
  compare(load: SqlWorkload): Promise<void>
}

export interface SqlBenchOptions {
  readonly rounds: number
  /** The number of statements in one run at 64 connections. */
  readonly statements: number
  /** The number of rows in large tables. */
  readonly rows: number
  /** The size of Kvorum's block cache and of PostgreSQL's shared buffers, if not their defaults. */
  readonly cacheBytes?: number
}

/** Coprime to the numbers of rows, so that its multiples cover all of them. */
const STEP = 7_919
const ROWS_PER_INSERT = 2_500

/** Starts the servers, and returns the results of the comparisons that `use` makes. */
export function withSqlServers(
  { rounds, rows, cacheBytes }: SqlBenchOptions,
  print: Print,
  use: (servers: SqlServers) => Promise<void>,
): Promise<SqlRow[]> {
  const flags = cacheBytes === undefined ? {} : { 'block-cache-bytes': cacheBytes }
  return withCluster({ size: 1, flags }, async (cluster) => {
    const { options, pid } = await cluster.leader()
    const servers = [await kvorum(options.httpPort, pid)]
    const postgres = await startPostgres([
      'max_parallel_workers_per_gather=0',
      ...(cacheBytes ? [`shared_buffers=${Math.ceil(cacheBytes / 1024)}kB`] : []),
    ])
    const results: SqlRow[] = []
    const sql = async (text: string): Promise<void> => {
      for (const server of servers) await server.sql(text)
    }
    try {
      if (postgres === null) print('PostgreSQL is not installed: no comparison')
      else servers.push(postgresql(postgres))
      await use({
        sql,
        fill: async (table, rowOf) => {
          for (let from = 0; from < rows; from += ROWS_PER_INSERT) {
            const values = Array.from({ length: ROWS_PER_INSERT }, (_, i) => rowOf(from + i))
            await sql(`INSERT INTO ${table} VALUES ${values.join()}`)
          }
          postgres?.sql('VACUUM ANALYZE; CHECKPOINT')
        },
        compare: async (load) => {
          results.push(...(await compare(rounds, servers, load, print)))
        },
      })
      return results
    } finally {
      postgres?.stop()
    }
  })
}

async function compare(
  rounds: number,
  servers: SqlServer[],
  load: SqlWorkload,
  print: Print,
): Promise<SqlRow[]> {
  const results = await interleave(rounds, servers, async (server) => {
    const before = server.cpuUs()
    const stats = await server.load(load)
    return { ...stats, serverCpuUs: Math.round((server.cpuUs() - before) / load.count) }
  })
  const { operation, connections } = load
  return results.map(([{ name }, stats]) => {
    const label = `${name} ${operation} c=${connections}`.padEnd(40)
    print(`${label} ${String(stats.perSecond).padStart(8)}/s  ${stats.ms} ms, ${stats.serverCpuUs} µs CPU`)
    return { target: name, operation, connections, ...stats, load1: machineInfo().load1 }
  })
}

async function kvorum(port: number, pid: number): Promise<SqlServer> {
  const post = async (body: object): Promise<void> => {
    const { status, text } = await httpRequest(port, '/v1/api/sql', { method: 'POST', body })
    if (status !== 200) throw new Error(text)
  }
  await post({ sql: "CREATE NAMESPACE bench WITH (compatibility = 'postgresql')" })
  let [unused, sent] = [0, 0]
  return {
    name: 'kvorum',
    sql: (sql) => post({ sql, namespace_id: 'bench' }),
    load: async ({ text, keys, connections, count }) => {
      const request = (): Buffer => {
        const params = keys === undefined ? [] : [keys === 'new' ? unused++ : (sent++ * STEP) % keys]
        return encodeJsonPost('/v1/api/sql', { sql: text, params, namespace_id: 'bench' })
      }
      const { perSecond, p50Ms } = await httpLoad({ port, connections, requests: count, request })
      return { perSecond, ms: p50Ms }
    },
    cpuUs: () => cpuUs([pid]),
  }
}

function postgresql(server: PostgresServer): SqlServer {
  server.sql('CREATE SEQUENCE ids MINVALUE 0')
  return {
    name: `postgresql ${server.version}`,
    sql: server.sql,
    load: async ({ text, keys, connections, count }) => {
      const script =
        typeof keys === 'number'
          ? `\\set id random(0, ${keys - 1})\n${text.replace('$1', ':id')};`
          : `${text.replace('$1', "nextval('ids')")};`
      const args = ['-M', 'prepared', '-c', `${connections}`, '-t', `${Math.ceil(count / connections)}`]
      const { perSecond, meanMs } = await runPgbench({ ...server, user: 'postgres' }, args, script)
      return { perSecond, ms: meanMs }
    },
    cpuUs: server.cpuUs,
  }
}
