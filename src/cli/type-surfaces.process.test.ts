/** Tests that a value of each type, and an array of it, pass unchanged through every interface of a node (F17). */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { type Client, connect } from '../client/web.ts'
import { must } from '../lib/assert.ts'
import { askDuckDb, skipWithoutDuckDb } from '../testing/duckdb.ts'
import { TYPE_SAMPLES, UNCOMPARED_SAMPLES } from '../testing/postgres/type-samples.ts'
import { int32 } from '../testing/postgres/wire-client.ts'
import { openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import { until } from '../testing/processes/wait.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { errorsOf, Workbench } from '../transfer/testing/workbench.ts'

const SAMPLES = [...TYPE_SAMPLES, ...UNCOMPARED_SAMPLES]
const COLUMNS = SAMPLES.flatMap(([type, text], at) => [
  { name: `value${at}`, type, value: text },
  { name: `array${at}`, type: `${type}[]`, value: [text, null] },
])
const COMPARED = COLUMNS.slice(0, 2 * TYPE_SAMPLES.length)
const ROW = { id: 1, ...Object.fromEntries(COLUMNS.map(({ name, value }) => [name, value])) }
const INSERT = {
  text: `INSERT INTO t VALUES (1, ${COLUMNS.map((_column, at) => `$${at + 1}`)}) RETURNING *`,
  params: COLUMNS.map(({ value }) => value),
}

const BIN = '/usr/lib/postgresql/15/bin'

const folder = testDirectory()
let cluster: TestCluster
let db: Client
let files: Workbench
let postgresUrl: string

before(async () => {
  cluster = await openCluster({ size: 1, flags: { 'postgres-port': 0 } })
  const node = cluster.node(0)
  const port = await until('the port is logged', () => /postgresPort\W+(\d+)/.exec(node.output)?.[1] ?? null)
  postgresUrl = `postgres://root@127.0.0.1:${port}/kvorum`
  files = new Workbench(folder, node.options.redisPort)
  db = await connect(`http://127.0.0.1:${node.options.httpPort}`, { dialect: 'postgres', timeoutMs: 100_000 })
  const columns = COLUMNS.map(({ name, type, value }, at) =>
    typeof value === 'string'
      ? `${name} ${type} DEFAULT $$${value}$$ CHECK (${name}${at < COMPARED.length ? '' : '::text'} = $$${value}$$)`
      : `${name} ${type}`,
  )
  await db.query(
    'CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION ltree; CREATE EXTENSION vector',
  )
  await db.query(`CREATE TABLE t (id int PRIMARY KEY, ${columns})`)
  await db.query(INSERT)
})

after(async () => {
  await db?.close()
  await cluster?.close()
})

async function run(program: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(`${BIN}/${program}`, ['-d', postgresUrl, ...args])
}

/** Removes the row with a statement, and checks that `restore` brings it back. */
async function checkRestored(removal: string, restore: () => Promise<unknown>): Promise<void> {
  await db.query(removal)
  await restore()
  assert.deepEqual(await db.query('TABLE t'), [ROW])
}

function withoutSystemColumns(row: object): object {
  return Object.fromEntries(Object.entries(row).filter(([name]) => !name.startsWith('_')))
}

for (const dialect of ['postgres', 'classic'] as const) {
  test(`F17: the client writes, compares and reads them in ${dialect}`, async () => {
    await db.query('DELETE FROM t')
    assert.deepEqual((await db.query(INSERT, { dialect })).map(withoutSystemColumns), [ROW])
    const conditions = COMPARED.map(({ name }, at) => `${name} = $${at + 1}`).join(' AND ')
    const text = `SELECT DISTINCT ${COMPARED.map(({ name }) => name)} FROM t WHERE ${conditions}`
    assert.deepEqual(await db.query({ text, params: COMPARED.map(({ value }) => value) }, { dialect }), [
      Object.fromEntries(COMPARED.map(({ name, value }) => [name, value])),
    ])
  })
}

for (const format of ['text', 'csv', 'binary']) {
  test(`F17: COPY in the format ${format}`, async () => {
    const copy = (direction: string) =>
      run('psql', '-Xc', `\\copy t ${direction} '${files.path(format)}' (FORMAT ${format})`)
    await copy('TO')
    await checkRestored('DELETE FROM t', () => copy('FROM'))
    if (format !== 'binary') return
    const written = readFileSync(files.path(format), 'hex')
    for (const [type, , hex] of SAMPLES)
      assert.equal(written.split(int32(hex.length / 2).toString('hex') + hex).length - 1, 2, type)
  })
}

for (const format of ['csv', 'jsonl', 'parquet']) {
  test(`F17: export and import as ${format}`, async () => {
    const [name, options] = [`t.${format}`, { table: 'public.t' }]
    await files.export(name, options)
    await checkRestored('DELETE FROM t', async () =>
      assert.deepEqual(errorsOf(await files.import(files.path(name), options)), []),
    )
  })
}

test('F17: dumps have the values, defaults and checks', async () => {
  await files.export('export.sql')
  await run('pg_dump', '--inserts', '-f', files.path('dump.sql'))
  for (const name of ['export.sql', 'dump.sql'])
    await checkRestored('DROP TABLE t; DROP EXTENSION citext, hstore, ltree, vector', async () =>
      assert.deepEqual(errorsOf(await files.import(files.path(name))), []),
    )
})

test('F17: live queries and topics deliver them', async () => {
  await db.query('DELETE FROM t')
  await db.query('CREATE TOPIC feed')
  await db.query("ALTER TOPIC feed ADD SOURCE t ON INSERT WITH (payload = 'full')")
  const query = { text: 'SELECT * FROM t WHERE value0 = $1', params: [TYPE_SAMPLES[0][1].toLowerCase()] }
  for await (const event of db.live(query)) {
    if (event.type === 'rows') await db.query(INSERT)
    if (event.type !== 'insert') continue
    assert.deepEqual(withoutSystemColumns(event.row), ROW)
    break
  }
  const [message] = await db.query<{ payload: Uint8Array }>('CONSUME FROM feed FROM EARLIEST')
  assert.deepEqual(withoutSystemColumns(JSON.parse(`${Buffer.from(must(message, 'message').payload)}`)), ROW)
})

/** Flushes a table, and returns the expression with which DuckDB reads its files. */
async function flushed(table: string): Promise<string> {
  await db.query(`STORAGE FLUSH TABLE ${table}`, { dialect: 'classic' })
  const unfinished = "SELECT 1 FROM system.jobs WHERE status <> 'completed'"
  await until('the flush', async () => (await db.query(unfinished, { dialect: 'classic' })).length === 0)
  return `read_parquet('${cluster.node(0).options.data}/**/${table}/batch-*.parquet')`
}

test("F17: a storage's Parquet files have them, and the case of a key", {
  skip: skipWithoutDuckDb(),
}, async () => {
  // A vector is a list of floats there.
  const name = COLUMNS.find(({ type }) => type.startsWith('halfvec'))?.name
  const query = `SELECT * REPLACE (${name}[2] AS ${name}) FROM ${await flushed('t')} WHERE NOT _deleted`
  assert.deepEqual(askDuckDb(query).map(withoutSystemColumns), [{ ...ROW, [`${name}`]: -65504 }])
  await db.query(
    "CREATE TABLE names (name citext PRIMARY KEY); INSERT INTO names VALUES ('Ann'), ('B'), ('C')",
  )
  await flushed('names')
  await db.query("DELETE FROM names WHERE name = 'ANN'")
  assert.deepEqual(askDuckDb(`SELECT name FROM ${await flushed('names')} WHERE name ILIKE 'ann'`), [
    { name: 'Ann' },
    { name: 'Ann' },
  ])
})

test('F17: a Parquet file has the default of a column that was added after its row', {
  skip: skipWithoutDuckDb(),
}, async () => {
  await db.query('CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1)')
  await db.query("ALTER TABLE later ADD seats int4range DEFAULT '[1,2]', ADD name citext DEFAULT 'Ann'")
  assert.deepEqual(askDuckDb(`SELECT seats, name FROM ${await flushed('later')}`), [
    { seats: '[1,3)', name: 'Ann' },
  ])
})

test('F22: a Parquet file names a text search configuration', { skip: skipWithoutDuckDb() }, async () => {
  await db.query(`CREATE TABLE languages (one regconfig PRIMARY KEY, many regconfig[]);
    INSERT INTO languages VALUES ('german', '{simple}')`)
  assert.deepEqual(askDuckDb(`SELECT one, many FROM ${await flushed('languages')}`), [
    { one: 'german', many: ['simple'] },
  ])
})

test('F17: a citext key keeps its case in errors, topics and resumed live queries', async () => {
  await db.query(`CREATE TABLE people (n int, name citext, shown bool, PRIMARY KEY (n, name));
    INSERT INTO people VALUES (1, 'Ann', true), (1, 'Bob', true)`)
  await assert.rejects(db.query("INSERT INTO people VALUES (1, 'ANN', true)", { dialect: 'classic' }), /ANN/)
  await db.query('CREATE TOPIC gone')
  await db.query("ALTER TOPIC gone ADD SOURCE people ON DELETE WITH (payload = 'key')")
  const [last] = await db.query('SELECT max(_seq) AS seq FROM people', { dialect: 'classic' })
  await db.query("DELETE FROM people WHERE n = 1 AND name = 'ANN'; UPDATE people SET shown = false")
  const [message] = await db.query<{ payload: Uint8Array }>('CONSUME FROM gone FROM EARLIEST')
  assert.match(`${Buffer.from(must(message, 'message').payload)}`, /"Ann"/)

  const search = new URLSearchParams({ sql: 'SELECT * FROM people WHERE shown', from: `${last?.seq}` })
  const { body } = await fetch(`http://127.0.0.1:${cluster.node(0).options.httpPort}/v1/live?${search}`)
  let events = ''
  for await (const chunk of must(body, 'body')) {
    events += Buffer.from(chunk)
    if (/"ann"/i.test(events) && /"bob"/i.test(events)) break
  }
  assert.deepEqual(events.match(/"(ann|bob)"/gi)?.sort(), ['"Ann"', '"Bob"'])
})

test('F20: live queries follow search conditions on a table with GIN indexes', async () => {
  await db.query(`CREATE EXTENSION pg_trgm;
    CREATE TABLE notes (id int PRIMARY KEY, body text, tags text[], facts jsonb,
      words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED);
    CREATE INDEX ON notes USING gin (words, tags, facts, body gin_trgm_ops);
    CREATE INDEX ON notes USING gin (to_tsvector('simple', body));
    INSERT INTO notes SELECT n, 'hen', '{}', '{}' FROM generate_series(1, 500) n`)
  const matching = `(body, tags, facts) = ('foxes', '{fox}', '{"fox": 1}')`
  await db.query(`UPDATE notes SET ${matching} WHERE id = 1`)
  for (const condition of [
    "words @@ websearch_to_tsquery('fox')",
    "to_tsvector('simple', body) @@ 'fox:*'",
    "tags @> '{fox}'",
    "facts ? 'fox'",
    "body % 'foxe'",
    "body ILIKE '%OXE%'",
  ]) {
    const seen: unknown[] = []
    for await (const event of db.live<{ id: number }>(`SELECT * FROM notes WHERE ${condition}`)) {
      if (event.type === 'rows') {
        seen.push(event.rows.map(({ id }) => id))
        await db.query(`UPDATE notes SET ${matching} WHERE id = 2`)
      } else if (event.type === 'insert') {
        seen.push(Object.keys(withoutSystemColumns(event.row)).join(), event.row.id)
        await db.query("UPDATE notes SET body = 'hen', tags = NULL, facts = NULL WHERE id = 2")
      } else if (event.type === 'delete') {
        seen.push(event.old.id)
        break
      }
    }
    assert.deepEqual(seen, [[1], 'id,body,tags,facts,words', 2, 2], condition)
  }
})

test('P4: the client keeps the dimensions of arrays, and a flush of them completes', async () => {
  const row = {
    id: 1,
    n: [
      [1, 2],
      [3, null],
    ],
    t: [['a,b'], [null]],
    j: [[[1]], [{ a: 1 }]],
    b: [[Uint8Array.of()], [Uint8Array.of(1)]],
  }
  await db.query('CREATE TABLE grids (id int PRIMARY KEY, n int[], t text[], j jsonb[], b bytea[])')
  const text = String.raw`INSERT INTO grids VALUES (1, $1, $2, '{{[1]},{"{\"a\": 1}"}}',
    '{{""},{"\\x01"}}') RETURNING *`
  assert.deepEqual(await db.query({ text, params: [row.n, row.t] }), [row])
  await flushed('grids')
})
