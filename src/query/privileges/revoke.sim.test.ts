/** An acknowledged REVOKE or change of a policy, in a cluster whose nodes lag. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { type ClusterSqlClient, clientOf } from '../../testing/queries/cluster-client.ts'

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
  'EXPLAIN SELECT * FROM t',
  'EXPLAIN UPDATE t SET n = 1 WHERE id = 1',
  'TRUNCATE u',
  'CREATE TABLE IF NOT EXISTS w (id int); DROP TABLE w',
]

test('F24: an acknowledged REVOKE holds on a node that has not applied it', () =>
  revokeIn(new SmallCluster()))

test('F24: it holds with shards too', () => revokeIn(new SmallCluster({ params: { shards: 2 } })))

/** The follower gets the change only after its next statement has begun. */
function whileLagging(cluster: SmallCluster, change: () => void): void {
  const { leader, follower, network } = cluster
  cluster.pass(100)
  network.block(leader.name, follower.name)
  change()
  cluster.world.schedule(50, 'heal', () => network.heal())
}

function revokeIn(cluster: SmallCluster): void {
  const { leader, follower, machines } = cluster
  const root = clientOf(cluster, 'root', machines.indexOf(leader))
  const run = (text: string): void => assert.doesNotMatch(root.query(text), /^ERROR/, text)
  run('CREATE ROLE app LOGIN')
  run(`CREATE ROLE staff; GRANT CONNECT ON DATABASE kvorum TO app; GRANT CREATE ON SCHEMA public TO staff;
    CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (1, 0);
    CREATE VIEW v AS SELECT * FROM t; CREATE SEQUENCE s; CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1;
    GRANT ALL ON t, u, v, s TO staff; GRANT EXECUTE ON FUNCTION f TO staff; GRANT staff TO app`)
  const app = clientOf(cluster, 'app', machines.indexOf(follower))
  assert.equal(app.query('PREPARE q AS SELECT * FROM t'), 'PREPARE')
  const behind = (change: string): void => whileLagging(cluster, () => run(change))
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

for (const [begin, text] of [
  ['BEGIN; UPDATE t SET n = 1 WHERE id = 1', 'UPDATE t SET n = 2 WHERE id = 1'],
  ['BEGIN; UPDATE t SET n = 1 WHERE id = 1', 'SELECT n FROM t WHERE id = 1 FOR UPDATE'],
  ['BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1', 'SELECT * FROM t'],
  ['BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE t', 'SELECT n FROM t WHERE id = 1'],
  ['BEGIN ISOLATION LEVEL SERIALIZABLE; DELETE FROM t WHERE n < 0', 'DELETE FROM t WHERE n < 0'],
] as const)
  test(`F24: a REVOKE holds on a lagging node after ${begin}, for ${text}`, () => {
    const cluster = new SmallCluster()
    const root = clientOf(cluster, 'root', cluster.machines.indexOf(cluster.leader))
    root.query('CREATE ROLE app LOGIN')
    root.query(`CREATE ROLE staff; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0);
      GRANT CONNECT ON DATABASE kvorum TO app; GRANT ALL ON t TO staff; GRANT staff TO app`)
    const app = clientOf(cluster, 'app', cluster.machines.indexOf(cluster.follower))
    assert.doesNotMatch(app.query(begin), /^ERROR/)
    whileLagging(cluster, () => root.query('REVOKE staff FROM app'))
    assert.match(app.query(text), /^ERROR 42501/)
  })

for (const shards of [0, 2])
  test(`F27: channels and advisory locks follow CONNECT on a lagging node, with ${shards} shards`, () => {
    const cluster = new SmallCluster({ params: { shards } })
    const root = clientOf(cluster, 'root', cluster.machines.indexOf(cluster.leader))
    root.query('CREATE ROLE app LOGIN')
    root.query('LISTEN c; SELECT pg_advisory_lock(1)')
    const app = clientOf(cluster, 'app', cluster.machines.indexOf(cluster.follower))
    const outcomes = ['NOTIFY c', 'SELECT pg_try_advisory_lock(1)'].map((text) =>
      ['GRANT CONNECT ON DATABASE kvorum TO app', 'REVOKE CONNECT ON DATABASE kvorum FROM app'].map(
        (change) => {
          whileLagging(cluster, () => root.query(change))
          const answer = app.query(text)
          cluster.pass(500)
          return text === 'NOTIFY c' ? root.connection.takeNotification()?.channel : answer
        },
      ),
    )
    assert.deepEqual(outcomes, [
      ['c', undefined],
      ['f', 't'],
    ])
  })

const UNDER_POLICIES = [
  'SELECT n FROM t WHERE id = 1',
  'SELECT n FROM t',
  'EXECUTE q',
  'UPDATE t SET n = 7 WHERE id = 1 RETURNING n',
  'UPDATE t SET n = 7 WHERE n = 7 RETURNING n',
  'INSERT INTO t VALUES (1, 7) ON CONFLICT (id) DO UPDATE SET n = 7 RETURNING n',
]

for (const shards of [0, 2])
  test(`F28: a changed policy holds on every node and after a failover, with ${shards} shards`, () => {
    const cluster = new SmallCluster({ params: { shards } })
    const { leader, follower, machines } = cluster
    const root = clientOf(cluster, 'root', machines.indexOf(leader))
    const run = (text: string): void => assert.doesNotMatch(root.query(text), /^ERROR/, text)
    run('CREATE ROLE app LOGIN')
    run(`CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 7); CREATE POLICY p ON t USING (false);
      GRANT CONNECT ON DATABASE kvorum TO app; GRANT ALL ON t TO app`)
    const apps = machines.map((_, at) => clientOf(cluster, 'app', at))
    for (const app of apps) assert.equal(app.query('PREPARE q AS SELECT n FROM t'), 'PREPARE')
    const check = (app: ClusterSqlClient, text: string, seesRow: boolean): void =>
      assert.match(app.query(text), seesRow ? /^7$/ : /^$|^ERROR 42501/, `${app.machine.name}: ${text}`)
    for (const text of UNDER_POLICIES)
      for (const [change, seesRow] of [
        ['ALTER TABLE t ENABLE ROW LEVEL SECURITY', false],
        ['ALTER POLICY p ON t USING (true)', true],
        ['ALTER POLICY p ON t USING (id <> 1)', false],
        ['ALTER TABLE t DISABLE ROW LEVEL SECURITY', true],
      ] as const) {
        whileLagging(cluster, () => run(change))
        check(apps[machines.indexOf(follower)] as ClusterSqlClient, text, seesRow)
        for (const app of apps) check(app, text, seesRow)
      }
    whileLagging(cluster, () => run('ALTER TABLE t ENABLE ROW LEVEL SECURITY'))
    leader.crash()
    for (const app of apps.filter(({ machine }) => machine !== leader))
      for (const text of UNDER_POLICIES) check(app, text, false)
  })

test('F28: the write plan of a lagging node does not use the policies of a role that it has lost', () => {
  const cluster = new SmallCluster()
  const root = clientOf(cluster, 'root', cluster.machines.indexOf(cluster.leader))
  const run = (text: string): void => assert.doesNotMatch(root.query(text), /^ERROR/, text)
  run('CREATE ROLE app LOGIN')
  run(`CREATE ROLE staff; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 7);
    CREATE POLICY p ON t TO staff USING (n = 7); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
    GRANT CONNECT ON DATABASE kvorum TO app; GRANT ALL ON t TO app`)
  const app = clientOf(cluster, 'app', cluster.machines.indexOf(cluster.follower))
  const writes = ['UPDATE t SET n = 7 WHERE id = 1', 'INSERT INTO t VALUES (1, 7) ON CONFLICT DO NOTHING']
  for (const isInBlock of [false, true]) {
    const outcomes = writes.flatMap((text) =>
      ['GRANT staff TO app', 'REVOKE staff FROM app'].map((change) => {
        if (isInBlock) app.query('BEGIN')
        whileLagging(cluster, () => run(change))
        const answer = app.query(text).slice(0, 11)
        if (isInBlock) app.query('ROLLBACK')
        return answer
      }),
    )
    assert.deepEqual(outcomes, ['UPDATE 1', 'UPDATE 0', 'INSERT 0 0', 'ERROR 42501'])
  }
})

test('Q7: the checks of policies see the same now() as the defaults and assignments', () => {
  const cluster = new SmallCluster()
  const client = clientOf(cluster, 'root', cluster.machines.indexOf(cluster.follower))
  client.query(`CREATE ROLE app; CREATE TABLE t (id int PRIMARY KEY, at timestamptz DEFAULT now());
    CREATE POLICY p ON t USING (true) WITH CHECK (at = now()); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
    GRANT CONNECT ON DATABASE kvorum TO app; GRANT ALL ON t TO app`)
  assert.equal(client.query('SET ROLE app'), 'SET')
  const writes = ['INSERT INTO t (id) VALUES (1)', 'UPDATE t SET at = now() WHERE id = 1']
  const answers = writes.map((text) => {
    whileLagging(cluster, () => cluster.network.block(cluster.follower.name, cluster.leader.name))
    return client.query(text)
  })
  assert.deepEqual(answers, ['INSERT 0 1', 'UPDATE 1'])
})
