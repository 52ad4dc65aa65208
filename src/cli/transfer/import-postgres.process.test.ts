/** Tests of imports from a real PostgreSQL: the checks, unusual changes, and the reasons to stop. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { after, before } from 'node:test'
import { extendedTest as test } from '../../testing/extended.ts'
import { lacksPostgres, PostgresMove } from '../../testing/postgres/postgres-move.ts'
import { postgresPrograms } from '../../testing/postgres/postgres-server.ts'
import { until } from '../../testing/processes/wait.ts'
import { TestCa } from '../testing/certificates.ts'

const skip = lacksPostgres(18) || lacksPostgres(15)
const LONG = "(SELECT string_agg(md5(k::text), '') FROM generate_series(1, 200) k)"
let move: PostgresMove

before(async () => {
  if (!skip) move = await PostgresMove.open(18, 1, ['fsync=off', 'max_replication_slots=20'])
})
after(() => move?.close())

/** Creates a database in the source, and returns its URL. */
async function created(name: string, ...statements: string[]): Promise<string> {
  move.server.sql(`CREATE DATABASE ${name}`)
  await move.psql(move.sourceUrl(name), ...statements)
  return move.sourceUrl(name)
}

test('D8: a plain copy keeps the settings and grants of a database under another name', {
  skip,
}, async () => {
  const url = await created(
    'plain',
    "CREATE TABLE t (id serial, v text); INSERT INTO t (v) VALUES ('GRANT ALL ON DATABASE plain')",
    "ALTER DATABASE plain SET work_mem = '9MB'; COMMENT ON DATABASE plain IS 'a'; REVOKE ALL ON DATABASE plain FROM PUBLIC",
  )
  assert.match(await move.import(url, ['--dry-run']).exits(0), /nothing written: .* and 1 row/)
  assert.match(
    await move.import(url, ['--into', 'New "name']).exits(0),
    /^warning: The source is PostgreSQL 18.* "New ""name" SET postgres_version = 18\nImported .* and 1 row/,
  )
  const into = encodeURIComponent('New "name')
  await move.assertEqual('plain', into)
  assert.equal(await move.psql(move.targetUrl(into), 'SHOW work_mem'), '9MB')
  await assert.rejects(move.psql(move.targetUrl('plain'), 'SELECT'), /does not exist/)
  assert.match(await move.import(url, ['--into', 'New "name', '--follow']).exits(1), /already has a database/)
  assert.equal(await move.psql(move.targetUrl(into), 'SELECT count(*) FROM t'), '1')
})

test('D8: each problem of the source comes with a statement that fixes it', { skip }, async () => {
  const admin = await created(
    'checked',
    'CREATE ROLE mover LOGIN',
    'CREATE UNLOGGED TABLE scratch (id int PRIMARY KEY); CREATE TABLE log (line text)',
    'CREATE TABLE late (id int PRIMARY KEY DEFERRABLE); ALTER TABLE late ENABLE ROW LEVEL SECURITY',
    'CREATE TABLE derived (id int, twice int GENERATED ALWAYS AS (id * 2) VIRTUAL)',
    'REVOKE EXECUTE ON FUNCTION pg_logical_emit_message(boolean, text, text, boolean) FROM PUBLIC',
  )
  const url = move.sourceUrl('checked', 'mover')
  const old = await move.import(url, [], { PATH: postgresPrograms(15) }).exits(1)
  assert.match(old, /pg_dump 15 cannot read PostgreSQL 18/)
  const output = await move.import(url, ['--follow']).exits(1)
  assert.match(output, /Stopped before changing anything, because of 13 problems/)
  assert.equal(await move.psql(admin, 'SELECT * FROM pg_publication'), '')
  const fixes = [...output.matchAll(/try: (.*?;)/g)].map(([, fix = '']) => fix.replace('…', 'id'))
  await move.psql(admin, ...fixes)
  const follower = await move.follow(url, ['--skip-unsupported', '--missing-owner', 'root'])
  await move.psql(
    admin,
    'INSERT INTO derived VALUES (1); UPDATE derived SET id = 2; INSERT INTO late VALUES (1)',
  )
  await move.import(url, ['--compare']).exits(0)
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
})

