/**
 * SpilledRows (L2): the rows of a large result that must wait for the end of their statement. They are written in
 * the background, because adding a row cannot wait. The statement pauses between two rows if the disk falls behind.
 */

import { crc32 } from '../../lib/crc32.ts'
import type { Scheduler } from '../../lib/scheduler.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { SpillReader, SpillWriter } from '../../sql/executor/spill/spill-codec.ts'
import type { SpilledBlock } from '../../sql/executor/spill/spill-space.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Value } from '../../sql/types/value.ts'
import { drive } from '../runtime/driver.ts'
import type { TransactionFile } from '../transaction/state/transaction-file.ts'

/** A block ends with the row that fills it. */
const BLOCK_BYTES = 60 * 1024
const BACKLOG_BYTES = 1024 * 1024

interface RowBlock {
  readonly rows: number
  readonly length: number
  readonly checksum: number
  /** Its own bytes until they are written, and then the write that it was part of. */
  stored: SpilledBlock
  start: number
}

export class SpilledRows {
  /** Called once, when the write in flight has ended. */
  onWritten: (() => void) | null = null
  readonly #file: TransactionFile
  readonly #scheduler: Scheduler
  readonly #writer = new SpillWriter(Buffer.allocUnsafe(BLOCK_BYTES))
  #rowsInWriter = 0
  readonly #blocks: RowBlock[] = []
  /** How many of the blocks have been written, and how many read. */
  #written = 0
  #read = 0
  #unwrittenBytes = 0
  #reader: SpillReader | null = null
  #rowsInReader = 0
  #failure: { readonly thrown: unknown } | null = null

  constructor(file: TransactionFile, scheduler: Scheduler) {
    this.#file = file
    this.#scheduler = scheduler
  }

  get heldBytes(): number {
    return this.#unwrittenBytes + this.#writer.size
  }

  get isBehind(): boolean {
    return this.#unwrittenBytes > BACKLOG_BYTES && this.#failure === null
  }

  get isEmpty(): boolean {
    return this.#rowsInReader + this.#rowsInWriter === 0 && this.#read === this.#blocks.length
  }

  /** Throws SqlFailure if an earlier write has failed. The rows of that write can still be taken. */
  add(row: readonly Value[]): void {
    if (this.#failure !== null) throw this.#failure.thrown
    this.#writer.write(row)
    this.#rowsInWriter++
    if (this.#writer.size < BLOCK_BYTES) return
    const isIdle = this.#unwrittenBytes === 0
    this.#endBlock()
    const fail = (thrown: unknown): void => {
      this.#failure = { thrown }
      this.#notify()
    }
    if (isIdle) drive(this.#scheduler, this.#writeAll(), () => {}, fail)
  }

  /** Removes the oldest row. No more may be added afterward. Throws SqlFailure. */
  take(): readonly Value[] {
    if (this.#reader === null || this.#rowsInReader === 0) {
      if (this.#read === this.#blocks.length) this.#endBlock()
      const { stored, start, length, checksum, rows } = this.#blocks[this.#read++] as RowBlock
      const bytes = this.#file.readBlocking(stored, start, start + length)
      if (crc32(bytes) !== checksum) throw new SqlFailure('TEMPORARY_FILE_FAILED', ['checksum mismatch'])
      this.#reader = new SpillReader(bytes)
      this.#rowsInReader = rows
    }
    this.#rowsInReader--
    return this.#reader.read()
  }

  #endBlock(): void {
    const stored = Buffer.from(this.#writer.finish())
    const { length } = stored
    this.#blocks.push({ rows: this.#rowsInWriter, length, checksum: crc32(stored), stored, start: 0 })
    this.#unwrittenBytes += length
    this.#writer.size = this.#rowsInWriter = 0
  }

  /** Each write takes all blocks that have gathered meanwhile, so that the disk keeps up with wide rows. */
  *#writeAll(): Pauses {
    while (this.#written < this.#blocks.length) {
      const blocks = this.#blocks.slice(this.#written)
      const stored = yield* this.#file.write(Buffer.concat(blocks.map((block) => block.stored as Buffer)))
      let start = 0
      for (const block of blocks) {
        Object.assign(block, { stored, start })
        start += block.length
      }
      this.#written += blocks.length
      this.#unwrittenBytes -= start
      this.#notify()
    }
  }

  /** The statement must not continue on the stack of the writer, which it may start again. */
  #notify(): void {
    if (this.onWritten !== null) this.#scheduler.enqueue(this.onWritten)
    this.onWritten = null
  }
}
