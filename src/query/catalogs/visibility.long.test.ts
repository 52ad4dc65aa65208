/** F29: what the catalogs show to a role that has only ownership and grants. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { INFORMATION_SCHEMA_COLUMNS, PG_CATALOG_COLUMNS } from '../../sql/schema/catalog-columns.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

const CATALOGS = [
  ...Object.keys(PG_CATALOG_COLUMNS).filter((name) => !name.startsWith('pg_timezone')),
  ...Object.keys(INFORMATION_SCHEMA_COLUMNS).map((name) => `information_schema.${name}`),
]
const PROBES = `SELECT n::regclass, n::regtype, n::regnamespace, n::regrole, n::regprocedure, pg_get_userbyid(n),
  obj_description(n), shobj_description(n, 'pg_database'), pg_get_indexdef(n), pg_get_viewdef(n),
  pg_get_constraintdef(n), pg_get_functiondef(n) FROM generate_series(16384, 16470) AS n`
const SECRETS = `CREATE SCHEMA secret_schema; CREATE TYPE secret_type AS ENUM ('secret'); CREATE EXTENSION citext;
  CREATE TABLE secret (secret_id serial PRIMARY KEY); CREATE VIEW secret_view AS TABLE secret;
  CREATE FUNCTION secret_function() RETURNS text RETURN 'secret'; GRANT SELECT ON secret TO PUBLIC, secret_reader;
  GRANT CREATE ON SCHEMA public TO secret_reader; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO secret_reader`

async function textOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows.join(';')
}

async function everything(session: LocalSession): Promise<string> {
  let all = await textOf(session, PROBES)
  for (const name of CATALOGS) all += `\n${name}: ${await textOf(session, `TABLE ${name}`)}`
  return all
}

async function withTenants() {
  const root = new LocalSession()
  for (const text of [
    'CREATE ROLE ann LOGIN',
    'CREATE ROLE bob LOGIN',
    'CREATE ROLE secret_reader LOGIN',
    'CREATE ROLE secret_group ROLE bob',
    'CREATE DATABASE shop OWNER ann',
    'CREATE DATABASE other OWNER bob',
    "COMMENT ON DATABASE other IS 'secret'",
    'GRANT CONNECT ON DATABASE other TO secret_reader',
  ])
    await textOf(root, text)
  const connect = async (user: string, database: string): Promise<LocalSession> =>
    new LocalSession(root.node, { principal: await root.node.principalOf(user), database })
  return { root, connect }
}

test('a role sees nothing of another database or of its roles, apart from the owner', async () => {
  const { root, connect } = await withTenants()
  const bob = await connect('bob', 'other')
  for (const session of [root, bob]) await textOf(session, SECRETS)
  assert.match(await everything(bob), /pg_default_acl: .*secret_reader/)
  for (const database of ['shop', 'kvorum'])
    assert.doesNotMatch(await everything(await connect('ann', database)), /secret|^pg_extension: .*citext/m)
  const ann = await connect('ann', 'shop')
  const owners =
    "SELECT pg_get_userbyid(datdba), pg_database_size(oid) FROM pg_database WHERE datname = 'other'"
  assert.equal(await textOf(ann, owners), 'bob,0')
  assert.equal(await textOf(ann, 'SELECT usename FROM pg_user ORDER BY 1'), 'ann;root')
  const principal = await root.node.principalOf('ann')
  for (const name of ['schemata', 'tables', 'columns', 'table_constraints', 'key_column_usage'])
    assert.doesNotMatch(
      `${await root.node.rowsAs(principal, `SELECT * FROM information_schema.${name}`)}`,
      /secret/,
    )
})

test('any privilege shows a table, but only SELECT its statistics, and REVOKE hides it at once', async () => {
  const { root, connect } = await withTenants()
  await textOf(root, 'GRANT CONNECT ON DATABASE shop TO bob')
  const [ann, bob] = [await connect('ann', 'shop'), await connect('bob', 'shop')]
  await textOf(ann, 'CREATE TABLE t AS SELECT n FROM generate_series(1, 9) AS n; GRANT INSERT ON t TO bob')
  await textOf(ann, 'ANALYZE t')
  const seen = `SELECT (SELECT count(*) FROM pg_tables WHERE schemaname = 'public'), (SELECT count(*) FROM pg_stats)`
  assert.deepEqual([await textOf(ann, seen), await textOf(bob, seen)], ['1,1', '1,0'])
  await textOf(bob, 'BEGIN ISOLATION LEVEL REPEATABLE READ')
  assert.equal(await textOf(bob, seen), '1,0')
  await textOf(ann, 'REVOKE INSERT ON t FROM bob')
  assert.equal(await textOf(bob, seen), '0,0')
})

test("F26: the code of another role sees neither the session's locks nor its cursors", async () => {
  const { root, connect } = await withTenants()
  await textOf(root, 'GRANT CONNECT ON DATABASE shop TO bob')
  const [ann, bob] = [await connect('ann', 'shop'), await connect('bob', 'shop')]
  const counts =
    "(SELECT count(*) FROM pg_locks WHERE locktype = 'advisory') || ',' || (SELECT count(*) FROM pg_cursors)"
  await textOf(ann, `CREATE FUNCTION spy() RETURNS text LANGUAGE sql AS $$ SELECT ${counts} $$`)
  await textOf(bob, 'BEGIN; SELECT pg_advisory_xact_lock(1); DECLARE c CURSOR FOR SELECT 1')
  assert.deepEqual([await textOf(bob, `SELECT ${counts}`), await textOf(bob, 'SELECT spy()')], ['1,1', '0,0'])
})
