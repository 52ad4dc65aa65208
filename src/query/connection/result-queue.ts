/** ResultQueue: the results of a run's last step that the client has yet to take. */

import type { ConnectionState } from './connection-state.ts'
import { holdResults } from './held-results.ts'
import type { ResultBuffer } from './result-buffer.ts'

/** The objects of a run whose rows wait. */
const RUN_BYTES = 2_048

export class ResultQueue {
  readonly #state: ConnectionState
  /** The first one is last. */
  #results: ResultBuffer[] = []
  #releaseHeld: (() => void) | null = null

  constructor(state: ConnectionState) {
    this.#state = state
  }

  get isEmpty(): boolean {
    return this.#results.length === 0
  }

  get last(): ResultBuffer | undefined {
    return this.#results[0]
  }

  replace(results: ResultBuffer[]): void {
    this.#results = results.reverse()
  }

  /** Sends as much as the client takes. */
  flush(): void {
    while (this.#results.at(-1)?.flush() === true) this.#results.pop()
    if (this.isEmpty) this.#release()
  }

  /** Q11: rows that outlast their statement count as the memory of a paused query. Throws SqlFailure. */
  hold(onEvicted: () => void): void {
    if (this.#releaseHeld !== null) return
    const bytes = this.#results.reduce((sum, result) => sum + result.bytes, 0)
    this.#releaseHeld = holdResults(this.#state, bytes === 0 ? 0 : RUN_BYTES + bytes, onEvicted)
  }

  drop(): void {
    for (const result of this.#results) result.isDropped = true
    this.#results = []
    this.#release()
  }

  #release(): void {
    this.#releaseHeld?.()
    this.#releaseHeld = null
  }
}
