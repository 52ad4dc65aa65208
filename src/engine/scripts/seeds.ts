/**
 * Deterministic random seeds for commands. Each command gets a different seed, which is the same on every node and when
 * the command runs again (R2); otherwise a random read would miss different rows each time. Scripts seed math.random()
 * with it, and collections sample members.
 */

import { sha1Hex } from '../../lib/digests.ts'
import type { HalfSipHash } from '../../lib/half-sip-hash.ts'
import { type Random, SeededRandom } from '../../lib/random.ts'
import type { Command } from '../../protocol/commands.ts'

export class ScriptSeeds {
  #session = 0
  #sequence = 0
  #atMs = 0
  /** Null for writes. */
  #read: Command | null = null
  /** Reads have no log position. They run on one node, which numbers them. */
  readonly #readIds = new WeakMap<Command, string>()
  #reads = 0
  #scripts = 0
  /** Null until the command draws. */
  #draws: Random | null = null

  /** The scripts that run next belong to this write. */
  beginWrite(session: number, sequence: number, stampMs: number): void {
    this.#read = null
    this.#session = session
    this.#sequence = sequence
    this.#atMs = stampMs
    this.#scripts = 0
    this.#draws = null
  }

  /** The same for a read. The time distinguishes it from reads of other nodes and earlier processes. */
  beginRead(command: Command, nowMs: number): void {
    this.#read = command
    this.#atMs = nowMs
    this.#scripts = 0
    this.#draws = null
  }

  /** Returns a function that computes the 32-bit seed of the next script. */
  next(): () => number {
    const text = `${this.#commandId()}:${++this.#scripts}`
    return () => Number.parseInt(sha1Hex(Buffer.from(text)).slice(0, 8), 16)
  }

  /** C7: the command's next uniform integer in [0, 2^32). `hash` is keyed with a secret of the cluster. */
  draw(hash: HalfSipHash): number {
    if (this.#draws === null) {
      const id = this.#commandId()
      const high = hash.hash(Buffer.from(`${id}.`)) % 2 ** 20
      this.#draws = new SeededRandom(hash.hash(Buffer.from(id)) + high * 2 ** 32)
    }
    return this.#draws.u32()
  }

  #commandId(): string {
    const read = this.#read
    if (read === null) return `${this.#session}:${this.#sequence}:${this.#atMs}`
    const known = this.#readIds.get(read)
    if (known !== undefined) return known
    const id = `read:${++this.#reads}:${this.#atMs}`
    this.#readIds.set(read, id)
    return id
  }
}
