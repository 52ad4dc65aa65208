/** Tests of R20 for WebSockets: arbitrary bytes cannot harm a node, and a client that does not read costs little. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { SeededRandom } from '../../lib/random.ts'
import { LiveSocket } from '../../testing/clients/live-socket.ts'
import { extendedTest } from '../../testing/extended.ts'
import { eventually, fixtureFor } from '../../testing/frontends/frontend-fixture.ts'
import { chunks, mutate } from '../../testing/fuzz/mutate.ts'

const CASES = 150
const UPGRADE =
  'GET /v1/ws HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n' +
  'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n'

/** A masked frame; the mask of zeros changes nothing. */
function frame(text: string): Buffer {
  const body = Buffer.from(text)
  const head = Buffer.from([0x81, 0x80 | 126, body.length >> 8, body.length & 255, 0, 0, 0, 0])
  return Buffer.concat([head, body])
}

test('any bytes, cut anywhere, end their own connection at most', async (t) => {
  const fixture = await fixtureFor(t)
  const { frontend, httpPort } = fixture.frontends
  const random = new SeededRandom(3)
  const inputs = [
    frame('{"type":"authenticate","method":"basic","username":"root","password":""}'),
    frame('{"type":"subscribe","subscription":{"id":"s","sql":"SELECT * FROM a.b","options":{"from":"7"}}}'),
    frame('{"type":"unsubscribe","subscription_id":"s"}'),
    Buffer.from([0x89, 0x80, 0, 0, 0, 0, 0x01, 0x81, 0, 0, 0, 0, 0x7b, 0x88, 0x80, 0, 0, 0, 0]),
  ]
  const pick = (): Buffer => inputs[random.below(inputs.length)] as Buffer
  for (let i = 0; i < CASES; i++) {
    const client = await fixture.webClient()
    const bytes = Buffer.concat([inputs[0] as Buffer, mutate(random, pick(), pick())])
    for (const part of chunks(random, Buffer.concat([Buffer.from(UPGRADE), bytes])).slice(0, 60))
      client.send(part)
    if (random.below(2) === 0) client.destroy()
    else client.socket.end()
  }
  const witness = await LiveSocket.in(httpPort)
  assert.match(witness.texts[0] ?? '', /auth_success/)
  witness.close()
  await eventually(() => frontend.clients.all.size === 0 && fixture.executor.live.list().length === 0)
})

test('what comes with a login waits until it is checked, but not any number of messages', async (t) => {
  const fixture = await fixtureFor(t, { password: 'secret' })
  const login = frame('{"type":"authenticate","method":"basic","username":"ann","password":"guess"}')
  const talk = async (pings: number): Promise<string> => {
    const client = await fixture.webClient()
    const messages = Array.from({ length: pings }, () => frame(`{"type":"ping"}${' '.repeat(120)}`))
    client.send(Buffer.concat([Buffer.from(UPGRADE), login, ...messages]))
    await client.until(() => /credentials|Too many/.test(client.received))
    client.destroy()
    return client.received
  }
  assert.match(await talk(10), /Invalid credentials/)
  assert.match(await talk(40), /Too many messages before authentication/)
})

extendedTest('a client that takes nothing is told no more than fits, and then what it missed', async (t) => {
  const fixture = await fixtureFor(t)
  const { frontend, httpPort } = fixture.frontends
  await fixture.sql('CREATE NAMESPACE app; CREATE TABLE app.t (id INT PRIMARY KEY, text TEXT)')
  const client = new WebSocket(`ws://127.0.0.1:${httpPort}/v1/ws`)
  const received: { readonly change_type?: string; readonly rows?: readonly { readonly id: number }[] }[] = []
  client.on('message', (data) => received.push(JSON.parse(`${data}`)))
  await new Promise((resolve) => client.once('open', resolve))
  client.send('{"type":"authenticate","method":"basic","username":"root","password":""}')
  client.send('{"type":"subscribe","subscription":{"id":"s","sql":"SELECT * FROM app.t"}}')
  await eventually(() => received.length === 2)
  client.pause()
  const rows = 200
  const text = 'x'.repeat(200_000)
  let most = 0
  for (let id = 0; id < rows; id++) {
    await fixture.sql(`INSERT INTO app.t VALUES (${id}, '${text}')`)
    most = Math.max(most, frontend.responseBudget.large.bytes)
  }
  assert(most > 0 && most < 1024 * 1024, `${most} bytes waited for it`)
  client.resume()
  await eventually(() => received.length === rows + 2)
  const ids = received.slice(2).map((message) => message.rows?.[0]?.id)
  assert.deepEqual(
    ids,
    Array.from({ length: rows }, (_none, id) => id),
  )
  client.terminate()
})
