/**
 * Round trips of dumps (P25). A schema is created on Kvorum and on PostgreSQL, and Kvorum's dump of it is restored on
 * both. Each copy must answer as Kvorum's original does. Where the servers compute different values, the copy on
 * PostgreSQL may answer as PostgreSQL's original instead.
 */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { must } from '../../lib/assert.ts'
import { openFixture } from '../frontends/frontend-fixture.ts'
import { realClock } from '../frontends/real-clock.ts'
import { createDatabase, runOnce, type TestEndpoint } from '../programs/postgres/servers.ts'
import { SqlNode } from '../queries/sql-node.ts'
import type { DumpStep } from './dump-cases.ts'
import { answerLines } from './scripts.ts'
import { WireClient } from './wire-client.ts'

const HOST = '127.0.0.1'
const RELATIONS = `SELECT format('%I.%I', table_schema, table_name) FROM information_schema.tables
  WHERE table_schema NOT IN ('pg_catalog', 'information_schema', 'system')`

export interface RoundTripResult {
  /** The number of tables and views whose rows were compared. */
  readonly relations: number
  readonly differences: readonly string[]
}

interface ScratchDatabase {
  readonly client: WireClient
  readonly url: string
}

interface Probe {
  readonly text: string
  /** The definition that it tests. */
  readonly subject: string
}

/** Steps that either server refuses are left out, unless they are lenient. */
export async function roundTrip(
  steps: readonly DumpStep[],
  postgres: TestEndpoint,
): Promise<RoundTripResult> {
  const fixture = await openFixture(
    { postgresPort: 0 },
    new SqlNode({ clock: realClock }).withBackfill().executor,
  )
  const kvorum = { port: must(fixture.frontends.postgresPort, 'port'), admin: 'root' }
  try {
    return await withDatabase(kvorum, (ours) =>
      withDatabase(postgres, async (theirs) => {
        const { probes, relations } = await create(steps, ours.client, theirs.client)
        const { stdout: dump } = await run('pg_dump', ['--no-owner', ours.url], '')
        const [own, native] = await Promise.all([answersOf(ours, probes), answersOf(theirs, probes)])
        const [here, there] = await Promise.all([
          withDatabase(kvorum, (copy) => compare(dump, probes, [own], copy)),
          withDatabase(postgres, (copy) => compare(dump, probes, [own, native], copy)),
        ])
        const differences = [
          ...here.map((text) => `Kvorum: ${text}`),
          ...there.map((text) => `PostgreSQL: ${text}`),
        ]
        return { relations, differences }
      }),
    )
  } finally {
    await fixture.close()
  }
}

export async function withDatabase<T>(
  server: TestEndpoint,
  use: (database: ScratchDatabase) => Promise<T>,
): Promise<T> {
  const { port, admin: user } = server
  const database = await createDatabase(server)
  const client = await WireClient.open({ host: HOST, port }, { user, database })
  try {
    return await use({ client, url: `postgres://${user}@${HOST}:${port}/${database}` })
  } finally {
    client.close()
    await runOnce(server, 'postgres', `DROP DATABASE ${database} WITH (FORCE)`)
  }
}

function run(
  command: string,
  args: readonly string[],
  input: string,
): Promise<{ stdout: string; stderr: string }> {
  const running = promisify(execFile)(command, args, { maxBuffer: 2 ** 28 })
  running.child.stdin?.end(input)
  return running
}

async function create(
  steps: readonly DumpStep[],
  ours: WireClient,
  theirs: WireClient,
): Promise<{ probes: Probe[]; relations: number }> {
  const onBoth = async (text: string): Promise<boolean> => {
    const isDone = 'rows' in (await theirs.query(`BEGIN; ${text}`)) && 'rows' in (await ours.query(text))
    await theirs.query(isDone ? 'COMMIT' : 'ROLLBACK')
    return isDone
  }
  const probes: Probe[] = []
  const queries = new Map<unknown, string>()
  for (const [at, step] of steps.entries()) {
    if ('query' in step) {
      // The names of a query's columns may repeat, unlike those of a view.
      const answer = await theirs.query(`SELECT * FROM (${step.query.replace(/;$/, '')}) q LIMIT 0`)
      const names = 'rows' in answer ? answer.columns?.map((_column, i) => `c${i}`) : undefined
      if (names !== undefined) await onBoth(`CREATE VIEW view${at} (${names}) AS ${step.query}`)
      queries.set(`public.view${at}`, step.query)
    } else if (step.isLenient === true)
      assert.ok('rows' in (await ours.query(step.statement)), step.statement)
    else if (await onBoth(step.statement))
      for (const text of step.probes ?? []) probes.push({ text, subject: step.statement })
  }
  const listed = await ours.query(RELATIONS)
  assert.ok('rows' in listed)
  const reads = listed.rows.map(([name]) => ({
    text: `SELECT * FROM ${name}`,
    subject: queries.get(name) ?? '',
  }))
  return { probes: [...reads, ...probes], relations: reads.length }
}

async function answersOf({ client }: ScratchDatabase, probes: readonly Probe[]): Promise<string[]> {
  const answers: string[] = []
  for (const { text } of probes) answers.push(answerLines(text, await client.query(text)).join('\n'))
  return answers
}

async function compare(
  dump: string,
  probes: readonly Probe[],
  originals: readonly (readonly string[])[],
  copy: ScratchDatabase,
): Promise<string[]> {
  const { stderr } = await run('psql', ['-Xq', '--echo-errors', '-v', 'VERBOSITY=terse', copy.url], dump)
  const differences = stderr.split(/^(?=ERROR:)/m).filter((text) => text.startsWith('ERROR:'))
  const found = await answersOf(copy, probes)
  for (const [at, { text, subject }] of probes.entries()) {
    const [before, after] = [originals.map((answers) => answers[at]), found[at]]
    // What could not be restored has been reported already.
    const isMissing = stderr.includes('ERROR:') && after === '--> error 42P01'
    if (!before.includes(after) && !isMissing)
      differences.push(`${subject}\n${text}\n${before[0]}\nbut after the restore:\n${after}`)
  }
  return differences
}
