/**
 * Transaction benchmark (`npm run bench -- --transactions`): the write transactions of applications, which pgbench
 * sends one statement at a time to PostgreSQL and to the leader, interleaved. Each workload gets new servers, so its
 * first transactions show how fast a node warms up. With a distance between the servers, it goes through a follower.
 */

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { ask, untilIdle } from '../../../testing/load/port-targets.ts'
import { interleave } from '../interleave.ts'
import { type Print, printTable, withCommas } from '../markdown-table.ts'
import { runPgbench } from '../pgbench.ts'
import { schemaStatements } from './statements.ts'
import {
  type TransactionServer,
  type TransactionServerOptions,
  withTransactionServers,
} from './transaction-servers.ts'

export interface TransactionBenchOptions extends TransactionServerOptions {
  /** The names of the workloads. The default is all. */
  readonly queries: readonly string[] | undefined
  readonly rounds: number
  /** The length of one run. */
  readonly seconds: number
  /** The share of the warm-up that is run. */
  readonly share: number
}

/** Its pgbench script is transactions/NAME.sql, and its schema transactions/NAME-schema.sql. */
interface TransactionWorkload {
  readonly protocol: 'simple' | 'extended' | 'prepared'
  /** The transactions before the other measurements. V8 optimizes their code meanwhile. */
  readonly warmUp: number
  /** Queries whose result grows by one with each transaction. */
  readonly counts: readonly string[]
}

const WORKLOADS: Readonly<Record<string, TransactionWorkload>> = {
  checkout: {
    protocol: 'extended',
    warmUp: 10_000,
    counts: ['count(*) FROM events', 'count(*) FROM items', '-sum(stock) FROM products'],
  },
  orm: {
    protocol: 'extended',
    warmUp: 10_000,
    counts: ['count(*) FROM comments', 'sum(comment_count) FROM issues'],
  },
  mastodon: {
    protocol: 'prepared',
    warmUp: 4_000,
    counts: [
      'count(uri) FROM statuses',
      'count(*) FROM statuses_tags',
      'sum(statuses_count) FROM account_stats',
    ],
  },
  gitea: { protocol: 'simple', warmUp: 4_000, counts: ['count(*) FROM comment', 'count(*) FROM action'] },
  job: { protocol: 'extended', warmUp: 4_000, counts: ['sum(attempts) FROM jobs'] },
  cascade: { protocol: 'extended', warmUp: 4_000, counts: ['sum(revision) FROM carts'] },
}

const CLIENTS = 16
const DISTANT_WARM_UP_CLIENTS = 96
/** The warm-up alternates between the servers too. */
const WARM_UP_SLICES = 5

/** All but the rate are for one transaction. */
interface TransactionStats {
  readonly perSecond: number
  readonly serverCpuUs: number
  readonly allocatedBytes: number
  readonly syncs: number
}

/** A row of the printed table, with a value for each server. */
interface TransactionRow {
  readonly measure: string
  readonly values: readonly number[]
}

type RunWorkload = (
  server: TransactionServer,
  clients: number,
  ...length: string[]
) => Promise<TransactionStats>

export async function transactionBench(options: TransactionBenchOptions, print: Print): Promise<object[]> {
  const { queries = Object.keys(WORKLOADS), rttMs = 0 } = options
  const selected = queries.map((name) => ({
    name,
    workload: WORKLOADS[name] ?? assert.fail(`--queries takes ${Object.keys(WORKLOADS)}, not "${name}"`),
  }))
  const results: object[] = []
  for (const { name, workload } of selected) {
    await withTransactionServers(options, async (servers) => {
      const rows = await compare(servers, name, workload, options)
      const names = servers.map((server) => server.name)
      printRows(`${name}, ${workload.protocol}`, names, rows, print)
      results.push(...rows.map((row) => ({ workload: name, rttMs, servers: names, ...row })))
    })
  }
  return results
}

