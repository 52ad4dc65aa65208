/**
 * Tests of Q11 and R20: for everything that a client can keep, the heap grows by no more than the node has counted, and
 * the count falls again when the client leaves. Sizes and alphabets are seeded.
 */

import assert from 'node:assert/strict'
import { connect } from 'node:net'
import type { TestContext } from 'node:test'
import type { LiveSubscription } from '../api/live.ts'
import { MemoryCeiling } from '../api/memory-ceiling.ts'
import { WATCH_BYTES } from '../frontends/commands/transaction.ts'
import { SeededRandom } from '../lib/random.ts'
import type { QueryService } from '../query/query-service.ts'
import { PausedQueries } from '../query/runtime/paused-queries.ts'
import { QueryTask } from '../query/scans/query-task.ts'
import { RespTestClient } from './clients/resp-client.ts'
import { extendedTest as test } from './extended.ts'
import { eventually } from './frontends/frontend-fixture.ts'
import { liveBytes } from './garbage.ts'
import { LiveNode, until } from './live/live-node.ts'
import { LiveQueryMirror } from './live/mirror.ts'
import { patch } from './patch.ts'
import { bind, execute, parse, query, SYNC } from './postgres/messages.ts'
import { postgresFixtureFor } from './postgres/port-fixture.ts'
import { answerOf, type WireClient } from './postgres/wire-client.ts'
import { list } from './queries/expensive-queries.ts'
import { SqlNode } from './queries/sql-node.ts'
import { pick } from './random-choice.ts'

const SEED = Number(process.env.KEPT_MEMORY_SEED ?? 1)
/** Compiled code, bounded caches and the connections themselves. */
const SLACK_BYTES = 1_500_000

interface Draw {
  /** The number of the client. */
  readonly at: number
  readonly letter: string
  /** An expression whose value has about a million characters of its own. */
  readonly long: string
  readonly count: number
}

interface Keeper {
  readonly send: (draw: Draw) => string | Buffer[]
  /** Its last statement sleeps or waits for a lock. */
  readonly waits?: true
  readonly clients?: number
}

const SLEEP = 'pg_sleep(600)'
const PADDING = `/*${' '.repeat(900_000)}*/`
const rowsWhere = (condition: string, item = 'g'): string =>
  `SELECT ${item} FROM generate_series(1, 100000) g WHERE ${condition}`
const cursor = (text: string, name = 'c'): string =>
  `BEGIN; DECLARE ${name} CURSOR FOR ${text}; MOVE 1 IN ${name}`
const numbers = (count: number): string => `string_to_array('${list(count, String, ',')}', ',')`
const portal = (text: string, ...values: string[]): Buffer[] => [
  query('BEGIN'),
  Buffer.concat([parse('', text), bind('', values, { portal: 'p' }), execute('p', 1), SYNC]),
]
const each = (count: number, text: (at: number) => string): Buffer[] =>
  Array.from({ length: count }, (_, at) => query(text(at)))

