/** Tests of when a real connection passes its bytes to the kernel. The conformance suite covers the rest. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realWaiter, settle } from '../../testing/conformance/harness.ts'
import type { Connection, NetworkListener } from '../../transport/network.ts'
import { RealNetwork } from './real-network.ts'

const HOST = '127.0.0.1'
const CONNECT_MS = 60_000

test('flush() hands what is queued to the kernel within the call', async () => {
  const network = new RealNetwork()
  const accepted: Connection[] = []
  const listener = await settle<NetworkListener>(realWaiter, (done) =>
    network.listen({ host: HOST, port: 0 }, (connection) => accepted.push(connection), done),
  )
  const connection = await settle<Connection>(realWaiter, (done) =>
    network.connect({ host: HOST, port: listener.port }, CONNECT_MS, done),
  )
  await realWaiter.wait(() => accepted.length === 1, 'both ends')
  connection.write(Buffer.from('one '))
  connection.write(Buffer.from('two'))
  assert.equal(connection.bufferedBytes, 7)
  connection.flush()
  assert.equal(connection.bufferedBytes, 0)
  connection.destroy()
  accepted[0]?.destroy()
  await settle(realWaiter, (done) => listener.close(done))
})
