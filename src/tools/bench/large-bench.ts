/**
 * Benchmark of large transactions (`npm run bench -- --large`), interleaved with PostgreSQL. The table has a primary
 * key, two more indexes and a foreign key.
 */

import assert from 'node:assert/strict'
import {
  type ComparedServer,
  compareCases,
  type LongStatementOptions,
  measure,
  type ProbedRun,
  prepare,
  selectCases,
  withComparedServers,
} from './long-statements.ts'
import { type Print, withCommas } from './markdown-table.ts'

interface LargeCase {
  readonly id: string
  readonly verb: 'INSERT' | 'UPDATE' | 'DELETE'
  readonly rows: number
  /** Of the payload of inserted rows. */
  readonly bytes?: number
  /** The statement runs between BEGIN and COMMIT. */
  readonly isInBlock?: boolean
}

const [NARROW, WIDE] = [40, 700]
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

export function largeBench(options: LongStatementOptions, print: Print): Promise<object[]> {
  const { rows: tableRows } = options
  assert.ok(tableRows >= 25_000, '--rows requires at least 25000')
  const cases = selectCases(casesOf(tableRows), options)
  // The table is a window that slides over the ids, so that it has the same size before every run.
  const oldestIds = new Map<ComparedServer, number>()
  const run = async (
    server: ComparedServer,
    { verb, rows, bytes, isInBlock }: LargeCase,
  ): Promise<ProbedRun> => {
    const oldest = oldestIds.get(server) ?? 0
    const [append, trim] = [insert(oldest + tableRows, rows, bytes), deleteBefore(oldest + rows)]
    const update = `UPDATE events SET amount = amount + 1 WHERE id BETWEEN ${oldest} AND ${oldest + rows - 1}`
    const text = { INSERT: append, UPDATE: update, DELETE: trim }[verb]
    const answer = `${verb} ${verb === 'INSERT' ? '0 ' : ''}${rows}`
    const measured = await measure(server, { text, answer, isInBlock, otherWrite: OTHER_WRITE })
    if (verb !== 'UPDATE') oldestIds.set(server, oldest + rows)
    await prepare(server, ...{ INSERT: [trim], UPDATE: [], DELETE: [append] }[verb])
    return measured
  }
  return withComparedServers(options, async (servers) => {
    print(`Loading ${withCommas(tableRows)} rows`)
    for (const server of servers) await prepare(server, ...SCHEMA, insert(0, tableRows), OTHER_ROW)
    const compared = cases.map((each) => ({
      name: nameOf(each),
      run: (server: ComparedServer) => run(server, each),
    }))
    return compareCases(servers, compared, options, print)
  })
}

function nameOf({ verb, rows, bytes, isInBlock }: LargeCase): string {
  return `${isInBlock ? 'Commit' : verb} of ${withCommas(rows)} ${bytes === WIDE ? 'wide ' : ''}rows`
}
