/** Stored settings in the requests of a node that has not yet applied their change. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'

const WRITES = [
  'DELETE FROM t WHERE id = 2',
  'UPDATE t SET n = (SELECT max(n) FROM t) + 1',
  'BEGIN; UPDATE t SET n = 1 WHERE id = 1; COMMIT',
  'BEGIN; UPDATE t SET n = (SELECT max(n) FROM t); COMMIT',
  'SET app.x = 1; SELECT 1; DELETE FROM t WHERE id = 2',
  'DELETE FROM own WHERE id = 2',
  'SHOW timezone; DELETE FROM own WHERE id = 2',
  'DO $$ BEGIN DELETE FROM t WHERE id = 2; END $$',
  'SELECT wipe()',
  'CALL clear()',
  'CREATE TABLE IF NOT EXISTS w (id int)',
]

for (const shards of [0, 2])
  test(`F27: an acknowledged setting holds for the next request to a lagging node, with ${shards} shards`, () => {
    const cluster = new SmallCluster({ params: { shards } })
    const { leader, follower, machines, network } = cluster
    const root = clientOf(cluster, 'root', machines.indexOf(leader))
    const run = (text: string): void => assert.doesNotMatch(root.query(text), /^ERROR/, text)
    run("CREATE USER app PASSWORD 'tea-for-two' ROLE service")
    run("CREATE TABLE own (id int PRIMARY KEY) WITH (TYPE = 'USER')")
    run(`CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0); CREATE TABLE u (id int);
      CREATE SCHEMA b; CREATE TABLE b.t AS SELECT 1 AS id, -1 AS n;
      CREATE FUNCTION wipe() RETURNS int LANGUAGE plpgsql AS 'BEGIN DELETE FROM u; RETURN 1; END';
      CREATE PROCEDURE clear() LANGUAGE sql AS 'DELETE FROM u'`)
    const app = clientOf(cluster, 'app', machines.indexOf(follower))
    let requests = 0
    const after = (change: string, text: string): string => {
      cluster.pass(100)
      network.block(leader.name, follower.name)
      run(`ALTER ROLE app ${change}`)
      cluster.world.schedule(50, 'heal', () => network.heal())
      const key = Buffer.from(`${++requests}`)
      return app.request(text, { dialect: 'postgres', idempotency: { key, fingerprint: Buffer.alloc(32) } })
    }
    for (const text of WRITES) {
      assert.match(after('SET default_transaction_read_only = on', text), /^ERROR 25006/, text)
      assert.doesNotMatch(after('RESET ALL', text), /^ERROR/, text)
    }
    assert.equal(after('SET search_path = b', 'SELECT n FROM t WHERE id = 1'), '-1')
    assert.equal(after("SET app.tenant = '7'", "SELECT current_setting('app.tenant', true) FROM t"), '7')
    assert.equal(after("SET app.tenant = '8'", "SELECT current_setting('app.tenant')"), '8')
    assert.equal(
      after("SET app.tenant = '9'", "SET app.tenant = 'own'; SELECT current_setting('app.tenant')"),
      'own',
    )
  })
