/**
 * Benchmark of vector indexes (`npm run bench -- --embeddings FILE`): the ten nearest by cosine, on one node with
 * 512 MiB, and with pgvector's IVFFlat and HNSW, each tuned to Kvorum's recall. FILE is a NumPy array of real
 * embeddings in single precision. POSTGRES_BIN names the programs of a PostgreSQL that has pgvector.
 */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { dot } from '../../sql/functions/embeddings.ts'
import { vectorText } from '../../sql/types/postgres/vector.ts'
import {
  HOST,
  type PortTarget,
  untilIdle,
  withKvorum,
  withPostgresTarget,
} from '../../testing/load/port-targets.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable } from './markdown-table.ts'

export interface VectorIndexBenchOptions {
  /** The path of the file. */
  readonly embeddings: string
  readonly rounds: number
  readonly rows: number
}

const [QUERIES, NEIGHBORS, INSERTED_ROWS, SMALL_ROWS] = [200, 10, 1_000, 20_000]
/** A filter keeps one in this many rows. Slow searches get fewer queries. */
const FILTERS = [
  { filter: 1, count: QUERIES },
  { filter: 10, count: QUERIES / 2 },
  { filter: 100, count: QUERIES / 4 },
]
/** The peer's table fits into its cache, and its graph into the memory of a build. */
const POSTGRES_SETTINGS = [
  'shared_buffers=1GB',
  'maintenance_work_mem=1GB',
  'hnsw.iterative_scan=strict_order',
  'ivfflat.iterative_scan=relaxed_order',
]

/** A table with an index, and a connection to its server. */
class Indexed {
  readonly name: string
  readonly target: PortTarget
  readonly client: WireClient
  readonly #table: string
  readonly #method: 'hnsw' | 'ivfflat'
  #rows = 0

  constructor(name: string, method: 'hnsw' | 'ivfflat', target: PortTarget, client: WireClient) {
    this.name = name
    this.target = target
    this.client = client
    this.#table = `items_${name.replace(/\W/g, '')}`
    this.#method = method
  }

  async ask(text: string): Promise<string[]> {
    const answer = await this.client.query(text)
    assert.ok('rows' in answer, JSON.stringify(answer))
    return answer.rows.flat() as string[]
  }

  async load(vectors: readonly Float32Array[]): Promise<void> {
    await this.ask('CREATE EXTENSION IF NOT EXISTS vector')
    await this.ask(
      `CREATE TABLE ${this.#table} (id bigint PRIMARY KEY, tag int, embedding vector(${vectors[0]?.length}))`,
    )
    await this.insert(vectors.map(vectorText), 100)
    await this.ask(`ANALYZE ${this.#table}`)
    await untilIdle(this.target)
  }

  /** Returns the rows per second. */
  async insert(texts: readonly string[], batch: number): Promise<number> {
    const beganMs = performance.now()
    for (let at = 0; at < texts.length; at += batch) {
      const values = texts
        .slice(at, at + batch)
        .map((text) => `(${this.#rows}, ${this.#rows++ % 100}, '${text}')`)
      await this.ask(`INSERT INTO ${this.#table} VALUES ${values.join()}`)
    }
    return (1_000 * texts.length) / (performance.now() - beganMs)
  }

  /** Kvorum builds in the background, so this polls until a search uses the index, and notes its longest wait. */
  async build(query: string): Promise<{ seconds: number; megabytes: number; stallMs: number }> {
    const options = this.#method === 'ivfflat' ? `WITH (lists = ${Math.round(Math.sqrt(this.#rows))})` : ''
    const [index, beganMs] = [`${this.#table}_index`, performance.now()]
    await this.ask(
      `CREATE INDEX ${index} ON ${this.#table} USING ${this.#method} (embedding vector_cosine_ops) ${options}`,
    )
    let stallMs = 0
    for (let plan = ''; !plan.includes(index.toLowerCase()); await sleep(20)) {
      const askedMs = performance.now()
      plan = (await this.ask(`EXPLAIN ${this.searchText(query, 1)}`)).join()
      stallMs = Math.max(stallMs, performance.now() - askedMs)
    }
    const seconds = (performance.now() - beganMs) / 1_000
    await untilIdle(this.target)
    return {
      seconds,
      stallMs,
      megabytes: Number(await this.ask(`SELECT pg_relation_size('${index}')`)) / 1e6,
    }
  }

  searchText(query: string, filter: number): string {
    const where = filter === 1 ? '' : `WHERE tag < ${100 / filter}`
    return `SELECT id FROM ${this.#table} ${where} ORDER BY embedding <=> '${query}' LIMIT ${NEIGHBORS}`
  }

  async search({ queries, nearest, filter }: Searches): Promise<{ ms: number; recall: number }> {
    const beganMs = performance.now()
    let found = 0
    for (const [at, query] of queries.entries())
      found += (await this.ask(this.searchText(query, filter))).filter((id) =>
        nearest[at]?.includes(Number(id)),
      ).length
    return { ms: (performance.now() - beganMs) / queries.length, recall: found / NEIGHBORS / queries.length }
  }

