/**
 * SQL benchmark (`npm run bench -- --sql`): point INSERT, UPDATE and SELECT over HTTP from 1 and 64 connections, and
 * queries over a million rows. It runs on one Kvorum node and, if Debian's packages are installed, on one PostgreSQL
 * node on the same machine. Both sync every write. Statements have parameters, and PostgreSQL's are prepared (pgbench).
 * PUT and GET of the same 128 bytes serve as a baseline. The last step updates a table that does not fit in memory.
 */

import { withCluster } from '../processes/cluster.ts'
import { cpuUs } from '../processes/statistics.ts'
import { encodeHttp, httpLoadWithCpu } from './http-load.ts'
import { largeTable } from './large-table.ts'
import type { Print } from './markdown-table.ts'
import { type PostgresServer, withPostgres } from './postgres.ts'
import { report, runner, type SqlRow, statement } from './sql-helpers.ts'

const KEYS = 100_000
const TEXT = 'v'.repeat(128)
const ROWS_EACH = 2_500

const POINTS = {
  insert: 'INSERT INTO points VALUES ($1, $2, 0)',
  update: 'UPDATE points SET n = n + 1 WHERE id = $1',
  select: 'SELECT * FROM points WHERE id = $1',
} as const

const QUERIES = {
  filter: 'SELECT COUNT(*) FROM facts WHERE n < 500 AND t <> $$x$$',
  group: 'SELECT g, COUNT(*), SUM(n) FROM facts GROUP BY g ORDER BY g',
  sort: 'SELECT id FROM facts ORDER BY n DESC, id LIMIT 10',
} as const

export async function sqlBench(statements: number, rows: number, print: Print): Promise<SqlRow[]> {
  const ours = await withCluster({ size: 1 }, async (cluster) => {
    const { options, pid } = await cluster.leader()
    return await measureOurs(options.httpPort, pid, statements, rows, print)
  })
  const theirs = await withPostgres(print, (postgres) => measureTheirs(postgres, statements, rows, print))
  return [...ours, ...theirs, ...(await largeTable(statements, rows, print))]
}

async function measureOurs(
  port: number,
  pid: number,
  statements: number,
  rows: number,
  print: Print,
): Promise<SqlRow[]> {
  const found: SqlRow[] = []
  const sql = runner(port)
  const point = async (
    operation: string,
    connections: number,
    request: (n: number) => Buffer,
  ): Promise<void> => {
    const count = connections === 1 ? Math.ceil(statements / 10) : statements
    const { perSecond, p50Ms, serverCpuUs } = await httpLoadWithCpu([pid], {
      port,
      connections,
      requests: count,
      request,
    })
    found.push(report({ target: 'kvorum', operation, connections, perSecond, ms: p50Ms, serverCpuUs }, print))
  }
  await sql("CREATE NAMESPACE bench WITH (compatibility = 'postgresql')")
  await sql('CREATE TABLE bench.points (id BIGINT PRIMARY KEY, t TEXT, n INT)')
  let id = 0
  for (const connections of [1, 64]) {
    await point('insert', connections, () => statement(POINTS.insert, [id++, TEXT]))
    await point('update', connections, (n) => statement(POINTS.update, [n % id]))
    await point('select', connections, (n) => statement(POINTS.select, [n % id]))
    await point('put', connections, (n) => encodeHttp('PUT', `/v1/kv/key:${n % KEYS}`, TEXT))
    await point('get', connections, (n) => encodeHttp('GET', `/v1/kv/key:${n % KEYS}`))
  }
  await sql('CREATE TABLE bench.facts (id BIGINT PRIMARY KEY, g INT, n INT, t TEXT)')
  for (let from = 0; from < rows; from += ROWS_EACH) {
    const values = Array.from({ length: ROWS_EACH }, (_, i) => factOf(from + i))
    await sql(`INSERT INTO bench.facts VALUES ${values.join(',')}`)
  }
  for (const [operation, text] of Object.entries(QUERIES)) {
    const [before, sinceMs] = [cpuUs([pid]), performance.now()]
    await sql(text.replace('facts', 'bench.facts'))
    const ms = Math.round(performance.now() - sinceMs)
    found.push(
      report({ target: 'kvorum', ...query(operation, ms), serverCpuUs: cpuUs([pid]) - before }, print),
    )
  }
  return found
}

function measureTheirs(postgres: PostgresServer, statements: number, rows: number, print: Print): SqlRow[] {
  const found: SqlRow[] = []
  const target = `postgresql ${postgres.version}`
  postgres.sql('CREATE TABLE points (id BIGINT PRIMARY KEY, t TEXT, n INT); CREATE SEQUENCE ids')
  const scripts = {
    insert: `INSERT INTO points VALUES (nextval('ids'), '${TEXT}', 0);`,
    update: '\\set id random(1, :last)\nUPDATE points SET n = n + 1 WHERE id = :id;',
    select: '\\set id random(1, :last)\nSELECT * FROM points WHERE id = :id;',
  }
  for (const connections of [1, 64]) {
    for (const [operation, script] of Object.entries(scripts)) {
      const last = postgres.sql('SELECT last_value FROM ids').trim()
      const count = connections === 1 ? Math.ceil(statements / 10) : statements
      const before = postgres.cpuUs()
      const { perSecond, meanMs } = postgres.load(script.replace(':last', last), connections, count)
      const serverCpuUs = Math.round((postgres.cpuUs() - before) / count)
      found.push(report({ target, operation, connections, perSecond, ms: meanMs, serverCpuUs }, print))
    }
  }
  postgres.sql('CREATE TABLE facts (id BIGINT PRIMARY KEY, g INT, n INT, t TEXT)')
  for (let from = 0; from < rows; from += 100_000) {
    const values = Array.from({ length: Math.min(100_000, rows - from) }, (_, i) => factOf(from + i))
    postgres.sql(`INSERT INTO facts VALUES ${values.join(',')}`)
  }
  postgres.sql('ANALYZE facts')
  for (const [operation, text] of Object.entries(QUERIES)) {
    const [before, sinceMs] = [postgres.cpuUs(), performance.now()]
    postgres.sql(text)
    const ms = Math.round(performance.now() - sinceMs)
    found.push(report({ target, ...query(operation, ms), serverCpuUs: postgres.cpuUs() - before }, print))
  }
  return found
}

function query(
  operation: string,
  ms: number,
): Pick<SqlRow, 'operation' | 'connections' | 'perSecond' | 'ms'> {
  return { operation, connections: 1, perSecond: Math.round(1_000 / ms), ms }
}

function factOf(n: number): string {
  return `(${n}, ${n % 100}, ${(n * 7_919) % 1_000}, 'text of row ${n}')`
}
