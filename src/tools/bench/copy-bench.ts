/**
 * Benchmark of COPY (`npm run bench -- --copy`): psql loads a file of rows like pgbench's accounts into a table with a
 * primary key, and writes them out again. PostgreSQL, one Kvorum node and the leader of three are interleaved. A second
 * connection polls pg_stat_progress_copy, which must show rising row counts.
 */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { HOST, type PortTarget, untilIdle, withPortTargets } from '../../testing/load/port-targets.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

export interface CopyBenchOptions {
  readonly rounds: number
  readonly rows: number
}

interface CopyStats {
  readonly perSecond: number
  /** The CPU time of all servers for each row. */
  readonly serverCpuNs: number
  /** How many different row counts pg_stat_progress_copy showed. */
  readonly progressReports: number
}

const TABLE = 'CREATE TABLE accounts (aid integer PRIMARY KEY, bid integer, abalance integer, name text)'
const ROWS_PER_WRITE = 100_000
const POLL_MS = 200

export function copyBench({ rounds, rows }: CopyBenchOptions, print: Print): Promise<object[]> {
  return withTemporaryFolder('copy', (folder) =>
    withPortTargets(async (targets) => {
      const file = join(folder, 'accounts')
      writeRows(file, rows)
      const operations = {
        'COPY FROM': async (target: PortTarget) => {
          await psql(target, 'DROP TABLE IF EXISTS accounts', TABLE)
          return measure(target, `\\copy accounts FROM '${file}'`, rows)
        },
        'COPY TO': (target: PortTarget) => measure(target, "\\copy accounts TO '/dev/null'", rows),
      }
      const results: object[] = []
      const table: string[][] = []
      for (const [operation, run] of Object.entries(operations)) {
        const measured = await interleave(rounds, targets, run)
        for (const [{ name, peakBytes }, stats] of measured) {
          const ratio = stats.perSecond / (measured[0]?.[1].perSecond ?? 1)
          const peakMiB = peakBytes && Math.round(peakBytes() / 2 ** 20)
          results.push({ target: name, operation, rows, ...stats, ratio, peakMiB })
          const figures = [withCommas(stats.perSecond), ratio.toFixed(2), withCommas(stats.serverCpuNs)]
          table.push([operation, name, ...figures, `${stats.progressReports}`, `${peakMiB ?? ''}`])
        }
      }
      printTable(
        ['Statement', 'Server', 'Rows/s', 'Ratio', 'CPU ns/row', 'Progress reports', 'Peak MiB of a node'],
        table,
        print,
      )
      return results
    }),
  )
}

function writeRows(file: string, rows: number): void {
  for (let from = 1; from <= rows; from += ROWS_PER_WRITE) {
    const lines = Array.from({ length: Math.min(ROWS_PER_WRITE, rows - from + 1) }, (_, at) => {
      const id = from + at
      return `${id}\t${1 + (id % 50)}\t${(id * 7_919) % 100_000}\tcustomer-${(id * 104_729).toString(36)}@example.com\n`
    })
    appendFileSync(file, lines.join(''))
  }
}

async function psql({ port, user }: PortTarget, ...commands: readonly string[]): Promise<string> {
  const to = ['-X', '-h', HOST, '-p', `${port}`, '-U', user, '-v', 'ON_ERROR_STOP=1', 'postgres']
  const { stdout } = await promisify(execFile)('psql', [...commands.flatMap((one) => ['-c', one]), ...to])
  return stdout
}

async function measure(target: PortTarget, command: string, rows: number): Promise<CopyStats> {
  await untilIdle(target)
  const stop = new AbortController()
  const progress = watchProgress(target, stop.signal)
  const [beganUs, beganMs] = [target.cpuUs(), performance.now()]
  const tag = await psql(target, command).finally(() => stop.abort())
  const perSecond = Math.round((1_000 * rows) / (performance.now() - beganMs))
  assert.equal(tag, `COPY ${rows}\n`)
  const progressReports = await progress
  await untilIdle(target)
  return { perSecond, serverCpuNs: Math.round((1_000 * (target.cpuUs() - beganUs)) / rows), progressReports }
}

/** Returns the number of different row counts that it saw. */
async function watchProgress({ port, user }: PortTarget, until: AbortSignal): Promise<number> {
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  let [reports, last] = [0, 0]
  for (; !until.aborted; await sleep(POLL_MS)) {
    const answer = await client.query('SELECT tuples_processed FROM pg_stat_progress_copy')
    assert.ok('rows' in answer, JSON.stringify(answer))
    const rows = Number(answer.rows[0]?.[0] ?? last)
    assert.ok(rows >= last, `the progress fell from ${last} to ${rows} rows`)
    if (rows > last) reports++
    last = rows
  }
  client.close()
  return reports
}
