/** Tests of /v1/calls on the wire: the same checks as HTTP, its limits (R20), shutdown (R17) and malformed input. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Socket } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { WebSocket } from 'ws'
import { SLOTS_LEVEL } from '../../engine/level.ts'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { CALL_WINDOW } from '../../protocol/multiplex.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, type FrontendFixture, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { chunks, mutate } from '../../testing/fuzz/mutate.ts'

const MiB = 1024 * 1024
const basic = (user: string, password: string): string => `Basic ${btoa(`${user}:${password}`)}`
const command = (id: number, ...words: string[]): string =>
  `${id} POST /v1/command - ${JSON.stringify(words)}`

class Caller {
  readonly socket: WebSocket
  /** The complete answers as 'STATUS BODY', by id. */
  readonly answers = new Map<number, string>()
  readonly notices: string[] = []
  readonly parts = new Map<number, string>()
  closeCode = 0

  constructor(socket: WebSocket) {
    this.socket = socket
    socket.on('close', (code) => (this.closeCode = code))
    socket.on('message', (data) => {
      for (const [, id, status, text] of String(data).matchAll(/(\d+) (\S+) ([^\n]*)\n/gy)) {
        const body = (this.parts.get(Number(id)) ?? '') + text
        if (id === '0') this.notices.push(`${status} ${text}`)
        else if (status === '+') this.parts.set(Number(id), body)
        else this.answers.set(Number(id), `${status} ${body}`)
      }
    })
  }

  static async open(t: TestContext, { frontends }: FrontendFixture, headers = {}): Promise<Caller> {
    const caller = new Caller(new WebSocket(`ws://127.0.0.1:${frontends.httpPort}/v1/calls`, { headers }))
    await once(caller.socket, 'open')
    t.after(() => caller.socket.terminate())
    return caller
  }

  send(authorization: string, ...lines: string[]): void {
    this.socket.send([authorization, ...lines].join('\n'))
  }

  async ask(line: string, authorization = ''): Promise<string> {
    const id = Number.parseInt(line, 10)
    this.answers.delete(id)
    this.parts.delete(id)
    this.send(authorization, line)
    await eventually(() => this.answers.has(id))
    return this.answers.get(id) as string
  }
}

describe('a call', () => {
  test('gets the status and body of the same HTTP request, and counts as one', async (t) => {
    const fixture = await fixtureFor(t)
    const caller = await Caller.open(t, fixture)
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
    const caller = await Caller.open(t, fixture)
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
    const caller = await Caller.open(t, await fixtureFor(t))
    for (const route of ['GET /v1/watch', 'GET /metrics', 'PUT /v1/kv/k', 'GET /v1/txn'])
      assert.equal(await caller.ask(`2 ${route} - `), '421 ')
    assert.match(await caller.ask('3 GET /v1/leases/:id - '), /^400/)
  })

  test('R13: takes effect once under its key, and the greeting says when slots may be used', async (t) => {
    const fixture = await fixtureFor(t)
    fixture.executor.overrides = { engineLevel: SLOTS_LEVEL - 1 }
    const caller = await Caller.open(t, fixture)
    const increment = '1 POST /v1/command key ["INCR","n"]'
    assert.equal(await caller.ask(increment), '200 {"type":"integer","result":1}')
    fixture.executor.overrides = {}
    assert.equal(await caller.ask(increment), '200 {"type":"integer","result":1}')
    const headers = { 'idempotency-key': 'key' }
    assert.match(
      (await fixture.http('/v1/command', { method: 'POST', headers, body: ['INCR', 'n'] })).text,
      /:1\}/,
    )
    assert.deepEqual(caller.notices, ['200 {"slots":false}', '200 {"slots":true}'])
  })

  test('does not wait for another, and its session ends when it is canceled or its client leaves', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor } = fixture
    executor.isRecording = true
    const caller = await Caller.open(t, fixture)
    caller.send('', command(1, 'GET', 'a'), command(2, 'GET', 'b'), '1 CANCEL', '9 CANCEL')
    assert.match(await caller.ask(command(3, 'PING')), /PONG/)
    const closed = (): boolean[] => executor.seen.map(({ options }) => options.session.closed)
    assert.deepEqual(closed(), [true, false])
    caller.socket.terminate()
    await eventually(() => closed().every(Boolean))
    executor.release()
  })
})

