/**
 * Frontend fixture: listeners on free loopback ports over a fake executor, and a client that sends and reads raw bytes,
 * for tests of the wire protocols.
 */
import assert from 'node:assert/strict'
import { connect, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { type Frontends, openFrontends } from '../../frontends/frontends.ts'
import {
  defaultFrontendConfig,
  type FrontendConfig,
  type FrontendOptions,
  type LogLevel,
} from '../../frontends/settings/config.ts'
import type { Clock } from '../../lib/clock.ts'
import { httpRequest, type TestHttpOptions, type TestHttpResponse } from '../clients/http-client.ts'
import { FakeExecutor } from './fake-executor.ts'
import { poisonReads } from './poison-reads.ts'
import { realClock } from './real-clock.ts'

poisonReads()

const LIMIT_MS = 120_000
/** A wait that outlasts this many event-loop iterations is for a timer, and goes on without using a core. */
const BUSY_POLLS = 1_000
/** How many received bytes a timeout error shows. */
const SHOWN_BYTES = 500

export interface FrontendFixture {
  readonly frontends: Frontends
  readonly executor: FakeExecutor
  readonly logs: { level: LogLevel; message: string }[]
  /** A connection to the Redis port. */
  client(): Promise<RawClient>
  /** A connection to the HTTP port. */
  webClient(): Promise<RawClient>
  /** One request to the HTTP port. */
  http(path: string, options?: TestHttpOptions): Promise<TestHttpResponse>
  /** Runs SQL over HTTP and asserts that it succeeds. */
  sql(text: string): Promise<void>
  close(): Promise<void>
}

export async function openFixture(
  config: Partial<FrontendConfig> = {},
  executor = new FakeExecutor(),
  acceptPeer: ((socket: Socket) => void) | null = null,
  clock: Clock = realClock,
  rewriteConfig?: FrontendOptions['rewriteConfig'],
): Promise<FrontendFixture> {
  const logs: { level: LogLevel; message: string }[] = []
  const clients: RawClient[] = []
  const frontends = await openFrontends({
    executor,
    acceptPeer,
    clock,
    log: (level, message) => logs.push({ level, message }),
    config: { ...defaultFrontendConfig, redisPort: 0, httpPort: 0, ...config },
    ...(rewriteConfig === undefined ? {} : { rewriteConfig }),
  })
  const open = async (port: number): Promise<RawClient> => {
    const client = await RawClient.open(port)
    clients.push(client)
    return client
  }
  return {
    frontends,
    executor,
    logs,
    client: () => open(frontends.redisPort),
    webClient: () => open(frontends.httpPort),
    http: (path, options) => httpRequest(frontends.httpPort, path, options),
    sql: async (sql) => {
      const answer = await httpRequest(frontends.httpPort, '/v1/api/sql', { method: 'POST', body: { sql } })
      assert.equal(answer.status, 200, answer.text)
    },
    close: () => {
      for (const client of clients) client.destroy()
      return new Promise((resolve) => frontends.close(resolve))
    },
  }
}

/** Opens a fixture that is closed when the test ends, whether it passes or fails. */
export async function fixtureFor(
  t: TestContext,
  ...args: Parameters<typeof openFixture>
): Promise<FrontendFixture> {
  const fixture = await openFixture(...args)
  t.after(fixture.close)
  return fixture
}

/** Sends bytes, and waits for bytes. */
export class RawClient {
  readonly socket: Socket
  #received = ''
  #wake: () => void = () => {}
  hasEnded = false
  isClosed = false

  constructor(socket: Socket) {
    this.socket = socket
    socket.setNoDelay(true)
    socket.on('data', (chunk) => {
      this.#received += chunk.toString('latin1')
      this.#wake()
    })
    socket.on('end', () => {
      this.hasEnded = true
      this.#wake()
    })
    socket.on('error', () => {})
    socket.on('close', () => {
      this.isClosed = true
      this.#wake()
    })
  }

  static open(port: number, host = '127.0.0.1'): Promise<RawClient> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host, allowHalfOpen: true })
      socket.once('error', reject)
      socket.once('connect', () => resolve(new RawClient(socket)))
    })
  }

  /** Everything received and not taken yet; one character per byte. */
  get received(): string {
    return this.#received
  }

  send(bytes: string | Buffer): void {
    this.socket.write(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes)
  }

  /** One command as an array of bulk strings. */
  command(...words: (string | Buffer)[]): void {
    this.send(encodeWords(words))
  }

  /** Takes exactly `length` bytes, or fewer when the connection ends before. */
  async take(length: number): Promise<string> {
    await this.until(() => this.#received.length >= length || this.hasEnded || this.isClosed)
    const taken = this.#received.slice(0, length)
    this.#received = this.#received.slice(length)
    return taken
  }

  /** Takes everything once it ends with `suffix`. */
  async takeUntil(suffix: string): Promise<string> {
    await this.until(() => this.#received.endsWith(suffix) || this.hasEnded || this.isClosed)
    const taken = this.#received
    this.#received = ''
    return taken
  }

  /** Asserts that exactly these bytes arrive next. */
  async expect(...parts: readonly string[]): Promise<void> {
    const expected = parts.join('')
    assert.equal(await this.take(expected.length), expected)
  }

  /** Sends inline commands and asserts their replies. */
  exchange(lines: readonly string[], expected: string): Promise<void> {
    this.send(lines.map((line) => `${line}\r\n`).join(''))
    return this.expect(expected)
  }

  /** Sends inline commands and returns all their replies. */
  async replies(...lines: readonly string[]): Promise<string> {
    const end = '$14\r\nend-of-replies\r\n'
    this.send([...lines, 'ECHO end-of-replies', ''].join('\r\n'))
    return (await this.takeUntil(end)).slice(0, -end.length)
  }

  /** Waits until the server half-closes or closes the connection, and returns all remaining bytes. */
  async rest(): Promise<string> {
    await this.until(() => this.hasEnded || this.isClosed)
    const taken = this.#received
    this.#received = ''
    return taken
  }

  /** Waits for `condition`. The timeout only fails the test and reports what was received. */
  async until(condition: () => boolean): Promise<void> {
    let isLate = false
    const limit = setTimeout(() => {
      isLate = true
      this.#wake()
    }, LIMIT_MS)
    try {
      while (!condition()) {
        if (isLate) throw new Error(`Waited ${LIMIT_MS} ms for: ${condition}; ${this.#seen()}`)
        await new Promise<void>((resolve) => {
          this.#wake = resolve
        })
      }
    } finally {
      clearTimeout(limit)
    }
  }

  #seen(): string {
    const state = this.isClosed ? 'closed' : this.hasEnded ? 'half-closed' : 'open'
    const { length } = this.#received
    const tail = JSON.stringify(this.#received.slice(-SHOWN_BYTES))
    return `the connection is ${state}, ${length} bytes were not taken: ${tail}`
  }

  destroy(): void {
    this.socket.destroy()
  }
}

export function encodeWords(words: readonly (string | Buffer)[]): Buffer {
  const parts: Buffer[] = [Buffer.from(`*${words.length}\r\n`)]
  for (const word of words) {
    const bytes = typeof word === 'string' ? Buffer.from(word, 'latin1') : word
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n'))
  }
  return Buffer.concat(parts)
}

/** Resolves once `condition` holds, checking in every event-loop iteration. The timeout only fails the test. */
export async function eventually(condition: () => boolean): Promise<void> {
  const endMs = performance.now() + LIMIT_MS
  for (let polls = 0; !condition(); polls++) {
    if (performance.now() > endMs) throw new Error(`Waited ${LIMIT_MS} ms for: ${condition}`)
    await new Promise((resolve) => (polls < BUSY_POLLS ? setImmediate(resolve) : setTimeout(resolve, 2)))
  }
}
