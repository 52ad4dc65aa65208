/** Tests of unique keys on the routes that PostgreSQL lacks. postgres/scripts/unique-keys.sql has the rest. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { checkAllTables } from '../../testing/engine/table-invariants.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

const TABLE = 'CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE NULLS NOT DISTINCT)'

/** The rows of the last result, or the SQLSTATE of the error. */
async function run(node: SqlNode, text: string): Promise<string> {
  const answer = await new LocalSession(node).query(text)
  return 'error' in answer ? `${answer.error.C}` : answer.rows.join(';')
}

test('NULLS NOT DISTINCT cannot be deferred', async () => {
  const node = new SqlNode()
  await run(node, `${TABLE}; CREATE UNIQUE INDEX i ON t (id) NULLS NOT DISTINCT`)
  assert.equal(await run(node, 'ALTER TABLE t ADD UNIQUE NULLS NOT DISTINCT (u) DEFERRABLE'), '0A000')
  assert.equal(await run(node, 'ALTER TABLE t ADD UNIQUE USING INDEX i DEFERRABLE'), '0A000')
})

test('NULLS NOT DISTINCT holds in the classic dialect', async () => {
  const node = new SqlNode()
  await run(node, `${TABLE}; INSERT INTO t VALUES (1, NULL), (2, 2)`)
  await assert.rejects(node.rows('INSERT INTO t VALUES (3, NULL)'), /Unique constraint/)
  await assert.rejects(node.rows('UPDATE t SET u = NULL WHERE id = 2'), /Unique constraint/)
  assert.equal(await run(node, 'TABLE t'), '1,;2,2')
  checkAllTables(node.executor.store.range('', null, Number.POSITIVE_INFINITY), node.executor.engine.tables)
})

test('an export keeps each of several equal keys', async () => {
  const [source, target] = [new SqlNode(), new SqlNode()]
  await source.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  await run(source, 'ALTER TABLE t ADD UNIQUE (id), ADD UNIQUE (id), ADD UNIQUE NULLS NOT DISTINCT (id)')
  for (const { kind, statements } of new SchemaDdl(source.executor.engine.tables.definitions).objects())
    if (kind === 'table') assert.equal(await run(target, statements.join(';')), '')
  const keys =
    "SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass ORDER BY 1"
  assert.equal(
    await run(target, keys),
    't_id_key,UNIQUE (id);t_id_key1,UNIQUE (id);t_id_key2,UNIQUE NULLS NOT DISTINCT (id);t_pkey,PRIMARY KEY (id)',
  )
})

test('of the equal keys in one column definition, only the last stays', async () => {
  const node = new SqlNode()
  const statements = `CREATE TABLE t (a int CONSTRAINT x UNIQUE CONSTRAINT y UNIQUE, b int CONSTRAINT y UNIQUE UNIQUE);
    ALTER TABLE t ADD c int CONSTRAINT y UNIQUE CONSTRAINT x UNIQUE;
    SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass ORDER BY 1`
  assert.equal(await run(node, statements), 't_b_key,UNIQUE (b);x,UNIQUE (c);y,UNIQUE (a)')
})
