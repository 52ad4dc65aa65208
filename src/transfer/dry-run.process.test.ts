/** Tests that a dry run reports the errors of the import, changes nothing, and says what it has not checked. */

import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, statSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { rowsOf } from '../testing/clients/sql-request.ts'
import { openCluster, type TestCluster } from '../testing/processes/cluster.ts'
import { runImport } from './import.ts'
import type { ImportOptions } from './options.ts'
import type { ImportSummary } from './summary.ts'
import { errorsOf, testContext, Workbench } from './testing/workbench.ts'

let cluster: TestCluster
let files: Workbench

before(async () => {
  cluster = await openCluster({ size: 1 })
  files = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
  await sql(`CREATE TABLE shelf (id int PRIMARY KEY); INSERT INTO shelf VALUES (1);
    CREATE TABLE banned (name text); INSERT INTO banned VALUES ('spam');
    CREATE TABLE log (id serial, name text);
    CREATE TABLE jar (id serial PRIMARY KEY, name text UNIQUE, shelf int REFERENCES shelf);
    CREATE FUNCTION vet() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      IF NEW.name IN (SELECT name FROM banned) THEN RAISE 'banned'; END IF;
      INSERT INTO log (name) VALUES (NEW.name); RETURN NEW; END $$;
    CREATE TRIGGER vet BEFORE INSERT ON jar FOR EACH ROW EXECUTE FUNCTION vet();
    CREATE TABLE part (id int PRIMARY KEY, code int UNIQUE, whole int REFERENCES part)`)
})
after(() => cluster.close())

async function sql(text: string): Promise<string> {
  const rows = await rowsOf(cluster.node(0), text, { dialect: 'postgres' })
  return rows?.map((row) => row.join('|')).join()
}

function dump(statements: string): string {
  return files.write(
    'dump.sql',
    `-- PostgreSQL database dump\n${statements}\n-- PostgreSQL database dump complete\n`,
  )
}

/** All definitions, rows and counters. */
async function state(): Promise<string> {
  await files.export('state.sql', { force: true })
  return files.read('state.sql')
}

async function assertAgrees(path: string, lines: number[], options: ImportOptions = {}): Promise<void> {
  const earlier = await state()
  const dry = await files.import(path, { ...options, dryRun: true })
  assert.deepEqual([dry.errors.map(({ line }) => line), dry.warnings], [lines, []])
  assert.equal(await state(), earlier)
  const real = await files.import(path, { ...options, maxErrors: 9 })
  assert.deepEqual([errorsOf(dry), dry.written, dry.rows], [errorsOf(real), real.written, real.rows])
}

test('the dry run of a dump checks foreign keys, triggers, rows with sequences and late constraints', async () => {
  const path = dump(`INSERT INTO public.shelf VALUES (2);
    INSERT INTO public.jar (name, shelf) VALUES ('tea', 2);
    INSERT INTO public.jar (name, shelf) VALUES ('rice', 3);
    INSERT INTO public.jar (name, shelf) VALUES ('spam', 1);
    CREATE TABLE public.lid (id int, jar text);
    INSERT INTO public.lid VALUES (1, 'none');
    INSERT INTO public.lid VALUES (1, 'tea');
    INSERT INTO public.jar (name, shelf) VALUES ('tea', 1);
    ALTER TABLE ONLY public.lid ADD CONSTRAINT lid_pkey PRIMARY KEY (id);
    ALTER TABLE ONLY public.lid ADD CONSTRAINT lid_jar FOREIGN KEY (jar) REFERENCES public.jar(name);`)
  await assertAgrees(path, [4, 5, 8, 9, 11])
})

test('the dry run of rows sees earlier batches, and advances no sequence', async () => {
  const rows = Array.from({ length: 1_001 }, (_, id) => `${id},${id},0\n`).join('')
  await assertAgrees(files.write('a.csv', `id,code,whole\n${rows}2000,7,\n2001,,3000\n`), [1_003, 1_004], {
    table: 'part',
  })
  await assertAgrees(files.write('b.csv', 'name\nsalt\nspam\n'), [3], { table: 'jar' })
})

