/** Test of the queries that monitoring tools send about log positions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LocalSession, runAll } from '../../testing/postgres/local-session.ts'

test('the queries and views of monitoring tools work with and without a slot', async () => {
  const session = new LocalSession()
  const lag = `SELECT pg_wal_lsn_diff(pg_current_wal_lsn(), pg_lsn('0/0')) > 0 AS has_begun,
    pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) AS lag FROM pg_replication_slots`
  const view = 'CREATE VIEW v AS SELECT pg_last_wal_replay_lsn() AS replayed, pg_current_wal_lsn() AS at'
  assert.equal(await runAll(session, lag, view, 'SELECT pg_last_wal_receive_lsn() IS NULL'), 't')
  const slot = `SELECT pg_create_logical_replication_slot('s', 'pgoutput')`
  assert.equal(await runAll(session, slot, lag), 't,0')
  assert.equal(await runAll(session, 'SELECT at FROM v'), '0/1000000')
})
