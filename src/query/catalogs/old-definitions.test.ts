/** The text of definitions that record less than those of today: from cluster version 12, and from `classic`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { currentSource } from '../../sql/ddl/source-text.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'

test('P25: text without references is used only while its names are right', async () => {
  const session = new LocalSession()
  const afterwards = async (statement: string): Promise<string> => {
    assert.ok('rows' in (await session.query(statement)), statement)
    const { definitions } = session.node.executor.engine.tables
    const table = must(definitions.table('default', 't'), 'table')
    const { references: _, ...stored } = must(table.checks[0], 'check').condition
    return currentSource(stored, table, definitions)
  }
  assert.equal(
    await afterwards('CREATE TABLE t (a integer, b integer, CHECK (a < b + 2 * 3))'),
    'a < b + 2 * 3',
  )
  assert.equal(await afterwards('ALTER TABLE t RENAME a TO c'), '(c < (b + 6))')
  await afterwards('ALTER TABLE t RENAME b TO a')
  assert.equal(await afterwards('ALTER TABLE t RENAME c TO b'), '(b < (a + 6))')
})

test("P25: the definitions of `classic` are printed in PostgreSQL's style", async () => {
  const session = new LocalSession()
  await session.node.message(`CREATE TABLE t (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n BIGINT DEFAULT 5,
    price DECIMAL(10, 2) DEFAULT 1.5 CHECK (price > 0), at TIMESTAMP DEFAULT NOW(),
    name VARCHAR(9) DEFAULT 'it''s' CHECK (name IN ('a', 'b')))`)
  const answer = await session.query(`SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef
    UNION ALL SELECT pg_get_constraintdef(oid, true) FROM pg_constraint WHERE contype = 'c'`)
  assert.deepEqual('rows' in answer && answer.rows.flat(), [
    'snowflake_id()',
    '5',
    '1.50',
    'now()',
    "'it''s'::text",
    'CHECK (price > 0.00::numeric(12,2))',
    "CHECK (name = ANY (ARRAY['a'::text, 'b'::text]))",
  ])
})
