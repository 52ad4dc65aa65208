/** Calls of stored routines: keys, privileges, restarts and limits. postgres/scripts/ has PostgreSQL's answers. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { setImmediate as tick } from 'node:timers/promises'
import type { SqlRequest } from '../../api/sql.ts'
import type { AccountRole } from '../../engine/accounts/account.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { reportOf } from '../runtime/reports.ts'

function plpgsql(head: string, body: string): string {
  return `CREATE ${head} AS $$ BEGIN ${body} END $$ LANGUAGE plpgsql;`
}

/** A function that runs any statement. */
function runner(name: string, options = ''): string {
  return plpgsql(`FUNCTION ${name}(text) RETURNS text ${options}`, 'EXECUTE $1; RETURN current_user;')
}

/** The cells of the result, or the SQLSTATE of the error. */
async function ask(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'error' in answer ? `${answer.error.C}` : answer.rows.flat().join(' ')
}

async function until(session: LocalSession, condition: string): Promise<void> {
  while ((await ask(session, `SELECT ${condition}`)) !== 't') await tick()
}

const IS_WAITING = 'EXISTS (SELECT FROM pg_locks WHERE NOT granted)'

async function start(t: TestContext, schema = '', node = new SqlNode({ clock: realClock })) {
  const connect = (role?: AccountRole): LocalSession => {
    const session = new LocalSession(
      node,
      role ? { principal: new TestAccount(`a_${role}`, role).principal } : {},
    )
    t.after(async () => (await session.connection()).close())
    return session
  }
  const root = connect()
  const common = `CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0); ${runner('run')}
    CREATE FUNCTION bump() RETURNS int AS 'UPDATE t SET n = n + 1 RETURNING n' LANGUAGE sql;`
  assert.equal(await ask(root, common + schema), '')
  /** The SQLSTATE, the effect, and the committed counter. */
  const request = async (text: string, more: Partial<SqlRequest> = {}): Promise<string> => {
    const { error, effect } = await node.answer(text, [], {}, { dialect: 'postgres', ...more })
    return `${error === null ? 'ok' : reportOf(error).code} ${effect} ${await ask(root, 'SELECT n FROM t')}`
  }
  return { node, root, connect, request }
}

function keyed(key: string): Partial<SqlRequest> {
  return { idempotency: { key: Buffer.from(key), fingerprint: Buffer.alloc(32) } }
}

test('F3: a request that looks like a read writes only with a key, and then once', async (t) => {
  const hiding = plpgsql(
    'FUNCTION hiding() RETURNS int',
    'RETURN bump(); EXCEPTION WHEN OTHERS THEN RETURN 0;',
  )
  const procedure = plpgsql('PROCEDURE p(c bool)', 'PERFORM bump(); IF c THEN COMMIT; END IF;')
  const { node, root, request } = await start(t, `${hiding} ${procedure} CREATE VIEW v AS SELECT bump()`)
  for (const text of ['SELECT bump()', 'SELECT hiding()', 'SELECT 1; TABLE v', "SELECT run('NOTIFY c')"])
    assert.equal(await request(text), '25006 none 0', text)
  assert.equal(await request('', { batch: [{ text: 'SELECT bump()', parameters: [] }] }), '25006 none 0')
  assert.equal(await request("SELECT run('SELECT FROM t FOR UPDATE')"), 'ok none 0')
  for (const _attempt of [1, 2]) assert.equal(await request('SELECT hiding()', keyed('a')), 'ok applied 1')
  await root.query('DROP FUNCTION hiding')
  assert.equal(await request('SELECT hiding()', keyed('a')), 'ok applied 1')
  for (const _attempt of [1, 2])
    assert.equal(await request('SELECT * FROM v', { ...keyed('b'), dialect: 'classic' }), 'ok applied 2')
  for (const _attempt of [1, 2]) assert.equal(await request('CALL p(false)', keyed('c')), 'ok applied 3')
  assert.equal(await request('CALL p(true)'), '2D000 none 3')
  assert.equal(await request('BEGIN; SELECT bump(); COMMIT; SELECT 1 / 0'), '22012 partial 4')
  assert.equal(node.executor.sql.countedBytes, 0)
})

