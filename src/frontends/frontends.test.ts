/** Tests of the frontends as a whole: access, connection limits, protocol detection and shutdown. */
import assert from 'node:assert/strict'
import { networkInterfaces } from 'node:os'
import { describe, test } from 'node:test'
import { httpRequest } from '../testing/clients/http-client.ts'
import { FakeExecutor } from '../testing/frontends/fake-executor.ts'
import { eventually, fixtureFor, openFixture, RawClient } from '../testing/frontends/frontend-fixture.ts'
import { ManualClock } from '../testing/frontends/manual-clock.ts'
import { isLoopback } from './connection/tcp-server.ts'
import { sniff } from './sniffer.ts'

describe('sniff()', () => {
  const cases: [string, string | null][] = [
    ['', null],
    ['*', 'resp'],
    ['GET key', null],
    ['GET key\r\n', 'resp'],
    ['GET / HTTP/1.1\r\n', 'http'],
    ['GET / HTTP/1.0\n', 'http'],
    ['PUT /v1/kv/a HTTP/1.1\r\nHost: x\r\n', 'http'],
    ['SET a HTTP/1.1x\r\n', 'resp'],
    [' HTTP/1.1\r\n', 'resp'],
    ['\r\n', 'resp'],
    ['x'.repeat(70_000), 'resp'],
  ]
  for (const [bytes, speech] of cases) {
    test(`${JSON.stringify(bytes.slice(0, 30))} is ${speech ?? 'undecided'}`, () => {
      assert.equal(sniff(Buffer.from(bytes)), speech)
    })
  }
})

test('R19: loopback addresses in all spellings', () => {
  for (const address of ['127.0.0.1', '127.9.9.9', '::1', '::ffff:127.0.0.1'])
    assert.ok(isLoopback(address), address)
  for (const address of ['10.0.0.1', '192.168.1.1', '::ffff:10.0.0.1', 'fe80::1%eth0', '']) {
    assert.ok(!isLoopback(address), address)
  }
})

describe('both ports', () => {
  test('speak RESP, inline text and HTTP, distinguished by the first line', async (t) => {
    const fixture = await fixtureFor(t)
    for (const port of [fixture.frontends.redisPort, fixture.frontends.httpPort]) {
      const { status, text } = await httpRequest(port, '/livez')
      assert.deepEqual([status, text], [200, 'ok\n'])
    }
    for (const client of [await fixture.client(), await fixture.webClient()]) {
      client.send('SET manual_key manual_value\r\n')
      assert.equal(await client.take(5), '+OK\r\n')
      client.command('GET', 'manual_key')
      assert.equal(await client.take(19), '$12\r\nmanual_value\r\n')
    }
  })

  test('a first line in pieces, and HTTP pipelined behind it', async (t) => {
    const fixture = await fixtureFor(t)
    const client = await fixture.client()
    for (const piece of [
      'GET /li',
      'vez HT',
      'TP/1.1\r',
      '\nHost: localhost\r\n\r\nGET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n',
    ]) {
      client.send(piece)
      await new Promise((resolve) => setImmediate(resolve))
    }
    await client.until(() => client.received.split('ok\n').length === 3)
  })

  test('the Redis port serves health only', async (t) => {
    const fixture = await fixtureFor(t)
    const { redisPort, httpPort } = fixture.frontends
    for (const path of ['/livez', '/readyz', '/readyz/leader', '/health', '/version']) {
      assert.equal((await httpRequest(redisPort, path)).status, 200, path)
      assert.equal((await httpRequest(httpPort, path, { method: 'HEAD' })).status, 200, path)
    }
    assert.match((await httpRequest(redisPort, '/v1/kv/a')).text, /serves health and metrics only/)
    assert.match((await httpRequest(httpPort, '/nothing')).text, /no route matches GET \/nothing/)
  })

  test('R20: connections beyond the limit are refused, and served again when one leaves', async (t) => {
    const fixture = await fixtureFor(t, { maxClients: 1 })
    const first = await fixture.client()
    first.command('PING')
    await first.take(7)
    const second = await fixture.client()
    assert.equal(await second.rest(), '-ERR max number of clients reached\r\n')
    first.destroy()
    await eventually(() => fixture.frontends.frontend.clients.resp.size === 0)
    const third = await fixture.client()
    third.command('PING')
    assert.equal(await third.take(7), '+PONG\r\n')
  })
})

