/** The session of pg_dump: it sees one snapshot, delays nobody, and fails where it would lose rows. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession } from '../../testing/postgres/local-session.ts'

/** The rows of the last statement, or the SQLSTATE and the message. */
async function answerOf(session: LocalSession, text: string): Promise<string> {
  const answer = await session.query(text)
  return 'rows' in answer ? answer.rows.join(';') : `${answer.error.C} ${answer.error.M}`
}

async function beginDump(root: LocalSession, user?: string): Promise<LocalSession> {
  const dump = new LocalSession(root.node, user ? { principal: await root.node.principalOf(user) } : {})
  await answerOf(dump, "SET application_name = 'pg_dump'; SET row_security = off")
  assert.equal(await answerOf(dump, 'BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT 1'), '1')
  return dump
}

async function withItems(): Promise<LocalSession> {
  const root = new LocalSession()
  for (const text of [
    "CREATE USER ann WITH PASSWORD 'a-long-password' ROLE user",
    "CREATE TABLE items (id serial PRIMARY KEY, name text) WITH (access_level = 'public')",
    "INSERT INTO items (name) VALUES ('tea'), ('cup')",
  ])
    assert.equal(await answerOf(root, text), '')
  return root
}

test('P17: a dump blocks neither writes nor schema changes, and does not see them', async () => {
  const root = await withItems()
  const dump = await beginDump(root)
  assert.equal(await answerOf(dump, 'LOCK TABLE items IN ACCESS SHARE MODE'), '')
  for (const text of [
    'DELETE FROM items WHERE id = 1',
    'ALTER TABLE items DROP name',
    'TRUNCATE items',
    'DROP TABLE items',
  ]) {
    assert.equal(await answerOf(root, text), '')
    assert.equal(await answerOf(dump, 'SELECT * FROM items'), '1,tea;2,cup', text)
  }
})

test('P17: a dump fails on a sequence that was restarted after its snapshot', async () => {
  const root = await withItems()
  const dump = await beginDump(root)
  assert.equal(await answerOf(root, 'TRUNCATE items RESTART IDENTITY'), '')
  assert.match(await answerOf(dump, 'SELECT last_value FROM items_id_seq'), /^40001/)
})

test('P13, Q12: an account that may only read can dump, but can neither lock nor draw', async () => {
  const root = await withItems()
  const dump = await beginDump(root, 'ann')
  assert.equal(await answerOf(dump, 'LOCK TABLE items IN ACCESS SHARE MODE'), '')
  assert.equal(await answerOf(dump, 'SELECT last_value, is_called FROM items_id_seq'), '2,t')
  await answerOf(dump, 'ROLLBACK')
  assert.match(await answerOf(dump, "SELECT nextval('items_id_seq')"), /^42501/)
  assert.match(await answerOf(dump, 'BEGIN; LOCK TABLE items IN ACCESS SHARE MODE'), /^42501/)
})

test('a dump fails on a table that shows each account only its own rows', async () => {
  const root = await withItems()
  await answerOf(root, 'CREATE USER TABLE notes (id integer PRIMARY KEY)')
  assert.match(await answerOf(await beginDump(root), 'TABLE notes'), /^42501 .*USER table "notes"/)
  assert.equal(await answerOf(root, 'SELECT count(*) FROM notes'), '0')
})

test('a dump fails on what only classic allows, and PostgreSQL would lose', async () => {
  const root = await withItems()
  for (const text of [
    "INSERT INTO items (name) VALUES (E'a\\x00b')",
    'CREATE TABLE boxes (id INT PRIMARY KEY, xmin INT)',
    'CREATE NAMESPACE pg_mine',
  ])
    await root.node.message(text)
  const failureOf = async (text: string): Promise<string> => answerOf(await beginDump(root), text)
  assert.match(await failureOf('TABLE items'), /^0A000 .*"name" of table "items".*NUL/)
  assert.match(await failureOf('TABLE boxes'), /^0A000 .*"xmin" of table "boxes"/)
  assert.match(await failureOf('TABLE pg_namespace'), /^0A000 .*"pg_mine"/)
})
