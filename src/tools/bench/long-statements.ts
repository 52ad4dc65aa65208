/**
 * Measurement of long statements, interleaved with PostgreSQL, while stall probes run. Times are medians. Waits and
 * memory are the worst of all runs, including the warm-up and the compactions that follow a commit.
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import {
  ask,
  HOST,
  type PortTarget,
  untilIdle,
  withKvorum,
  withPostgresTarget,
} from '../../testing/load/port-targets.ts'
import {
  answerOf,
  answerText,
  type WireAnswer,
  WireClient,
  wireMessage,
} from '../../testing/postgres/wire-client.ts'
import type { NodeProcess } from '../../testing/processes/node-process.ts'
import { resetPeakMemory } from '../../testing/processes/statistics.ts'
import { interleave } from './interleave.ts'
import { entryOf } from './interleaved-bench.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'
import { withStallProbes } from './stall-probes.ts'

export interface LongStatementOptions {
  readonly rounds: number
  /** Each case runs once on each server, without a warm-up. */
  readonly isOnce: boolean
  readonly rows: number
  readonly nodes: number
  /** The nodes' --memory. */
  readonly memory: string
  /** Another built checkout. */
  readonly other: string | undefined
  /** The ids of the cases to run. */
  readonly queries: readonly string[] | undefined
}

export interface ComparedServer {
  readonly target: PortTarget
  /** Empty for PostgreSQL. */
  readonly nodes: readonly NodeProcess[]
}

/** `cpuMs` includes the probes' requests, and lasts until the server is idle. */
export type ProbedRun = Readonly<Record<'ms' | 'cpuMs' | 'redisMs' | 'writerMs' | 'peakMiB', number>>

export interface ComparedCase {
  readonly name: string
  readonly run: (server: ComparedServer) => Promise<ProbedRun>
}

/** A node that serves only the probes uses less than this share of a core. */
const PROBED_CPU_SHARE = 0.4

export function selectCases<Case extends { readonly id: string }>(
  cases: readonly Case[],
  { queries }: LongStatementOptions,
): readonly Case[] {
  const ids = cases.map(({ id }) => id)
  assert.ok(queries?.every((id) => ids.includes(id)) ?? true, `The cases are ${ids.join()}`)
  return cases.filter(({ id }) => queries?.includes(id) ?? true)
}

/** The servers are PostgreSQL with `settings`, and this build and the other one with `flags`. */
export function withComparedServers<T>(
  { nodes, memory, other }: LongStatementOptions,
  use: (servers: readonly ComparedServer[]) => Promise<T>,
  settings: readonly string[] = [],
  flags: Readonly<Record<string, string>> = {},
): Promise<T> {
  const withBuilds = (servers: readonly ComparedServer[], builds: readonly (string | null)[]): Promise<T> => {
    const [build, ...rest] = builds
    if (build === undefined) return use(servers)
    return withKvorum(
      nodes,
      (target, cluster) =>
        withBuilds(
          [...servers, { target: { ...target, name: build ?? target.name }, nodes: cluster.nodes }],
          rest,
        ),
      { memory, 'sql-timeout': '3600000ms', ...flags },
      build === null ? {} : { entry: entryOf(build) },
    )
  }
  const builds = other === undefined ? [null] : [null, other]
  return withPostgresTarget((target) => withBuilds([{ target, nodes: [] }], builds), settings)
}