describe('readiness', () => {
  test('says what is missing', async (t) => {
    const executor = new FakeExecutor()
    const fixture = await fixtureFor(t, {}, executor)
    assert.deepEqual(
      (await fixture.http('/readyz?verbose')).text,
      '[+]node ok\n[+]disk ok\nreadyz check passed\n',
    )
    executor.overrides = {
      ready: false,
      leader: '',
      role: 'follower',
      quorum: false,
      reasons: ['node2 is missing'],
    }
    const answer = await fixture.http('/readyz')
    assert.equal(answer.status, 503)
    assert.equal(
      answer.text,
      '[+]node ok\n[-]fake failed: node2 is missing\n[+]disk ok\nreadyz check failed\n',
    )
    assert.equal((await fixture.http('/livez')).status, 200)
    assert.equal((await fixture.http('/readyz/leader')).status, 503)
    const health = JSON.parse((await fixture.http('/health')).text) as Record<string, unknown>
    assert.equal(health.status, 'unhealthy')
    assert.equal(health.role, 'single-node')
  })

  test('R17: is gone as soon as the node leaves, while it still serves', async (t) => {
    const fixture = await fixtureFor(t)
    fixture.frontends.drain()
    const { status, text } = await fixture.http('/readyz')
    assert.equal(status, 503)
    assert.ok(text.startsWith('[-]node failed: the node is shutting down\n'))
    const client = await fixture.client()
    client.command('PING')
    assert.equal(await client.take(7), '+PONG\r\n')
  })
})

describe('R18: web safety', () => {
  test('the Host header must name this node', async (t) => {
    const fixture = await fixtureFor(t, { allowedHosts: ['db.example.com'], advertiseHttp: 'node1.lan:8080' })
    const port = fixture.frontends.httpPort
    for (const host of [
      'localhost',
      'localhost:99',
      '127.0.0.1',
      '[::1]:8080',
      '10.1.2.3',
      'DB.example.com.',
      'node1.lan',
      'node1',
    ]) {
      assert.equal((await httpRequest(port, '/livez', { headers: { host } })).status, 200, host)
    }
    for (const host of ['evil.com', 'localhost.evil.com', 'node1.lan.evil.com']) {
      assert.equal((await httpRequest(port, '/livez', { headers: { host } })).status, 421, host)
    }
  })

  test('pages of other sites may not send what can change state', async (t) => {
    const fixture = await fixtureFor(t)
    const port = fixture.frontends.httpPort
    const status = async (headers: Record<string, string>): Promise<number> =>
      (
        await httpRequest(port, '/nothing', {
          method: 'POST',
          headers: { host: `localhost:${port}`, ...headers },
        })
      ).status
    assert.equal(await status({ origin: 'https://evil.com' }), 403)
    assert.equal(await status({ origin: 'null' }), 403)
    assert.equal(await status({ 'sec-fetch-site': 'cross-site' }), 403)
    assert.equal(await status({ 'sec-fetch-site': 'same-site' }), 403)
    assert.equal(await status({ origin: `http://localhost:${port}` }), 404)
    assert.equal(await status({ 'sec-fetch-site': 'same-origin' }), 404)
    assert.equal(await status({}), 404)
  })

  test('headers beyond the limit are refused', async (t) => {
    const fixture = await fixtureFor(t)
    const client = await fixture.webClient()
    client.send(`GET /livez HTTP/1.1\r\nHost: localhost\r\nX: ${'a'.repeat(20_000)}\r\n\r\n`)
    await client.until(() => client.isClosed || client.hasEnded)
    assert.match(client.received, /^HTTP\/1.1 431 /)
  })

  test('R20: a client that is slow to send its headers is cut off', async (t) => {
    const fixture = await fixtureFor(t, { httpHeadersMs: 30 })
    const client = await fixture.webClient()
    client.send('GET /livez HTTP/1.1\r\nHost: localhost\r\n')
    assert.match(await client.rest(), /^HTTP\/1.1 408 /)
  })

  test('bytes that are no HTTP behind an HTTP line are refused', async (t) => {
    const fixture = await fixtureFor(t)
    const client = await fixture.webClient()
    client.send('GET /livez HTTP/1.1\r\n\x00\x01\r\n\r\n')
    assert.match(await client.rest(), /^HTTP\/1.1 400 /)
  })
})

/** A non-loopback address of this machine. */
function outerAddress(): string | null {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return all.find((address) => address.family === 'IPv4' && !address.internal)?.address ?? null
}

