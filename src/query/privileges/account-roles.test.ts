/** Records what the released account roles may do where no owner or grant is named, which must never change (F24). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Dialect } from '../../sql/environment.ts'
import { TestAccount } from '../../testing/queries/accounts.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const ROLES = ['user', 'service', 'dba'] as const
const TABLES = `CREATE TABLE pub (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'public');
  CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE adm (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'dba');
  CREATE USER TABLE own (id INT PRIMARY KEY)`
const UNRELATED_GRANT = 'CREATE ROLE other; GRANT ALL ON t, pub, adm TO other'

/** The lowest role that may run each statement. They run in this order, each once. */
type LowestRoles = Readonly<Record<string, (typeof ROLES)[number]>>

const IN_BOTH: LowestRoles = {
  'SELECT * FROM pub': 'user',
  'SELECT * FROM t': 'service',
  'SELECT * FROM adm': 'dba',
  'SELECT * FROM system.users': 'dba',
  'INSERT INTO own VALUES (1)': 'user',
  'INSERT INTO pub VALUES (1)': 'service',
  'UPDATE t SET n = 1': 'service',
  'DELETE FROM adm WHERE id = 1': 'dba',
  'EXPLAIN SELECT * FROM pub': 'dba',
  'CREATE USER TABLE mine (id INT PRIMARY KEY)': 'user',
  'CREATE TABLE shared (id INT PRIMARY KEY)': 'service',
  'ALTER TABLE own ADD n INT': 'user',
  'ALTER TABLE own DROP COLUMN n': 'service',
  'ALTER TABLE shared ADD n INT': 'service',
  'CREATE INDEX i ON t (n)': 'service',
  'DROP INDEX i': 'service',
  'CREATE VIEW v AS SELECT * FROM pub': 'service',
  'SELECT * FROM v': 'user',
  'DROP VIEW v': 'dba',
  'TRUNCATE shared': 'dba',
  'DROP TABLE mine': 'dba',
  'CREATE SCHEMA n': 'dba',
  'USE n': 'user',
  'CREATE TOPIC news': 'dba',
  'CONSUME FROM news': 'service',
  'SHOW TABLES': 'dba',
  'DESCRIBE pub': 'dba',
  "CREATE USER ann WITH PASSWORD 'tea-for-two'": 'dba',
  "EXECUTE AS USER 'ann' (SELECT * FROM own)": 'service',
  'DROP USER ann': 'dba',
}
const IN_POSTGRES: LowestRoles = {
  'CREATE DATABASE shop': 'dba',
  'CREATE SEQUENCE s': 'service',
  "SELECT nextval('s')": 'service',
  "CREATE TYPE e AS ENUM ('a')": 'service',
  "SELECT 'a'::e": 'user',
  'CREATE EXTENSION pgcrypto': 'service',
  "COMMENT ON TABLE t IS 'a'": 'service',
  'SELECT * FROM pub FOR UPDATE': 'service',
  'BEGIN; LOCK own IN ACCESS SHARE MODE; COMMIT': 'user',
  'BEGIN; LOCK t; COMMIT': 'service',
  'SELECT pg_try_advisory_lock(1)': 'user',
  'NOTIFY c': 'user',
  "SELECT 1 / count(*) FROM pg_class WHERE relname = 'pub'": 'user',
  "SELECT 1 / count(*) FROM pg_class WHERE relname = 't'": 'service',
  "SELECT 1 / count(*) FROM pg_class WHERE relname = 'adm'": 'dba',
}

async function lowestRoles(
  dialect: Dialect,
  texts: readonly string[],
  first = 'SELECT 1',
): Promise<LowestRoles> {
  const node = new SqlNode().withBackfill()
  await node.rows(TABLES)
  assert.equal((await node.answer(first, [], {}, { dialect: 'postgres' })).error, null)
  const accounts = ROLES.map((role) => ({ role, principal: new TestAccount(`a_${role}`, role).principal }))
  const lowest: Record<string, LowestRoles[string]> = {}
  for (const text of texts)
    for (const { role, principal } of accounts)
      if (!(text in lowest) && (await node.answer(text, [], { principal }, { dialect })).error === null)
        lowest[text] = role
  return lowest
}

test('F24: account roles keep their privileges in classic', async () =>
  assert.deepEqual(await lowestRoles('classic', Object.keys(IN_BOTH)), IN_BOTH))

test('F24: they keep them in postgres, whether or not another role has a grant', async () => {
  const expected = { ...IN_BOTH, ...IN_POSTGRES }
  for (const first of ['SELECT 1', UNRELATED_GRANT])
    assert.deepEqual(await lowestRoles('postgres', Object.keys(expected), first), expected, first)
})
