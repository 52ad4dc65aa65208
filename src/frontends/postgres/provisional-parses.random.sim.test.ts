/**
 * A randomized test of P28. A follower that lacks an acknowledged schema change gets random messages in random pieces,
 * while the change and unrelated ones arrive. It must answer and store the same as a session of the leader that reads
 * at the level `leader`, whose Parse messages are never provisional.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Random, SeededRandom } from '../../lib/random.ts'
import { extendedTest, sized } from '../../testing/extended.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import {
  bind,
  COPY_DONE,
  close,
  copyData,
  describe,
  execute,
  FLUSH,
  parse,
  query,
  run,
  SYNC,
} from '../../testing/postgres/messages.ts'
import { SimWireClient } from '../../testing/postgres/sim-wire-client.ts'
import { pick as pickFrom, pickIfAny } from '../../testing/random-choice.ts'

const TABLES = `CREATE TABLE t (id serial PRIMARY KEY, v int); INSERT INTO t (v) VALUES (1), (2), (3);
  ALTER SEQUENCE t_id_seq RESTART 5000;
  CREATE TABLE log (id serial PRIMARY KEY, note text);
  CREATE FUNCTION loud(a text) RETURNS text LANGUAGE plpgsql
    AS 'BEGIN RAISE NOTICE ''called''; INSERT INTO log (note) VALUES (a); RETURN a; END';
  CREATE PROCEDURE commits(a text) LANGUAGE plpgsql AS 'BEGIN INSERT INTO log (note) VALUES (a); COMMIT; END'`

const CHANGES = [
  'ALTER TABLE t ALTER v TYPE text',
  'ALTER TABLE t ADD n int DEFAULT 5',
  'ALTER TABLE t RENAME v TO w',
  'CREATE TABLE other (id int)',
]

/** Each has at most one parameter. */
const WRITES = [
  'INSERT INTO t (v) VALUES ($1)',
  'INSERT INTO t (v) VALUES ($1) RETURNING v',
  'INSERT INTO log (note) VALUES ($1)',
  'UPDATE t SET v = $1 WHERE id = 1',
  'UPDATE t SET v = $1 WHERE id + 0 = 2 RETURNING *',
  'DELETE FROM t WHERE v = $1',
]
const OTHERS = [
  'SELECT v FROM t ORDER BY id',
  'SELECT * FROM t WHERE id = 1 AND v <> $1',
  'SELECT * FROM t WHERE id < 3 ORDER BY id FOR UPDATE',
  'SELECT loud($1)',
  'SELECT $1::text',
  'CALL commits($1)',
  'INSERT INTO scratch SELECT v::text FROM t WHERE v <> $1 RETURNING *',
  'INSERT INTO scratch VALUES ($1)',
  'INSERT INTO t VALUES (1, $1)',
  'SELECT 1 / (id - 2) FROM t ORDER BY id',
  'SELECT missing FROM t',
  'DECLARE c CURSOR FOR SELECT v FROM t WHERE v <> $1 ORDER BY id',
  'FETCH 1 FROM c',
  'EXECUTE s',
  'DEALLOCATE ALL',
  '',
]
const CONTROLS = [
  ...['BEGIN', 'BEGIN', 'BEGIN ISOLATION LEVEL REPEATABLE READ', 'BEGIN ISOLATION LEVEL SERIALIZABLE'],
  ...['COMMIT', 'COMMIT', 'ROLLBACK', 'SAVEPOINT p', 'ROLLBACK TO p'],
]
/** The last one makes a Bind that is decoded in time slices. */
const VALUES = ['007', '007', '007', '01', '08', '09', 'seven', `${'0'.repeat(20_000)}7`]
const STATEMENTS = ['', '', '', 's', 'u']
const PORTALS = ['', '', '', 'a', 'b']

