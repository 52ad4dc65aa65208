/**
 * Application benchmark (`npm run bench -- --app`): statements in the style of ORMs and job queues, on skewed data. It
 * checks that Kvorum and PostgreSQL give the same answers, and compares their CPU time in interleaved runs. All of
 * Kvorum's threads count, and only the process that serves the connection in PostgreSQL.
 */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { HOST } from '../../../testing/load/port-targets.ts'
import { answerText, WireClient, type WireMessage } from '../../../testing/postgres/wire-client.ts'
import { geometricMean, preciseCpuClock } from '../../../testing/processes/statistics.ts'
import { pause } from '../../../testing/processes/wait.ts'
import { interleave } from '../interleave.ts'
import { type Print, printTable, withCommas } from '../markdown-table.ts'
import { withServerPair } from '../server-pair.ts'
import { type AppStatement, appStatements, replyDifference, schemaStatements } from './statements.ts'

export interface AppBenchOptions {
  /** The paths of the input files, if not those next to this module. */
  readonly schema: string | undefined
  readonly statements: string | undefined
  /** Runs only the statements whose names begin with one of these. */
  readonly queries: readonly string[] | undefined
  readonly rounds: number
  /** How long Kvorum repeats one statement in a round. */
  readonly ms: number
  /** Where the loaded data is kept for later runs, or ''. */
  readonly folder: string
}

export interface AppBenchRow {
  readonly name: string
  readonly isRead: boolean
  /** The median CPU time of one execution. */
  readonly kvorumUs: number
  readonly postgresUs: number
}

interface Server {
  readonly client: WireClient
  readonly cpuUs: () => number
}

const INPUTS = new URL('./', import.meta.url)
/** PostgreSQL has no garbage collector whose work must average out, so its runs are shorter. */
const POSTGRES_SHARE = 0.2

export function appBench(options: AppBenchOptions, print: Print): Promise<AppBenchRow[]> {
  const schema = readFileSync(options.schema ?? new URL('schema.sql', INPUTS), 'utf8')
  const all = appStatements(readFileSync(options.statements ?? new URL('statements.sql', INPUTS), 'utf8'))
  const { queries = [''] } = options
  const unknown = queries.find((prefix) => !all.some(({ name }) => name.startsWith(prefix)))
  assert.ok(unknown === undefined, `No statement has a name that begins with "${unknown}"`)
  const selected = all.filter(({ name }) => queries.some((prefix) => name.startsWith(prefix)))
  const name = `app-${createHash('sha256').update(schema).digest('hex').slice(0, 8)}`
  return withServerPair(options.folder, name, async ({ node, nodePort, postgres, loadOnce }) => {
    const [ours, theirs] = [await connect(nodePort, 'root'), await connect(postgres.port, 'postgres')]
    try {
      await loadOnce(async () => {
        print('Loading the data')
        for (const text of schemaStatements(schema)) await Promise.all([run(ours, text), run(theirs, text)])
      })
      const backend = Number(await run(theirs, 'SELECT pg_backend_pid()'))
      const kvorum = { client: ours, cpuUs: preciseCpuClock(node.pid) }
      const peer = { client: theirs, cpuUs: preciseCpuClock(backend) }
      const correct = await withEqualAnswers(selected, kvorum, peer, print)
      const rows = await measure(correct, kvorum, peer, options)
      printTimes(rows, print)
      // By now the plans are based on statistics.
      const { length } = await withEqualAnswers(correct, kvorum, peer, print)
      print(`${length} of ${selected.length} answers are equal.`)
      if (length < selected.length) process.exitCode = 1
      return rows
    } finally {
      ours.close()
      theirs.close()
    }
  })
}

function connect(port: number, user: string): Promise<WireClient> {
  return WireClient.open({ host: HOST, port, noDelay: true }, { user, database: 'postgres', TimeZone: 'UTC' })
}

async function run(client: WireClient, text: string): Promise<string> {
  const answer = await client.query(text)
  return 'error' in answer ? assert.fail(`${answer.error.M}: ${text.slice(0, 200)}`) : answerText(answer)
}

function send({ client }: Server, { request }: AppStatement): Promise<WireMessage[]> {
  client.socket.write(request)
  return client.untilReady()
}

/** Prints the differences, and returns the statements that have none. */
async function withEqualAnswers(
  statements: readonly AppStatement[],
  kvorum: Server,
  postgres: Server,
  print: Print,
): Promise<AppStatement[]> {
  const equal: AppStatement[] = []
  for (const one of statements) {
    const difference = replyDifference(await send(postgres, one), await send(kvorum, one), one.isOrdered)
    if (difference === '') equal.push(one)
    else {
      print(`${one.name}: ${difference}`)
      for (const { client } of [kvorum, postgres]) await run(client, 'ROLLBACK')
    }
  }
  return equal
}

/** Each round runs all statements, so that the JIT compiler cannot specialize the server for one of them. */
async function measure(
  statements: readonly AppStatement[],
  kvorum: Server,
  postgres: Server,
  { rounds, ms }: AppBenchOptions,
): Promise<AppBenchRow[]> {
  const results = await interleave(rounds, statements, async (statement) => {
    const kvorumUs = await cpuPerExecution(kvorum, statement, ms)
    const postgresUs = await cpuPerExecution(postgres, statement, ms * POSTGRES_SHARE)
    // The dead rows of writes that were rolled back would slow PostgreSQL down.
    if (!statement.isRead) await run(postgres.client, 'VACUUM (INDEX_CLEANUP ON)')
    return { kvorumUs, postgresUs }
  })
  return results.map(([{ name, isRead }, times]) => ({ name, isRead, ...times }))
}

async function cpuPerExecution(server: Server, statement: AppStatement, ms: number): Promise<number> {
  const cpuUs = async (): Promise<number> => {
    // The kernel brings a thread's time up to date when the thread goes to sleep.
    await pause(2)
    return server.cpuUs()
  }
  const beforeUs = await cpuUs()
  let count = 0
  for (const endMs = performance.now() + ms; count === 0 || performance.now() < endMs; count++) {
    const reply = await send(server, statement)
    if (reply.at(-1)?.type !== 'Z' || reply.some(({ type }) => type === 'E'))
      assert.fail(`${statement.name} failed when it was repeated: ${reply.at(-2)?.body}`)
  }
  return ((await cpuUs()) - beforeUs) / count
}

function printTimes(rows: readonly AppBenchRow[], print: Print): void {
  const ratioOf = ({ kvorumUs, postgresUs }: AppBenchRow): number => kvorumUs / postgresUs
  printTable(
    ['Statement', 'Kvorum, µs', 'PostgreSQL, µs', 'Kvorum ÷ PostgreSQL'],
    rows.map((row) => [
      row.name,
      withCommas(row.kvorumUs),
      withCommas(row.postgresUs),
      ratioOf(row).toFixed(1),
    ]),
    print,
  )
  print('')
  for (const [label, isRead] of Object.entries({ Reads: true, 'Writes and locking reads': false })) {
    const group = rows.filter((row) => row.isRead === isRead).sort((a, b) => ratioOf(b) - ratioOf(a))
    const [worst] = group
    if (worst === undefined) continue
    const mean = geometricMean(group.map(ratioOf)).toFixed(2)
    print(`${label}: geometric mean ${mean}, highest ${ratioOf(worst).toFixed(1)} (${worst.name})`)
  }
}