describe('R18, R19: access', () => {
  test('each message is authenticated by itself, so a changed account counts at once', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const caller = await Caller.open(t, fixture)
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
    const caller = await Caller.open(t, fixture, { authorization: 'Bearer secret' })
    assert.match(await caller.ask(command(1, 'PING')), /PONG/)
    assert.match(await caller.ask(command(1, 'PING'), 'Bearer guess'), /^401/)
  })

  test('a probe does not change the user of a connection, so CLIENT KILL USER finds it', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const caller = await Caller.open(t, fixture)
    const root = basic('root', 'secret')
    await caller.ask(command(1, 'ACL', 'SETUSER', 'ann', 'on', '>her password', '+ping'), root)
    await caller.ask(command(1, 'PING'), basic('ann', 'her password'))
    await caller.ask('1 GET /readyz - ')
    const names = [...fixture.frontends.frontend.clients.all.values()].map(({ principal }) => principal.name)
    assert.deepEqual(names, ['ann'])
  })

  test('another origin or host name cannot connect, and neither can the Redis port', async (t) => {
    const fixture = await fixtureFor(t, { corsOrigins: ['https://app.example'] })
    await Caller.open(t, fixture, { origin: 'https://app.example' })
    for (const headers of [
      { origin: 'https://other.example' },
      { origin: 'null' },
      { host: 'other.example' },
    ])
      await assert.rejects(Caller.open(t, fixture, headers), /Unexpected server response: 4/)
    const frontends = { ...fixture.frontends, httpPort: fixture.frontends.redisPort }
    await assert.rejects(Caller.open(t, { ...fixture, frontends }), /Unexpected server response: 404/)
  })
})