describe('R19: protected mode', () => {
  test('without a password a peer beyond this machine gets DENIED, and health only', async (t) => {
    const host = outerAddress()
    if (host === null) return t.skip('this machine has no address but loopback')
    const fixture = await openFixture({ host: '0.0.0.0' })
    const client = await RawClient.open(fixture.frontends.redisPort, host)
    client.command('PING')
    assert.match(await client.rest(), /^-DENIED .*--password.*--insecure.*\r\n$/)
    client.destroy()
    const port = fixture.frontends.httpPort
    assert.equal((await httpRequest(port, '/readyz', { host })).status, 200)
    assert.equal((await httpRequest(port, '/v1/kv/a', { host })).status, 403)
    assert.equal((await httpRequest(port, '/v1/kv/a')).status, 404)
    await fixture.close()
    return undefined
  })

  test('a password or --insecure lets it in', async (t) => {
    const host = outerAddress()
    if (host === null) return t.skip('this machine has no address but loopback')
    for (const config of [{ password: 'secret' }, { insecure: true }]) {
      const fixture = await openFixture({ host: '0.0.0.0', ...config })
      const client = await RawClient.open(fixture.frontends.redisPort, host)
      client.send('AUTH default secret\r\nPING\r\n')
      assert.equal(await client.takeUntil('PONG\r\n'), '+OK\r\n+PONG\r\n')
      client.destroy()
      await fixture.close()
    }
    return undefined
  })
})

describe('R19: passwords', () => {
  test('RESP wants AUTH, HTTP wants Bearer or Basic, health wants nothing', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const client = await fixture.client()
    client.send('GET a\r\nnope\r\nAUTH wrong\r\nAUTH other secret\r\nAUTH secret\r\nGET a\r\n')
    const refused = '-NOAUTH Authentication required.\r\n'
    const wrong = '-WRONGPASS invalid username-password pair or user is disabled.\r\n'
    const expected = `${refused}${refused}${wrong}${wrong}+OK\r\n$-1\r\n`
    await client.expect(expected)
    const port = fixture.frontends.httpPort
    const status = async (authorization: string): Promise<number> =>
      (await httpRequest(port, '/v1/kv/a', { headers: { authorization } })).status
    assert.equal((await httpRequest(port, '/readyz')).status, 200)
    assert.equal((await httpRequest(port, '/v1/kv/a')).status, 401)
    assert.equal(await status('Bearer nope'), 401)
    assert.equal(await status('Bearer secret'), 404)
    assert.equal(await status(`Basic ${Buffer.from('default:secret').toString('base64')}`), 404)
    // SQL calls this account root.
    assert.equal(await status(`Basic ${Buffer.from('root:secret').toString('base64')}`), 404)
    assert.equal(await status(`Basic ${Buffer.from('other:secret').toString('base64')}`), 401)
  })

  test('HELLO authenticates in the same step, and is refused without', async (t) => {
    const fixture = await fixtureFor(t, { password: 'secret' })
    const client = await fixture.client()
    client.send(
      'HELLO 3\r\nHELLO 3 AUTH default nope\r\nHELLO 3 AUTH default secret SETNAME me\r\nCLIENT GETNAME\r\n',
    )
    await eventually(() => client.received.endsWith('$2\r\nme\r\n'))
    assert.match(client.received, /^-NOAUTH HELLO must be called .*\r\n-WRONGPASS .*\r\n%7\r\n/)
  })

  test('without a password AUTH of one word explains itself', async (t) => {
    const fixture = await fixtureFor(t)
    const client = await fixture.client()
    client.send('AUTH x\r\nAUTH default x\r\n')
    await eventually(() => client.received.endsWith('+OK\r\n'))
    assert.match(client.received, /^-ERR AUTH <password> called without any password configured/)
  })
})

describe('R17: closing', () => {
  test('what was read is answered, then it half-closes; later bytes are not executed', async () => {
    const executor = new FakeExecutor({ isHolding: true })
    const fixture = await openFixture({}, executor, null, new ManualClock())
    const client = await fixture.client()
    client.send('SET a 1\r\nGET a\r\n')
    await eventually(() => executor.held === 2)
    const closed = new Promise<void>((resolve) => fixture.frontends.close(resolve))
    client.send('SET a 2\r\n')
    await assert.rejects(fixture.client())
    executor.release()
    assert.equal(await client.rest(), '+OK\r\n$1\r\n1\r\n')
    client.socket.end()
    await closed
    assert.equal(executor.held, 0)
    assert.equal(executor.openSessions, 0)
  })

  test('idle connections and connections that said nothing are closed at once', async () => {
    const fixture = await openFixture()
    const idle = await fixture.client()
    idle.command('PING')
    await idle.take(7)
    const silent = await fixture.client()
    const web = await fixture.webClient()
    web.send('GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n')
    await web.until(() => web.received.endsWith('ok\n'))
    for (const client of [idle, silent, web]) client.socket.on('end', () => client.socket.end())
    await new Promise<void>((resolve) => fixture.frontends.close(resolve))
  })
})
