/**
 * TransactionFile (L1): the temporary file of a transaction, for its write set and for the lists of its statements. It
 * stays open until the transaction has ended and nothing uses it, because a cursor WITH HOLD may read it after the
 * commit. The rows of RETURNING wait for their client in another such file.
 */

import type { Principal } from '../../api/execute.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { SpilledBlock } from '../../sql/executor/spill/spill-space.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { currentDriver, onOwnDriver } from '../runtime/driver.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { QuerySpillSpace } from '../runtime/temporary-files.ts'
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
