/** The settings that code with other privileges may not choose: a statement gives PostgreSQL's answer, or 42501. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RoleNode } from '../../testing/queries/role-node.ts'

const DENIED = /^ERROR 42501/

/** The role `app` owns `put()`, which calls set_config(). */
async function withTenants(): Promise<RoleNode> {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE app LOGIN',
    'CREATE ROLE guest LOGIN',
    "CREATE USER backend PASSWORD 'tea-for-two' ROLE service",
    `GRANT CONNECT ON DATABASE kvorum TO app, guest, backend; CREATE SCHEMA a; CREATE SCHEMA b;
    GRANT ALL ON SCHEMA public, a, b TO app; GRANT USAGE ON SCHEMA a, b TO guest`,
  )
  return roles.run(
    'app',
    `CREATE TABLE a.doc AS SELECT 'a' AS body; CREATE TABLE b.doc AS SELECT 'b' AS body;
    CREATE TABLE doc AS SELECT 'public' AS body; CREATE TABLE shared AS SELECT 'shared' AS body;
    GRANT SELECT ON a.doc, b.doc, doc TO guest;
    CREATE FUNCTION put(name text, value text, is_local boolean = false) RETURNS text LANGUAGE sql
      AS 'SELECT set_config(name, value, is_local)'`,
  )
}

const definer = (name: string, body: string, clause = ''): string =>
  `CREATE FUNCTION public.${name}() RETURNS text LANGUAGE plpgsql SECURITY DEFINER ${clause}
    AS $$ BEGIN ${body}; END $$;
  GRANT EXECUTE ON FUNCTION public.${name} TO PUBLIC`

test("F26: a role's function chooses the settings of a role, and of an administrator after SET ROLE", async () => {
  const roles = await withTenants()
  await roles.run('root', 'SET ROLE guest')
  for (const who of ['app', 'guest', 'root']) {
    await roles.run(who, "SELECT put('app.tenant', '8'), put('search_path', 'b')")
    assert.equal(await roles.ask(who, "SELECT body, current_setting('app.tenant') FROM doc"), 'b|8', who)
  }
})

test('F26: an administrator cannot read a custom setting that a role has changed, until it is set again', async () => {
  const roles = await withTenants()
  const tenant = (): Promise<string> => roles.ask('root', "SELECT current_setting('app.tenant', true)")
  await roles.run('root', "SET app.tenant = '7'", "SELECT put('app.tenant', '7')")
  assert.equal(await tenant(), '7')
  for (const [end, after] of [
    ["SET app.tenant = '9'", '9'],
    ["SELECT put('app.tenant', '7')", '7'],
    ['RESET ALL', ''],
  ] as const) {
    await roles.run('root', "SET app.tenant = '7'", "SELECT put('app.tenant', '8')")
    assert.match(await tenant(), DENIED)
    assert.match(await roles.ask('root', 'SHOW app.tenant'), DENIED)
    await roles.run('root', end)
    assert.equal(await tenant(), after)
  }
  await roles.run('root', "SET app.tenant = '7'", "SELECT put('app.tenant', '8', true)")
  await roles.run('root', "BEGIN; SELECT put('app.tenant', '8'); ROLLBACK")
  assert.equal(await tenant(), '7')
})

test("F26: the triggers of a role keep their own settings in an administrator's transaction", async () => {
  const roles = await withTenants()
  await roles.run(
    'app',
    `CREATE FUNCTION number() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN SET LOCAL lock_timeout = 5;
      NEW.body := set_config('app.n', coalesce(current_setting('app.n', true), '') || '+', true);
      RETURN NEW; END $$;
    CREATE TRIGGER number BEFORE INSERT ON doc FOR EACH ROW EXECUTE FUNCTION number()`,
  )
  assert.equal(await roles.ask('root', "INSERT INTO doc VALUES (''), ('') RETURNING body"), '+, ++')
  assert.equal(
    await roles.ask('root', "SELECT current_setting('app.n'), current_setting('lock_timeout')"),
    '|0',
  )
  assert.match(await roles.ask('root', "SELECT put('timezone', 'Asia/Tokyo')"), DENIED)
  assert.equal(await roles.ask('root', "SELECT put('timezone', 'UTC'), put('work_mem', '8MB')"), 'UTC|8MB')
})

