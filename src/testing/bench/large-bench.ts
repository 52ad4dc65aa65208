/**
 * Benchmark of large transactions (`npm run bench -- --large`), interleaved with PostgreSQL. The table has a primary
 * key, two more indexes and a foreign key. Times are medians. Waits and memory are the worst of all runs, including the
 * warm-up and the compactions that follow a commit.
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { answerText, WireClient } from '../postgres/wire-client.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { resetPeakMemory } from '../processes/statistics.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { ask, HOST, type PortTarget, untilIdle, withKvorum, withPostgresTarget } from './port-targets.ts'
import { withStallProbes } from './stall-probes.ts'

interface LargeOptions {
  readonly rounds: number
  readonly rows: number
  readonly nodes: number
  /** The nodes' --memory. */
  readonly memory: string
  /** The ids of the cases to run. */
  readonly queries: readonly string[] | undefined
}

interface LargeCase {
  readonly id: string
  readonly verb: 'INSERT' | 'UPDATE' | 'DELETE'
  readonly rows: number
  /** Of the payload of inserted rows. */
  readonly bytes?: number
  /** The statement runs between BEGIN and COMMIT. */
  readonly isInBlock?: boolean
}

/** The table is a window that slides over the ids, so that it has the same size before every run. */
interface Server {
  readonly target: PortTarget
  readonly nodes: readonly NodeProcess[]
  oldest: number
}

const [NARROW, WIDE] = [40, 700]
/** A node that serves only the probes uses less than this share of a core. */
const PROBED_CPU_SHARE = 0.4
const SCHEMA = [
  'CREATE TABLE tenants (id int PRIMARY KEY)',
  'INSERT INTO tenants SELECT generate_series(0, 99)',
  `CREATE TABLE events (id int PRIMARY KEY, tenant int NOT NULL REFERENCES tenants, created bigint NOT NULL,
    amount int NOT NULL, payload text)`,
  'CREATE INDEX ON events (created)',
  'CREATE INDEX ON events (tenant, amount)',
]
/** No case changes this row. */
const OTHER_ROW = "INSERT INTO events VALUES (-1, 0, 1e15, 0, '')"
const OTHER_WRITE = 'UPDATE events SET amount = amount + 1 WHERE id = -1'

const insert = (first: number, rows: number, bytes = NARROW): string =>
  `INSERT INTO events SELECT n, n % 100, n, n % 9973, repeat('x', ${bytes})
    FROM generate_series(${first}, ${first + rows - 1}) n`
const deleteBefore = (created: number): string => `DELETE FROM events WHERE created < ${created}`

function casesOf(rows: number): readonly LargeCase[] {
  return [
    { id: 'update', verb: 'UPDATE', rows: 25_000 },
    { id: 'insert', verb: 'INSERT', rows: 50_000 },
    { id: 'delete', verb: 'DELETE', rows: Math.ceil(rows / 10) },
    { id: 'all', verb: 'UPDATE', rows },
    ...[3_000, 5_000, 15_000].map(
      (count): LargeCase => ({ id: `${count}`, verb: 'INSERT', rows: count, isInBlock: true }),
    ),
    // Its rows stay in the table, so it comes last.
    { id: 'wide', verb: 'INSERT', rows: 20_000, bytes: WIDE, isInBlock: true },
  ]
}

export function largeBench(options: LargeOptions, print: Print): Promise<object[]> {
  const { nodes, memory, rows, queries } = options
  assert.ok(rows >= 25_000, '--rows requires at least 25000')
  const ids = casesOf(rows).map(({ id }) => id)
  assert.ok(queries?.every((id) => ids.includes(id)) ?? true, `The cases are ${ids.join()}`)
  return withPostgresTarget((postgres) =>
    withKvorum(
      nodes,
      (target, cluster) => {
        const servers = [
          { target: postgres, nodes: [], oldest: 0 },
          { target, nodes: cluster.nodes, oldest: 0 },
        ]
        return compare(servers, options, print)
      },
      { memory, 'sql-timeout': '3600000ms' },
    ),
  )
}