/** Most messages are valid, because an error skips all others up to the next Sync. */
function drawMessages(random: Random): Buffer[] {
  const pick = <T>(items: readonly T[]): T => pickFrom(random, items)
  const texts = new Map<string, string>()
  const portals = new Set<string>()
  const known = (names: Iterable<string>): string => pickIfAny(random, [...names]) ?? ''
  const parseOne = (name: string): Buffer[] => {
    const before = name !== '' && texts.has(name) ? [close('S', name)] : []
    texts.set(name, pick(random.below(3) === 0 ? OTHERS : WRITES))
    return [...before, parse(name, texts.get(name) ?? '')]
  }
  const bindOne = (name: string, portal: string): Buffer[] => {
    const before = portal !== '' && portals.has(portal) ? [close('P', portal)] : []
    portals.add(portal)
    return [...before, bind(name, texts.get(name)?.includes('$1') ? [pick(VALUES)] : [], { portal })]
  }
  const single = (): Buffer[] =>
    pick<() => Buffer[]>([
      () => parseOne(pick(STATEMENTS)),
      () => bindOne(known(texts.keys()), pick(PORTALS)),
      () => bindOne(known(texts.keys()), pick(PORTALS)),
      () => [execute(known(portals), random.below(2))],
      () => [execute(known(portals))],
      () => [describe('S', known(texts.keys()))],
      () => [describe('P', known(portals))],
      () => [pick([FLUSH, close('S', 'u'), close('P', 'b')])],
    ])()
  const sometimes = (): Buffer[] => (random.below(8) === 0 ? single() : [])
  const statement = (name = pick(STATEMENTS), portal = pick(PORTALS)): Buffer[] => [
    ...[...parseOne(name), ...sometimes(), ...bindOne(name, portal), ...sometimes()],
    ...[describe('P', portal), execute(portal, random.below(4) === 0 ? 1 : 0)],
  ]
  const sync = (): Buffer[] => {
    portals.clear()
    return [SYNC]
  }
  const withOlderPortal = (): Buffer[] => [
    ...[...parseOne('u'), ...bindOne('u', ''), ...parseOne('s'), ...sometimes()],
    ...[...bindOne('s', 'a'), execute('a'), execute()],
  ]
  const unnamed = (text: string): Buffer => {
    texts.set('', text)
    return run(text)
  }
  const steps = [
    ...[statement, statement, statement, statement, statement, single, single, sync, withOlderPortal],
    () => [...parseOne('u'), ...bindOne('u', pick(PORTALS)), FLUSH],
    () => [unnamed(pick(CONTROLS))],
    () => [...sync(), query(pick(CONTROLS))],
    () => [pick([query('TABLE scratch'), unnamed('COPY log (note) FROM STDIN')]), copyData('x\n'), COPY_DONE],
  ]
  const messages = Array.from({ length: 1 + random.below(8) }, () => pick(steps)()).flat()
  const leftovers = [describe('P', 'a'), ...['', 's', 'u'].map((name) => describe('S', name))]
  return [...messages, SYNC, ...leftovers.flatMap((message) => [message, SYNC]), query('COMMIT')]
}

const END = "SELECT 'end'"

function shown(messages: readonly Buffer[]): string {
  const texts = messages.map((one) => one.toString('latin1', 0, 1) + one.toString('latin1', 5, 80))
  return texts.join(' | ').replace(/[^ -~]+/g, '.')
}

function compare(cluster: SmallCluster, seeds: number): void {
  const { leader, follower, world, network } = cluster
  const admin = new SimWireClient(cluster, leader)
  const noise = new SimWireClient(cluster, leader)
  noise.run('CREATE TABLE noise (id int)')
  const differences: string[] = []
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new SeededRandom(seed)
    const messages = drawMessages(random)
    const change = pickFrom(random, CHANGES)
    const [expected, actual] = [leader, follower].map((machine) => {
      const client = new SimWireClient(cluster, machine)
      admin.run(`CREATE SCHEMA own; SET search_path = own; ${TABLES}`)
      client.run('SET search_path = own; SELECT FROM t; CREATE TEMPORARY TABLE scratch (a text)')
      let input = Buffer.concat([...messages, query(END)])
      if (machine === leader) {
        client.run("SET read_consistency = 'leader'")
        admin.run(change)
      } else {
        network.block(leader.name, follower.name)
        admin.run(change)
        world.schedule(random.below(20), 'heal', () => network.heal())
        for (let count = random.below(6); count > 0; count--)
          world.schedule(random.below(60), 'noise', () =>
            noise.send(query(`COMMENT ON TABLE noise IS '${seed} ${count}'`)),
          )
        const step = pickFrom(random, [0, 1, 3])
        for (let at = 0; step > 0 && at < messages.length; at += step) {
          const piece = Buffer.concat(messages.slice(at, at + step))
          client.send(piece)
          input = input.subarray(piece.length)
          cluster.pass(0.1 + random.below(8))
        }
      }
      client.send(input)
      cluster.until(`the last answer of seed ${seed}`, () => client.received.endsWith('D(end) C(SELECT 1) Z'))
      const stored = ['SELECT * FROM t', 'SELECT note FROM log'].map((text) =>
        admin.run(`${text} ORDER BY id`),
      )
      const outcome = `${client.take()} ${client.run('TABLE scratch')} ${stored.join(' ')}`
      client.run('DISCARD ALL')
      admin.run('DROP SCHEMA own CASCADE')
      // A repeated statement may skip values of a sequence.
      return outcome.replace(/0{100,}/g, '0…').replace(/\b5\d{3},/g, 'id,')
    })
    if (actual !== expected)
      differences.push(`seed ${seed}: ${change}: ${shown(messages)}\n  ${actual}\n  ${expected}`)
  }
  assert.ok(differences.length === 0, `\n${differences.join('\n')}`)
}

test('P28: random messages get the same answers at a lagging follower as without provisional descriptions', () =>
  compare(new SmallCluster(), sized(15, 200)))

extendedTest('P28: so they do in a cluster with shards', () =>
  compare(new SmallCluster({ params: { shards: 2 } }), 30),
)