test('D8: the password reaches neither arguments nor messages', { skip }, async () => {
  await created(
    'secret',
    "CREATE ROLE keeper SUPERUSER LOGIN PASSWORD 's3cret/+'",
    'CREATE TABLE t (id int PRIMARY KEY)',
  )
  const rules = move.server.sql('SHOW hba_file').trim()
  writeFileSync(rules, `host all keeper 127.0.0.1/32 scram-sha-256\n${readFileSync(rules)}`)
  move.server.sql('SELECT pg_reload_conf()')
  const [folder, plain] = [join(move.cluster.folder, 'bin'), move.sourceUrl('secret', 'keeper')]
  await until('the rule', () =>
    move.psql(`${plain}?password=x`, 'SELECT').then(
      () => false,
      () => true,
    ),
  )
  mkdirSync(folder)
  writeFileSync(
    join(folder, 'pg_dump'),
    `#!/bin/sh\necho "$@" >> "$0.log"\nexec ${postgresPrograms(18)}/pg_dump "$@"\n`,
  )
  chmodSync(join(folder, 'pg_dump'), 0o755)
  const run = (url: string, status: number, variables = {}): Promise<string> =>
    move.import(url, ['--dry-run'], { PATH: folder, ...variables }).exits(status)
  const outputs = [
    await run(`${plain}?password=s3cret%2F+`, 0),
    await run(plain, 0, { KVORUM_SOURCE_PASSWORD: 's3cret/+' }),
    await run(plain, 5),
    await run(move.sourceUrl('secret', 'keeper:s3cret'), 5),
    await run(move.sourceUrl('secret', 'keeper:1/s3cret'), 2),
    await run(`${plain}?sslpassword=s3cret`, 2),
  ]
  const follower = move.import(move.sourceUrl('secret', 'keeper:s3cret%2F+'), ['--follow'], { PATH: folder })
  await follower.printed(/now following/)
  if (process.platform === 'linux') outputs.push(readFileSync(`/proc/${follower.child.pid}/cmdline`, 'utf8'))
  await follower.kill('SIGINT')
  assert.match(await follower.exits(130), /warning: The replication slot kvorum_import_\w+ remains/)
  const calls = readFileSync(join(folder, 'pg_dump.log'), 'utf8')
  assert.match(calls, /--snapshot/)
  assert.doesNotMatch([...outputs, follower.output, calls].join(), /s3cret/)
})

