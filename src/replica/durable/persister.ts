/**
 * Persister: writes the Raft core's Readys to the log and acknowledges them in order, each once it and all before it
 * are durable. A changed commit index alone causes no sync; it goes with the next batch (raft contract, rule 5).
 */
import { assert } from '../../lib/assert.ts'
import type { Message } from '../../raft/messages.ts'
import type { HardState, Ready } from '../../raft/types.ts'
import type { LogGroup } from '../../storage/wal/types.ts'

export class Persister {
  readonly #log: LogGroup
  readonly #acknowledge: (number: number, lastIndex: number) => void
  readonly #waiting: number[] = []
  #lazyHardState: HardState | null = null
  #lastTaken = 0

  /**
   * `acknowledge(number, lastIndex)`: every Ready up to `number` is durable, and `lastIndex` is its newest entry
   * (0 when it has none); not called for Readys that need no sync.
   */
  constructor(log: LogGroup, acknowledge: (number: number, lastIndex: number) => void) {
    this.#log = log
    this.#acknowledge = acknowledge
  }

  take(ready: Ready<Message>): void {
    const { number } = ready
    assert(number > this.#lastTaken, () => `Ready number is ${number}, expected above ${this.#lastTaken}`)
    this.#lastTaken = number
    if (!ready.mustSync) {
      assert(ready.entries.length === 0, () => `Ready ${number} has entries but requires no sync`)
      this.#lazyHardState = ready.hardState ?? this.#lazyHardState
      return
    }
    const hardState = ready.hardState ?? this.#lazyHardState
    this.#lazyHardState = null
    this.#waiting.push(number)
    const { entries } = ready
    const lastIndex = entries.at(-1)?.index ?? 0
    const firstIndex = entries[0]?.index ?? 1
    assert(
      lastIndex - firstIndex + 1 === entries.length,
      () => `Entries ${firstIndex} to ${lastIndex} have gaps`,
    )
    this.#log.append(entries, hardState, () => this.#durable(number, lastIndex))
  }

  #durable(number: number, lastIndex: number): void {
    const first = this.#waiting.shift()
    assert(first === number, () => `Ready ${number} is durable, expected ${first}`)
    this.#acknowledge(number, lastIndex)
  }
}