test('the dry run of a SQL file runs each statement after the earlier ones', async () => {
  const content = `CREATE TABLE box (id INT PRIMARY KEY);
    INSERT INTO box VALUES (1);
    INSERT INTO box VALUES (1);
    ALTER TABLE box DROP COLUMN absent;
    CREATE TABLE crate (id INT PRIMARY KEY);`
  await assertAgrees(files.write('plain.sql', content), [3, 4])
  await sql("INSERT INTO jar (name, shelf) VALUES ('oats', 1)")
  await assertAgrees(files.write('plain.sql', 'DELETE FROM shelf WHERE id = 1;'), [1])
})

test('an account that cannot copy the schema is told what was not checked', async () => {
  await files.sql("CREATE USER loader WITH PASSWORD 'tea-for-two-2' ROLE service")
  const target = { url: [`http://loader:tea-for-two-2@127.0.0.1:${cluster.node(0).options.httpPort}`] }
  const check = async (path: string, table?: string): Promise<string> => {
    const summary = await runImport(path, { dryRun: true, ...(table && { table }) }, target, testContext())
    assert.match(`${summary.warnings[0]}`, /^The dry run is incomplete.*dba.*did not check/)
    return `${errorsOf(summary)} ${summary.warnings.slice(1)}`
  }
  const earlier = await state()
  assert.match(await check(files.write('c.csv', 'id\n1\n'), 'shelf'), /^2: .*already exists/)
  assert.match(await check(files.write('c.csv', 'name\nx\n'), 'log'), /^ .*only the types.*sequence.*log/)
  assert.match(
    await check(dump("INSERT INTO public.jar (name) VALUES ('x');")),
    /^ .*only the types.*trigger.*jar/,
  )
  const parts = Array.from({ length: 1_001 }, (_, at) => `${5_000 + at},5000\n`).join('')
  assert.equal(await check(files.write('c.csv', `id,whole\n${parts}`), 'part'), ' ')
  const plain = "INSERT INTO shelf VALUES (1);\nINSERT INTO log (name) VALUES ('x');"
  assert.match(await check(files.write('plain.sql', plain)), /^1: .*only the syntax.*line 2$/)
  assert.equal(await state(), earlier)
})

test('a statement that acts outside the tables is not run', async () => {
  const { warnings, errors } = await files.import(files.write('plain.sql', "BACKUP DATABASE TO 'copy';"), {
    dryRun: true,
  })
  assert.match(`${errors}${warnings}`, /^The dry run is incomplete.*line 1.*only the syntax/)
})

test('without a copy, no statement that could advance a sequence is tried', async () => {
  await sql(`CREATE SEQUENCE ticket; CREATE VIEW next_ticket AS SELECT nextval('ticket');
    CREATE DOMAIN numbered AS int DEFAULT nextval('ticket'); CREATE TABLE stub (n numbered, id int UNIQUE);
    CREATE TABLE seat (id int PRIMARY KEY, n int DEFAULT nextval('ticket')); INSERT INTO seat VALUES (1, 0)`)
  const earlier = await state()
  for (const statement of [
    'INSERT INTO shelf VALUES ((TABLE next_ticket) + 100)',
    "WITH one AS (INSERT INTO log (name) VALUES ('x')) INSERT INTO shelf VALUES (100)",
    'INSERT INTO seat VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET n = DEFAULT RETURNING n',
    'INSERT INTO stub (id) VALUES (1) RETURNING n',
  ]) {
    const path = files.write(
      'plain.sql',
      `\\dialect postgres\n${statement};\n\\dialect classic\nBACKUP DATABASE TO 'copy';`,
    )
    const { warnings, errors } = await files.import(path, { dryRun: true })
    assert.equal(await state(), earlier, statement)
    assert.match(`${errors}${warnings}`, /only the syntax of some statements: line 2/, statement)
  }
})

