/**
 * TPC-B benchmark (`npm run bench -- --tpcb`): pgbench's built-in transaction on PostgreSQL, alone and with a
 * synchronous standby, and on one Kvorum node and the leader of three, interleaved. It checks the balances at the end.
 */

import assert from 'node:assert/strict'
import { HOST, type PortTarget, withPortTargets } from '../../testing/load/port-targets.ts'
import { withSynchronousStandby } from '../../testing/postgres/postgres-server.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { initializePgbench, runPgbench } from './pgbench.ts'

export interface TpcbOptions {
  readonly rounds: number
  readonly seconds: number
  /** The number of branches. Each has 10 tellers and 100,000 accounts. */
  readonly scale: number
  /** pgbench's query mode: simple, extended or prepared. */
  readonly protocol: string
}

interface TpcbTarget extends PortTarget {
  /** The totals of all its runs. */
  committed: number
  failed: number
}

const CLIENTS = [1, 8, 64]
/** V8 needs about 20,000 transactions to optimize their code, however slow the machine is. A quick run gets fewer. */
const WARM_UP_PER_SECOND = 7_000
const SUMS = [
  'SELECT sum(abalance) FROM pgbench_accounts',
  'SELECT sum(tbalance) FROM pgbench_tellers',
  'SELECT sum(bbalance) FROM pgbench_branches',
]

export function tpcbBench(options: TpcbOptions, print: Print): Promise<object[]> {
  return withSynchronousStandby(({ port }, cpuUs) =>
    withPortTargets(async (others) => {
      const replicated = { name: 'PostgreSQL with standby', port, user: 'postgres', cpuUs, peakBytes: null }
      const targets = others.toSpliced(2, 0, replicated).map((each) => ({ ...each, committed: 0, failed: 0 }))
      print(`TPC-B at scale ${options.scale}, query mode ${options.protocol}`)
      for (const target of targets) {
        const beganMs = performance.now()
        await initializePgbench(target, options.scale)
        print(`${target.name}: pgbench -i took ${((performance.now() - beganMs) / 1000).toFixed(1)} s`)
      }
      for (const target of targets)
        while (target.committed + target.failed < WARM_UP_PER_SECOND * options.seconds)
          await measure(target, Math.max(...CLIENTS), options.seconds, options.protocol)
      const results = await compare(targets, options, print)
      for (const target of targets) {
        await checkBalances(target)
        const { name, committed, failed } = target
        print(`${name}: ${withCommas(committed)} committed, ${failed} failed, and the balances agree`)
        results.push({ target: name, committed, failed })
      }
      return results
    }),
  )
}

/** The targets are pairs: a PostgreSQL setup, and then the Kvorum cluster that is compared with it. */
async function compare(
  targets: readonly TpcbTarget[],
  { rounds, seconds, scale, protocol }: TpcbOptions,
  print: Print,
): Promise<object[]> {
  const results: object[] = []
  const rows: string[][] = []
  for (const clients of CLIENTS) {
    const measured = await interleave(rounds, targets, (target) =>
      measure(target, clients, seconds, protocol),
    )
    for (const [{ name }, stats] of measured) {
      print(`${name}, ${clients} clients: ${stats.perSecond}/s, ${stats.serverCpuUs} µs CPU`)
      results.push({ target: name, scale, protocol, clients, ...stats })
    }
    const rates = measured.map(([, { perSecond }]) => perSecond)
    const cells = rates.map((rate, at) =>
      at % 2 === 0 ? withCommas(rate) : `${withCommas(rate)} (${(rate / (rates[at - 1] ?? 1)).toFixed(2)})`,
    )
    rows.push([`${clients}`, ...cells])
  }
  printTable(['Clients', ...targets.map(({ name }) => name)], rows, print)
  print('')
  return results
}

async function measure(
  target: TpcbTarget,
  clients: number,
  seconds: number,
  protocol: string,
): Promise<{ perSecond: number; serverCpuUs: number }> {
  const args = ['-M', protocol, '-c', `${clients}`, '-T', `${seconds}`]
  const { committed, failed, perSecond, serverCpuUs } = await runPgbench(target, args)
  target.committed += committed
  target.failed += failed
  return { perSecond, serverCpuUs }
}

/** Each committed transaction has added one amount to an account, a teller and a branch, and left it in the history. */
async function checkBalances({ name, port, user, committed }: TpcbTarget): Promise<void> {
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  const value = async (query: string): Promise<number> => {
    const answer = await client.query(query)
    assert.ok('tag' in answer, `${name}, ${query}: ${JSON.stringify(answer)}`)
    return Number(answer.rows[0]?.[0])
  }
  try {
    assert.equal(
      await value('SELECT count(*) FROM pgbench_history'),
      committed,
      `${name}: rows of the history`,
    )
    const total = await value('SELECT sum(delta) FROM pgbench_history')
    for (const query of SUMS) assert.equal(await value(query), total, `${name}: ${query}`)
  } finally {
    client.close()
  }
}
