/** Security tests of the web console, without a browser: its public files, its cookie and its tickets. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import type { PollResponse } from '../../console/wire.ts'
import { FAILURES_MAX } from '../../engine/accounts/commands.ts'
import { UNKNOWN_BACKUPS } from '../../protocol/backup-status.ts'
import { httpRequest } from '../../testing/clients/http-client.ts'
import { LiveSocket } from '../../testing/clients/live-socket.ts'
import {
  bootOf,
  ConsoleFixture,
  MINUTE_MS,
  PASSWORD,
  SCRIPT,
} from '../../testing/frontends/console-fixture.ts'
import { eventually, type RawClient } from '../../testing/frontends/frontend-fixture.ts'

const POSTED = ['', '/login', '/session', '/logout', '/look', '/leave'].map((end) => `/console${end}`)
const ALL = ['cookie', 'look', 'handover']
const APP = 'https://app.example'

// --- Public files ---

test('the page may run its own files only, reach members only, and is neither framed nor kept', async (t) => {
  const node = await ConsoleFixture.open(t)
  const addresses = [
    'db2.example:8080',
    "x; script-src 'unsafe-inline':1",
    '*:80',
    '0.0.0.0:1',
    '[::2]:1',
    '',
  ]
  const peers = addresses.map((httpAddress, i) => ({
    member: { name: `n${i + 2}`, peerId: i + 2, peerAddress: '' },
    httpAddress,
  }))
  Object.assign(node.fixture.executor.overrides, { peers })
  const page = await node.ask('/console')
  assert.deepEqual(page.headers['content-security-policy']?.split('; '), [
    "default-src 'none'",
    ...['script', 'style', 'img'].map((kind) => `${kind}-src 'self'`),
    "connect-src 'self' http://db2.example:8080",
    "form-action 'self' http://db2.example:8080",
    "base-uri 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ])
  const names = ['x-frame-options', 'x-content-type-options', 'cache-control', 'set-cookie']
  assert.deepEqual(
    names.map((name) => page.headers[name]),
    ['DENY', 'nosniff', 'no-store', undefined],
  )
  assert.deepEqual(bootOf(page).members, [{ name: 'n2', origin: 'http://db2.example:8080' }])
  assert.equal(
    (await node.ask('/console', { headers: { host: 'rebound.example' } })).json().code,
    'UNKNOWN_HOST',
  )
})

test('only the built files are served', async (t) => {
  const node = await ConsoleFixture.open(t)
  const path = `/console/files/${SCRIPT}`
  const { text, headers } = await node.ask(path, { headers: { 'accept-encoding': 'gzip;q=0' } })
  assert.deepEqual(
    [text, headers['content-type'], headers['x-content-type-options'], headers['cache-control']],
    ['start()', 'text/javascript; charset=utf-8', 'nosniff', 'public, max-age=31536000, immutable'],
  )
  const packed = await node.ask(path, { headers: { 'accept-encoding': 'br, gzip' } })
  assert.equal(gunzipSync(packed.body).toString(), text)
  const others = [
    'index.html',
    'notes.json',
    `.%2f${SCRIPT}`,
    `..%2ffiles%2f${SCRIPT}`,
    `${SCRIPT}%00`,
    '__proto__',
  ]
  for (const name of [...others, 'gone-AbCd1234.js']) {
    const answer = await node.ask(`/console/files/${name}`)
    assert.deepEqual([answer.status, answer.headers['cache-control']], [404, 'no-store'], name)
  }
})

test('the port that serves only probes has nothing of it', async (t) => {
  const { redisPort } = (await ConsoleFixture.open(t)).fixture.frontends
  for (const path of ['/console', `/console/files/${SCRIPT}`]) {
    assert.equal((await httpRequest(redisPort, path)).status, 404, path)
  }
  for (const path of POSTED) {
    assert.equal((await httpRequest(redisPort, path, { method: 'POST' })).status, 404, path)
  }
})

test('bodies past their limit are refused before they are sent', async (t) => {
  const { fixture } = await ConsoleFixture.open(t)
  for (const path of POSTED) {
    const length = (path === '/console' ? 4 * 1024 : 16) * 1024 + 1
    const client = await fixture.webClient()
    client.send(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n`)
    client.send(`Content-Length: ${length}\r\n\r\n`)
    assert.equal(await client.take(12), 'HTTP/1.1 413', path)
  }
})

test('no refusal makes a browser ask for a password in front of the console; programs are asked as ever', async (t) => {
  const node = await ConsoleFixture.open(t)
  const refusals = [
    await node.post('/v1/command', ['PING']),
    await node.post('/v1/api/sql', { sql: 'SELECT 1' }),
    await node.ask('/v1/live', { headers: { 'x-kvorum-console': '1' } }),
    await node.post('/console/login', { password: 'wrong' }),
    await node.look('no ticket'),
  ]
  for (const [i, { status, headers }] of refusals.entries()) {
    assert.equal(status, 401, `${i}`)
    assert.doesNotMatch(headers['www-authenticate'] ?? '', /Basic/, `${i}`)
  }
  assert.equal((await node.ask('/v1/kv/k')).headers['www-authenticate'], 'Bearer, Basic realm="kvorum"')
  const headers = { authorization: `Bearer ${PASSWORD}`, cookie: 'kvorum_console_c1=stale' }
  assert.equal((await node.ask('/v1/kv/k', { headers })).status, 404)
  const naming = await node.ask('/v1/command', { method: 'POST', body: ['CLIENT', 'SETNAME', 'a'], headers })
  assert.match(naming.text, /not available over HTTP/)
})

// --- The cookie ---

test('the cookie is hidden from scripts and other sites, and Secure for a page that came by TLS', async (t) => {
  const node = await ConsoleFixture.open(t)
  const body = { password: PASSWORD }
  const plain = await node.post('/console/login', body)
  const form = /^kvorum_console_c1=([\w.-]+); Path=\/; Max-Age=1800; HttpOnly; SameSite=Strict$/
  const [, token = ''] = form.exec(plain.headers['set-cookie'] ?? '') ?? []
  assert.equal(plain.text.includes(token), false)
  assert.equal(plain.headers['cache-control'], 'no-store')
  const secure = await node.post('/console/login', body, { origin: node.origin.replace('http', 'https') })
  assert.match(secure.headers['set-cookie'] ?? '', /; Secure$/)
})

test('the cookie counts only with the header, from the own origin', async (t) => {
  const node = await ConsoleFixture.open(t, { corsOrigins: [APP] })
  const { cookie } = await node.logIn()
  const marked = { cookie, 'x-kvorum-console': '1' }
  assert.equal((await node.ask('/v1/kv/k', { headers: marked })).status, 404)
  assert.equal((await node.ask('/v1/kv/k', { headers: { cookie } })).status, 401)
  for (const from of [
    { origin: 'http://127.0.0.1:1' },
    { origin: APP },
    { origin: 'null' },
    { 'sec-fetch-site': 'same-site' },
  ]) {
    assert.equal((await node.ask('/v1/kv/k', { headers: { ...marked, ...from } })).status, 401)
    for (const route of ['login', 'session', 'logout']) {
      const answer = await node.post(`/console/${route}`, { password: PASSWORD }, { cookie, ...from })
      assert.deepEqual([answer.json().code, answer.headers['set-cookie']], ['CROSS_SITE', undefined])
    }
  }
  const asking = { origin: APP, 'access-control-request-method': 'POST' }
  const { headers } = await node.ask('/v1/command', { method: 'OPTIONS', headers: asking })
  assert.doesNotMatch(headers['access-control-allow-headers'] as string, /console|\*/)
  assert.equal(headers['access-control-allow-credentials'], undefined)
})

