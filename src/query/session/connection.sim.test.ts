/** SQL connections in a cluster whose nodes lag, fail or are cut off. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import type { SqlConnection, StatementRun } from '../../api/sql-connection.ts'
import { must } from '../../lib/assert.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { connectionOptions, RecordedOutput } from '../../testing/postgres/local-session.ts'

class Client {
  readonly connection: SqlConnection
  /** Why the node has ended the connection; '' if it has not. */
  ending = ''
  readonly #cluster: SmallCluster
  readonly #machine: Machine

  constructor(cluster: SmallCluster, machine: Machine) {
    this.#cluster = cluster
    this.#machine = machine
    const terminate = (reason: string): void => {
      this.ending = reason
    }
    this.connection = cluster.ask(machine, (node, answer) =>
      node.sql.connect({ ...connectionOptions(node.openSession(), ROOT), terminate }, (opened) =>
        answer(must(opened, 'connection')),
      ),
    )
  }

  /** Returns the rows or the tag, or the severity and SQLSTATE of the error. */
  run(text: string): string {
    const output = new RecordedOutput(this.connection)
    const [error] = this.#cluster.ask<[ErrorReport | null]>(this.#machine, (_node, answer) => {
      output.end = (report) => answer([report])
      this.connection.query(text, output)
    })
    return error === null ? output.rows.join(';') || output.tags.join() : `${error.severity} ${error.code}`
  }
}

function setUp(): { cluster: SmallCluster; atLeader: Client; atFollower: Client } {
  const cluster = new SmallCluster()
  const atLeader = new Client(cluster, cluster.leader)
  atLeader.run('CREATE TABLE t (id int PRIMARY KEY)')
  return { cluster, atLeader, atFollower: new Client(cluster, cluster.follower) }
}

test('a lagging node answers with the schema that another node has just changed', () => {
  const { cluster, atLeader, atFollower } = setUp()
  const { leader, follower, network } = cluster
  const behind = (...changes: string[]): void => {
    cluster.pass(100)
    network.block(leader.name, follower.name)
    for (const change of changes) assert.doesNotMatch(atLeader.run(change), /^ERROR/)
    cluster.world.schedule(50, 'heal', () => network.heal())
  }
  atFollower.run('SET search_path = shop, public')
  behind('CREATE SCHEMA shop')
  assert.equal(atFollower.run('SELECT current_schema'), 'shop')
  behind('CREATE TABLE shop.t (id int PRIMARY KEY)', 'INSERT INTO shop.t VALUES (7)')
  assert.equal(atFollower.run('SELECT id FROM t WHERE id = 7'), '7')
  behind('ALTER TABLE shop.t ADD COLUMN n int')
  cluster.ask(follower, (_node, answer) =>
    atFollower.connection.confirmSchema(() =>
      atFollower.connection.prepare('', 'SELECT * FROM t', [], (error) => answer([error])),
    ),
  )
  assert.equal(atFollower.connection.statement('')?.columns?.length, 2)
  const define = (body: string): string => `CREATE OR REPLACE FUNCTION f() RETURNS int RETURN (${body})`
  behind(define('SELECT count(*) FROM t'))
  assert.equal(atFollower.run('SELECT f()'), '0')
  behind('INSERT INTO t VALUES (1)')
  assert.equal(atFollower.run('SELECT f()'), '1')
  behind(define('2'))
  assert.equal(atFollower.run('SELECT f()'), '2')
  behind(define('3'))
  assert.equal(atFollower.run("DO 'BEGIN ASSERT f() = 3; END'"), 'DO')
})

test('a client of a surviving node sees only a pause when the leader dies', () => {
  const { cluster, atFollower } = setUp()
  cluster.leader.crash()
  assert.equal(atFollower.run('INSERT INTO t VALUES (1)'), 'INSERT 0 1')
  assert.equal(atFollower.run('SELECT * FROM t'), '1')
})

test('P20: a write whose outcome is unknown ends the connection with 08007, whatever its timeout', () => {
  const { cluster, atLeader } = setUp()
  atLeader.run('SET statement_timeout = 50')
  cluster.network.isolate(cluster.leader.name)
  assert.equal(atLeader.run('INSERT INTO t VALUES (1)'), 'FATAL 08007')
})

test('statement_timeout also ends a read that waits for the cluster', () => {
  const { cluster, atLeader } = setUp()
  atLeader.run('SET statement_timeout = 50')
  cluster.network.isolate(cluster.leader.name)
  const beganMs = cluster.world.nowMs
  assert.equal(atLeader.run('SELECT * FROM t'), 'ERROR 57014')
  assert.ok(cluster.world.nowMs - beganMs < 100)
  assert.equal(atLeader.run('SET read_consistency = stale; SELECT count(*) FROM t'), '0')
})