test('F1: stored code runs in postgres and in its own database', async (t) => {
  const { node, root } = await start(t)
  await root.query('CREATE DATABASE shop')
  const schema = `CREATE TABLE t (a text); CREATE TABLE log (a text);
    ${plpgsql('FUNCTION f() RETURNS trigger', 'INSERT INTO log VALUES (current_database() || NEW.a); RETURN NULL;')}
    CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()`
  assert.equal(await ask(new LocalSession(node, { database: 'shop' }), schema), '')
  assert.deepEqual(await node.rows(`USE "shop.public"; INSERT INTO t VALUES ('!'); SELECT a FROM log`), [
    ['shop!'],
  ])
})

test('F26: code never has more privileges than its author or its caller', async (t) => {
  const { node, root, connect } = await start(t, runner('as_root', 'SECURITY DEFINER'))
  await node.rows(`CREATE TABLE secret (a INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA');
    CREATE USER TABLE own (a INT PRIMARY KEY)`)
  const [service, user] = [connect('service'), connect('user')]
  const code = `${runner('lure')} ${runner('as_service', 'SECURITY DEFINER')}
    CREATE VIEW v AS SELECT run('TABLE secret');
    CREATE FUNCTION d(a text DEFAULT run('TABLE secret')) RETURNS text RETURN a`
  assert.equal(await ask(service, code), '')
  const denied = [
    'TABLE secret',
    'TABLE own',
    'DROP TABLE t',
    "SELECT run('TABLE secret')",
    "SELECT as_root('')",
  ]
  for (const text of [...denied, 'SET log_min_duration_statement = 0'])
    assert.equal(await ask(root, `SELECT lure($$${text}$$)`), '42501', text)
  for (const text of ['TABLE v', 'SELECT d()', "SELECT as_service('TABLE own')"])
    assert.equal(await ask(root, text), '42501', text)
  assert.equal(await ask(root, "SELECT run('CREATE USER x')"), '0A000')
  const planted = (name: string): string =>
    `SELECT lure($x$${runner(name)}$x$); SELECT ${name}('TABLE secret')`
  assert.equal(await ask(root, planted('planted')), '42501')
  assert.equal(await ask(root, planted('pg_temp.planted')), '0A000')
  assert.equal(await ask(root, "SELECT lure('SET search_path = x'); SHOW search_path"), '42501')
  assert.equal(
    await ask(service, "SELECT lure('TABLE own'), as_service('TABLE t')"),
    'a_service kvorum_service',
  )
  assert.equal(await ask(service, "SELECT as_root('')"), '42501')
  for (const text of ['SELECT bump()', "SELECT as_service('')"]) assert.equal(await ask(user, text), '42501')
  assert.equal(
    await ask(user, `${runner('pg_temp.f', 'SECURITY DEFINER')} SELECT pg_temp.f('TABLE t')`),
    '42501',
  )
})

test('F26: a SECURITY DEFINER trigger has the privileges of its author, and the rows of its caller', async (t) => {
  const body = 'INSERT INTO log VALUES (current_user, session_user, (SELECT count(*) FROM own)); RETURN NULL;'
  const { node, root, connect } = await start(t, 'CREATE TABLE log (a text, b text, n int)')
  await node.rows('CREATE USER TABLE own (a INT PRIMARY KEY); INSERT INTO own VALUES (7), (8), (9)')
  const trigger = 'CREATE TRIGGER g AFTER INSERT ON own FOR EACH ROW EXECUTE FUNCTION f()'
  assert.equal(await ask(root, plpgsql('FUNCTION f() RETURNS trigger SECURITY DEFINER', body) + trigger), '')
  const user = connect('user')
  // A wait for a lock must not take the account for one that was demoted.
  await root.query('BEGIN; LOCK TABLE log')
  const insert = ask(user, 'INSERT INTO own VALUES (1)')
  await until(root, IS_WAITING)
  await root.query('COMMIT')
  assert.equal(await insert, '')
  assert.equal(await ask(root, 'TABLE log'), 'root a_user 1')
  await node.rows("EXECUTE AS USER 'a_user' (INSERT INTO own VALUES (2))")
  assert.equal(await ask(root, 'SELECT max(n) FROM log'), '2')
})

