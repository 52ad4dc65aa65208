/** Tests of the client's multiplexed connection and its fallback to HTTP, against a scripted node on a real port. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { describe, type TestContext, test } from 'node:test'
import { type WebSocket, WebSocketServer } from 'ws'
import { SeededRandom } from '../../lib/random.ts'
import { CALL_WINDOW, MESSAGE_CHARACTERS } from '../../protocol/multiplex.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { chunks, mutate } from '../../testing/fuzz/mutate.ts'
import { KvorumError } from './error.ts'
import { Link, type LinkRequest } from './link.ts'
import { type ClientOptions, settingsOf } from './settings.ts'

const READ: LinkRequest = { path: '/read', kind: 'read' }
const WRITE: LinkRequest = { path: '/write', body: '{}', kind: 'once' }
const RISKY: LinkRequest = { path: '/risky', body: '{}', kind: 'risky' }

/** By default it answers `"socket"` on the connection and `"http"` to a request. */
class ScriptedNode {
  readonly messages: string[] = []
  readonly keys: string[] = []
  readonly sockets: WebSocket[] = []
  address = ''
  upgrades = 0
  readonly greeting = '0 200 {"slots":true}\n'
  onCall = (socket: WebSocket, id: string, _rest: string): void => socket.send(`${id} 200 "socket"\n`)
  /** Replaces the handshake. */
  onUpgrade: ((socket: Socket) => void) | null = null

