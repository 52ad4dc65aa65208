/** Tests of the errors that a failed validation job gives its statement. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readJob, writeJob } from '../../engine/tables/maintenance/codec.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { LocalSession } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

async function stateOf(node: SqlNode, value: string, change: string): Promise<string | undefined> {
  const session = new LocalSession(node)
  await session.query('CREATE TABLE t (id int PRIMARY KEY, n int, p int, s text)')
  await session.query(`INSERT INTO t VALUES (1, NULL, 7, ${value}), (2, 0, 7, NULL)`)
  const answer = await session.query(`ALTER TABLE t ${change}`)
  return 'error' in answer ? answer.error.C : ''
}

test('Q18: a failed validation has the SQLSTATE of its cause', async () => {
  for (const [value, change, state] of [
    ["''", 'ALTER n SET NOT NULL', '23502'],
    ["''", 'ADD FOREIGN KEY (p) REFERENCES t', '23503'],
    ["''", 'ADD UNIQUE (p)', '23505'],
    ["''", 'ADD CHECK (p < 0)', '23514'],
    ["''", 'ADD CHECK (p / n > 0)', '22012'],
    ["repeat('x', 9000)", 'ADD UNIQUE (s)', '22000'],
    ["'it violates a rule'", 'ADD CHECK (s::int > 0)', '22P02'],
  ] as const)
    assert.equal(await stateOf(new SqlNode().withBackfill(), value, change), state, change)
})

test('the saved state keeps the cause of a job', async () => {
  const node = new SqlNode().withBackfill()
  await stateOf(node, "''", 'ADD CHECK (p / n > 0)')
  const job = node.executor.engine.tables.maintenance.job(1)
  assert.equal(job?.state, 'failed')
  assert.notEqual(job.cause, undefined)
  const writer = new ByteWriter()
  writeJob(writer, job)
  assert.deepEqual(readJob(new ByteReader(writer.finish())), job)
})

test('a NULL in a USER table fails SET NOT NULL with 23502, and a check with 23514', async () => {
  const session = new LocalSession()
  await session.query('CREATE USER TABLE u (id int PRIMARY KEY CHECK (id > 0), a int, b int)')
  await session.query('INSERT INTO u VALUES (1, NULL, 1)')
  for (const [action, code] of [
    ['ALTER a SET NOT NULL', '23502'],
    ['ADD CHECK (a IS NOT NULL)', '23514'],
    ['ALTER b SET NOT NULL, ADD CHECK (b > 1)', '23514'],
    ['ALTER b SET NOT NULL, ALTER a SET NOT NULL, ADD CHECK (b > 0)', '23502'],
  ])
    for (const sql of [`ALTER TABLE u ${action}`, `ALTER TABLE u ${action}; SELECT 'in a transaction'`]) {
      const answer = await session.query(sql)
      assert.equal('error' in answer && answer.error.C, code, sql)
    }
})
