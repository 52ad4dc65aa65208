/** The settings that connections start with. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'

async function withShop(): Promise<RoleNode> {
  return new RoleNode().run(
    'root',
    'CREATE ROLE app LOGIN',
    'CREATE ROLE other LOGIN',
    'CREATE DATABASE shop OWNER app',
  )
}

/** The last value of `text` on a new connection of `app`. */
async function onNewConnection({ node }: RoleNode, database: string, text: string, settings = {}) {
  const options = {
    database,
    principal: await node.principalOf('app'),
    settings: new Map<string, string>(Object.entries(settings)),
  }
  const answer = await new LocalSession(node, options).query(text)
  return 'rows' in answer ? answer.rows[0]?.[0] : answer.error.M
}

test("F27: the statements of Django's guides set what a connection starts with, and RESET returns to", async () => {
  const roles = await withShop()
  await roles.run(
    'root',
    "ALTER ROLE app SET client_encoding TO 'utf8'",
    "ALTER ROLE app SET default_transaction_isolation TO 'repeatable read'",
    "ALTER USER app SET TIME ZONE 'Asia/Tokyo'",
    'ALTER USER app SET search_path = "A b", public',
  )
  assert.equal(await onNewConnection(roles, 'shop', 'SHOW transaction_isolation'), 'repeatable read')
  assert.equal(
    await onNewConnection(roles, 'shop', 'SET timezone = UTC; RESET ALL; SHOW timezone'),
    'Asia/Tokyo',
  )
  assert.equal(
    await roles.ask('root', "SELECT rolconfig FROM pg_roles WHERE rolname = 'app'"),
    '{client_encoding=utf8,"default_transaction_isolation=repeatable read",TimeZone=Asia/Tokyo,"search_path=\\"A b\\", public"}',
  )
  await roles.run('root', 'ALTER USER app RESET timezone')
  assert.equal(await onNewConnection(roles, 'shop', 'SHOW timezone'), 'UTC')
  await roles.run('root', 'ALTER ROLE app RESET ALL')
  assert.equal(await roles.ask('root', 'TABLE pg_db_role_setting'), '')
})

test('F27: the order of precedence is the client, the role in its database, the role, the database', async () => {
  const roles = await withShop()
  for (const target of ['DATABASE shop', 'ROLE app', 'ROLE app IN DATABASE shop']) {
    await roles.run('app', `ALTER ${target} SET application_name = '${target}'`)
    assert.equal(await onNewConnection(roles, 'shop', 'SHOW application_name'), target)
  }
  assert.equal(await onNewConnection(roles, 'kvorum', 'SHOW application_name'), 'ROLE app')
  assert.equal(
    await onNewConnection(roles, 'shop', 'SHOW application_name', { application_name: 'own' }),
    'own',
  )
  const count = 'SELECT count(*) FROM pg_db_role_setting'
  assert.deepEqual([await roles.ask('app', count), await roles.ask('other', count)], ['3', '0'])
  assert.equal(await roles.ask('other', 'SELECT rolname FROM pg_roles WHERE rolconfig IS NOT NULL'), '')
  await roles.run('root', 'DROP DATABASE shop')
  assert.equal(await roles.ask('root', count), '1')
})

test('F27: a role changes only its own settings, and only to what a session can start with', async () => {
  const roles = await withShop()
  await roles.run('root', 'GRANT CONNECT ON DATABASE shop TO other')
  await roles.run(
    'app@shop',
    "CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN ALTER ROLE other SET app.x = 1; END'",
    "CREATE PROCEDURE everyone() LANGUAGE plpgsql AS 'BEGIN ALTER ROLE ALL SET app.x = 1; END'",
  )
  for (const [who, text, state] of [
    ['other', 'ALTER ROLE app SET app.x = 1', '42501'],
    ['other', 'ALTER DATABASE shop SET app.x = 1', '42501'],
    ['other@shop', 'CALL p()', '42501'],
    ['root@shop', 'CALL p()', '42501'],
    ['root', 'ALTER ROLE nobody SET app.x = 1', '42704'],
    ['root', 'ALTER ROLE app IN DATABASE missing SET app.x = 1', '3D000'],
    ['root', 'ALTER ROLE app SET no_such_setting = 1', '42704'],
    ['root', "ALTER ROLE app SET timezone = 'Nowhere'", '22023'],
    ['root', 'ALTER ROLE app SET role = other', '0A000'],
    ['root', 'ALTER ROLE app SET log_min_duration_statement = 1', '0A000'],
    ['app', 'ALTER ROLE ALL SET app.x = 1', '42501'],
    ['app', 'ALTER ROLE ALL RESET ALL', '42501'],
    ['other', 'ALTER ROLE ALL IN DATABASE shop SET app.x = 1', '42501'],
    ['root@shop', 'CALL everyone()', '42501'],
    ['root', 'ALTER ROLE "all" SET app.x = 1', '42704'],
    ['root', 'ALTER ROLE ALL LOGIN', '42601'],
    ['root', "ALTER ROLE ALL SET timezone = 'Nowhere'", '22023'],
    ['root', 'ALTER ROLE ALL SET role = other', '0A000'],
    ['root', 'ALTER DATABASE postgres SET app.x = 1', '0A000'],
  ] as const)
    assert.match(await roles.ask(who, text), new RegExp(`^ERROR ${state}`), `${who}: ${text}`)
  assert.equal(await roles.ask('root', 'TABLE pg_db_role_setting'), '')
})

