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
    'CREATE VIEW e AS SELECT pg_current_wal_flush_lsn()',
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

test('R7: the queries and views of monitoring tools keep working during and after the upgrade', async () => {
  const node = new SqlNode({ engineLevel: REPLICATION_LEVEL - 1 })
  const session = new LocalSession(node)
  const lag = `SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), pg_lsn('0/0')) > 0 AS has_begun,
    pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) AS lag FROM pg_replication_slots`
  const view = 'CREATE VIEW v AS SELECT pg_last_wal_replay_lsn() AS replayed, pg_current_wal_lsn() AS at'
  assert.equal(await runAll(session, lag, view, 'SELECT pg_last_wal_receive_lsn() IS NULL'), 't')
  node.executor.engine.raiseLevel(REPLICATION_LEVEL)
  const slot = `SELECT pg_create_logical_replication_slot('s', 'pgoutput')`
  assert.equal(await runAll(session, slot, lag), 't,0')
  assert.equal(await runAll(session, 'SELECT at FROM v'), '0/1000000')
})
