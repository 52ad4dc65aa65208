/** Zero-copy view of a scan's current row. One object is reused for all rows, so a long scan allocates little. */
import type { ByteString } from '../../lib/bytes.ts'
import type { BorrowedRow } from './types.ts'

const NOTHING: Buffer = Buffer.alloc(0)

export class RowView implements BorrowedRow {
  /** The buffer that holds the value from `start` to `end`. Its contents never change. */
  bytes = NOTHING
  start = 0
  end = 0
  keyStart = -1
  keyEnd = 0
  #key: ByteString | null = ''

  set(key: ByteString, value: Buffer): this {
    this.point(value, -1, 0, 0, value.length)
    return this.withKey(key)
  }

  /** Points the view at a key and a value within a block or an arena chunk. */
  point(bytes: Buffer, keyStart: number, keyEnd: number, start: number, end: number): void {
    this.#key = null
    this.keyStart = keyStart
    this.keyEnd = keyEnd
    this.bytes = bytes
    this.start = start
    this.end = end
  }

  get key(): ByteString {
    this.#key ??= this.bytes.toString('latin1', this.keyStart, this.keyEnd)
    return this.#key
  }

  /** Saves decoding the key that the view points at. */
  withKey(key: ByteString): this {
    this.#key = key
    return this
  }

  /** Stays valid and unchanged. */
  get value(): Buffer {
    return this.bytes.subarray(this.start, this.end)
  }
}
