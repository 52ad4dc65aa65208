/**
 * Large-table benchmark: point updates of a table ten times the size of the block cache, first on a few rows that fit
 * in the cache and then on all rows. PostgreSQL gets the same amount of memory for its buffers.
 */

import { withCluster } from '../processes/cluster.ts'
import { httpLoad, httpLoadWithCpu } from './http-load.ts'
import type { Print } from './markdown-table.ts'
import { type PostgresServer, withPostgres } from './postgres.ts'
import { report, runner, type SqlRow, statement } from './sql-helpers.ts'

const CONNECTIONS = 64
const TEXT = 'v'.repeat(160)
/** Minimum size of a row, including its key and framing. */
const ROW_BYTES = 180
const ROWS_EACH = 2_500
/** Coprime to the number of rows, so that its multiples cover all of them. */
const STEP = 7_919
const TABLE = 'CREATE TABLE large (id BIGINT PRIMARY KEY, t TEXT, n INT)'
const UPDATE = 'UPDATE large SET n = n + 1 WHERE id = '

export async function largeTable(statements: number, rows: number, print: Print): Promise<SqlRow[]> {
  const memory = Math.ceil((rows * ROW_BYTES) / 10)
  // A twentieth of the rows takes half of the memory.
  const scopes = { 'update of few rows': Math.ceil(rows / 20), 'update of all rows': rows }
  return [
    ...(await measureOurs(statements, rows, memory, scopes, print)),
    ...(await withPostgres(print, (postgres) => measureTheirs(postgres, statements, rows, scopes, print), [
      `shared_buffers=${Math.ceil(memory / 1024)}kB`,
    ])),
  ]
}

type Scopes = Readonly<Record<string, number>>

function measureOurs(
  statements: number,
  rows: number,
  memory: number,
  scopes: Scopes,
  print: Print,
): Promise<SqlRow[]> {
  return withCluster({ size: 1, flags: { 'block-cache-bytes': memory } }, async (cluster) => {
    const { options, pid } = await cluster.leader()
    const port = options.httpPort
    const sql = runner(port)
    await sql(`CREATE NAMESPACE bench WITH (compatibility = 'postgresql'); USE bench; ${TABLE}`)
    for (let from = 0; from < rows; from += ROWS_EACH)
      await sql(`INSERT INTO bench.large VALUES ${valuesOf(from)}`)
    const found: SqlRow[] = []
    for (const [operation, among] of Object.entries(scopes)) {
      const request = (n: number): Buffer => statement(`${UPDATE}$1`, [(n * STEP) % among])
      const load = { port, connections: CONNECTIONS, requests: statements, request }
      await httpLoad(load)
      const { perSecond, p50Ms: ms, serverCpuUs } = await httpLoadWithCpu([pid], load)
      found.push(
        report({ target: 'kvorum', operation, connections: CONNECTIONS, perSecond, ms, serverCpuUs }, print),
      )
    }
    return found
  })
}

function measureTheirs(
  postgres: PostgresServer,
  statements: number,
  rows: number,
  scopes: Scopes,
  print: Print,
): SqlRow[] {
  postgres.sql(TABLE)
  for (let from = 0; from < rows; from += ROWS_EACH)
    postgres.sql(`INSERT INTO large VALUES ${valuesOf(from)}`)
  postgres.sql('CHECKPOINT; ANALYZE large')
  const target = `postgresql ${postgres.version}`
  return Object.entries(scopes).map(([operation, among]) => {
    const load = (): { perSecond: number; meanMs: number } =>
      postgres.load(`\\set id random(0, ${among - 1})\n${UPDATE}:id;`, CONNECTIONS, statements)
    load()
    const before = postgres.cpuUs()
    const { perSecond, meanMs: ms } = load()
    const serverCpuUs = Math.round((postgres.cpuUs() - before) / statements)
    return report({ target, operation, connections: CONNECTIONS, perSecond, ms, serverCpuUs }, print)
  })
}

function valuesOf(from: number): string {
  return Array.from({ length: ROWS_EACH }, (_, i) => `(${from + i}, '${TEXT}', 0)`).join()
}
