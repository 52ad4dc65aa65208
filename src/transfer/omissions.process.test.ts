/** Tests that an import reports all that it omits, accepts what COPY accepts, and agrees with its dry run. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { rowsOf } from '../testing/clients/sql-request.ts'
import type { TestCluster } from '../testing/processes/cluster.ts'
import { openSharedCluster } from '../testing/processes/shared-cluster.ts'
import type { ImportOptions } from './options.ts'
import type { ImportSummary } from './summary.ts'
import { errorsOf, testContext, Workbench } from './testing/workbench.ts'

const PLAIN = 'NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS'

let cluster: TestCluster
let files: Workbench

before(async () => {
  cluster = await openSharedCluster(1)
  files = new Workbench(cluster.folder, cluster.node(0).options.redisPort)
})
after(() => cluster.close())

async function sql(text: string): Promise<string> {
  const rows = await rowsOf(cluster.node(0), text, { dialect: 'postgres' })
  return rows?.map((row) => row.join('|')).join()
}

/** The statements begin in line 2. */
function restore(statements: string, options: ImportOptions = {}): Promise<ImportSummary> {
  const text = `-- PostgreSQL database dump\n${statements}\n-- PostgreSQL database dump complete\n`
  return files.import(files.write('dump.sql', text), options)
}

function load(table: string, content: string, options: ImportOptions = {}): Promise<ImportSummary> {
  return files.import(files.write('rows.csv', content), { table, ...options })
}

test('the roles of PostgreSQL 18 keep their memberships, and a dump with policies gets a warning', async () => {
  const summary = await restore(`CREATE ROLE boss;
    ALTER ROLE boss WITH SUPERUSER INHERIT CREATEROLE CREATEDB LOGIN REPLICATION BYPASSRLS;
    CREATE ROLE temps; ALTER ROLE temps WITH ${PLAIN};
    CREATE ROLE tom; ALTER ROLE tom WITH ${PLAIN};
    CREATE ROLE gate; ALTER ROLE gate WITH ${PLAIN.replace('INHERIT', 'NOINHERIT')};
    GRANT temps TO tom WITH ADMIN OPTION, INHERIT TRUE GRANTED BY boss;
    GRANT temps TO gate WITH INHERIT FALSE GRANTED BY boss;
    CREATE TABLE public.wage (n integer);
    INSERT INTO public.wage VALUES (1);
    INSERT INTO public.wage VALUES (900);
    CREATE POLICY anyone ON public.wage USING (true);
    CREATE POLICY low ON public.wage AS RESTRICTIVE TO temps USING ((n < 10));
    ALTER TABLE public.wage ENABLE ROW LEVEL SECURITY;
    GRANT CONNECT ON DATABASE kvorum TO tom;
    GRANT SELECT,MAINTAIN,UPDATE ON TABLE public.wage TO tom;`)
  assert.deepEqual(errorsOf(summary), [])
  assert.match(
    `${summary.warnings}`,
    /Superusers .*: boss,.* service, dba .*: line 12 and 2 more,.*MAINTAIN.*: line 16/,
  )
  assert.equal(await sql('SET ROLE tom; SELECT n FROM wage'), '1')
  const roles = "SELECT pg_has_role('tom', 'temps', 'USAGE'), pg_has_role('gate', 'temps', 'USAGE')"
  assert.equal(await sql(`${roles}, pg_has_role('gate', 'temps', 'MEMBER')`), 'true|false|true')
  await files.export('all.sql')
  assert.match(
    `${(await files.import(files.path('all.sql'), { dryRun: true })).warnings}`,
    /has row-level security/,
  )
})

