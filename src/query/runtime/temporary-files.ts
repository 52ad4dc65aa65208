/**
 * Temporary files (O12). A query that spills has one file, in which it allocates and frees blocks.
 *
 * A file is unlinked before its first write, so the system reclaims it however the process ends, and no backup
 * or copy of the data directory can include it. Files are created one at a time under the same name. A crash between
 * the two calls thus leaves at most one empty file, which the next query takes over.
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal, SpillMetrics } from '../../api/execute.ts'
import { must } from '../../lib/assert.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import { SerialQueue } from '../../lib/serial-queue.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import type { SpilledBlock, SpillSpace } from '../../sql/executor/spill/spill-space.ts'
import { awaited, type Pauses } from '../../sql/expression/suspension.ts'
import {
  asCallback,
  type Callback,
  type Completion,
  type Disk,
  type DiskFile,
  type ValueCallback,
} from '../../storage/disk.ts'
import type { QueryMemory } from './query-memory.ts'

const FILE_NAME = 'spill.tmp'
/** A file may grow by this much before the free space is checked again. */
const GROWTH_BYTES = 4 * 1024 * 1024
const MIN_EXTENT_STEP = 512

export type SpillFile = Pick<DiskFile, 'read' | 'write' | 'close'>

export interface TemporaryFilesOptions {
  readonly disk: Pick<Disk, 'remove' | 'space'> & {
    open(path: string, mode: 'create', done: Callback<SpillFile>): void
  }
  readonly folder: string
  /** R6: the free space that queries must leave. */
  readonly reserveBytes: number
}

/** What the files of one node share. */
export class TemporaryFiles {
  readonly quota = new AccountPool({
    node: limits.sqlTemporaryBytes,
    users: limits.sqlTemporaryBytes / 2,
    user: limits.sqlUserTemporaryBytes,
  })
  /** On a slow disk, parallel transfers would fill the thread pool, which the rest of the node needs too. */
  readonly writes = new SerialQueue((run) => run())
  readonly reads = new SerialQueue((run) => run())
  /** Operators spill before memory runs out, so a query that spills at most this much must not need a disk. */
  fallbackBytes: number = limits.queryBytes
  writtenBytes = 0
  readonly #options: TemporaryFilesOptions
  readonly #creations = new SerialQueue((run) => run())
  #created = 0
  #open = 0

  constructor(options: TemporaryFilesOptions) {
    this.#options = options
  }

  get metrics(): SpillMetrics {
    return { files: this.#created, heldBytes: this.quota.used, writtenBytes: this.writtenBytes }
  }

  create(done: Callback<SpillFile>): void {
    this.#creations.add((finished) =>
      this.#createUnlinked((...completion) => {
        finished()
        done(...completion)
      }),
    )
  }

  close(file: SpillFile): void {
    file.close(() => this.#open--)
  }

  /** The free space beyond the reserve, if every file grows as far as it may without asking again. */
  spareBytes(done: Callback<number>): void {
    const { disk, folder, reserveBytes } = this.#options
    disk.space(folder, (error, space) =>
      done(error, error === null ? space.freeBytes - reserveBytes - this.#open * GROWTH_BYTES : 0),
    )
  }

  #createUnlinked(done: Callback<SpillFile>): void {
    const { disk, folder } = this.#options
    const path = `${folder}/${FILE_NAME}`
    disk.open(path, 'create', (error, file) => {
      if (error !== null) return done(error, file)
      this.#created++
      this.#open++
      disk.remove(path, (failure) => {
        if (failure !== null) this.close(file)
        done(failure, file)
      })
    })
  }
}

/** The file of one execution. It is created by the first write. */
export class QuerySpillSpace implements SpillSpace {
  readonly ready: () => void
  readonly #files: TemporaryFiles
  readonly #memory: QueryMemory
  /** Its amount is the size of the file. */
  readonly #claim: PoolClaim
  /** The offsets of the free extents, by size. */
  #free: Map<number, number[]> | null = null
  #file: SpillFile | null = null
  /** The size up to which the disk is known to have room. */
  #checkedSize = 0
  #isClosed = false
  readonly #fallbackMemory: MemoryAccount
  /** Set once a write has failed. Later blocks stay in memory. */
  #failure: SqlFailure | null = null
  #keptBytes = 0

  /** `fallbackMemory` counts the blocks that cannot be written. `ready` wakes the query. */
  constructor(
    files: TemporaryFiles,
    principal: Principal,
    memory: QueryMemory,
    fallbackMemory: MemoryAccount,
    ready: () => void,
  ) {
    this.ready = ready
    this.#files = files
    this.#memory = memory
    this.#fallbackMemory = fallbackMemory
    this.#claim = files.quota.open(principal)
  }

