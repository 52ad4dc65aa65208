/** Tests of a sole member that does not sync locks: the syncs of its transactions, and what power failures leave. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import { sized } from '../../extended.ts'
import type { NodeSimParams } from '../params.ts'
import { SmallCluster } from '../small-cluster.ts'
import { type ClientAnswer, ClientConnection } from '../transactions/client-connection.ts'
import { runSoleMemberSeed } from './simulation.ts'

const MiB = 1024 * 1024
const SCHEMA = `CREATE TABLE products (id int PRIMARY KEY, stock int); INSERT INTO products VALUES (1, 9), (2, 9);
  CREATE TABLE orders (id serial PRIMARY KEY, product int REFERENCES products)`
const INSERT = 'INSERT INTO orders (product) VALUES (1) RETURNING id'
const UPDATE = 'UPDATE products SET stock = stock - 1 WHERE id = 2'

/** Returns a function that runs statements on one connection to the leader, and gives the log syncs of each. */
function syncCounter(names: string[], given: Partial<NodeSimParams> = {}) {
  const params = { segmentBytes: MiB, memtableBytes: MiB, memtableLogBytes: MiB, shards: 0, ...given }
  const cluster = new SmallCluster({ names, params })
  const node = must(cluster.leader.node, 'node')
  const connection = new ClientConnection(cluster.leader, node, 1)
  const count = (...texts: string[]): number[] =>
    texts.map((text) => {
      const before = node.storage.log.status().syncs
      const { error } = cluster.ask<ClientAnswer>(cluster.leader, (_, done) => connection.query(text, done))
      assert.equal(error, null)
      return node.storage.log.status().syncs - before
    })
  cluster.ask(cluster.leader, (_, done) => connection.open(new Map(), done))
  count(SCHEMA)
  cluster.pass(2_000)
  return count
}

test('R23: a transaction on a sole member syncs once, and only if it commits what it has locked', () => {
  const count = syncCounter(['n1'])
  assert.deepEqual(count('BEGIN', INSERT, UPDATE, 'COMMIT'), [0, 0, 0, 1])
  assert.deepEqual(count('BEGIN', INSERT, UPDATE, 'ROLLBACK'), [0, 0, 0, 0])
  assert.deepEqual(count('SELECT pg_advisory_lock(1)', 'SELECT pg_advisory_unlock(1)'), [0, 0])
  assert.deepEqual(count('BEGIN', 'SELECT * FROM orders', 'COMMIT'), [0, 0, 0])
})

test('R23: sequence values and transaction ids are synced before a commit that writes nothing is answered', () => {
  const count = syncCounter(['n1'])
  assert.deepEqual(count('BEGIN', 'SAVEPOINT s', INSERT, 'ROLLBACK TO s', 'COMMIT'), [0, 0, 0, 0, 1])
  assert.deepEqual(count('BEGIN', 'SELECT txid_current()', 'COMMIT'), [0, 0, 1])
  assert.deepEqual(count('SELECT txid_current()', "SELECT nextval('orders_id_seq')"), [1, 1])
  const snapshot = 'SELECT pg_current_snapshot()'
  assert.deepEqual(count('BEGIN', INSERT, 'ROLLBACK', snapshot, snapshot), [0, 0, 0, 1, 0])
})

test('R23: the locks that wait for a sync are bounded', () => {
  const locks = Array.from({ length: 300 }, (_, key) => `SELECT pg_advisory_xact_lock(${key})`)
  const syncs = syncCounter(['n1'])(...locks).filter((syncs) => syncs > 0).length
  assert.ok(syncs >= 1 && syncs <= 3, `${syncs} syncs`)
})

test('R23: with several members or with shards, every lock is synced', () => {
  for (const count of [syncCounter(['n1', 'n2']), syncCounter(['n1'], { shards: 1 })])
    assert.deepEqual(count('BEGIN', INSERT, UPDATE, 'COMMIT'), [0, 1, 1, 1])
})

test('R23: power failures take nothing that a commit, a flush, a backup or a new member has relied on', () => {
  for (let seed = 1; seed <= sized(1, 30); seed++) assert.equal(runSoleMemberSeed(seed), null, `seed ${seed}`)
})
