/**
 * Tracking of asynchronous log writes. Every Ready has a number, and the host acknowledges numbers in order. The last
 * index that each write covers is recorded when it is issued, and lowered if a later truncation replaces part of it. So
 * a late acknowledgement never marks overwritten entries as stable, even if the same entry came back meanwhile (the ABA
 * problem).
 */
import { assert } from '../lib/assert.ts'
import type { Index } from './types.ts'

interface PendingWrite {
  readonly number: number
  /** The log is durable up to here once this number is; 0 when the write carried no entries. */
  attests: Index
  /** The commit index that this write makes durable. */
  readonly commitIndex: Index
}

export class Persistence {
  /** The number of the newest Ready. */
  #lastNumber = 0
  /** The newest number that had to be synced. */
  #lastSync = 0
  #persisted = 0
  #durableCommit: Index = 0
  readonly #pending: PendingWrite[] = []

  /** Messages that depend on the newest sync may leave when this number is durable. */
  get lastSync(): number {
    return this.#lastSync
  }

  /** The newest commit index that was synced. */
  get durableCommit(): Index {
    return this.#durableCommit
  }

  isPersisted(number: number): boolean {
    return number <= this.#persisted
  }

  /** Numbers the next Ready; `attests` is the last index of its entries, 0 without entries. */
  issue(mustSync: boolean, attests: Index, commitIndex: Index): number {
    this.#lastNumber++
    if (mustSync) {
      this.#lastSync = this.#lastNumber
      this.#pending.push({ number: this.#lastNumber, attests, commitIndex })
    }
    return this.#lastNumber
  }

  /** Records that the log is replaced from `index` on, or entirely for 0. */
  truncated(index: Index): void {
    const bound = Math.max(index - 1, 0)
    for (const write of this.#pending) if (write.attests > bound) write.attests = bound
  }

  /** Records that writes up to `number` are durable. Returns the last log index that they cover, or 0 if none. */
  acknowledge(number: number): Index {
    assert(
      number <= this.#lastNumber,
      () => `Ready ${number} was persisted, but only ${this.#lastNumber} were taken`,
    )
    assert(number >= this.#persisted, () => `Ready ${number} was persisted after ${this.#persisted}`)
    this.#persisted = number
    let attested: Index = 0
    let done = 0
    for (const write of this.#pending) {
      if (write.number > number) break
      attested = Math.max(attested, write.attests)
      this.#durableCommit = write.commitIndex
      done++
    }
    this.#pending.splice(0, done)
    return attested
  }
}