const KEEPERS: Readonly<Record<string, Keeper>> = {
  'the constants of a cursor': { send: ({ long }) => cursor(rowsWhere(`g::text NOT IN (${long}, ${long})`)) },
  'the constants of a portal': { send: ({ long }) => portal(rowsWhere(`g::text NOT IN (${long}, ${long})`)) },
  'the constants of a running query': {
    send: ({ long }) => rowsWhere(`g::text <> ${long}`, SLEEP),
    waits: true,
  },
  'the constants of a point read': {
    send: ({ long }) => `SELECT ${SLEEP} FROM t WHERE id = 2 AND v <> ${long}`,
    waits: true,
  },
  'the constants of a query that waits for an advisory lock': {
    send: ({ long }) => `SELECT pg_advisory_lock(1) FROM t WHERE id = 2 AND v <> ${long}`,
    waits: true,
  },
  'the constants of a write that waits': {
    send: ({ long }) => `BEGIN; UPDATE t SET v = '' WHERE id = 1 AND v <> ${long}`,
    waits: true,
  },
  'the constants of a single write that waits': {
    send: ({ long }) => `UPDATE t SET v = '' WHERE id = 1 AND v <> ${long}`,
    waits: true,
  },
  'the set of an IN list': { send: ({ count }) => cursor(rowsWhere(`g IN (${list(count / 4, String)})`)) },
  'the set of an array': { send: ({ count }) => portal(rowsWhere(`g::text = ANY (${numbers(count)})`)) },
  'an array parameter': {
    send: ({ count }) => portal(rowsWhere('g = ANY ($1::numeric[])'), `{${list(count, String)}}`),
  },
  'a part of a constant': {
    send: ({ long }) =>
      cursor(rowsWhere(`g::text <> ALL ((string_to_array(repeat('y', 20) || ',' || ${long}, ','))[1:1])`)),
  },
  patterns: {
    send: ({ at }) =>
      cursor(
        `SELECT ${list(20, (n) => `v LIKE repeat('a_%', ${200 + n}) || ${at}, v ~ (repeat('a', ${n}) || ${at})`)} FROM (VALUES ('a'), ('b')) s (v)`,
      ),
  },
  'number templates': {
    send: () =>
      portal(`SELECT ${list(60, () => 'length(to_char(id, $1))')} FROM t WHERE id < 3`, '_'.repeat(1_000)),
  },
  'the fields of a cached plan': {
    send: ({ at, long }) =>
      `PREPARE p (text) AS SELECT date_part(left($1, 14 + id), now()) AS c${at} FROM t WHERE id = 1;
      EXECUTE p (lower('timezone_minute' || ${long}))`,
  },
  'the rows of point reads in cursors': {
    send: () => each(4, (n) => cursor('SELECT v FROM t WHERE id BETWEEN 2 AND 100', `c${n}`)),
  },
  'the last row of a query that looks for the next one': {
    send: ({ letter }) =>
      `BEGIN; DECLARE c CURSOR FOR SELECT upper(repeat('${letter}', 300000 + id)) FROM t WHERE id = 2
      UNION ALL SELECT v FROM t WHERE ${SLEEP} IS NULL; MOVE ALL IN c`,
    waits: true,
    clients: 20,
  },
  'small plans in cursors': {
    send: ({ at }) => each(8, (n) => cursor(`SELECT * FROM wide w${at}_${n}`, `c${n}`)),
  },
  'small portals': {
    send: () => [
      query('BEGIN'),
      Buffer.concat([
        parse('', 'SELECT id FROM t WHERE id IN (1, 101)'),
        ...Array.from({ length: 250 }, (_, n) => [
          bind('', [], { portal: `p${n}` }),
          execute(`p${n}`, 1),
        ]).flat(),
        SYNC,
      ]),
    ],
  },
  'the arguments of EXECUTE': {
    send: ({ long }) =>
      `PREPARE p (text) AS SELECT length($1); ${`EXECUTE p (${long});`.repeat(2)} SELECT ${SLEEP}`,
    waits: true,
  },
  'the message of PREPARE': {
    send: () => each(2, (n) => `PREPARE a_rather_long_name${n} AS SELECT 1 AS a_long_column; ${PADDING}`),
  },
  'the message of a cached tree': {
    send: ({ at }) =>
      each(2, (n) => `${cursor(`SELECT id AS a_long_column_${at}_${n} FROM t`)}; END; ${PADDING}`),
  },
  'prepared statements': {
    send: ({ letter }) => each(4, (n) => `PREPARE p${n} AS SELECT '${letter.repeat(200_000)}'`),
  },
  'the statements after a DO block': {
    send: ({ count }) => `DO $$ BEGIN PERFORM ${SLEEP}; END $$; SELECT 1 IN (${list(count, String)})`,
    waits: true,
  },
  'the program of a DO block': {
    send: ({ at }) =>
      `DO $$ DECLARE a int := ${at}; BEGIN PERFORM ${SLEEP}; ${'a:=a+1;'.repeat(2_000)} END $$`,
    waits: true,
  },
  'an element that is a part of a former value': {
    send: ({ long }) =>
      `DO $$ DECLARE a text := ${long}; b text[] := '{x}'; BEGIN b[2] := left(a, 20); a := ''; PERFORM ${SLEEP}; END $$`,
    waits: true,
  },
  'the variables of a DO block': {
    send: ({ long }) => `DO $$ DECLARE a text := ${long}; b text := lower(a); BEGIN PERFORM ${SLEEP}; END $$`,
    waits: true,
  },
  'variables outside Latin-1': {
    send: () => `DO $$ DECLARE a text := upper(repeat('я', 1000000)); BEGIN PERFORM ${SLEEP}; END $$`,
    waits: true,
  },
  'buffered results outside Latin-1': {
    send: ({ at }) =>
      portal(
        `UPDATE t SET v = v WHERE id BETWEEN ${2 + 10 * at} AND ${11 + 10 * at} RETURNING upper(repeat('я', 100000 + id))`,
      ),
  },
  'a part of a variable': {
    send: ({ long }) =>
      `DO $$ DECLARE a text := ${long}; b text := left(a, 20); BEGIN a := ''; PERFORM ${SLEEP}; END $$`,
    waits: true,
  },
  settings: { send: () => `SELECT length(set_config('a.b', repeat('€', 65000), false))`, clients: 40 },
  'temporary functions': {
    send: () =>
      `CREATE FUNCTION pg_temp.f(OUT n int) LANGUAGE plpgsql AS $$ BEGIN /*${'€'.repeat(250_000)}*/ END $$`,
    clients: 10,
  },
  'a write set with savepoints': {
    send: ({ at, long }) =>
      each(2, (n) => `BEGIN; INSERT INTO t VALUES (${1_000 + 2 * at + n}, ${long}); SAVEPOINT s`),
  },
  'a sort in a cursor': {
    send: ({ count }) => cursor(`SELECT g::text FROM generate_series(1, ${count}) g ORDER BY 1`),
  },
}

