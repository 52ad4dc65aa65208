/**
 * TransactionFile (L1): the temporary file of a transaction, for its write set and for the lists of its statements. It
 * stays open until the transaction has ended and nothing uses it, because a cursor WITH HOLD may read it after the
 * commit. The rows of RETURNING wait for their client in another such file.
 */

import type { Principal } from '../../../api/execute.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { SpillReader, SpillWriter } from '../../../sql/executor/spill/spill-codec.ts'
import type { SpilledBlock } from '../../../sql/executor/spill/spill-space.ts'
import { NO_PAUSE, type Pauses } from '../../../sql/expression/pauses.ts'
import type { Value } from '../../../sql/types/value.ts'
import type { QueryHost } from '../../host.ts'
import { currentDriver, onOwnDriver } from '../../runtime/driver.ts'
import type { QueryMemory } from '../../runtime/query-memory.ts'
import { QuerySpillSpace } from '../../runtime/temporary-files.ts'
import { RunBlockCache, type SegmentFile } from './run-segment.ts'

/** The share of the node's memory for transactions beyond which one file builds no more filters. */
const FILTER_SHARE = 0.5

export class TransactionFile implements SegmentFile {
  readonly cache = new RunBlockCache()
  /** The indexes and filters of the runs. They grow with the file, so the limit of one transaction does not apply. */
  readonly indexMemory: QueryMemory
  /** The blocks that could not be written. */
  readonly #fallbackMemory: QueryMemory
  readonly #space: QuerySpillSpace
  /** The drivers that wait for the disk. */
  readonly #waiting = new Set<() => void>()
  /** Its creator is the first. */
  #users = 1
  readonly #filterLimit: number

  constructor(
    { temporaryFiles, transactionMemory }: Pick<QueryHost, 'temporaryFiles' | 'transactionMemory'>,
    principal: Principal,
  ) {
    this.#filterLimit = FILTER_SHARE * transactionMemory.maxBytes
    this.indexMemory = transactionMemory.open(principal, Number.POSITIVE_INFINITY)
    const memory = transactionMemory.open(principal, Number.POSITIVE_INFINITY)
    this.#fallbackMemory = memory
    const ready = (): void => {
      for (const wake of [...this.#waiting]) wake()
    }
    const quota = temporaryFiles.transactionQuota
    this.#space = new QuerySpillSpace(temporaryFiles, principal, memory, memory, ready, quota)
  }

  get allowsFilters(): boolean {
    return this.indexMemory.bytes < this.#filterLimit
  }

  /** Keeps the file open until a matching release(). Throws SqlFailure if it is closed. */
  retain(): void {
    if (this.#users === 0) throw new SqlFailure('CANCELED')
    this.#users++
  }

  release(): void {
    if (--this.#users > 0) return
    this.#space.close()
    this.#fallbackMemory.release()
    this.indexMemory.release()
  }

  /** Throws SqlFailure. The caller may reuse `bytes` afterward. */
  write(bytes: Buffer): Pauses<SpilledBlock> {
    return onOwnDriver(this.#perform(this.#space.write(bytes)))
  }

  /** Throws SqlFailure. */
  read(block: SpilledBlock): Pauses<Buffer> {
    return onOwnDriver(this.#perform(this.#space.read(block)))
  }

  readBlocking(block: SpilledBlock, start: number, end: number): Buffer {
    return this.#space.readBlocking(block, start, end)
  }

  free(block: SpilledBlock): void {
    this.#space.free(block)
  }

  /** The file must not be closed during a transfer, whose caller would then wait forever. */
  *#perform<Result>(transfer: Pauses<Result>): Pauses<Result> {
    const { ready } = currentDriver()
    this.retain()
    this.#waiting.add(ready)
    try {
      return yield* transfer
    } finally {
      this.#waiting.delete(ready)
      this.release()
    }
  }
}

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
