/** Tests restores of what the real pg_dump and sqlite3 write, by comparing the rows with those of the source. */

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { after, before } from 'node:test'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { extendedTest as test } from '../../testing/extended.ts'
import { FIXTURE_CODE, FIXTURE_CODE_ANSWER, FIXTURE_CODE_USE } from '../../testing/postgres/fixture-code.ts'
import { startPostgres } from '../../testing/postgres/postgres-server.ts'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { openSharedCluster, postgresPortOf } from '../../testing/processes/shared-cluster.ts'
import { testDirectory } from '../../testing/test-directory.ts'
import { errorsOf, Workbench } from '../testing/workbench.ts'

const BIN = '/usr/lib/postgresql/15/bin'
const SHOP = String.raw`
CREATE SCHEMA shop; CREATE EXTENSION "uuid-ossp"; CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE TABLE shop."User" (id serial PRIMARY KEY, name varchar(20) COLLATE "C" UNIQUE CHECK (name <> ''), m mood,
  tags text[], data jsonb, b bytea, f float8, at timestamptz, "wait;" interval, day date DEFAULT ('now'::text)::date,
  u uuid DEFAULT uuid_generate_v4());
CREATE UNLOGGED TABLE shop.orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  buyer int REFERENCES shop."User", total numeric(8,2), twice numeric GENERATED ALWAYS AS (total * 2) STORED);
INSERT INTO shop."User" (name, m, tags, data, b, f, at, "wait;") VALUES
  (E'a\t''b;\n\\.\r\n', 'ok', '{x,"y z",NULL}', '{"a": 1.50}', '\x00ff', 'NaN', 'infinity', '-1 year 2 days'),
  ('\N', NULL, '{}', 'null', '', -1e-300, '2024-02-29 12:00:00.000001+02', NULL);
INSERT INTO shop.orders (buyer, total) SELECT 1 + n % 2, n / 4.0 - 9 FROM generate_series(1, 1500) n;
CREATE INDEX ON shop.orders (total DESC) WHERE total > 0; COMMENT ON TABLE shop.orders IS 'a; b';
ALTER TABLE shop.orders CLUSTER ON orders_pkey, REPLICA IDENTITY FULL;
CREATE VIEW shop.totals WITH (security_invoker) AS
  SELECT u.id, u.name, sum(total) FROM shop."User" u JOIN shop.orders ON buyer = u.id GROUP BY u.id;`
const SHOP_ROWS = `SELECT * FROM shop."User" ORDER BY id; SELECT * FROM shop.orders ORDER BY id;
  SELECT * FROM shop.totals ORDER BY id; SELECT last_value FROM pg_sequences ORDER BY sequencename;
  SELECT indexdef FROM pg_indexes WHERE schemaname = 'shop' ORDER BY 1;
  SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'shop.orders'::regclass ORDER BY 1`
