/**
 * Persister: writes the Raft core's Readys to the log and acknowledges them in order, each once it and all before it
 * are durable. A changed commit index alone causes no sync; it goes with the next batch (raft contract, rule 5).
 * So do deferred entries (R23), which are acknowledged as soon as everything before them is.
 */
import { assert } from '../../lib/assert.ts'
import type { Message } from '../../raft/messages.ts'
import type { HardState, Ready } from '../../raft/types.ts'
import type { LogGroup } from '../../storage/wal/types.ts'

export class Persister {
  readonly #log: LogGroup
  readonly #acknowledge: (number: number, lastIndex: number) => void
  /** The writes that are not durable yet, each with the newest Ready that it acknowledges. */
  readonly #waiting: { number: number; lastIndex: number }[] = []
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

  take(ready: Ready<Message>, mayDefer: boolean): void {
    const { number } = ready
    assert(number > this.#lastTaken, () => `Ready number is ${number}, expected above ${this.#lastTaken}`)
    this.#lastTaken = number
    if (!ready.mustSync) {
      assert(ready.entries.length === 0, () => `Ready ${number} has entries but requires no sync`)
      this.#lazyHardState = ready.hardState ?? this.#lazyHardState
      return
    }
    const hardState = ready.hardState ?? this.#lazyHardState
    const { entries } = ready
    const lastIndex = entries.at(-1)?.index ?? 0
    const firstIndex = entries[0]?.index ?? 1
    assert(
      lastIndex - firstIndex + 1 === entries.length,
      () => `Entries ${firstIndex} to ${lastIndex} have gaps`,
    )
    const write = { number, lastIndex }
    if (mayDefer && this.#log.appendDeferred(entries)) {
      this.#lazyHardState = hardState
      const previous = this.#waiting.at(-1)
      if (previous === undefined) this.#acknowledge(number, lastIndex)
      else Object.assign(previous, write)
      return
    }
    this.#lazyHardState = null
    this.#waiting.push(write)
    this.#log.append(entries, hardState, () => {
      assert(this.#waiting.shift() === write, () => `Ready ${number} is durable before an earlier one`)
      this.#acknowledge(write.number, write.lastIndex)
    })
  }
}