test('an omission hides no later one, except those that belong to its object', async () => {
  const dump = `CREATE ROLE crew; CREATE ROLE kim;
    CREATE PUBLICATION crew WITH (publish_via_partition_root = true);
    CREATE FUNCTION public.fast(box) RETURNS integer LANGUAGE c AS 'fast';
    ALTER FUNCTION public.fast(box) OWNER TO kim;
    GRANT ALL ON FUNCTION public.fast(box) TO crew;
    CREATE TABLE public.card (a integer);
    GRANT crew TO kim WITH INHERIT TRUE, SET FALSE;
    GRANT USAGE ON LANGUAGE sql TO crew;
    GRANT pg_checkpoint TO kim;
    REVOKE ALL ON TABLE public.absent FROM PUBLIC;
    COMMENT ON ROLE kim IS 'public.fast(box)';
    ALTER DEFAULT PRIVILEGES FOR ROLE crew GRANT SELECT ON TABLES TO kim;`
  const dry = await restore(dump, { dryRun: true })
  const { left_out = [], errors } = await restore(dump, { skipUnsupported: true })
  for (const listed of [dry.errors, [...errors, ...left_out]])
    assert.deepEqual(
      listed.map(({ line }) => line),
      [3, 4, 8, 9, 10, 11, 12],
    )
  assert.match(`${left_out[3]?.message}`, /GRANT USAGE ON LANGUAGE sql TO crew is left out$/)
  assert.equal(await sql('SELECT defaclrole::regrole::text FROM pg_default_acl'), 'crew')
})

test('a role loses only the attributes that are unsupported, and the dry run names them', async () => {
  const dump = `CREATE ROLE ops;
    ALTER ROLE ops WITH NOSUPERUSER NOINHERIT CREATEROLE CREATEDB LOGIN REPLICATION CONNECTION LIMIT 5;
    CREATE ROLE aged;
    ALTER ROLE aged WITH NOINHERIT LOGIN PASSWORD 'md5${'0a'.repeat(16)}';
    CREATE ROLE "two words";
    ALTER ROLE "two words" WITH LOGIN;`
  const lines = [3, 3, 5, 7]
  const dry = await restore(dump, { dryRun: true })
  const { left_out = [], errors } = await restore(dump, { skipUnsupported: true })
  assert.deepEqual([dry.errors.map(({ line }) => line), left_out.map(({ line }) => line)], [lines, lines])
  assert.doesNotMatch(JSON.stringify([dry, left_out]), /0a0a/)
  const roles =
    "SELECT rolinherit, rolcreatedb, rolreplication FROM pg_roles WHERE rolname IN ('ops', 'aged') ORDER BY 2"
  assert.deepEqual([errors, await sql(roles)], [[], 'false|false|false,false|true|true'])
})

test('a role that loses its login stays NOINHERIT, and a policy that also names a superuser stays', async () => {
  const { errors, left_out = [] } = await restore(
    `CREATE ROLE chief; ALTER ROLE chief WITH SUPERUSER LOGIN;
    CREATE ROLE guest; ALTER ROLE guest WITH NOINHERIT LOGIN PASSWORD 'tea-for-two' VALID UNTIL '2001-01-01';
    CREATE ROLE team; ALTER ROLE team WITH NOINHERIT NOLOGIN VALID UNTIL '2001-01-01';
    CREATE ROLE "a b"; ALTER ROLE "a b" WITH NOINHERIT LOGIN PASSWORD 'tea-for-two';
    CREATE TABLE public.fee (n integer);
    CREATE POLICY "x TO chief" ON public.fee AS RESTRICTIVE TO team, chief USING (('TO chief' <> ''));`,
    { skipUnsupported: true },
  )
  assert.deepEqual([errors, [...new Set(left_out.map(({ line }) => line))]], [[], [3, 4, 5]])
  assert.doesNotMatch(JSON.stringify(left_out), /tea-for-two/)
  const roles = "SELECT rolinherit FROM pg_roles WHERE rolname IN ('guest', 'team', 'a b')"
  assert.equal(await sql(roles), 'false,false,false')
  const login = await fetch(`http://127.0.0.1:${cluster.node(0).options.httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('guest:tea-for-two')}`, 'content-type': 'application/json' },
    body: '{"sql": "SELECT 1"}',
  })
  assert.equal(login.status, 401)
  assert.equal(
    await sql("SELECT policyname, roles::text, qual ~ 'chief' FROM pg_policies WHERE tablename = 'fee'"),
    'x TO chief|{root,team}|true',
  )
})