test('the cookie logs no WebSocket in', async (t) => {
  const node = await ConsoleFixture.open(t)
  const { cookie } = await node.logIn()
  const client = await node.fixture.webClient()
  client.send(
    'GET /v1/ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n' +
      'Sec-WebSocket-Version: 13\r\n' +
      `Sec-WebSocket-Key: ${'A'.repeat(22)}==\r\nX-Kvorum-Console: 1\r\nCookie: ${cookie}\r\n\r\n`,
  )
  await client.until(() => client.received.includes('\r\n\r\n'))
  const passing = setInterval(() => node.clock.pass(100), 1)
  await client.until(() => client.received.includes('auth_')).finally(() => clearInterval(passing))
  assert.match(client.received, /^HTTP\/1.1 101.*Authentication timeout/s)
})

test('wrong passwords are logged, lock an account, and make an address wait', async (t) => {
  const node = await ConsoleFixture.open(t)
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password')
  const code = async (user: string, password: string): Promise<unknown> =>
    (await node.post('/console/login', { user, password })).json().code
  for (let i = 0; i < FAILURES_MAX; i++) assert.equal(await code('ann', 'wrong'), 'WRONG_PASSWORD')
  assert.equal(await code('ann', 'ann-password'), 'ACCOUNT_LOCKED')
  for (let i = FAILURES_MAX; i < 20; i++) assert.equal(await code('root', 'wrong'), 'WRONG_PASSWORD')
  assert.equal(await code('root', PASSWORD), 'TOO_MANY_ATTEMPTS')
  assert.equal(node.fixture.logs.filter(({ message }) => message === 'Wrong password').length, 20)
  node.clock.pass(1_000)
  await node.logIn()
})