test('D9: unusual changes arrive, in one batch and one by one', { skip }, async () => {
  const wide = Array.from({ length: 300 }, (_, at) => `c${at} int DEFAULT ${at}`)
  const url = await created(
    'unusual',
    `CREATE TYPE mood AS ENUM ('ok', 'sad'); CREATE DOMAIN body AS text NOT NULL; CREATE SCHEMA "A b";
    CREATE TABLE "A b"."t""; --" ("k'" text, "$1" int, u int UNIQUE, big body, PRIMARY KEY ("k'", "$1") INCLUDE (u));
    CREATE TABLE kinds (id int PRIMARY KEY, m mood[], b bytea, f float8, i interval, t timestamptz, j jsonb, c char(3),
      bits bit(3), flag boolean, n numeric, address inet, s text);
    CREATE TABLE bag (n numeric, j json, big text, twice numeric GENERATED ALWAYS AS (n * 2) STORED);
    CREATE TABLE named (code text NOT NULL, v int); CREATE UNIQUE INDEX code ON named (code);
    CREATE TABLE parts (id int PRIMARY KEY, owner int CONSTRAINT owner REFERENCES kinds) PARTITION BY RANGE (id);
    CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF parts DEFAULT;
    COMMENT ON CONSTRAINT owner ON parts IS 'it''s kept';
    CREATE TABLE nothing (); CREATE TABLE wide (id int PRIMARY KEY, ${wide});
    ALTER TABLE bag REPLICA IDENTITY FULL; ALTER TABLE nothing REPLICA IDENTITY FULL;
    ALTER TABLE named REPLICA IDENTITY USING INDEX code;
    CREATE MATERIALIZED VIEW sizes AS SELECT count(*) AS count FROM bag;
    ALTER DATABASE unusual SET DateStyle = 'German'; ALTER DATABASE unusual SET IntervalStyle = 'sql_standard';
    ALTER DATABASE unusual SET extra_float_digits = -3`.replace(
      /ALTER DATABASE unusual/g,
      'ALTER ROLE postgres IN DATABASE unusual',
    ),
  )
  const odd = '"A b"."t""; --"'
  const steps = [
    `TRUNCATE ${odd}, kinds, bag, named, parts, nothing, wide`,
    `INSERT INTO ${odd} VALUES (E'a\\\\"{,}', 1, 1, ${LONG}), ('NULL', 2, 2, ''), (left(${LONG}, 2400), 3, 3, ${LONG});
    INSERT INTO kinds VALUES (1, '{ok,NULL}', '\\x005c22', 0.1::float8 + 0.2, '-1 day +2 hours',
      '2001-02-03 04:05:06.789+02',
      '{"a": "\\\\"}', 'a', '101', true, 1.50, '10.0.0.1', E'\\n\\t''); --😀');
    INSERT INTO bag VALUES (1.0, '{ }', NULL), (1.0, '{ }', NULL), (1.0, '{ }', NULL),
      (1.00, '{ }', NULL), (2, NULL, ${LONG});
    INSERT INTO named VALUES ('a', 1), ('b', 2); INSERT INTO parts VALUES (1, 1), (11, 1);
    INSERT INTO nothing SELECT FROM generate_series(1, 3); INSERT INTO wide VALUES (1)`,
    `UPDATE ${odd} SET u = -u; UPDATE ${odd} SET u = 3 + u WHERE u > -3; UPDATE ${odd} SET big = 'short' WHERE "$1" = 2;
    UPDATE named SET code = code || '!'; UPDATE named SET code = CASE v WHEN 1 THEN 'b' ELSE 'a' END;
    DELETE FROM bag WHERE ctid IN (SELECT ctid FROM bag WHERE n::text = '1.0' LIMIT 2);
    UPDATE bag SET n = 3 WHERE n = 2;
    UPDATE parts SET id = 12 WHERE id = 1; UPDATE kinds SET f = '-0', s = NULL; UPDATE wide SET c299 = 0;
    DELETE FROM nothing WHERE ctid = (SELECT min(ctid) FROM nothing)`,
    `UPDATE ${odd} SET "$1" = "$1" + 10; DELETE FROM named WHERE v = 1; INSERT INTO named VALUES ('b', 3)`,
  ]
  const follower = await move.follow(url, ['--skip-unsupported'])
  await move.psql(url, steps.join(';'))
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 14 rows in 8 tables/)
  for (const step of steps) {
    await move.psql(url, step)
    await move.import(url, ['--compare']).exits(0)
  }
  await move.psql(url, 'REFRESH MATERIALIZED VIEW sizes', 'ALTER ROLE postgres IN DATABASE unusual RESET ALL')
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  await move.assertEqual('unusual')
})

test('D9: an import that is killed inside a large transaction resumes there', { skip }, async () => {
  const url = await created('large', 'CREATE TABLE t (n int); ALTER TABLE t REPLICA IDENTITY FULL')
  const follower = await move.follow(url)
  assert.match(await move.import(url, ['--follow']).exits(1), /Another kvorum import is working/)
  await move.psql(url, 'INSERT INTO t SELECT n % 1000 FROM generate_series(1, 210000) n')
  const applied = async (): Promise<number> =>
    Number(await move.psql(move.targetUrl('large'), 'SELECT changes FROM kvorum_import.progress'))
  await until('a part of the transaction', async () => (await applied()) > 0)
  await follower.kill()
  assert.ok((await applied()) > 0, 'the transaction is incomplete')
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 210,000 rows/)
  await move.import(url, ['--cut-over']).exits(0)
  await move.assertEqual('large')
})

test('D9: an import reconnects, and stops at a missing row, a new column, a later slot and another source', {
  skip,
}, async () => {
  const url = await created(
    'stops',
    'CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)',
  )
  const target = move.targetUrl('stops')
  let follower = await move.follow(url)
  await move.psql(
    url,
    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'kvorum import' AND datname = 'stops'",
  )
  await follower.printed(/Following changes again/)
  await move.psql(target, 'DELETE FROM t WHERE id = 2')
  await move.psql(url, 'UPDATE t SET v = 1')
  assert.match(
    await follower.exits(1),
    /Cannot update the row of public.t with "id" = "2".*slot \w+ remains/s,
  )
  await move.psql(target, 'INSERT INTO t VALUES (2, 0)')
  await move.import(url, ['--compare']).exits(0)

  follower = await move.follow(url)
  await move.psql(url, 'UPDATE t SET v = 2', 'ALTER TABLE t ADD w int', 'UPDATE t SET v = 3')
  assert.match(await follower.exits(1), /The columns or the replica identity of public.t have changed/)
  assert.equal(await move.psql(target, 'SELECT sum(v) FROM t'), '6')

  const other = await created('other', 'SELECT')
  assert.match(
    await move.import(other, ['--follow', '--into', 'stops']).exits(1),
    /is a copy of another source/,
  )
  await move.psql(
    url,
    "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) FROM pg_replication_slots WHERE database = 'stops'",
  )
  assert.match(await move.import(url, ['--follow']).exits(1), /but the target has only the changes before/)
  await move.psql(move.targetUrl('postgres'), 'DROP DATABASE stops')
  follower = await move.follow(url)
  await move.import(url, ['--cut-over']).exits(0)
  await move.assertEqual('stops')
})

