/**
 * Benchmark of GIN indexes (`npm run bench -- --search`): inserts and selective searches on one Kvorum node and on
 * PostgreSQL with `fastupdate` off, interleaved. Both must return the same rows.
 */

import assert from 'node:assert/strict'
import { SeededRandom } from '../../../lib/random.ts'
import { HOST } from '../../../testing/load/port-targets.ts'
import { WireClient } from '../../../testing/postgres/wire-client.ts'
import type { NodeProcess } from '../../../testing/processes/node-process.ts'
import { SqlHttp } from '../../../testing/sql/sql-http.ts'
import { interleave } from '../interleave.ts'
import { type Print, printTable } from '../markdown-table.ts'
import { withServerPair } from '../server-pair.ts'
import { SEARCH_TABLES, type SearchTable } from './corpus.ts'
import { indexSizes } from './index-sizes.ts'

export interface SearchBenchOptions {
  readonly rounds: number
  readonly rows: number
  /** Unless it is '', the data is kept there, and later runs only search. */
  readonly folder: string
}

/** A row of a printed table, by heading. */
type Result = Record<string, string>
type Clients = readonly [kvorum: WireClient, postgres: WireClient]

const ROWS_PER_INSERT = 100
const QUERIES = 200
/** V8 optimizes a path only after thousands of statements. */
const WARM_UP_MS = 1_000
const EXPLAINED_QUERIES = 20

export function searchBench({ rounds, rows, folder }: SearchBenchOptions, print: Print): Promise<object[]> {
  return withServerPair(folder, `search-${rows}`, async ({ node, nodePort, postgres, loadOnce }) => {
    const open = (port: number, user: string): Promise<WireClient> =>
      WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
    const clients: Clients = [await open(nodePort, 'root'), await open(postgres.port, 'postgres')]
    let loads: Result[] = []
    const searches: Result[] = []
    try {
      await loadOnce(async () => {
        await onBoth(clients, 'CREATE EXTENSION pg_trgm')
        for (const table of SEARCH_TABLES) loads.push(await load(clients, table, rows))
        await flush(node)
      })
      loads = await withSizes(loads, node, clients[1])
      await rowsOf(clients[0], 'ANALYZE')
      const kinds = SEARCH_TABLES.flatMap(queriesOf)
      // All kinds share most of their code, so the first must not be measured while that is still being compiled.
      for (const { queries } of kinds)
        for (const client of clients)
          for (let ms = 0; ms < WARM_UP_MS;) ms += await elapsedMs(client, queries)
      for (const { title, queries } of kinds)
        searches.push({ Search: title, ...(await search(clients, queries, rounds)) })
    } finally {
      for (const client of clients) client.close()
    }
    for (const results of [loads, searches])
      if (results[0] !== undefined) printTable(Object.keys(results[0]), results.map(Object.values), print)
    return [...loads, ...searches]
  })
}

function queriesOf({ name, document, searches }: SearchTable): { title: string; queries: string[] }[] {
  return Object.entries(searches).map(([title, condition]) => {
    const [stored, random] = [new SeededRandom(1), new SeededRandom(2)]
    const query = (): string => `SELECT id FROM ${name} WHERE ${condition(random, document(stored))}`
    return { title, queries: Array.from({ length: QUERIES }, query) }
  })
}

async function rowsOf(client: WireClient, text: string): Promise<string[]> {
  const answer = await client.query(text)
  if ('error' in answer) assert.fail(`${answer.error.M}: ${text.slice(0, 200)}`)
  return answer.rows.map(String)
}

function onBoth(clients: Clients, text: string): Promise<string[][]> {
  return Promise.all(clients.map((client) => rowsOf(client, text)))
}

async function elapsedMs(client: WireClient, texts: readonly string[]): Promise<number> {
  const beganMs = performance.now()
  for (const text of texts) await rowsOf(client, text)
  return performance.now() - beganMs
}

async function flush(node: NodeProcess): Promise<void> {
  const http = new SqlHttp(node.options.httpPort)
  const answer = await http.ask('CLUSTER SNAPSHOT', 'default').finally(() => http.close())
  if (answer.kind === 'error') assert.fail(answer.message)
}

/** Adds each index's size to the results of its load. */
async function withSizes(
  loads: readonly Result[],
  node: NodeProcess,
  postgres: WireClient,
): Promise<Result[]> {
  const sizes = indexSizes(node.options.data)
  assert.equal(sizes.length, SEARCH_TABLES.length)
  const results: Result[] = []
  for (const [at, { name, operatorClass }] of SEARCH_TABLES.entries()) {
    const [theirBytes] = await rowsOf(postgres, `SELECT pg_relation_size('${name}_gin')`)
    results.push({
      Index: `\`${operatorClass}\``,
      ...loads[at],
      'Size, MB': (Number(sizes[at]) / 1e6).toFixed(1),
      'PostgreSQL, MB': (Number(theirBytes) / 1e6).toFixed(1),
    })
  }
  return results
}

async function load(clients: Clients, table: SearchTable, rows: number): Promise<Result> {
  const { name, columns, operatorClass, document } = table
  const [kvorum, postgres] = clients
  const random = new SeededRandom(1)
  await onBoth(clients, `CREATE TABLE ${name} (id bigint PRIMARY KEY, ${columns})`)
  await onBoth(
    clients,
    `CREATE INDEX ${name}_gin ON ${name} USING gin (value ${operatorClass}) WITH (fastupdate = off)`,
  )
  let [ourMs, theirMs] = [0, 0]
  for (let from = 0; from < rows; from += ROWS_PER_INSERT) {
    const values = Array.from({ length: ROWS_PER_INSERT }, (_, i) => `(${from + i}, '${document(random)}')`)
    const insert = [`INSERT INTO ${name} (id, ${columns.split(' ')[0]}) VALUES ${values}`]
    ourMs += await elapsedMs(kvorum, insert)
    theirMs += await elapsedMs(postgres, insert)
  }
  return {
    'Rows/s': ((1_000 * rows) / ourMs).toFixed(0),
    'PostgreSQL, rows/s': ((1_000 * rows) / theirMs).toFixed(0),
    Ratio: (theirMs / ourMs).toFixed(2),
  }
}

/** Returns the means of one query. */
async function search(clients: Clients, queries: readonly string[], rounds: number): Promise<Result> {
  let [matches, entries] = [0, 0]
  for (const query of queries) {
    const [ours = [], theirs = []] = await onBoth(clients, query)
    assert.deepEqual(ours.sort(), theirs.sort(), query)
    matches += ours.length / queries.length
  }
  for (const query of queries.slice(0, EXPLAINED_QUERIES)) {
    const plan = await rowsOf(clients[0], `EXPLAIN ANALYZE ${query}`)
    entries += Number(/index entries: (\d+)/.exec(plan.join())?.[1]) / EXPLAINED_QUERIES
  }
  const times = await interleave(rounds, clients, async (client) => ({
    ms: await elapsedMs(client, queries),
  }))
  const [ourMs = 0, theirMs = 0] = times.map(([, { ms }]) => ms / queries.length)
  return {
    Rows: matches.toFixed(0),
    'Entries read': entries.toFixed(0),
    ms: ourMs.toFixed(2),
    'PostgreSQL, ms': theirMs.toFixed(2),
    Ratio: (ourMs / theirMs).toFixed(1),
  }
}