test('a role that exists and inherits gets no membership that the dump gives it without inheritance', async () => {
  await sql('CREATE ROLE portal; CREATE ROLE porter NOINHERIT')
  const dump = `CREATE ROLE staff;
    CREATE ROLE portal; ALTER ROLE portal WITH NOSUPERUSER NOINHERIT NOLOGIN;
    CREATE ROLE porter; ALTER ROLE porter WITH NOSUPERUSER NOINHERIT NOLOGIN;
    GRANT staff TO portal GRANTED BY postgres;
    GRANT staff TO portal WITH ADMIN OPTION;
    GRANT staff TO porter WITH ADMIN OPTION GRANTED BY postgres;`
  const dry = await restore(dump, { dryRun: true })
  const { left_out = [], errors } = await restore(dump, { skipUnsupported: true })
  const members =
    "SELECT member::regrole::text, admin_option FROM pg_auth_members WHERE roleid = 'staff'::regrole"
  assert.equal(await sql(members), 'porter|true')
  for (const listed of [dry.errors, [...errors, ...left_out]])
    assert.deepEqual(
      listed.map(({ line }) => line),
      [5, 6],
    )
})

test('a restrictive policy for a superuser still binds the members of that role', async () => {
  const { errors } = await restore(`CREATE ROLE head; ALTER ROLE head WITH SUPERUSER LOGIN;
    CREATE ROLE vice; ALTER ROLE vice WITH SUPERUSER LOGIN;
    CREATE ROLE aide; CREATE ROLE clerk;
    GRANT head TO vice GRANTED BY postgres;
    GRANT vice TO aide WITH INHERIT TRUE GRANTED BY postgres;
    GRANT head TO clerk WITH INHERIT FALSE GRANTED BY postgres;
    CREATE TABLE public.bonus (n integer);
    INSERT INTO public.bonus VALUES (1), (900);
    CREATE POLICY anyone ON public.bonus USING (true);
    CREATE POLICY low ON public.bonus AS RESTRICTIVE TO head USING ((n < 10));
    ALTER TABLE public.bonus ENABLE ROW LEVEL SECURITY;
    GRANT CONNECT ON DATABASE kvorum TO aide, clerk;
    GRANT SELECT ON TABLE public.bonus TO aide, clerk;`)
  const seen = (role: string): Promise<string> => sql(`SET ROLE ${role}; SELECT n FROM bonus ORDER BY n`)
  assert.deepEqual([errors, await seen('aide'), await seen('clerk')], [[], '1', '1,900'])
})

test('the dry run of a dump advances no sequence, and passes a check that needs earlier rows', async () => {
  await sql(`CREATE TABLE ticket (n int, id serial); CREATE TABLE stub (id int GENERATED ALWAYS AS IDENTITY, n int);
    CREATE TABLE quota (n int);
    CREATE FUNCTION fits(int) RETURNS bool STABLE LANGUAGE sql AS 'SELECT $1 IN (SELECT n FROM public.quota)';
    CREATE DOMAIN fitting AS int CHECK (fits(VALUE));
    CREATE TABLE claim (n int CHECK (fits(n))); CREATE TABLE bid (n fitting)`)
  const dump = `INSERT INTO public.ticket (n) VALUES (1);
    INSERT INTO public.stub VALUES (DEFAULT, 1);
    INSERT INTO public.quota VALUES (5);
    INSERT INTO public.claim VALUES (5);
    INSERT INTO public.bid VALUES (5);
    INSERT INTO public.ticket VALUES (1, NULL);`
  const dry = await restore(dump, { dryRun: true })
  assert.equal(await sql("SELECT nextval('ticket_id_seq')::int, nextval('stub_id_seq')::int"), '1|1')
  assert.match(`${errorsOf(dry)}`, /^7: [^,]*null[^,]*$/i)
  assert.deepEqual(errorsOf(await restore(dump, { maxErrors: 9 })), errorsOf(dry))
})

test('an object that gets another owner or database than in the dump is reported', async () => {
  const dump = `CREATE TABLE public.mine (n integer);
    ALTER TABLE public.mine OWNER TO postgres;
    ALTER TABLE public.mine OWNER TO stranger;
    SET SESSION AUTHORIZATION 'author';
    \\connect template1
    CREATE TABLE public.everywhere (n integer);`
  const { warnings } = await restore(dump, { missingOwner: 'root' })
  assert.match(`${warnings}`, /AUTHORIZATION.*: line 5,.*template1.*: line 7,.*to root.*: stranger$/)
})