/** A watch and a live query, opened as the page does, or with the credentials of another header. */
async function openStreams(node: ConsoleFixture, value: string, header = 'Cookie'): Promise<RawClient[]> {
  const sql = "CREATE TABLE IF NOT EXISTS default.t (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC')"
  const headers = { authorization: `Bearer ${PASSWORD}` }
  assert.equal((await node.ask('/v1/api/sql', { method: 'POST', body: { sql }, headers })).status, 200)
  const open = async (path: string): Promise<RawClient> => {
    const client = await node.fixture.webClient()
    const page = header === 'Cookie' ? 'X-Kvorum-Console: 1\r\n' : ''
    client.send(`GET ${path} HTTP/1.0\r\nHost: localhost\r\n${page}${header}: ${value}\r\n\r\n`)
    await client.until(() => client.received.includes('retry: 500'))
    return client
  }
  return Promise.all(['/v1/watch?prefix=', '/v1/live?sql=SELECT+*+FROM+default.t'].map(open))
}

const ended = (streams: readonly RawClient[]): Promise<unknown> =>
  Promise.all(streams.map((one) => one.rest()))

test('watches and live queries end at logout, here and at the members that are told', async (t) => {
  const [node, other] = [await ConsoleFixture.open(t), await ConsoleFixture.open(t)]
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password', '~*', '+@all')
  const [root, second, ann] = [
    await node.logIn(),
    await node.logIn(),
    await node.logIn('ann', 'ann-password'),
  ]
  await openStreams(node, second.cookie)
  const elsewhere = await openStreams(other, root.cookie)
  for (const { cookie } of [root, ann]) {
    const streams = await openStreams(node, cookie)
    await node.post('/console/logout', {}, { cookie })
    await ended(streams)
  }
  assert.equal(node.fixture.executor.live.count, 1, 'the other session keeps its live query')
  await other.ask('/console/leave', {
    method: 'POST',
    body: root.lookTicket,
    headers: { origin: node.origin },
  })
  await ended(elsewhere)
})

test("watches and live queries end when their cookie expires, and when root's password changes", async (t) => {
  const node = await ConsoleFixture.open(t)
  const login = await node.logIn()
  node.clock.pass(30 * MINUTE_MS - 10_000)
  const expiring = await openStreams(node, login.cookie)
  const renewed = await openStreams(node, (await node.renew(login)).cookie)
  node.clock.pass(10_000)
  await ended(expiring)
  assert.equal(node.fixture.executor.live.count, 1)
  node.fixture.frontends.frontend.credentials.change('another', '')
  node.clock.pass(5_000)
  await ended(renewed)
})

test('a logout also ends the streams at a member that the browser does not reach', async (t) => {
  const node = await ConsoleFixture.open(t)
  const other = await ConsoleFixture.open(t, {}, 'c1', node.fixture.executor)
  const [leaving, staying] = [await node.logIn(), await node.logIn()]
  const streams = await openStreams(other, leaving.cookie)
  await openStreams(other, staying.cookie)
  await node.post('/console/logout', {}, { cookie: leaving.cookie })
  await ended(streams)
  const { live, effects } = node.fixture.executor
  assert.equal(live.count, 1)
  const listeners = effects.listenerCount
  await openStreams(other, staying.cookie)
  assert.equal(effects.listenerCount, listeners, 'more streams add no work to each write')
})