  static async start(t: TestContext): Promise<ScriptedNode> {
    const node = new ScriptedNode()
    const webSockets = new WebSocketServer({ noServer: true })
    const server = createServer((request, response) => {
      node.keys.push(String(request.headers['idempotency-key']))
      request.resume().on('end', () => response.end('"http"'))
    })
    const raw: Socket[] = []
    server.on('connection', (socket) => raw.push(socket.on('error', () => {})))
    server.on('upgrade', (request, socket: Socket, head) => {
      node.upgrades++
      if (node.onUpgrade !== null) node.onUpgrade(socket)
      else webSockets.handleUpgrade(request, socket, head, (webSocket) => node.#serve(webSocket))
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    node.address = `127.0.0.1:${(server.address() as AddressInfo).port}`
    t.after(() => {
      for (const socket of raw) socket.destroy()
      server.close()
    })
    return node
  }

  #serve(socket: WebSocket): void {
    this.sockets.push(socket)
    socket.send(this.greeting)
    socket.on('message', (data) => {
      this.messages.push(String(data))
      for (const line of String(data).split('\n').slice(1)) {
        const [id = '', method, , key = ''] = line.split(' ')
        if (method === 'POST') this.keys.push(key)
        this.onCall(socket, id, line.slice(id.length + 1))
      }
    })
  }

  get lines(): string[] {
    return this.messages.flatMap((message) => message.split('\n').slice(1))
  }

  link(options: ClientOptions = {}): Link {
    return new Link(settingsOf(this.address, { timeoutMs: 100_000, ...options }))
  }
}

describe('calls', () => {
  test('of one tick share a message, and a token function is asked for each call', async (t) => {
    const node = await ScriptedNode.start(t)
    let token = 'a'
    const link = node.link({ token: () => token })
    await link.ask(READ)
    await Promise.all([link.ask(READ), link.ask(READ), link.ask(READ)])
    token = 'b\n'
    await link.ask(READ)
    const line = (id: number): string => `\n${id} GET /read - `
    assert.deepEqual(node.messages.slice(1), [`Bearer a${line(2)}${line(3)}${line(4)}`, `Bearer b${line(5)}`])
  })

  test('are answered in any order, in parts, in fragments and between pings', async (t) => {
    const node = await ScriptedNode.start(t)
    const long = 'é'.repeat(100_000)
    node.onCall = (socket, id) => {
      if (id === '1') return
      const bytes = Buffer.from(`1 + "é\n2 200 "${long}"\n1 2`)
      socket.send(bytes.subarray(0, 6), { binary: false, fin: false })
      socket.ping('there?')
      socket.send(bytes.subarray(6), { binary: false, fin: true })
      socket.once('pong', (payload) => socket.send(`00 ${payload}"\n`))
    }
    const link = node.link()
    assert.deepEqual(await Promise.all([link.ask(READ), link.ask(READ)]), ['éthere?', long])
  })

  test('beyond the window wait, can be withdrawn, and do not delay an urgent one', async (t) => {
    const node = await ScriptedNode.start(t)
    const held: string[] = []
    node.onCall = (socket, id, rest) =>
      rest.includes('/read') ? socket.send(`${id} 200 1\n`) : void held.push(id)
    const link = node.link()
    const calls = Array.from({ length: CALL_WINDOW + 1 }, () => link.ask(WRITE))
    const giveUp = new AbortController()
    const withdrawn = link.ask(WRITE, { signal: giveUp.signal })
    await eventually(() => held.length === CALL_WINDOW)
    await link.ask({ ...READ, isUrgent: true })
    giveUp.abort()
    await assert.rejects(withdrawn, { code: 'ABORTED', outcome: 'none' })
    assert.equal(held.length, CALL_WINDOW)
    node.onCall = (socket, id) => socket.send(`${id} 200 1\n`)
    for (const id of held) node.sockets[0]?.send(`${id} 200 1\n`)
    await Promise.all(calls)
    assert.equal(node.lines.length, CALL_WINDOW + 2)
  })

  test('in flight complete after close(), and the connection ends with the last', async (t) => {
    const node = await ScriptedNode.start(t)
    const link = node.link()
    const call = link.ask(READ)
    await link.close()
    assert.equal(await call, 'socket')
    await eventually(() => node.sockets[0]?.readyState === node.sockets[0]?.CLOSED)
  })
})

describe('R13, R16: a write', () => {
  test('reuses a slot after a success, and keeps its key but not its slot after a failure', async (t) => {
    const node = await ScriptedNode.start(t)
    const link = node.link()
    await link.ask(READ)
    await link.ask(WRITE)
    const answer = node.onCall
    node.onCall = (socket) => {
      node.onCall = answer
      socket.terminate()
    }
    await link.ask(WRITE)
    await link.ask(WRITE)
    const slot = /^kvorum-slot:[0-9a-f]{32}:/.exec(node.keys[0] ?? '')?.[0]
    assert.deepEqual(node.keys.slice(0, 3), [`${slot}1`, `${slot}2`, `${slot}2`])
    assert.match(node.keys[3] ?? '', /^kvorum-slot:\w+:1$/)
    assert.notEqual(node.keys[3], node.keys[0])
  })

  test('without a key is repeated only if the node said that it did not start it', async (t) => {
    const node = await ScriptedNode.start(t)
    const link = node.link()
    const answer = node.onCall
    node.onCall = (socket) => {
      node.onCall = answer
      socket.send('0 503 {}\n')
    }
    assert.equal(await link.ask(RISKY), 'socket')
    node.onCall = (socket) => socket.close()
    await assert.rejects(link.ask(RISKY), { code: 'UNREACHABLE', outcome: 'unknown' })
    assert.equal(node.lines.length, 3)
  })

  test('that times out is canceled, and a connection that stayed silent is replaced', async (t) => {
    const node = await ScriptedNode.start(t)
    const link = node.link()
    await link.ask(READ)
    const answer = node.onCall
    node.onCall = (socket, id, rest) => (socket === node.sockets[0] ? undefined : answer(socket, id, rest))
    const other = link.ask(RISKY)
    await assert.rejects(link.ask(WRITE, { timeoutMs: 600 }), { code: 'TIMEOUT', outcome: 'unknown' })
    assert.equal(await link.ask(READ), 'socket')
    await eventually(() => node.lines.includes('3 CANCEL'))
    node.sockets[0]?.send('2 200 "late"\n')
    assert.equal(await other, 'late')
  })
})

describe('a connection is replaced', () => {
  test('if it stays silent through overlapping calls with short timeouts', async (t) => {
    const node = await ScriptedNode.start(t)
    const link = node.link()
    await link.ask(READ)
    node.onCall = () => {}
    for (let round = 0; round < 40 && node.upgrades === 1; round++)
      await Promise.allSettled([link.ask(READ, { timeoutMs: 50 }), link.ask(READ, { timeoutMs: 60 })])
    assert.equal(node.upgrades, 2)
  })

  test('if its node is unavailable, so that a load balancer can choose another', async (t) => {
    const node = await ScriptedNode.start(t)
    const answer = node.onCall
    node.onCall = (socket, id, rest) =>
      socket === node.sockets[0]
        ? socket.send(`${id} 503 {"code":"NO_QUORUM","effect":"none"}\n`)
        : answer(socket, id, rest)
    assert.equal(await node.link().ask(RISKY, { timeoutMs: 20_000 }), 'socket')
    assert(node.lines.length > 2, 'a new connection is kept for a while')
  })
})

describe('HTTP is used', () => {
  test('for a large call, for a route that the node sends back, and with a fetch function', async (t) => {
    const node = await ScriptedNode.start(t)
    assert.equal(await node.link({ fetch }).ask(READ), 'http')
    assert.equal(node.upgrades, 0)
    const link = node.link()
    const sized = (characters: number): LinkRequest => ({ ...WRITE, body: `"${'€'.repeat(characters)}"` })
    assert.equal(await link.ask(sized(MESSAGE_CHARACTERS)), 'http')
    const calls = [1, 2, 3].map(() => link.ask(sized(MESSAGE_CHARACTERS - 100)))
    assert.deepEqual(await Promise.all(calls), ['socket', 'socket', 'socket'])
    node.onCall = (socket, id) => socket.send(`${id} 421 \n`)
    assert.equal(await link.ask(READ), 'http')
  })

  test('in an edge runtime', async (t) => {
    const node = await ScriptedNode.start(t)
    Object.assign(globalThis, { EdgeRuntime: 'edge-runtime' })
    t.after(() => Reflect.deleteProperty(globalThis, 'EdgeRuntime'))
    assert.deepEqual([await node.link().ask(READ), node.upgrades], ['http', 0])
  })

  for (const [name, onUpgrade] of [
    ['refuses the upgrade', (socket: Socket) => socket.write('HTTP/1.1 404 Not Found\r\n\r\n')],
    ['drops it', (socket: Socket) => socket.destroy()],
    ['never answers it', () => {}],
  ] as const) {
    test(`without a retry while a proxy ${name}, and no longer once it passes`, async (t) => {
      const node = await ScriptedNode.start(t)
      node.onUpgrade = onUpgrade
      let retries = 0
      const link = node.link({ onRetry: () => retries++ })
      assert.deepEqual(await Promise.all([link.ask(RISKY), link.ask(RISKY)]), ['http', 'http'])
      assert.deepEqual([retries, node.upgrades], [0, 1])
      node.onUpgrade = null
      while ((await link.ask(READ)) === 'http');
    })
  }
})

test('fuzzed frames from a node end a call with an answer or a KvorumError, and never the process', async (t) => {
  const node = await ScriptedNode.start(t)
  const random = new SeededRandom(5)
  const frame = (first: number, text: string): Buffer =>
    Buffer.concat([Buffer.of(first, text.length), Buffer.from(text)])
  const greeting = Buffer.concat([Buffer.from('HTTP/1.1 101 OK\r\n\r\n'), frame(0x81, node.greeting)])
  const answer = Buffer.concat([frame(0x01, '1 + "a\n1 2'), frame(0x89, 'ping'), frame(0x80, '00 b"\n')])
  const results = new Set<unknown>()
  for (let round = 0; round < 300; round++) {
    const bytes = round === 0 ? answer : mutate(random, answer, greeting)
    node.onUpgrade = (socket) => {
      socket.write(greeting)
      socket.once('data', () => {
        for (const part of chunks(random, bytes).slice(0, 60)) socket.write(part)
        socket.end()
      })
    }
    const link = node.link()
    const result = await link.ask(RISKY).catch((error: unknown) => {
      assert(error instanceof KvorumError, String(error))
      return error.code
    })
    results.add(result)
    assert.equal(node.upgrades, round + 1)
    await link.close()
  }
  assert(results.has('ab') && results.has('UNREACHABLE'), [...results].join())
})
