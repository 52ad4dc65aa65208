/** Tests of RedisLink against a scripted server: the database that commands use after a reconnect. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { test } from 'node:test'
import { ReplyParser } from '../../client/reply.ts'
import { RedisLink } from './redis-link.ts'

test('a lost connection comes back in its database, whatever the URL names', async () => {
  let connections = 0
  const server = createServer((socket) => {
    const isFirst = connections++ === 0
    let database = 0
    const parser = new ReplyParser()
    const answer = (words: readonly string[]): void => {
      if (words[0] === 'SELECT') database = Number(words[1])
      if (words[0] !== 'EXISTS') socket.write('+OK\r\n')
      else if (isFirst) socket.destroy()
      else socket.write(`:${database}\r\n`)
    }
    socket.on('error', () => {})
    socket.on('data', (bytes: Buffer) =>
      parser.push(bytes, (command) => {
        const items = command.kind === 'array' ? command.items : []
        answer(items.map((item) => (item.kind === 'bulk' ? item.bytes.toString() : '')))
      }),
    )
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const link = new RedisLink({ url: [`redis://127.0.0.1:${port}/3`] })
  try {
    await link.select(0)
    const { value } = await link.ask('EXISTS', 'key')
    assert.deepEqual(value, { kind: 'integer', value: 0 })
    assert.equal(connections, 2)
  } finally {
    await link.close()
    server.close()
  }
})

test('it finds the node that serves a shard, also after a move', async (t) => {
  let holder = 1
  const candidates = []
  for (const node of [0, 1, 2]) {
    const replyTo = (request: Buffer): string => {
      if (request.includes('DBSIZE') && node !== holder) return '-CLUSTERDOWN it does not serve shard 1'
      if (!request.includes('EXISTS')) return '+OK'
      return node === holder ? `:${node}` : '-MOVED 1 elsewhere:1'
    }
    const server = createServer((socket) =>
      socket.on('error', () => {}).on('data', (bytes: Buffer) => socket.write(`${replyTo(bytes)}\r\n`)),
    )
    t.after(() => server.close())
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    candidates.push({
      server: { host: '127.0.0.1', port, user: '', password: '', database: 0, tls: false },
      caFile: '',
    })
  }
  const link = new RedisLink({}, candidates)
  t.after(() => link.close())
  for (holder of [1, 2])
    assert.deepEqual((await link.ask('EXISTS', 'key')).value, { kind: 'integer', value: holder })
})