export async function compareCases(
  servers: readonly ComparedServer[],
  cases: readonly ComparedCase[],
  { rounds, isOnce }: LongStatementOptions,
  print: Print,
): Promise<object[]> {
  const results = []
  for (const { name, run } of cases) {
    const runs: (ProbedRun & { readonly server: ComparedServer })[] = []
    const record = async (server: ComparedServer): Promise<ProbedRun> => {
      const one = await run(server)
      runs.push({ ...one, server })
      return one
    }
    const measured = await interleave(isOnce ? 1 : rounds, servers, record, !isOnce)
    const baseMs = must(measured[0], 'result of PostgreSQL')[1].ms
    const other = measured[2]?.[1]
    for (const [server, { ms, cpuMs }] of measured) {
      const worst = (field: keyof ProbedRun): number =>
        Math.max(...runs.filter((one) => one.server === server).map((one) => one[field]))
      const target = server.target.name
      const [redisMs, writerMs, peakMiB] = [worst('redisMs'), worst('writerMs'), worst('peakMiB')]
      const ofOther = other && server === servers[1] ? [ms / other.ms, cpuMs / other.cpuMs] : []
      results.push({ name, target, ms, ratio: ms / baseMs, ofOther, cpuMs, redisMs, writerMs, peakMiB })
      print(`${name}, ${target}: ${withCommas(ms)} ms, writer wait ${withCommas(writerMs)} ms`)
    }
  }
  printTable(
    [
      'Case',
      'Server',
      'ms',
      '÷ PostgreSQL',
      '÷ other build (CPU)',
      'CPU, ms',
      'Redis stall, ms',
      'Writer wait, ms',
      'Peak RSS, MiB',
    ],
    results.map(({ name, target, ms, ratio, ofOther, cpuMs, redisMs, writerMs, peakMiB }) => [
      name,
      target,
      withCommas(ms),
      ratio.toFixed(1),
      ofOther.map((share, at) => (at === 0 ? share.toFixed(2) : `(${share.toFixed(2)})`)).join(' '),
      ...[cpuMs, redisMs, writerMs, peakMiB].map((number) => (number === 0 ? '' : withCommas(number))),
    ]),
    print,
  )
  return results
}

/** Is not measured. PostgreSQL is vacuumed, so that its dead rows do not slow the next run. */
export async function prepare(
  { target, nodes }: ComparedServer,
  ...statements: readonly string[]
): Promise<void> {
  await ask(target, ...statements, ...(nodes.length === 0 ? ['VACUUM ANALYZE', 'CHECKPOINT'] : []))
  await untilIdle(target)
}

export interface MeasuredStatement {
  readonly text: string
  /** The tag or the rows that it must return. */
  readonly answer: string
  /** It runs between BEGIN and COMMIT. */
  readonly isInBlock?: boolean | undefined
  /** The data of a COPY FROM STDIN. */
  readonly input?: readonly Buffer[] | undefined
  /** What the probing writer sends meanwhile (stall-probes.ts). */
  readonly otherWrites: readonly string[]
}

export async function measure(
  { target, nodes }: ComparedServer,
  { text, answer, isInBlock, input, otherWrites }: MeasuredStatement,
): Promise<ProbedRun> {
  const { port, user } = target
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  const send = async (statement: string, expected = statement): Promise<void> => {
    const actual = await (input && statement === text ? copy(client, text, input) : client.query(statement))
    assert.equal(answerText(actual), expected, `${statement}: ${JSON.stringify(actual)}`)
  }
  for (const { pid } of nodes) resetPeakMemory(pid)
  const redisPorts = nodes.map(({ options }) => options.redisPort)
  return withStallProbes({ redisPorts, writer: { port, user, texts: otherWrites } }, async () => {
    const [beganMs, beganUs] = [performance.now(), target.cpuUs()]
    if (isInBlock) await send('BEGIN')
    await send(text, answer)
    if (isInBlock) await send('COMMIT')
    const ms = performance.now() - beganMs
    await untilIdle(target, PROBED_CPU_SHARE * Math.max(nodes.length, 1))
    return { ms, cpuMs: (target.cpuUs() - beganUs) / 1_000, peakMiB: (target.peakBytes?.() ?? 0) / 2 ** 20 }
  }).finally(() => client.close())
}

async function copy(client: WireClient, text: string, input: readonly Buffer[]): Promise<WireAnswer> {
  client.socket.write(wireMessage('Q', text))
  assert.equal((await client.next())?.type, 'G', text)
  for (const data of input) client.socket.write(wireMessage('d', data))
  client.socket.write(wireMessage('c'))
  return answerOf(await client.untilReady())
}
