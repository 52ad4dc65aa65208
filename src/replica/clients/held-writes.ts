/**
 * Writes that their node has not forwarded yet, oldest first, and since when they could be.
 */
import { assert, must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Gathering } from '../batching.ts'
import type { PendingWrite } from './pending.ts'

export class HeldWrites {
  /** Empty slots, then writes. */
  #writes: (PendingWrite | null)[] = []
  /** The first slot with a write. */
  #head = 0
  #bytes = 0
  /** Since when the oldest one could have left; null = none could. */
  #sinceMs: number | null = null

  get count(): number {
    return this.#writes.length - this.#head
  }

  get bytes(): number {
    return this.#bytes
  }

  push(write: PendingWrite): void {
    this.#writes.push(write)
    this.#bytes += write.encoded.length
  }

  /** The oldest one; only while there are any. */
  shift(): PendingWrite {
    const write = must(this.#writes[this.#head], 'held write')
    // The slot itself stays until all are empty: not while more comes than leaves.
    this.#writes[this.#head++] = null
    this.#bytes -= write.encoded.length
    if (this.#head === this.#writes.length) {
      assert(this.#bytes === 0, () => `No write is held, but ${this.#bytes} bytes of them`)
      this.#writes.length = 0
      this.#head = 0
      this.#sinceMs = null
    }
    return write
  }

  takeAll(): PendingWrite[] {
    const writes = this.#writes.slice(this.#head) as PendingWrite[]
    this.#writes = []
    this.#head = 0
    this.#bytes = 0
    return writes
  }

  /** Some of what takeAll() gave: they stand before what came meanwhile. */
  putBack(writes: readonly PendingWrite[]): void {
    if (writes.length === 0) this.#sinceMs = null
    this.#writes = [...writes, ...this.#writes]
    for (const write of writes) this.#bytes += write.encoded.length
  }

  /** Milliseconds until they leave although nothing happens; 0 = now. */
  waitMs(gathering: Gathering, nowMs: number): number {
    this.#sinceMs ??= nowMs
    const waitMs = gathering.waitMs(this.count, nowMs - this.#sinceMs, nowMs)
    return this.#bytes >= limits.entryBytes ? 0 : waitMs
  }
}