test("F26: a name fails if a role's function would change it for an administrator or a service", async () => {
  const roles = await withTenants()
  for (const who of ['root', 'backend']) {
    await roles.run(who, 'SET search_path = a, public', 'TABLE doc', "SELECT put('search_path', 'b, public')")
    for (const text of [
      'TABLE doc',
      'DELETE FROM doc',
      'DROP TABLE doc',
      'CREATE TABLE fresh (id int)',
      "SELECT to_regclass('doc')",
      'SELECT current_schema()',
      'SHOW search_path',
    ])
      assert.match(await roles.ask(who, text), DENIED, `${who}: ${text}`)
    assert.equal(await roles.ask(who, 'TABLE shared UNION ALL TABLE a.doc'), 'shared, a')
    assert.equal(await roles.ask(who, 'SET search_path = b; TABLE doc'), 'b')
  }
})

test("F26: a SECURITY DEFINER function fails if its caller's path would give a name another meaning", async () => {
  const roles = await withTenants()
  await roles.run(
    'app',
    "CREATE FUNCTION word() RETURNS text RETURN 'public'",
    "CREATE FUNCTION a.word() RETURNS text RETURN 'a'",
  )
  await roles.run(
    'root',
    definer('of_table', 'RETURN (TABLE doc)'),
    definer('of_function', 'RETURN word()'),
    definer('of_schema', 'RETURN current_schema()'),
    "CREATE FUNCTION inner_body() RETURNS text LANGUAGE sql AS 'TABLE doc'",
    definer('of_callee', 'RETURN public.inner_body()'),
    definer('of_shared', 'RETURN (TABLE shared)'),
    definer('with_clause', 'RETURN (TABLE doc)', 'SET search_path = b'),
    'CREATE VIEW stored AS TABLE doc',
    definer('of_view', 'RETURN (TABLE stored)'),
  )
  for (const name of ['of_table', 'of_function', 'of_schema', 'of_callee']) {
    assert.equal(await roles.ask('guest', `RESET search_path; SELECT ${name}()`), 'public', name)
    assert.match(await roles.ask('guest', `SET search_path = a, public; SELECT ${name}()`), DENIED, name)
  }
  await roles.run('guest', 'SET search_path = a')
  assert.equal(
    await roles.ask('guest', 'SELECT public.of_shared(), public.with_clause(), public.of_view()'),
    'shared|b|public',
  )
  assert.equal(await roles.ask('guest', "SELECT body, current_setting('search_path') FROM doc"), 'a|a')
})

test("F26: SECURITY DEFINER code can choose its caller's path, but its callees cannot choose its own", async () => {
  const roles = await withTenants()
  await roles.run(
    'root',
    definer('use_b', "RETURN set_config('search_path', 'b, public', true)"),
    definer('lured', "PERFORM public.put('search_path', 'b'); RETURN (TABLE doc)", 'SET search_path = a'),
  )
  assert.equal(await roles.ask('guest', 'BEGIN; SELECT use_b(); TABLE doc'), 'b')
  assert.equal(await roles.ask('guest', 'COMMIT; TABLE doc'), 'public')
  assert.match(await roles.ask('guest', 'SELECT lured()'), DENIED)
  await roles.run(
    'root',
    definer('of_service', "PERFORM public.put('search_path', 'b'); RETURN (TABLE doc)"),
    'ALTER FUNCTION of_service OWNER TO kvorum_service',
  )
  assert.match(await roles.ask('guest', 'SELECT of_service()'), /^ERROR 42501 .*search path/)
  await roles.run(
    'root',
    'CREATE ROLE vault',
    'GRANT SELECT ON doc, b.doc TO vault',
    'ALTER FUNCTION of_service OWNER TO vault',
  )
  assert.match(await roles.ask('guest', 'SELECT of_service()'), /^ERROR 42501 .*search path/)
})