test('D10: the cut-over refuses a changed schema and an open write, and the import continues', {
  skip,
}, async () => {
  const url = await created('refused', 'CREATE TABLE t (id int PRIMARY KEY)')
  assert.match(await move.import(url, ['--cut-over']).exits(1), /No import with --follow/)
  const follower = await move.follow(url)
  await move.psql(url, 'CREATE TABLE added (v int)')
  assert.match(
    await move.import(url, ['--cut-over']).exits(1),
    /has changed since the copy: TABLE public.added/,
  )
  await move.psql(url, 'DROP TABLE added')
  const writer = move.start('psql', ['-X', url])
  writer.child.stdin?.write('BEGIN; INSERT INTO t VALUES (1);\n')
  await writer.printed(/INSERT/)
  const refusal = await move.import(url, ['--cut-over']).exits(1)
  assert.match(refusal, /still being written to, by process/)
  assert.doesNotMatch(refusal, /pg_drop_replication_slot/)
  writer.child.stdin?.end('SET LOCAL synchronous_commit = off; COMMIT;\n')
  await writer.exits(0)
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  await move.assertEqual('refused')
})

test('D10: the cut-over does not trust the position of its message, and shows what it waits for', {
  skip,
}, async () => {
  const url = await created(
    'aurora',
    'CREATE TABLE t (id int PRIMARY KEY)',
    // As on Aurora, the function writes its message, and returns a position that the stream never reaches.
    `SET allow_system_table_mods = on;
    ALTER FUNCTION pg_logical_emit_message(boolean, text, text, boolean) RENAME TO emit;
    CREATE FUNCTION pg_catalog.pg_logical_emit_message(boolean, text, text) RETURNS pg_lsn
      RETURN pg_catalog.emit($1, $2, $3) + 1e15`,
  )
  await (await move.follow(url)).kill()
  await move.psql(url, 'INSERT INTO t VALUES (1)')
  const holder = move.start('psql', ['-X', move.targetUrl('aurora')])
  holder.child.stdin?.write('BEGIN; LOCK TABLE t;\n')
  await holder.printed(/LOCK TABLE/)
  const cutOver = move.import(url, ['--cut-over'])
  await until('the status', () => /Catching up: 0 changes, .* of WAL to go until 0\//.test(cutOver.output))
  holder.child.stdin?.end('COMMIT;\n')
  await cutOver.exits(0)
  await move.assertEqual('aurora')
})

test('D10: a comparison names a row of each table that differs', { skip }, async () => {
  const url = await created(
    'compared',
    `CREATE TABLE a (x int, y text, v text, PRIMARY KEY (y, x)); CREATE TABLE b (v int); CREATE TABLE c (v text);
    INSERT INTO a SELECT n, n % 3, 'v' FROM generate_series(1, 9000) n; INSERT INTO c VALUES (NULL);
    INSERT INTO b SELECT 7 FROM generate_series(1, 1500)`,
  )
  await move.import(url).exits(0)
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 10,501 rows in 3 tables/)
  await move.psql(
    move.targetUrl('compared'),
    "UPDATE a SET v = 'w' WHERE x = 8000; INSERT INTO b VALUES (7); UPDATE c SET v = 'NULL'",
  )
  const output = await move.import(url, ['--compare']).exits(1)
  assert.match(output, /public.a +9,000 +9,000 +the row with "x" = "8000", "y" = "2" differs/)
  assert.match(output, /public.b +1,500 +1,501 +the row with "v" = "7" differs, or is missing in the source/)
  assert.match(output, /Different: 3 of 3 tables/)
})

