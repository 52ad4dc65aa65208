/** HeldResults: the memory of results, or of a message, that wait for a slow client. Others may take it back. */

import { COUNTED_BYTES, SMALL_VALUES_BYTES, SYNTAX_BYTES } from '../runtime/kept-values.ts'
import type { PausedQuery } from '../runtime/paused-queries.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { SqlReads } from '../scans/reads.ts'
import type { SessionState } from '../session/session-state.ts'
import { bytesOfSettings } from '../session/transaction-block.ts'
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

/**
 * What a query keeps while it pauses: its message of `length` characters and, if other statements may run meanwhile,
 * the write set and the settings of its start. Returns 0 if that is too little to be counted.
 */
export function bytesOfInputs(session: SessionState, length: number, maySuspend: boolean): number {
  const { writeSet } = (maySuspend && session.transaction?.state) || {}
  const settingBytes = maySuspend ? bytesOfSettings(session.saveSettings()) : 0
  const bytes = SYNTAX_BYTES * length + settingBytes + (writeSet?.total('heldBytes') ?? 0)
  return bytes < COUNTED_BYTES && settingBytes < SMALL_VALUES_BYTES ? 0 : bytes
}