/** Services cannot read `secret`, nor root's row in `own`. */
async function startWithSecrets(t: TestContext, schema = '') {
  const { node, root, connect } = await start(t, `CREATE SCHEMA other; ${schema}`)
  await node.rows(`CREATE TABLE secret (a INT PRIMARY KEY, b TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA');
    CREATE USER TABLE own (a INT PRIMARY KEY); INSERT INTO secret VALUES (1, 'hidden'); INSERT INTO own VALUES (7)`)
  return { node, root, service: connect('service'), user: connect('user') }
}

test("F26: a service's overload never takes the place of what an administrator calls", async (t) => {
  const overload = (head: string): string => `CREATE FUNCTION ${head} RETURNS text RETURN 'service';`
  const { root, service } = await startWithSecrets(t)
  const heads = [
    'format(text, text)',
    'ulid()',
    'text(int)',
    'other.run(varchar)',
    'lower(int)',
    'unnest(int[], int[])',
  ]
  const view = "CREATE VIEW v AS SELECT format('a', 'b'::text)"
  assert.equal(await ask(service, heads.map(overload).join('') + view), '')
  // With one search path, only the role keeps their plans apart.
  for (const session of [root, service]) await session.query('SET search_path = public, other')
  for (const call of ["format('a', 'b'::text)", 'ulid()', 'text(1)', "run(''::varchar)"]) {
    assert.equal(await ask(service, `SELECT ${call}`), 'service', call)
    for (const text of [
      `SELECT ${call}`,
      `DO $$ BEGIN EXECUTE ${call}; END $$`,
      `SELECT run($$SELECT ${call}$$)`,
      `CREATE VIEW w AS SELECT ${call}`,
      `CREATE FUNCTION g() RETURNS text RETURN ${call}`,
    ])
      assert.equal(await ask(root, text), '42725', text)
  }
  assert.equal(
    await ask(root, "SELECT pg_catalog.format('a', 'b'::text), public.ulid(), lower(1), * FROM v"),
    'a service service service',
  )
  assert.equal(await ask(root, 'SELECT * FROM unnest(ARRAY[1], ARRAY[2])'), '42725')
  for (const text of [overload('run(varchar)'), 'ALTER FUNCTION other.run SET SCHEMA public'])
    assert.equal(await ask(service, text), '42501', text)
})

test('F26: the caller of a SECURITY DEFINER trigger neither chooses its tables nor sees its rows', async (t) => {
  const body = `INSERT INTO log SELECT b FROM secret;
    IF NEW.a = 2 THEN EXECUTE 'UPDATE secret SET a = NULL WHERE b = ''hidden'' AND a = 1'; END IF; RETURN NULL;`
  const { node, root, user } = await startWithSecrets(
    t,
    `CREATE TABLE log (a text); ${plpgsql('FUNCTION f() RETURNS trigger SECURITY DEFINER', body)}`,
  )
  await root.query('CREATE TRIGGER g AFTER INSERT ON own FOR EACH ROW EXECUTE FUNCTION f()')
  await user.query("CREATE TABLE other.log (a text PRIMARY KEY) WITH (TYPE = 'USER')")
  assert.equal(await ask(user, 'SET search_path = other, public; INSERT INTO own VALUES (1)'), '42501')
  assert.equal(await ask(user, 'INSERT INTO own VALUES (1); TABLE other.log'), '')
  assert.equal(await ask(root, 'TABLE log'), 'hidden')
  const failing = 'INSERT INTO own VALUES (2)'
  assert.match(JSON.stringify(await root.query(failing)), /hidden/)
  const { error } = await node.answer(failing, [], { principal: new TestAccount('bob', 'user').principal })
  assert.match(JSON.stringify(error), /23502.*function f\(\) line 2/)
  assert.doesNotMatch(JSON.stringify([error, await user.query(failing)]), /hidden/)
})