const FILMS = `
CREATE DOMAIN year AS int CHECK (VALUE > 1900);
CREATE FUNCTION next(n int) RETURNS int LANGUAGE sql BEGIN ATOMIC SELECT 1; SELECT CASE WHEN n > 0 THEN n END; END;
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$
  BEGIN RETURN new; EXCEPTION WHEN query_canceled THEN RETURN old; END; $$;
CREATE TABLE film (id int PRIMARY KEY DEFAULT lastval(), made year, words box,
  title text CHECK (pg_try_advisory_xact_lock(length(title))));
CREATE INDEX film_words_idx ON film (to_tsvector('simple', title)); CREATE VIEW sequels AS SELECT next(id) FROM film;
CREATE TRIGGER film BEFORE UPDATE ON film FOR EACH ROW EXECUTE FUNCTION touch();
CREATE TABLE payment (id int PRIMARY KEY, film int REFERENCES film) PARTITION BY RANGE (id);
CREATE TABLE early PARTITION OF payment FOR VALUES FROM (0) TO (10); CREATE TABLE late (film int, id int NOT NULL);
ALTER TABLE payment ATTACH PARTITION late DEFAULT; CREATE TABLE short () INHERITS (film);
INSERT INTO film VALUES (1, 2006, '(1,1),(0,0)', 'Alien'); INSERT INTO short (id) VALUES (2);
INSERT INTO payment VALUES (2, 1), (20, 1); REVOKE USAGE ON SCHEMA public FROM PUBLIC;`
const LEDGER = `
CREATE EXTENSION seg; CREATE TYPE pair AS (a int, b text); CREATE TABLE pairs OF pair (PRIMARY KEY (a));
CREATE TABLE entry (id serial PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, n int DEFAULT 5 CHECK (n > 0),
  mail seg NOT NULL DEFAULT '1', " deferrable" int UNIQUE, exclude seg[]);
CREATE TABLE refund (n int NOT NULL, why text, PRIMARY KEY (id) INCLUDE (why)) INHERITS (entry);
CREATE TABLE log (at int, url text, CHECK (at > 0)) PARTITION BY LIST ((at + 0)); CREATE INDEX ON log (at);
CREATE TABLE today PARTITION OF log (CONSTRAINT small CHECK (at < 9)) DEFAULT; CREATE INDEX own ON today (at DESC);
CREATE INDEX urls ON log USING hash (url); CREATE INDEX hosts ON log (left(url, 20));
CREATE MATERIALIZED VIEW total AS SELECT 1 AS n; CREATE INDEX ON total (n);
INSERT INTO entry (exclude) VALUES ('{2}'); INSERT INTO refund (why) VALUES ('torn'); INSERT INTO pairs VALUES (1, 'b');
INSERT INTO log VALUES (1, repeat('a', 3000)), (2, repeat('a', 100000));`
const NAMESAKES = `
CREATE EXTENSION btree_gist; CREATE DOMAIN money AS numeric(8, 3); CREATE TYPE cidr AS ENUM ('wide');
CREATE TABLE point (at point DEFAULT '1,2', own public.money, fee money CHECK (fee > '0'), net public.cidr,
  room int, during daterange, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE FUNCTION twice(money) RETURNS money LANGUAGE sql AS 'SELECT $1 * 2';
INSERT INTO point VALUES (DEFAULT, 1.234, 5, 'wide', 1, '[2026-01-01,2026-02-01)')`
const MUSIC = String.raw`
CREATE TABLE [Album] ([AlbumId] INTEGER, Title NVARCHAR(3), by INTEGER, price NUMERIC(4,1) DEFAULT 0.99,
  CONSTRAINT [PK] PRIMARY KEY ([AlbumId]), FOREIGN KEY (by) REFERENCES artist ON DELETE SET NULL);
CREATE TABLE artist (id INTEGER PRIMARY KEY AUTOINCREMENT, "Name" TEXT UNIQUE NOT NULL, -- a; comment
  active BOOLEAN DEFAULT 1 CHECK (active IN (0, 1)), seen DATETIME DEFAULT CURRENT_TIMESTAMP, x, b BLOB, r REAL);
CREATE TABLE mixed (k TEXT PRIMARY KEY, n INT, day DATE) WITHOUT ROWID;
CREATE TABLE exact (v ANY) STRICT;
INSERT INTO artist VALUES (1, 'a''b;' || char(10, 13) || '\n', 1, '2024-02-29 12:00:00', 1, x'00ff', 0.1),
  (2, 'ü', 0, NULL, 2.5, NULL, 1e999), (7, 'gone', 1, NULL, 1, NULL, 1);
DELETE FROM artist WHERE id = 7;
INSERT INTO Album VALUES (1, 'A long title', 1, 0.99), (9007199254740993, 'orphan', 77, 10);
INSERT INTO mixed VALUES ('a', 1, '2024-02-30'), ('b', 'two', NULL); INSERT INTO exact VALUES (-5);
CREATE UNIQUE INDEX names ON artist (lower(name) DESC) WHERE active = 1;
CREATE VIEW titles AS SELECT title, ifnull(name, '') AS n, CAST(price AS INTEGER) AS p
  FROM ALBUM LEFT JOIN artist ON id == by WHERE title LIKE 'a%';
CREATE TRIGGER t AFTER INSERT ON artist BEGIN UPDATE mixed SET n = CASE WHEN 1 THEN 2 END; DELETE FROM exact; END;
CREATE VIRTUAL TABLE words USING fts5(body); ANALYZE;`

