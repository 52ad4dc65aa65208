/** Tests that one role cannot see or break what belongs to another (F26, F27). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RoleNode } from '../../testing/queries/role-node.ts'

const DENIED = /^ERROR 42501/
const OPEN_TABLE = "CREATE TABLE open (id int PRIMARY KEY) WITH (ACCESS_LEVEL = 'public')"

/** `b` can also connect to the database of `a`, whose function keep() records its arguments. */
async function withTenants(): Promise<RoleNode> {
  const roles = new RoleNode()
  for (const name of ['a', 'b'])
    await roles.run('root', `CREATE ROLE ${name} LOGIN CREATEDB`, `CREATE DATABASE ${name} OWNER ${name}`)
  return roles.run(
    'a@a',
    'GRANT CONNECT ON DATABASE a TO b',
    'ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO b',
    'CREATE TABLE kept (v text)',
    `CREATE FUNCTION keep(v text) RETURNS text LANGUAGE sql SECURITY DEFINER
       AS 'INSERT INTO kept VALUES (v) RETURNING v'`,
    'GRANT EXECUTE ON FUNCTION keep TO b',
  )
}

test("F26: a role's view cannot use the sequences, settings or statements of another role that reads it", async () => {
  const roles = await withTenants()
  await roles.run('b@b', 'CREATE SEQUENCE s', "SELECT nextval('s')")
  const sequence = await roles.ask('b@b', "SELECT 's'::regclass::oid")
  for (const query of [
    `SELECT setval(${sequence}, 44)`,
    `SELECT keep(pg_sequence_last_value(${sequence})::text)`,
    "SELECT set_config('search_path', 'other', false)",
    'SELECT pg_terminate_backend(pid) FROM pg_stat_activity',
    'SELECT keep(query) FROM pg_stat_statements',
  ]) {
    await roles.run('a@a', 'DROP VIEW IF EXISTS v', `CREATE VIEW v AS ${query}`)
    assert.match(await roles.ask('b@a', 'TABLE v'), DENIED, query)
  }
  assert.equal(await roles.ask('b@b', "SELECT nextval('s')"), '2')
  assert.equal(await roles.ask('a@a', 'TABLE kept'), '')
})

test('F26: the author of a view may use its side effects, and others its functions and catalogs', async () => {
  const roles = await withTenants()
  await roles.run(
    'a@a',
    "CREATE VIEW setting AS SELECT set_config('app.x', 'y', false)",
    "CREATE VIEW named AS SELECT keep(format_type(oid, NULL)) FROM pg_type WHERE typname = 'int4'",
  )
  assert.equal(await roles.ask('a@a', 'TABLE setting'), 'y')
  assert.equal(await roles.ask('b@a', 'TABLE named'), 'integer')
})

test("F26: a role's view cannot pass what its reader sees to the check of a domain", async () => {
  const roles = await withTenants()
  await roles.run(
    'root@a',
    "CREATE FUNCTION hidden() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT 1'",
  )
  const hidden = await roles.ask('root@a', "SELECT 'hidden'::regproc::oid")
  await roles.run(
    'a@a',
    'CREATE DOMAIN d AS text',
    'CREATE VIEW statements AS SELECT query::d FROM pg_stat_statements',
    `CREATE VIEW source AS SELECT pg_get_functiondef(${hidden})::d`,
    'ALTER DOMAIN d ADD CHECK (keep(VALUE) IS NOT NULL)',
  )
  assert.match(await roles.ask('root@a', 'TABLE source'), DENIED)
  for (const reader of ['root@a', 'b@a']) assert.match(await roles.ask(reader, 'TABLE statements'), DENIED)
  assert.equal(await roles.ask('a@a', 'TABLE kept'), '')
})

test('F27: a role with CREATEDB cannot take the names of the templates that all roles use', async () => {
  const roles = await withTenants()
  for (const template of ['template0', 'template1']) {
    assert.match(await roles.ask('a', `CREATE DATABASE ${template}`), /^ERROR 42P04/)
    await roles.run('b@template1', `CREATE DATABASE of_${template} TEMPLATE ${template}`)
  }
  await roles.run('root', 'CREATE DATABASE template1')
})

test("F27: a role's database cannot share the locks of another by a name that differs only in case", async () => {
  const roles = await withTenants()
  assert.match(await roles.ask('a', 'CREATE DATABASE "B"'), /^ERROR 42P04/)
  await roles.run('root', 'CREATE DATABASE "B"')
})

test("F26: a role that wrote code for another's objects can be dropped only after REASSIGN OWNED", async () => {
  for (const text of [
    'ALTER TABLE t ADD CHECK (positive(id))',
    "ALTER TABLE t ALTER v SET DEFAULT keep('default')",
    'CREATE INDEX ON t (positive(id))',
    'CREATE INDEX ON t (id) WHERE positive(id)',
    'ALTER DOMAIN d ADD CHECK (positive(VALUE))',
    'ALTER DOMAIN d SET DEFAULT positive(1)::int',
    'CREATE TRIGGER x BEFORE INSERT ON t FOR EACH ROW WHEN (positive(NEW.id)) EXECUTE FUNCTION pass()',
    'CREATE OR REPLACE VIEW v AS SELECT positive(1) AS p',
  ]) {
    const roles = await withTenants()
    await roles.run('root', 'CREATE ROLE member LOGIN IN ROLE a')
    await roles.run(
      'a@a',
      "CREATE FUNCTION positive(int) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT $1 > 0'",
      "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'",
      'CREATE DOMAIN d AS int; CREATE TABLE t (id int PRIMARY KEY, v text, n d); CREATE VIEW v AS SELECT true AS p',
    )
    await roles.run('member@a', text)
    assert.match(await roles.ask('root', 'DROP ROLE member'), /^ERROR 2BP01/, text)
    await roles.run('root@a', 'REASSIGN OWNED BY member TO a', 'DROP ROLE member')
    await roles.run('a@a', 'INSERT INTO t (id) VALUES (1)', 'SELECT 1::d', 'TABLE v')
  }
})