  availableTo(heldBytes: number, ignoresOthers?: boolean): number {
    return this.#memory.availableTo(heldBytes, ignoresOthers)
  }

  *write(bytes: Buffer): Pauses<SpilledBlock> {
    try {
      if (this.#failure === null) return yield* this.#writeToFile(bytes)
    } catch (error) {
      if (!(error instanceof SqlFailure)) throw error
      this.#failure = error
    }
    if (this.#claim.amount + this.#keptBytes + bytes.length > this.#files.fallbackBytes) throw this.#failure
    this.#keep(bytes.length)
    return Buffer.from(bytes)
  }

  #keep(bytes: number): void {
    this.#fallbackMemory.take(bytes, 'A temporary file')
    this.#keptBytes += bytes
  }

  *#writeToFile(bytes: Buffer): Pauses<SpilledBlock> {
    const file = this.#file ?? (yield* this.#io<SpillFile>((done) => this.#create(done)))
    const size = extentSize(bytes.length)
    const offset = this.#free?.get(size)?.pop() ?? (yield* this.#grow(size))
    yield* this.#transfer<void>(this.#files.writes, (done) => file.write(offset, [bytes], done))
    this.#files.writtenBytes += bytes.length
    return { offset, length: bytes.length, checksum: crc32(bytes) }
  }

  *read(block: SpilledBlock): Pauses<Buffer> {
    if (Buffer.isBuffer(block)) return block
    const { offset, length, checksum } = block
    const file = must(this.#file, 'temporary file')
    const bytes = yield* this.#transfer<Buffer>(this.#files.reads, (done) => file.read(offset, length, done))
    if (crc32(bytes) !== checksum) throw new SqlFailure('TEMPORARY_FILE_FAILED', ['checksum mismatch'])
    return bytes
  }

  free(block: SpilledBlock): void {
    if (this.#isClosed) return
    if (Buffer.isBuffer(block)) return this.#keep(-block.length)
    const { offset, length } = block
    const size = extentSize(length)
    this.#free ??= new Map()
    if (this.#free.get(size)?.push(offset) === undefined) this.#free.set(size, [offset])
  }

  /** The execution must not continue afterward. An operation may still be in flight. */
  close(): void {
    this.#isClosed = true
    this.#claim.release()
    if (this.#file !== null) this.#files.close(this.#file)
    this.#file = null
    this.#free = null
  }

  #create(done: Callback<SpillFile>): void {
    this.#files.create((...completion) => {
      const [error, file] = completion
      if (error === null) this.#file = file
      if (this.#isClosed) this.close()
      else done(...completion)
    })
  }

  /** Returns the offset of a new extent at the end of the file. */
  *#grow(size: number): Pauses<number> {
    const { amount: offset, principal } = this.#claim
    if (offset + size > this.#checkedSize) {
      const spareBytes = yield* this.#io<number>((done) => this.#files.spareBytes(done))
      if (spareBytes < size) throw new SqlFailure('TEMPORARY_DISK_FULL')
      this.#checkedSize = offset + GROWTH_BYTES
    }
    if (this.#claim.tryAdd(size)) return offset
    const { quota } = this.#files
    const scope = quota.exceededBy(principal, size)
    const [whose, limit] =
      scope === 'user' ? ['the account', 'sqlUserTemporaryBytes'] : ['this node', 'sqlTemporaryBytes']
    throw new SqlFailure('TEMPORARY_FILES_TOO_LARGE', [whose, `${quota.limits[scope]}`, limit])
  }

  /** If the file is closed before its turn, the transfer fails, and nothing waits for it any more. */
  #transfer<Result>(queue: SerialQueue, start: (done: Callback<Result>) => void): Pauses<Result> {
    return this.#io<Result>((done: ValueCallback<Result>) =>
      queue.add((finished) =>
        start(
          asCallback<Result>((...completion) => {
            finished()
            if (!this.#isClosed) done(...completion)
          }),
        ),
      ),
    )
  }

  /** The client gets only the code of a system error, because its message has the path. */
  *#io<Result>(start: (done: Callback<Result>) => void): Pauses<Result> {
    const [error, result] = yield* awaited<Completion<Result>>(this, (done) =>
      start(asCallback<Result>((...completion) => done(completion))),
    )
    if (error === null) return result
    const code = errorCode(error)
    if (code === 'ENOSPC' || code === 'EDQUOT') throw new SqlFailure('TEMPORARY_DISK_FULL')
    throw new SqlFailure('TEMPORARY_FILE_FAILED', [`${code}`])
  }
}

/** Extents have eight sizes for each power of two, so that a freed one soon fits another block. */
function extentSize(length: number): number {
  const step = Math.max(MIN_EXTENT_STEP, 2 ** (Math.floor(Math.log2(length)) - 3))
  return step * Math.ceil(length / step)
}
