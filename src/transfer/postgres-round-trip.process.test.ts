/** Tests that the types and objects of the `postgres` dialect survive an export and an import, in every format. */

import assert from 'node:assert/strict'
import { after, before } from 'node:test'
import { rowsOf } from '../testing/clients/sql-request.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { FIXTURE_CODE, FIXTURE_CODE_ANSWER, FIXTURE_CODE_USE } from '../testing/postgres/fixture-code.ts'
import {
  FIXTURE_DEFINITIONS,
  fillFixtureSchema,
  fixtureContents,
  type RunFixtureSql,
} from '../testing/postgres/fixture-schema.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { openSharedCluster } from '../testing/processes/shared-cluster.ts'
import { testDirectory } from '../testing/test-directory.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

const POSTGRES = { dialect: 'postgres' } as const
const folder = testDirectory()
const clusters: TestCluster[] = []

async function open(): Promise<{ readonly files: Workbench; readonly run: RunFixtureSql }> {
  const cluster = await openSharedCluster(1)
  clusters.push(cluster)
  const node = cluster.node(0)
  return {
    files: new Workbench(folder, node.options.redisPort),
    run: (sql, choice) => rowsOf(node, sql, choice),
  }
}

let source: Awaited<ReturnType<typeof open>>
let target: typeof source

before(async () => {
  ;[source, target] = await Promise.all([open(), open()])
  await fillFixtureSchema(source.run)
  await source.run(FIXTURE_CODE, POSTGRES)
  await source.run(
    `SET search_path = code; ALTER PROCEDURE add_task OWNER TO kvorum_service;
    ALTER FUNCTION ranking OWNER TO kvorum_service;
    ALTER TABLE agenda OWNER TO kvorum_service; ALTER TRIGGER noted ON tasks OWNER TO kvorum_service;
    CREATE FUNCTION longest() RETURNS numeric BEGIN ATOMIC SELECT 1; SELECT days(max(hours)) FROM tasks; END`,
    POSTGRES,
  )
})
after(() => Promise.all(clusters.map((cluster) => cluster.close())))

test('P3: a SQL dump recreates every object, row and counter', async () => {
  assert.deepEqual((await source.files.export('all.sql')).warnings, [])
  assert.deepEqual(errorsOf(await target.files.import(source.files.path('all.sql'))), [])
  assert.deepEqual(await target.run(FIXTURE_DEFINITIONS, {}), await source.run(FIXTURE_DEFINITIONS, {}))
  assert.deepEqual(await fixtureContents(target.run), await fixtureContents(source.run))
  assert.deepEqual(await target.run(FIXTURE_CODE_USE, POSTGRES), [[FIXTURE_CODE_ANSWER]])
  assert.equal(source.files.read('all.sql').match(/OWNER TO kvorum_service/g)?.length, 4)
  const owner = "SELECT proowner::regrole::text, code.longest()::text FROM pg_proc WHERE proname = 'add_task'"
  assert.deepEqual(await target.run(owner, POSTGRES), [['kvorum_service', '0.25']])
})

for (const format of ['csv', 'jsonl', 'parquet']) {
  test(`P4: every type survives ${format}, also under names that differ only in case`, async () => {
    for (const [at, table] of ['app.kinds', 'app."Kinds"'].entries()) {
      const all = `SELECT * FROM ${table} ORDER BY 1`
      await source.files.export(`${at}.${format}`, { table })
      await target.run(`DELETE FROM ${table}`, POSTGRES)
      assert.deepEqual(
        errorsOf(await target.files.import(source.files.path(`${at}.${format}`), { table })),
        [],
      )
      assert.deepEqual(await target.run(all, POSTGRES), await source.run(all, POSTGRES))
    }
  })
}

test('P4: arrays keep their dimensions in every format but Parquet, which refuses them', async () => {
  const [table, all] = ['public.grids', 'SELECT * FROM public.grids']
  const create = `CREATE TABLE ${table} (t text[], n bigint[], j jsonb[], b bytea[], d date[])`
  await source.run(
    `${create}; INSERT INTO ${table} VALUES
    ('{{"a,b"},{NULL}}', '{{1,2},{3,4}}', '{{"[1]"},{2}}', '{{"",a},{NULL,b}}', '{{{2024-01-31}}}')`,
    POSTGRES,
  )
  for (const name of ['grids.sql', 'grids.csv', 'grids.jsonl']) {
    await source.files.export(name, { table })
    const isDump = name.endsWith('.sql')
    if (!isDump) await target.run(`DELETE FROM ${table}`, POSTGRES)
    assert.deepEqual(
      errorsOf(await target.files.import(source.files.path(name), isDump ? {} : { table })),
      [],
    )
    assert.deepEqual(await target.run(all, POSTGRES), await source.run(all, POSTGRES), name)
  }
  await assert.rejects(source.files.export('grids.parquet', { table }), /several dimensions/)
})

test('F48: non-finite values survive every format, but Parquet refuses NaN in a DECIMAL', async () => {
  const [table, all] = ['public.extremes', 'SELECT * FROM public.extremes']
  await source.run(
    `CREATE TABLE ${table} (i interval PRIMARY KEY, u numeric, n numeric(6, 2), list numeric(6, 2)[]);
    INSERT INTO ${table} VALUES ('infinity', '-inf', 'NaN', '{NaN}'), ('-infinity', 'NaN', 1, NULL)`,
    POSTGRES,
  )
  const roundTrip = async (name: string): Promise<void> => {
    await source.files.export(name, { table })
    const isDump = name.endsWith('.sql')
    if (!isDump) await target.run(`DELETE FROM ${table}`, POSTGRES)
    assert.deepEqual(
      errorsOf(await target.files.import(source.files.path(name), isDump ? {} : { table })),
      [],
    )
    assert.deepEqual(await target.run(all, POSTGRES), await source.run(all, POSTGRES), name)
  }
  for (const name of ['extremes.sql', 'extremes.csv', 'extremes.jsonl']) await roundTrip(name)
  for (const column of ['n', 'list']) {
    await assert.rejects(roundTrip('extremes.parquet'), new RegExp(`Column ${column} has NaN`))
    await source.run(`UPDATE ${table} SET ${column} = NULL`, POSTGRES)
  }
  await roundTrip('extremes.parquet')
})