test('without a copy, a role does not fire the trigger of a partition that it cannot see', async () => {
  await sql("CREATE ROLE clerk LOGIN PASSWORD 'tea-for-two-2'")
  await sql(`CREATE TABLE sale (name text) PARTITION BY LIST (name); CREATE TABLE any_sale PARTITION OF sale DEFAULT;
    CREATE FUNCTION note() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO log (name) VALUES (NEW.name); RETURN NEW; END $$;
    CREATE TRIGGER note BEFORE INSERT ON any_sale FOR EACH ROW EXECUTE FUNCTION note();
    GRANT CONNECT ON DATABASE postgres TO clerk; GRANT SELECT, INSERT ON sale TO clerk`)
  const earlier = await state()
  const url = [`http://clerk:tea-for-two-2@127.0.0.1:${cluster.node(0).options.httpPort}`]
  const path = files.write('c.csv', 'name\nx\n')
  const summary = await runImport(path, { dryRun: true, table: 'sale' }, { url }, testContext())
  assert.equal(await state(), earlier)
  assert.match(`${errorsOf(summary)} ${summary.warnings.slice(1)}`, /^ .*only the types.*sale/)
})

for (const [question, answer, reason] of [
  [/SELECT metric_value [^"]*'engine_level'/, 'SELECT 17', /does not run cluster version/],
  [/SELECT COUNT\(\*\)(?= FROM)/, 'SELECT 1000001 + 0 * COUNT(*)', /more than 1,000,000 rows/],
] as const) {
  test(`a dry run tries the rows on the target if ${reason}`, async (t) => {
    const proxy = createServer(async (request, response) => {
      const real = await fetch(`http://127.0.0.1:${cluster.node(0).options.httpPort}${request.url}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: (await textOf(request)).replace(question, answer),
      })
      response.writeHead(real.status).end(await real.text())
    })
    t.after(() => proxy.close())
    await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
    const url = [`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`]
    const earlier = await state()
    const path = files.write('c.csv', 'id\n700\n1\n')
    const summary = await runImport(path, { dryRun: true, table: 'shelf' }, { url }, testContext())
    assert.match(`${summary.warnings}`, reason)
    assert.match(`${summary.written} ${errorsOf(summary)}`, /^1 3: .*already exists/)
    assert.equal(await state(), earlier)
  })
}

/** Calls `disturb` with the scratch node's data directory when a long statement is about to start. */
async function disturbed(disturb: (data: string, stop: AbortController) => void): Promise<ImportSummary> {
  const temporary = files.path('temporary')
  mkdirSync(temporary, { recursive: true })
  const { TMPDIR = '' } = process.env
  process.env.TMPDIR = temporary
  const stop = new AbortController()
  const error = (): void => {
    const data = join(temporary, `${readdirSync(temporary)}`)
    assert.equal(statSync(data).mode & 0o777, 0o700)
    setImmediate(disturb, data, stop)
  }
  try {
    const path = files.write('plain.sql', 'SELECT 1 / 0;\nSELECT pg_sleep(20);')
    const summary = await files.import(
      path,
      { dryRun: true, dialect: 'postgres' },
      testContext({ error }, stop.signal),
    )
    assert.deepEqual(readdirSync(temporary), [])
    return summary
  } finally {
    process.env.TMPDIR = TMPDIR
  }
}

test('an interrupted dry run does not wait for its statement, and removes its private directory', async () => {
  const { exit_status, stopped, written } = await disturbed((_, stop) => stop.abort())
  assert.deepEqual([exit_status, stopped?.unknown_to, written], [130, null, 0])
})

test('a dry run whose node dies says so, and leaves no outcome unknown', { timeout: 60_000 }, async () => {
  const { exit_status, stopped } = await disturbed((data) => {
    const [, pid] = /LOCK-(\d+)/.exec(`${readdirSync(data)}`) ?? []
    process.kill(Number(pid), 'SIGKILL')
  })
  assert.deepEqual([exit_status, stopped?.unknown_to], [1, null])
  assert.match(`${stopped?.reason}`, /temporary node.*SIGKILL/)
})

test('the dry run can copy a schema that has a comment', async () => {
  await files.sql('CREATE NAMESPACE cellar')
  await sql("COMMENT ON SCHEMA public IS 'Pantry'; COMMENT ON SCHEMA cellar IS 'Cold'")
  assert.match(await state(), /COMMENT ON SCHEMA cellar IS 'Cold'/)
  await assertAgrees(files.write('c.csv', 'id\n1\n'), [2], { table: 'shelf' })
})
