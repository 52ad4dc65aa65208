/**
 * SQL benchmark (`npm run bench -- --sql`): point INSERT, UPDATE and SELECT from 1 and 64 connections, queries over a
 * million rows, and updates of a table ten times the size of the cache. It interleaves runs on one Kvorum node, over
 * HTTP, and on one PostgreSQL node, through pgbench with prepared statements. Both sync every write, and both
 * run a query on one core.
 */

import type { Print } from './markdown-table.ts'
import { type SqlBenchOptions, type SqlRow, withSqlServers } from './sql-servers.ts'

const TEXT = 'v'.repeat(128)
const LARGE_TEXT = 'v'.repeat(160)
/** Minimum size of a row of the large table, including its key and framing. */
const LARGE_ROW_BYTES = 180

const TABLE = 'CREATE TABLE points (id BIGINT PRIMARY KEY, t TEXT, n INT)'
const INSERT = `INSERT INTO points VALUES ($1, '${TEXT}', 0)`
const UPDATE = 'UPDATE points SET n = n + 1 WHERE id = $1'
const SELECT = 'SELECT * FROM points WHERE id = $1'

const QUERIES = {
  filter: "SELECT COUNT(*) FROM facts WHERE n < 500 AND t <> 'x'",
  group: 'SELECT g, COUNT(*), SUM(n) FROM facts GROUP BY g ORDER BY g',
  sort: 'SELECT id FROM facts ORDER BY n DESC, id LIMIT 10',
} as const

/** The scanned table fits into this much cache on both servers. */
const SCAN_CACHE_BYTES = 512 * 1024 * 1024
/** A run repeats its query, because a process's CPU time is counted in ticks of 10 ms. */
const SCANS_PER_RUN = 5

export async function sqlBench(options: SqlBenchOptions, print: Print): Promise<SqlRow[]> {
  const rows: SqlRow[] = []
  for (const part of [points, scanBench, largeTable]) rows.push(...(await part(options, print)))
  return rows
}

function points(options: SqlBenchOptions, print: Print): Promise<SqlRow[]> {
  return withSqlServers(options, print, async ({ sql, compare }) => {
    await sql(TABLE)
    for (const connections of [64, 1]) {
      const count = connections === 1 ? Math.ceil(options.statements / 5) : options.statements
      const load = { connections, count, keys: options.statements }
      await compare({ ...load, operation: 'insert', text: INSERT, keys: 'new' })
      await compare({ ...load, operation: 'update', text: UPDATE })
      await compare({ ...load, operation: 'select', text: SELECT })
    }
  })
}

/** Only the queries (`npm run bench -- --scans`). */
export function scanBench(options: SqlBenchOptions, print: Print): Promise<SqlRow[]> {
  return withSqlServers(
    { ...options, cacheBytes: SCAN_CACHE_BYTES },
    print,
    async ({ sql, compare, fill }) => {
      await sql('CREATE TABLE facts (id BIGINT PRIMARY KEY, g INT, n INT, t TEXT)')
      await fill('facts', (n) => `(${n}, ${n % 100}, ${(n * 7_919) % 1_000}, 'text of row ${n}')`)
      for (const [operation, text] of Object.entries(QUERIES))
        await compare({ operation, text, connections: 1, count: SCANS_PER_RUN })
    },
  )
}

function largeTable(options: SqlBenchOptions, print: Print): Promise<SqlRow[]> {
  const { rows, statements } = options
  const cacheBytes = Math.ceil((rows * LARGE_ROW_BYTES) / 10)
  return withSqlServers({ ...options, cacheBytes }, print, async ({ sql, compare, fill }) => {
    await sql(TABLE)
    await fill('points', (n) => `(${n}, '${LARGE_TEXT}', 0)`)
    const load = { text: UPDATE, connections: 64, count: statements }
    // A twentieth of the rows takes half of the cache.
    await compare({ ...load, operation: 'update of cached rows', keys: Math.ceil(rows / 20) })
    await compare({ ...load, operation: 'update of any row', keys: rows })
  })
}
