/**
 * SCAN cursor table: maps numbers to resume keys. When it is full, the account with the most loses its oldest (R20).
 * An unknown cursor is an error, never a silent restart.
 */

import { AccountQueue } from '../api/account-queue.ts'
import { ROOT } from '../api/execute.ts'
import { crc32 } from '../lib/crc32.ts'
import { limits } from '../protocol/limits.ts'

export interface ScanPosition {
  readonly database: number
  /** As in Session. */
  readonly shard?: number | undefined
  /** The engine's opaque cursor from the last page. */
  readonly resume: Buffer
}

export class ScanCursors {
  readonly #positions = new Map<number, ScanPosition>()
  readonly #evictionOrder = new AccountQueue<number>((_principal, count) => count)
  #last: number

  /** `bootId` differs for every process, so that cursors from before a restart are not mistaken for current ones. */
  constructor(bootId: string) {
    this.#last = crc32(Buffer.from(bootId)) * 2 ** 18
  }

  get size(): number {
    return this.#positions.size
  }

  /** A new cursor, 1 .. 2^53 - 1. */
  keep(position: ScanPosition, principal = ROOT): number {
    this.#last++
    this.#positions.set(this.#last, position)
    this.#evictionOrder.add(this.#last, principal)
    const oldest = this.size > limits.scanCursors ? this.#evictionOrder.first() : null
    if (oldest !== null) {
      this.#positions.delete(oldest.item)
      this.#evictionOrder.delete(oldest.item)
    }
    return this.#last
  }

  /** Looks up a cursor and keeps it, since a client may retry a page after a lost reply. */
  find(cursor: number): ScanPosition | null {
    return this.#positions.get(cursor) ?? null
  }
}