test('P17: a query that waits for its client gives its snapshot to one that needs the room', (t) => {
  const { cluster, atLeader } = setUp()
  const { leader } = cluster
  const { store } = must(leader.node, 'node').storage
  atLeader.run('INSERT INTO t SELECT generate_series(1, 2000)')
  t.mock.getter(store, 'hasPinRoom', () => store.status().pins === 0)
  const { connection } = new Client(cluster, leader)
  const output = new RecordedOutput(connection)
  output.limit = 1
  const paused = cluster.ask<StatementRun>(leader, (_node, answer) =>
    answer(connection.query('TABLE t', output)),
  )
  cluster.until('the first row', () => output.isFull)
  assert.equal(atLeader.run('SELECT sum(id) FROM t'), '2001000')
  const code = cluster.ask(leader, (_node, answer) => {
    output.limit = 2
    output.end = (error) => answer(error?.code ?? '')
    paused.resume()
  })
  assert.equal(code, '72000')
})

test('F6: a query whose routine waits gives up its snapshot, and then starts again without its writes', (t) => {
  const { cluster, atLeader } = setUp()
  const { leader } = cluster
  const { store } = must(leader.node, 'node').storage
  atLeader.run(`INSERT INTO t VALUES (1); CREATE TABLE log (run serial); SELECT pg_advisory_lock(1);
    CREATE FUNCTION f() RETURNS bigint LANGUAGE sql AS
      'INSERT INTO log DEFAULT VALUES; SELECT pg_advisory_xact_lock(1); SELECT count(*) FROM t a, t b'`)
  t.mock.getter(store, 'hasPinRoom', () => store.status().pins === 0)
  const { connection } = new Client(cluster, leader)
  const output = new RecordedOutput(connection)
  cluster.ask(leader, (_node, answer) =>
    answer(connection.query('SELECT f(), (SELECT sum(id) FROM t)', output)),
  )
  cluster.pass(100)
  assert.equal(atLeader.run('SELECT pg_advisory_unlock(1) FROM t a, t b'), 't')
  cluster.until('the answer', () => output.tags.length > 0)
  assert.deepEqual([output.rows, atLeader.run('TABLE log'), store.status().pins], [[['1', '1']], '2', 0])
})

test('clock_timestamp() advances within a statement and within a transaction', () => {
  const { atFollower } = setUp()
  const isLater = "clock_timestamp() - now() >= '1 s'"
  assert.equal(atFollower.run(`SELECT pg_sleep(1)::text || (${isLater})::text`), 'true')
  assert.equal(atFollower.run(`SELECT pg_sleep(1); SELECT ${isLater}`), 't')
})

test('clock_timestamp() advances from write to write, also as a default', () => {
  const { atFollower } = setUp()
  atFollower.run('CREATE TABLE times (at timestamptz PRIMARY KEY DEFAULT clock_timestamp(), n int)')
  const writes = [
    'INSERT INTO times VALUES (clock_timestamp(), 1)',
    'INSERT INTO times (n) VALUES (2)',
    'INSERT INTO times (n) SELECT n + 1 FROM times JOIN generate_series(2, 2) n USING (n)',
    'UPDATE times SET at = clock_timestamp() WHERE n = 1',
  ]
  const seconds = "SELECT string_agg(floor(extract(epoch FROM at - now()))::text, ' ' ORDER BY n) FROM times"
  assert.equal(
    atFollower.run(`${writes.map((text) => `SELECT pg_sleep(1); ${text}`).join('; ')}; ${seconds}`),
    '4 2 3',
  )
  assert.equal(atFollower.run('SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef'), 'clock_timestamp()')
})

test('clock_timestamp() never repeats, whichever node or replica evaluates it', () => {
  const { atLeader, atFollower } = setUp()
  atLeader.run('CREATE TABLE times (at timestamptz PRIMARY KEY DEFAULT clock_timestamp(), n serial)')
  // So many rows take the clock further ahead than the time between two statements.
  const many = `INSERT INTO times VALUES ${Array(900).fill('(DEFAULT)')}`
  for (const client of [atFollower, atLeader, atFollower]) {
    assert.equal(client.run(many), 'INSERT 0 900')
    assert.equal(
      client
        .run(`BEGIN; ${Array(5).fill(many).join('; ')}`)
        .split(',')
        .at(-1),
      'INSERT 0 900',
    )
    assert.equal(client.run('COMMIT'), 'COMMIT')
  }
  const inOrder = 'SELECT count(*), array_agg(n ORDER BY at) = array_agg(n ORDER BY n) FROM times'
  assert.equal(atLeader.run(inOrder), '16200,t')
})

