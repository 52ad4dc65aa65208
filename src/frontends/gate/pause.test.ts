/** Tests that CLIENT PAUSE and command statistics cover every frontend. */
import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, test } from 'node:test'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import {
  eventually,
  type FrontendFixture,
  openFixture,
  type RawClient,
} from '../../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../../testing/frontends/manual-clock.ts'
import { exchange, query, run, SYNC } from '../../testing/postgres/messages.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'

let clock: ManualClock
let executor: FakeExecutor
let fixture: FrontendFixture
let redis: RawClient

beforeEach(async () => {
  executor = new FakeExecutor()
  clock = new ManualClock()
  fixture = await openFixture({ inline: 'plain' }, executor, null, clock)
  redis = await fixture.client()
})
afterEach(() => fixture.close())

/** A command in RESP. */
async function resp(...words: string[]): Promise<string> {
  redis.command(...words)
  return redis.takeUntil('\r\n')
}

function http(
  method: string,
  path: string,
  body?: string | object,
): Promise<{ status: number; text: string }> {
  return fixture.http(path, { method, ...(body === undefined ? {} : { body }) })
}

/** Sends a write through every frontend except RESP. */
function writes(): Promise<{ status: number }>[] {
  return [
    http('PUT', '/v1/kv/a', '1'),
    http('POST', '/v1/command', ['SET', 'b', '1']),
    http('PUT', '/kv/Yw==', { value: 'MQ==' }),
    http('PUT', '/kv-store/v1/kv/d/', { value: '1' }),
  ]
}

describe('CLIENT PAUSE', () => {
  test('WRITE holds writes of every frontend, and reads go on', async () => {
    await resp('CLIENT', 'PAUSE', '100000', 'WRITE')
    const { revision } = executor.engine
    const lines = await fixture.client()
    lines.send('GET a\nSET e 1\nGET e\n')
    const waiting = writes()
    await lines.until(() => lines.received === 'Key not found\n')
    for (const path of ['/v1/kv/a', '/kv/Yw==', '/kv-store/v1/kv/d/']) {
      assert.equal((await http('GET', path)).status, 404)
    }
    assert.equal((await http('GET', '/v1/kv')).status, 200)
    await eventually(() => fixture.frontends.frontend.gate.inFlight.commands === waiting.length + 2)
    assert.equal(executor.engine.revision, revision)
    await resp('CLIENT', 'UNPAUSE')
    assert.deepEqual(
      (await Promise.all(waiting)).map(({ status }) => status),
      [201, 200, 200, 201],
    )
    await lines.until(() => lines.received === 'Key not found\nOK\n1\n')
    assert.equal(fixture.frontends.frontend.gate.inFlight.commands, 0)
  })

  test('WRITE lets every form of query through', async () => {
    await resp('CLIENT', 'PAUSE', '100000', 'WRITE')
    for (const sql of [
      'SELECT 1;',
      'WITH a AS (SELECT 1) TABLE a',
      '(SELECT 1) UNION SELECT 2',
      'VALUES (1)',
    ]) {
      assert.notEqual((await http('POST', '/v1/api/sql', { sql })).text, '', sql)
    }
  })

  test('WRITE holds a query whose function may write', async (t) => {
    const node = await postgresFixtureFor(t)
    const { pause } = node.frontends.frontend.gate
    const [reader, simple, extended] = [await node.root(), await node.root(), await node.root()]
    await reader.query(`CREATE TABLE t (n int);
      CREATE FUNCTION put() RETURNS int LANGUAGE sql AS 'INSERT INTO t VALUES (1) RETURNING n';
      CREATE FUNCTION total() RETURNS bigint STABLE RETURN (SELECT count(*) FROM t);
      CREATE VIEW v AS SELECT put(); CREATE VIEW w AS TABLE v`)
    t.after(() => pause.end())
    pause.start('write', 100_000)
    const held = [
      exchange(simple, query('TABLE w')),
      exchange(extended, run('SELECT put()'), SYNC),
      node.http('/v1/api/sql', { method: 'POST', body: { sql: 'SELECT put()', dialect: 'postgres' } }),
    ]
    let answered = 0
    for (const answer of held) void answer.then(() => answered++)
    await eventually(() => pause.waitingCount + answered === held.length)
    assert.match(await exchange(reader, query('SELECT total()')), /D\(0\)/)
    pause.end()
    await Promise.all(held)
  })

  test('a long run of spaces in a SQL request is classified in linear time', async () => {
    const sql = `SELECT 1${' '.repeat(1_000_000)}; SELECT 2`
    assert.equal((await http('POST', '/v1/api/sql', { sql })).status, 200)
  })

  test('ALL holds reads and listings too, and ends by itself; health goes on', async () => {
    await resp('CLIENT', 'PAUSE', '150', 'ALL')
    const { stats } = fixture.frontends.frontend
    const waiting = ['/v1/kv/a', '/v1/kv', '/kv/Yw==', '/kv-store/v1/kv/?start=a&end=b'].map((path) =>
      http('GET', path),
    )
    let answered = 0
    for (const answer of waiting) void answer.then(() => answered++)
    assert.equal((await http('GET', '/livez')).status, 200)
    assert.equal((await http('GET', '/metrics')).status, 200)
    await eventually(() => stats.httpRequests === waiting.length + 2)
    clock.pass(149)
    assert.equal((await http('GET', '/livez')).status, 200)
    assert.equal(answered, 0)
    clock.pass(1)
    assert.deepEqual(
      (await Promise.all(waiting)).map(({ status }) => status),
      [404, 200, 404, 200],
    )
  })
})

