/**
 * PostgreSQL port fuzzer: sends random sequences of valid and mutated messages over real sockets. A client whose
 * framing is intact must get an answer to its last query. No input may cause an internal error, disturb another
 * client, or leave anything behind.
 */
import assert from 'node:assert/strict'
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { eventually, type FrontendFixture } from '../frontends/frontend-fixture.ts'
import { exchanges } from '../postgres/exchanges.ts'
import { cancelRequest, exchange, query, SSL_REQUEST, SYNC, transcript } from '../postgres/messages.ts'
import { logInAsRoot, rawClient } from '../postgres/port-fixture.ts'
import { int32, startupMessage, type WireClient, wireMessage } from '../postgres/wire-client.ts'
import { chunks, mutate } from './mutate.ts'

const STARTUP = startupMessage({ user: 'root', database: 'kvorum', options: '-c application_name=a\\ b' })
const OPENINGS = [STARTUP, Buffer.concat([SSL_REQUEST, STARTUP]), cancelRequest(Buffer.alloc(8))]
const MESSAGES = exchanges.flatMap(([, sent]) => sent)
/** The statements that most of the messages refer to. */
const PREPARED = Buffer.concat(
  MESSAGES.filter((message) => /^P.{4}[swr]\0/s.test(message.toString('latin1'))).flatMap((message) => [
    message,
    SYNC,
  ]),
)

export class PostgresFuzz {
  readonly #fixture: FrontendFixture
  readonly #random: SeededRandom
  #witness: WireClient | null = null
  cases = 0
  /** The SQLSTATEs that were seen. */
  readonly errors = new Set<string>()

  constructor(fixture: FrontendFixture, seed: number) {
    this.#fixture = fixture
    this.#random = new SeededRandom(seed)
  }

  async step(): Promise<void> {
    this.cases++
    const random = this.#random
    if (this.#witness === null) {
      this.#witness = await logInAsRoot(this.#connect())
      await exchange(this.#witness, must(MESSAGES[0], 'table'))
    }
    const isFramed = random.below(3) > 0
    const messages = Buffer.concat([PREPARED, ...this.#sequence()])
    const bytes = isFramed
      ? Buffer.concat([STARTUP, messages, SYNC, query("SELECT 'end' AS mark")])
      : mutate(
          random,
          Buffer.concat([this.#pick(OPENINGS), random.below(2) === 0 ? messages : SYNC]),
          this.#pick(MESSAGES),
        )
    const client = this.#connect()
    for (const part of chunks(random, bytes)) client.socket.write(part)
    if (isFramed || random.below(2) === 0) await this.#checkReplies(client, isFramed, bytes)
    client.close()
    assert.equal(await exchange(this.#witness, query('SELECT 1 AS a')), 'T(a:23) D(1) C(SELECT 1) Z')
  }

  /** Checks that nothing has leaked. */
  async finish(): Promise<void> {
    this.#witness?.close()
    const { gate, stats } = this.#fixture.frontends.frontend
    await eventually(() => stats.postgres.connections === 0 && gate.inFlight.commands === 0)
    await eventually(() => this.#fixture.executor.engine.locks.holders().length === 0)
    assert.deepEqual([gate.inFlight.bytes, gate.lines.bytes, gate.replies.bytes], [0, 0, 0])
    assert.deepEqual(
      this.#fixture.logs.filter(({ level }) => level === 'error'),
      [],
    )
  }

  async #checkReplies(client: WireClient, isFramed: boolean, sent: Buffer): Promise<void> {
    client.socket.end()
    let replies = ''
    for (let part = await client.untilReady(); part.length > 0; part = await client.untilReady())
      replies += ` ${transcript(part)}`
    for (const [, code = ''] of replies.matchAll(/ E\((\w{5})\)/g)) this.errors.add(code)
    const isAnswered =
      / (?:T\(mark:25\) D\(end\) C\(SELECT 1\) (?:[AS]\S+ )*Z(?:\(T\))?|E\(25P02\) Z\(E\))$/.test(replies)
    // As in PostgreSQL, any other message during COPY FROM ends the connection.
    const hasLeftCopy = replies.endsWith(' G E(08P01)')
    assert.ok(
      (isAnswered || hasLeftCopy || !isFramed) && !this.errors.has('XX000'),
      `${replies} for ${sent.toString('hex')}`,
    )
  }

  /** Runs of messages from the corpus, some with a mutated body in a correct frame. */
  #sequence(): Buffer[] {
    const random = this.#random
    const sequence: Buffer[] = []
    for (let runs = 1 + random.below(8); runs > 0; runs--) {
      const at = random.below(MESSAGES.length)
      sequence.push(...MESSAGES.slice(at, at + 1 + random.below(6)))
    }
    return sequence.map((message) => {
      if (random.below(8) > 0) return message
      const body = mutate(
        random,
        message.subarray(5),
        random.below(2) === 0 ? this.#pick(MESSAGES) : int32(random.u32()),
      )
      return wireMessage(message.toString('latin1', 0, 1), body)
    })
  }

  #connect(): WireClient {
    return rawClient(must(this.#fixture.frontends.postgresPort, 'PostgreSQL port'))
  }

  #pick(from: readonly Buffer[]): Buffer {
    return from[this.#random.below(from.length)] as Buffer
  }
}
