/**
 * Benchmark of schema changes (`npm run bench -- --ddl`): what the test suite of an application with 250 tables sends,
 * from one client, on PostgreSQL and on one Kvorum node.
 */

import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import {
  HOST,
  type PortTarget,
  untilIdle,
  withKvorum,
  withPostgresTarget,
} from '../../testing/load/port-targets.ts'
import {
  COLUMN_LISTINGS,
  createdTables,
  partitionStatements,
  triggerMessage,
} from '../../testing/postgres/ddl-workload.ts'
import { answerText, WireClient } from '../../testing/postgres/wire-client.ts'
import { interleave } from './interleave.ts'
import { entryOf } from './interleaved-bench.ts'
import { type Print, printTable } from './markdown-table.ts'

interface DdlOptions {
  readonly rounds: number
  readonly partitions: number
  /** Words that select cases by name. */
  readonly queries: readonly string[] | undefined
  /** Another built checkout. */
  readonly other: string | undefined
}

type Send = (text: string) => Promise<string>

interface DdlCase {
  readonly name: string
  /** CPU time is counted in ticks of 10 ms, so a round repeats a short case. */
  readonly repeats: number
  /** `unique` differs in every call. */
  run(send: Send, unique: number): Promise<void>
  /** Is not measured. */
  readonly cleanup?: string
}

const TABLES = 250

function casesOf(partitions: number): readonly DdlCase[] {
  const listings = Object.entries(COLUMN_LISTINGS).map(
    ([name, listing]): DdlCase => ({
      name: `ADD COLUMN, then the columns (${name})`,
      repeats: TABLES,
      run: async (send, unique) => {
        const [table, column] = [`t${unique % TABLES}`, `added_${unique}`]
        await send(`ALTER TABLE "${table}" ADD "${column}" character varying`)
        assert.ok((await send(listing(table))).includes(column))
      },
    }),
  )
  const triggers: DdlCase = {
    name: 'Disable and enable all triggers',
    repeats: 10,
    run: async (send) => {
      for (const mode of ['DISABLE', 'ENABLE'] as const)
        for (const text of ['BEGIN', triggerMessage(mode, TABLES), 'COMMIT']) await send(text)
    },
  }
  const partitioning: DdlCase = {
    name: `Create ${partitions.toLocaleString('en')} partitions`,
    repeats: 1,
    run: async (send) => {
      for (const text of partitionStatements(partitions)) await send(text)
    },
    cleanup: 'DROP TABLE events',
  }
  // The tables are still narrow for the triggers.
  return [triggers, ...listings, partitioning]
}

export function ddlBench(options: DdlOptions, print: Print): Promise<object[]> {
  const { other } = options
  return withPostgresTarget((postgres) =>
    withKvorum(1, (node) => {
      const run = (...others: PortTarget[]): Promise<object[]> =>
        compare([postgres, node, ...others], options, print)
      if (other === undefined) return run()
      return withKvorum(1, (target) => run({ ...target, name: other }), {}, { entry: entryOf(other) })
    }),
  )
}

async function compare(
  targets: readonly PortTarget[],
  { rounds, partitions, queries }: DdlOptions,
  print: Print,
): Promise<object[]> {
  const sessions = await Promise.all(targets.map(connect))
  for (const { send } of sessions) for (const text of createdTables(TABLES)) await send(text)
  const results = []
  for (const each of casesOf(partitions)) {
    if (queries?.every((word) => !each.name.includes(word))) continue
    const measured = await interleave(rounds, sessions, (session) => measure(session, each))
    const base = must(measured[0], 'result of PostgreSQL')[1].cpuMs
    for (const [{ target }, stats] of measured)
      results.push({ name: each.name, target: target.name, ...stats, ratio: stats.cpuMs / base })
  }
  for (const { client } of sessions) client.close()
  const rows = results.map(({ name, target, ms, cpuMs, ratio }) => [
    name,
    target,
    ...[ms, cpuMs, ratio].map((number) => number.toFixed(1)),
  ])
  printTable(['Case', 'Server', 'ms', 'CPU, ms', 'CPU ÷ PostgreSQL'], rows, print)
  return results
}

interface DdlSession {
  readonly target: PortTarget
  readonly client: WireClient
  readonly send: Send
  runs: number
}

async function connect(target: PortTarget): Promise<DdlSession> {
  const { port, user } = target
  const client = await WireClient.open({ host: HOST, port }, { user, database: 'postgres' })
  const send: Send = async (text) => {
    const answer = await client.query(text)
    assert.ok('tag' in answer, `${text.slice(0, 200)}: ${JSON.stringify(answer)}`)
    return answerText(answer)
  }
  return { target, client, send, runs: 0 }
}

async function measure(
  session: DdlSession,
  { repeats, run, cleanup }: DdlCase,
): Promise<{ ms: number; cpuMs: number }> {
  const { target, send } = session
  await untilIdle(target)
  const [beganMs, beganUs] = [performance.now(), target.cpuUs()]
  for (let count = 0; count < repeats; count++) await run(send, session.runs++)
  const [ms, cpuMs] = [performance.now() - beganMs, (target.cpuUs() - beganUs) / 1_000]
  if (cleanup !== undefined) await send(cleanup)
  return { ms: ms / repeats, cpuMs: cpuMs / repeats }
}