test('a missing owner stops the import before anything changes, unless another role gets its objects', async () => {
  await sql('CREATE ROLE heir')
  const dump = `CREATE ROLE chief; ALTER ROLE chief WITH SUPERUSER LOGIN;
    CREATE ROLE clerk LOGIN;
    CREATE TABLE public.estate (n integer); ALTER TABLE public.estate OWNER TO chief;
    CREATE TABLE public.ledger (n integer); ALTER TABLE public.ledger OWNER TO clerk;
    CREATE VIEW public.share AS SELECT n FROM public.estate; ALTER TABLE public.share OWNER TO "Gone";
    CREATE TABLE public.will (n integer); ALTER TABLE public.will OWNER TO "Gone";
    CREATE DATABASE manor; ALTER DATABASE manor OWNER TO lord;`
  const owners = `SELECT relowner::regrole::text FROM pg_class
    WHERE relname IN ('estate', 'ledger', 'share', 'will') ORDER BY relname`
  for (const [options, errors] of [
    [{ skipUnsupported: true }, /^6: role "Gone" does not exist[^,]*,8: role "lord" does not exist[^,]*$/],
    [{ missingOwner: 'typo' }, /^6: role "typo" does not exist[^,]*$/],
  ] as const) {
    assert.match(`${errorsOf(await restore(dump, options))}`, errors)
    assert.equal(await sql(owners), '')
  }
  assert.deepEqual(errorsOf(await restore(dump, { missingOwner: 'heir' })), [])
  assert.equal(await sql(owners), 'root,clerk,heir,heir')
  const authorized = await restore("SET SESSION AUTHORIZATION 'heir';\nCREATE VIEW public.other AS SELECT 1;")
  assert.match(`${errorsOf(authorized)}`, /^3: the object would not belong to heir/)
})

test('a value that its type cannot hold stops the import before anything changes', async () => {
  const summary =
    await restore(`CREATE TABLE public.stay (a interval, b interval[], c tsvector, d bit varying);
COPY public.stay (a, b, c, d) FROM stdin;
forever\t{}\ta\t1
1 day\t{never}\ta\t1
1 day\t{}\ta:x\t1
1 day\t{}\ta\t2
infinity\t{-infinity}\ta\t1
\\.`)
  assert.match(
    `${errorsOf(summary)}`,
    /^4: column a: .*"forever",5: column b.*,6: column c.*,7: column d[^,]*$/,
  )
  assert.equal(await sql("SELECT to_regclass('stay')"), '')
})

test('the dry run of a dump finds the rows that the import refuses, and no others', async () => {
  await sql(`CREATE TYPE size AS ENUM ('s'); CREATE DOMAIN weight AS numeric;
    CREATE TABLE shelf (id int PRIMARY KEY); CREATE TABLE stamp (n int NOT NULL);
    CREATE TABLE jar (id int PRIMARY KEY CHECK (id > 0), shelf int REFERENCES shelf, size size, weighs weight);
    INSERT INTO jar (id) VALUES (1);
    CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql
      AS 'BEGIN NEW.n = (SELECT max(id) FROM shelf); RETURN NEW; END';
    CREATE TRIGGER stamp BEFORE INSERT ON stamp FOR EACH ROW EXECUTE FUNCTION stamp()`)
  const dump = `INSERT INTO public.shelf VALUES (1);
    INSERT INTO public.stamp VALUES (NULL);
    INSERT INTO public.jar VALUES (1, 1, 's', NULL);
    INSERT INTO public.jar VALUES (-2, 1, 's', NULL);
    INSERT INTO public.jar VALUES (3, 1, 'xl', NULL);
    INSERT INTO public.jar VALUES (4, 1, 's', '1e5000');
    INSERT INTO public.jar VALUES (5, 1, 's', '1.5');`
  const dry = await restore(dump, { dryRun: true })
  const real = await restore(dump, { maxErrors: 9 })
  assert.deepEqual([errorsOf(dry), dry.rows], [errorsOf(real), 3])
  assert.equal(real.error_count, 4)
  const again = `TRUNCATE public.jar;\nINSERT INTO public.jar VALUES (1, 1, 's', NULL);`
  assert.deepEqual(errorsOf(await restore(again, { dryRun: true })), [])
})

