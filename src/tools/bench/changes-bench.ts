/**
 * Benchmark of large commits (`npm run bench -- --changes`), on three nodes. It fails unless their cost is in
 * proportion to their rows, and they cause no election (O16).
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { ask, type PortTarget, untilIdle, withKvorum } from '../../testing/load/port-targets.ts'
import { termOf } from '../../testing/processes/stable-leader.ts'
import { SqlHttp } from '../../testing/sql/sql-http.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

/** Too many for a copy. */
const TABLE_ROWS = 101_000
const SIZES = [4_000, 10_000]
/** Of the CPU time of the second size to that of the first. */
const HIGHEST_RATIO = 3

const insert = (first: number, rows: number, bytes = 100): string =>
  `INSERT INTO events SELECT n, abs(n) % 100, n, repeat('x', ${bytes})
    FROM generate_series(${first}, ${first + rows - 1}) n`

const SETUP = [
  'CREATE TABLE tenants (id int PRIMARY KEY)',
  'INSERT INTO tenants SELECT generate_series(0, 99)',
  'CREATE TABLE events (id int PRIMARY KEY, tenant int REFERENCES tenants, subject int, payload text)',
  'CREATE INDEX ON events (subject)',
  insert(-TABLE_ROWS, TABLE_ROWS),
]

const VERBS = ['INSERT', 'UPDATE', 'DELETE'] as const
type CpuMs = Record<(typeof VERBS)[number], number>

export function changesBench(rounds: number, print: Print): Promise<object[]> {
  return withKvorum(3, async (target, cluster) => {
    await ask(target, ...SETUP)
    await untilIdle(target)
    const term = await termOf(cluster)
    let first = 0
    const measured = await interleave(rounds, SIZES, async (rows) => {
      // Otherwise one statement in each round would pay for flushing the rows of all the others.
      await Promise.all(cluster.nodes.map(({ options }) => flush(options.httpPort)))
      await untilIdle(target)
      first += limits.sqlCommitRows
      return measure(target, first, rows)
    })
    // These rows and their index entries also reach the limit on bytes.
    const largest = await measure(target, first + limits.sqlCommitRows, limits.sqlCommitRows, 700)
    const results = [
      ...measured.map(([rows, cpuMs]) => ({ rows: withCommas(rows), ...cpuMs })),
      { rows: `${withCommas(limits.sqlCommitRows)} of 700 bytes`, ...largest },
    ]
    printTable(
      ['Rows', ...VERBS.map((verb) => `${verb}, CPU ms`)],
      results.map((each) => [each.rows, ...VERBS.map((verb) => withCommas(each[verb]))]),
      print,
    )
    const [small, large] = [must(results[0], 'result'), must(results[1], 'result')]
    const ratios = VERBS.map((verb) => large[verb] / small[verb])
    const elections = (await termOf(cluster)) - term
    print(`${large.rows} ÷ ${small.rows} rows: ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}`)
    print(
      `Elections: ${elections}. Peak memory of a node: ${Math.round((target.peakBytes?.() ?? 0) / 2 ** 20)} MiB`,
    )
    assert.ok(elections === 0 && Math.max(...ratios) <= HIGHEST_RATIO)
    return results
  })
}

async function flush(httpPort: number): Promise<void> {
  const http = new SqlHttp(httpPort)
  const answer = await http.ask('CLUSTER SNAPSHOT', 'default').finally(() => http.close())
  if (answer.kind === 'error') assert.fail(answer.message)
}

/** The CPU time of all nodes for each statement, from BEGIN until they are idle after its COMMIT. */
async function measure(target: PortTarget, first: number, rows: number, bytes?: number): Promise<CpuMs> {
  const commit = async (statement: string): Promise<number> => {
    const beforeUs = target.cpuUs()
    await ask(target, 'BEGIN', statement, 'COMMIT')
    await untilIdle(target)
    return Math.round((target.cpuUs() - beforeUs) / 1_000)
  }
  return {
    INSERT: await commit(insert(first, rows, bytes)),
    UPDATE: await commit(`UPDATE events SET subject = subject + 1 WHERE id >= ${first}`),
    DELETE: await commit(`DELETE FROM events WHERE id >= ${first}`),
  }
}
