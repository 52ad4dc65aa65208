/** Tests of R20: an account that has filled a pool of the node does not keep another account from using it. */

import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { ROOT } from '../api/execute.ts'
import { MemoryCeiling } from '../api/memory-ceiling.ts'
import type { ConnectedClient } from '../frontends/connection/client.ts'
import { Clients } from '../frontends/connection/clients.ts'
import { SILENT_CHECKS } from '../frontends/gate/arriving-commands.ts'
import { MemoryClaim } from '../frontends/http/responses/response-share.ts'
import type { FrontendConfig } from '../frontends/settings/config.ts'
import { must } from '../lib/assert.ts'
import { limits } from '../protocol/limits.ts'
import type { QueryService } from '../query/query-service.ts'
import { PausedQueries } from '../query/runtime/paused-queries.ts'
import { QueryTask } from '../query/scans/query-task.ts'
import { LongPolls } from '../topics/long-polls.ts'
import { RespTestClient } from './clients/resp-client.ts'
import { FakeExecutor } from './frontends/fake-executor.ts'
import { eventually } from './frontends/frontend-fixture.ts'
import { ManualClock } from './frontends/manual-clock.ts'
import { realClock } from './frontends/real-clock.ts'
import { liveBytes } from './garbage.ts'
import { LiveNode } from './live/live-node.ts'
import { patch } from './patch.ts'
import { bind, exchange, parse, query, SYNC } from './postgres/messages.ts'
import { postgresFixtureFor } from './postgres/port-fixture.ts'
import { scramLogin } from './postgres/scram-client.ts'
import { answerText, type WireClient } from './postgres/wire-client.ts'
import { TestAccount } from './queries/accounts.ts'

const MB = 1_000_000
const PASSWORD = 'tea for two'

function lower(t: TestContext, lowered: Partial<Record<keyof typeof limits, number>>): void {
  const before = { ...limits }
  Object.assign(limits, lowered)
  t.after(() => Object.assign(limits, before))
}

async function setUp(t: TestContext, config: Partial<FrontendConfig> = {}) {
  const executor = new FakeExecutor({ clock: realClock, memoryCeiling: config.memoryCeiling })
  const fixture = await postgresFixtureFor(t, config, executor)
  await fixture.sql(`CREATE USER ann WITH PASSWORD '${PASSWORD}'`)
  const ann = async (): Promise<WireClient> => {
    const client = fixture.raw()
    // The fake executor hashes passwords with one iteration.
    await scramLogin(client, 'ann', PASSWORD, 1)
    return client
  }
  const redis = async (user?: string): Promise<RespTestClient> => {
    const client = await RespTestClient.connect(fixture.frontends.redisPort)
    t.after(() => client.close())
    if (user !== undefined) await client.command('AUTH', user, PASSWORD)
    return client
  }
  await (await redis()).command('ACL', 'SETUSER', 'app', 'on', `>${PASSWORD}`, '~*', '&*', '+@all')
  /** Opens a connection that sends `text` and reads nothing. */
  const send = (port: 'redisPort' | 'httpPort', text: string): Socket => {
    const socket = connect(must(fixture.frontends[port], 'port'), '127.0.0.1').on('error', () => {})
    t.after(() => socket.destroy())
    socket.write(text)
    return socket
  }
  return { ...fixture, ann, redis, send }
}

const basic = (user: string): string => `Basic ${btoa(`${user}:${PASSWORD}`)}`
const AS_APP = `HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${basic('app')}`
const ask = async (client: WireClient, text: string): Promise<string> => answerText(await client.query(text))
const cursorOf = (bytes: number, name = 'c'): string =>
  `BEGIN; DECLARE ${name} CURSOR FOR SELECT g FROM generate_series(1, 9999) g
  WHERE g::text <> upper(repeat('€', ${bytes / 2})); FETCH ${name}`