test('streams that were opened with a bearer token end with the token', async (t) => {
  const node = await ConsoleFixture.open(t)
  const { executor, frontends } = node.fixture
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password', '~*', '+@all')
  const open = async (user: string, password: string): Promise<RawClient[]> => {
    const { text } = await node.ask('/v1/api/auth/login', { method: 'POST', body: { user, password } })
    return openStreams(node, `Bearer ${JSON.parse(text).access_token}`, 'Authorization')
  }
  const expiring = [...(await open('root', PASSWORD)), ...(await open('ann', 'ann-password'))]
  node.clock.pass(24 * 60 * MINUTE_MS - 10_000)
  const [root, ann] = [await open('root', PASSWORD), await open('ann', 'ann-password')]
  assert.equal(executor.live.count, 4)
  node.clock.pass(10_000)
  await ended(expiring)
  assert.equal(executor.live.count, 2)
  await node.command('KVORUM', 'TOKENS', 'ROTATE')
  node.clock.pass(5_000)
  await ended(ann)
  assert.equal(executor.live.count, 1)
  frontends.frontend.credentials.change('another', '')
  node.clock.pass(5_000)
  await ended(root)
})

test('a WebSocket that authenticates again keeps its watches until the new token ends', async (t) => {
  const node = await ConsoleFixture.open(t)
  const socket = await LiveSocket.in(node.fixture.frontends.httpPort, PASSWORD)
  const renew = async (): Promise<void> => {
    const body = { user: 'root', password: PASSWORD }
    const { text } = await node.ask('/v1/api/auth/login', { method: 'POST', body })
    socket.send({ type: 'authenticate', method: 'jwt', token: JSON.parse(text).access_token })
  }
  const heard = (what: string, count: number) =>
    eventually(() => socket.texts.filter((text) => text.includes(what)).length === count)
  await renew()
  socket.send({ type: 'watch', subscription_id: 'w', query: 'key=k' })
  await heard('progress', 1)
  const wallMs = t.mock.method(node.clock, 'wallMs')
  const passHours = (hours: number): void => {
    const nowMs = node.clock.wallMs() + hours * 60 * MINUTE_MS
    wallMs.mock.mockImplementation(() => nowMs)
    node.fixture.frontends.frontend.streamChecks.run()
  }
  passHours(23)
  await renew()
  await heard('auth_success', 3)
  passHours(2)
  await node.command('SET', 'k', 'v')
  await heard('"put"', 1)
  passHours(23)
  assert.match(await socket.end(), /1008/)
})

test('logging out ends that session alone: here, and at the members that are told', async (t) => {
  const [node, other] = [await ConsoleFixture.open(t), await ConsoleFixture.open(t)]
  const [first, second] = [await node.logIn(), await node.logIn()]
  const { headers } = await node.post('/console/logout', {}, { cookie: (await node.renew(first)).cookie })
  assert.match(headers['set-cookie'] ?? '', /^kvorum_console_c1=; Path=\/; Max-Age=0;/)
  assert.deepEqual([await node.validCredentials(first), await node.validCredentials(second)], [[], ALL])
  assert.deepEqual(await other.validCredentials(first, node.origin), ALL)
  await other.ask('/console/leave', {
    method: 'POST',
    body: first.lookTicket,
    headers: { origin: node.origin },
  })
  assert.deepEqual(await other.validCredentials(first, node.origin), [])
  assert.ok(node.fixture.logs.some(({ message }) => message === 'Logged out of the console'))
})

test('tickets hold for 5 minutes, the cookie for 30, and nothing beyond 12 hours', async (t) => {
  const node = await ConsoleFixture.open(t)
  const idle = await node.logIn()
  node.clock.pass(5 * MINUTE_MS)
  assert.deepEqual(await node.validCredentials(idle), ['cookie'])
  node.clock.pass(25 * MINUTE_MS)
  assert.deepEqual(await node.validCredentials(idle), [])
  let login = await node.logIn()
  for (const minutes of [...Array<number>(24).fill(29), 23]) {
    node.clock.pass(minutes * MINUTE_MS)
    login = await node.renew(login)
  }
  const moved = (await node.move(login.handoverTicket)).headers['set-cookie']?.split(';')[0] ?? ''
  login = await node.renew({ ...login, cookie: moved })
  assert.deepEqual(await node.validCredentials(login), ALL)
  node.clock.pass(MINUTE_MS)
  assert.deepEqual(await node.validCredentials(login), [])
  assert.equal((await node.post('/console/session', {}, { cookie: login.cookie })).text, 'null')
})