test('R15: commands that a long pause held back have all their time when it is over', async () => {
  await resp('CLIENT', 'PAUSE', '20000', 'WRITE')
  executor.isRecording = true
  redis.command('SET', 'a', '1')
  redis.command('GET', 'a')
  await eventually(() => fixture.frontends.frontend.gate.pause.waitingCount === 1)
  clock.pass(20_000)
  await redis.until(() => redis.received === '+OK\r\n$1\r\n1\r\n')
  const { commandTimeoutMs } = fixture.frontends.frontend.config
  assert.deepEqual(
    executor.seen.map(({ options }) => options.deadlineMs - clock.monotonicMs()),
    [commandTimeoutMs, commandTimeoutMs],
  )
})

test('a watch begins when the pause is over', async () => {
  await resp('CLIENT', 'PAUSE', '100000', 'ALL')
  const client = await fixture.webClient()
  client.send('GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await eventually(() => fixture.frontends.frontend.gate.pause.waitingCount === 1)
  assert.deepEqual([client.received, executor.watches.size], ['', 0])
  await resp('CLIENT', 'UNPAUSE')
  await client.until(() => client.received.startsWith('HTTP/1.1 200 '))
  client.destroy()
})

test('what a local command asks of the cluster is counted as in execution, over HTTP too', async () => {
  const { inFlight } = fixture.frontends.frontend.gate
  executor.isHolding = true
  const answer = http('POST', '/v1/command', ['PUBLISH', 'channel', 'message'])
  await eventually(() => inFlight.commands === 1)
  assert.equal(inFlight.bytes, 'channelmessage'.length)
  executor.release()
  assert.equal((await answer).status, 200)
  assert.deepEqual([inFlight.commands, inFlight.bytes], [0, 0])
})

test('commands of text connections, of /v1/command and of the earlier APIs are counted', async () => {
  const lines = await fixture.client()
  lines.send('SET a 1\nGET a\n')
  await lines.until(() => lines.received === 'OK\n1\n')
  await http('POST', '/v1/command', ['GET', 'a'])
  await http('POST', '/v1/command', ['INCR', 'a', 'b'])
  await http('POST', '/v1/command', ['PING'])
  const { text } = await http('GET', '/metrics')
  for (const sample of [
    'kvorum_commands_total{command="set",outcome="ok"} 1',
    'kvorum_commands_total{command="get",outcome="ok"} 2',
    'kvorum_commands_total{command="incr",outcome="rejected"} 1',
    'kvorum_commands_total{command="ping",outcome="ok"} 1',
    'kvorum_commands_in_flight 0',
  ]) {
    assert.ok(text.includes(sample), sample)
  }
})
