/** Tests of M22: what a restore says about a schema before it gives it shards. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { reshardRefusal, shardWarnings } from './reshard-checks.ts'

test('M22: a schema whose copies would exceed the limit is refused, with the number of shards that fits', () => {
  const schema = { copies: 3, bytes: (3 * limits.sqlSchemaBytes) / 8 } as Definitions
  assert.equal(reshardRefusal(schema, 6), null)
  assert.match(
    `${reshardRefusal(schema, 8)}`,
    /Cannot restore to 8 shards: the schema has 4194304 bytes.* allows 7 shards/,
  )
})

test('M22: triggers, routines and views that may cross groups get a warning, also through other routines', async () => {
  const node = new SqlNode()
  await node.rows('CREATE USER TABLE notes (id INT PRIMARY KEY); CREATE TABLE totals (id INT PRIMARY KEY)')
  const trigger = (name: string, table: string, statement: string): string =>
    `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN ${statement}; RETURN NEW; END';
    CREATE TRIGGER ${name} AFTER INSERT ON ${table} FOR EACH ROW EXECUTE FUNCTION ${name}()`
  for (const text of [
    `CREATE FUNCTION tally() RETURNS void LANGUAGE sql AS 'INSERT INTO "totals" VALUES (1)'`,
    "CREATE PROCEDURE mixed() LANGUAGE sql AS 'DELETE FROM NOTES; SELECT tally()'",
    'CREATE VIEW joined AS SELECT id FROM notes JOIN totals USING (id)',
    trigger('counted', 'notes', 'PERFORM tally()'),
    trigger('guarded', 'notes', 'PERFORM pg_advisory_xact_lock(1)'),
    trigger('harmless', 'notes', 'DELETE FROM notes WHERE id < 0'),
    trigger('noted', 'totals', 'INSERT INTO notes VALUES (1)'),
    "CREATE SEQUENCE numbers; ALTER TABLE notes ALTER id SET DEFAULT nextval('numbers')",
  ])
    assert.equal((await node.answer(text, [], {}, { dialect: 'postgres' })).error, null, text)
  assert.deepEqual(
    shardWarnings(node.executor.engine.tables.definitions).map((text) => text.split('. ')[0]),
    [
      "trigger 'counted' of USER table 'default.notes' may use SHARED table 'default.totals'",
      "trigger 'guarded' of USER table 'default.notes' may use an advisory lock",
      "trigger 'noted' of SHARED table 'default.totals' may use USER table 'default.notes'",
      "routine 'default.mixed' may use both USER table 'default.notes' and SHARED table 'default.totals'",
      "view 'default.joined' may use both USER table 'default.notes' and SHARED table 'default.totals'",
      "USER table 'default.notes' has a default that draws from a sequence",
    ],
  )
})