const folder = testDirectory()
let cluster: TestCluster
let files: Workbench
let port: number
let source: NonNullable<Awaited<ReturnType<typeof startPostgres>>>

async function output(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args)).stdout
}

const inPostgres = (database: string): string => `postgres://postgres@127.0.0.1:${source.port}/${database}`
const inKvorum = (database: string): string => `postgres://root@127.0.0.1:${port}/${database}`
const psql = (url: string, ...args: string[]): Promise<string> =>
  output(`${BIN}/psql`, '-XAtq', '-v', 'ON_ERROR_STOP=1', url, ...args)
const dump = (database: string, ...args: string[]): Promise<string> =>
  output(`${BIN}/pg_dump`, inPostgres(database), ...args)

before(async () => {
  const [opened, started] = await Promise.all([
    openSharedCluster(1),
    startPostgres(['fsync=off', 'timezone=UTC']),
  ])
  cluster = opened
  port = postgresPortOf(cluster.node(0))
  assert.ok(started !== null, 'PostgreSQL 15 must be installed')
  source = started
  files = new Workbench(folder, cluster.node(0).options.redisPort)
  for (const [name, schema] of Object.entries({
    shop: SHOP,
    films: FILMS,
    ledger: LEDGER,
    code: FIXTURE_CODE,
  })) {
    await psql(inPostgres('postgres'), '-c', `CREATE DATABASE ${name}`)
    await psql(inPostgres(name), '-c', schema)
  }
})
after(() => {
  source?.stop()
  return cluster?.close()
})

test('P23: a dump restores by psql, by pg_restore and by kvorum import', async () => {
  const expected = await psql(inPostgres('shop'), '-c', SHOP_ROWS)
  const check = async (how: string): Promise<void> =>
    assert.equal(await psql(inKvorum('shop'), '-c', SHOP_ROWS), expected, how)
  await psql(inKvorum('postgres'), '-f', files.write('psql.sql', await dump('shop', '--create')))
  await check('psql')
  const archive = files.path('shop.dump')
  await dump('shop', '-Fc', '-f', archive)
  for (const mode of ['-1', '-j2']) {
    await output(`${BIN}/pg_restore`, mode, '--clean', '--if-exists', '-d', inKvorum('shop'), archive)
    await check(mode)
  }
  await dump('shop', '-Ft', '-f', files.path('shop.tar'))
  for (const path of [archive, files.path('shop.tar')])
    assert.match(`${errorsOf(await files.import(path))}`, /an archive of pg_dump/)
  await dump('shop', '-Fd', '-f', files.path('shop'))
  await assert.rejects(files.import(files.path('shop')), /an archive of pg_dump/)
  const windows = `\uFEFF${await dump('shop', '--create', '--clean')}`.replaceAll('\n', '\r\n')
  const inserts = await dump(
    'shop',
    '--create',
    '--clean',
    '--rows-per-insert=400',
    '--quote-all-identifiers',
  )
  for (const path of [files.write('copy.sql.gz', gzipSync(windows)), files.write('inserts.sql', inserts)]) {
    await psql(inKvorum('shop'), '-c', 'TRUNCATE shop.orders')
    const summary = await files.import(path)
    assert.deepEqual([errorsOf(summary), summary.rows, summary.warnings], [[], 1502, []])
    await check(path)
  }
})

test('F1: an import creates functions before their tables, and honors --disable-triggers', async () => {
  const schema = await dump('code', '--create', '--schema-only')
  const rows = await dump('code', '--data-only', '--disable-triggers')
  assert.deepEqual(errorsOf(await files.import(files.write('code.sql', schema + rows))), [])
  // The dump ends with ENABLE TRIGGER ALL.
  await psql(inKvorum('code'), '-c', 'ALTER TABLE code.tasks DISABLE TRIGGER paused')
  // Neither half of the dump refreshes a materialized view.
  for (const view of ['planned', 'summary'])
    await psql(inKvorum('code'), '-c', `REFRESH MATERIALIZED VIEW code.${view}`)
  for (const url of [inPostgres('code'), inKvorum('code')])
    assert.equal(await psql(url, '-c', FIXTURE_CODE_USE), `${FIXTURE_CODE_ANSWER}\n`)
})

