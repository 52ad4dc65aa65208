/**
 * Listener fuzzer: sends mutated and sometimes truncated requests over real sockets, while another client must be
 * served normally. Afterwards no connection and no in-flight command may remain.
 */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../lib/random.ts'
import { eventually, type FrontendFixture, RawClient } from '../frontends/frontend-fixture.ts'
import { corpus } from './corpus.ts'
import { chunks, mutate } from './mutate.ts'

/** Inputs that would legitimately affect the whole listener. */
const DISRUPTIVE = /shutdown|pause|sleep|maxclients|config|kill|monitor/i

export class ListenerFuzz {
  readonly #fixture: FrontendFixture
  readonly #random: SeededRandom
  readonly #inputs = corpus.map((text) => Buffer.from(text, 'latin1'))
  #witness: RawClient | null = null
  cases = 0

  constructor(fixture: FrontendFixture, seed: number) {
    this.#fixture = fixture
    this.#random = new SeededRandom(seed)
  }

  /** Runs one hostile connection and checks that another client is still served. */
  async step(): Promise<void> {
    this.cases++
    const random = this.#random
    const bytes = mutate(random, this.#pick(), this.#pick())
    if (DISRUPTIVE.test(bytes.toString('latin1'))) return
    const client = await RawClient.open(this.#fixture.frontends.redisPort)
    for (const part of chunks(random, bytes).slice(0, 50)) client.send(part)
    const end = random.below(4)
    if (end === 0) client.destroy()
    else if (end === 1) client.socket.end()
    await this.#checkWitness()
    client.destroy()
  }

  /** Checks that nothing has leaked. */
  async finish(): Promise<void> {
    this.#witness?.destroy()
    const { frontend } = this.#fixture.frontends
    await eventually(() => frontend.clients.all.size === 0 && frontend.gate.inFlight.commands === 0)
    assert.equal(frontend.gate.inFlight.bytes, 0)
  }

  async #checkWitness(): Promise<void> {
    this.#witness ??= await RawClient.open(this.#fixture.frontends.redisPort)
    this.#witness.send('*1\r\n$4\r\nPING\r\n')
    assert.equal(await this.#witness.take(7), '+PONG\r\n')
  }

  #pick(): Buffer {
    return this.#inputs[this.#random.below(this.#inputs.length)] as Buffer
  }
}
