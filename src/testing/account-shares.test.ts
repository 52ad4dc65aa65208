/** Tests of R20: an account that has filled a pool of the node does not keep another account from using it. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { ROOT } from '../api/execute.ts'
import { limits } from '../protocol/limits.ts'
import { PausedQueries } from '../query/reads/paused-queries.ts'
import { QueryTask } from '../query/reads/query-task.ts'
import { RespTestClient } from './clients/resp-client.ts'
import { eventually } from './frontends/frontend-fixture.ts'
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

async function setUp(t: TestContext, clientBytes: number = limits.clientBytes) {
  const fixture = await postgresFixtureFor(t, { clientBytes })
  await fixture.sql(`CREATE USER ann WITH PASSWORD '${PASSWORD}'`)
  const ann = async (): Promise<WireClient> => {
    const client = fixture.raw()
    // The fake executor hashes passwords with one iteration.
    await scramLogin(client, 'ann', PASSWORD, 1)
    return client
  }
  return { ...fixture, ann }
}

const ask = async (client: WireClient, text: string): Promise<string> => answerText(await client.query(text))
const cursorOf = (bytes: number, name = 'c'): string =>
  `BEGIN; DECLARE ${name} CURSOR FOR SELECT g FROM generate_series(1, 9999) g
  WHERE g::text <> upper(repeat('€', ${bytes / 2})); FETCH ${name}`

test('R20: root can sort while the DO blocks of a user fill the memory of queries', async (t) => {
  lower(t, { queriesBytes: 10 * MB })
  const { ann, root } = await setUp(t)
  const paused = t.mock.method(PausedQueries.prototype, 'add')
  // The block is not ended for the sort, so root depends on its share alone.
  t.mock.method(QueryTask.prototype, 'pausedMs', () => 0)
  const copies = Array.from({ length: 45 }, (_, at) => `v${at} text := repeat('x', 200000);`).join('')
  const sleeper = await ann()
  sleeper.socket.write(query(`DO $$ DECLARE ${copies} BEGIN PERFORM pg_sleep(600); END $$`))
  await eventually(() => paused.mock.callCount() > 0)
  const sort = `SELECT count(*) FROM (SELECT repeat('x', 400) || g FROM
    generate_series(1, 2000) g ORDER BY 1 OFFSET 1) s`
  assert.equal(await ask(await root(), sort), '1999')
  assert.equal(await ask(await ann(), sort), 'ERROR 53200')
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
  const { ann, root, sql, http, frontends } = await setUp(t, 16 * MB)
  const { inFlight } = frontends.frontend.gate
  const waiting = await ann()
  const sleeper = await ann()
  sleeper.socket.write(query(`DO $$ BEGIN PERFORM pg_sleep(600); END $$ --${' '.repeat(inFlight.bytesMax)}`))
  await eventually(() => inFlight.bytes >= inFlight.bytesMax)
  const headers = { authorization: `Basic ${btoa(`ann:${PASSWORD}`)}` }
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
  const { frontends, executor } = await postgresFixtureFor(t)
  const connect = async (user?: string): Promise<RespTestClient> => {
    const client = await RespTestClient.connect(frontends.redisPort)
    t.after(() => client.close())
    if (user !== undefined) await client.command('AUTH', user, PASSWORD)
    return client
  }
  const root = await connect()
  await root.command('ACL', 'SETUSER', 'app', 'on', `>${PASSWORD}`, '~*', '&*', '+@all')
  const app = await connect('app')
  const blocked = (await connect('app')).text('BLPOP', 'a'.repeat(49_000), 'b'.repeat(48_000), '0')
  await eventually(() => executor.waiting.count === 1)
  assert.match(await app.text('BLPOP', 'c'.repeat(5_000), '0.001'), /memory limit/)
  assert.equal(await root.text('BLPOP', 'c'.repeat(5_000), '0.001'), '*-1\r\n')
  await root.command('RPUSH', 'a'.repeat(49_000), 'x')
  await blocked
  await app.command('SUBSCRIBE', 'a'.repeat(9_900))
  assert.match(await app.text('SUBSCRIBE', 'b'), /too many subscriptions/)
  assert.match(await root.text('SUBSCRIBE', 'b'), /^\*3/)
})

test('R20: live queries, watches and listings have shares', async (t) => {
  lower(t, { liveQueries: 10, watchers: 10, openSnapshots: 10 })
  const node = new LiveNode()
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY)')
  const { executor } = node
  const { principal: app } = new TestAccount('app', 'service')
  const range = { database: 0, from: Buffer.alloc(0), to: null, after: 0 }
  for (const opens of [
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