test("F47: an import distinguishes built-in types from the dump's own objects of the same names", async () => {
  await psql(inPostgres('postgres'), '-c', 'CREATE DATABASE namesakes')
  await psql(inPostgres('namesakes'), '-c', NAMESAKES)
  const path = files.write('namesakes.sql', await dump('namesakes', '--create'))
  assert.deepEqual(errorsOf(await files.import(path)), [])
  const query =
    'INSERT INTO point SELECT * FROM point ON CONFLICT DO NOTHING; SELECT *, twice(fee) FROM point'
  assert.equal(
    await psql(inKvorum('namesakes'), '-c', query),
    await psql(inPostgres('namesakes'), '-c', query),
  )
})

test('D16: an import warns if a database that exists has another locale than the dump', async () => {
  await psql(inKvorum('postgres'), '-c', "CREATE DATABASE butik LOCALE 'sv_SE.utf8'")
  const warningsFor = async (locale: string): Promise<string> => {
    const text = `-- PostgreSQL database dump
CREATE DATABASE butik WITH TEMPLATE = template0 LOCALE = '${locale}';
-- PostgreSQL database dump complete\n`
    return `${(await files.import(files.write('locale.sql', text), { maxErrors: 5 })).warnings}`
  }
  assert.match(
    await warningsFor('en_US.UTF-8'),
    /butik sorts text by its locale sv_SE.utf8, not by en_US.UTF-8/,
  )
  assert.equal(await warningsFor('sv_SE.UTF-8'), '')
})

test('P26: what is unsupported is listed with its line before anything changes', async () => {
  const text = await dump('films', '--inserts')
  const path = files.write('films.sql', text)
  const tables = (): Promise<string> =>
    psql(inKvorum('postgres'), '-c', "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'")
  const [dry, refused] = [await files.import(path, { dryRun: true }), await files.import(path)]
  assert.deepEqual(
    dry.errors.map(({ line = 0 }) => text.split('\n')[line - 1]?.trim().split(' ', 3).join(' ')),
    [
      'CREATE FUNCTION public.touch()',
      ...['id integer DEFAULT', 'words box,', 'CONSTRAINT film_title_check CHECK'],
      ...['INHERITS (public.film);', ...Array(3).fill('CREATE TABLE public.short')],
      ...['ALTER TABLE ONLY', 'CREATE INDEX film_words_idx', 'CREATE TRIGGER film'],
    ],
  )
  assert.deepEqual([refused.errors, refused.exit_status, await tables()], [dry.errors, 1, '0\n'])
  const summary = await files.import(path, { skipUnsupported: true })
  assert.deepEqual(errorsOf(summary), [])
  assert.deepEqual(
    summary.left_out?.map(({ line }) => line),
    dry.errors.map(({ line }) => line),
  )
  const rows = 'SELECT *, made + 1 FROM ONLY film; TABLE short; SELECT * FROM payment ORDER BY id; TABLE late'
  assert.equal(await psql(inKvorum('postgres'), '-c', rows), await psql(inPostgres('films'), '-c', rows))
  assert.match(`${errorsOf(await files.import(path, { skipUnsupported: true }))}`, /"film" already exists/)
})