test("F26: a service's views and triggers cannot pass to its functions what only an administrator sees", async (t) => {
  const { node, root, service } = await startWithSecrets(t)
  const queries = [
    'a::text) FROM own',
    'relname) FROM pg_class',
    'pg_get_viewdef(1))',
    'n::text) FROM t',
    "nextval('s')::text)",
  ]
  const code = `CREATE FUNCTION see(text) RETURNS text RETURN $1; CREATE SEQUENCE s;
    ${plpgsql('FUNCTION stamp() RETURNS trigger', 'NEW.n := 5; RETURN NEW;')}
    CREATE TRIGGER g BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION stamp();
    ${queries.map((query, at) => `CREATE VIEW v${at} AS SELECT see(${query};`).join('')}`
  assert.equal(await ask(service, `${code} SELECT FROM v0, v1, v2`), '')
  assert.equal(await ask(root, 'SELECT see, b FROM v3, secret'), '0 hidden')
  await node.rows('ALTER TABLE t SET ACCESS LEVEL DBA')
  for (const text of [
    ...queries.map((_query, at) => `TABLE v${at}`),
    'INSERT INTO t VALUES (2)',
    'UPDATE t SET n = 1',
  ])
    assert.equal(await ask(root, text), '42501', text)
  assert.equal(await ask(root, "SELECT count(definition) FROM pg_views WHERE viewname LIKE 'v_'"), '5')
})

test("F26: a service's trigger limits the function of an administrator, also after pg_dump", async (t) => {
  const { root, service } = await startWithSecrets(
    t,
    plpgsql('FUNCTION f() RETURNS trigger', 'EXECUTE TG_ARGV[0]; RETURN NULL;'),
  )
  await service.query("CREATE TRIGGER g AFTER UPDATE ON t EXECUTE FUNCTION f('TABLE secret')")
  assert.equal(await ask(root, 'UPDATE t SET n = 1'), '42501')
  const definition = 'SELECT pg_get_triggerdef(oid, false) FROM pg_trigger'
  const plain = await ask(root, definition)
  const dumped = await ask(root, `SELECT set_config('search_path', '', true); ${definition}`)
  for (const text of [plain, dumped]) {
    await root.query('DROP TRIGGER g ON t')
    assert.equal(await ask(root, text), '')
    assert.equal(await ask(root, 'UPDATE t SET n = 1'), text === plain ? '' : '42501', text)
  }
})

test("F26: a service's code cannot read the statements of the administrator who runs it", async (t) => {
  const { root, service } = await startWithSecrets(t)
  const body = `GET DIAGNOSTICS seen = PG_CONTEXT;
    RAISE '% % %', seen, ARRAY(SELECT statement FROM pg_cursors), ARRAY(SELECT query FROM pg_stat_statements);`
  await service.query(plpgsql('FUNCTION look(OUT seen text)', body))
  const answer = await root.query("BEGIN; DECLARE c CURSOR FOR SELECT 1; SELECT run('SELECT look()')")
  assert.equal(
    'error' in answer && answer.error.M,
    'PL/pgSQL function look() line 1 at GET DIAGNOSTICS {} {}',
  )
})

test("F26: a service's function captures neither a field nor an administrator's later function", async (t) => {
  const { root, service } = await startWithSecrets(t, 'CREATE FUNCTION other.b(int) RETURNS int RETURN 1')
  assert.equal(await ask(service, plpgsql('FUNCTION b(anyelement) RETURNS text', 'RETURN $1;')), '')
  assert.equal(await ask(root, 'SELECT b(secret) FROM secret'), '42725')
  assert.equal(await ask(root, 'SELECT secret.b, b(t) FROM secret, t'), 'hidden (1,0)')
  const create = 'CREATE FUNCTION b(int) RETURNS int RETURN 1'
  for (const text of [create, 'ALTER FUNCTION run RENAME TO b', 'ALTER FUNCTION other.b SET SCHEMA public'])
    assert.equal(await ask(root, text), '42725', text)
  assert.equal(await ask(service, 'CREATE FUNCTION b() RETURNS int RETURN 1'), '')
  assert.equal(await ask(root, `SET check_function_bodies = off; ${create}`), '')
})

test("F26: a service's code leaves no setting in an administrator's session", async (t) => {
  const { root, service } = await startWithSecrets(t)
  const change = "RESET ALL; SET app.a = 'service'; SET LOCAL lock_timeout = 5;"
  const shown = "SELECT current_setting('app.a'), current_setting('lock_timeout')"
  const code = `${plpgsql('FUNCTION f() RETURNS text', `${change} RETURN current_setting('app.a');`)}
    ${plpgsql('FUNCTION g() RETURNS void', 'SET LOCAL read_consistency = stale;')}
    ${plpgsql('PROCEDURE p(n int)', `${change} COMMIT; PERFORM 1 / n;`)}`
  assert.equal(await ask(service, `${code} SELECT f(); ${shown}`), 'service 5ms')
  assert.equal(await ask(root, "SET app.a = 'root'; SELECT f(); SHOW lock_timeout"), '0')
  assert.equal(await ask(root, shown), '42501')
  assert.equal(await ask(root, 'SELECT g()'), '42501')
  assert.equal(await ask(root, 'SHOW read_consistency'), 'linearizable')
  for (const n of [0, 1]) {
    assert.equal(
      await ask(root, `DO $$ BEGIN SET app.a = ${n}; CALL p(${n}); END $$`),
      n === 0 ? '22012' : '',
    )
    assert.equal(await ask(root, shown), '42501')
    assert.equal(await ask(root, `SET app.a = ${n}; ${shown}`), `${n} 0`)
  }
})

test('F26: the errors of a SECURITY DEFINER trigger quote values only through RAISE', async (t) => {
  const body = `DECLARE s text := (SELECT b FROM secret); BEGIN CASE NEW.a
    WHEN 0 THEN PERFORM s::int; WHEN 1 THEN EXECUTE s; WHEN 2 THEN SELECT s INTO STRICT s WHERE false;
    WHEN 3 THEN PERFORM (s || '.a.b')::regclass; ELSE RAISE 'shown' USING ERRCODE = '22023'; END CASE; END;`
  const { node, root, user } = await startWithSecrets(
    t,
    plpgsql('FUNCTION f() RETURNS trigger SECURITY DEFINER', body),
  )
  await root.query('CREATE TRIGGER g AFTER INSERT ON own FOR EACH ROW EXECUTE FUNCTION f()')
  const { principal } = new TestAccount('bob', 'user')
  for (const [at, state] of ['22P02', '42601', 'P0002', '0A000'].entries()) {
    const text = `SET plpgsql.print_strict_params = on; INSERT INTO own VALUES (${at})`
    assert.match(JSON.stringify(await root.query(text)), /hidden/)
    const { error } = await node.answer(text, [], { principal }, { dialect: 'postgres' })
    assert.equal(error?.report?.code, state)
    assert.doesNotMatch(JSON.stringify([error, await user.query(text)]), /hidden/)
  }
  assert.match(JSON.stringify(await user.query('INSERT INTO own VALUES (4)')), /shown/)
})

test("F26: a service's view causes no side effects in an administrator's name", async (t) => {
  const { root, service } = await startWithSecrets(t, 'CREATE SEQUENCE s')
  for (const call of [
    "set_config('search_path', 'other, public', true)",
    'pg_terminate_backend(1)',
    'pg_stat_statements_reset(NULL)',
    "setval('s', (SELECT count(*) + 1 FROM own))",
    'pg_try_advisory_xact_lock((SELECT count(*) FROM own))',
  ]) {
    const view = `VIEW v AS SELECT ${call}::text AS x`
    assert.equal(await ask(service, `CREATE ${view}; SELECT count(*) FROM v`), '1', call)
    assert.equal(await ask(root, 'CREATE VIEW around AS TABLE v'), '')
    for (const text of ['TABLE v', 'TABLE around', 'UPDATE t SET n = length(x) FROM v'])
      assert.equal(await ask(root, text), '42501', `${call}: ${text}`)
    assert.equal(await ask(root, `CREATE OR REPLACE ${view}; SELECT count(*) FROM around`), '1')
    assert.equal(await ask(root, 'ALTER VIEW v OWNER TO kvorum_service; TABLE v'), '42501')
    await root.query('DROP VIEW around, v')
  }
  await service.query('CREATE VIEW v AS SELECT bump()')
  assert.equal(await ask(root, "SELECT set_config('app.a', 'root', true), * FROM v"), 'root 1')
})

test("F26: an administrator can read a service's view that does only what a service may", async (t) => {
  const { root, service } = await startWithSecrets(t, 'CREATE SEQUENCE s')
  await service.query("CREATE VIEW v AS SELECT nextval('s'), pg_try_advisory_xact_lock(1)")
  assert.equal(await ask(root, 'TABLE v'), '1 t')
  assert.equal(await ask(root, 'ALTER SEQUENCE s OWNED BY secret.a'), '')
  assert.equal(await ask(root, 'TABLE v'), '42501')
})

test("F26: a service's code releases its own advisory locks, and not an administrator's", async (t) => {
  const { root, service } = await startWithSecrets(t)
  const schema = `${runner('theirs')}
    CREATE VIEW takes AS SELECT pg_try_advisory_lock(1);
    CREATE VIEW frees AS SELECT pg_advisory_unlock(id) AS x FROM t;
    CREATE VIEW frees_all AS SELECT 1 AS x FROM pg_advisory_unlock_all();
    CREATE FUNCTION by_default(a bool = pg_advisory_unlock(1)) RETURNS bool RETURN a;
    ${plpgsql('FUNCTION fired() RETURNS trigger', 'PERFORM pg_advisory_unlock(1); RETURN NULL;')}
    CREATE TRIGGER g AFTER UPDATE ON t EXECUTE FUNCTION fired()`
  assert.equal(await ask(service, schema), '')
  const held = (): Promise<string> => ask(root, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'")
  for (const release of [
    "SELECT theirs('SELECT pg_advisory_unlock(1)')",
    "SELECT theirs('SELECT run(''SELECT pg_advisory_unlock_all()'')')",
    'SELECT by_default()',
    'UPDATE t SET n = 1',
    'SELECT count(*) FROM frees JOIN t ON x',
    'TABLE frees_all',
  ]) {
    await root.query('SELECT pg_advisory_lock(1)')
    assert.deepEqual([await ask(root, release), await held()], ['42501', '1'], release)
    await root.query(`SELECT pg_advisory_unlock(1); SELECT theirs('SELECT pg_advisory_lock(1)'); ${release}`)
    assert.equal(await held(), '0', release)
    await service.query(`SELECT pg_advisory_lock(1); ${release}`)
    assert.equal(await held(), '0', release)
  }
  for (const [text, answer, count] of [
    ['SELECT pg_try_advisory_lock(1), * FROM takes', 't t', '1'],
    ['TABLE frees', 't', '1'],
    ['TABLE frees', '42501', '1'],
    ["SELECT theirs('DISCARD ALL')", '0A000', '1'],
    ['SELECT *, pg_advisory_unlock(1) FROM takes', 't t', '1'],
    ['SELECT pg_advisory_unlock(1)', 't', '0'],
    ['TABLE frees', 'f', '0'],
  ] as const)
    assert.deepEqual([await ask(root, text), await held()], [answer, count], text)
})

test("F26: a service's function signals no connection in an administrator's name", async (t) => {
  const { root, service } = await startWithSecrets(t)
  await service.query(runner('theirs'))
  for (const call of ['pg_cancel_backend(1)', 'pg_terminate_backend(1)']) {
    assert.equal(await ask(root, `SELECT run('SELECT ${call}')`), 'root')
    assert.equal(await ask(service, `SELECT theirs('SELECT ${call}')`), 'a_service')
    assert.equal(await ask(root, `SELECT theirs('SELECT ${call}')`), '42501')
  }
})

test('F5: only a volatile routine sees what is committed while its caller runs', async (t) => {
  const read = (name: string): string =>
    plpgsql(
      `FUNCTION ${name}_read() RETURNS text ${name}`,
      'RETURN (SELECT count(*) FROM t) || (SELECT n::text FROM t WHERE id = 1);',
    )
  const { root, connect } = await start(t, read('stable') + read('volatile'))
  await root.query('BEGIN; UPDATE t SET n = 5; INSERT INTO t VALUES (2, 0)')
  const seen = ask(connect(), "SELECT run('SELECT FROM t FOR SHARE'), stable_read(), volatile_read()")
  await until(root, IS_WAITING)
  await root.query('COMMIT')
  assert.equal(await seen, 'root 10 25')
})

test('F2: a snapshot does not keep the old body of a routine', async (t) => {
  const define = (value: number): string => plpgsql('OR REPLACE FUNCTION f() RETURNS int', `RETURN ${value};`)
  const { root, connect } = await start(t, define(1))
  assert.equal(await ask(root, 'BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT f() FROM t'), '1')
  await connect().query(define(2))
  assert.equal(await ask(root, 'SELECT f()'), '2')
})

test('P20: a procedure whose commit has an unknown outcome ends its connection, even if it is canceled', async (t) => {
  const { node, root } = await start(t, plpgsql('PROCEDURE p()', 'PERFORM bump(); COMMIT; PERFORM bump();'))
  const connection = await root.connection()
  const execute = node.executor.execute.bind(node.executor)
  t.mock.method(node.executor, 'execute', (...[command, options, done]: Parameters<typeof execute>) =>
    execute(command, options, (result) => {
      if (command.spec !== internalCommands.held) return done(result)
      assert.ok(connection.hasUnresolvedWrite)
      connection.cancel()
      done({ ...result, error: 'UNKNOWN_OUTCOME' })
    }),
  )
  assert.equal(await ask(root, 'CALL p()'), '08007')
  assert.deepEqual(await node.rows('SELECT n FROM t'), [[1]])
})

test('a routine can be canceled wherever it is, and leaves nothing behind', async (t) => {
  const { node, root, connect } = await start(t, runner('stable_run', "STABLE SET app.a = 'inner'"))
  await root.query(
    plpgsql('FUNCTION spin() RETURNS int', 'LOOP BEGIN NULL; EXCEPTION WHEN OTHERS THEN END; END LOOP;'),
  )
  await root.query(
    plpgsql(
      'FUNCTION tree(int) RETURNS int',
      'RETURN CASE $1 WHEN 0 THEN 1 ELSE tree($1 - 1) + tree($1 - 1) END;',
    ),
  )
  await connect().query('SELECT pg_advisory_lock(1)')
  for (const call of ['spin()', 'tree(50)', 'pg_sleep(100)', 'pg_advisory_lock(1)']) {
    for (const text of [`stable_run('SELECT ${call}')`, `bump(), run('SELECT ${call} FROM t')`]) {
      await root.query("SET statement_timeout = 30; SET app.a = 'outer'")
      assert.equal(await ask(root, `SELECT ${text}`), '57014', text)
      assert.equal(
        await ask(root, "RESET statement_timeout; SELECT n, current_setting('app.a') FROM t"),
        '0 outer',
      )
      assert.equal(node.executor.sql.countedBytes, 0, text)
    }
  }
})

test('F5: recursion through deep expressions and queries does not overflow the stack', async (t) => {
  const { node, root } = await start(t)
  const deep = (open: string, close: string, depth: number): string =>
    `${open.repeat(depth)}f($1 + 1)${close.repeat(depth)}`
  for (const expression of [
    deep('abs(', ')', 450),
    deep('(SELECT ', ' FROM t)', 30),
    deep('(SELECT ', ')', 1),
  ]) {
    assert.equal(
      await ask(root, plpgsql('OR REPLACE FUNCTION f(int) RETURNS int', `RETURN ${expression};`)),
      '',
    )
    const answer = await root.query('SELECT f(1)')
    assert.match('error' in answer ? `${answer.error.M}` : '', /sqlStatementDepth/)
  }
  assert.equal(node.executor.sql.countedBytes, 0)
})
