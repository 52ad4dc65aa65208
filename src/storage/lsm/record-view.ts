/** Record view: the current record of an input of a flush or a compaction. One object serves for all its records. */
import { dataViewOf } from '../../lib/byte-ranges.ts'
import { type ByteString, byteStringAt } from '../../lib/bytes.ts'

export class RecordView {
  /** The number of the input. The lowest has the newest records. */
  readonly rank: number
  /** The record lies in this buffer, whose contents never change. */
  bytes: Buffer
  view: DataView
  keyStart = 0
  keyEnd = 0
  version = 0
  valueStart = 0
  /** It is -1 for a tombstone. */
  valueLength = 0

  constructor(rank: number, bytes: Buffer) {
    this.rank = rank
    this.bytes = bytes
    this.view = dataViewOf(bytes)
  }

  get key(): ByteString {
    return byteStringAt(this.bytes, this.keyStart, this.keyEnd)
  }

  use(bytes: Buffer): void {
    if (bytes === this.bytes) return
    this.bytes = bytes
    this.view = dataViewOf(bytes)
  }
}