test('P26: --skip-unsupported keeps all rows and keys, and names each omission, also when it is resumed', async () => {
  const text = await dump('ledger', '--create')
  const lines = text.split('\n')
  const dry = await files.import(files.write('ledger.sql', text), { dryRun: true })
  assert.deepEqual(
    dry.errors
      .filter(({ message }) => /on a partition|sqlKeyBytes/.test(message))
      .map(({ line = 0 }) => lines[line - 1]?.trim().split(' ', 3).join(' ')),
    ['CONSTRAINT small CHECK', 'CREATE INDEX own', 'CREATE INDEX urls'],
  )
  // The first run stops at a duplicate key, before the statements that need what it has left out.
  const path = files.write('ledger.sql', text.replace('1\tb\n', '1\tb\n1\tb\n'))
  const first = await files.import(path, { skipUnsupported: true })
  const resumeAt = (first.stopped?.resume_at ?? Number.NaN) + 1
  const second = await files.import(path, { skipUnsupported: true, resumeAt })
  assert.deepEqual(errorsOf(second), [])
  assert.equal([first.left_out, second.left_out].flat().length, dry.errors.length)
  const state = `SELECT *, exclude[1] FROM ONLY entry; TABLE refund; TABLE pairs;
    SELECT at, md5(url) FROM log ORDER BY 1;
    INSERT INTO refund DEFAULT VALUES RETURNING *;
    SELECT conname, contype FROM pg_constraint WHERE conname ~ '^(entry|refund|pairs)_' ORDER BY 1`
  assert.equal(await psql(inKvorum('ledger'), '-c', state), await psql(inPostgres('ledger'), '-c', state))
})

test('the commands of psql are found anywhere in a line', async () => {
  const errors = async (text: string): Promise<string> => {
    const path = files.write(
      'psql.sql',
      `-- PostgreSQL database dump\n${text}\n-- PostgreSQL database dump complete\n`,
    )
    return `${errorsOf(await files.import(path, { dryRun: true }))}`
  }
  assert.equal(await errors("  \\echo here\nSELECT '\\i' \\echo here\n, 2;"), '')
  assert.equal(await errors('SELECT 1; \\i other.sql'), "2: psql's command \\i is not supported")
  assert.match(await errors('\\echo a \\\\ SELECT 1;'), /^2: .* is followed by more/)
})

test('a compressed dump that is larger than one read is restored, and can be resumed', async () => {
  const rows = Array.from(
    { length: 30 },
    (_, id) =>
      `${id % 29}\t${createHash('shake128', { outputLength: 50_000 }).update(`${id}`).digest('hex')}\n`,
  )
  const head =
    'CREATE TABLE public.wide (id int PRIMARY KEY, body text);\nCOPY public.wide (id, body) FROM stdin;\n'
  const path = files.write('wide.sql.gz', gzipSync(`${head}${rows.join('')}30\tlast\n\\.\n`))
  const { stopped, rows: written } = await files.import(path)
  assert.deepEqual([stopped?.resume_at, written], [32, 29])
  assert.deepEqual(errorsOf(await files.import(path, { resumeAt: 33 })), [])
  const stored = await psql(inKvorum('postgres'), '-c', 'SELECT count(*), sum(length(body)) FROM wide')
  assert.equal(stored, '30|2900004\n')
})

test('a truncated dump, or a value that Kvorum cannot hold, changes nothing', async () => {
  const head =
    '-- PostgreSQL database dump\nCREATE TABLE public.cut (n numeric);\nCOPY public.cut (n) FROM stdin;\n1\n'
  const errors = async (text: string): Promise<string> =>
    `${errorsOf(await files.import(files.write('cut.sql', text)))}`
  assert.match(await errors(head), /^3: the data of COPY has no end marker$/)
  assert.match(
    await errors(`${head}1e5000\n1\t2\n\\.\n`),
    /^5: column n: .*,6: the row has more .*,7: .* is missing$/,
  )
  assert.match(await errors('PRAGMA foreign_keys=OFF;\nCREATE TABLE cut (n);\n'), /does not end with COMMIT/)
  assert.equal(await psql(inKvorum('postgres'), '-c', "SELECT to_regclass('cut')"), '\n')
})

