/** HeldResults: the memory of results, or of a message, that wait for a slow client. Others may take it back. */

import type { PausedQuery } from '../reads/paused-queries.ts'
import type { QueryMemory } from '../reads/query-memory.ts'
import type { SqlReads } from '../reads/reads.ts'

export class HeldResults implements PausedQuery {
  readonly hasSnapshot = false
  readonly heldBytes: number
  readonly evict: () => void
  readonly #reads: SqlReads
  readonly #memory: QueryMemory
  readonly #sinceMs: number

  /** `evict` must discard the results and call release(). Throws SqlFailure if the node has no room. */
  constructor(reads: SqlReads, nowMs: number, bytes: number, evict: () => void) {
    this.heldBytes = bytes
    this.evict = evict
    this.#reads = reads
    this.#sinceMs = nowMs
    this.#memory = reads.memory.open(Number.POSITIVE_INFINITY)
    this.#memory.take(bytes, 'The result')
    reads.paused.add(this)
  }

  pausedMs(nowMs: number): number {
    return nowMs - this.#sinceMs
  }

  release(): void {
    this.#memory.release()
    this.#reads.paused.delete(this)
  }
}
