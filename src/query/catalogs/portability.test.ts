/** Tests of the errors that pg_dump gets for what PostgreSQL could not restore. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'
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

test('a check that takes a path from a text column is dumped apart from its table', async () => {
  const session = new LocalSession()
  const answer = await session.query(`CREATE TABLE doc (j jsonb, p text,
      CONSTRAINT fixed CHECK (j @? '$.k'), CONSTRAINT computed CHECK (j @? p));
    SELECT pg_get_constraintdef(objid) FROM pg_depend
    WHERE classid = 'pg_constraint'::regclass AND refclassid = 'pg_type'::regclass`)
  assert.deepEqual('rows' in answer && answer.rows, [['CHECK ((j @? p))']])
})