test('a trigger can fill a NOT NULL column, and the rows that it skips are reported', async () => {
  await sql(`CREATE TABLE tag (name text, slug text NOT NULL);
    CREATE TABLE tags (name text, slug text NOT NULL) PARTITION BY LIST (name);
    CREATE TABLE all_tags PARTITION OF tags DEFAULT;
    CREATE FUNCTION slug() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN IF NEW.name = 'spam' THEN RETURN NULL; END IF; NEW.slug = lower(NEW.name); RETURN NEW; END $$;
    CREATE TRIGGER slug BEFORE INSERT ON tag FOR EACH ROW EXECUTE FUNCTION slug();
    CREATE TRIGGER slug BEFORE INSERT ON all_tags FOR EACH ROW EXECUTE FUNCTION slug()`)
  for (const table of ['tag', 'tags']) {
    assert.deepEqual(errorsOf(await load(table, 'name\nTea\n')), [])
    for (const dryRun of [true, false]) {
      const summary = await load(table, 'name,slug\nCup,\nspam,x\n', { dryRun })
      assert.deepEqual([errorsOf(summary), summary.written, summary.skipped], [[], 1, 0])
      assert.match(`${summary.warnings}`, /trigger/)
    }
    assert.equal(await sql(`SELECT slug FROM ${table} ORDER BY 1`), 'cup,tea')
  }
  const { rows, warnings } = await restore("INSERT INTO public.tag VALUES ('spam', 'x');")
  assert.match(`${rows} ${warnings}`, /^0 .*trigger/)
})

test('a cell may have any form that COPY reads, and gets the same value', async () => {
  const forms = {
    date: [
      '2024-Mar-05',
      '03/05/2024',
      '3-5-24',
      '01-02-03',
      '1.2.24',
      '240305',
      '3/5/2024 10:00',
      '1/8/99 BC',
    ],
    timestamptz: [
      '2024-07-01 12:00 Asia/Tokyo',
      'Fri Jan 08 00:00:00 1999',
      '08-Jan-99 00:00 +0100',
      'J2451187',
    ],
    timestamp: ['01/02/2024 1:30 PM', 'Thu, 07 Jan 99 19:00', 'epoch'],
    time: ['134500', '1345', 'allballs', '01/02/2024 10:00', '24:00'],
    'date[]': ['{01/02/2024,epoch}'],
    'int[]': ['{ 1 , 2 }'],
    boolean: ['tr', ' of '],
    float8: ['1.234', '-inf'],
    'varchar(2)': ['ab   '],
    bytea: ['a\\000'],
    uuid: ['{0190a0c4-7b1e7000-80000000-0000beef}'],
  }
  for (const [type, cells] of Object.entries(forms)) {
    await sql(`DROP TABLE IF EXISTS form; CREATE TABLE form (n int, v ${type})`)
    const summary = await load('form', `n;v\n${cells.map((cell, n) => `${n};"${cell}"\n`).join('')}`, {
      dateOrder: 'mdy',
    })
    assert.deepEqual(errorsOf(summary), [])
    const casts = cells.map((cell) => `'${cell}'::${type}::text`)
    assert.equal(
      await sql("SELECT string_agg(v::text, '|' ORDER BY n) FROM form"),
      await sql(`SELECT ${casts}`),
    )
  }
})

test('today and now are the time at which the import began', async () => {
  await sql('CREATE TABLE due (d date, at timestamptz)')
  const start = await sql('SELECT now()::text')
  assert.deepEqual(errorsOf(await load('due', 'd,at\ntoday,now\ntomorrow,now\n')), [])
  const query = `SELECT d - at::date, at BETWEEN '${start}'::timestamptz - interval '1 s' AND now() FROM due ORDER BY d`
  assert.equal(await sql(query), '0|true,1|true')
})

test('a column with ambiguous numbers gets one warning, unless a flag says how to read them', async () => {
  await sql('CREATE TABLE trip (n int, km float8)')
  const content = 'n;km\n1;1.234\n2;5.678\n'
  assert.match(`${(await load('trip', content)).warnings}`, /^Column km .*--decimal comma.* and 1 more$/)
  assert.deepEqual((await load('trip', content, { decimal: 'comma' })).warnings, [])
  assert.equal(await sql('SELECT km FROM trip ORDER BY km'), '1.234,5.678,1234,5678')
})

