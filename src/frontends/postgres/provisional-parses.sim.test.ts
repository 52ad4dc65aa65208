/**
 * Tests of P28. A node that lacks an acknowledged schema change must send the same messages, and store the same rows,
 * as a node that has it. Each case runs on two schemas, one for each node.
 */
import assert from 'node:assert/strict'
import { describe as suite, test } from 'node:test'
import { sized } from '../../testing/extended.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import {
  bind,
  close,
  describe,
  execute,
  FLUSH,
  parse,
  query,
  run,
  SYNC,
} from '../../testing/postgres/messages.ts'
import { SimWireClient } from '../../testing/postgres/sim-wire-client.ts'

const TABLES = `CREATE TYPE mood AS ENUM ('sad', 'ok');
  CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1);
  CREATE TABLE log (id serial PRIMARY KEY, note text); CREATE TABLE fired (LIKE t INCLUDING ALL);
  INSERT INTO fired VALUES (1, 1); CREATE VIEW w AS SELECT id, v FROM t;
  CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO log (note) VALUES (NEW.v); RETURN NEW; END';
  CREATE TRIGGER keep AFTER INSERT OR UPDATE ON fired FOR EACH ROW EXECUTE FUNCTION keep();
  CREATE FUNCTION f(int) RETURNS int RETURN $1 + 1;
  CREATE PROCEDURE p(a int) LANGUAGE sql AS 'INSERT INTO t VALUES (a, a)';
  GRANT USAGE ON SCHEMA @, @_first TO worker; GRANT ALL ON ALL TABLES IN SCHEMA @ TO worker`

type Case = readonly [change: string, text: string, ...values: string[]]

const TO_TEXT = 'DROP VIEW w; ALTER TABLE t ALTER v TYPE text'
const shadow = (table: string): string =>
  `CREATE TABLE @_first.${table} (id int PRIMARY KEY, v text); INSERT INTO @_first.${table} VALUES (1, 'first')`
const WRITES = [
  ['INSERT INTO t VALUES (2, $1) RETURNING v', '007'],
  ['INSERT INTO t VALUES (2, $1)', 'seven'],
  ['INSERT INTO t SELECT id + 1, $1 FROM t', '007'],
  ['UPDATE t SET v = $1 WHERE id = 1', '007'],
  ['UPDATE t SET v = $1 WHERE id + 0 = 1 RETURNING *', '007'],
  ['DELETE FROM t WHERE v = $1', '01'],
  ['MERGE INTO t USING (SELECT 1 AS id) s ON t.id = s.id WHEN MATCHED THEN UPDATE SET v = $1', '007'],
  ['WITH u AS (UPDATE t SET v = $1 RETURNING v) SELECT * FROM u', '007'],
] as const
const READS = [
  ['SELECT * FROM t WHERE id = $1', '1'],
  ['SELECT * FROM t WHERE v = $1', '01'],
  ['SELECT * FROM t FOR UPDATE'],
  ['EXPLAIN (COSTS OFF) SELECT * FROM t WHERE v = $1', 'x'],
  ['DECLARE c CURSOR WITH HOLD FOR SELECT * FROM t WHERE v = $1', 'x'],
] as const

