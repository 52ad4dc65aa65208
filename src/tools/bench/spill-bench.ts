/**
 * Spilling benchmark (`npm run bench -- --spill`): a sort, a grouping and a join of more data than the node has memory,
 * and of a tenth of that. It checks the answers, and measures the node's memory and the latency of GET meanwhile.
 */

import assert from 'node:assert/strict'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { parseMetrics } from '../../testing/clients/metrics-text.ts'
import { getRequest } from '../../testing/load/requests.ts'
import { respLoad } from '../../testing/load/resp-load.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { cpuUs, memoryBytes } from '../../testing/processes/statistics.ts'
import { SqlHttp } from '../../testing/sql/sql-http.ts'
import { waitForCompaction } from './loading.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const MiB = 1024 * 1024
const ROW_BYTES = 500
const BODY_LENGTH = 15 * 32
const ROWS_PER_INSERT = 2_000
/** A prime, so that `shuffled` is a permutation of the ids. */
const STRIDE = 1_000_003

/** Each query must keep every body, and returns their total length only if its rows are right. */
const QUERIES: Readonly<Record<string, (table: string, rows: number) => string>> = {
  Sort: (table) => `SELECT sum(length(body)) FROM
    (SELECT body, shuffled, row_number() OVER (ORDER BY shuffled) AS n FROM ${table}) s WHERE n = shuffled + 1`,
  Grouping: (table) => `SELECT sum(n * length(body)) FROM
    (SELECT body, count(*) AS n FROM ${table} GROUP BY body) s WHERE n = 1`,
  Join: (table, rows) => `SELECT sum(length(greatest(a.body, b.body)))
    FROM ${table} a JOIN ${table} b ON a.shuffled = ${rows - 1} - b.shuffled`,
}

export async function spillBench(megabytes: number, print: Print): Promise<string[][]> {
  const tenth = ROWS_PER_INSERT * Math.ceil((megabytes * 1e6) / 10 / ROW_BYTES / ROWS_PER_INSERT)
  const tables = Object.entries({ tenth, whole: 10 * tenth })
  return withCluster({ size: 1, flags: { memory: '512mb', 'sql-timeout': '3600000ms' } }, async (cluster) => {
    const node = cluster.node(0)
    print(`Loading ${withCommas(11 * tenth)} rows`)
    for (const [table, rows] of tables) await load(node, table, rows)
    await waitForCompaction(cluster)
    // The peak memory must not be that of the load.
    await node.kill()
    await node.restart()
    const lines: string[][] = []
    for (const [name, textOf] of Object.entries(QUERIES)) {
      let tenthSeconds = 0
      for (const [table, rows] of tables) {
        const { seconds, cells } = await measure(node, textOf(table, rows), rows * BODY_LENGTH)
        tenthSeconds ||= seconds
        lines.push([
          name,
          withCommas((rows * ROW_BYTES) / 1e6),
          seconds.toFixed(1),
          (seconds / tenthSeconds).toFixed(1),
          ...cells,
        ])
      }
    }
    printTable(
      [
        'Query',
        'MB',
        'Time, s',
        '÷ tenth',
        'CPU, s',
        'Spilled, MiB',
        'Peak RSS so far, MiB',
        'GET p99, ms',
        'GET max, ms',
      ],
      lines,
      print,
    )
    return lines
  })
}

async function run(node: NodeProcess, text: string): Promise<unknown> {
  const http = new SqlHttp(node.options.httpPort)
  const answer = await http.ask(text, 'default').finally(() => http.close())
  return answer.kind === 'error' ? assert.fail(answer.message) : answer.rows[0]?.[0]
}

async function load(node: NodeProcess, table: string, rows: number): Promise<void> {
  await run(node, `CREATE TABLE ${table} (id BIGINT PRIMARY KEY, shuffled BIGINT, body TEXT)`)
  const columns = `g, g::BIGINT * ${STRIDE} % ${rows}, repeat(md5(g::TEXT), ${BODY_LENGTH / 32})`
  for (let id = 0; id < rows; id += ROWS_PER_INSERT)
    await run(
      node,
      `INSERT INTO ${table} SELECT ${columns} FROM generate_series(${id}, ${id + ROWS_PER_INSERT - 1}) g`,
    )
}

async function spilledBytes({ options }: NodeProcess): Promise<number> {
  const { text } = await httpRequest(options.httpPort, '/metrics', { host: options.host })
  return parseMetrics(text).samples.get('kvorum_sql_spilled_bytes_total') ?? 0
}

/** One connection sends GET after GET while the query runs. */
async function measure(
  node: NodeProcess,
  text: string,
  expected: number,
): Promise<{ readonly seconds: number; readonly cells: readonly string[] }> {
  const [spilledBefore, cpuBefore, sinceMs] = [await spilledBytes(node), cpuUs([node.pid]), performance.now()]
  let isRunning = true
  const [{ p99Ms, maxMs }, answer] = await Promise.all([
    respLoad(node.options.redisPort, 1, { next: () => (isRunning ? getRequest('key') : null) }),
    run(node, text).finally(() => {
      isRunning = false
    }),
  ])
  assert.equal(Number(answer), expected, text)
  return {
    seconds: (performance.now() - sinceMs) / 1_000,
    cells: [
      ((cpuUs([node.pid]) - cpuBefore) / 1e6).toFixed(1),
      withCommas(((await spilledBytes(node)) - spilledBefore) / MiB),
      withCommas(memoryBytes(node.pid, 'VmHWM') / MiB),
      `${p99Ms}`,
      `${maxMs}`,
    ],
  }
}
