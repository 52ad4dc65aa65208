/** Tests of SQL on a node that lacks a shard, or loses it while it is in use (M24). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { extendedTest } from '../testing/extended.ts'
import { PlacedCluster } from '../testing/node-sim/placed-cluster.ts'
import { type ClusterSqlClient, clientOf } from '../testing/queries/cluster-client.ts'
import { RowList } from '../testing/queries/sql-node.ts'

const REFUSED = /^ERROR 57P03 .*does not serve shard 1/

/** One shard on three nodes. `place` changes the number of its replicas. */
function setUp(rows = 3) {
  const cluster = new PlacedCluster(1)
  const connect = () => [0, 1, 2].map((at) => clientOf(cluster.nodes, 'root', at))
  const created = clientOf(cluster.nodes).request(`CREATE USER TABLE notes (id INT PRIMARY KEY, n INT);
    CREATE SHARED TABLE common (id INT PRIMARY KEY);
    INSERT INTO notes SELECT i, 0 FROM generate_series(1, ${rows}) AS g(i)`)
  assert.equal(created, `OK ${rows}`)
  const place = (replicas: number) => {
    cluster.request({ kind: 'setPlacement', settings: { replicas } })
    cluster.settle()
  }
  return { cluster, connect, place }
}

const lacksShard = ({ machine }: ClusterSqlClient) => machine.node?.groups.get(1) === undefined

test('M24: a node refuses what needs a shard that it lacks, and runs the rest', () => {
  const { connect, place } = setUp()
  place(1)
  const client = must(connect().find(lacksShard), 'client')
  const keyed = (key: string) => ({ idempotency: { key: Buffer.from(key), fingerprint: Buffer.alloc(32) } })
  assert.match(client.request('INSERT INTO dropped VALUES (1)', keyed('a')), /^ERROR 42P01/)
  assert.equal(client.request('INSERT INTO common VALUES (1)', keyed('b')), 'OK 1')
  assert.equal(client.query('BEGIN; DELETE FROM common; COMMIT'), 'COMMIT')
  assert.equal(client.query('ALTER TABLE notes ADD COLUMN more INT'), 'ALTER TABLE')
  assert.doesNotMatch(client.query('TABLE pg_stat_activity'), /^ERROR/)
  assert.match(client.query('COPY notes (id) FROM STDIN', '0\n'), REFUSED)
})

test('M24: the loss of a replica ends its transactions and waits, but no connection', () => {
  const { connect, place } = setUp(900)
  const [writers, waiters, readers, cursors, scanners] = [
    connect(),
    connect(),
    connect(),
    connect(),
    connect(),
  ]
  for (const [at, client] of writers.entries()) client.query(`BEGIN; DELETE FROM notes WHERE id = ${at + 1}`)
  for (const client of readers) client.query('BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE notes')
  for (const client of cursors)
    client.query(
      'BEGIN; DECLARE c CURSOR FOR SELECT (SELECT max(n) FROM notes WHERE id >= i) FROM generate_series(880, 9000) i; FETCH c',
    )
  const waits = waiters.map((client) => client.start('UPDATE notes SET n = 1 WHERE id <= 3'))
  const scans = scanners.map((client) =>
    client.start(
      "SELECT count(*) FROM notes a WHERE pg_sleep(0.01)::text = '' AND (SELECT max(n) FROM notes b WHERE b.id > a.id) = 0",
    ),
  )
  place(1)
  const at = writers.findIndex(lacksShard)
  const lost = <T>(all: T[]) => must(all[at], 'client')
  assert.match(lost(waits)(), REFUSED)
  assert.match(lost(scans)(), REFUSED)
  assert.match(lost(cursors).query('FETCH ALL c'), REFUSED)
  // A new replica knows nothing of the old one's snapshots and locks.
  place(3)
  assert.match(lost(writers).query('COMMIT'), REFUSED)
  assert.match(lost(readers).query('TABLE notes'), REFUSED)
  for (const client of [writers, waiters, readers, cursors].map(lost)) {
    client.query('ROLLBACK')
    assert.equal(client.query(`UPDATE notes SET n = 2 WHERE id = 9`), 'UPDATE 1')
    assert.equal(client.isTerminated, false)
  }
})

extendedTest('M24: a request that is pending when its replica is deleted is not refused', () => {
  const { connect, place } = setUp()
  const errors = new Set<string>()
  for (const client of connect()) {
    for (const text of [
      'SELECT n FROM notes WHERE id = 1',
      'SELECT n FROM notes WHERE id = 2 FOR UPDATE',
      'UPDATE notes SET n = 1 WHERE id = 3',
      'CHECK TABLE common',
    ]) {
      const request = { text, parameters: [], namespace: 'default', idempotency: null }
      const send = (): unknown =>
        client.machine.sim.process.schedule(40, 'request', () =>
          client.machine.node?.sql.run(
            { ...request, rows: (columns) => new RowList(columns) },
            client.options(),
            ({ error }) => {
              if (error !== null)
                errors.add(error.kind === 'sql' ? error.failure.code : `${error.code} ${error.detail}`)
              if (!lacksShard(client)) send()
            },
          ),
        )
      send()
    }
  }
  place(1)
  errors.delete('UNKNOWN_OUTCOME ')
  assert.deepEqual([...errors], [])
})