test('the whole file decides the order of day and month before the first row is written', async () => {
  await sql('CREATE TABLE stay (a date, b timestamp, c daterange, pad text)')
  const start = `a;b;c;pad\n${`2023-01-02;;;${'x'.repeat(999)}\n`.repeat(600)}05.11.2023;1.2.24 10:00;[1/2/2024,);\n`
  const refusals = [
    [start, /^602: column a: "05.11.2023" could have the day or the month first$/],
    [`${start}13.11.2023;;;\n11.14.2023;;;\n`, /^604: column a: "13.11.2023" has the day first, and "11.14/],
    [`${start}13.11.2023;;[1/13/2024,);\n`, /^602: column b: /],
    [`${start}24-01-05;;;\n`, /^602: column a: /],
  ] as const
  for (const [content, error] of refusals) assert.match(`${errorsOf(await load('stay', content))}`, error)
  assert.equal(await sql('SELECT count(*)::int FROM stay'), '0')
  assert.deepEqual(errorsOf(await load('stay', `${start}13.11.2023;;;\n`)), [])
  const read = 'SELECT a::text, b::text, c::text FROM stay WHERE pad IS NULL ORDER BY a'
  assert.equal(await sql(read), '2023-11-05|2024-02-01 10:00:00|[2024-02-01,),2023-11-13||')
  const typed = await load('fresh_stay', 'a\n05.11.2023\n', { create: true, columnType: ['a=DATE'] })
  assert.match(`${typed.errors[0]?.remedy}`, /--date-order/)
  assert.equal(await sql("SELECT to_regclass('fresh_stay')"), '')
})

test('times are read as COPY reads them in the stored time zone, and classic still converts to UTC', async (t) => {
  await sql("ALTER ROLE ALL SET timezone = 'Asia/Tokyo'")
  t.after(() => sql('ALTER ROLE ALL RESET timezone'))
  await sql(`CREATE TABLE visit_time (n int, at timestamptz, local timestamp, "ü" timestamp, span tstzrange,
    times timestamptz[], zone text DEFAULT current_setting('timezone'))`)
  const cells = [
    '2024-01-31 10:00:00',
    '2024-01-31 10:00+02',
    'Jan 31 2024 10:00 EST',
    '[2024-01-31 10:00,)',
    '{2024-01-31 10:00}',
  ]
  const line = `;${cells.join(';')}\n`
  // The first file is long enough for a bulk load.
  for (const rows of [6_000, 1]) {
    const summary = await load('visit_time', `n;at;local;ü;span;times\n${`${rows}${line}`.repeat(rows)}`)
    assert.deepEqual(errorsOf(summary), [])
    assert.match(`${summary.warnings}`, /^Column local is TIMESTAMP, which dropped the time zone/)
  }
  const script = `INSERT INTO visit_time VALUES (2, ${cells.map((cell) => `'${cell}'`)});`
  assert.deepEqual(
    errorsOf(await files.import(files.write('times.sql', script), { dialect: 'postgres' })),
    [],
  )
  assert.equal(
    await sql(
      'SELECT DISTINCT at::text, local::text, "ü"::text, lower(span) = at, times[1] = at, zone FROM visit_time',
    ),
    '2024-01-31 10:00:00+09|2024-01-31 10:00:00|2024-01-31 10:00:00|true|true|Asia/Tokyo',
  )
  await files.sql('CREATE TABLE classic_time (id INT PRIMARY KEY, at TIMESTAMP)')
  await load('classic_time', 'id,at\n1,2024-01-31 10:00+02\n2,2024-01-31 10:00\n')
  assert.equal(
    await sql('SELECT at::text FROM classic_time ORDER BY id'),
    '2024-01-31 08:00:00,2024-01-31 10:00:00',
  )
})

test('a SQL file that leaves its dialect open writes nothing, and an export needs no flag', async () => {
  const schema =
    'CREATE TABLE first (id int PRIMARY KEY);\nCREATE TABLE rate (id int PRIMARY KEY, v NUMERIC);\nINSERT INTO rate VALUES (1, 0.000000000001);\n'
  const { errors } = await files.import(files.write('schema.sql', schema))
  assert.match(
    `${errors[0]?.line} ${errors[0]?.message} ${errors[0]?.remedy}`,
    /^2 the type NUMERIC .*--dialect/,
  )
  assert.equal(await sql("SELECT to_regclass('first')"), '')
  const shown = await files.import(
    files.write('schema.sql', `${schema}CREATE TABLE rate_tags (list text[]);`),
  )
  assert.deepEqual(errorsOf(shown), [])
  assert.equal(await sql('SELECT v::text FROM rate'), '0.000000000001')
  await files.sql('CREATE TABLE Measure (id SERIAL PRIMARY KEY, v FLOAT)')
  await files.export('measure.sql', { table: 'Measure' })
  await files.sql('DROP TABLE Measure')
  assert.deepEqual(errorsOf(await files.import(files.path('measure.sql'))), [])
})

test('a dump says before its first statement that its version and its sort order will change', async () => {
  const notes: string[] = []
  const run = async (statements: string): Promise<string> => {
    const text = `-- PostgreSQL database dump\n${statements}\n-- PostgreSQL database dump complete\n`
    await files.import(files.write('dump.sql', text), {}, testContext({ note: (note) => notes.push(note) }))
    return notes.splice(0).join('\n')
  }
  const table = 'CREATE TABLE public.person (\n    name text\n);'
  assert.match(
    await run(`-- Dumped from database version 18.1\n${table}`),
    /PostgreSQL 18.*ALTER ROLE ALL SET postgres_version = 18\n.*locale.*pg_dump --create.*LOCALE/,
  )
  assert.equal(
    await run(
      `-- Dumped from database version 15.4\nCREATE DATABASE people LOCALE 'C';\n\\connect people\n${table}`,
    ),
    '',
  )
})

test('a routine that needs what was left out is named, in a dry run too', async () => {
  const dump = `CREATE EXTENSION IF NOT EXISTS cube WITH SCHEMA public;
    CREATE FUNCTION public.near(a text) RETURNS float8 LANGUAGE sql AS $$ SELECT cube_distance(a::cube, cube(1)) $$;
    CREATE FUNCTION public.touch() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN NEW.n := public.cube_dim(NEW.c); RETURN NEW; END $$;
    CREATE FUNCTION public.sound(OUT n integer) LANGUAGE plpgsql AS $$ DECLARE t timestamp with time zone := now();
      BEGIN SELECT coalesce(max(later(g)), 0)::double precision INTO n
      FROM generate_series(1, 2) g, unnest(ARRAY[date(t)]); END $$;
    CREATE FUNCTION public.later(integer) RETURNS integer LANGUAGE sql AS 'SELECT $1';`
  for (const dryRun of [true, false]) {
    const { warnings } = await restore(dump, { skipUnsupported: true, dryRun })
    assert.deepEqual(
      warnings.map((text) => text.replace(/, which .*/, '')),
      [
        'Line 3: the routine near will fail where it uses cube, cube_distance',
        'Line 4: the routine touch will fail where it uses cube_dim',
      ],
    )
  }
})

test('--create needs no key, and makes no table of the comments above a header', async () => {
  assert.deepEqual(errorsOf(await load('visit', 'who,day\nal,2024-01-31\nal,\n', { create: true })), [])
  assert.equal(await sql('SELECT count(*)::int, max(day)::text FROM visit'), '2|2024-01-31')
  const commented = '# Sales\n# of March\nid,sum\n1,20\n'
  const { errors } = await load('sale', commented, { create: true })
  assert.match(`${errors[0]?.message}; ${errors[0]?.remedy}`, /^lines 1 to 2 .*--header-line 3/)
  assert.equal(await sql("SELECT to_regclass('sale')"), '')
  assert.equal((await load('sale', commented, { create: true, headerLine: 3 })).written, 1)
  const { warnings } = await load('note', '# March 5, 2024\nid,sum\n1,20\n', { create: true, dryRun: true })
  assert.match(`${warnings}`, /looks like a comment/)
})

test('the dry run of --create finds what the new table would refuse', async () => {
  const content = `id,n\na,1\na,2\n${'b'.repeat(5_000)},3\n`
  for (const table of ['twice', 'fresh.twice']) {
    const dry = await load(table, content, { create: true, dryRun: true })
    assert.equal(await sql(`SELECT to_regclass('${table}')`), '')
    const real = await load(table, content, { create: true, maxErrors: 2 })
    for (const { errors } of [dry, real]) assert.equal(`${errors.map(({ line }) => line)}`, '3,4')
  }
})