test('R20: root can aggregate while the DO blocks of a user fill the memory of queries', async (t) => {
  lower(t, { queriesBytes: 10 * MB })
  const { ann, root } = await setUp(t)
  const paused = t.mock.method(PausedQueries.prototype, 'add')
  // The block is not ended for the sort, so root depends on its share alone.
  t.mock.method(QueryTask.prototype, 'pausedMs', () => 0)
  const copies = Array.from({ length: 45 }, (_, at) => `v${at} text := repeat('x', 200000);`).join('')
  const sleeper = await ann()
  sleeper.socket.write(query(`DO $$ DECLARE ${copies} BEGIN PERFORM pg_sleep(600); END $$`))
  await eventually(() => paused.mock.callCount() > 0)
  // The state of one group cannot spill.
  const count = `SELECT count(DISTINCT repeat('x', 400) || g) FROM generate_series(1, 2000) g`
  assert.equal(await ask(await root(), count), '2000')
  assert.equal(await ask(await ann(), count), 'ERROR 53200')
  sleeper.socket.resetAndDestroy()
})

test('R20: the cursors of a user are ended and freed for that user, and not a larger one of root', async (t) => {
  lower(t, { queriesBytes: 10 * MB })
  t.after(patch(QueryTask.prototype, 'pausedMs', () => () => Number.POSITIVE_INFINITY))
  const fixture = await setUp(t)
  const [ann, root] = [await fixture.ann(), await fixture.root()]
  assert.equal(await ask(root, cursorOf(3 * MB)), '1')
  const before = liveBytes()
  for (let at = 0; at < 15; at++)
    assert.equal(await ask(ann, cursorOf((at === 0 ? 2.5 : 2) * MB, `c${at}`)), '1')
  assert.ok(liveBytes() - before < 15 * MB)
  assert.equal(await ask(root, 'FETCH c'), '2')
  assert.equal(await ask(ann, 'FETCH c0'), 'ERROR 72000')
})

test('R20: prepared statements and portals have shares', async (t) => {
  lower(t, { sqlAllPreparedBytes: 2 * MB, textUnfinishedBytes: 2 * MB })
  const fixture = await setUp(t)
  const long = 'x'.repeat(100_000)
  for (const keep of [
    (name: string) => [parse(name, `SELECT '${long}'`), SYNC],
    (portal: string) => [parse('', 'SELECT $1::text'), bind('', [long], { portal }), SYNC],
  ]) {
    const [ann, root] = [await fixture.ann(), await fixture.root()]
    await ask(ann, 'BEGIN')
    let count = 0
    while (!(await exchange(ann, ...keep(`p${count}`))).includes('53200')) assert.ok(++count < 30)
    assert.ok(count >= 6)
    assert.doesNotMatch(await exchange(root, ...keep('p')), /53200/)
  }
})

test('R20: sleeping statements that fill the in-flight limit pause only their own account', async (t) => {
  const { ann, root, sql, http, frontends } = await setUp(t, { clientBytes: 16 * MB })
  const { inFlight } = frontends.frontend.gate
  const waiting = await ann()
  const sleeper = await ann()
  sleeper.socket.write(query(`DO $$ BEGIN PERFORM pg_sleep(600); END $$ --${' '.repeat(inFlight.bytesMax)}`))
  await eventually(() => inFlight.bytes >= inFlight.bytesMax)
  const headers = { authorization: basic('ann') }
  let answers = 0
  const own = [
    waiting.query('SELECT 1'),
    http('/v1/api/sql', { method: 'POST', headers, body: { sql: 'SELECT 1' } }),
  ].map((answer) => answer.then(() => answers++))
  assert.equal(await ask(await root(), 'SELECT 1'), '1')
  await sql('SELECT 1')
  assert.equal(answers, 0)
  sleeper.socket.resetAndDestroy()
  await Promise.all(own)
})

