/** The setting postgres_version (P29). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlConnectionOptions } from '../../api/sql-connection.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { answerLines } from '../../testing/postgres/scripts.ts'

const asking = (version: string): Partial<SqlConnectionOptions> => ({
  settings: new Map([['postgres_version', version]]),
})

async function last(session: LocalSession, text: string): Promise<string | undefined> {
  return answerLines(text, await session.query(text))
    .at(-1)
    ?.slice('--> '.length)
}

test('P29: the connection overrides stored settings, and those override the flag', async () => {
  const admin = new LocalSession()
  const versionWith = async (options: Partial<SqlConnectionOptions>): Promise<string | undefined> =>
    (
      await last(new LocalSession(admin.node, { database: 'shop', ...options }), 'SHOW server_version_num')
    )?.slice(0, 2)
  await admin.query('CREATE DATABASE shop')
  assert.equal(await versionWith({}), '15')
  assert.equal(await versionWith({ postgresVersion: '16' }), '16')
  await admin.query('ALTER DATABASE shop SET postgres_version = 17')
  assert.equal(await versionWith({ postgresVersion: '16' }), '17')
  assert.equal(await versionWith(asking('15')), '15')
  await assert.rejects(versionWith(asking('19')))
})

test('P29: the version is fixed at login', async () => {
  const session = new LocalSession(undefined, asking('17'))
  assert.equal(await last(session, 'SET postgres_version = 18'), 'error 55P02')
  assert.equal(await last(session, "SELECT set_config('postgres_version', '15', true)"), 'error 55P02')
  await session.query('RESET ALL')
  assert.match((await last(session, 'SELECT version()')) ?? '', /^PostgreSQL 17\./)
})

test('P29: sessions of two versions share no plans or catalog rows, and read the views of each other', async () => {
  const old = new LocalSession()
  const newest = new LocalSession(old.node, asking('18'))
  await old.query('CREATE TABLE t (a int NOT NULL)')
  for (const [text, inOld, inNewest] of [
    ['SELECT count(*) FROM pg_constraint', '0', '1'],
    ['SELECT count(datlocale) FROM pg_database', 'error 42703', '0'],
    ['SELECT count(daticulocale) FROM pg_database', '0', 'error 42703'],
  ] as const)
    assert.deepEqual(
      [await last(old, text), await last(newest, text), await last(old, text)],
      [inOld, inNewest, inOld],
    )
  await old.query("CREATE VIEW a AS SELECT attcacheoff FROM pg_attribute WHERE attrelid = 't'::regclass")
  await newest.query("CREATE VIEW b AS SELECT relallfrozen FROM pg_class WHERE relname = 't'")
  for (const session of [old, newest]) {
    assert.equal(await last(session, 'SELECT * FROM a, b'), '-1 | 0')
    assert.match((await last(session, "SELECT pg_get_viewdef('b')")) ?? '', /SELECT (pg_class.)?relallfrozen/)
  }
})

test('P30: routines keep the names that later versions have taken', async () => {
  const session = new LocalSession()
  for (const [name, parameters, args] of [
    ['json_value', 'a text, b text', "'1', b => '$'"],
    ['json_array', 'a int', '1'],
    ['json_table', 'a int', '1'],
    ['merge_action', '', ''],
    ['random', 'a int, b int', '1, 1'],
    ['to_bin', 'a int', '1'],
  ]) {
    await session.query(`CREATE FUNCTION ${name}(${parameters}) RETURNS text RETURN 'own'`)
    assert.equal(await last(session, `SELECT ${name}(${args}), f FROM ${name}(${args}) f`), 'own | own', name)
  }
  assert.equal(await last(session, "SELECT JSON_VALUE('1', '$' RETURNING int)"), '1')
})

test('P30: a subquery of RETURNING keeps its own old and new where the versions are refused', async () => {
  const update = 'UPDATE t SET a = 1 RETURNING (SELECT old.new + new FROM audit old)'
  const session = new LocalSession()
  await session.query('CREATE TABLE t AS SELECT 0 AS a; CREATE TABLE audit AS SELECT 2 AS new')
  assert.equal(await last(session, update), '4')
  await session.query(`CREATE FUNCTION f() RETURNS int BEGIN ATOMIC ${update}; END`)
  assert.equal(await last(session, 'SELECT f()'), '4')
  for (const item of ['old.a', 'old.*', 'old', 'old.xmin', '(SELECT new.a)'])
    assert.equal(
      await last(session, `CREATE PROCEDURE p() BEGIN ATOMIC UPDATE t SET a = 1 RETURNING ${item}; END`),
      'error 0A000',
      item,
    )
})