function assertCounted(t: TestContext, grownBytes: number, countedBytes: number): void {
  const text = `seed ${SEED}: the heap has grown by ${grownBytes} bytes, and ${countedBytes} are counted`
  t.diagnostic(text)
  assert.ok(grownBytes <= 1.25 * countedBytes + SLACK_BYTES, text)
}

async function ask(client: WireClient, message: Buffer): Promise<void> {
  client.socket.write(message)
  const answer = answerOf(await client.untilReady())
  assert.ok(!('error' in answer), JSON.stringify(answer))
}

test('Q11: counted memory covers what a PostgreSQL client keeps', async (t) => {
  const { root, executor, frontends } = await postgresFixtureFor(t)
  const counted = (): number =>
    (executor.sql as QueryService).countedBytes + frontends.frontend.gate.lines.bytes
  const owner = await root()
  for (const text of [
    `CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE wide (${list(300, (n) => `c${n} int`)})`,
    "INSERT INTO t SELECT g, repeat('v', 5000) FROM generate_series(2, 100) g",
    "INSERT INTO t VALUES (1, ''), (101, ''); INSERT INTO wide SELECT generate_series(1, 300)",
    'BEGIN; SELECT pg_advisory_lock(1); SELECT id FROM t WHERE id = 1 FOR UPDATE',
  ])
    await ask(owner, query(text))
  const idleBytes = counted()
  for (const [name, { send, waits = false, clients = 4 }] of Object.entries(KEEPERS)) {
    await t.test(name, async (t) => {
      const random = new SeededRandom(SEED).fork(name)
      const letter = pick(random, ['x', '€'])
      const sleepers = new Set<object>()
      t.after(
        patch(
          PausedQueries.prototype,
          'add',
          (add) =>
            function (this: PausedQueries, paused, principal) {
              if (waits && paused instanceof QueryTask) sleepers.add(paused)
              add.call(this, paused, principal)
            },
        ),
      )
      const connections = await Promise.all(Array.from({ length: clients + 1 }, root))
      const keep = async (at: number): Promise<void> => {
        const client = connections[at] as WireClient
        const long = `upper(repeat('${letter}', ${900_000 + random.below(200_000)}))`
        const sent = send({ at, letter, long, count: 4 * (4_000 + random.below(1_000)) })
        for (const message of typeof sent === 'string' ? [query(sent)] : sent)
          if (waits) client.socket.write(message)
          else await ask(client, message)
        if (waits) await eventually(() => sleepers.size + executor.engine.locks.stats.waiters > at)
      }
      // The first client warms up the code and the caches.
      await keep(0)
      const [heapBefore, countedBefore] = [liveBytes(), counted()]
      for (let at = 1; at <= clients; at++) await keep(at)
      assertCounted(t, liveBytes() - heapBefore, counted() - countedBefore)
      for (const { socket } of connections) socket.resetAndDestroy()
      await eventually(() => counted() === idleBytes && executor.engine.locks.stats.waiters === 0)
    })
  }
})

test('R20: the plan cache is bounded although plans keep the parameters with which they were made', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const before = liveBytes()
  for (let at = 0; at < 30; at++)
    await node.rows(
      `SELECT $1 IS NULL AS c${at} FROM t, LATERAL (SELECT id LIMIT 1) s`,
      Buffer.alloc(2_000_000, 'x').toString(),
    )
  assert.ok(liveBytes() - before < 32 * 1024 * 1024)
})

