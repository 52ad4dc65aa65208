/** An acknowledged REVOKE in a cluster whose nodes lag. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { clientOf } from '../../testing/queries/cluster-client.ts'

const STATEMENTS = [
  'SELECT * FROM t WHERE id = 1',
  'SELECT count(*) FROM t',
  'SELECT * FROM v',
  'EXECUTE q',
  'INSERT INTO t VALUES (2, 0) ON CONFLICT DO NOTHING',
  'UPDATE t SET n = n + 1 WHERE id = 1',
  'UPDATE t SET n = (SELECT max(n) FROM t) + 1',
  'BEGIN; UPDATE t SET n = n + 1 WHERE id = 1; COMMIT',
  "SELECT nextval('s')",
  'SELECT f()',
  'TRUNCATE u',
  'CREATE TABLE IF NOT EXISTS w (id int); DROP TABLE w',
]

test('F24: an acknowledged REVOKE holds on a node that has not applied it', () =>
  revokeIn(new SmallCluster()))

test('F24: it holds with shards too', () => revokeIn(new SmallCluster({ params: { shards: 2 } })))

function revokeIn(cluster: SmallCluster): void {
  const { leader, follower, network, machines } = cluster
  const root = clientOf(cluster, 'root', machines.indexOf(leader))
  const run = (text: string): void => assert.doesNotMatch(root.query(text), /^ERROR/, text)
  run('CREATE ROLE app LOGIN')
  run(`CREATE ROLE staff; GRANT CONNECT ON DATABASE kvorum TO app; GRANT CREATE ON SCHEMA public TO staff;
    CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (1, 0);
    CREATE VIEW v AS SELECT * FROM t; CREATE SEQUENCE s; CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1;
    GRANT ALL ON t, u, v, s TO staff; GRANT EXECUTE ON FUNCTION f TO staff; GRANT staff TO app`)
  const app = clientOf(cluster, 'app', machines.indexOf(follower))
  assert.equal(app.query('PREPARE q AS SELECT * FROM t'), 'PREPARE')
  const behind = (change: string): void => {
    cluster.pass(100)
    network.block(leader.name, follower.name)
    run(change)
    cluster.world.schedule(50, 'heal', () => network.heal())
  }
  const outcomes = STATEMENTS.map((text) => {
    behind('GRANT staff TO app')
    const granted = app.query(text)
    behind('REVOKE staff FROM app')
    const revoked = app.query(text)
    app.query('ROLLBACK')
    return granted.startsWith('ERROR') || !revoked.startsWith('ERROR 42501') ? [text, granted, revoked] : []
  })
  assert.deepEqual(outcomes.flat(), [])
}
