/** Cursors, aggregates and text search configurations in the hands of a role, and during an upgrade. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { reportOf } from '../runtime/reports.ts'

const OPEN = 'DO $$ DECLARE c CURSOR FOR SELECT 1; BEGIN OPEN c; END $$'

test("F41: the code of a role cannot read a cursor that has its caller's privileges", async () => {
  const session = new LocalSession()
  await session.query(`CREATE ROLE app; GRANT CONNECT ON DATABASE kvorum TO app;
    GRANT CREATE ON SCHEMA public TO app; SET ROLE app;
    CREATE FUNCTION peek(c refcursor, OUT n int) LANGUAGE plpgsql AS 'BEGIN FETCH c INTO n; END'; RESET ROLE`)
  const answer = await session.query(`${OPEN}; SELECT peek('c')`)
  assert.equal('error' in answer && answer.error.C, '42501')
})

test('F42, F43: an aggregate has no more privileges than its author, and a role owns its configuration', async () => {
  const session = new LocalSession()
  const stateOf = async (text: string): Promise<string | undefined> => {
    const answer = await session.query(text)
    return 'error' in answer ? answer.error.C : answer.rows.join()
  }
  const setUp = `CREATE TABLE secret (n int); CREATE ROLE app; GRANT CONNECT ON DATABASE kvorum TO app;
    GRANT CREATE ON SCHEMA public TO app;
    CREATE FUNCTION peek(bigint, int) RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM secret';
    CREATE AGGREGATE of_root(int) (SFUNC = peek, STYPE = bigint); SET ROLE app;
    CREATE AGGREGATE of_app(int) (SFUNC = peek, STYPE = bigint);
    CREATE TEXT SEARCH CONFIGURATION c (COPY = simple); ALTER TEXT SEARCH CONFIGURATION c RENAME TO d; RESET ROLE`
  assert.equal(await stateOf(setUp), '')
  assert.equal(await stateOf('SELECT of_root(1)'), '0')
  assert.equal(await stateOf('SELECT public.of_app(1)'), '42501')
  assert.equal(await stateOf("SELECT cfgowner::regrole FROM pg_ts_config WHERE cfgname = 'd'"), 'app')
})

test('F40: a deferred trigger has no more privileges than the code that caused its event', async () => {
  const session = new LocalSession()
  const stateOf = async (text: string): Promise<string | undefined> => {
    const answer = await session.query(text)
    return 'error' in answer ? answer.error.C : answer.rows.join()
  }
  const add = (name: string, options = ''): string =>
    `CREATE FUNCTION ${name}() RETURNS void LANGUAGE sql ${options} AS 'INSERT INTO public.t VALUES (1)';`
  const setUp = `CREATE TABLE secret (n int); CREATE TABLE t (n int); CREATE ROLE app;
    GRANT CONNECT ON DATABASE kvorum TO app; GRANT CREATE ON SCHEMA public TO app; GRANT INSERT ON t TO app;
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO secret VALUES (1); RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER noted AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
    ${add('of_root')} SET ROLE app; ${add('of_app')} ${add('as_app', 'SECURITY DEFINER')} RESET ROLE`
  assert.equal(await stateOf(setUp), '')
  assert.equal(await stateOf('SELECT public.of_app()'), '42501')
  assert.equal(await stateOf('SELECT public.as_app()'), '42501')
  await stateOf('SELECT of_root()')
  await stateOf('GRANT INSERT ON secret TO app')
  await stateOf('SELECT public.of_app(), public.as_app()')
  assert.equal(await stateOf('SELECT count(*) FROM secret'), '3')
})

test('F41: the cursors of a request count as its memory until they are closed', async () => {
  const node = new SqlNode({ clock: realClock })
  const stateOf = async (text: string): Promise<string> => {
    const { error } = await node.answer(text, [], {}, { dialect: 'postgres' })
    return error === null ? 'ok' : reportOf(error).code
  }
  const wide = `SELECT repeat('x', 100000) FROM generate_series(1, ${Math.ceil(limits.queryBytes / 1_000_000)})`
  await stateOf(`CREATE FUNCTION opened() RETURNS refcursor LANGUAGE plpgsql
    AS $$ DECLARE c refcursor; BEGIN OPEN c FOR ${wide}; RETURN c; END $$`)
  const loop = (end: string): string =>
    `DO $$ DECLARE c refcursor; BEGIN FOR i IN 1..12 LOOP c := opened(); ${end} END LOOP; END $$`
  assert.equal(await stateOf(loop('CLOSE c;')), 'ok')
  assert.match(await stateOf(loop('')), /^5[34]/)
})

test('F40: the code of a service limits a deferred trigger in the session of any account', async () => {
  const roles = await new RoleNode().run(
    'root',
    "CREATE USER svc PASSWORD 'a long enough password' ROLE service",
    "CREATE ROLE ann LOGIN PASSWORD 'a long enough password'",
    `GRANT CONNECT ON DATABASE kvorum TO ann; CREATE TABLE t (n int); CREATE TABLE secret (n int);
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO secret VALUES (1); RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER noted AFTER INSERT ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`,
    "ALTER TABLE secret SET (access_level = 'dba')",
  )
  await roles.run(
    'svc',
    "CREATE FUNCTION add() RETURNS void LANGUAGE sql AS 'INSERT INTO public.t VALUES (1)'",
  )
  await roles.run(
    'root',
    `CREATE FUNCTION as_root() RETURNS void LANGUAGE plpgsql SECURITY DEFINER
      AS 'BEGIN PERFORM public.add(); SET CONSTRAINTS ALL IMMEDIATE; END'`,
    'GRANT EXECUTE ON FUNCTION as_root TO ann',
  )
  assert.match(await roles.ask('ann', 'SELECT as_root()'), /^ERROR 42501 .*secret/)
  await roles.run('root', "ALTER TABLE secret SET (access_level = 'private')")
  await roles.run('ann', 'SELECT as_root()')
})
