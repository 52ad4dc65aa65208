/** Tests of the limits of /v1/calls (R20), and of malformed input. */
import assert from 'node:assert/strict'
import { Socket } from 'node:net'
import { describe, test } from 'node:test'
import { SeededRandom } from '../../lib/random.ts'
import { limits } from '../../protocol/limits.ts'
import { CALL_WINDOW } from '../../protocol/multiplex.ts'
import { extendedTest } from '../../testing/extended.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { basic, command, MultiplexCaller } from '../../testing/frontends/multiplex-caller.ts'
import { chunks, mutate } from '../../testing/fuzz/mutate.ts'

const MiB = 1024 * 1024

describe('R20: limits', () => {
  const gets = (first: number, count: number, key: string): string[] =>
    Array.from({ length: count }, (_, at) => command(first + at, 'GET', key))

  test('calls beyond the window wait, and all are answered', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { executor, frontends } = fixture
    const caller = await MultiplexCaller.open(t, fixture)
    for (let part = 0; part < 4; part++) caller.send('', ...gets(1 + part * CALL_WINDOW, CALL_WINDOW, 'k'))
    await eventually(() => frontends.frontend.gate.inFlight.commands >= 2 * CALL_WINDOW)
    assert.match(await (await MultiplexCaller.open(t, fixture)).ask(command(1, 'PING')), /PONG/)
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
    extendedTest(
      `a client that does not read its ${name} responses stays within the budget, which it frees`,
      async (t) => {
        const fixture = await fixtureFor(t, { httpReplyBytes: 16 * MiB })
        const { responseBudget, gate } = fixture.frontends.frontend
        await fixture.http('/v1/kv/k', { method: 'PUT', body: 'x'.repeat(bytes) })
        const [stalled, other] = [
          await MultiplexCaller.open(t, fixture),
          await MultiplexCaller.open(t, fixture),
        ]
        stalled.socket.pause()
        for (let part = 0; part < 40; part++) stalled.send('', ...gets(1 + part * 500, 500, 'k'))
        await eventually(() => responseBudget.large.bytes > 0)
        for (let round = 0; round < 50; round++) assert.match(await other.ask(command(1, 'PING')), /PONG/)
        assert(responseBudget.large.bytes < 34 * MiB, `${responseBudget.large.bytes} bytes`)
        stalled.socket.terminate()
        await eventually(() => [...gate.budget.shares.values()].every((share) => share.bytes === 0))
      },
    )
  }

  test('while a budget is full, a call behind a slow one is refused, or starts once there is room', async (t) => {
    const fixture = await fixtureFor(t, {}, new FakeExecutor({ isHolding: true }))
    const { gate, responseBudget } = fixture.frontends.frontend
    const caller = await MultiplexCaller.open(t, fixture)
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
    const caller = await MultiplexCaller.open(t, fixture)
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
    const caller = await MultiplexCaller.open(t, fixture)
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
    const stalled = await MultiplexCaller.open(t, fixture)
    stalled.socket.pause()
    const [client] = clients.all.values()
    const other = await MultiplexCaller.open(t, fixture)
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
    const [known, oldest] = [await MultiplexCaller.open(t, fixture), await MultiplexCaller.open(t, fixture)]
    await known.ask(command(1, 'PING'), 'Bearer secret')
    await oldest.ask(command(1, 'PING'), 'Bearer guess')
    for (let count = 0; count < limits.socketStrangers; count++) await MultiplexCaller.open(t, fixture)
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
      const caller = await MultiplexCaller.open(t, fixture)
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
    assert.match(await (await MultiplexCaller.open(t, fixture)).ask(command(1, 'PING')), /PONG/)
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
