/**
 * Benchmark of exact vector search (`npm run bench -- --vectors`): the ten nearest of 100,000 vectors with 384
 * dimensions, through the PostgreSQL port. One Kvorum node and pgvector without an index are interleaved, first with
 * default settings, and then with caches that hold the table and without PostgreSQL's parallel workers. Both must
 * return the same rows. POSTGRES_BIN names the programs of a PostgreSQL that has pgvector.
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { HOST, type PortTarget, untilIdle, withKvorum } from '../../testing/load/port-targets.ts'
import { startPostgres } from '../../testing/postgres/postgres-server.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable } from './markdown-table.ts'

export interface VectorBenchOptions {
  readonly rounds: number
  readonly rows: number
}

interface Server extends Pick<PortTarget, 'name' | 'cpuUs'> {
  readonly client: WireClient
}

const DIMENSIONS = 384
const ROWS_PER_INSERT = 100
const QUERIES = 5
const OPERATORS = ['<->', '<=>', '<#>']
const LARGE_CACHE_MB = 512

export async function vectorBench(options: VectorBenchOptions, print: Print): Promise<object[]> {
  const results = [...(await compare(options, null)), ...(await compare(options, LARGE_CACHE_MB))]
  printTable(
    ['Settings', 'Operator', 'Server', 'ms', 'CPU ms'],
    results.map(({ settings, operator, target, ms, cpuMs }) => [
      settings,
      `\`${operator}\``,
      target,
      ms.toFixed(0),
      cpuMs.toFixed(0),
    ]),
    print,
  )
  return results
}

interface VectorResult {
  readonly settings: string
  readonly operator: string
  readonly target: string
  readonly ms: number
  readonly cpuMs: number
}

async function compare(
  { rounds, rows }: VectorBenchOptions,
  cacheMb: number | null,
): Promise<VectorResult[]> {
  const postgres = must(
    await startPostgres(
      cacheMb === null ? [] : [`shared_buffers=${cacheMb}MB`, 'max_parallel_workers_per_gather=0'],
    ),
    'PostgreSQL installation',
  )
  const run = async (kvorum: PortTarget): Promise<VectorResult[]> => {
    const peer = {
      name: `pgvector, PostgreSQL ${postgres.version}`,
      port: postgres.port,
      user: 'postgres',
      cpuUs: postgres.cpuUs,
    }
    const servers = await Promise.all([peer, kvorum].map(connect))
    const random = new SeededRandom(1)
    await load(servers, rows, random)
    postgres.sql('VACUUM ANALYZE; CHECKPOINT')
    await untilIdle(kvorum)
    const results: VectorResult[] = []
    for (const operator of OPERATORS) {
      const queries = Array.from(
        { length: QUERIES },
        () => `SELECT id FROM items ORDER BY embedding ${operator} ${randomVector(random)} LIMIT 10`,
      )
      const answers = new Map<string, unknown>()
      for (const [{ name }, stats] of await interleave(rounds, servers, (server) =>
        measure(server, queries, answers),
      ))
        results.push({
          settings: cacheMb === null ? 'default' : `${cacheMb} MB, no workers`,
          operator,
          target: name,
          ...stats,
        })
    }
    for (const { client } of servers) client.close()
    return results
  }
  return withKvorum(1, run, cacheMb === null ? {} : { 'block-cache-bytes': `${cacheMb}mb` }).finally(
    postgres.stop,
  )
}

async function connect({ name, port, user, cpuUs }: Omit<PortTarget, 'peakBytes'>): Promise<Server> {
  return { name, cpuUs, client: await WireClient.open({ host: HOST, port }, { user, database: 'postgres' }) }
}

async function rowsOf({ client }: Server, text: string): Promise<unknown> {
  const answer = await client.query(text)
  assert.ok('rows' in answer, JSON.stringify(answer))
  return answer.rows
}

function randomVector(random: SeededRandom): string {
  return `'[${Array.from({ length: DIMENSIONS }, () => `${random.below(20_001) - 10_000}e-4`).join()}]'`
}

async function load(servers: readonly Server[], rows: number, random: SeededRandom): Promise<void> {
  const onAll = (text: string): Promise<unknown> => Promise.all(servers.map((server) => rowsOf(server, text)))
  await onAll('CREATE EXTENSION vector')
  await onAll(`CREATE TABLE items (id bigint PRIMARY KEY, embedding vector(${DIMENSIONS}))`)
  for (let from = 0; from < rows; from += ROWS_PER_INSERT) {
    const values = Array.from({ length: ROWS_PER_INSERT }, (_, i) => `(${from + i}, ${randomVector(random)})`)
    await onAll(`INSERT INTO items VALUES ${values.join()}`)
  }
}

/** Returns the means of one query. `answers` has the rows that each query returned first. */
async function measure(
  server: Server,
  queries: readonly string[],
  answers: Map<string, unknown>,
): Promise<Pick<VectorResult, 'ms' | 'cpuMs'>> {
  const [beganUs, beganMs] = [server.cpuUs(), performance.now()]
  for (const query of queries) {
    const rows = await rowsOf(server, query)
    assert.deepEqual(rows, answers.get(query) ?? rows)
    answers.set(query, rows)
  }
  const ms = (performance.now() - beganMs) / queries.length
  return { ms, cpuMs: (server.cpuUs() - beganUs) / 1_000 / queries.length }
}