test('the dump of one table has what that table needs, and nothing else', async () => {
  await source.files.export('one.sql', { table: 'app.kinds' })
  const created = source.files.read('one.sql').match(/^CREATE (?:DATABASE|TYPE|SEQUENCE|TABLE|VIEW) \S+/gm)
  assert.deepEqual(created?.sort(), [
    'CREATE SEQUENCE app.kinds_id_seq',
    'CREATE SEQUENCE app.tickets',
    'CREATE TABLE app.kinds',
    'CREATE TYPE public.mood',
  ])
})

test('a SQL dump keeps the rows of a table that has no column to insert into', async () => {
  const tables = { bare: '', computed: 'one integer GENERATED ALWAYS AS (1) STORED' }
  for (const [table, columns] of Object.entries(tables)) {
    await source.run(`CREATE TABLE ${table} (${columns})`, POSTGRES)
    await source.run(`INSERT INTO ${table} DEFAULT VALUES; INSERT INTO ${table} DEFAULT VALUES`, POSTGRES)
    await source.files.export(`${table}.sql`, { table })
    assert.deepEqual(errorsOf(await target.files.import(source.files.path(`${table}.sql`))), [])
    assert.deepEqual(await target.run(`SELECT count(*)::integer FROM ${table}`, POSTGRES), [[2]])
  }
})

test("F25: the output of pg_dump restores a service's overloads", async () => {
  const routines = ['twin(integer)', 'twin(text)'].map(
    (head) => `CREATE FUNCTION public.${head} RETURNS integer RETURN 1;
      ALTER FUNCTION public.${head} OWNER TO kvorum_service;`,
  )
  const lines = [
    '--',
    '-- PostgreSQL database dump',
    '--',
    ...routines,
    '-- PostgreSQL database dump complete',
    '',
  ]
  assert.deepEqual(errorsOf(await target.files.import(target.files.write('twins.sql', lines.join('\n')))), [])
  const owners = "SELECT proowner::regrole::text FROM pg_proc WHERE proname = 'twin'"
  assert.deepEqual(await target.run(owners, POSTGRES), [['kvorum_service'], ['kvorum_service']])
})

test('an overload does not capture the calls of a built-in function in the output of pg_dump', async () => {
  const dump = `SELECT pg_catalog.set_config('search_path', '', false);
    CREATE FUNCTION public.concat(text, text) RETURNS text RETURN 'overload';
    CREATE FUNCTION public.joined() RETURNS text RETURN concat('a'::text, 'b'::text);
    CREATE VIEW public.joins AS SELECT public.joined(), concat('c'::text, 'd'::text);`
  assert.deepEqual(errorsOf(await target.files.import(target.files.write('joins.sql', dump))), [])
  assert.deepEqual(await target.run('TABLE joins', POSTGRES), [['ab', 'cd']])
})

test('F14: an import skips the duplicates of a deferrable constraint, but not those of a trigger', async () => {
  const { files, run } = target
  await run('CREATE TABLE seats (id int PRIMARY KEY, n int UNIQUE INITIALLY DEFERRED, day date)', POSTGRES)
  const load = (rows: string) =>
    files.import(files.write('seats.csv', `id,n,day\n${rows}`), { table: 'seats', onConflict: 'skip' })
  for (const rows of ['1,1,\n2,1,\n1,2,\n3,3,\n', '4,4,infinity\n5,4,infinity\n4,5,infinity\n6,6,\n']) {
    const summary = await load(rows)
    assert.deepEqual([errorsOf(summary), summary.written, summary.skipped], [[], 2, 2])
  }
  await run(
    `CREATE SCHEMA booked;
    CREATE TABLE booked.seats (n int UNIQUE);
    CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql
      AS 'BEGIN INSERT INTO booked.seats VALUES (1); RETURN NEW; END';
    CREATE TRIGGER book AFTER INSERT ON seats FOR EACH ROW EXECUTE FUNCTION book()`,
    POSTGRES,
  )
  // Both tables have a constraint of this name.
  assert.match(`${errorsOf(await load('7,7,\n8,8,\n'))}`, /seats_n_key/)
})

test('F14: an import skips other duplicates in a table with a deferrable constraint too', async () => {
  const { files, run } = target
  await run('CREATE TABLE desks (id int PRIMARY KEY, n int UNIQUE DEFERRABLE, day date UNIQUE)', POSTGRES)
  const file = files.write('desks.csv', 'id,n,day\n1,1,infinity\n2,2,infinity\n')
  const summary = await files.import(file, { table: 'desks', onConflict: 'skip' })
  assert.deepEqual([errorsOf(summary), summary.written, summary.skipped], [[], 1, 1])
})

test('F12: a SQL export of one materialized view says how to get its rows', async () => {
  const { files, run } = target
  await run('CREATE MATERIALIZED VIEW one AS SELECT 1 AS n', POSTGRES)
  await assert.rejects(files.export('matview.sql', { table: 'one' }), /is a view/)
  await files.export('matview.sql', { table: 'one', query: 'SELECT n FROM one' })
  assert.match(files.read('matview.sql'), /INSERT INTO/)
})
