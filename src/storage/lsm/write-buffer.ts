/**
 * Write buffer (C4): holds rows that the current entry is likely to write again, so that only their last values are
 * copied into the memtable. It is a direct-mapped table on the key's hash. A row that loses its slot moves to the
 * memtable early, so the buffer is bounded and a collision costs only a copy.
 */
import type { ByteString } from '../../lib/bytes.ts'

const SLOTS = 512

/** Writes a row to the memtable. */
type WriteThrough = (key: ByteString, hash: number, value: Buffer) => void

interface BufferedRow {
  readonly key: ByteString
  readonly hash: number
  value: Buffer
}

export class WriteBuffer {
  readonly #write: WriteThrough
  readonly #slots: (BufferedRow | null)[] = new Array(SLOTS).fill(null)
  /** The slots that were filled since the buffer was last empty. */
  #used: number[] = []

  constructor(write: WriteThrough) {
    this.#write = write
  }

  /** `hash` is hashKey(key). */
  get(key: ByteString, hash: number): Buffer | undefined {
    return this.#find(key, hash)?.value
  }

  /** Keeps `value` itself, not a copy. */
  set(key: ByteString, hash: number, value: Buffer): void {
    const row = this.#find(key, hash)
    if (row !== null) {
      row.value = value
      return
    }
    const slot = hash & (SLOTS - 1)
    if (!this.#drainSlot(slot)) this.#used.push(slot)
    this.#slots[slot] = { key, hash, value }
  }

  /** Must precede a direct write of `key` to the memtable, which the buffered value would hide and later overwrite. */
  drainKey(key: ByteString, hash: number): void {
    if (this.#find(key, hash) !== null) this.#drainSlot(hash & (SLOTS - 1))
  }

  /** Moves all rows to the memtable. */
  drain(): void {
    if (this.#used.length === 0) return
    for (const slot of this.#used) this.#drainSlot(slot)
    this.#used = []
  }

  #find(key: ByteString, hash: number): BufferedRow | null {
    const row = this.#slots[hash & (SLOTS - 1)] as BufferedRow | null
    return row !== null && row.hash === hash && row.key === key ? row : null
  }

  /** Returns false if the slot was empty. */
  #drainSlot(slot: number): boolean {
    const row = this.#slots[slot] as BufferedRow | null
    if (row === null) return false
    this.#slots[slot] = null
    this.#write(row.key, row.hash, row.value)
    return true
  }
}
