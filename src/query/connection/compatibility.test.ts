/** Tests of the messages that run as commands, because a write set could not give their results. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { SqlDispatcher } from '../execute.ts'

const CREATE_USER = "CREATE USER ann WITH PASSWORD 'long enough secret'"

async function open(): Promise<(text: string) => Promise<string>> {
  const session = new LocalSession(new SqlNode().withBackfill())
  await session.query('CREATE TABLE t (id int PRIMARY KEY, at timestamptz DEFAULT now())')
  await session.query('INSERT INTO t VALUES (1)')
  return async (text) => answerText(await session.query(text))
}

test('reads may accompany a statement that a transaction cannot have', async () => {
  const run = await open()
  await run('CREATE USER TABLE notes (id int PRIMARY KEY)')
  assert.equal(await run(`SELECT 1; ${CREATE_USER}`), 'CREATE ROLE')
  assert.equal(await run('BEGIN; SHOW TABLES; CREATE INDEX CONCURRENTLY ON t (at); COMMIT'), 'COMMIT')
  assert.equal(await run('SELECT 1; CREATE DATABASE other'), 'CREATE DATABASE')
  assert.equal(await run("SELECT 1; EXECUTE AS USER 'ann' (INSERT INTO notes VALUES (7))"), 'INSERT 0 1')
  const read = "EXECUTE AS USER 'ann' (SELECT id FROM notes)"
  assert.equal(await run(`${read}; INSERT INTO t VALUES (2)`), 'INSERT 0 1')
  await run('BEGIN')
  assert.equal(await run(read), '7')
})

test('a transaction in one message sees the _seq that its rows keep', async () => {
  const run = await open()
  const selected = await run('INSERT INTO t VALUES (2); SELECT _seq FROM t WHERE id = 2')
  assert.equal(selected, await run('SELECT _seq FROM t WHERE id = 2'))
  const returned = await run('SELECT 1; INSERT INTO t VALUES (3) RETURNING _seq')
  assert.equal(returned, await run('SELECT _seq FROM t WHERE id = 3'))
})

for (const text of [
  'BEGIN; $ RETURNING _seq; COMMIT',
  '$; SELECT _seq FROM t',
  '$; UPDATE t SET n = 0 RETURNING _seq',
])
  test(`"${text}" sees the final _seq if $ draws in a query`, async (t) => {
    const session = new LocalSession()
    await session.query('CREATE TABLE t (id serial PRIMARY KEY, n int)')
    const { mock } = t.mock.method(RecordedOutput.prototype, 'row')
    await session.query(text.replace('$', "INSERT INTO t SELECT nextval('t_id_seq')"))
    const shown = `${mock.calls[0]?.arguments[0]}`
    assert.equal(shown, answerText(await session.query('SELECT _seq FROM t')))
  })

test('ALTER TABLE can widen a column that it adds', async () => {
  const run = await open()
  assert.equal(await run('ALTER TABLE t ADD n int DEFAULT 5, ALTER n TYPE bigint USING n'), 'ALTER TABLE')
  assert.equal(await run('SELECT n, pg_typeof(n) FROM t'), await run("SELECT 5, 'bigint'"))
  await run('TRUNCATE t')
  assert.equal(await run('ALTER TABLE t ALTER n TYPE text, ALTER n TYPE int USING 1'), 'ALTER TABLE')
})

test('statement_timestamp() is the time of the defaults', async () => {
  const run = await open()
  await run('ALTER TABLE t ADD given timestamptz')
  assert.equal(
    await run('INSERT INTO t (id, given) VALUES (2, statement_timestamp()) RETURNING at = given'),
    't',
  )
})

test('a read that takes a lock stays in its transaction', async () => {
  const run = await open()
  for (const read of ['SELECT pg_advisory_xact_lock(1)', 'SELECT * FROM t FOR UPDATE'])
    assert.match(await run(`${read}; ${CREATE_USER}`), /0A000/)
  assert.equal(await run('SELECT _seq FROM t FOR UPDATE; SELECT count(*) > 0 FROM pg_locks'), 't')
  assert.equal(await run('SELECT _seq FROM t; INSERT INTO t VALUES (2); SELECT count(*) FROM t a, t b'), '4')
})

test('R7: a long message is not bound all at once, and still sees the _seq that its rows keep', async (t) => {
  const run = await open()
  const reads = 'SELECT 1;'.repeat(150)
  const { mock } = t.mock.method(SqlDispatcher.prototype, 'usesOf')
  await run(reads)
  assert.equal(mock.callCount(), 100)
  const newest = 'SELECT max(_seq) FROM t'
  assert.equal(await run(`${reads} INSERT INTO t VALUES (2); ${newest}`), await run(newest))
})
