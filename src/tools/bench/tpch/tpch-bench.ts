/**
 * Analytical query benchmark (`npm run bench -- --tpch`), derived from TPC-H. Its figures are not TPC-H results and
 * cannot be compared with published ones. It checks that Kvorum and PostgreSQL give the same answers, times the queries
 * in interleaved runs, and measures the latency of GET while a large join runs. With several scales, it also shows how
 * time and memory grow.
 */

import assert from 'node:assert/strict'
import { getRequest } from '../../../testing/load/requests.ts'
import { respLoad } from '../../../testing/load/resp-load.ts'
import { geometricMean } from '../../../testing/processes/statistics.ts'
import { interleave } from '../interleave.ts'
import { type Print, printTable, withCommas } from '../markdown-table.ts'
import { answerDifference } from './answers.ts'
import { MIN_SCALE } from './data.ts'
import { tpchQueries } from './queries.ts'
import { type TpchServers, withTpchServers } from './servers.ts'

export interface TpchOptions {
  readonly scales: readonly number[]
  /** The numbers of the queries to run. The default is all of them, followed by the measurement of GET. */
  readonly queries: readonly number[] | undefined
  readonly rounds: number
  /** Where the loaded data is kept for later runs, or ''. */
  readonly folder: string
}

export interface TpchRow {
  readonly scale: number
  readonly query: number
  readonly kvorumMs: number
  readonly postgresMs: number
  /** The most memory that Kvorum charged to the query at one time. */
  readonly peakBytes: number
}

/** Reads every row of the largest tables, so that it builds large hash tables and probes them for long. */
const LARGE_JOIN = `SELECT c_mktsegment, o_orderpriority, sum(l_extendedprice) FROM customer, orders, lineitem
  WHERE c_custkey = o_custkey AND o_orderkey = l_orderkey GROUP BY c_mktsegment, o_orderpriority`

export async function tpchBench(options: TpchOptions, print: Print): Promise<TpchRow[]> {
  const { scales, queries, rounds, folder } = options
  const all: TpchRow[][] = []
  for (const scale of scales) {
    assert.ok(scale >= MIN_SCALE, `--scale requires numbers of at least ${MIN_SCALE}`)
    const texts = tpchQueries(scale)
    const numbers = queries ?? texts.map((_, at) => at + 1)
    assert.ok(
      numbers.every((query) => texts[query - 1] !== undefined),
      `--queries requires numbers from 1 to ${texts.length}`,
    )
    await withTpchServers(scale, folder, print, async (servers) => {
      const rows: TpchRow[] = []
      for (const query of numbers)
        rows.push({
          scale,
          query,
          ...(await measure(servers, `Q${query}`, texts[query - 1] as string, rounds)),
        })
      all.push(rows)
      printTimes(scale, rows, print)
      if (queries === undefined) await measureGet(servers, rounds, print)
    })
  }
  if (all.length > 1) printGrowth(all[0] ?? [], all.at(-1) ?? [], print)
  return all.flat()
}

async function measure(
  { kvorum, postgres }: TpchServers,
  name: string,
  text: string,
  rounds: number,
): Promise<Omit<TpchRow, 'scale' | 'query'>> {
  const ours = await kvorum(text).catch((error: Error) => assert.fail(`${name}: ${error.message}`))
  const difference = answerDifference(await postgres(text), ours)
  assert.ok(difference === '', `${name}: ${difference}`)
  const times = await interleave(rounds, [kvorum, postgres], async (run) => {
    const sinceMs = performance.now()
    await run(text)
    return { ms: performance.now() - sinceMs }
  })
  const [kvorumMs = 0, postgresMs = 0] = times.map(([, { ms }]) => ms)
  const plan = (await kvorum(`EXPLAIN ANALYZE ${text}`)).join('\n')
  const peak = /peak memory (\d+) bytes/.exec(plan) ?? assert.fail(`${name}: no peak memory in ${plan}`)
  return { kvorumMs, postgresMs, peakBytes: Number(peak[1]) }
}

/** One connection sends GET after GET until the join has run `rounds` times. */
async function measureGet({ kvorum, redisPort }: TpchServers, rounds: number, print: Print): Promise<void> {
  let isJoining = true
  const join = async (): Promise<void> => {
    for (let round = 0; round < rounds; round++) await kvorum(LARGE_JOIN)
    isJoining = false
  }
  const next = () => (isJoining ? getRequest('key') : null)
  const [{ operations, p50Ms, p99Ms, maxMs }] = await Promise.all([respLoad(redisPort, 1, { next }), join()])
  print(
    `GET during a large join: p50 ${p50Ms} ms, p99 ${p99Ms} ms, maximum ${maxMs} ms (${operations} requests)`,
  )
}

function printTimes(scale: number, rows: readonly TpchRow[], print: Print): void {
  const ratios = rows.map(({ kvorumMs, postgresMs }) => kvorumMs / postgresMs)
  printTable(
    ['Query', 'Kvorum, ms', 'PostgreSQL, ms', 'Kvorum ÷ PostgreSQL', 'Peak memory, KiB'],
    rows.map(({ query, kvorumMs, postgresMs, peakBytes }) => [
      `Q${query}`,
      kvorumMs.toFixed(1),
      postgresMs.toFixed(1),
      (kvorumMs / postgresMs).toFixed(2),
      withCommas(peakBytes / 1024),
    ]),
    print,
  )
  const mean = geometricMean(ratios)
  const summary = `geometric mean ${mean.toFixed(2)}, highest ${Math.max(...ratios).toFixed(2)}`
  print(`\nScale ${scale}: the answers are equal. Ratios: ${summary}`)
}

function printGrowth(small: readonly TpchRow[], large: readonly TpchRow[], print: Print): void {
  print(`\nGrowth from scale ${small[0]?.scale} to ${large[0]?.scale}, as factors:`)
  const growth = (at: number, field: keyof TpchRow): string =>
    ((large[at] as TpchRow)[field] / (small[at] as TpchRow)[field]).toFixed(1)
  printTable(
    ['Query', "Kvorum's time", "PostgreSQL's time", 'Peak memory'],
    small.map(({ query }, at) => [
      `Q${query}`,
      growth(at, 'kvorumMs'),
      growth(at, 'postgresMs'),
      growth(at, 'peakBytes'),
    ]),
    print,
  )
}