test('R20: the joint limit covers many small live queries', async (t) => {
  const memoryCeiling = new MemoryCeiling(0, () => false)
  const node = new LiveNode({ memoryCeiling })
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const before = liveBytes()
  const subscriptions: LiveSubscription[] = []
  for (let id = 0; id < 3_000; id++) {
    const mirror = new LiveQueryMirror()
    subscriptions.push(node.subscribe(`SELECT id FROM t WHERE id = ${id}`, mirror))
    await until(() => mirror.isComplete)
  }
  assertCounted(t, liveBytes() - before, memoryCeiling.used)
  for (const subscription of subscriptions) subscription.close()
  await eventually(() => memoryCeiling.used === 0)
})

test('R20: counted memory covers the plans and constants of live queries', async (t) => {
  const random = new SeededRandom(SEED)
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, v TEXT)')
  const { memory } = node.executor.live
  for (const condition of [
    () => `v <> UPPER(REPEAT('€', ${50_000 + random.below(10_000)}))`,
    () => `id IN (${list(500 + random.below(100), () => 'id+1')})`,
  ]) {
    const [heapBefore, countedBefore] = [liveBytes(), memory.bytes]
    for (let count = 0; count < 20; count++)
      assert.equal((await node.subscribed(`SELECT id FROM t WHERE ${condition()}`)).error, null)
    assertCounted(t, liveBytes() - heapBefore, memory.bytes - countedBefore)
  }
})

test('R20: counted memory covers the watched keys and queued commands of a Redis client', async (t) => {
  const random = new SeededRandom(SEED)
  const { frontends } = await postgresFixtureFor(t)
  const { queued } = frontends.frontend.gate
  const client = await RespTestClient.connect(frontends.redisPort)
  t.after(() => client.close())
  const before = liveBytes()
  for (let at = 0; at < 50; at++) await client.command('WATCH', `${at}`.padEnd(50_000 + random.below(10_000)))
  await client.command('MULTI')
  for (let at = 0; at < 50; at++)
    await client.command('RPUSH', 'list', ...Array(1_000).fill('x'.repeat(random.below(50))))
  assertCounted(t, liveBytes() - before, queued.used)
  client.close()
  await eventually(() => queued.used === 0)
})

test('R20: counted memory covers many short watched keys', async (t) => {
  const { frontends } = await postgresFixtureFor(t)
  const { queued } = frontends.frontend.gate
  const clients = await Promise.all(
    Array.from({ length: 30 }, () => RespTestClient.connect(frontends.redisPort)),
  )
  t.after(() => clients.map((client) => client.close()))
  const before = liveBytes()
  for (const client of clients) await client.command('WATCH', ...list(1_000, String, ',').split(','))
  assertCounted(t, liveBytes() - before, queued.used)
  for (const client of clients) await client.command('UNWATCH')
  assert.equal(queued.used, 0)
})

test('R20: with --memory, only the joint limit counts the objects of watched keys', async (t) => {
  const memoryCeiling = new MemoryCeiling(0, () => false)
  const { frontends } = await postgresFixtureFor(t, { memoryCeiling })
  const client = await RespTestClient.connect(frontends.redisPort)
  t.after(() => client.close())
  await client.command('WATCH', 'a', 'bc', '')
  assert.deepEqual([frontends.frontend.gate.queued.used, memoryCeiling.used], [6, 6 + 3 * WATCH_BYTES])
  await client.command('UNWATCH')
  assert.equal(memoryCeiling.used, 0)
})

test('R20: the joint limit covers many short subscriptions', async (t) => {
  const memoryCeiling = new MemoryCeiling(0, () => false)
  const { frontends } = await postgresFixtureFor(t, { memoryCeiling })
  const { subscriptions } = frontends.frontend.pushes.pubsub
  const socket = connect(frontends.redisPort, '127.0.0.1').resume()
  t.after(() => socket.destroy())
  const before = liveBytes()
  for (let at = 0; at < 30; at++) socket.write(`SUBSCRIBE ${list(1_000, (i) => `${at}:${i}`, ' ')}\r\n`)
  await eventually(() => subscriptions.totalOf('channel') === 30_000)
  assertCounted(t, liveBytes() - before, memoryCeiling.used)
  socket.write('UNSUBSCRIBE 0:0\r\n')
  await eventually(() => subscriptions.totalOf('channel') < 30_000)
  socket.destroy()
  await eventually(() => memoryCeiling.used === 0)
})