test('R20: subscriptions and blocked clients have shares', async (t) => {
  lower(t, { subscriptionBytes: 10_000, waitingBytes: 100_000 })
  const { redis, executor } = await setUp(t)
  const root = await redis()
  const app = await redis('app')
  const blocked = (await redis('app')).text('BLPOP', 'a'.repeat(49_000), 'b'.repeat(48_000), '0')
  await eventually(() => executor.waiting.count === 1)
  assert.match(await app.text('BLPOP', 'c'.repeat(5_000), '0.001'), /memory limit/)
  assert.equal(await root.text('BLPOP', 'c'.repeat(5_000), '0.001'), '*-1\r\n')
  await root.command('RPUSH', 'a'.repeat(49_000), 'x')
  await blocked
  await app.command('SUBSCRIBE', 'a'.repeat(9_900))
  assert.match(await app.text('SUBSCRIBE', 'b'), /too many subscriptions/)
  assert.match(await root.text('SUBSCRIBE', 'b'), /^\*3/)
})

test('R20: what clients keep has a joint limit while the node exceeds --memory, and only then', async (t) => {
  let isOver = false
  const memoryCeiling = new MemoryCeiling(4 * MB, () => isOver)
  const { ann, root, redis, sql, executor } = await setUp(t, { memoryCeiling })
  await sql('CREATE TABLE t (id INT PRIMARY KEY)')
  const [hoarder, other] = [await root(), await ann()]
  const prepare = (client: WireClient, name: string, length = 1): Promise<string> =>
    ask(client, `PREPARE ${name} AS SELECT '${'x'.repeat(length)}'`)
  const attempts = async (): Promise<string[]> => {
    const client = await redis()
    const replies = [await client.text('BLPOP', 'a', '0.001'), await client.text('WATCH', 'a')]
    replies.push(await client.text('SUBSCRIBE', 'a'))
    client.close()
    const subscription = {} as Parameters<typeof executor.live.memory.admit>[0]
    replies.push(executor.live.memory.admit(subscription, ROOT, 100) ? '+' : '-')
    executor.live.memory.release(subscription)
    return replies.map((reply) => reply.charAt(0))
  }
  // This is far more than the guaranteed share and its reserve.
  for (const name of 'cdef') assert.equal(await prepare(hoarder, name, MB / 2), 'PREPARE')
  const hoarded = memoryCeiling.used
  assert.deepEqual(await attempts(), ['*', '+', '*', '+'])
  await eventually(() => memoryCeiling.used === hoarded)

  isOver = true
  assert.match(JSON.stringify(await hoarder.query('PREPARE b AS SELECT 1')), /53200.*--memory/)
  assert.deepEqual(await attempts(), ['-', '-', '-', '-'])
  assert.equal(await prepare(other, 'a'), 'PREPARE')
  assert.equal(await ask(hoarder, 'SELECT count(*) FROM t'), '0')
  await ask(hoarder, 'DEALLOCATE ALL')
  assert.deepEqual(await attempts(), ['*', '+', '*', '+'])
  await ask(other, 'DEALLOCATE ALL')
  await eventually(() => memoryCeiling.used === 0)
})

test('R20: the keys on which one account blocks leave the others their part of the joint limit', async (t) => {
  let isOver = false
  const { redis, executor } = await setUp(t, { memoryCeiling: new MemoryCeiling(MB / 2, () => isOver) })
  const [app, root] = [await redis('app'), await redis()]
  const blocked = app.text('BLPOP', ...Array.from({ length: 1_000 }, (_, at) => `${at}`), '0')
  await eventually(() => executor.waiting.count === 1)
  isOver = true
  assert.equal(await root.text('BLPOP', 'a', '0.001'), '*-1\r\n')
  await root.command('RPUSH', '0', 'x')
  await blocked
})

test('R20: live queries, watches, waiting consumers and listings have shares', async (t) => {
  lower(t, { liveQueries: 10, watchers: 10, openSnapshots: 10, topicPolls: 10 })
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const { executor } = node
  const { principal: app } = new TestAccount('app', 'service')
  const range = { database: 0, from: Buffer.alloc(0), to: null, after: 0 }
  const polls = new LongPolls(new ManualClock())
  for (const opens of [
    async (principal = ROOT) => polls.join(principal, 1, 'group', () => {}) !== null,
    async (principal = ROOT) => (await node.subscribed('SELECT * FROM t', {}, principal)).error === null,
    async (principal = ROOT) => executor.watch(range, () => {}, principal) !== null,
    (principal = ROOT) =>
      new Promise((resolve) =>
        executor.openListing({ ...node.options(), principal, database: 0 }, (listing) =>
          resolve(listing !== null),
        ),
      ),
  ]) {
    for (let count = 0; count < 10; count++) assert.ok(await opens(app))
    assert.deepEqual([await opens(app), await opens()], [false, true], `${opens}`)
  }
})

