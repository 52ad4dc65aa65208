/**
 * Benchmark of bulk work (`npm run bench -- --large`), interleaved with PostgreSQL. The table has a primary key, two
 * more indexes and a foreign key. Another client inserts and updates other rows of it meanwhile.
 */

import assert from 'node:assert/strict'
import {
  type ComparedServer,
  compareCases,
  type LongStatementOptions,
  type MeasuredStatement,
  measure,
  type ProbedRun,
  prepare,
  selectCases,
  withComparedServers,
} from './long-statements.ts'
import { type Print, withCommas } from './markdown-table.ts'

interface LargeCase {
  readonly id: string
  readonly name: string
  /** The ids of the table's rows begin at `oldest`. */
  step(oldest: number): LargeStep
}

interface LargeStep extends Omit<MeasuredStatement, 'otherWrites'> {
  /** These statements run before and after it, and are not measured. */
  readonly before?: readonly string[]
  readonly after?: readonly string[]
  /** How many of the oldest rows have then been replaced by new ones. */
  readonly replaced?: number
}

const [NARROW, WIDE] = [40, 700]
const TENANTS = [
  'CREATE TABLE tenants (id int PRIMARY KEY)',
  'INSERT INTO tenants SELECT generate_series(0, 99)',
]
const tableOf = (name: string): string[] => [
  `CREATE TABLE ${name} (id int PRIMARY KEY, tenant int NOT NULL REFERENCES tenants, created bigint NOT NULL,
    amount int NOT NULL, payload text)`,
  `CREATE INDEX ON ${name} (created)`,
  `CREATE INDEX ON ${name} (tenant, amount)`,
]
/** No case changes the rows with negative ids. */
const OTHER_ROW = "INSERT INTO events VALUES (-1, 0, 1e15, 0, '')"
const OTHER_WRITES = [
  'UPDATE events SET amount = amount + 1 WHERE id = -1',
  "INSERT INTO events VALUES (-1 - $n, 0, 1e15, 0, '')",
]
const DELETE_OTHER_ROWS = 'DELETE FROM events WHERE id < -1'
/** A prime. The remainders of multiples scatter consecutive numbers. */
const SCATTER = 1_000_003
const LINES_PER_MESSAGE = 1_000

const insert = (first: number, rows: number, bytes = NARROW): string =>
  `INSERT INTO events SELECT n, n % 100, n, n % 9973, rpad((n * 7919::bigint % ${SCATTER})::text, ${bytes}, 'x')
    FROM generate_series(${first}, ${first + rows - 1}) n`
const deleteBefore = (created: number): string => `DELETE FROM events WHERE created < ${created}`

/** The rows of insert(), in the text format of COPY. */
function copyInput(first: number, rows: number): Buffer[] {
  const lines = Array.from({ length: rows }, (_, at) => {
    const n = first + at
    return `${n}\t${n % 100}\t${n}\t${n % 9_973}\t${`${(n * 7_919) % SCATTER}`.padEnd(NARROW, 'x')}\n`
  })
  return Array.from({ length: Math.ceil(rows / LINES_PER_MESSAGE) }, (_, at) =>
    Buffer.from(lines.slice(at * LINES_PER_MESSAGE, (at + 1) * LINES_PER_MESSAGE).join('')),
  )
}

/** The table is a window that slides over the ids, so that it has the same size before every run. */
function casesOf(tableRows: number): readonly LargeCase[] {
  const tenth = Math.ceil(tableRows / 10)
  const index = (id: string, type: string, column: string): LargeCase => ({
    id,
    name: `CREATE INDEX, ${type}`,
    step: () => ({
      text: `CREATE INDEX added ON events (${column})`,
      answer: 'CREATE INDEX',
      after: ['DROP INDEX added'],
    }),
  })
  const update = (id: string, rows: number): LargeCase => ({
    id,
    name: `UPDATE of ${withCommas(rows)} rows`,
    step: (oldest) => ({
      text: `UPDATE events SET amount = amount + 1 WHERE id BETWEEN ${oldest} AND ${oldest + rows - 1}`,
      answer: `UPDATE ${rows}`,
    }),
  })
  const append = (id: string, rows: number, isInBlock: boolean, bytes = NARROW): LargeCase => ({
    id,
    name: `${isInBlock ? 'Commit' : 'INSERT'} of ${withCommas(rows)} ${bytes === WIDE ? 'wide ' : ''}rows`,
    step: (oldest) => ({
      text: insert(oldest + tableRows, rows, bytes),
      answer: `INSERT 0 ${rows}`,
      isInBlock,
      after: [deleteBefore(oldest + rows)],
      replaced: rows,
    }),
  })
  return [
    index('index', 'integer', 'amount'),
    index('text', 'text', 'payload'),
    update('update', 25_000),
    append('insert', 50_000, false),
    {
      id: 'delete',
      name: `DELETE of ${withCommas(tenth)} rows`,
      step: (oldest) => ({
        text: deleteBefore(oldest + tenth),
        answer: `DELETE ${tenth}`,
        after: [insert(oldest + tableRows, tenth)],
        replaced: tenth,
      }),
    },
    update('all', tableRows),
    {
      id: 'copy',
      name: `COPY of ${withCommas(tenth)} rows into the table`,
      step: (oldest) => ({
        text: 'COPY events FROM STDIN',
        input: copyInput(oldest + tableRows, tenth),
        answer: `COPY ${tenth}`,
        after: [deleteBefore(oldest + tenth)],
        replaced: tenth,
      }),
    },
    {
      id: 'load',
      name: `COPY of ${withCommas(tableRows)} rows into an empty table`,
      step: () => ({
        before: tableOf('loaded'),
        text: 'COPY loaded FROM STDIN',
        input: copyInput(0, tableRows),
        answer: `COPY ${tableRows}`,
        after: ['DROP TABLE loaded'],
      }),
    },
    ...[3_000, 5_000, 15_000].map((count) => append(`${count}`, count, true)),
    // Its rows stay in the table, so it comes last.
    append('wide', 20_000, true, WIDE),
  ]
}

export function largeBench(options: LongStatementOptions, print: Print): Promise<object[]> {
  const { rows: tableRows } = options
  assert.ok(tableRows >= 25_000, '--rows requires at least 25000')
  const cases = selectCases(casesOf(tableRows), options)
  const oldestIds = new Map<ComparedServer, number>()
  const run = async (server: ComparedServer, { step }: LargeCase): Promise<ProbedRun> => {
    const oldest = oldestIds.get(server) ?? 0
    const { before, after = [], replaced = 0, ...statement } = step(oldest)
    if (before) await prepare(server, ...before)
    const measured = await measure(server, { ...statement, otherWrites: OTHER_WRITES })
    oldestIds.set(server, oldest + replaced)
    await prepare(server, DELETE_OTHER_ROWS, ...after)
    return measured
  }
  return withComparedServers(options, async (servers) => {
    print(`Loading ${withCommas(tableRows)} rows`)
    for (const server of servers)
      await prepare(server, ...TENANTS, ...tableOf('events'), insert(0, tableRows), OTHER_ROW)
    const compared = cases.map((each) => ({
      name: each.name,
      run: (server: ComparedServer) => run(server, each),
    }))
    return compareCases(servers, compared, options, print)
  })
}
