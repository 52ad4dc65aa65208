/** SpilledList (L2): a queue of rows for one statement. Beyond a small buffer, they wait in the transaction's file. */

import { SpillReader, SpillWriter } from '../../sql/executor/spill/spill-codec.ts'
import type { SpilledBlock } from '../../sql/executor/spill/spill-space.ts'
import { NO_PAUSE, type Pauses } from '../../sql/expression/pauses.ts'
import type { Value } from '../../sql/types/value.ts'
import type { TransactionFile } from './transaction-file.ts'

/** A block ends with the row that fills it. It is too small to be counted. */
const BLOCK_BYTES = 60 * 1024
const FIRST_BYTES = 1_024

type Row = readonly Value[]

/** Its waits throw SqlFailure. A ByteString is a valid value. */
export class SpilledList {
  readonly #owner: { readonly file: TransactionFile }
  readonly #blocks: { readonly block: SpilledBlock; readonly rows: number }[] = []
  #writer: SpillWriter | null = null
  #bufferedRows = 0
  #length = 0

  /** `owner` is the transaction, whose file is not opened for a short list. */
  constructor(owner: { readonly file: TransactionFile }) {
    this.#owner = owner
  }

  get length(): number {
    return this.#length
  }

  /** The row is copied. The result must be run before the next call. */
  push(row: Row): Pauses {
    this.#writer ??= new SpillWriter(Buffer.allocUnsafe(FIRST_BYTES))
    this.#writer.write(row)
    this.#bufferedRows++
    this.#length++
    return this.#writer.size < BLOCK_BYTES ? NO_PAUSE : this.#flush(this.#writer)
  }

  /** Removes and returns the oldest rows, which are those of one block. There are none only if the list is empty. */
  *shift(): Pauses<Row[]> {
    const oldest = this.#blocks.shift()
    if (oldest === undefined) {
      const rows = this.#writer === null ? [] : decoded(this.#writer.finish(), this.#bufferedRows)
      this.clear()
      return rows
    }
    const { file } = this.#owner
    this.#length -= oldest.rows
    try {
      return decoded(yield* file.read(oldest.block), oldest.rows)
    } finally {
      file.free(oldest.block)
    }
  }

  /** The number of parts that read() takes. */
  get parts(): number {
    return this.#blocks.length + 1
  }

  /** Returns the rows of one part, and keeps them in the list. */
  *read(part: number): Pauses<Row[]> {
    const stored = this.#blocks[part]
    if (stored !== undefined) return decoded(yield* this.#owner.file.read(stored.block), stored.rows)
    return this.#writer === null ? [] : decoded(this.#writer.finish(), this.#bufferedRows)
  }

  /** Frees its space in the file, which otherwise lasts as long as the transaction. */
  clear(): void {
    for (const { block } of this.#blocks.splice(0)) this.#owner.file.free(block)
    this.#writer = null
    this.#bufferedRows = this.#length = 0
  }

  *#flush(writer: SpillWriter): Pauses {
    const block = yield* this.#owner.file.write(writer.finish())
    this.#blocks.push({ block, rows: this.#bufferedRows })
    this.#bufferedRows = writer.size = 0
  }
}

function decoded(bytes: Buffer, rows: number): Row[] {
  const reader = new SpillReader(bytes)
  return Array.from({ length: rows }, () => reader.read())
}
