/** Tests of what the console tells a role about its access to rows, and about changes that had no effect. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { type RunText, readRelation } from '../../console/model/catalog.ts'
import { accessNote, canDelete, canEdit, readablePart } from '../../console/model/row-access.ts'
import { addRow, removeRows, saveRow } from '../../console/model/row-changes.ts'
import { rowQueryOf } from '../../console/model/row-query.ts'
import { readPage } from '../../console/model/rows.ts'
import { must } from '../../lib/assert.ts'
import { SqlNode } from '../queries/sql-node.ts'
import { textRunnerOn } from './text-runner.ts'

const TABLE = `CREATE TABLE t (id int PRIMARY KEY, a text, b text); INSERT INTO t VALUES (1, 'x', 'y'), (2, NULL, 'y');
  GRANT CONNECT ON DATABASE kvorum TO ann`

function trigger(event: string, body: string): string {
  return `GRANT ALL ON t TO ann; CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; END $$;
    CREATE TRIGGER guard BEFORE ${event} ON t FOR EACH ROW EXECUTE FUNCTION f()`
}

async function open(setup: string) {
  const node = new SqlNode().withBackfill()
  const sql = (text: string) => textRunnerOn(node, ROOT)({ sql: text, params: [] })
  for (const text of ["CREATE ROLE ann LOGIN PASSWORD 'a long password'", TABLE, setup]) await sql(text)
  const run = textRunnerOn(node, await node.principalOf('ann'))
  const whole = must(await readRelation(run, 'postgres', { schema: 'public', table: 't' }), 'table')
  const relation = readablePart(whole)
  const rows = async () => (await readPage(run, relation, rowQueryOf({}))).rows
  return { sql, run, whole, relation, rows, first: async () => must((await rows())[0], 'row') }
}

test('the note on a table says what the grants allow', async () => {
  const notes = {
    ALL: '',
    SELECT: 'This account may only read rows.',
    'SELECT, DELETE': 'This account may only read and delete rows.',
    'INSERT (id)': 'This account may only add rows.',
    TRUNCATE: 'This account may not read or change these rows.',
    'SELECT (a), UPDATE':
      'This account may only read and edit rows. It may read only a. ' +
      'Without SELECT on a primary key or on the whole table, rows can be changed only in SQL.',
  }
  for (const [grant, note] of Object.entries(notes))
    assert.equal(accessNote((await open(`GRANT ${grant} ON t TO ann`)).whole), note)
})

test('with grants on columns, a row is changed only if what was seen still holds', async () => {
  const { sql, run, relation, rows } = await open(`GRANT SELECT (id, a), UPDATE (a), DELETE ON t TO ann;
    UPDATE t SET a = repeat('x', 900000) WHERE id = 1`)
  const seen = await rows()
  assert(canDelete(relation))
  await sql("UPDATE t SET a = CASE id WHEN 1 THEN a || 'y' ELSE '' END")
  for (const row of seen) assert.equal((await saveRow(run, relation, row, [['a', 'z']]))?.isStale, true)
  await assert.rejects(removeRows(run, relation, seen), /Nothing was deleted: a selected row was changed/)
  await removeRows(run, relation, await rows())
  assert.deepEqual(await rows(), [])
})

test('a row that the account may not read is added', async () => {
  for (const setup of [
    'GRANT INSERT ON t TO ann',
    'GRANT ALL ON t TO ann; ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON t FOR INSERT WITH CHECK (true)',
  ]) {
    const { sql, run, whole } = await open(setup)
    assert.deepEqual(await addRow(run, whole, [['id', '3']]), [])
    assert.deepEqual(await sql('SELECT count(*)::text FROM t'), [['3']])
  }
})

test('a trigger that skips a row is named, and is not blamed for an earlier change', async () => {
  const { sql, run, relation, first } = await open(trigger('INSERT OR UPDATE OR DELETE', 'RETURN NULL'))
  const row = await first()
  await assert.rejects(addRow(run, relation, [['id', '3']]), /Not added: the trigger guard skipped the row/)
  const missed = await saveRow(run, relation, row, [['a', 'z']])
  assert.deepEqual(
    [missed?.message, missed?.isStale],
    ['Not saved: the trigger guard skipped the row.', false],
  )
  await assert.rejects(removeRows(run, relation, [row]), /deleted: the trigger guard skipped the row/)
  await sql("ALTER TABLE t DISABLE TRIGGER guard; UPDATE t SET b = 'new'; ALTER TABLE t ENABLE TRIGGER guard")
  await assert.rejects(removeRows(run, relation, [row]), /the row was changed or deleted after it was loaded/)
})

test('a trigger that puts the old value back is reported', async () => {
  const { run, relation, first } = await open(trigger('UPDATE', 'NEW.a := OLD.a; RETURN NEW'))
  assert.equal(await saveRow(run, relation, await first(), [['b', 'z']]), null)
  assert.match(
    `${(await saveRow(run, relation, await first(), [['a', 'z']]))?.message}`,
    /but a did not change/,
  )
})

test('a change just before the statement is blamed on neither a policy nor the trigger of another event', async () => {
  const { sql, run, relation, first } = await open(`${trigger('INSERT', 'RETURN NULL')};
    ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON t USING (true)`)
  const overtaken: RunText = async (statement) => {
    if (statement.sql.startsWith('UPDATE')) await sql("UPDATE t SET b = 'theirs'")
    return run(statement)
  }
  const missed = await saveRow(overtaken, relation, await first(), [['a', 'z']])
  assert.equal(missed?.message, 'Not saved: the row was changed after it was loaded.')
})

test('an account is not offered edits of a stream table', async () => {
  const node = new SqlNode()
  await node.rows(`CREATE USER ann WITH PASSWORD 'a long password'; CREATE USER TABLE own (id int PRIMARY KEY);
    CREATE STREAM TABLE events (id int PRIMARY KEY) WITH (TTL_SECONDS = 60)`)
  const run = textRunnerOn(node, await node.principalOf('ann'))
  const shown = async (table: string) => {
    const found = must(await readRelation(run, 'postgres', { schema: 'public', table }), table)
    return [found.kind, found.columns.some((column) => canEdit(found, column))]
  }
  assert.deepEqual(await shown('own'), ['user table', true])
  assert.deepEqual(await shown('events'), ['stream table', false])
})
