/** Tests that a bulk load stores and reports what the ordinary path does, also if it fails. */
import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { after, before, test } from 'node:test'
import { extendedTest } from '../../testing/extended.ts'
import { NO_REFUSALS, openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { pause, until } from '../../testing/processes/wait.ts'
import { runImport } from '../import.ts'
import type { ImportOptions } from '../options.ts'
import type { ImportSummary } from '../summary.ts'
import { errorsOf, testContext, Workbench } from '../testing/workbench.ts'
import { WAITERS_POLL_MS } from './bulk-load.ts'

let cluster: TestCluster
let bench: Workbench

before(async () => {
  cluster = await openCluster({ size: 1, flags: NO_REFUSALS })
  bench = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
})
after(() => cluster.close())

function post(body: string, headers = {}): Promise<Response> {
  const url = `http://127.0.0.1:${cluster.node(0).options.httpPort}/v1/api/sql`
  return fetch(url, { method: 'POST', headers: { 'content-type': 'application/json', ...headers }, body })
}

async function sql(text: string): Promise<unknown[][]> {
  const response = await post(JSON.stringify({ sql: text, dialect: 'postgres' }))
  const { results, error } = (await response.json()) as { results: { rows?: unknown[][] }[]; error: unknown }
  assert.equal(error, null)
  return results[0]?.rows ?? []
}

/** What a proxy does with a request: it may wait, or lose the request or its response. */
type Interference = (
  text: string,
) => Promise<'request' | 'response' | undefined> | 'request' | 'response' | undefined

/** Returns the summary, and the first word of each statement that writes. */
async function importThrough(
  path: string,
  options: ImportOptions,
  interfere: Interference = () => undefined,
  stop?: AbortSignal,
): Promise<ImportSummary & { verbs: string }> {
  const verbs: string[] = []
  const proxy = createServer(async (incoming, outgoing) => {
    const body = `${Buffer.concat(await incoming.toArray())}`
    const text: string = JSON.parse(body).sql
    verbs.push(...(/^(?:COPY|COMMIT|INSERT)/.exec(text) ?? []))
    const lost = await interfere(text)
    if (lost === 'request') return outgoing.destroy()
    const key = incoming.headers['idempotency-key']
    const response = await post(body, key === undefined ? {} : { 'idempotency-key': key })
    const answer = await response.text()
    return lost === 'response' ? outgoing.destroy() : outgoing.writeHead(response.status).end(answer)
  })
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
  try {
    const target = { url: [`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`] }
    const summary = await runImport(path, options, target, testContext({}, stop))
    return { ...summary, verbs: [...new Set(verbs)].join(' ') }
  } finally {
    proxy.close()
  }
}

/** The rows take three requests. */
const ROWS = 14_000
const NOTE = 'x'.repeat(200)
let tables = 0

/** A table and a file for it, in which row `n` is on line `n + 1`. */
async function prepared(lineOf = (n: number) => `${n},1`, key = 'PRIMARY KEY'): Promise<[string, string]> {
  const table = `t${++tables}`
  await sql(`CREATE TABLE ${table} (n int ${key}, price numeric(5, 1), note text)`)
  const lines = Array.from({ length: ROWS }, (_, at) => `${lineOf(at + 1)},${NOTE}\n`)
  return [table, bench.write(`${table}.csv`, `n,price,note\n${lines.join('')}`)]
}

async function assertRows(table: string, count: number): Promise<void> {
  const found = await sql(`SELECT count(*)::int, count(DISTINCT n)::int, max(n) FROM ${table} WHERE n > 0`)
  assert.deepEqual(found, [[count, count, count]])
}

test('cells in unusual forms are stored as the ordinary path stores them', async () => {
  const cells = {
    bytea: ['"[1,2]"', 'plain', '\\x00ff'],
    timestamp: ['2024-01-31 13:45:00+05', '1700000000000000', '31 Jan 2024', 'infinity'],
    timestamptz: ['2024-01-31 13:45', '0044-03-15 12:00:00 BC', '2024-01-31 23:59:60'],
    date: ['2024-01-31T23:00:00-05', '20240131', '-infinity'],
    time: ['1:02 pm', '24:00:00'],
    interval: ['-1 day 02:00:00', '1 year 2 months'],
    'numeric(6, 2)': ['1.005', '-1e2', '+.5'],
    float8: ['1e-7', '-0', 'NaN'],
    real: ['0.1', '1e10'],
    boolean: ['YES', ' off '],
    'char(4)': ['ab', 'ab     '],
    text: ['"a\tb\\N\r\n\\."', '"\\N"', '""', '', 'é😀'],
    json: ['"{""b"":1,  ""a"":""\\n""}"'],
    jsonb: ['"{""b"":1e2,""a"":""\\u00e9""}"'],
    'int[]': ['"{1,NULL}"'],
    uuid: ['{0F8FAD5BD9CB469FA16570867728950E}'],
  }
  const columns = Object.keys(cells).map((type, at) => `c${at} ${type}`)
  await sql(
    `CREATE TABLE bulk (n serial PRIMARY KEY, ${columns}); CREATE TABLE plain (n serial PRIMARY KEY, ${columns})`,
  )
  const lineOf = (row: number): string =>
    `${Object.values(cells).map((texts) => texts[row] ?? (row < 5 ? texts[0] : ''))}`
  const lines = Array.from({ length: 5_100 }, (_, row) => (row < 5 ? lineOf(row) : `b${lineOf(row)}`))
  const path = bench.write('forms.csv', `${columns.map((_, at) => `c${at}`)}\n${lines.join('\n')}\n`)
  const bulk = await importThrough(path, { table: 'bulk' })
  const plain = await importThrough(path, { table: 'plain', onConflict: 'skip' })
  assert.deepEqual([errorsOf(bulk), bulk.verbs, plain.verbs], [[], 'COPY COMMIT', 'INSERT'])
  assert.deepEqual([bulk.written, bulk.warnings], [plain.written, plain.warnings])
  const rowsOf = (table: string): Promise<unknown> =>
    sql(`SELECT t::text FROM ${table} t WHERE n < 8 ORDER BY n`)
  assert.deepEqual(await rowsOf('bulk'), await rowsOf('plain'))
})

test('a late duplicate is reported with its line, after all rows before it, and each warning counts once', async () => {
  const [table, path] = await prepared((n) => `${n === 12_000 ? 5 : n},${n < 4 ? 0.25 : 1}`)
  const summary = await importThrough(path, { table })
  assert.match(errorsOf(summary).join(), /^12001: Primary key violation: value '5'/)
  assert.deepEqual(
    [summary.verbs, summary.written, summary.stopped?.resume_at],
    ['COPY INSERT', 11_999, 12_001],
  )
  assert.match(summary.warnings.join(), /dropped decimal places: "0.25" and 2 more$/)
  await assertRows(table, 11_999)
})

test('an invalid cell and Ctrl-C commit the rows before them', async () => {
  const [table, path] = await prepared((n) => `${n},${n === 8_000 ? 'x' : 1}`)
  const summary = await importThrough(path, { table })
  assert.deepEqual(
    [summary.verbs, summary.written, summary.stopped?.resume_at],
    ['COPY COMMIT', 7_999, 8_001],
  )
  await assertRows(table, 7_999)

  const [other, whole] = await prepared()
  const stop = new AbortController()
  const interrupt: Interference = (text) => void (text.includes('relrowsecurity') && stop.abort())
  const { written, stopped, verbs } = await importThrough(whole, { table: other }, interrupt, stop.signal)
  assert.deepEqual([verbs, stopped?.reason, stopped?.resume_at], ['COPY COMMIT', 'Interrupted', written + 2])
  await assertRows(other, written)
})

extendedTest('rows without a key are stored once, whichever message is lost', async () => {
  const losses = [
    ['COPY', 'response', 'COPY INSERT'],
    ['COMMIT', 'response', 'COPY COMMIT'],
    ['COMMIT', 'request', 'COPY COMMIT'],
  ] as const
  for (const [verb, lost, verbs] of losses) {
    const [table, path] = await prepared(undefined, '')
    let count = 0
    const summary = await importThrough(path, { table }, (text) =>
      text.startsWith(verb) && count++ === 0 ? lost : undefined,
    )
    assert.deepEqual([errorsOf(summary), summary.written, summary.verbs], [[], ROWS, verbs])
    await assertRows(table, ROWS)
  }
})

extendedTest('a load commits when another session waits for its table', async () => {
  const [table] = await prepared()
  const lines = Array.from({ length: 3 * ROWS }, (_, at) => `${at + 1},${NOTE}\n`)
  let other: Promise<unknown> | undefined
  const summary = await importThrough(
    bench.write('long.csv', `n,note\n${lines.join('')}`),
    { table },
    async (text) => {
      if (!text.startsWith('COPY') || other !== undefined) return undefined
      other = sql(`INSERT INTO ${table} VALUES (0)`)
      await until('the wait', async () => (await sql('SELECT 1 FROM pg_locks WHERE NOT granted')).length > 0)
      await pause(WAITERS_POLL_MS)
      return undefined
    },
  )
  await other
  assert.deepEqual([errorsOf(summary), summary.verbs], [[], 'COPY COMMIT INSERT'])
  await assertRows(table, 3 * ROWS)
})

test('a dump copies each large table, and finds the row that violates a constraint', async () => {
  const block = (table: string, last: string): string => {
    const lines = Array.from({ length: 6_000 }, (_, at) => `${at + 1}\t${at === 0 ? 'a\\tb\\\\' : '\\N'}\n`)
    const create = `CREATE TABLE ${table} (n int CHECK (n > 0), note text);`
    return `${create}\nCOPY ${table} FROM stdin;\n${lines.join('')}${last}\\.\n`
  }
  const summary = await importThrough(bench.write('two.sql', block('one', '') + block('two', '0\tx\n')), {})
  assert.match(errorsOf(summary).join(), /^12006: new row for relation "two" violates check constraint/)
  assert.deepEqual([summary.verbs, summary.rows], ['COPY COMMIT INSERT', 12_000])
  await assertRows('one', 6_000)
  await assertRows('two', 6_000)
  assert.deepEqual(await sql('SELECT note FROM one WHERE note IS NOT NULL'), [['a\tb\\']])
})
