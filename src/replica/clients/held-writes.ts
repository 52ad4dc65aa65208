/** The queue of writes that this node has not forwarded yet, oldest first. */
import { assert, must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { GroupCommit } from '../group-commit.ts'
import type { PendingWrite } from './pending.ts'

export class HeldWrites {
  /** Empty slots, then writes. */
  #writes: (PendingWrite | null)[] = []
  /** The first slot with a write. */
  #head = 0
  #bytes = 0
  /** Since when the oldest write could have been sent; null if none could. */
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

  /** Removes the oldest write. The queue must not be empty. */
  shift(): PendingWrite {
    const write = must(this.#writes[this.#head], 'held write')
    // The slot remains until all are empty, which does not happen while writes arrive faster than they leave.
    this.#writes[this.#head++] = null
    this.#bytes -= write.encoded.length
    if (this.#head === this.#writes.length) {
      assert(this.#bytes === 0, () => `No writes are held, but ${this.#bytes} bytes are accounted for`)
      this.#writes = []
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

  /** Returns some of the writes from takeAll() to the front of the queue. */
  putBack(writes: readonly PendingWrite[]): void {
    if (writes.length === 0) this.#sinceMs = null
    this.#writes = [...writes, ...this.#writes]
    for (const write of writes) this.#bytes += write.encoded.length
  }

  /** How many more ms the writes should wait for group commit; 0 sends them now. */
  waitMs(groupCommit: GroupCommit, nowMs: number): number {
    this.#sinceMs ??= nowMs
    const waitMs = groupCommit.waitMs(this.count, nowMs - this.#sinceMs, nowMs)
    return this.#bytes >= limits.entryBytes ? 0 : waitMs
  }
}