test('R20: a live query scans in the pool of all queries, or in batches if that is full', async (t) => {
  const node = new LiveNode()
  // A small table is read without a scan.
  const rows = Array.from({ length: 300 }, (_, id) => `(${id})`)
  await node.rows(`CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES ${rows}`)
  const { memory } = (node.executor.sql as QueryService).reads
  memory.open(ROOT, memory.maxBytes).take(memory.maxBytes, 'The test')
  const opened = t.mock.method(memory, 'open')
  assert.equal((await node.subscribed('SELECT * FROM t WHERE id = 1')).error, null)
  assert.ok(opened.mock.callCount() > 0)
})

test('R20: MULTI has shares, which are released however the transaction ends', async (t) => {
  lower(t, { multiBytes: MB / 4 })
  const { redis, frontends } = await setUp(t, { clientBytes: MB })
  const queue = async (client: RespTestClient): Promise<string> => {
    await client.command('MULTI')
    return client.text('SET', 'k', 'x'.repeat(190_000))
  }
  const ends = ['EXEC', 'DISCARD', 'RESET', 'QUIT', 'EXEC']
  const clients = await Promise.all(ends.map(() => redis('app')))
  for (const client of clients) assert.match(await queue(client), /QUEUED/)
  const [refused, root] = [await redis('app'), await redis()]
  await refused.command('WATCH', 'k')
  assert.match(await queue(refused), /memory limit/)
  assert.match(await queue(root), /QUEUED/)
  assert.match(await refused.text('EXEC'), /EXECABORT/)
  root.close()
  for (const [at, end] of ends.entries()) await clients[at]?.command(end)
  await eventually(() => frontends.frontend.gate.queued.used === 0)
})

test('R20: an account that opens too many SCAN or listing cursors loses its own', async (t) => {
  lower(t, { scanCursors: 4, listingCursors: 4 })
  const { redis, http } = await setUp(t)
  const [root, app] = [await redis(), await redis('app')]
  await root.command('MSET', 'a', '1', 'b', '2', 'c', '3')
  const open = async (client: RespTestClient, headers = {}): Promise<() => Promise<unknown[]>> => {
    const scan = (await client.text('SCAN', '0', 'COUNT', '1')).split('\r\n')[2] as string
    const { next_cursor: cursor } = JSON.parse((await http('/v1/kv?limit=1', { headers })).text)
    return async () => [
      (await client.text('SCAN', scan))[0],
      (await http(`/v1/kv?cursor=${cursor}`, { headers })).status,
    ]
  }
  const headers = { authorization: basic('app') }
  const [ofRoot, ofApp] = [await open(root), await open(app, headers)]
  for (let count = 0; count < 4; count++) await open(app, headers)
  assert.deepEqual(
    [await ofRoot(), await ofApp()],
    [
      ['*', 200],
      ['-', 410],
    ],
  )
})

test('R20: a user leaves connections to others, whichever protocol it speaks', async (t) => {
  const { ann, root, raw, redis, http, frontends } = await setUp(t, { maxClients: 40 })
  const { clients } = frontends.frontend
  const first = await ann()
  for (let count = 1; count < 32; count++) await redis('ann')
  assert.match(await (await redis()).text('AUTH', 'ann', PASSWORD), /too many connections/)
  const headers = { authorization: basic('ann') }
  const answer = await http('/v1/api/sql', { method: 'POST', headers, body: { sql: 'SELECT 1' } })
  assert.match(answer.text, /too many connections/)
  assert.match(String((await scramLogin(raw(), 'ann', PASSWORD, 1)).messages.at(-1)?.body), /53300/)
  assert.equal(await ask(await root(), 'SELECT 1'), '1')
  first.close()
  await eventually(
    () => [...clients.all.values()].filter(({ principal }) => principal.name === 'ann').length === 31,
  )
  assert.equal(await ask(await ann(), 'SELECT 1'), '1')
})

