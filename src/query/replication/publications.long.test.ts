/** Tests of what PostgreSQL cannot answer for us: account roles, other dialects, and the size of publications. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { actorOf } from '../../api/actor.ts'
import { must } from '../../lib/assert.ts'
import { SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { RoleNode } from '../../testing/queries/role-node.ts'
import { asAuthor, limitedByAuthor, sessionActor } from '../privileges/holders.ts'
import { mayReplicate, requireReplication } from './access.ts'

const DENIED = /^ERROR 42501/
const PASSWORD = "PASSWORD 'tea-for-two'"

test('D5: REPLICATION is not inherited, and code has it only if its caller and its author do', async () => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE feed LOGIN REPLICATION',
    'CREATE ROLE member LOGIN IN ROLE feed',
    `CREATE USER worker WITH ${PASSWORD} ROLE service`,
    `CREATE USER boss WITH ${PASSWORD} ROLE dba`,
  )
  const schema = () => roles.node.executor.engine.tables.definitions
  const oidOf = (name: string): number => must(schema().role(name), 'role').oid
  const actorNamed = async (name: string, role?: string) =>
    sessionActor(must(actorOf(await roles.node.principalOf(name)), 'actor'), role, schema())
  const [feed, member, worker, boss] = [
    await actorNamed('feed'),
    await actorNamed('member'),
    await actorNamed('worker'),
    await actorNamed('boss'),
  ]
  const actors = {
    feed,
    member,
    worker,
    boss,
    'member as feed': await actorNamed('member', 'feed'),
    'boss as member': await actorNamed('boss', 'member'),
    'boss in code of a service': limitedByAuthor(SERVICE_AUTHOR, boss, 'dba', schema()),
    'feed in code of a service': limitedByAuthor(SERVICE_AUTHOR, feed, 'none', schema()),
    'boss in code of member': limitedByAuthor(oidOf('member'), boss, 'dba', schema()),
    'boss in code of feed': limitedByAuthor(oidOf('feed'), boss, 'dba', schema()),
    'member in code of feed': limitedByAuthor(oidOf('feed'), member, 'none', schema()),
    'definer feed': asAuthor(oidOf('feed'), member, schema()),
  }
  const allowed = Object.entries(actors).filter(([, actor]) => mayReplicate(actor, schema()))
  assert.deepEqual(
    allowed.map(([name]) => name),
    ['feed', 'boss', 'member as feed', 'boss in code of feed', 'definer feed'],
  )
  requireReplication({ actor: feed })
  assert.throws(() => requireReplication({ actor: member }), { code: 'REPLICATION_ONLY' })
  for (const who of ['feed', 'worker'])
    assert.match(await roles.ask(who, 'ALTER ROLE worker REPLICATION'), DENIED)
  await roles.run('boss', 'ALTER ROLE feed NOREPLICATION', 'ALTER USER worker REPLICATION')
  assert.deepEqual(
    [mayReplicate(feed, schema()), mayReplicate(await actorNamed('worker'), schema())],
    [false, true],
  )
})

test('D1: the role of a service gives no privilege on publications', async () => {
  const roles = await new RoleNode().run(
    'root',
    `CREATE USER worker WITH ${PASSWORD} ROLE service`,
    'CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t',
  )
  const attempts = [
    'CREATE PUBLICATION q FOR TABLE t',
    'ALTER PUBLICATION p DROP TABLE t',
    "COMMENT ON PUBLICATION p IS 'mine'",
    'DROP PUBLICATION p',
  ]
  for (const text of attempts) assert.match(await roles.ask('worker', text), DENIED, text)
  await roles.run('root', 'GRANT CONNECT, CREATE ON DATABASE kvorum TO worker')
  for (const text of attempts) assert.match(await roles.ask('worker', text), DENIED, text)
  await roles.run(
    'worker',
    'CREATE PUBLICATION q',
    "COMMENT ON PUBLICATION q IS 'mine'",
    'DROP PUBLICATION q',
  )
})

test('D5: a subscriber sees all published tables, also those that it cannot copy', async () => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE ROLE feed LOGIN REPLICATION',
    'CREATE ROLE guest LOGIN',
    'CREATE ROLE stranger LOGIN',
    'GRANT CONNECT ON DATABASE kvorum TO feed, guest',
    'CREATE SCHEMA s; CREATE TABLE s.t (id int PRIMARY KEY); CREATE TABLE s.hidden (id int)',
    'CREATE PUBLICATION p FOR TABLE s.t',
  )
  const listed = `SELECT nspname, relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE c.oid IN (SELECT relid FROM pg_get_publication_tables('p')) OR relname = 'hidden'`
  assert.deepEqual([await roles.ask('feed', listed), await roles.ask('guest', listed)], ['s|t', ''])
  assert.match(await roles.ask('feed', 'TABLE s.t'), DENIED)
  assert.equal(await roles.ask('stranger', 'SELECT count(*) FROM pg_publication'), '0')
})

test('D1: each database has its own publications, and its owner can drop them with it', async () => {
  const roles = await new RoleNode().run('root', 'CREATE ROLE app LOGIN', 'CREATE DATABASE shop OWNER app')
  for (const who of ['root', 'root@shop'])
    await roles.run(who, `CREATE TABLE "${who}" (n int); CREATE PUBLICATION p FOR ALL TABLES`)
  assert.equal(await roles.ask('root@shop', 'SELECT tablename FROM pg_publication_tables'), 'root@shop')
  await roles.run('app', 'DROP DATABASE shop')
  await roles.run('root', 'CREATE DATABASE shop OWNER app')
  const count = 'SELECT count(*) FROM pg_publication'
  assert.deepEqual([await roles.ask('root', count), await roles.ask('app@shop', count)], ['1', '0'])
})

test('D5: a database is dropped with its slots, unless one is active', async () => {
  const roles = await new RoleNode().run('root', 'CREATE DATABASE shop', 'CREATE ROLE guest LOGIN')
  await roles.run(
    'root@shop',
    "SELECT pg_create_logical_replication_slot('idle', 'pgoutput')",
    "SELECT pg_create_logical_replication_slot('held', 'pgoutput', true)",
  )
  assert.match(
    await roles.ask('root', 'DROP DATABASE shop'),
    /^ERROR 55006 .* active logical replication slot/,
  )
  assert.match(await roles.ask('guest', 'DROP DATABASE shop'), DENIED)
  await roles.run('root@shop', "SELECT pg_drop_replication_slot('held')")
  await roles.run('root', 'DROP DATABASE shop')
  assert.equal(await roles.ask('root', 'SELECT count(*) FROM pg_replication_slots'), '0')
})

test('D1: of two transactions that create one name, the second waits and fails', async () => {
  const roles = await new RoleNode().run('root', 'BEGIN', 'CREATE PUBLICATION p')
  await roles.run('root@postgres', 'BEGIN')
  const second = roles.ask('root@postgres', 'CREATE PUBLICATION p')
  await eventually(() => roles.node.executor.engine.locks.stats.waiters === 1)
  await roles.run('root', 'COMMIT')
  assert.match(await second, /^ERROR 42710/)
  await roles.run('root@postgres', 'ROLLBACK')
})

test('D1: classic cannot change rows without an identity, and tables with owners are not published', async () => {
  const roles = await new RoleNode().run(
    'root',
    'CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1); ALTER TABLE t REPLICA IDENTITY NOTHING',
    'CREATE USER TABLE mine (id int PRIMARY KEY); CREATE STREAM TABLE ticks (id int) WITH (ttl_seconds = 60)',
  )
  const writes = ['UPDATE t SET n = n + 1 WHERE id = 1', 'BEGIN; DELETE FROM t WHERE id = 2; COMMIT']
  for (const text of writes) assert.doesNotMatch(await roles.node.message(text), /replica identity/)
  await roles.run('root', 'CREATE PUBLICATION p FOR ALL TABLES')
  for (const text of writes) assert.match(await roles.node.message(text), /does not have a replica identity/)
  for (const table of ['mine', 'ticks'])
    assert.match(await roles.ask('root', `CREATE PUBLICATION q FOR TABLE ${table}`), /^ERROR 22023/)
  assert.equal(await roles.ask('root', 'SELECT tablename FROM pg_publication_tables'), 't')
})

test('D7: a role gets 42501 for event triggers and their functions, and an administrator 0A000', async () => {
  const roles = await new RoleNode().run('root', 'CREATE ROLE app LOGIN', 'CREATE DATABASE shop OWNER app')
  for (const text of [
    "CREATE FUNCTION f() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'",
    'CREATE EVENT TRIGGER e ON ddl_command_end EXECUTE FUNCTION f()',
    'ALTER EVENT TRIGGER e DISABLE',
    'SELECT * FROM pg_event_trigger_ddl_commands()',
  ]) {
    assert.match(await roles.ask('app@shop', text), DENIED, text)
    assert.match(await roles.ask('root@shop', text), /^ERROR 0A000/, text)
  }
})
