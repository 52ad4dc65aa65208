/** HeldResults: the memory of results, or of a message, that wait for a slow client. Others may take it back. */

import type { PausedQuery } from '../runtime/paused-queries.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { SqlReads } from '../scans/reads.ts'
import type { ConnectionState } from './connection-state.ts'

export class HeldResults implements PausedQuery {
  readonly hasSnapshot = false
  readonly heldBytes: number
  readonly evict: () => void
  readonly #reads: SqlReads
  readonly #memory: QueryMemory
  readonly #sinceMs: number

  /** `evict` must discard the results and call release(). Throws SqlFailure if the node has no room. */
  constructor({ services: { reads }, host, options }: ConnectionState, bytes: number, evict: () => void) {
    this.heldBytes = bytes
    this.evict = evict
    this.#reads = reads
    this.#sinceMs = host.clock.monotonicMs()
    this.#memory = reads.memory.open(options.principal, Number.POSITIVE_INFINITY)
    this.#memory.take(bytes, 'The result')
    reads.paused.add(this, options.principal)
  }

  pausedMs(nowMs: number): number {
    return nowMs - this.#sinceMs
  }

  release(): void {
    this.#memory.release()
    this.#reads.paused.delete(this)
  }
}
