/** Tests of roles, owners and grants on one node. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'

const DENIED = /^ERROR 42501/

async function withShop(): Promise<RoleNode> {
  const roles = new RoleNode()
  await roles.run(
    'root',
    'CREATE ROLE app LOGIN',
    'CREATE ROLE other LOGIN',
    'CREATE DATABASE shop OWNER app',
  )
  return roles.run(
    'app@shop',
    "CREATE TABLE t (id serial PRIMARY KEY, v text); INSERT INTO t (v) VALUES ('one')",
  )
}

test('F27: a role has its own database, and nothing of any other', async () => {
  const roles = await withShop()
  await roles.run('root', "CREATE TABLE open (id int PRIMARY KEY) WITH (ACCESS_LEVEL = 'public')")
  assert.match(await roles.ask('other@shop', 'SELECT 1'), /^ERROR 42501 permission denied for database/)
  assert.equal(await roles.ask('other', 'SELECT 1'), '1')
  for (const text of ['SELECT * FROM open', 'CREATE TABLE x (id int)', 'CREATE DATABASE x', 'CREATE ROLE x'])
    assert.match(await roles.ask('app', text), DENIED, text)
  const { node } = roles
  const inClassic = async (name: string, table: string): Promise<string> =>
    node.message(`SELECT * FROM ${table}`, await node.principalOf(name))
  assert.equal(await inClassic('app', '"shop.public".t'), 'rows')
  assert.equal(await inClassic('other', '"shop.public".t'), await inClassic('other', '"shop.public".missing'))
})

test('F27: CREATE USER and GRANT ALL work as in the tutorials', async () => {
  const roles = new RoleNode()
  await roles.run('root', "CREATE USER app WITH PASSWORD 'tea-for-two'", 'CREATE DATABASE shop')
  await roles.run('root', 'GRANT ALL PRIVILEGES ON DATABASE shop TO app')
  assert.match(await roles.ask('app@shop', 'CREATE TABLE t (id int)'), /permission denied for schema public/)
  await roles.run('root@shop', 'GRANT ALL ON SCHEMA public TO app')
  await roles.run(
    'app@shop',
    'CREATE TABLE t (id int); INSERT INTO t VALUES (1); ALTER TABLE t ADD n int; DROP TABLE t',
  )
})

test('F27: with CREATEDB, a role creates, copies and drops only its own databases', async () => {
  const roles = await withShop()
  await roles.run('root', 'ALTER ROLE app CREATEDB', 'ALTER ROLE other CREATEDB')
  await roles.run('app', 'CREATE DATABASE test_shop TEMPLATE shop')
  for (const text of [
    'CREATE DATABASE x TEMPLATE shop',
    'DROP DATABASE test_shop',
    'CREATE DATABASE x OWNER app',
  ])
    assert.match(await roles.ask('other', text), DENIED, text)
  assert.equal(await roles.ask('app@test_shop', 'SELECT * FROM t'), '1|one')
  await roles.run('app', 'DROP DATABASE test_shop WITH (FORCE)')
})

test('F24: a grant counts only with CONNECT, and membership conveys no account role', async () => {
  const roles = await withShop()
  await roles.run(
    'root',
    "CREATE USER reader PASSWORD 'tea-for-two'",
    "CREATE USER boss PASSWORD 'tea-for-two' ROLE dba",
  )
  await roles.run('app@shop', 'GRANT SELECT ON t TO PUBLIC')
  assert.match(await roles.ask('reader@shop', 'SELECT * FROM t'), DENIED)
  await roles.run('app@shop', 'GRANT CONNECT ON DATABASE shop TO reader')
  assert.equal(await roles.ask('reader@shop', 'SELECT * FROM t'), '1|one')
  assert.match(await roles.ask('root', 'GRANT pg_checkpoint TO reader'), /^ERROR 0A000/)
  await roles.run('root', 'GRANT boss TO reader')
  for (const text of ['DELETE FROM t', 'SET ROLE boss; DELETE FROM t', 'SET ROLE boss; CREATE ROLE x'])
    assert.match(await roles.ask('reader@shop', text), DENIED, text)
})

test("F24: the grants of PostgreSQL 16 and later work where they mean what a role's attributes do", async () => {
  const roles = await withShop()
  await roles.run('root', 'GRANT app TO other WITH INHERIT TRUE, SET OPTION, ADMIN FALSE')
  assert.equal(await roles.ask('other@shop', 'SELECT v FROM t'), 'one')
  const isAdmin = "SELECT admin_option FROM pg_auth_members WHERE member = 'other'::regrole"
  for (const [option, expected] of Object.entries({
    'ADMIN TRUE': 't',
    'SET TRUE': 't',
    'ADMIN FALSE': 'f',
  })) {
    await roles.run('root', `GRANT app TO other WITH ${option}`)
    assert.equal(await roles.ask('root', isAdmin), expected, option)
  }
  for (const option of ['INHERIT FALSE', 'SET FALSE'])
    assert.match(await roles.ask('root', `GRANT app TO other WITH ${option}`), /^ERROR 0A000/)
  await roles.run('root@shop', 'REVOKE app FROM other', 'GRANT MAINTAIN, SELECT ON t TO other')
  assert.match(`${roles.noticesOf('root@shop')}`, /MAINTAIN/)
  await roles.run('root@shop', 'REVOKE MAINTAIN ON t FROM other')
  assert.equal(await roles.ask('root@shop', "SELECT has_table_privilege('other', 't', 'SELECT')"), 't')
})

test('F24: a new account does not get the privileges of a dropped one with its name', async () => {
  const roles = await withShop()
  await roles.node.rows("DROP USER app; CREATE USER app PASSWORD 'tea-for-two'")
  const heir = await roles.node.principalOf('app')
  assert.match(await roles.node.message('SELECT * FROM "shop.public".t', heir), /not available/)
  assert.equal(await roles.ask('root@shop', 'SELECT * FROM t'), '1|one')
})

test('F25: a role can be dropped once nothing names it', async () => {
  const roles = await withShop()
  await roles.run('root@shop', 'CREATE TABLE u (id int); GRANT SELECT ON u TO app')
  assert.match(await roles.ask('root', 'DROP ROLE app'), /^ERROR 2BP01/)
  await roles.run('root@shop', 'REASSIGN OWNED BY app TO other')
  assert.match(await roles.ask('root', 'DROP ROLE app'), /^ERROR 2BP01/)
  await roles.run('root@shop', 'DROP OWNED BY app', 'DROP ROLE app')
  assert.equal(await roles.ask('other@shop', "INSERT INTO t (v) VALUES ('two') RETURNING id"), '2')
})

test('F24: grants are part of their transaction', async () => {
  const roles = await withShop()
  await roles.run('app@shop', 'GRANT CONNECT ON DATABASE shop TO other', 'BEGIN; GRANT SELECT ON t TO other')
  assert.match(await roles.ask('other@shop', 'SELECT * FROM t'), DENIED)
  await roles.run('app@shop', 'ROLLBACK')
  assert.match(await roles.ask('other@shop', 'SELECT * FROM t'), DENIED)
  await roles.run('app@shop', 'BEGIN; GRANT SELECT ON t TO other', 'COMMIT')
  await roles.run('other@shop', 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'SELECT 1')
  await roles.run('app@shop', 'REVOKE SELECT ON t FROM other')
  assert.match(await roles.ask('other@shop', 'SELECT * FROM t'), DENIED)
})

test("F26: a role's code gains nothing when root runs it", async () => {
  const roles = await withShop()
  await roles.run('root@shop', "CREATE TABLE secrets (v text); INSERT INTO secrets VALUES ('key')")
  for (const body of [
    'NEW.v := (SELECT v FROM secrets)',
    'GRANT SELECT ON secrets TO app',
    'ALTER ROLE app CREATEDB',
  ]) {
    await roles.run(
      'app@shop',
      `CREATE OR REPLACE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN EXECUTE 'SELECT 1'; ${body}; RETURN NEW; END$$`,
      'CREATE OR REPLACE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()',
    )
    assert.match(await roles.ask('root@shop', "INSERT INTO t (v) VALUES ('')"), /^ERROR (42501|0A000)/, body)
  }
  assert.match(await roles.ask('app@shop', 'SELECT * FROM secrets'), DENIED)
})

test('F27: the code of an owner works without CONNECT, as after a restore', async () => {
  const roles = new RoleNode()
  await roles.run(
    'root',
    "CREATE USER app PASSWORD 'tea-for-two' ROLE service",
    'CREATE ROLE keeper LOGIN',
    'CREATE FUNCTION f(n int) RETURNS bool RETURN n > 0; CREATE TABLE t (n int CHECK (f(n))); CREATE VIEW v AS TABLE t',
  )
  for (const owner of ['app', 'keeper']) {
    await roles.run(
      'root',
      ...['FUNCTION f', 'TABLE t', 'VIEW v'].map((one) => `ALTER ${one} OWNER TO ${owner}`),
    )
    assert.equal(await roles.ask('root', 'DELETE FROM t; INSERT INTO t VALUES (1); TABLE v'), '1')
  }
  assert.match(await roles.ask('keeper', 'TABLE v'), DENIED)
})

test('F29: a live query ends before any row that follows a REVOKE', async () => {
  const node = new LiveNode()
  const run = (text: string): unknown => node.answer(text, [], {}, { dialect: 'postgres' })
  await run('CREATE TABLE t (id INT PRIMARY KEY); CREATE ROLE app LOGIN')
  await run('GRANT CONNECT ON DATABASE kvorum TO app; GRANT SELECT ON t TO app')
  const mirror = await node.subscribed('SELECT * FROM default.t', {}, await node.principalOf('app'))
  await node.rows('INSERT INTO t VALUES (1)')
  await until(() => mirror.changes.length === 1)
  await run('REVOKE SELECT ON t FROM app; INSERT INTO t VALUES (2)')
  await until(() => mirror.error !== null)
  assert.deepEqual([...mirror.rows.keys()], ['1'])
})

test('F24: the conditions of a reader do not pass a security_barrier view', async () => {
  const roles = await withShop()
  await roles.run(
    'app@shop',
    "INSERT INTO t (v) VALUES ('7'); GRANT CONNECT ON DATABASE shop TO other",
    'CREATE TABLE shown AS SELECT generate_series(2, 500) id',
    'CREATE VIEW open WITH (security_barrier) AS SELECT * FROM t WHERE id IN (SELECT id FROM shown)',
    'GRANT SELECT ON open TO other',
  )
  for (const items of ['v', 'count(*) + 6'])
    assert.equal(await roles.ask('other@shop', `SELECT ${items} FROM open WHERE v::int > 0`), '7')
  const options = "SELECT reloptions FROM pg_class WHERE relname = 'open'"
  assert.equal(await roles.ask('app@shop', options), '{security_barrier=true}')
})

test('F25: DROP OWNED revokes the grants on a table that its CASCADE changes', async () => {
  const roles = await withShop()
  await roles.run('root@shop', 'CREATE TABLE u (id int REFERENCES t); GRANT SELECT ON u TO app')
  await roles.run(
    'root@shop',
    'ALTER DATABASE shop OWNER TO other',
    'DROP OWNED BY app CASCADE',
    'DROP ROLE app',
  )
  assert.equal(await roles.ask('root@shop', 'INSERT INTO u VALUES (9)'), 'INSERT 0 1')
})

test("F24: an administrator's privilege inquiry counts the account role of another account", async () => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE app LOGIN',
    'CREATE TABLE t (id int PRIMARY KEY)',
  )
  for (const role of ['user', 'service', 'dba'])
    await roles.run('root', `CREATE USER a_${role} WITH PASSWORD 'tea-for-two' ROLE ${role}`)
  await roles.run('root', 'GRANT TRUNCATE ON t TO a_user')
  const asked = `SELECT rolname, has_table_privilege(rolname, 't', 'INSERT'), has_table_privilege(oid, 't', 'TRUNCATE'),
    has_database_privilege(rolname, 'kvorum', 'CONNECT'), pg_has_role(rolname, 'app', 'MEMBER')
    FROM pg_roles WHERE rolname LIKE 'a%' ORDER BY 1`
  assert.equal(
    await roles.ask('root', asked),
    'a_dba|t|t|t|t, a_service|t|f|t|f, a_user|f|t|t|f, app|f|f|f|t',
  )
})

test('R20: a role can remove its stored settings when its share of the schema is full', async () => {
  const roles = await new RoleNode().run('root', 'CREATE ROLE app LOGIN', 'ALTER ROLE app SET app.a = 1')
  await roles.node.rows(
    `CREATE TABLE wide (id INT PRIMARY KEY, a TEXT DEFAULT REPEAT('x', ${limits.sqlSchemaBytes / 2}))`,
  )
  assert.match(await roles.ask('app', 'ALTER ROLE app SET app.b = 1'), /^ERROR 54000 .*half/)
  assert.equal(await roles.ask('app', 'ALTER ROLE app RESET ALL'), 'ALTER ROLE')
})

test("F24: an administrator's privilege inquiry also knows an account that a constant names", async () => {
  const roles = await new RoleNode().run(
    'root',
    "CREATE USER worker WITH PASSWORD 'tea-for-two' ROLE service",
    'CREATE TABLE t (may boolean)',
  )
  const may = "has_table_privilege('worker', 't', 'INSERT')"
  assert.equal(await roles.ask('root', `SELECT ${may}`), 't')
  await roles.run(
    'root',
    'GRANT SELECT ON t TO worker',
    `INSERT INTO t VALUES (${may})`,
    `DO $$ BEGIN IF ${may} THEN INSERT INTO t VALUES (true); END IF; END $$`,
  )
  assert.equal(await roles.ask('root', `SELECT may FROM t WHERE may = ${may}`), 't, t')
})
