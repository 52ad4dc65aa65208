/** Tests of /v1/calls on the wire: the same checks as HTTP, and shutdown (R17). */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Session } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { basic, command, MultiplexCaller } from '../../testing/frontends/multiplex-caller.ts'

const MiB = 1024 * 1024
describe('a call', () => {
  test('gets the status and body of the same HTTP request, and counts as one', async (t) => {
    const fixture = await fixtureFor(t)
    const caller = await MultiplexCaller.open(t, fixture)
    await fixture.http('/v1/kv/k', { method: 'PUT', body: 'grüß\n' })
    await fixture.http('/v1/kv/large', { method: 'PUT', body: '€'.repeat(MiB) })
    for (const [method, url, body] of [
      ['POST', '/v1/txn', '{"then":[{"op":"get","key":"k"},{"op":"get","key":"large"}]}'],
      ['POST', '/v1/txn?db=99', '{"then":[{"op":"get","key":"k"}]}'],
      ['POST', '/v1/txn', '{"then":'],
      ['POST', '/v1/command', '["INCR","k"]'],
      ['GET', '/v1/kv?prefix=k', ''],
      ['GET', '/v1/leases/12', ''],
      ['POST', '/v1/api/sql', '{"sql":"SELECT $1 AS a, 1 / 0","params":[1]}'],
    ] as const) {
      const sent = body === '' ? {} : { body, headers: { 'content-type': 'application/json' } }
      const { status, text } = await fixture.http(url, { method, ...sent })
      const timeless = (answer: string): string => answer.replace(/"took":[\d.]+/, '')
      assert.equal(timeless(await caller.ask(`1 ${method} ${url} - ${body}`)), timeless(`${status} ${text}`))
    }
    const counts = [...fixture.frontends.frontend.stats.http.counts()]
    assert.deepEqual(
      counts.find(([[, route]]) => route === '/v1/leases/:id'),
      [['GET', '/v1/leases/:id', '404'], 2],
    )
  })

  test('R13: in its short form reads and writes like /v1/txn, and shares its slot', async (t) => {
    const fixture = await fixtureFor(t)
    const caller = await MultiplexCaller.open(t, fixture)
    const set = (sequence: number, value: string): Promise<string> =>
      caller.ask(`1 set 2 kvorum-slot:ab:${sequence} 60000 text/x\ta é\t${value}`)
    const revision = Number((await set(1, 'one\t"')).slice(4))
    assert.equal(await set(1, 'a repeat'), `200 ${revision}`)
    const headers = { 'idempotency-key': 'kvorum-slot:ab:1' }
    const body = { then: [{ op: 'set', key: 'a é', value: 'a repeat' }] }
    const replay = await fixture.http('/v1/txn?db=2', { method: 'POST', headers, body })
    assert.deepEqual(
      [JSON.parse(replay.text).revision, JSON.parse(replay.text).results[0].item],
      [revision, null],
    )
    assert.equal(await caller.ask('1 get 2 stale a é'), '200 {"value":"one\\t\\"","type":"text/x"}')
    assert.match(await caller.ask('1 POST /v1/command?db=2 - ["TTL","a é"]'), /:60\}$/)
    assert.equal(await caller.ask('1 get 0 linearizable a é'), '200 null')
    assert.match(await set(0, 'a late copy'), /^422 .*IDEMPOTENCY_REUSED/)
    await caller.ask(command(1, 'SADD', 's', 'x'))
    await fixture.http('/v1/kv/bytes', { method: 'PUT', body: Buffer.of(0xff) })
    assert.match(await caller.ask('1 get 0 leader bytes'), /^200 \{"value_base64":"\/w==",/)
    await caller.ask(command(1, 'SET', 'odd', '\ufffd'))
    assert.equal(await caller.ask('1 get 0 leader odd'), '200 {"value":"\ufffd","type":null}')
    await fixture.http('/v1/kv/large', { method: 'PUT', body: 'x'.repeat(20_000) })
    for (const line of [
      'get 0 stale large',
      'get 0 stale s',
      'get 16 stale k',
      'get 0 fresh k',
      'set 0 no-slot 0 t\tk\tv',
    ])
      assert.equal(await caller.ask(`1 ${line}`), '421 ')
  })

  test('is sent back to HTTP for other routes', async (t) => {
    const caller = await MultiplexCaller.open(t, await fixtureFor(t))
    for (const route of ['GET /v1/watch', 'GET /metrics', 'PUT /v1/kv/k', 'GET /v1/txn'])
      assert.equal(await caller.ask(`2 ${route} - `), '421 ')
    assert.match(await caller.ask('3 GET /v1/leases/:id - '), /^400/)
  })

  test('R13: takes effect once under its key, and the greeting offers slots', async (t) => {
    const fixture = await fixtureFor(t)
    const caller = await MultiplexCaller.open(t, fixture)
    const increment = '1 POST /v1/command key ["INCR","n"]'
    assert.equal(await caller.ask(increment), '200 {"type":"integer","result":1}')
    assert.equal(await caller.ask(increment), '200 {"type":"integer","result":1}')
    const headers = { 'idempotency-key': 'key' }
    assert.match(
      (await fixture.http('/v1/command', { method: 'POST', headers, body: ['INCR', 'n'] })).text,
      /:1\}/,
    )
    assert.deepEqual(caller.notices, ['200 {"slots":true}'])
  })

  test('does not wait for another, and its session ends when it is canceled or its client leaves', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor } = fixture
    executor.isRecording = true
    const caller = await MultiplexCaller.open(t, fixture)
    caller.send('', command(1, 'GET', 'a'), command(2, 'GET', 'b'), '1 CANCEL', '9 CANCEL')
    assert.match(await caller.ask(command(3, 'PING')), /PONG/)
    const closed = (): boolean[] => executor.seen.map(({ options }) => options.session.closed)
    assert.deepEqual(closed(), [true, false])
    caller.socket.terminate()
    await eventually(() => closed().every(Boolean))
    executor.release()
  })

  test('has its own session in a shard too', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor, frontends } = fixture
    frontends.frontend.redisClusterPorts = [7000]
    executor.isRecording = true
    const caller = await MultiplexCaller.open(t, fixture)
    const before = executor.openSessions
    const { mock } = t.mock.method(executor as Executor, 'openSession')
    const shardOf = (session: Session) => mock.calls.find(({ result }) => result === session)?.arguments[0]
    caller.send('', ...[1, 2].map((id) => `${id} POST /v1/command?db=shard1 - ["INCR","n"]`), '1 CANCEL')
    await caller.ask(command(3, 'PING'))
    const sessions = executor.seen.map(({ options: { session } }) => `${shardOf(session)} ${session.closed}`)
    executor.release()
    assert.deepEqual(sessions, ['1 true', '1 false'])
    await eventually(() => executor.openSessions === before)
  })
})