  /** Finds about the lowest value of pgvector's setting that reaches the recall. */
  async tune(searches: Searches, recall: number): Promise<string> {
    const name = this.#method === 'hnsw' ? 'hnsw.ef_search' : 'ivfflat.probes'
    let [low, high] = [1, this.#method === 'hnsw' ? 1_000 : Math.round(Math.sqrt(this.#rows) / 2)]
    while (high > 1.1 * low + 1) {
      const middle = Math.round(Math.sqrt(low * high))
      await this.ask(`SET ${name} = ${middle}`)
      if ((await this.search(searches)).recall >= recall) high = middle
      else low = middle
    }
    await this.ask(`SET ${name} = ${high}`)
    return `${name} = ${high}`
  }
}

type Row = Record<string, string | number>

interface Searches {
  readonly queries: readonly string[]
  readonly filter: number
  /** The ids that each query should find. */
  readonly nearest: readonly (readonly number[])[]
}

export function vectorIndexBench(options: VectorIndexBenchOptions, print: Print): Promise<object[]> {
  return withPostgresTarget(
    (peer) => withKvorum(1, (kvorum) => compare(options, kvorum, peer, print), { memory: '512mb' }),
    POSTGRES_SETTINGS,
  )
}

async function compare(
  { embeddings, rounds, rows }: VectorIndexBenchOptions,
  kvorum: PortTarget,
  peer: PortTarget,
  print: Print,
): Promise<object[]> {
  const vectors = readEmbeddings(embeddings)
  const [asked, added] = [vectors.splice(-QUERIES), vectors.splice(-INSERTED_ROWS).map(vectorText)]
  const queries = asked.map(vectorText)
  const open = async (name: string, method: 'hnsw' | 'ivfflat', target: PortTarget): Promise<Indexed> =>
    new Indexed(
      name,
      method,
      target,
      await WireClient.open({ host: HOST, port: target.port }, { user: target.user, database: 'postgres' }),
    )
  const [small, own] = [await open('Kvorum, small', 'hnsw', kvorum), await open('Kvorum', 'hnsw', kvorum)]
  const peers = [await open('IVFFlat', 'ivfflat', peer), await open('HNSW', 'hnsw', peer)]
  const all = [small, own, ...peers]
  const vectorsOf = (each: Indexed): Float32Array[] => vectors.slice(0, each === small ? SMALL_ROWS : rows)
  const [builds, searches, inserts]: [Row[], Row[], Row[]] = [[], [], []]
  for (const each of all) {
    await each.load(vectorsOf(each))
    builds.push({ index: each.name, ...(await each.build(queries[0] as string)) })
  }
  printRows(builds, print)
  for (const { filter, count } of FILTERS) {
    const searchesOf = (each: Indexed): Searches => ({
      queries: queries.slice(0, count),
      filter,
      nearest: asked.slice(0, count).map((query) => nearestOf(query, vectorsOf(each), filter)),
    })
    const [few, many] = [searchesOf(small), searchesOf(own)]
    const { recall } = await own.search(many)
    const settings = new Map<Indexed, string>()
    for (const each of peers) settings.set(each, await each.tune(many, recall))
    for (const [each, stats] of await interleave(rounds, all, (one) =>
      one.search(one === small ? few : many),
    ))
      searches.push({
        filter: `1 in ${filter}`,
        index: each.name,
        setting: settings.get(each) ?? '',
        ...stats,
      })
    printRows(searches.slice(-all.length), print)
  }
  for (const batch of [1, 100]) {
    const insert = async (one: Indexed): Promise<{ perSecond: number }> => ({
      perSecond: await one.insert(added, batch),
    })
    for (const [{ name }, stats] of await interleave(rounds, [own, ...peers], insert))
      inserts.push({ batch, index: name, ...stats })
  }
  for (const { client } of all) client.close()
  printRows(inserts, print)
  print(`Kvorum's peak memory: ${((kvorum.peakBytes?.() ?? 0) / 2 ** 20).toFixed(0)} MiB`)
  return [...builds, ...searches, ...inserts]
}

function printRows(rows: readonly Row[], print: Print): void {
  const cellOf = (value: string | number): string =>
    typeof value === 'string' ? value : `${Number(value.toPrecision(3))}`
  printTable(
    Object.keys(rows[0] ?? {}),
    rows.map((row) => Object.values(row).map(cellOf)),
    print,
  )
}

/** Returns the rows that are not zero, with the length 1 and in random order. */
function readEmbeddings(file: string): Float32Array[] {
  const bytes = readFileSync(file)
  const start = 10 + bytes.readUInt16LE(8)
  const header = /'<f4'.*False.*\(\d+, (\d+)\)/.exec(bytes.toString('latin1', 10, start))
  const width = Number(must(header, 'header of a two-dimensional NumPy array of float32')[1])
  const numbers = new Float32Array(bytes.buffer, bytes.byteOffset + start, (bytes.length - start) / 4)
  const random = new SeededRandom(1)
  return Array.from({ length: numbers.length / width }, (_none, at) =>
    numbers.subarray(at * width, (at + 1) * width),
  )
    .map((vector) => ({ vector, length: Math.sqrt(dot(vector, vector)), place: random.float() }))
    .filter(({ length }) => length > 0)
    .sort((a, b) => a.place - b.place)
    .map(({ vector, length }) => vector.map((each) => each / length))
}

function nearestOf(query: Float32Array, vectors: readonly Float32Array[], filter: number): number[] {
  const cosines = Float64Array.from(vectors, (vector, id) =>
    id % 100 < 100 / filter ? dot(query, vector) : -2,
  )
  const least = cosines.toSorted().at(-NEIGHBORS) as number
  return [...cosines.keys()].filter((id) => (cosines[id] as number) >= least)
}