test('D9: partitions and types that the copy has replaced are followed', { skip }, async () => {
  const url = await created(
    'replaced',
    `CREATE TABLE t (id int, p point) PARTITION BY LIST ((id % 2));
    CREATE TABLE even PARTITION OF t FOR VALUES IN (0); CREATE TABLE odd (p point, id int);
    ALTER TABLE t ATTACH PARTITION odd DEFAULT;
    ALTER TABLE even REPLICA IDENTITY FULL; ALTER TABLE odd REPLICA IDENTITY FULL`,
  )
  assert.match(await move.import(url, ['--follow']).exits(1), /--skip-unsupported/)
  assert.equal(await move.psql(url, "SELECT * FROM pg_replication_slots WHERE database = 'replaced'"), '')
  const follower = await move.follow(url, ['--skip-unsupported'])
  await move.psql(
    url,
    "INSERT INTO t VALUES (9, '(0,0)'); TRUNCATE t; INSERT INTO t VALUES (1, '(1,2)'), (2, '(3,4)')",
  )
  await move.caughtUp('replaced', follower, 'UPDATE t SET id = id')
  await move.psql(url, 'UPDATE t SET id = id + 1')
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 2 rows in 1 table/)
  await move.psql(url, 'TRUNCATE odd')
  assert.match(await follower.exits(1), /A partition of public.t was truncated/)
})

test('D10: the cut-over refuses changes that neither the stream nor a dump of the schema shows', {
  skip,
}, async () => {
  const table = (name: string): string => `CREATE TABLE ${name} (id int PRIMARY KEY, v int)`
  const url = await created('unseen', ...['kept', 'recreated', 'renewed', 'unpublished'].map(table))
  const follower = await move.follow(url)
  const publication = await move.psql(url, 'SELECT pubname FROM pg_publication')
  await move.psql(
    url,
    'TRUNCATE kept; ALTER TABLE kept ADD w int; ALTER TABLE kept DROP w',
    'VACUUM FULL kept',
    `DROP TABLE recreated; ${table('recreated')}; INSERT INTO recreated VALUES (1)`,
    'ALTER TABLE renewed DROP v, ADD v int',
    `ALTER PUBLICATION ${publication} DROP TABLE unpublished; INSERT INTO unpublished VALUES (1)`,
    `ALTER PUBLICATION ${publication} ADD TABLE unpublished`,
    "SELECT lo_from_bytea(0, 'a')",
  )
  assert.match(
    await move.import(url, ['--cut-over']).exits(1),
    /missed changes of public.recreated, public.renewed, public.unpublished, large objects\b/,
  )
  await follower.kill()
})

test('D10: a comparison does not depend on the encoding of the source', { skip }, async () => {
  move.server.sql("CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0")
  const url = move.sourceUrl('latin')
  await move.psql(url, 'CREATE TABLE t (v text PRIMARY KEY); INSERT INTO t VALUES (chr(233))')
  const follower = await move.follow(url, ['--skip-unsupported'])
  await move.psql(url, 'INSERT INTO t VALUES (chr(241))')
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 2 rows/)
  await follower.kill()
})

test('D10: the cut-over fills a materialized view that was first refreshed after the copy', {
  skip,
}, async () => {
  const url = await created(
    'viewed',
    'CREATE MATERIALIZED VIEW late AS SELECT 7 AS n WITH NO DATA',
    'CREATE MATERIALIZED VIEW never AS SELECT 8 AS n WITH NO DATA',
  )
  const follower = await move.follow(url)
  await move.psql(url, 'REFRESH MATERIALIZED VIEW late')
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  assert.equal(await move.psql(move.targetUrl('viewed'), 'TABLE late'), '7')
  await assert.rejects(move.psql(move.targetUrl('viewed'), 'TABLE never'), /not been populated/)
})

test('D8: an import does not become a synchronous standby of the source', { skip }, async () => {
  const url = await created('waiting', 'SELECT')
  const setStandbys = async (names: string): Promise<void> => {
    await move.psql(url, `ALTER SYSTEM SET synchronous_standby_names = '${names}'`, 'SELECT pg_reload_conf()')
    await until('the setting', async () => (await move.psql(url, 'SHOW synchronous_standby_names')) === names)
  }
  try {
    await setStandbys('ANY 1 (*)')
    assert.match(await move.import(url, ['--follow', '--dry-run']).exits(1), /synchronous_standby_names/)
  } finally {
    await setStandbys('')
  }
})