async function compare(
  servers: readonly Server[],
  { rounds, rows, queries }: LargeOptions,
  print: Print,
): Promise<object[]> {
  print(`Loading ${withCommas(rows)} rows`)
  for (const server of servers) await prepare(server, ...SCHEMA, insert(0, rows), OTHER_ROW)
  const results = []
  for (const each of casesOf(rows)) {
    if (queries?.includes(each.id) === false) continue
    const runs: (Run & { readonly server: Server })[] = []
    const measured = await interleave(rounds, servers, async (server) => {
      const run = await measure(server, each, rows)
      runs.push({ ...run, server })
      return run
    })
    const baseMs = must(measured[0], 'result of PostgreSQL')[1].ms
    for (const [server, { ms, cpuMs }] of measured) {
      const worst = (field: keyof Run): number =>
        Math.max(...runs.filter((run) => run.server === server).map((run) => run[field]))
      const [name, target] = [nameOf(each), server.target.name]
      const [redisMs, writerMs, peakMiB] = [worst('redisMs'), worst('writerMs'), worst('peakMiB')]
      results.push({ name, target, ms, ratio: ms / baseMs, cpuMs, redisMs, writerMs, peakMiB })
      print(`${name}, ${target}: ${withCommas(ms)} ms`)
    }
  }
  printTable(
    [
      'Case',
      'Server',
      'ms',
      '÷ PostgreSQL',
      'CPU, ms',
      'Redis stall, ms',
      'Writer wait, ms',
      'Peak RSS, MiB',
    ],
    results.map(({ name, target, ms, ratio, cpuMs, redisMs, writerMs, peakMiB }) => [
      name,
      target,
      withCommas(ms),
      ratio.toFixed(1),
      ...[cpuMs, redisMs, writerMs, peakMiB].map((number) => (number === 0 ? '' : withCommas(number))),
    ]),
    print,
  )
  return results
}

function nameOf({ verb, rows, bytes, isInBlock }: LargeCase): string {
  return `${isInBlock ? 'Commit' : verb} of ${withCommas(rows)} ${bytes === WIDE ? 'wide ' : ''}rows`
}

/** Is not measured. PostgreSQL is vacuumed, so that its dead rows do not slow the next run. */
async function prepare({ target, nodes }: Server, ...statements: readonly string[]): Promise<void> {
  await ask(target, ...statements, ...(nodes.length === 0 ? ['VACUUM ANALYZE', 'CHECKPOINT'] : []))
  await untilIdle(target)
}

/** `cpuMs` includes the probes' requests, and lasts until the server is idle. */
type Run = Readonly<Record<'ms' | 'cpuMs' | 'redisMs' | 'writerMs' | 'peakMiB', number>>

async function measure(server: Server, each: LargeCase, tableRows: number): Promise<Run> {
  const { target, nodes, oldest } = server
  const { verb, rows, bytes } = each
  const [append, trim] = [insert(oldest + tableRows, rows, bytes), deleteBefore(oldest + rows)]
  const update = `UPDATE events SET amount = amount + 1 WHERE id BETWEEN ${oldest} AND ${oldest + rows - 1}`
  const text = { INSERT: append, UPDATE: update, DELETE: trim }[verb]
  const { port, user } = target
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  const send = async (statement: string, tag = statement): Promise<void> => {
    const answer = await client.query(statement)
    assert.equal(answerText(answer), tag, `${statement}: ${JSON.stringify(answer)}`)
  }
  for (const { pid } of nodes) resetPeakMemory(pid)
  const redisPorts = nodes.map(({ options }) => options.redisPort)
  const run = await withStallProbes({ redisPorts, writer: { port, user, text: OTHER_WRITE } }, async () => {
    const [beganMs, beganUs] = [performance.now(), target.cpuUs()]
    if (each.isInBlock) await send('BEGIN')
    await send(text, `${verb} ${verb === 'INSERT' ? '0 ' : ''}${rows}`)
    if (each.isInBlock) await send('COMMIT')
    const ms = performance.now() - beganMs
    await untilIdle(target, PROBED_CPU_SHARE * Math.max(nodes.length, 1))
    return { ms, cpuMs: (target.cpuUs() - beganUs) / 1_000, peakMiB: (target.peakBytes?.() ?? 0) / 2 ** 20 }
  }).finally(() => client.close())
  if (verb !== 'UPDATE') server.oldest += rows
  await prepare(server, ...{ INSERT: [trim], UPDATE: [], DELETE: [append] }[verb])
  return run
}