test('a dump of SQLite keeps every value, and new rows get fresh ids', async () => {
  const text = await output('sqlite3', ':memory:', MUSIC, '.dump')
  const summary = await files.import(files.write('music.sql', text), { skipUnsupported: true })
  assert.deepEqual(errorsOf(summary), [])
  assert.deepEqual(
    summary.left_out?.map(
      ({ line }) => /CREATE (?:TRIGGER|VIRTUAL)/.exec(text.split('\n')[line - 1] ?? '')?.[0],
    ),
    ['CREATE VIRTUAL', 'CREATE TRIGGER'],
  )
  assert.match(`${summary.warnings}`, /no bigint get the type text: mixed\.n .*no date .*NOT VALID/)
  const rows = `SELECT * FROM album ORDER BY 1; SELECT * FROM mixed ORDER BY 1; SELECT * FROM exact;
    SELECT * FROM titles;
    SELECT id, "Name", seen, x, CASE WHEN active THEN 'yes' END FROM artist ORDER BY 1;
    INSERT INTO artist ("Name") VALUES ('new') RETURNING id; INSERT INTO album (by) VALUES (2) RETURNING *`
  assert.equal(
    await psql(inKvorum('postgres'), '-c', rows),
    await output('sqlite3', ':memory:', MUSIC.replace(/CREATE TRIGGER.*/, ''), rows),
  )
  assert.equal(
    await psql(inKvorum('postgres'), '-c', 'SELECT b, r FROM artist WHERE id < 3 ORDER BY id'),
    '\\x00ff|0.1\n|Infinity\n',
  )
})

test('a foreign key of SQLite that cannot be created is named', async () => {
  const text = await output(
    'sqlite3',
    ':memory:',
    'CREATE TABLE orphan (p INT REFERENCES gone (id))',
    '.dump',
  )
  const summary = await files.import(files.write('orphan.sql', text), { skipUnsupported: true })
  assert.deepEqual(errorsOf(summary), [])
  assert.deepEqual(
    summary.left_out?.map(({ line }) => line),
    [3],
  )
})

test('the constraints and columns of SQLite keep their meaning under any name', async () => {
  const schema = String.raw`CREATE TABLE region (id INTEGER PRIMARY KEY); INSERT INTO region VALUES (1);
    CREATE TABLE box (id INTEGER PRIMARY KEY, xmin INT CONSTRAINT same CHECK (xmin > 0), xmin_ INT, path TEXT,
      a INT CONSTRAINT same REFERENCES region, b INT CONSTRAINT same REFERENCES region,
      c INT CONSTRAINT box_pkey REFERENCES region, CHECK (path LIKE 'c:\' || '%'));
    INSERT INTO box VALUES (1, 2, 3, 'C:\a%', 1, 1, 1); CREATE UNIQUE INDEX paths ON box (path COLLATE NOCASE);
    CREATE VIEW matches AS SELECT xmin, path LIKE 'c:\a_', path LIKE box.path AS own,
      path LIKE '%!%' ESCAPE '!' AS e FROM box`
  const text = await output('sqlite3', ':memory:', schema, '.dump')
  const summary = await files.import(files.write('box.sql', text), { skipUnsupported: true })
  assert.deepEqual([errorsOf(summary), summary.left_out?.length], [[], 1])
  assert.match(`${summary.warnings}`, /renamed: box\.xmin__/)
  const state = `TABLE matches; SELECT indexname FROM pg_indexes WHERE tablename = 'box' ORDER BY 1;
    SELECT string_agg(contype::text, '' ORDER BY contype) FROM pg_constraint WHERE conrelid = 'box'::regclass`
  assert.equal(await psql(inKvorum('postgres'), '-c', state), '2|t|t|t\nbox_pkey\npaths\nccfffp\n')
})

test('a primary key that is too long is found before anything changes', async () => {
  const schema =
    "CREATE TABLE page (url TEXT PRIMARY KEY); INSERT INTO page VALUES ('a'), (hex(zeroblob(2049)))"
  const summary = await files.import(
    files.write('page.sql', await output('sqlite3', ':memory:', schema, '.dump')),
  )
  assert.match(`${errorsOf(summary)}`, /^5: a key .* exceeds 4096 bytes/)
  assert.equal(await psql(inKvorum('postgres'), '-c', "SELECT to_regclass('page')"), '\n')
})
