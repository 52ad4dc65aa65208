/**
 * Benchmark of migrations (`npm run bench -- --migrations`), interleaved with PostgreSQL: the load of a table, new
 * constraints and indexes on it, and a filter on a jsonb member. Each change is undone after its run, so every case
 * finds the table with only its primary key.
 */

import {
  type ComparedCase,
  type ComparedServer,
  compareCases,
  type LongStatementOptions,
  measure,
  prepare,
  selectCases,
  withComparedServers,
} from './long-statements.ts'
import { type Print, withCommas } from './markdown-table.ts'

interface MigrationOptions extends LongStatementOptions {
  /** Both caches hold the table, and PostgreSQL has no parallel workers. Otherwise both servers have their defaults. */
  readonly isCached: boolean
}

interface Migration {
  readonly id: string
  readonly name: string
  readonly text: string
  readonly answer: string
  readonly isInBlock?: boolean
  /** These statements run before and after each run, and are not measured. */
  readonly before?: readonly string[]
  readonly after?: readonly string[]
}

/** Enough for a row of `orders` and its index entries, in either server. */
const CACHED_ROW_BYTES = 400
const COUPONS = 50
/** A prime. Multiplying by it scatters consecutive numbers. */
const SCATTER = 2_654_435_761

const ORDERS = [
  `CREATE TABLE orders (id bigint PRIMARY KEY, customer_id int, status text, total numeric, created timestamptz,
    note text, meta jsonb)`,
  // The load leaves this row to the probing writer.
  "INSERT INTO orders VALUES (-1, 0, 'new', 0, '2020-01-01 00:00Z', 'another order', '{}')",
]
const OTHER_WRITE = 'UPDATE orders SET total = total + 1 WHERE id = -1'
/** Reads every row, which brings the table into the cache. */
const SCAN = "SELECT count(*) FROM orders WHERE status = ''"

/** A note has eight words: common ones, stop words, and two that are rare. */
const load = (rows: number, customers: number): string =>
  `INSERT INTO orders SELECT n, n * ${SCATTER} % ${customers},
    CASE n % 4 WHEN 0 THEN 'new' WHEN 1 THEN 'paid' WHEN 2 THEN 'shipped' ELSE 'returned' END,
    n % 100000 * 0.01, timestamptz '2024-01-01 00:00Z' + n * interval '1 second',
    'item' || n * ${SCATTER} % 99991 || ' ordered online and shipped from depot' || n % 997 || ' quickly',
    jsonb_build_object('channel', 'web', 'coupon', n % ${COUPONS}, 'gift', n % 7 = 0, 'items', n % 9,
      'session', 'visit-' || n)
    FROM generate_series(1::bigint, ${rows}) n`

function casesOf(rows: number, customers: number): readonly Migration[] {
  const constraint = (id: string, name: string, definition: string): Migration => ({
    id,
    name,
    text: `ALTER TABLE orders ADD CONSTRAINT added ${definition}`,
    answer: 'ALTER TABLE',
    after: ['ALTER TABLE orders DROP CONSTRAINT added'],
  })
  const index = (id: string, name: string, definition: string, verb = 'CREATE INDEX'): Migration => ({
    id,
    name: `${verb}, ${name}`,
    text: `${verb} added ON orders ${definition}`,
    answer: 'CREATE INDEX',
    after: ['DROP INDEX added'],
  })
  const inBlock = (each: Migration): Migration => ({
    ...each,
    id: `${each.id}-block`,
    name: `${each.name}, in a transaction`,
    isInBlock: true,
  })
  const foreignKey = constraint('fk', 'ADD FOREIGN KEY', 'FOREIGN KEY (customer_id) REFERENCES customers')
  const integerIndex = index('index', 'integer', '(customer_id)')
  return [
    {
      id: 'load',
      name: 'INSERT … SELECT',
      text: load(rows, customers),
      answer: `INSERT 0 ${rows}`,
      before: ['DROP TABLE IF EXISTS orders', ...ORDERS],
      after: [SCAN],
    },
    {
      id: 'json',
      name: 'count(*) with a jsonb filter',
      text: "SELECT count(*) FROM orders WHERE meta->>'coupon' = '7'",
      answer: `${Math.floor((rows - 7) / COUPONS) + 1}`,
    },
    foreignKey,
    {
      ...foreignKey,
      id: 'fk-indexed',
      name: 'ADD FOREIGN KEY on an indexed column',
      before: ['CREATE INDEX existing ON orders (customer_id)'],
      after: ['ALTER TABLE orders DROP CONSTRAINT added', 'DROP INDEX existing'],
    },
    constraint('check', 'ADD CHECK', 'CHECK (total >= 0)'),
    {
      id: 'not-null',
      name: 'SET NOT NULL',
      text: 'ALTER TABLE orders ALTER status SET NOT NULL',
      answer: 'ALTER TABLE',
      after: ['ALTER TABLE orders ALTER status DROP NOT NULL'],
    },
    integerIndex,
    index('text', 'text', '(note)'),
    index('unique', 'two columns', '(customer_id, created)', 'CREATE UNIQUE INDEX'),
    index('concurrently', 'integer', '(customer_id)', 'CREATE INDEX CONCURRENTLY'),
    inBlock(integerIndex),
    inBlock(foreignKey),
    index('gin', 'GIN', "USING gin (to_tsvector('english', note))", 'CREATE INDEX CONCURRENTLY'),
  ]
}

export function migrationsBench(options: MigrationOptions, print: Print): Promise<object[]> {
  const { rows, isCached } = options
  const customers = Math.ceil(rows / 10)
  const cases = selectCases(casesOf(rows, customers), options)
  const compare = async (servers: readonly ComparedServer[]): Promise<object[]> => {
    print(
      `${withCommas(rows)} rows, ${isCached ? 'cached and without parallel workers' : 'default settings'}`,
    )
    for (const server of servers) {
      await prepare(
        server,
        'CREATE TABLE customers (id int PRIMARY KEY, name text)',
        `INSERT INTO customers SELECT n, 'customer ' || n FROM generate_series(0, ${customers - 1}) n`,
        ...(cases[0]?.id === 'load' ? [] : [...ORDERS, load(rows, customers), SCAN]),
      )
    }
    return compareCases(servers, cases.map(comparedCase), options, print)
  }
  if (!isCached) return withComparedServers(options, compare)
  const cacheMiB = 128 + Math.ceil((rows * CACHED_ROW_BYTES) / 2 ** 20)
  return withComparedServers(
    options,
    compare,
    [
      `shared_buffers=${cacheMiB}MB`,
      'max_parallel_workers_per_gather=0',
      'max_parallel_maintenance_workers=0',
    ],
    { 'block-cache-bytes': `${cacheMiB * 2 ** 20}` },
  )
}

function comparedCase({ name, text, answer, isInBlock, before, after }: Migration): ComparedCase {
  return {
    name,
    run: async (server) => {
      if (before) await prepare(server, ...before)
      const run = await measure(server, { text, answer, isInBlock, otherWrites: [OTHER_WRITE] })
      if (after) await prepare(server, ...after)
      return run
    },
  }
}