async function compare(
  servers: readonly TransactionServer[],
  name: string,
  { protocol, warmUp, counts }: TransactionWorkload,
  { rounds, seconds, share, rttMs = 0 }: TransactionBenchOptions,
): Promise<TransactionRow[]> {
  const read = (file: string): string =>
    readFileSync(new URL(`transactions/${file}`, import.meta.url), 'utf8')
  const countsOn = (server: TransactionServer): Promise<number[]> =>
    Array.fromAsync(counts, async (query) => Number(await ask(server, `SELECT ${query}`)))
  const expected = new Map<TransactionServer, number[]>()
  const idleMiB: number[] = []
  for (const server of servers) {
    await untilIdle(server)
    idleMiB.push((await server.counters()).residentBytes / 2 ** 20)
    await ask(server, ...schemaStatements(read(`${name}-schema.sql`)), 'ANALYZE')
    expected.set(server, await countsOn(server))
  }
  const run: RunWorkload = async (server, clients, ...length) => {
    const port = (await (rttMs === 0 ? server.leaderPort : server.followerPort)?.()) ?? server.port
    const args = ['-M', protocol, '-c', `${clients}`, ...length]
    const before = await server.counters()
    const { committed, failed, perSecond, serverCpuUs } = await runPgbench(
      { ...server, port },
      args,
      read(`${name}.sql`),
    )
    const after = await server.counters()
    assert.equal(failed, 0, `${server.name}: failed transactions`)
    expected.set(server, expected.get(server)?.map((count) => count + committed) ?? [])
    const allocatedBytes = (after.allocatedBytes - before.allocatedBytes) / committed
    return { perSecond, serverCpuUs, allocatedBytes, syncs: (after.syncs - before.syncs) / committed }
  }
  const rows = [
    { measure: 'New idle node, MiB', values: idleMiB },
    ...(await warmUpRows(servers, run, warmUp * share, rttMs === 0 ? CLIENTS : DISTANT_WARM_UP_CLIENTS)),
    // The busier runs come first, because they complete the warm-up sooner.
    ...(await steadyRows(servers, run, CLIENTS, rounds, seconds)),
    ...(await steadyRows(servers, run, 1, rounds, seconds)),
  ]
  for (const server of servers)
    assert.deepEqual(await countsOn(server), expected.get(server), `${server.name}: ${counts.join('; ')}`)
  return rows
}

async function warmUpRows(
  servers: readonly TransactionServer[],
  run: RunWorkload,
  count: number,
  clients: number,
): Promise<TransactionRow[]> {
  const perClient = Math.ceil(count / WARM_UP_SLICES / clients)
  const perSlice = perClient * clients
  const totals = servers.map((server) => ({ server, seconds: 0, cpuSeconds: 0 }))
  for (let slice = 0; slice < WARM_UP_SLICES; slice++) {
    for (const total of totals) {
      const { perSecond, serverCpuUs } = await run(total.server, clients, '-t', `${perClient}`)
      total.seconds += perSlice / perSecond
      total.cpuSeconds += (perSlice * serverCpuUs) / 1e6
    }
  }
  const first = `First ${withCommas(perSlice * WARM_UP_SLICES)}, ${clients} clients`
  return [
    { measure: `${first}, s`, values: totals.map(({ seconds }) => seconds) },
    { measure: `${first}, CPU s`, values: totals.map(({ cpuSeconds }) => cpuSeconds) },
  ]
}

async function steadyRows(
  servers: readonly TransactionServer[],
  run: RunWorkload,
  clients: number,
  rounds: number,
  seconds: number,
): Promise<TransactionRow[]> {
  const measured = await interleave(
    rounds,
    servers,
    (server) => run(server, clients, '-T', `${seconds}`),
    false,
  )
  const row = (unit: string, pick: (stats: TransactionStats) => number): TransactionRow => ({
    measure: `${clients === 1 ? 'One client' : `${clients} clients`}, ${unit}`,
    values: measured.map(([, stats]) => pick(stats)),
  })
  return [
    row('per second', ({ perSecond }) => perSecond),
    row('CPU µs each', ({ serverCpuUs }) => serverCpuUs),
    row('KiB allocated each', ({ allocatedBytes }) => allocatedBytes / 1024),
    row('syncs each', ({ syncs }) => syncs),
  ]
}

/** The ratios are those of this build, which is the second server, to each of the others. */
function printRows(
  title: string,
  names: readonly string[],
  rows: readonly TransactionRow[],
  print: Print,
): void {
  const cell = (value: number): string => {
    if (Number.isNaN(value)) return ''
    return value < 100 ? value.toFixed(2) : withCommas(value)
  }
  printTable(
    [title, ...names, ...names.toSpliced(1, 1).map((name) => `÷ ${name}`)],
    rows.map(({ measure, values }) => {
      const ratios = values.toSpliced(1, 1).map((value) => (values[1] ?? Number.NaN) / value)
      return [measure, ...[...values, ...ratios].map(cell)]
    }),
    print,
  )
}
