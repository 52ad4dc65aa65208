/** Tests that an import reports all that it omits, accepts what COPY accepts, and agrees with its dry run. */

import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { rowsOf } from '../../testing/clients/sql-request.ts'
import type { TestCluster } from '../../testing/processes/cluster.ts'
import { openSharedCluster } from '../../testing/processes/shared-cluster.ts'
import type { ImportOptions } from './options.ts'
import type { ImportSummary } from './summary.ts'
import { errorsOf, Workbench } from './testing/workbench.ts'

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
    const summary = await load('form', `n;v\n${cells.map((cell, n) => `${n};"${cell}"\n`).join('')}`)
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

test('a column with ambiguous values gets one warning, unless a flag says how to read them', async () => {
  await sql('CREATE TABLE trip (a date, b date, c date, km float8)')
  const content = 'a;b;c;km\n01/02/2024;1.2.24;05/05/2024;1.234\n03/04/2024;;2024-01-02;\n'
  const { warnings } = await load('trip', content)
  assert.equal(warnings.length, 3)
  assert.match(
    `${warnings[0]}`,
    /^Column a .*month first.*--date-order dmy.*"01\/02\/2024" as 2024-01-02 and 1 more$/,
  )
  assert.match(`${warnings.slice(1)}`, /^Column b .*,Column km .*--decimal comma/)
  await sql('TRUNCATE trip')
  assert.deepEqual((await load('trip', content, { dateOrder: 'dmy', decimal: 'comma' })).warnings, [])
  assert.equal(await sql('SELECT a::text, b::text, km FROM trip WHERE km > 0'), '2024-02-01|2024-02-01|1234')
  const { errors } = await load('trip', 'a\n31/01/2024\n')
  assert.match(`${errors[0]?.remedy}`, /--date-order dmy/)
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
