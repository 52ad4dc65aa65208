/**
 * Tests of hostile and malformed HTTP requests: each gets its documented response (docs/guides/http-api.md), and
 * affects only its own connection.
 */
import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import { after, before, describe, test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { FakeExecutor } from '../../testing/frontends/fake-executor.ts'
import {
  eventually,
  fixtureFor,
  openFixture,
  type RawClient,
} from '../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../testing/frontends/real-clock.ts'

const executor = new FakeExecutor()

const fixture = await openFixture({}, executor)
/** A client that behaves, and stays connected while all others do not. */
const witness = await fixture.webClient()
before(async () => {
  witness.send('PUT /v1/kv/witness HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nalive')
  await witness.until(() => witness.received.includes('\r\n\r\n'))
  await witness.takeUntil('')
})
after(() => fixture.close())

/** `ends`: the connection is closed after the response. */
interface Case {
  readonly name: string
  readonly bytes: string
  readonly expected: RegExp
  readonly ends?: boolean
}

const HOST = 'Host: localhost\r\n'
const get = (path: string, headers = ''): string => `GET ${path} HTTP/1.1\r\n${HOST}${headers}\r\n`
const send = (method: string, path: string, headers: string, body = ''): string =>
  `${method} ${path} HTTP/1.1\r\n${HOST}${headers}\r\n${body}`
const post = (path: string, body: string, headers = ''): string =>
  send('POST', path, `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n${headers}`, body)
/** A key of 64 KiB and one byte, which no URL can carry. */
const longKey = JSON.stringify({ ops: [{ op: 'get', key: 'k'.repeat(limits.keyBytes + 1) }] })
const elsewhere = `${'A'.repeat(20)}1.${Buffer.from('node9').toString('base64url')}`
const unknownHere = `${'A'.repeat(20)}1.${Buffer.from('node1').toString('base64url')}`

const BAD = /^HTTP\/1\.1 400 /
const is = (status: number, code: string): RegExp =>
  new RegExp(`^HTTP/1\\.1 ${status} [\\s\\S]*"code":"${code}"`)
const says = (code: string, words: string): RegExp => new RegExp(`"code":"${code}"[\\s\\S]*${words}`)

const framing: readonly Case[] = [
  { name: 'no Host in HTTP/1.1', bytes: 'GET /livez HTTP/1.1\r\n\r\n', expected: BAD, ends: true },
  {
    name: 'a header without a colon',
    bytes: get('/livez', 'nonsense\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a space before the colon',
    bytes: get('/livez', 'X : 1\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a zero byte in a header',
    bytes: get('/livez', 'X: a\0b\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a bare CR in a header',
    bytes: get('/livez', 'X: a\rb\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'an unknown method',
    bytes: send('BREW', '/v1/kv/a', ''),
    expected: is(501, 'UNKNOWN_METHOD'),
    ends: true,
  },
  {
    name: 'a method of WebDAV',
    bytes: send('PROPFIND', '/v1/kv/a', ''),
    expected: is(501, 'UNKNOWN_METHOD'),
  },
  { name: 'a URL with a space', bytes: get('/v1/kv/a b'), expected: says('PROTOCOL', '%20'), ends: true },
  {
    name: 'a URL with a letter beyond ASCII',
    bytes: get('/v1/kv?prefix=\xc3\xa9'),
    expected: says('PROTOCOL', '%E2%82%AC'),
    ends: true,
  },
  {
    name: 'two lengths that differ',
    bytes: send('PUT', '/v1/kv/h', 'Content-Length: 1\r\nContent-Length: 2\r\n', 'ab'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a length and chunks',
    bytes: send('PUT', '/v1/kv/h', 'Content-Length: 3\r\nTransfer-Encoding: chunked\r\n', '0\r\n\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'an encoding behind chunked',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked, identity\r\n', '0\r\n\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a compression before the chunks',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: gzip, chunked\r\n', '0\r\n\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'an encoding that only some servers drop',
    bytes: send(
      'PUT',
      '/v1/kv/h',
      'Transfer-Encoding: identity\r\nTransfer-Encoding: chunked\r\n',
      '0\r\n\r\n',
    ),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'chunks in HTTP/1.0',
    bytes: `PUT /v1/kv/h HTTP/1.0\r\n${HOST}Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n`,
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a tunnel',
    bytes: 'CONNECT elsewhere.example:443 HTTP/1.1\r\nHost: elsewhere.example:443\r\n\r\n',
    expected: says('PROTOCOL', 'CONNECT is not supported'),
    ends: true,
  },
  {
    name: 'a header that trailers bring',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked\r\n', '0\r\nContent-Length: 5\r\n\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a flood of trailers',
    bytes: send(
      'PUT',
      '/v1/kv/h',
      'Transfer-Encoding: chunked\r\n',
      `0\r\n${'X: trailer\r\n'.repeat(4_000)}\r\n`,
    ),
    expected: is(431, 'HEADERS_TOO_LARGE'),
    ends: true,
  },
  {
    name: 'a chunk longer than it says',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked\r\n', '3\r\nabcd\r\n0\r\n\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'lines that end with LF alone',
    bytes: 'GET /livez HTTP/1.1\nHost: localhost\n\n',
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a folded header',
    bytes: get('/livez', 'X: a\r\n b\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'bytes beyond ASCII in a URL',
    bytes: get('/v1/kv/\xc3\xa9'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a wish for a WebSocket',
    bytes: get(
      '/v1/kv/witness',
      'Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n',
    ),
    expected: /^HTTP\/1\.1 200 [\s\S]*alive$/,
  },
  {
    name: 'a wish for HTTP/2',
    bytes: get(
      '/v1/kv/witness',
      'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n',
    ),
    expected: /^HTTP\/1\.1 200 [\s\S]*alive$/,
  },
  {
    name: 'a length that is no number',
    bytes: send('PUT', '/v1/kv/h', 'Content-Length: 0x10\r\n', 'a'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a negative length',
    bytes: send('PUT', '/v1/kv/h', 'Content-Length: -1\r\n', 'a'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a chunk of no size',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked\r\n', 'zz\r\nab\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a chunk of an absurd size',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked\r\n', 'FFFFFFFFFFFFFFFFF\r\nab\r\n'),
    expected: is(400, 'PROTOCOL'),
    ends: true,
  },
  {
    name: 'a flood of chunk extensions',
    bytes: send('PUT', '/v1/kv/h', 'Transfer-Encoding: chunked\r\n', `1;${'x'.repeat(40_000)}\r\na\r\n`),
    expected: is(413, 'TOO_LARGE'),
    ends: true,
  },
  {
    name: 'a flood of headers',
    bytes: get('/livez', 'X-Header: a value of some length\r\n'.repeat(1_000)),
    expected: is(431, 'HEADERS_TOO_LARGE'),
    ends: true,
  },
  {
    name: 'a huge header',
    bytes: get('/livez', `X: ${'x'.repeat(20_000)}\r\n`),
    expected: is(431, 'HEADERS_TOO_LARGE'),
    ends: true,
  },
  {
    name: 'a huge URL',
    bytes: get(`/v1/kv/${'k'.repeat(20_000)}`),
    expected: is(431, 'HEADERS_TOO_LARGE'),
    ends: true,
  },
  {
    name: 'HTTP/2 without asking',
    bytes: 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n',
    expected: /^-ERR (?:unknown command 'PRI'|Protocol error: an HTTP request line)/,
  },
  {
    name: 'rubbish behind a request',
    bytes: `${get('/livez')}\0\0\0\r\n\r\n`,
    expected: /ok\n[\s\S]* 400 /,
    ends: true,
  },
  {
    name: 'a body larger than the limit',
    bytes: send('PUT', '/v1/kv/h', `Content-Length: ${limits.valueBytes + 1}\r\n`),
    expected: is(413, 'TOO_LARGE'),
  },
  {
    name: 'an absurd length',
    bytes: send('PUT', '/v1/kv/h', 'Content-Length: 9007199254740991\r\n'),
    expected: is(413, 'TOO_LARGE'),
  },
]

const web: readonly Case[] = [
  {
    name: 'two hosts',
    bytes: 'GET /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nHost: evil.test\r\n\r\n',
    expected: says('BAD_REQUEST', 'more than one Host header'),
  },
  {
    name: 'another host in the address than in the header',
    bytes: 'GET http://evil.test/v1/kv/a HTTP/1.1\r\nHost: localhost\r\n\r\n',
    expected: is(421, 'UNKNOWN_HOST'),
  },
  {
    name: 'a user in the address',
    bytes: 'GET http://localhost@evil.test/v1/kv/a HTTP/1.1\r\nHost: localhost\r\n\r\n',
    expected: is(421, 'UNKNOWN_HOST'),
  },
  {
    name: 'an address as for proxies',
    bytes: 'GET HTTP://localhost:80/v1/kv/witness HTTP/1.1\r\nHost: localhost\r\n\r\n',
    expected: /^HTTP\/1\.1 200 [\s\S]*alive$/,
  },
  {
    name: 'a look whether anybody is here',
    bytes: send('OPTIONS', '*', ''),
    expected: /^HTTP\/1\.1 204 /,
  },
  {
    name: 'a compressed body',
    bytes: send('PUT', '/v1/kv/h', 'Content-Encoding: gzip\r\nContent-Length: 1\r\n', 'a'),
    expected: is(415, 'UNSUPPORTED_TYPE'),
  },
  {
    name: 'DNS rebinding',
    bytes: 'GET /v1/kv/a HTTP/1.1\r\nHost: evil.test\r\n\r\n',
    expected: says('UNKNOWN_HOST', 'evil.test[^"]*"[^"]*--allowed-hosts'),
  },
  {
    name: 'a host that ends like ours',
    bytes: 'GET /v1/kv/a HTTP/1.1\r\nHost: localhost.evil.test\r\n\r\n',
    expected: is(421, 'UNKNOWN_HOST'),
  },
  {
    name: 'a form of another site',
    bytes: send(
      'POST',
      '/v1/command',
      'Origin: https://evil.test\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 3\r\n',
      'a=b',
    ),
    expected: is(403, 'CROSS_SITE'),
  },
  {
    name: 'a form that says it is JSON text',
    bytes: send(
      'POST',
      '/v1/command',
      'Sec-Fetch-Site: cross-site\r\nContent-Type: text/plain\r\nContent-Length: 12\r\n',
      '["FLUSHALL"]',
    ),
    expected: is(403, 'CROSS_SITE'),
  },
  {
    name: 'an opaque origin',
    bytes: send('DELETE', '/v1/kv/a', 'Origin: null\r\n'),
    expected: is(403, 'CROSS_SITE'),
  },
  {
    name: 'a preflight that nobody is configured for',
    bytes: send('OPTIONS', '/v1/kv/a', 'Origin: https://evil.test\r\nAccess-Control-Request-Method: PUT\r\n'),
    expected: /^HTTP\/1\.1 204 (?![\s\S]*access-control-allow)/,
  },
  {
    name: 'a change in the clothes of a GET',
    bytes: get('/v1/command', 'X-HTTP-Method-Override: POST\r\n'),
    expected: is(405, 'METHOD_NOT_ALLOWED'),
  },
  {
    name: 'a line break in a key',
    bytes: get('/v1/kv/a%0d%0aSet-Cookie:%20x=1'),
    expected: /^HTTP\/1\.1 404 (?![\s\S]*\r\nset-cookie)/i,
  },
]

const values: readonly Case[] = [
  { name: 'half a percent', bytes: get('/v1/kv/a%'), expected: says('BAD_REQUEST', 'two hexadecimal') },
  {
    name: 'a percent of no digits',
    bytes: get('/v1/kv/%zz'),
    expected: says('BAD_REQUEST', 'two hexadecimal'),
  },
  {
    name: 'a broken query',
    bytes: get('/v1/kv?prefix=%1'),
    expected: says('BAD_REQUEST', 'two hexadecimal'),
  },
  { name: 'a broken path elsewhere', bytes: get('/%ff%'), expected: is(400, 'BAD_REQUEST') },
  {
    name: 'an unknown parameter',
    bytes: get('/v1/kv/a?ttl=5'),
    expected: says('BAD_REQUEST', 'a parameter name is'),
  },
  {
    name: 'a parameter twice',
    bytes: get('/v1/kv?limit=1&limit=2'),
    expected: says('BAD_REQUEST', 'given more than once'),
  },
  {
    name: 'a cursor that is none',
    bytes: get('/v1/kv?cursor=x'),
    expected: says('BAD_REQUEST', 'next_cursor'),
  },
  {
    name: 'an endless cursor',
    bytes: get(`/v1/kv?cursor=${'A'.repeat(8_000)}`),
    expected: is(400, 'BAD_REQUEST'),
  },
  {
    name: 'a cursor of another node',
    bytes: get(`/v1/kv?cursor=${elsewhere}`),
    expected: says('CURSOR_EXPIRED', 'node9'),
  },
  {
    name: 'a cursor that is guessed',
    bytes: get(`/v1/kv?cursor=${unknownHere}`),
    expected: is(410, 'CURSOR_EXPIRED'),
  },
  {
    name: 'a cursor with another range',
    bytes: get(`/v1/kv?cursor=${unknownHere}&prefix=x`),
    expected: says('BAD_REQUEST', 'cannot be combined with'),
  },
  { name: 'no items', bytes: get('/v1/kv?limit=0'), expected: says('BAD_REQUEST', 'from 1 to 10000') },
  {
    name: 'too many items',
    bytes: get('/v1/kv?limit=99999999999999999999'),
    expected: is(400, 'BAD_REQUEST'),
  },
  {
    name: 'a consistency of its own',
    bytes: get('/v1/kv/a?consistency=strong'),
    expected: says('BAD_REQUEST', 'stale'),
  },
  {
    name: 'a tag without quotes',
    bytes: get('/v1/kv/a', 'If-Match: 5\r\n'),
    expected: says('BAD_REQUEST', 'quotes'),
  },
  {
    name: 'a condition of seconds',
    bytes: send(
      'PUT',
      '/v1/kv/h',
      'If-Unmodified-Since: Sat, 29 Oct 1994 19:43:31 GMT\r\nContent-Length: 0\r\n',
    ),
    expected: says('BAD_REQUEST', 'expected If-Match'),
  },
  {
    name: 'a thousand tags',
    bytes: get('/v1/kv/a', `If-None-Match: ${'"1",'.repeat(1_000)}"1"\r\n`),
    expected: says('BAD_REQUEST', 'more than 100'),
  },
  {
    name: 'an absurd revision',
    bytes: get('/v1/kv/a', 'X-Kvorum-Min-Revision: 1e99\r\n'),
    expected: is(400, 'BAD_REQUEST'),
  },
  {
    name: 'an absurd event id',
    bytes: get('/v1/watch', 'Last-Event-ID: 1-2-3\r\n'),
    expected: says('BAD_REQUEST', '42-0'),
  },
  {
    name: 'an unknown format',
    bytes: get('/v1/watch?format=xml'),
    expected: says('BAD_REQUEST', 'sse, ndjson'),
  },
  {
    name: 'an endless idempotency key',
    bytes: send('PUT', '/v1/kv/h', `Idempotency-Key: ${'k'.repeat(300)}\r\nContent-Length: 0\r\n`),
    expected: says('BAD_REQUEST', '1 to 240'),
  },
]

const bodies: readonly Case[] = [
  { name: 'no JSON', bytes: post('/v1/batch', '{"ops":'), expected: says('BAD_REQUEST', 'not JSON') },
  { name: 'no body', bytes: post('/v1/batch', ''), expected: is(400, 'BAD_REQUEST') },
  {
    name: 'no UTF-8',
    bytes: post('/v1/batch', '{"ops":"\xff"}'),
    expected: says('BAD_REQUEST', 'not UTF-8'),
  },
  {
    name: 'a tower of brackets',
    bytes: post('/v1/batch', '['.repeat(500_000)),
    expected: says('TOO_LARGE', 'jsonDepth'),
  },
  {
    name: 'too many objects',
    bytes: post('/v1/batch', `[${'{},'.repeat(limits.jsonValues / 4)}0]`),
    expected: says('TOO_LARGE', 'jsonValues'),
  },
  {
    name: 'too many numbers',
    bytes: post('/v1/command', `[${'0,'.repeat(limits.jsonValues)}0]`),
    expected: says('TOO_LARGE', 'jsonValues'),
  },
  {
    name: 'too many names',
    bytes: post(
      '/v1/txn',
      `{${Array.from({ length: limits.jsonNames }, (_, at) => `"k${at}":0,`).join('')}"":0}`,
    ),
    expected: says('TOO_LARGE', 'jsonNames'),
  },
  {
    name: 'a prototype',
    bytes: post('/v1/batch', '{"__proto__":{"ops":[]}}'),
    expected: says('BAD_REQUEST', '__proto__'),
  },
  {
    name: 'bad base64',
    bytes: post('/v1/batch', '{"ops":[{"op":"get","key_base64":"*"}]}'),
    expected: says('BAD_REQUEST', 'base64'),
  },
  {
    name: 'a key beyond the limit',
    bytes: post('/v1/batch', longKey),
    expected: says('BAD_REQUEST', 'limit is 65536'),
  },
  {
    name: 'too many operations',
    bytes: post('/v1/batch', `{"ops":[${'1,'.repeat(limits.kvOperations)}1]}`),
    expected: is(413, 'TOO_LARGE'),
  },
  {
    name: 'a form',
    bytes: send('POST', '/v1/batch', 'Content-Length: 3\r\n', 'a=b'),
    expected: is(415, 'UNSUPPORTED_TYPE'),
  },
  {
    name: 'a command of the connection',
    bytes: post('/v1/command', '["MULTI"]'),
    expected: is(400, 'COMMAND_FAILED'),
  },
  {
    name: 'a command that does not exist',
    bytes: post('/v1/command', '["\\u0000"]'),
    expected: is(400, 'BAD_REQUEST'),
  },
]

/** Sends the bytes of a case and returns the complete response. */
async function answerTo({ bytes, ends }: Case): Promise<string> {
  const client = await fixture.webClient()
  client.send(bytes)
  if (ends === true) {
    const answer = await client.rest()
    client.destroy()
    return answer
  }
  await client.until(() => isComplete(client.received) || client.hasEnded || client.isClosed)
  const answer = client.received
  client.destroy()
  return answer
}

/** Whether the text is a complete HTTP response, or a complete RESP error. */
function isComplete(text: string): boolean {
  if (text.startsWith('-')) return text.endsWith('\r\n')
  const end = text.indexOf('\r\n\r\n')
  if (end < 0) return false
  const length = Number(/content-length: (\d+)/i.exec(text)?.[1] ?? 0)
  return text.length >= end + 4 + length
}

describe('requests that are not right get the documented answer', () => {
  for (const one of [...framing, ...web, ...values, ...bodies]) {
    test(one.name, async () => {
      assert.match(await answerTo(one), one.expected)
      await assertWitness()
    })
  }
})

/** The client that behaves is still served, on the same connection. */
async function assertWitness(): Promise<void> {
  witness.send(get('/v1/kv/witness'))
  await witness.until(() => witness.received.endsWith('alive') || witness.isClosed)
  assert.match(await witness.takeUntil('alive'), /^HTTP\/1\.1 200 /)
}

describe('R20: clients that are slow, or leave', () => {
  test('a request that never ends is cut off, with 408', async (t) => {
    const impatient = await fixtureFor(t, { httpHeadersMs: 300 }, executor)
    const cases = ['GET /livez HTTP/1.1\r\nHost:', send('PUT', '/v1/kv/h', 'Content-Length: 10\r\n', 'abc')]
    const clients = await Promise.all(cases.map(() => impatient.webClient()))
    for (const [i, client] of clients.entries()) client.send(cases[i] as string)
    for (const client of clients) assert.match(await client.rest(), is(408, 'REQUEST_TIMEOUT'))
  })

  test('a request that is cut short executes nothing', async () => {
    executor.isRecording = true
    for (const bytes of [
      'PUT /v1/kv/cut HT',
      send('PUT', '/v1/kv/cut', '').slice(0, -2),
      send('PUT', '/v1/kv/cut', 'Content-Length: 10\r\n', 'abc'),
      send('PUT', '/v1/kv/cut', 'Transfer-Encoding: chunked\r\n', '3\r\nabc\r\n'),
    ]) {
      const client = await fixture.webClient()
      client.send(bytes)
      client.socket.end()
      const answer = await client.rest()
      assert.doesNotMatch(answer, /^HTTP\/1\.1 2/)
    }
    assert.deepEqual(executor.seen, [])
    executor.isRecording = false
    await assertWitness()
  })

  test('a client that does not take its answers is cut off', async (t) => {
    const large = new FakeExecutor()
    const patient = await openFixture({}, large)
    const path = '/v1/kv/large'
    await patient.http(path, {
      method: 'PUT',
      body: Buffer.alloc(limits.valueBytes, 'x'),
    })
    await patient.close()
    const impatient = await fixtureFor(t, { httpHeadersMs: 100 }, large)
    const client = await impatient.webClient()
    client.socket.pause()
    // More than the kernel's buffers take.
    const count = 6
    client.send(get(path).repeat(count))
    await eventually(() => impatient.frontends.frontend.stats.httpRequests === count)
    // The connection's session ends with its socket.
    await eventually(() => large.openSessions === 0)
    client.socket.resume()
    await client.until(() => client.isClosed || client.hasEnded)
    assert.ok(client.received.length < count * limits.valueBytes)
    client.destroy()
  })

  test('many large bodies at a time wait until there is room, and are refused when none comes', async () => {
    const impatient = await openFixture({ httpHeadersMs: 1_000 }, executor)
    const count = limits.httpBodiesBytes / limits.valueBytes
    const head = send('PUT', '/v1/kv/h', `Expect: 100-continue\r\nContent-Length: ${limits.valueBytes}\r\n`)
    const clients = await Promise.all(Array.from({ length: count + 2 }, () => impatient.webClient()))
    const asked = (): RawClient[] => clients.filter((client) => client.received.includes('100 Continue'))
    for (const client of clients) client.send(head)
    await eventually(() => asked().length === count)
    // A body sent without waiting for 100 Continue stays unread, and small ones overtake it.
    const hasty = await impatient.webClient()
    hasty.send(send('PUT', '/v1/kv/h', `Content-Length: ${limits.valueBytes}\r\n`))
    hasty.send(Buffer.alloc(limits.valueBytes))
    for (let i = 0; i < 20; i++) {
      const small = await impatient.http('/v1/kv/h', { method: 'PUT', body: 'small' })
      assert.ok(small.status < 300)
    }
    const read = [...impatient.frontends.frontend.sockets].map((socket) => (socket as Socket).bytesRead)
    assert.ok(Math.max(...read) < 512 * 1024, String(Math.max(...read)))
    hasty.destroy()
    assert.equal(asked().length, count)
    asked()[0]?.destroy()
    await eventually(() => asked().length === count + 1)
    const [last] = clients.filter((client) => !asked().includes(client))
    assert.match((await last?.rest()) ?? '', is(429, 'OVERLOADED'))
    await impatient.close()
    await assertWitness()
  })
})

test('the words of a long command are read without stalling the node', async (t) => {
  const own = await fixtureFor(t, {}, new FakeExecutor({ clock: realClock }))
  const body = `["NOSUCH"${',1.0'.repeat(300_000)}]`
  // Buffers are counted rather than time, which would include collecting the garbage of other tests.
  let [made, most] = [0, 0]
  const { from } = Buffer
  Buffer.from = ((...args: Parameters<typeof from>) => {
    most = Math.max(most, ++made)
    return from(...args)
  }) as typeof from
  const timer = setInterval(() => {
    made = 0
  }, 1)
  t.after(() => {
    clearInterval(timer)
    Buffer.from = from
  })
  const response = await fetch(`http://127.0.0.1:${own.frontends.httpPort}/v1/command`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  })
  assert.match(await response.text(), /the command is \\"nosuch/)
  assert.ok(most > 100 && most < 100_000, `${most} buffers in one iteration`)
})