test("root's session ends with the password that he gave, though it was renewed during the rotation", async (t) => {
  const node = await ConsoleFixture.open(t)
  const { credentials } = node.fixture.frontends.frontend
  const before = await node.logIn()
  credentials.change('new', PASSWORD)
  const [renewed, late, fresh] = [
    await node.renew(before),
    await node.logIn(),
    await node.logIn('root', 'new'),
  ]
  credentials.change('new', '')
  for (const login of [before, renewed, late]) assert.deepEqual(await node.validCredentials(login), [])
  assert.deepEqual(await node.validCredentials(fresh), ALL)
})

test("an account's session ends with its password, and with the account", async (t) => {
  const node = await ConsoleFixture.open(t)
  const make = ['ACL', 'SETUSER', 'ann', 'on', '>ann-password']
  for (const end of [
    ['ACL', 'SETUSER', 'ann', 'off'],
    ['ACL', 'SETUSER', 'ann', 'resetpass', '>another-password'],
    ['KVORUM', 'TOKENS', 'ROTATE'],
    ['ACL', 'DELUSER', 'ann'],
  ]) {
    await node.command(...make)
    const login = await node.logIn('ann', 'ann-password')
    assert.deepEqual(await node.validCredentials(login), ALL)
    await node.command(...end)
    if (end.includes('DELUSER')) await node.command(...make)
    assert.deepEqual(await node.validCredentials(login), [], end.join(' '))
  }
})

test('an account has its privileges and no more, as they are at each request', async (t) => {
  const node = await ConsoleFixture.open(t)
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password', '~ann:*', '+get')
  const [ann, root] = [await node.logIn('ann', 'ann-password'), await node.logIn()]
  for (const line of [
    'GET k',
    'INFO',
    'CLIENT LIST',
    'CLIENT KILL ID 999',
    'KVORUM BACKUP LIST',
    'SLOWLOG GET',
    'ACL LIST',
  ]) {
    const statuses = [ann, root].map(
      async ({ cookie }) => (await node.post('/v1/command', line.split(' '), { cookie })).status,
    )
    assert.deepEqual(await Promise.all(statuses), [403, 200], line)
  }
  const metrics = async (): Promise<PollResponse['figures']> =>
    (await node.look(ann.lookTicket)).json<PollResponse>().figures
  assert.equal(await metrics(), null)
  await node.command('ACL', 'SETUSER', 'ann', '+info')
  assert.equal((await metrics())?.role, 'leader')
})

test('R7: a poll has the figures of backups that a page of the previous release reads', async (t) => {
  const node = await ConsoleFixture.open(t)
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password', '+info')
  const { lookTicket } = await node.logIn('ann', 'ann-password')
  assert.partialDeepStrictEqual((await node.look(lookTicket)).json<PollResponse>().figures, {
    backups: node.fixture.executor.backupFigures,
  })
})

test('only an account that may take backups sees why they fail', async (t) => {
  const node = await ConsoleFixture.open(t)
  const problems = [{ kind: 'backup', text: 'It failed', cause: 'the secret bucket refused' }] as const
  node.fixture.executor.backupStatus = { ...UNKNOWN_BACKUPS, state: 'failing', problems }
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password', '+kvorum|status')
  const ann = await node.logIn('ann', 'ann-password')
  const seenWith = async (rule: string): Promise<string[]> => {
    await node.command('ACL', 'SETUSER', 'ann', rule)
    const replies = [
      node.look(ann.lookTicket),
      node.post('/v1/command', ['KVORUM', 'STATUS'], { cookie: ann.cookie }),
    ]
    return (await Promise.all(replies)).map(
      (reply) =>
        JSON.stringify(reply.json())
          .match(/It failed|secret/g)
          ?.join() ?? '',
    )
  }
  assert.deepEqual(await seenWith('-info'), ['', 'It failed'])
  assert.deepEqual(await seenWith('+info'), ['It failed', 'It failed'])
  assert.deepEqual(await seenWith('+kvorum|backup'), ['It failed,secret', 'It failed,secret'])
})

test('without a password everybody is root and has no cookie; other sites get nothing all the same', async (t) => {
  const node = await ConsoleFixture.open(t, { password: '' })
  await node.command('ACL', 'SETUSER', 'ann', 'on', '>ann-password')
  const login = await node.logIn('ann', 'ann-password')
  assert.deepEqual([login.user, login.hasPassword, login.cookie], ['root', false, ''])
  assert.equal(bootOf(await node.move(login.handoverTicket)).carried, '{}')
  assert.equal((await node.post('/console/session', {}, { origin: APP })).status, 403)
  assert.equal((await node.look('', APP)).status, 401)
  assert.equal(bootOf(await node.move('', APP)).carried, null)
})

