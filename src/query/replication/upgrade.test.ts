/** Tests that nothing of the type pg_lsn is stored while a node of an earlier release may have to read it. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { REPLICATION_LEVEL } from '../../protocol/cluster-versions.ts'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

test('R7: pg_lsn cannot be stored until the cluster is upgraded, not even by way of a catalog', async () => {
  const node = new SqlNode({ engineLevel: REPLICATION_LEVEL - 1 })
  const session = new LocalSession(node)
  assert.equal(await runAll(session, 'SELECT * FROM pg_replication_slots'), '')
  const statements = [
    'CREATE TABLE a (at pg_lsn)',
    'CREATE TABLE b AS SELECT restart_lsn FROM pg_replication_slots',
    'CREATE TABLE c (LIKE pg_stat_subscription)',
    'CREATE VIEW d AS SELECT restart_lsn FROM pg_replication_slots',
    'CREATE VIEW e AS SELECT pg_current_wal_lsn()',
    'CREATE FUNCTION f(pg_replication_slots.restart_lsn%TYPE) RETURNS int RETURN 1',
  ]
  const states = async (): Promise<string[]> => {
    const all: string[] = []
    for (const text of statements) all.push(await runAll(session, text))
    return all
  }
  assert.deepEqual(await states(), Array(statements.length).fill('0A000'))
  node.executor.engine.raiseLevel(REPLICATION_LEVEL)
  assert.deepEqual(await states(), Array(statements.length).fill(''))
})