describe('R18, R19: access', () => {
  test('each message is authenticated by itself, so a changed account counts at once', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const caller = await MultiplexCaller.open(t, fixture)
    const [root, ann] = [basic('root', 'secret'), basic('ann', 'her password')]
    const get = command(1, 'GET', 'ann/1')
    const setUser = (...rules: string[]) => caller.ask(command(1, 'ACL', 'SETUSER', 'ann', ...rules), root)
    assert.match(await setUser('on', '>her password', '~ann/*', '+@read'), /^200/)
    assert.match(await caller.ask(get), /^401 .*UNAUTHENTICATED/)
    assert.match(await caller.ask(get, basic('root', 'guess')), /^401 .*WRONG_PASSWORD/)
    assert.match(await caller.ask('1 POST /v1/api/sql - {"sql":"SELECT 1"}'), /^401 .*MISSING_AUTHORIZATION/)
    assert.equal(await caller.ask('1 GET /readyz - '), '200 ')
    assert.match(await caller.ask(get, ann), /^200/)
    assert.match(await caller.ask(command(1, 'GET', 'other'), ann), /^403/)
    assert.match(await caller.ask('1 get 0 stale ann/1'), /^401/)
    assert.match(await caller.ask('1 get 0 stale ann/1', ann), /^200/)
    assert.match(await caller.ask('1 get 0 stale other', ann), /^403/)
    assert.match(await caller.ask('1 set 0 kvorum-slot:ab:1 0 t\tann/1\tv', ann), /^403/)
    assert.match(await caller.ask('1 POST /v1/leases - {"ttl":10}', ann), /^403/)
    await setUser('resetpass', '>another password')
    assert.match(await caller.ask(get, ann), /^401/)
  })

  test('credentials that a proxy adds to the upgrade apply only to messages without their own', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const caller = await MultiplexCaller.open(t, fixture, { authorization: 'Bearer secret' })
    assert.match(await caller.ask(command(1, 'PING')), /PONG/)
    assert.match(await caller.ask(command(1, 'PING'), 'Bearer guess'), /^401/)
  })

  test('a probe does not change the user of a connection, so CLIENT KILL USER finds it', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const caller = await MultiplexCaller.open(t, fixture)
    const root = basic('root', 'secret')
    await caller.ask(command(1, 'ACL', 'SETUSER', 'ann', 'on', '>her password', '+ping'), root)
    await caller.ask(command(1, 'PING'), basic('ann', 'her password'))
    await caller.ask('1 GET /readyz - ')
    const names = [...fixture.frontends.frontend.clients.all.values()].map(({ principal }) => principal.name)
    assert.deepEqual(names, ['ann'])
  })

  test('another origin or host name cannot connect, and neither can the Redis port', async (t) => {
    const fixture = await fixtureFor(t, { corsOrigins: ['https://app.example'] })
    await MultiplexCaller.open(t, fixture, { origin: 'https://app.example' })
    for (const headers of [
      { origin: 'https://other.example' },
      { origin: 'null' },
      { host: 'other.example' },
    ])
      await assert.rejects(MultiplexCaller.open(t, fixture, headers), /Unexpected server response: 4/)
    const frontends = { ...fixture.frontends, httpPort: fixture.frontends.redisPort }
    await assert.rejects(
      MultiplexCaller.open(t, { ...fixture, frontends }),
      /Unexpected server response: 404/,
    )
  })
})

test('R17: a node that stops answers the calls that have started, and refuses the others at once', async (t) => {
  const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
  const { executor, frontends } = fixture
  executor.isRecording = true
  const caller = await MultiplexCaller.open(t, fixture)
  caller.send('', command(1, 'INCR', 'n'))
  await eventually(() => frontends.frontend.gate.inFlight.commands === 1)
  const closed = fixture.close()
  for (const line of [command(2, 'INCR', 'n'), '3 POST /v1/api/sql - {"sql":"SELECT 1"}'])
    assert.match(await caller.ask(line), /^503 .*"effect":"none"/)
  executor.release()
  await closed
  assert.deepEqual([caller.answers.get(1), executor.seen.length], ['200 {"type":"integer","result":1}', 1])
  assert.match(caller.notices.at(-1) ?? '', /^503 .*"effect":"none"/)
})