const CASES: readonly Case[] = [
  ...[TO_TEXT, shadow('t'), 'DROP TABLE t CASCADE'].flatMap((change) =>
    [...WRITES, ...READS].map((statement): Case => [change, ...statement] as unknown as Case),
  ),
  ['ALTER TABLE t ADD n int', 'SELECT * FROM t'],
  ['CREATE TABLE fresh (a text)', 'INSERT INTO fresh VALUES ($1) RETURNING *', 'x'],
  [shadow('fired'), 'INSERT INTO fired VALUES (2, $1)', '007'],
  [shadow('fired'), 'UPDATE fired SET v = $1 WHERE id = 1', '007'],
  ['CREATE OR REPLACE VIEW w AS SELECT id, v, 3 AS n FROM t', 'SELECT * FROM w'],
  ["ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", 'SELECT $1::mood', 'sad'],
  ["ALTER TYPE mood ADD VALUE 'glad'", 'SELECT $1::mood', 'glad'],
  ["ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", 'INSERT INTO log (note) VALUES ($1::mood)', 'sad'],
  ['CREATE FUNCTION f(text) RETURNS text RETURN $1', 'SELECT f($1)', '007'],
  ['CREATE FUNCTION f(text) RETURNS text RETURN $1', 'INSERT INTO log (note) VALUES (f($1))', '007'],
  ['CREATE FUNCTION abs(text) RETURNS text RETURN $1', 'INSERT INTO log (note) VALUES (abs($1))', '-7'],
  [
    "DROP PROCEDURE p; CREATE PROCEDURE p(a text) LANGUAGE sql AS 'INSERT INTO log (note) VALUES (a)'",
    'CALL p($1)',
    '07',
  ],
  [TO_TEXT, 'CREATE TABLE @.made AS SELECT * FROM t WHERE v = $1', '01'],
  ['REVOKE ALL ON t FROM worker', 'SELECT * FROM t WHERE id = $1', '1'],
  ['REVOKE ALL ON t FROM worker', 'INSERT INTO t VALUES (2, $1) RETURNING v', '2'],
]

const note = (text: string): Buffer => run('INSERT INTO log (note) VALUES ($1)', text)
const unnamed = (text: string, values: readonly string[]): Buffer[] => [
  ...[parse('', text), bind('', values)],
  ...[describe('P'), execute()],
]

/** The ways in which drivers send a statement. */
const SHAPES: Readonly<Record<string, (text: string, values: readonly string[]) => Buffer[]>> = {
  alone: (text, values) => [...unnamed(text, values), SYNC],
  'in a transaction': (text, values) => [query('BEGIN'), ...unnamed(text, values), SYNC, query('COMMIT')],
  'in a pipelined transaction': (text, values) => [
    ...[run('BEGIN'), note('before'), ...unnamed(text, values), note('after'), run('COMMIT'), SYNC],
    query('ROLLBACK'),
  ],
  'named and executed twice': (text, values) => [
    ...[parse('s', text), describe('S', 's'), bind('s', values, { portal: 'a' }), execute('a')],
    ...[bind('s', values), execute(), SYNC, describe('S', 's'), close('S', 's'), SYNC],
  ],
  'with a Flush': (text, values) => [...unnamed(text, values), FLUSH, note('after'), SYNC],
  'in a Query message': (text, [value]) => [query(text.replace('$1', `'${value}'`))],
  'without an Execute': (text) => [note('before'), parse('', text), describe('S'), SYNC],
}

const GATE_SHAPES = ['alone', 'in a Query message', 'in a pipelined transaction', 'without an Execute']

/** Runs `change` through another node, and returns while `lagging` lacks it. */
type Lag = (cluster: SmallCluster, lagging: Machine, change: () => void) => void

const cutOff: Lag = (cluster, { name }, change) => {
  cluster.network.block(cluster.leader.name, name)
  change()
  cluster.world.schedule(30, 'heal', () => cluster.network.heal())
}

/** R22: the follower knows of a commit first, and the leader only when the slow link has carried its answer. */
const answeredEarly: Lag = (_cluster, _lagging, change) => change()