// --- Tickets ---

test('no token does the work of another kind', async (t) => {
  const node = await ConsoleFixture.open(t)
  const login = await node.logIn()
  const { tokens } = node.fixture.frontends.frontend
  const kinds = {
    ...{ cookie: login.token, look: login.lookTicket, handover: login.handoverTicket },
    ...{ access: tokens.issue('access').text, refresh: tokens.issue('refresh').text, password: PASSWORD },
  }
  for (const [kind, token] of Object.entries(kinds)) {
    const isOfConsole = ['cookie', 'look', 'handover'].includes(kind)
    const shown = { ...login, cookie: `kvorum_console_c1=${token}`, lookTicket: token, handoverTicket: token }
    assert.deepEqual(await node.validCredentials(shown), isOfConsole ? [kind] : [], kind)
    if (!isOfConsole) continue
    const headers = { authorization: `Bearer ${token}` }
    assert.equal((await node.ask('/v1/kv/k', { headers })).status, 401, kind)
    assert.equal((await node.ask('/v1/api/auth/refresh', { method: 'POST', headers })).status, 401, kind)
  }
})

test('none holds at another cluster with the same password, and no ticket from another page', async (t) => {
  const [node, foreign] = [await ConsoleFixture.open(t), await ConsoleFixture.open(t, {}, 'c2')]
  const login = await node.logIn()
  const renamed = { ...login, cookie: `kvorum_console_c2=${login.token}` }
  assert.deepEqual(await foreign.validCredentials(renamed, node.origin), [])
  for (const origin of ['http://127.0.0.1:1', 'https://app.example', 'null', '']) {
    assert.deepEqual(await node.validCredentials(login, origin), ['cookie'], origin)
  }
})

test('nobody gets a ticket with which a site of his own could log its visitors in', async (t) => {
  const node = await ConsoleFixture.open(t, { allowedHosts: ['db.example'] })
  const { httpPort } = node.fixture.frontends
  // The hosts appear only in headers: every request goes to the fixture.
  const moves = async (host: string, origin = `http://${host}`): Promise<boolean> => {
    const { handoverTicket } = await node.logIn('root', PASSWORD, { host, origin })
    const page = await node.move(handoverTicket, origin)
    assert.equal(bootOf(page).carried !== null, 'set-cookie' in page.headers)
    return 'set-cookie' in page.headers
  }
  for (const host of ['192.0.2.7', `192.0.2.7:${httpPort}`, '127.0.0.1:1', 'localhost:1']) {
    assert.equal(await moves(host), false, host)
  }
  for (const host of [`127.0.0.1:${httpPort}`, `localhost:${httpPort}`, 'db.example']) {
    assert.equal(await moves(host), true, host)
  }
  Object.assign(node.fixture.executor.overrides, { httpAddress: '192.0.2.7:80' })
  assert.equal(await moves('192.0.2.7'), true)
})

test('what a move carries stays text, leads nowhere, and is dropped without a ticket', async (t) => {
  const node = await ConsoleFixture.open(t)
  const { handoverTicket } = await node.logIn()
  const carried = `"><script>alert(1)</script>&quot;$&$'%boot%\r\nLocation: /elsewhere`
  const page = await node.move(handoverTicket, node.origin, carried)
  assert.deepEqual([page.status, page.headers.location, bootOf(page).carried], [200, undefined, carried])
  assert.match(page.headers['content-security-policy'] ?? '', /frame-ancestors 'none'/)
  const refused = await node.move(`x${handoverTicket}`, node.origin, carried)
  assert.deepEqual(
    [refused.status, refused.headers['set-cookie'], bootOf(refused).carried],
    [200, undefined, null],
  )
})

test('wrong tickets, which any page can send, make tickets wait and no password', async (t) => {
  const node = await ConsoleFixture.open(t)
  for (let i = 0; i < 20; i++) assert.equal((await node.look('a.b.c', 'https://app.example')).status, 401)
  assert.equal((await node.look('a.b.c')).status, 429)
  assert.deepEqual(await node.validCredentials(await node.logIn()), ['cookie'])
  await node.command('PING')
})
