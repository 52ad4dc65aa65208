/** Tests of what counts toward the time limit of a TLS handshake. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { after, type TestContext, test } from 'node:test'
import { connect } from 'node:tls'
import { TlsAcceptor } from '../server/tls/acceptor.ts'
import { loadMaterial } from '../server/tls/material.ts'
import { ManualClock } from '../testing/frontends/manual-clock.ts'
import { TestCa } from './testing/certificates.ts'

const HOST = '127.0.0.1'
const HANDSHAKE_MS = 1_000
const authority = new TestCa()
const { cert, key } = authority.make('node', 'n1')

after(() => authority.remove())

/** Queues the handshake of a client whose hello has arrived. `outcome` is 'secure' or the reason for the refusal. */
async function queueHandshake(t: TestContext) {
  const server = createServer().listen(0, HOST)
  t.after(() => server.close())
  await once(server, 'listening')
  const client = connect({ host: HOST, port: (server.address() as AddressInfo).port, ca: authority.ca })
  client.on('error', () => {})
  t.after(() => client.destroy())
  const [socket] = (await once(server, 'connection')) as [Socket]
  t.after(() => socket.destroy())
  await once(socket, 'readable')
  const clock = new ManualClock()
  const outcome = new Promise<string>((resolve) => {
    const acceptor = new TlsAcceptor({
      clock,
      material: loadMaterial({ cert, key, ca: '', crl: '' }, ''),
      clients: 'none',
      handshakeMs: HANDSHAKE_MS,
      protocol: '',
      refusal: '',
      onRefused: (_, reason) => resolve(reason),
    })
    acceptor.secure(socket, () => resolve('secure'))
  })
  return { clock, outcome }
}

test('the time that a handshake waits in the queue does not count', async (t) => {
  const { clock, outcome } = await queueHandshake(t)
  clock.advance(2 * HANDSHAKE_MS)
  assert.equal(await outcome, 'secure')
  assert.equal(clock.timers, 0)
})

test('a handshake that has started must end in time', async (t) => {
  const { clock, outcome } = await queueHandshake(t)
  await new Promise(setImmediate)
  clock.advance(HANDSHAKE_MS)
  assert.match(await outcome, /did not complete within 1000 ms/)
})
