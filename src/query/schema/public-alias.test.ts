/** Tests of P3: in `classic`, `public` stands for `default` wherever it has no other meaning. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LiveNode, until } from '../../testing/live/live-node.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const NOTES = 'CREATE TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (1)'
const ALIAS_OFF = `ALTER NAMESPACE "default" SET OPTIONS (public_alias = 'off')`

async function withNotes(node = new SqlNode()): Promise<SqlNode> {
  await node.rows(NOTES)
  return node
}

test('P3: public.notes is the same table in both dialects', async () => {
  const node = await withNotes()
  await node.rows('INSERT INTO public.notes VALUES (2); DELETE FROM PUBLIC.notes WHERE public.notes.id = 1')
  await node.rows('ALTER TABLE public.notes ADD n INT; CREATE TABLE public.tags (id INT PRIMARY KEY)')
  for (const from of ['notes', 'public.notes', 'kvorum.public.notes'])
    assert.deepEqual(await node.rows(`SELECT id FROM ${from}`), [[2]])
  assert.deepEqual(await node.rows('USE public; INSERT INTO tags VALUES (3); SELECT id FROM tags'), [[3]])
  assert.equal((await node.rows('SHOW TABLES IN public')).length, 2)
  assert.equal((await node.rows('SHOW NAMESPACES')).length, 1)
  const answer = await new LocalSession(node).query('SELECT id FROM public.notes UNION ALL TABLE public.tags')
  assert.deepEqual('rows' in answer && answer.rows, [['2'], ['3']])
})

test('P3: a live query follows public.notes', async () => {
  const node = new LiveNode()
  await node.rows(NOTES)
  const qualified = await node.subscribed('SELECT id FROM public.notes')
  const unqualified = await node.subscribed('SELECT id FROM notes', { namespace: 'public' })
  await node.rows('INSERT INTO notes VALUES (2)')
  await until(() => qualified.rows.size === 2 && unqualified.rows.size === 2)
})

test('P3: a script that cleans up its own namespace public leaves default alone', async () => {
  const node = await withNotes(new SqlNode().withBackfill())
  await node.rows('CREATE VIEW v AS SELECT id FROM notes; CREATE TOPIC events; CREATE INDEX i ON notes (id)')
  await node.rows('CREATE NAMESPACE app; CREATE TABLE app.own (id INT PRIMARY KEY)')
  for (const text of [
    'DROP TABLE IF EXISTS public.notes',
    'DROP TABLE IF EXISTS app.own, public.notes',
    'DROP VIEW IF EXISTS public.v',
    'DROP INDEX IF EXISTS public.i',
    'DROP TOPIC IF EXISTS public.events',
    'ALTER TABLE IF EXISTS public.notes RENAME TO other',
    'USE public; DROP TABLE IF EXISTS notes',
  ])
    await assert.rejects(node.rows(text), { code: 'ALIASED_IF_EXISTS', message: /'default\.\w+'/ }, text)
  await node.rows("CREATE USER ann WITH PASSWORD 'long-enough'")
  // She may not see the table, and so learns nothing about its index.
  await node.rowsAs(await node.principalOf('ann'), 'DROP INDEX IF EXISTS public.i')
  await node.rows(`DROP TABLE IF EXISTS public.missing; DROP TOPIC IF EXISTS public.notes; DROP TABLE app.own;
    DROP NAMESPACE IF EXISTS public CASCADE; DROP INDEX IF EXISTS default.i`)
  for (const text of ['DROP NAMESPACE public CASCADE', "ALTER NAMESPACE public SET OPTIONS (a = 'b')"])
    await assert.rejects(node.rows(text), { code: 'NAMESPACE_NOT_FOUND' })
  assert.deepEqual(await node.rows('SELECT v.id FROM v, notes'), [[1]])
  await node.rows('DROP TOPIC public.events')
})

test('P3: a view keeps its table when a separate public is created later', async () => {
  const node = await withNotes()
  await node.rows(`CREATE VIEW v AS SELECT public.notes.id FROM public.notes; ${ALIAS_OFF}`)
  await assert.rejects(node.rows('SELECT id FROM public.notes'), { code: 'TABLE_NOT_FOUND' })
  await node.rows('CREATE NAMESPACE public; CREATE TABLE public.notes (id INT PRIMARY KEY)')
  assert.deepEqual(await node.rows('SELECT id FROM public.notes'), [])
  assert.deepEqual(await node.rows('SELECT id FROM v'), [[1]])
})

test('P3: public is missing after DROP SCHEMA public', async () => {
  const node = new SqlNode()
  await new LocalSession(node).query('DROP SCHEMA public')
  await withNotes(node)
  await assert.rejects(node.rows('SELECT id FROM public.notes'), { code: 'TABLE_NOT_FOUND' })
})
