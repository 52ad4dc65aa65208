/** Tests of cross-protocol detection: which lines count as HTTP, and that nothing after them is executed. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { encodeWords, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { isHttpLine, isRequestLine } from './http-line.ts'

describe('isHttpLine()', () => {
  const http = [
    'GET / HTTP/1.1',
    'GET / HTTP/1.1\r',
    ' GET /a b HTTP/1.0',
    'GET /a\rb HTTP/1.1',
    'SET /v1/x HTTP/1.1',
    'get http://127.0.0.1:6379/ HTTP/1.1',
    'PRI * HTTP/2.0',
    'POST /',
    'post',
    'HTTP/1.1 200 OK',
    ' HTTP/1.1',
    'Host: localhost:6379',
    'host:localhost',
    'User-Agent: curl/8',
    'Content-Length:\t5',
    'Cookie:',
  ]
  const commands = [
    '',
    '\r',
    'PING',
    'SET note Host: example',
    'SET note POST / HTTP/1.1',
    'SET note HTTP/1.1',
    'SET note "GET / HTTP/1.1"',
    'SET host: b',
    'GET user:1',
    'user:1 2',
    'POSTS a',
    ': a',
    '{"type": "REPLICATE"}',
    'SET /a HTTP/1.1x',
  ]
  for (const line of http)
    test(`${JSON.stringify(line)} is HTTP`, () => assert.ok(isHttpLine(Buffer.from(line))))
  for (const line of commands) {
    test(`${JSON.stringify(line)} is none`, () => assert.ok(!isHttpLine(Buffer.from(line))))
  }

  test('a request line needs a method or a target of HTTP', () => {
    assert.ok(isRequestLine(Buffer.from('PUT a HTTP/1.1')))
    assert.ok(!isRequestLine(Buffer.from('SET a HTTP/1.1')))
  })
})

const evil = { resp: encodeWords(['SET', 'evil', '1']).toString(), line: 'SET evil 1\r\n' }
const REQUEST = 'POST /x HTTP/1.1\r\nHost: a\r\nContent-Type: text/plain\r\n\r\n'
/** Attempts to smuggle a command through HTTP, as lists of packets. */
const ways: Record<string, (body: string) => string[]> = {
  'a request behind a line': (body) => ['GET a\r\n', REQUEST + body],
  'a request behind a command in the same packet': (body) => [`GET a\r\n${REQUEST}${body}`],
  'a request cut into bytes': (body) => ['GET a\r\n', ...REQUEST, body],
  'a request line with commands in its target': (body) => [`GET /\r\n${body} HTTP/1.1\r\nHost: a\r\n\r\n`],
  'headers alone': (body) => ['GET a\r\n', `User-Agent: x\r\n${body}`],
  'a header that ends with a line feed only': (body) => ['GET a\r\n', `Host: a\n${body}`],
  'a method that is a command': (body) => ['GET a\r\n', `SET /evil HTTP/1.1\r\n${body}`],
  'an answer': (body) => ['GET a\r\n', `HTTP/1.1 200 OK\r\n${body}`],
  'a request behind an empty line': (body) => [`\r\n${REQUEST}${body}`],
}

for (const inline of ['resp', 'plain', 'json'] as const) {
  describe(`HTTP among commands of a port with --inline ${inline}`, () => {
    for (const [way, packets] of Object.entries(ways)) {
      test(`${way}: nothing is executed, the connection ends, and it is told once`, async (t) => {
        const fixture = await fixtureFor(t, { inline })
        fixture.executor.isRecording = true
        const bodies = way.includes('target') ? [evil.line] : [evil.line, evil.resp]
        for (const body of bodies) {
          for (const open of [fixture.client, fixture.webClient]) {
            const client = await open()
            for (const packet of packets(body)) {
              client.send(packet)
              await new Promise((resolve) => setImmediate(resolve))
            }
            assert.match(await client.rest(), /HTTP request line or header was sent as a command[^\n]*\n$/)
          }
        }
        const names = fixture.executor.seen.map(({ command }) => command.spec.name)
        assert.ok(!names.includes('set'), String(names))
        assert.equal(fixture.frontends.frontend.stats.connectionsRejected, 2 * bodies.length)
        assert.equal(fixture.logs.filter(({ level }) => level === 'warn').length, 1)
      })
    }
  })
}

test('as redis-server: POST and host: end the connection as names in arrays, too, and as values never', async (t) => {
  const fixture = await fixtureFor(t)
  for (const name of ['POST', 'hOst:']) {
    const client = await fixture.client()
    client.command('SET', 'Host: x', 'POST / HTTP/1.1\r\nHost: x\r\n')
    client.send('SET note "Host: example"\r\n')
    client.command(name, 'x')
    client.command('SET', 'evil', '1')
    assert.match(
      await client.rest(),
      /^\+OK\r\n\+OK\r\n-ERR [^\n]*HTTP request line or header was sent as a command[^\n]*\r\n$/,
    )
  }
})

test('text lines with such words in keys and values are commands', async (t) => {
  for (const inline of ['plain', 'json'] as const) {
    const fixture = await fixtureFor(t, { inline })
    const client = await fixture.client()
    client.send('SET host: HTTP/1.1\nGET host:\n')
    await client.until(() => client.received.split('\n').length === 3)
    assert.match(client.received.split('\n')[1] as string, /HTTP\/1\.1/)
  }
})