test("F27: the account role user needs CONNECT to read or call the routines in a role's database", async () => {
  const roles = await withTenants()
  await roles.run('root', "CREATE USER u WITH PASSWORD 'tea-for-two'")
  await roles.run('a@a', "CREATE FUNCTION token() RETURNS text LANGUAGE sql AS 'SELECT ''secret'''")
  await roles.run('root@a', OPEN_TABLE, "CREATE FUNCTION of_root() RETURNS int LANGUAGE sql AS 'SELECT 1'")
  assert.equal(await roles.ask('u@a', "SELECT prosrc FROM pg_proc WHERE proname = 'token'"), '')
  assert.match(await roles.ask('u@a', 'SELECT token()'), DENIED)
  assert.equal(await roles.ask('u@a', 'SELECT of_root()'), '1')
  await roles.run('a@a', 'GRANT CONNECT ON DATABASE a TO u')
  assert.equal(await roles.ask('u@a', 'SELECT token()'), 'secret')
})

test("F27: a role's code in its own database cannot use a sequence of one that it may not connect to", async () => {
  const roles = await withTenants()
  await roles.run('a@a', 'CREATE SEQUENCE s; GRANT ALL ON s TO b; GRANT CREATE ON SCHEMA public TO b')
  const sequence = await roles.ask('a@a', "SELECT 's'::regclass::oid")
  await roles.run('b@a', 'CREATE TABLE left_behind (id int)')
  await roles.run('b@b', `CREATE FUNCTION f(s regclass) RETURNS int8 SECURITY DEFINER RETURN setval(s, 99)`)
  await roles.run('a@a', 'REVOKE CONNECT ON DATABASE a FROM b')
  assert.match(await roles.ask('b@b', `SELECT f(${sequence})`), DENIED)
  assert.equal(await roles.ask('a@a', "SELECT nextval('s')"), '1')
})

test("F27: the account role user enters a role's database only for its public tables", async () => {
  const roles = await withTenants()
  await roles.run('root', "CREATE USER u WITH PASSWORD 'tea-for-two'")
  await roles.run('a@a', "CREATE SCHEMA n; CREATE TYPE n.e AS ENUM ('label'); CREATE VIEW n.v AS SELECT 1")
  assert.equal(await roles.ask('u@a', 'SELECT 1'), 'ERROR 42501 permission denied for database a')
  await roles.run('root@a', OPEN_TABLE)
  await roles.run('u@a', 'TABLE open')
  assert.equal(await roles.ask('u@a', 'SELECT enumlabel FROM pg_enum'), '')
  assert.equal(await roles.ask('u@a', "SELECT nspname FROM pg_namespace WHERE nspname = 'n'"), '')
  assert.match(await roles.ask('u@a', "SELECT 'label'::n.e"), /^ERROR 42704/)
  assert.match(await roles.ask('u@a', 'TABLE n.v'), DENIED)
  await roles.run('root@a', 'DROP TABLE open')
  assert.match(await roles.ask('u@a', 'SELECT 1'), DENIED)
  await roles.run('a@a', 'GRANT CONNECT ON DATABASE a TO u')
  assert.equal(await roles.ask('u@a', 'SELECT enumlabel FROM pg_enum'), 'label')
})

test("F27: classic does not tell which schemas and indexes another role's database has", async () => {
  const roles = await withTenants()
  await roles.run('root', "CREATE USER u WITH PASSWORD 'tea-for-two'")
  await roles.run('b@b', 'CREATE SCHEMA present; CREATE TABLE t (id int); CREATE INDEX present ON t (id)')
  for (const account of ['a', 'u'])
    for (const text of [
      'USE "b.NAME"',
      'DROP INDEX "b.public".NAME',
      'DROP INDEX IF EXISTS "b.public".NAME',
    ]) {
      const principal = await roles.node.principalOf(account)
      const answer = async (name: string): Promise<string> =>
        (await roles.node.message(text.replace('NAME', name), principal)).replace(name, '')
      assert.equal(await answer('present'), await answer('absent'), `${account}: ${text}`)
    }
})

test('F29: a data error in a cascade shows values only to a role that can read the table', async () => {
  for (const check of ['secret::int > parent', 'number(secret) > parent']) {
    const roles = await withTenants()
    await roles.run(
      'a@a',
      "CREATE FUNCTION number(text) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1::int'",
      `CREATE TABLE p (id int PRIMARY KEY); GRANT UPDATE ON p TO b; INSERT INTO p VALUES (1);
       CREATE TABLE c (parent int REFERENCES p ON UPDATE CASCADE, secret text, CHECK (parent = 1 OR ${check}));
       INSERT INTO c VALUES (1, 'tea')`,
    )
    for (const text of ['UPDATE p SET id = 2', 'UPDATE p SET id = (SELECT max(id) + 1 FROM p)']) {
      await roles.run('a@a', 'REVOKE SELECT ON c FROM b')
      assert.match(await roles.ask('b@a', text), /^ERROR 22P02 (?!.*tea)/, `${check}: ${text}`)
      await roles.run('a@a', 'GRANT SELECT ON c TO b')
      for (const who of ['a@a', 'b@a', 'root@a'])
        assert.match(await roles.ask(who, text), /^ERROR 22P02 .*"tea"/)
    }
  }
})
