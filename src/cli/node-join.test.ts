/** Tests of `kvorum node add` while the learner catches up: it keeps waiting, shows progress and ends when told to. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { type TestContext, test } from 'node:test'
import { untilJoined } from './node-join.ts'

const MEMBER = { name: 'n4', address: 'n4:9090' }
const ADD = ['NODE', 'ADD', 'n4', 'n4:9090']

function news(unit: string, done: number, total: number): string {
  return `*3\r\n+${unit}\r\n:${done}\r\n:${total}\r\n`
}

/** The fake server sends the replies in order, across connections. A null closes the connection. */
async function join(t: TestContext, answers: (string | null)[], timeout = 0) {
  const asked: string[] = []
  const server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (bytes) => {
      const words = bytes.toString().split('\r\n').slice(2)
      const request = words.filter((_word, at) => at % 2 === 0).join(' ')
      if (request.startsWith('HELLO')) return socket.write('+OK\r\n')
      asked.push(request.trim())
      const answer = answers.shift() ?? null
      if (answer === null) return socket.destroy()
      return socket.write(answer)
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const written: string[] = []
  const terminal = {
    isTTY: true,
    columns: 80,
    write: (text: string | Uint8Array) => written.push(`${text}`) > 0,
  }
  const url = [`redis://127.0.0.1:${(server.address() as AddressInfo).port}`]
  const end = untilJoined({ url, timeout }, ADD, MEMBER, terminal).then(
    () => 'joined',
    (error: Error) => error.message,
  )
  return { end: await end, asked, written }
}

test('it asks again until the node is a member, also when the server that it asked is lost', async (t) => {
  const answers = [news('bytes', 5e8, 1e9), null, news('entries', 990, 1_000), '+OK\r\n']
  const { end, asked, written } = await join(t, answers)
  assert.equal(end, 'joined')
  assert.deepEqual(asked, Array(4).fill('KVORUM NODE ADD n4 n4:9090 WAIT 1000'))
  const [copying = '', ...rest] = written
  assert.match(copying, /Copying \[#{12}\.{12}\] 50% of 1\.0 GB/)
  assert.match(rest.join(''), /Catching up \[.*\] 99% of 1000 entries/)
  assert.equal(rest.at(-1), '\r\x1b[K')
})

test('a refusal ends it, and so does a connection that is lost before the node learns', async (t) => {
  const refused = await join(t, [news('bytes', 1, 2), '-ERR n4 at n4:9090 did not become a member: why\r\n'])
  assert.equal(refused.end, 'ERR n4 at n4:9090 did not become a member: why')
  assert.match((await join(t, [null])).end, /closed the connection/)
})

test('a time that was given is one for all of it', async (t) => {
  const { end } = await join(t, Array(1_000_000).fill(news('bytes', 1, 2)), 2_000)
  assert.match(end, /^n4 is still catching up and will become a voter automatically\./)
})