test('R20: a connection stays counted when a second account is refused on it', () => {
  const clients = new Clients(() => 40)
  const [ann, bob] = [new TestAccount('ann', 'user').principal, new TestAccount('bob', 'user').principal]
  for (let id = 0; id < 40; id++) clients.add({ id } as ConnectedClient)
  for (let id = 0; id < 32; id++) assert.ok(clients.admit({ id }, ann))
  for (let id = 32; id < 35; id++) assert.ok(clients.admit({ id }, bob) && !clients.admit({ id }, ann))
  assert.equal(clients.admit({ id: 35 }, bob), false)
})

test('R20: the HTTP bodies of one account do not keep those of another waiting', async (t) => {
  lower(t, { httpBodiesBytes: MB })
  const { send, http, frontends } = await setUp(t)
  const { gate, clients } = frontends.frontend
  const head = `PUT /v1/kv/a ${AS_APP}\r\nContent-Length: ${MB}\r\n\r\n`
  const sockets = [send('httpPort', head), send('httpPort', head)]
  const senders = (): number =>
    [...clients.all.values()].filter(({ principal }) => principal.name === 'app').length
  await eventually(() => senders() === 2)
  assert.equal(
    (await http('/v1/command', { method: 'POST', body: ['SET', 'b', 'x'.repeat(100_000)] })).status,
    200,
  )
  assert.equal(senders(), 2)
  for (const socket of sockets) socket.destroy()
  await eventually(() => gate.budget.shares.get('bodies')?.bytes === 0)
})

test('R20: the unread HTTP responses of one account do not keep those of another waiting', async (t) => {
  const { send, http, redis, frontends } = await setUp(t, { httpReplyBytes: 16 * MB })
  const { large } = frontends.frontend.responseBudget
  await (await redis()).command('MSET', 'a', 'x'.repeat(15.9 * MB), 'b', 'x'.repeat(MB))
  t.mock.getter(MemoryClaim.prototype, 'isStalled', () => false)
  const request = `GET /v1/kv/a ${AS_APP}\r\n\r\n`
  const sockets = [send('httpPort', request), send('httpPort', request)]
  await eventually(() => large.waiting === 1)
  assert.equal((await http('/v1/kv/b')).status, 200)
  for (const socket of sockets) socket.resetAndDestroy()
  await eventually(() => large.bytes === 0 && large.waiting === 0)
})

test('R20: large Redis commands beyond a share take turns, and a silent sender is disconnected', async (t) => {
  const { send, redis, frontends } = await setUp(t, { clientBytes: MB })
  const { gate, stats } = frontends.frontend
  const check = gate.arriving.check.bind(gate.arriving)
  t.mock.method(gate.arriving, 'check', () => {})
  const value = 'x'.repeat(2 * MB)
  const silent = send('redisPort', `*2\r\n$4\r\nECHO\r\n$${3 * MB}\r\n${value}`).resume()
  await eventually(() => stats.bytesIn > 2 * MB)
  const clients = await Promise.all(Array.from({ length: 4 }, () => redis()))
  const answers = Promise.all(clients.map((client) => client.text('SET', 'k', value)))
  assert.equal(await (await redis('app')).text('SET', 'k', value), '+OK\r\n')
  assert.equal(await (await redis()).text('PING'), '+PONG\r\n')
  assert.ok(stats.bytesIn < 7 * MB, `${stats.bytesIn}`)
  for (let count = 0; count < SILENT_CHECKS; count++) check()
  assert.deepEqual(await answers, Array(4).fill('+OK\r\n'))
  await eventually(() => silent.closed && gate.arriving.bytes === 0)
})