describe('R20: limits', () => {
  const gets = (first: number, count: number, key: string): string[] =>
    Array.from({ length: count }, (_, at) => command(first + at, 'GET', key))

  test('calls beyond the window wait, and all are answered', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor, frontends } = fixture
    const caller = await Caller.open(t, fixture)
    for (let part = 0; part < 4; part++) caller.send('', ...gets(1 + part * CALL_WINDOW, CALL_WINDOW, 'k'))
    await eventually(() => frontends.frontend.gate.inFlight.commands >= 2 * CALL_WINDOW)
    assert.match(await (await Caller.open(t, fixture)).ask(command(1, 'PING')), /PONG/)
    assert.equal(frontends.frontend.gate.inFlight.commands, 2 * CALL_WINDOW)
    executor.isHolding = false
    executor.release()
    await eventually(() => caller.answers.size === 4 * CALL_WINDOW)
    assert.equal(frontends.frontend.gate.budget.shares.get('bodies')?.bytes, 0)
  })

  for (const [name, bytes] of [
    ['small', 15_000],
    ['large', 300_000],
  ] as const) {
    test(`a client that does not read its ${name} responses stays within the budget, which it frees`, async (t) => {
      const fixture = await fixtureFor(t, { httpReplyBytes: 16 * MiB })
      const { responseBudget, gate } = fixture.frontends.frontend
      await fixture.http('/v1/kv/k', { method: 'PUT', body: 'x'.repeat(bytes) })
      const [stalled, other] = [await Caller.open(t, fixture), await Caller.open(t, fixture)]
      stalled.socket.pause()
      for (let part = 0; part < 40; part++) stalled.send('', ...gets(1 + part * 500, 500, 'k'))
      await eventually(() => responseBudget.large.bytes > 0)
      for (let round = 0; round < 50; round++) assert.match(await other.ask(command(1, 'PING')), /PONG/)
      assert(responseBudget.large.bytes < 34 * MiB, `${responseBudget.large.bytes} bytes`)
      stalled.socket.terminate()
      await eventually(() => [...gate.budget.shares.values()].every((share) => share.bytes === 0))
    })
  }

  test('while a budget is full, a call behind a slow one is refused, or starts once there is room', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { gate, responseBudget } = fixture.frontends.frontend
    const caller = await Caller.open(t, fixture)
    caller.send('', command(1, 'GET', 'slow'))
    await eventually(() => gate.inFlight.commands === 1)
    const claim = responseBudget.large.openFor(new Socket())
    claim.resize(2 ** 40)
    caller.send('', command(2, 'PING'))
    await eventually(() => (gate.budget.shares.get('bodies')?.bytes ?? 0) > 60)
    claim.resize(0)
    await eventually(() => caller.answers.has(2))
    claim.resize(2 ** 40)
    assert.match(await caller.ask(command(3, 'INCR', 'n')), /^429 .*"effect":"none"/)
    assert.equal(await caller.ask('4 GET /readyz - '), '200 ')
    claim.release()
    assert.match(await caller.ask(command(5, 'PING')), /PONG/)
    fixture.executor.release()
  })

  test('a write that is canceled while it waits for admission is never applied', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor, frontends } = fixture
    const large = fixture.http('/v1/kv/large', { method: 'PUT', body: 'x'.repeat(9 * MiB) })
    await eventually(() => frontends.frontend.gate.inFlight.commands === 1)
    const caller = await Caller.open(t, fixture)
    const sql = '2 POST /v1/api/sql - {"sql":"CREATE TABLE t (id INT PRIMARY KEY)"}'
    caller.send('', command(1, 'INCR', 'n'), sql, '1 CANCEL', '2 CANCEL')
    await caller.ask('3 GET /readyz - ')
    executor.isHolding = false
    executor.release()
    await large
    await eventually(() => caller.answers.size === 3)
    for (const id of [1, 2]) assert.match(caller.answers.get(id) ?? '', /^429 .*"effect":"none"/)
  })

  test('a large response is not sent if its call was canceled before it began', async (t) => {
    const fixture = await fixtureFor(t)
    const { executor, frontends } = fixture
    await fixture.http('/v1/kv/k', { method: 'PUT', body: 'x'.repeat(MiB) })
    const caller = await Caller.open(t, fixture)
    executor.isHolding = true
    caller.send('', command(1, 'GET', 'k'), '1 CANCEL')
    await eventually(() => frontends.frontend.gate.inFlight.commands === 1)
    await caller.ask('2 GET /readyz - ')
    executor.release()
    await eventually(() => caller.answers.has(1))
    assert.equal(caller.answers.get(1)?.slice(0, 100), '500 ')
  })

  test('an unauthenticated client that does not read takes nothing from the response budget', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const { responseBudget, clients } = fixture.frontends.frontend
    const stalled = await Caller.open(t, fixture)
    stalled.socket.pause()
    const [client] = clients.all.values()
    const other = await Caller.open(t, fixture)
    let charged = 0
    for (let id = 1, stalls = 0; stalls < 10; id += 500) {
      stalled.send('', ...gets(id, 500, 'k'))
      await other.ask(command(1, 'PING'), 'Bearer secret')
      stalls = client?.replyBytes ? stalls + 1 : 0
      charged = Math.max(charged, responseBudget.large.bytes)
    }
    assert.equal(charged, 0)
  })

  test('of too many connections that never authenticated, the oldest is closed', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const [known, oldest] = [await Caller.open(t, fixture), await Caller.open(t, fixture)]
    await known.ask(command(1, 'PING'), 'Bearer secret')
    await oldest.ask(command(1, 'PING'), 'Bearer guess')
    for (let count = 0; count < limits.socketStrangers; count++) await Caller.open(t, fixture)
    await eventually(() => oldest.closeCode !== 0)
    assert.equal(oldest.closeCode, 1013)
    assert.match(await known.ask(command(1, 'PING'), 'Bearer secret'), /PONG/)
  })

  test('a malformed line, a reused id, a binary message and an oversized one close the connection', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    for (const [message, code] of [
      ['\n0 GET /readyz - ', 1008],
      ['\n1 GET /é - ', 1008],
      [`\n${command(1, 'GET', 'k')}\n${command(1, 'GET', 'k')}`, 1008],
      [Buffer.from('\n1 GET /readyz - '), 1003],
      ['x'.repeat(70_000), 1009],
    ] as const) {
      const caller = await Caller.open(t, fixture)
      caller.socket.send(message)
      await eventually(() => caller.closeCode !== 0)
      assert.equal(caller.closeCode, code)
    }
    fixture.executor.release()
  })

  test('fuzzed lines and frames end their own connection at most, and leak nothing', async (t) => {
    const fixture = await fixtureFor(t)
    const { frontend } = fixture.frontends
    const random = new SeededRandom(11)
    const upgrade =
      'GET /v1/calls HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
      'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n'
    const inputs = [
      `${basic('root', '')}\n${command(1, 'INCR', 'n')}\n1 CANCEL\n2 GET /v1/kv?prefix=%00&limit=1 - `,
      '\n3 POST /v1/txn?db=1 kvorum-slot:ab:7 {"then":[{"op":"set","key":"k","value":"v"}]}',
      '\n6 set 1 kvorum-slot:cd:9 1000 text/plain\tk\tv\n7 get 1 stale k',
      '\n4 POST /v1/api/sql key {"sql":"SELECT $1","params":[1.50]}\n5 DELETE /v1/leases/3 - ',
    ].map((text) => Buffer.from(text))
    const pick = (): Buffer => inputs[random.below(inputs.length)] as Buffer
    // The mask of zeros changes nothing.
    const framed = (body: Buffer): Buffer =>
      Buffer.concat([Buffer.of(0x81, 0xfe, body.length >> 8, body.length & 255, 0, 0, 0, 0), body])
    for (let round = 0; round < 400; round++) {
      const client = await fixture.webClient()
      const bad =
        round % 4 === 0 ? mutate(random, framed(pick()), pick()) : framed(mutate(random, pick(), pick()))
      client.send(upgrade)
      await client.until(() => client.received.includes('slots'))
      for (const part of chunks(random, Buffer.concat([bad, framed(pick())])).slice(0, 60)) client.send(part)
      client.socket.end()
    }
    assert.match(await (await Caller.open(t, fixture)).ask(command(1, 'PING')), /PONG/)
    await eventually(() => frontend.clients.all.size === 1)
    await eventually(() => [...frontend.gate.budget.shares.values()].every((share) => share.bytes === 0))
    const statuses = new Set([...frontend.stats.http.counts()].map(([[, , status]]) => status))
    assert.deepEqual([statuses.has('200'), statuses.has('400'), statuses.has('500')], [true, true, false])
    assert.deepEqual(
      fixture.logs.filter(({ level }) => level === 'error'),
      [],
    )
  })
})

test('R17: a node that stops answers the calls that have started, and refuses the others at once', async (t) => {
  const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
  const { executor, frontends } = fixture
  executor.isRecording = true
  const caller = await Caller.open(t, fixture)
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
