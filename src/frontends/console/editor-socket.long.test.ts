/** Tests of who may open the SQL editor's WebSocket, and for how long it lasts. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { WebSocket } from 'ws'
import { EDITOR_OUTLINE_PATH, EDITOR_SESSION_PATH } from '../../protocol/sql-editor.ts'
import { ConsoleFixture, MINUTE_MS } from '../../testing/frontends/console-fixture.ts'

const APP = 'https://app.example'
const PING_MS = 10_000

class EditorClient {
  readonly socket: WebSocket
  /** `greeted`, or why it was not. */
  readonly opened: Promise<string>
  readonly closed: Promise<string>

  constructor(
    t: TestContext,
    node: ConsoleFixture,
    headers: Record<string, string>,
    { autoPong = true, user = 'root' } = {},
  ) {
    const socket = new WebSocket(`${node.origin}${EDITOR_SESSION_PATH}?user=${user}`, { headers, autoPong })
    this.socket = socket
    this.closed = new Promise((resolve) => {
      socket.on('error', ({ message }) => resolve(message))
      socket.on('close', (code, reason) => resolve(`${code} ${reason}`))
    })
    this.opened = Promise.race([
      this.closed,
      new Promise<string>((resolve) => socket.once('message', () => resolve('greeted'))),
    ])
    t.after(() => socket.terminate())
  }

  /** Resolves with `open` once the node has read all earlier messages, or with why it has closed the socket. */
  state(): Promise<string> {
    this.socket.ping()
    return Promise.race([this.closed, once(this.socket, 'pong').then(() => 'open')])
  }

  async wait(node: ConsoleFixture, ms: number): Promise<string> {
    for (let left = ms; left > 0 && (await this.state()) === 'open'; left -= PING_MS)
      node.clock.advance(PING_MS)
    return this.state()
  }
}

test('only a page of the node itself with its cookie gets a session or an outline', async (t) => {
  const node = await ConsoleFixture.open(t, { corsOrigins: [APP] })
  const { cookie, lookTicket, token } = await node.logIn()
  const { origin } = node
  const open = (headers: Record<string, string>) => new EditorClient(t, node, headers).opened
  assert.equal(await open({ cookie, origin }), 'greeted')
  for (const other of [APP, 'http://127.0.0.1:1', 'null'])
    assert.match(await open({ cookie, origin: other }), /response: 4\d\d/, other)
  assert.match(await open({ cookie }), /response: 426/)
  assert.match(await open({ origin }), /^1008 /)
  assert.match(await open({ origin, cookie: cookie.replace(token, lookTicket) }), /^1008 /)
  // Another tab may have replaced the cookie.
  assert.match(await new EditorClient(t, node, { cookie, origin }, { user: 'ann' }).opened, /^1008 /)
  const body = { sql: 'SELECT 1', dialect: 'postgres' }
  assert.equal((await node.post(EDITOR_OUTLINE_PATH, body)).status, 401)
  assert.equal((await node.post(EDITOR_OUTLINE_PATH, body, { cookie })).status, 200)
})

test('it outlasts its cookie only while the login is renewed', async (t) => {
  const node = await ConsoleFixture.open(t)
  let login = await node.logIn()
  const connect = async (): Promise<EditorClient> => {
    const client = new EditorClient(t, node, { cookie: login.cookie, origin: node.origin })
    assert.equal(await client.opened, 'greeted')
    return client
  }
  const renewed = await connect()
  for (let minutes = 0; minutes < 36; minutes += 4) {
    login = await node.renew(login)
    renewed.socket.send(JSON.stringify({ ticket: login.lookTicket }))
    assert.equal(await renewed.wait(node, 4 * MINUTE_MS), 'open')
  }
  assert.equal(await renewed.wait(node, 2 * MINUTE_MS), '1008 the login has ended')
  login = await node.renew(login)
  const idle = await connect()
  for (const text of ['null', '{"ticket":"x"}', '{"cancel":7}', '{']) idle.socket.send(text)
  assert.equal(await idle.wait(node, 29 * MINUTE_MS), 'open')
  assert.equal(await idle.wait(node, 2 * MINUTE_MS), '1008 the login has ended')
})

test('it ends with the logout, and when pings get no answer', async (t) => {
  const node = await ConsoleFixture.open(t)
  const { cookie } = await node.logIn()
  const headers = { cookie, origin: node.origin }
  const silent = new EditorClient(t, node, headers, { autoPong: false })
  await silent.opened
  assert.match(await silent.wait(node, MINUTE_MS), /^1006/)
  const client = new EditorClient(t, node, headers)
  await client.opened
  await node.post('/console/logout', {}, { cookie })
  assert.equal(await client.closed, '1008 the login has ended')
})