test('D8: a connection string that is not a URL is refused without being shown', { skip }, async () => {
  const strings = [
    'host=127.0.0.1 password=s3cret dbname=shop',
    "password = 's3cret.sql'",
    'Host=127.0.0.1;Password=s3cret',
    'jdbc:postgresql://127.0.0.1/shop?password=s3cret',
    'URL=postgres://web:s3cret@127.0.0.1/shop',
  ]
  const runs = [
    ...strings.map((text) => move.import(text)),
    move.import(strings[0] as string, ['--format', 'sql', '--json']),
    move.import(strings[0] as string, ['--cut-over']),
    move.import('host=127.0.0.1', ['password=s3cret']),
    move.import('host=127.0.0.1', ['password=s3cret', '--json']),
  ]
  for (const run of runs) await run.ended
  assert.doesNotMatch(runs.map(({ output }) => output).join(), /s3cret/)
  for (const run of runs.slice(0, -2)) assert.match(await run.exits(2), /postgres:\/\/user@host/)
  writeFileSync(join(move.cluster.folder, 'host=a.csv'), 'key,value\nk,v\n')
  await move.import('host=a.csv', ['--dry-run']).exits(0)
})

test('D10: keys that are deferrable only in the source may have duplicates between batches', {
  skip,
}, async () => {
  const url = await created(
    'shifted',
    `CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, rank int UNIQUE NULLS NOT DISTINCT DEFERRABLE);
    CREATE TABLE done (id int PRIMARY KEY DEFERRABLE); ALTER TABLE done REPLICA IDENTITY FULL;
    ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t SELECT n, n FROM generate_series(1, 4500) n`,
  )
  const target = move.targetUrl('shifted')
  const follower = await move.follow(url, ['--skip-unsupported'])
  await move.psql(url, 'UPDATE t SET id = id + 1, rank = rank + 1')
  assert.match(await move.import(url, ['--compare']).exits(0), /^Equal: 4,500 rows/)
  // This is what an interrupted cut-over leaves.
  await move.psql(target, 'ALTER TABLE done ADD CONSTRAINT done_pkey PRIMARY KEY (id)')
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  await assert.rejects(move.psql(target, 'INSERT INTO t VALUES (2, 0)'), /t_pkey/)
  await assert.rejects(move.psql(target, 'INSERT INTO t VALUES (0, 2)'), /t_rank_key/)
})

test('D9: NaN and infinite numerics are copied and followed', { skip }, async () => {
  const url = await created(
    'nan',
    `CREATE DOMAIN price AS numeric NOT NULL CHECK (VALUE > 0);
    CREATE TABLE t (id int PRIMARY KEY, n numeric UNIQUE, f float8); INSERT INTO t VALUES (1, 'NaN', 'NaN');
    CREATE TABLE bag (p price, list numeric[]); ALTER TABLE bag REPLICA IDENTITY FULL`,
  )
  const follower = await move.follow(url)
  await move.psql(
    url,
    "INSERT INTO t VALUES (2, '-Infinity', 'NaN'); INSERT INTO bag VALUES ('Infinity', '{1,NaN,-Infinity}')",
    "UPDATE bag SET p = 'NaN'",
  )
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  await move.assertEqual('nan')
})

test('D10: the cut-over refuses values that were rewritten without a change of the schema', {
  skip,
}, async () => {
  const names = ['emptied', 'packed', 'widened', 'rewritten']
  const url = await created(
    'rewrites',
    ...names.map(
      (name) => `CREATE TABLE ${name} (id int PRIMARY KEY, v int); INSERT INTO ${name} VALUES (1, 1)`,
    ),
    'ALTER TABLE widened ADD w int DEFAULT 3',
  )
  const follower = await move.follow(url)
  const rewrite = (value: string): string => `ALTER TABLE rewritten ALTER v TYPE int USING ${value}`
  await move.psql(url, rewrite('v + 1'), 'TRUNCATE emptied', 'VACUUM FULL packed, widened, rewritten')
  const output = await move.import(url, ['--cut-over']).exits(1)
  assert.match(output, /rewritten the rows of public.rewritten without/)
  assert.doesNotMatch(output, /emptied|packed/)
  await move.psql(url, rewrite('v - 1'))
  await move.import(url, ['--cut-over']).exits(0)
  await follower.exits(0)
  await move.assertEqual('rewrites')
})