test('F27: the stored settings of a database and a role leave room for those of the client', async () => {
  const roles = await withShop()
  const set = (target: string, name: string, length: number) =>
    roles.ask('app', `ALTER ${target} SET ${name} = '${'x'.repeat(length)}'`)
  const refusal = /^ERROR 54000 .*sqlStoredSettingsLength/
  assert.match(await set('DATABASE shop', 'app.a', 65_450), refusal)
  assert.equal(await set('DATABASE shop', 'app.a', 16_000), 'ALTER DATABASE')
  assert.equal(await set('ROLE app', 'app.b', 16_000), 'ALTER ROLE')
  for (const target of ['DATABASE shop', 'ROLE app', 'ROLE app IN DATABASE shop'])
    assert.match(await set(target, 'app.c', 400), refusal)
  await roles.run('root', `ALTER ROLE ALL SET app.e = '${'x'.repeat(16_000)}'`)
  assert.match(await roles.ask('root', `ALTER ROLE ALL SET app.f = '${'x'.repeat(400)}'`), refusal)
  assert.equal(await onNewConnection(roles, 'shop', 'SHOW app.d', { 'app.d': 'own' }), 'own')
})

test('F27: the settings of all roles apply in every database, with the lowest precedence', async () => {
  const roles = await withShop()
  await roles.run('root', "ALTER ROLE ALL SET timezone = 'Asia/Tokyo'", 'ALTER USER ALL SET app.x = 1')
  await roles.run('root', 'CREATE DATABASE later OWNER app')
  const zone = 'SET timezone = UTC; RESET ALL; SHOW timezone'
  for (const database of ['kvorum', 'shop', 'later'])
    assert.equal(await onNewConnection(roles, database, zone), 'Asia/Tokyo')
  assert.equal(await roles.ask('root@postgres', zone), 'Asia/Tokyo')
  assert.equal(await roles.ask('other', 'TABLE pg_db_role_setting'), '0|0|{TimeZone=Asia/Tokyo,app.x=1}')
  assert.equal(
    await roles.ask('app', "ALTER ROLE ALL IN DATABASE shop SET timezone = 'Europe/Oslo'"),
    'ALTER ROLE',
  )
  assert.equal(await onNewConnection(roles, 'shop', zone), 'Europe/Oslo')
  assert.equal(await roles.ask('root', 'ALTER ROLE ALL RESET timezone'), 'ALTER ROLE')
  assert.equal(await onNewConnection(roles, 'later', zone), 'UTC')
  await roles.run('root', 'ALTER ROLE ALL RESET ALL')
  assert.equal(await roles.ask('root', 'SELECT setconfig FROM pg_db_role_setting'), '{TimeZone=Europe/Oslo}')
})

test('F27: the settings of all roles neither end nor multiply with the schema public', async () => {
  const roles = await new RoleNode().run(
    'root',
    'ALTER ROLE ALL SET app.x = 1',
    'CREATE DATABASE copy TEMPLATE kvorum',
    'ALTER SCHEMA public RENAME TO old',
    'CREATE SCHEMA public',
    'DROP SCHEMA public CASCADE',
  )
  assert.equal(await roles.ask('root@copy', 'SHOW app.x'), '1')
  const { namespaces } = roles.node.executor.engine.tables.definitions
  assert.deepEqual(
    namespaces.flatMap((one) => (one.clusterSettings ? one.name : [])),
    ['default'],
  )
})

test('F7: session_replication_role is for administrators, and allows no orphans', async () => {
  const roles = await withShop()
  assert.match(
    await roles.ask('app', 'ALTER DATABASE shop SET session_replication_role = replica'),
    /^ERROR 42501/,
  )
  await roles.run('app', 'SET session_replication_role = origin')
  await roles.run(
    'root',
    'CREATE TABLE parent (id int PRIMARY KEY)',
    'CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE)',
    'INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1, 1)',
    'SET session_replication_role = replica',
  )
  for (const text of [
    'DELETE FROM parent',
    'BEGIN; INSERT INTO child VALUES (2, 2); SET LOCAL session_replication_role = origin; COMMIT',
    'BEGIN; TRUNCATE child; INSERT INTO child VALUES (2, 2); COMMIT',
  ])
    assert.match(await roles.ask('root', text), /^ERROR 23503/, text)
  assert.equal(
    await roles.ask('root', 'SELECT count(*) FROM child JOIN parent ON parent.id = child.parent'),
    '1',
  )
})