test('no read makes clock_timestamp() repeat in a write', () => {
  const { cluster, atLeader } = setUp()
  const reader = new Client(cluster, cluster.leader)
  atLeader.run('CREATE TABLE times (at timestamptz PRIMARY KEY DEFAULT clock_timestamp())')
  const many = `SELECT max(greatest(${Array(50).fill('clock_timestamp()')})) FROM generate_series(1, 30000)`
  atLeader.run(`CREATE FUNCTION many() RETURNS timestamptz STABLE LANGUAGE plpgsql
    AS $$ BEGIN RETURN (${many}); END $$`)
  const [rows, insert] = ['FROM generate_series(1, 9000)', 'INSERT INTO times SELECT clock_timestamp()']
  for (const read of [
    many,
    'SELECT many()',
    `EXPLAIN ANALYZE ${many}`,
    `COPY (${many}) TO STDOUT`,
    `BEGIN; DECLARE c CURSOR FOR ${many}; FETCH c; COMMIT`,
  ]) {
    assert.doesNotMatch(reader.run(read), /^ERROR/)
    assert.equal(atLeader.run(`${insert} ${rows} ON CONFLICT DO NOTHING`), 'INSERT 0 9000', read)
  }
  const copy = `CREATE TABLE copy AS SELECT clock_timestamp() AS at ${rows}`
  assert.equal(
    atLeader.run(`${many}; ${copy}; SELECT count(DISTINCT at) FROM copy`).split(';').at(-1),
    '9000',
  )
})

test('a default of statement_timestamp() is the time of its message', () => {
  const { atFollower, cluster } = setUp()
  atFollower.run(
    'CREATE TABLE times (at timestamptz DEFAULT statement_timestamp(), given timestamptz, began timestamptz)',
  )
  const insert = 'INSERT INTO times VALUES (DEFAULT, statement_timestamp(), now())'
  for (const messages of [[insert, insert, 'COMMIT'], [`${insert}; COMMIT`]])
    for (const text of ['BEGIN', 'SELECT 1', ...messages]) {
      atFollower.run(text)
      cluster.pass(10)
    }
  assert.equal(atFollower.run('SELECT count(DISTINCT at) FROM times WHERE at = given AND at > began'), '3')
})

test('NOW() is the same in all steps of a transaction', () => {
  const { atFollower } = setUp()
  const first = "SELECT set_config('app.began', now()::text, true), pg_sleep(1)"
  atFollower.run('CREATE TABLE times (at timestamptz PRIMARY KEY)')
  const last = "INSERT INTO times VALUES (now()) RETURNING at = current_setting('app.began')::timestamptz"
  assert.equal(atFollower.run(`${first}; ${last}`), 't')
})

test('statement_timestamp() is the time of each message', () => {
  const { atFollower, cluster } = setUp()
  const isLater = "SELECT statement_timestamp() - now() >= '1 s'"
  assert.equal(atFollower.run(`BEGIN; SELECT pg_sleep(1); ${isLater}`), 'f')
  cluster.pass(10)
  assert.equal(atFollower.run(isLater), 't')
})

test('P20: a commit whose outcome is unknown ends the connection', () => {
  const { cluster, atLeader } = setUp()
  atLeader.run('BEGIN; INSERT INTO t VALUES (1)')
  cluster.network.isolate(cluster.leader.name)
  assert.equal(atLeader.run('COMMIT'), 'FATAL 08007')
})

test('P19: a transaction with savepoints and a cursor survives a failover, and notifies all nodes in order', () => {
  const { cluster, atLeader, atFollower } = setUp()
  const { leader, follower } = cluster
  const third = must(
    cluster.machines.find((machine) => machine !== leader && machine !== follower),
    'third node',
  )
  const listener = new Client(cluster, third)
  listener.run('LISTEN news')
  atFollower.run("BEGIN; INSERT INTO t VALUES (1), (2); NOTIFY news, 'second'; DECLARE c CURSOR FOR TABLE t")
  atFollower.run('SAVEPOINT s; INSERT INTO t VALUES (3)')
  atLeader.run("NOTIFY news, 'first'")
  leader.crash()
  assert.equal(atFollower.run('ROLLBACK TO s; FETCH ALL c'), '1;2')
  assert.equal(atFollower.run('COMMIT'), 'COMMIT')
  assert.equal(listener.run('TABLE t'), '1;2')
  const payloads = [1, 2, 3].map(() => listener.connection.takeNotification()?.payload)
  assert.deepEqual(payloads, ['first', 'second', undefined])
})

test('pg_stat_statements adds up the calls of all nodes, and is reset on all', () => {
  const { atLeader, atFollower } = setUp()
  const calls = "SELECT calls FROM pg_stat_statements WHERE query LIKE 'INSERT%'"
  atLeader.run('INSERT INTO t VALUES (1)')
  atFollower.run('INSERT INTO t VALUES (2)')
  assert.deepEqual([atLeader.run(calls), atFollower.run(calls)], ['2', '2'])
  atFollower.run('SELECT pg_stat_statements_reset()')
  assert.equal(atFollower.run(calls), 'SELECT 0')
})