test('D8: both the import and pg_dump use TLS as libpq does', { skip }, async (t) => {
  const admin = await created(
    'encrypted',
    'CREATE ROLE careful SUPERUSER LOGIN',
    'CREATE TABLE t (id int PRIMARY KEY)',
  )
  const rules = move.server.sql('SHOW hba_file').trim()
  const home = join(move.cluster.folder, 'home')
  mkdirSync(join(home, '.postgresql'), { recursive: true })
  const [key, certificate] = [join(dirname(rules), 'server.key'), join(dirname(rules), 'server.crt')]
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=source'
  const files = ['-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate]
  execFileSync('openssl', [...request.split(' '), ...files], { stdio: 'ignore' })
  chownSync(key, statSync(rules).uid, statSync(rules).gid)
  writeFileSync(rules, `hostnossl all careful 127.0.0.1/32 reject\n${readFileSync(rules)}`)
  await move.psql(admin, 'ALTER SYSTEM SET ssl = on', 'SELECT pg_reload_conf()')
  const url = move.sourceUrl('encrypted', 'careful')
  await until('TLS', async () => (await move.psql(admin, 'SHOW ssl')) === 'on')
  const run = (source: string, status: number, variables = {}): Promise<string> =>
    move.import(source, ['--dry-run'], { HOME: home, ...variables }).exits(status)
  const verified = `${url}?sslmode=verify-full&sslrootcert=${certificate}`
  await run(url, 0)
  await run(`${url}?sslmode=require`, 0)
  await run(`${url}?sslmode=disable`, 5)
  const follower = await move.follow(verified)
  await move.psql(admin, 'INSERT INTO t VALUES (1)')
  await move.import(verified, ['--cut-over']).exits(0)
  await follower.exits(0)
  await move.assertEqual('encrypted')
  await move.psql(move.targetUrl('postgres'), 'DROP DATABASE encrypted')

  const trusted = { SSL_CERT_FILE: certificate, NODE_EXTRA_CA_CERTS: certificate }
  await run(`${url}?sslrootcert=system`, 0, trusted)
  assert.match(await run(`${url}?sslrootcert=system`, 1), /self-signed certificate.*try: .*sslrootcert/s)
  assert.match(await run(verified.replace('127.0.0.1', 'localhost'), 1), /does not match/)
  assert.match(await run(`${verified}.missing`, 2), /server.crt.missing/)
  writeFileSync(join(home, '.postgresql', 'root.crt'), readFileSync(certificate))
  await run(`${url}?sslmode=verify-full`, 0)

  await move.psql(admin, "CREATE ROLE bound SUPERUSER LOGIN PASSWORD 'tea'")
  writeFileSync(rules, `hostssl all bound 127.0.0.1/32 scram-sha-256\n${readFileSync(rules)}`)
  await move.psql(admin, 'SELECT pg_reload_conf()')
  const strict =
    '?ssl=true&channel_binding=require&require_auth=scram-sha-256&ssl_min_protocol_version=TLSv1.3'
  await run(`${move.sourceUrl('encrypted', 'bound')}${strict}`, 0, { PGPASSWORD: 'tea' })
  assert.match(
    await run(url, 5, { PGCHANNELBINDING: 'require' }),
    /no authentication without channel binding/,
  )

  const ca = new TestCa()
  t.after(() => ca.remove())
  const issued = ca.make('node', 'source')
  writeFileSync(key, readFileSync(issued.key))
  writeFileSync(certificate, readFileSync(issued.cert))
  await move.psql(admin, 'SELECT pg_reload_conf()')
  ca.write('index', '')
  const settings = `[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=1`
  const authority = ['ca', '-config', ca.write('ca.cnf', settings), '-keyfile', 'ca.key', '-cert', ca.caFile]
  for (const step of [
    ['-revoke', issued.cert],
    ['-gencrl', '-out', join(home, '.postgresql', 'root.crl')],
  ])
    execFileSync('openssl', [...authority, ...step], { cwd: ca.folder, stdio: 'ignore' })
  assert.match(
    await run(`${url}?sslmode=require&sslrootcert=${ca.caFile}`, 1),
    /encrypted: certificate revoked/,
  )
})