function compare(cluster: SmallCluster, [lagging, current]: Machine[], lag: Lag, shape: string): void {
  const [late, reference] = [lagging, current].map(
    (machine) => new SimWireClient(cluster, machine as Machine),
  )
  const admin = new SimWireClient(cluster, current as Machine)
  const schemaOf = (machine?: Machine) => machine?.node?.groups.get(0)?.state.tables.definitions.epoch
  admin.run('CREATE ROLE worker; GRANT CONNECT ON DATABASE kvorum TO worker')
  const differences: string[] = []
  for (const [index, [change, text, ...values]] of CASES.entries()) {
    const [expected, actual] = [reference, late].map((given) => {
      const client = given as SimWireClient
      const schema = `${client === late ? 'late' : 'current'}${index}`
      const own = (sql: string): string => sql.replaceAll('@', schema)
      admin.run(own(`CREATE SCHEMA @; CREATE SCHEMA @_first; SET search_path = @; ${TABLES}`))
      client.run(own(`SET search_path = @_first, @; ${change.startsWith('REVOKE') ? 'SET ROLE worker' : ''}`))
      client.run('SELECT FROM t')
      if (client === reference) admin.run(own(change))
      else {
        lag(cluster, lagging as Machine, () => admin.run(own(change)))
        assert.notEqual(schemaOf(lagging), schemaOf(current), `the node lags behind ${change}`)
      }
      const answer = client.exchange(...(SHAPES[shape]?.(own(text), values) ?? []))
      client.run('RESET ROLE; CLOSE ALL')
      const stored = ['@.t', '@_first.t', '@.fired', '@_first.fired', '@.made'].map((table) =>
        admin.exchange(query(own(`TABLE ${table}`))),
      )
      const notes = admin.run('SELECT note FROM log ORDER BY id')
      // The types of the two schemas have different OIDs.
      return `${answer} | ${stored.join(' ')} ${notes}`
        .replaceAll(schema, '@')
        .replace(/(?<=:|t\()\d{5,}/g, 'oid')
    })
    if (actual !== expected) differences.push(`${change}; ${text}\n  ${actual}\n  ${expected}`)
    for (const prefix of ['late', 'current'])
      admin.run(`DROP SCHEMA ${prefix}${index}, ${prefix}${index}_first CASCADE`)
  }
  assert.ok(differences.length === 0, `\n${differences.join('\n')}`)
}

suite('P28: a lagging follower answers as if it had every acknowledged schema change', () => {
  for (const shape of sized(GATE_SHAPES, Object.keys(SHAPES)))
    test(`a statement ${shape}`, () => {
      const cluster = new SmallCluster()
      compare(cluster, [cluster.follower, cluster.leader], cutOff, shape)
    })
})

suite('P28: so does a leader that has not heard of the commit yet', () => {
  for (const shape of sized(['alone'], ['alone', 'without an Execute']))
    test(`a statement ${shape}`, () => {
      const cluster = new SmallCluster({ link: { latencyMs: 5, jitterMs: 0 }, params: { syncMs: 0.1 } })
      compare(cluster, [cluster.leader, cluster.follower], answeredEarly, shape)
    })
})

for (const [kind, text] of [
  ['query', 'SELECT * FROM t WHERE id = $1'],
  ['write', 'INSERT INTO t VALUES ($1) RETURNING *'],
] as const) {
  test(`P28: a node without a majority sends nothing about a ${kind} but the error, and keeps no statement`, () => {
    const cluster = new SmallCluster()
    const client = new SimWireClient(cluster, cluster.follower)
    client.run('CREATE TABLE t (id int PRIMARY KEY)')
    cluster.network.isolate(cluster.follower.name)
    cluster.pass(3_000)
    const messages = [parse('s', text), describe('S', 's'), bind('s', ['1']), execute(), SYNC]
    assert.equal(client.exchange(...messages), 'E(57P03) Z')
    assert.equal(client.exchange(parse('s', text), describe('S', 's'), SYNC), 'E(57P03) Z')
    cluster.network.heal()
    cluster.pass(3_000)
    assert.match(client.exchange(...messages), /^1 t\(23\) T\(id:23\) 2 .*C\(/)
  })
}

test('P28: messages that arrive byte by byte are repeated as well', () => {
  const cluster = new SmallCluster()
  const admin = new SimWireClient(cluster, cluster.leader)
  const client = new SimWireClient(cluster, cluster.follower)
  client.run('CREATE TABLE t (id int PRIMARY KEY, v int)')
  cutOff(cluster, cluster.follower, () => admin.run('ALTER TABLE t ALTER v TYPE text'))
  for (const byte of Buffer.concat(unnamed('INSERT INTO t VALUES (1, $1) RETURNING v', ['007']))) {
    client.send(Buffer.of(byte))
    cluster.pass(0.01)
  }
  cluster.pass(5)
  assert.equal(client.received, '')
  assert.equal(client.exchange(SYNC), '1 2 T(v:25) D(007) C(INSERT 0 1) Z')
})

/** A client of a follower that lacks `change` for the next 30 ms. */
function behind(tables: string, change: string): { cluster: SmallCluster; client: SimWireClient } {
  const cluster = new SmallCluster()
  const admin = new SimWireClient(cluster, cluster.leader)
  const client = new SimWireClient(cluster, cluster.follower)
  client.run(tables)
  cutOff(cluster, cluster.follower, () => admin.run(change))
  return { cluster, client }
}

test('P28: a change that arrives between Parse and Bind does not confirm the types of the parameters', () => {
  const { cluster, client } = behind('CREATE TABLE t (v int)', 'ALTER TABLE t ALTER v TYPE text')
  client.send(parse('', 'INSERT INTO t VALUES ($1)'))
  cluster.pass(500)
  assert.equal(client.exchange(bind('', ['007']), execute(), SYNC), '1 2 C(INSERT 0 1) Z')
  assert.equal(client.run('TABLE t'), 'T(v:25) D(007) C(SELECT 1) Z')
})

for (const [message, use, answer] of [
  ['Execute', [bind('s', [], { portal: 'a' }), execute('a'), execute()], '2 C(INSERT 0 1) C(INSERT 0 1)'],
  ['Describe', [describe('P'), bind('s'), execute()], 'n 2 C(INSERT 0 1)'],
] as const)
  test(`P28: the ${message} of an older portal survives the repetition of a Parse`, () => {
    const insert = 'INSERT INTO t VALUES (1)'
    const { client } = behind(`CREATE TABLE t (v int); PREPARE older AS ${insert}`, 'ALTER TABLE t ADD n int')
    assert.equal(client.exchange(bind('older'), parse('s', insert), ...use, SYNC), `2 1 ${answer} Z`)
  })

test('P28: a function is confirmed without any table', () => {
  const { client } = behind('SELECT', 'CREATE FUNCTION abs(text) RETURNS text RETURN $1')
  assert.equal(client.exchange(run("SELECT abs('-7')"), SYNC), '1 2 D(-7) C(SELECT 1) Z')
})

test('P28: the plan of a write is confirmed', () => {
  const { client } = behind('CREATE TABLE t (v int)', 'DROP TABLE t')
  assert.equal(client.exchange(run('EXPLAIN UPDATE t SET v = 1'), SYNC), 'E(42P01) Z')
})

test('P28: a procedure that is called again may still commit', () => {
  const procedure = "CREATE PROCEDURE p() LANGUAGE plpgsql AS 'BEGIN COMMIT; END'"
  const { client } = behind(procedure, 'CREATE TABLE t (v int)')
  assert.equal(client.exchange(run('CALL p()'), FLUSH, SYNC), '1 2 C(CALL) Z')
})

test('P28: a parameter of a declared type is confirmed without any table', () => {
  const { client } = behind(
    "CREATE TYPE mood AS ENUM ('sad')",
    "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'",
  )
  const oid = Number(
    /D\((\d+)/.exec(client.run("SET read_consistency = 'stale'; SELECT 'mood'::regtype::oid"))?.[1],
  )
  client.run('RESET read_consistency')
  assert.equal(
    client.exchange(parse('', 'SELECT $1', [oid]), bind('', ['sad']), execute(), SYNC),
    '1 E(22P02) Z',
  )
})
