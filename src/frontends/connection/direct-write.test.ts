/** Tests that direct writes and a socket's own writes keep their order. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { test } from 'node:test'
import { writeDirectly } from './direct-write.ts'

test('a client that reads late gets every byte once and in order', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = (await once(server, 'connection')) as [Socket]
  const chunks: Buffer[] = []
  const taken: number[] = []
  for (let queued = 0; queued < 3; queued += Number(socket.writableLength > 0)) {
    const chunk = Buffer.alloc(100_003, chunks.length)
    const written = writeDirectly(socket, chunk, chunk.length)
    if (written < chunk.length) socket.write(chunk.subarray(written))
    chunks.push(chunk)
    taken.push(written)
  }
  assert.ok(process.platform === 'win32' || (taken[0] ?? 0) > 0)
  assert.equal(taken.at(-1), 0)
  socket.end()
  assert.equal(writeDirectly(socket, Buffer.from('late'), 4), 0)
  assert.ok(Buffer.concat(await client.toArray()).equals(Buffer.concat(chunks)))
})
