/**
 * Benchmark of the PostgreSQL port (`npm run bench -- --pgbench`): pgbench with prepared statements on PostgreSQL, on
 * one Kvorum node and on the leader of three, interleaved. All have their default settings, and sync every write.
 */

import assert from 'node:assert/strict'
import { HOST, type PortTarget, withPortTargets } from '../../testing/load/port-targets.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { type PgbenchReport, runPgbench } from './pgbench.ts'

export interface PgbenchOptions {
  readonly rounds: number
  readonly seconds: number
}

/** pgbench's scale 1. */
const ACCOUNTS = 100_000
const ROWS_PER_INSERT = 2_500
/** V8 needs about 20,000 transactions to optimize their code, which is more than the rounds of one connection run. */
const WARM_UP = ['-c', '64', '-t', '400']

const SCHEMA = [
  'CREATE TABLE pgbench_branches (bid integer PRIMARY KEY, bbalance integer, filler char(88))',
  'CREATE TABLE pgbench_accounts (aid integer PRIMARY KEY, bid integer, abalance integer, filler char(84))',
  'CREATE TABLE events (id bigserial PRIMARY KEY, aid integer, delta integer, at timestamptz DEFAULT now())',
  'INSERT INTO pgbench_branches VALUES (1, 0)',
]
const VARIABLES = `\\set aid random(1, ${ACCOUNTS})\n\\set delta random(1, 5000)\n`
const INSERT = 'INSERT INTO events (aid, delta) VALUES (:aid, :delta);'
const UPDATE = 'UPDATE pgbench_accounts SET abalance = abalance + :delta WHERE aid = :aid;'
/** Null is pgbench's own script, -S. */
const SCRIPTS = {
  SELECT: null,
  INSERT,
  UPDATE,
  Transaction: [
    'BEGIN;',
    UPDATE,
    'SELECT abalance FROM pgbench_accounts WHERE aid = :aid;',
    INSERT,
    'COMMIT;',
  ].join('\n'),
}

export function pgbenchBench(options: PgbenchOptions, print: Print): Promise<object[]> {
  return withPortTargets(async (targets, postgres) => {
    for (const target of targets) await load(target)
    postgres.sql('VACUUM ANALYZE; CHECKPOINT')
    return compare(targets, options, print)
  })
}

async function load({ port, user }: PortTarget): Promise<void> {
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  const inserts = Array.from({ length: ACCOUNTS / ROWS_PER_INSERT }, (_, at) => {
    const series = `generate_series(${at * ROWS_PER_INSERT + 1}, ${(at + 1) * ROWS_PER_INSERT})`
    return `INSERT INTO pgbench_accounts SELECT n, 1, 0, '' FROM ${series} AS n`
  })
  for (const statement of [...SCHEMA, ...inserts]) {
    const answer = await client.query(statement)
    assert.ok('tag' in answer, `${statement}: ${JSON.stringify(answer)}`)
  }
  client.close()
}

async function compare(
  targets: readonly PortTarget[],
  { rounds, seconds }: PgbenchOptions,
  print: Print,
): Promise<object[]> {
  const results: object[] = []
  const rows: string[][] = []
  for (const [statement, script] of Object.entries(SCRIPTS)) {
    const run = (target: PortTarget, load: readonly string[]): Promise<PgbenchReport> =>
      runPgbench(
        target,
        ['-M', 'prepared', ...load, ...(script === null ? ['-S'] : [])],
        script && VARIABLES + script,
      )
    for (const target of targets) await run(target, WARM_UP)
    for (const connections of [1, 64]) {
      const measured = await interleave(rounds, targets, async (target) => {
        const { perSecond, serverCpuUs } = await run(target, ['-c', `${connections}`, '-T', `${seconds}`])
        return { perSecond, serverCpuUs }
      })
      const base = measured[0]?.[1].perSecond ?? 1
      for (const [{ name }, stats] of measured) {
        print(`${name}, ${statement}, ${connections}: ${stats.perSecond}/s, ${stats.serverCpuUs} µs CPU`)
        results.push({ target: name, statement, connections, ...stats })
      }
      const cells = measured.map(([, { perSecond }], at) =>
        at === 0 ? withCommas(perSecond) : `${withCommas(perSecond)} (${(perSecond / base).toFixed(2)})`,
      )
      rows.push([statement, `${connections}`, ...cells])
    }
  }
  printTable(['Statement', 'Connections', ...targets.map(({ name }) => name)], rows, print)
  return results
}
