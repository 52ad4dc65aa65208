/** Tests of the errors that pg_dump gets for what PostgreSQL could not restore. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'

test('the hint for a NUL character has a condition that finds the row', async (t) => {
  const { root, sql } = await postgresFixtureFor(t)
  const session = await root()
  await session.query('CREATE TABLE t (id int, "a b" text)')
  await sql("INSERT INTO t VALUES (1, 'x00'), (2, 'x\0')")
  await session.query("SET application_name = 'pg_dump'")
  const refused = await session.query('TABLE t')
  assert.ok('error' in refused)
  const found = await session.query(`SELECT id FROM t ${/WHERE [^,]*/.exec(refused.error.H ?? '')}`)
  assert.deepEqual('rows' in found && found.rows, [['2']])
})
