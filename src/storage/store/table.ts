/**
 * A table as the loop sees it: filter and index in memory, blocks through the cache, at once while the system has them
 * in memory, or by asynchronous reads.
 * Reference counted by the versions and snapshots that hold it; the file goes when nobody does.
 */
import { assert } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import type { OnDamage } from '../damage.ts'
import type { Callback, Disk, DiskFile } from '../disk.ts'
import { Block, blockChecksum } from './block.ts'
import type { BlockCache, CacheSlots } from './block-cache.ts'
import { mayContain } from './bloom.ts'
import { CorruptError, openFailure, readFailure } from './errors.ts'
import {
  decodeFooter,
  decodeMeta,
  FOOTER_SIZE,
  type TableIndex,
  type TableInfo,
  type TableMeta,
} from './table-format.ts'
import { PASSING_BYTES, type WarmBlocks } from './warm-blocks.ts'

/** What a scan or a series of lookups reads beyond the block that it needs, in bytes. */
export const AHEAD_BYTES = 1024 * 1024

export interface TableContext {
  readonly disk: Disk
  readonly folder: string
  readonly cache: BlockCache
  readonly warmBlocks: WarmBlocks
  readonly clock: Clock
  readonly onDamage: OnDamage
  /** Nobody holds the table any more. */
  readonly onUnused: (table: Table) => void
}

/** Opens the file that `info` names and reads what stays in memory; CORRUPT when it is not that file. */
export function openTable(context: TableContext, info: TableInfo, done: Callback<Table>): void {
  const path = `${context.folder}/${info.name}`
  const fail = (error: Error): void => {
    if (error instanceof CorruptError) context.onDamage(path, error.offset, error.what)
    done(error, null as unknown as Table)
  }
  context.disk.open(path, 'read', (error, file) => {
    if (error !== null) return fail(openFailure(path, error))
    readMeta(file, info.size, (readError, meta) => {
      const failure = readError ?? mismatch(path, info, meta)
      if (failure === null) done(null, new Table(context, file, info, meta))
      else file.close(() => fail(failure))
    })
  })
}

function mismatch(path: string, info: TableInfo, { summary }: TableMeta): Error | null {
  const same =
    summary.entries === info.entries &&
    summary.maxVersion === info.maxVersion &&
    summary.smallest === info.smallest &&
    summary.largest === info.largest
  return same ? null : new CorruptError(path, 0, 'file is not the table that the manifest names')
}

/** Everything behind the blocks. */
interface TableTail extends TableMeta {
  readonly footer: Buffer
}

function readMeta(file: DiskFile, size: number, done: Callback<TableTail>): void {
  const none = null as unknown as TableTail
  const guarded = <T>(decode: () => T): T | Error => {
    try {
      return decode()
    } catch (error) {
      if (error instanceof CorruptError) return error
      throw error
    }
  }
  const footerOffset = Math.max(0, size - FOOTER_SIZE)
  file.read(footerOffset, FOOTER_SIZE, (error, footer) => {
    if (error !== null) return done(readFailure(file.path, footerOffset, error), none)
    const layout = guarded(() => decodeFooter(footer, file.path, size))
    if (layout instanceof Error) return done(layout, none)
    const { filterOffset } = layout
    file.read(filterOffset, layout.footerOffset - filterOffset, (readError, bytes) => {
      if (readError !== null) return done(readFailure(file.path, filterOffset, readError), none)
      const meta = guarded(() => decodeMeta(bytes, layout, file.path))
      if (meta instanceof Error) done(meta, none)
      else done(null, { ...meta, footer })
    })
  })
}

export class Table {
  readonly info: TableInfo
  readonly #context: TableContext
  readonly #file: DiskFile
  readonly #index: TableIndex
  readonly #filter: Buffer
  readonly #tail: readonly Buffer[]
  readonly #slots: CacheSlots = []
  /** Reads in flight: who waits for each block. */
  readonly #loading = new Map<number, Callback<Block>[]>()
  #references = 0
  #isDamaged = false

  constructor(context: TableContext, file: DiskFile, info: TableInfo, meta: TableTail) {
    this.#context = context
    this.#file = file
    this.info = info
    this.#index = meta.index
    this.#filter = meta.filter
    this.#tail = [meta.bytes, meta.footer]
  }

  /** Bytes of index and filter in memory. */
  get residentBytes(): number {
    return this.#index.size + this.#filter.length
  }

  get blockCount(): number {
    return this.#index.count
  }

  blockSize(block: number): number {
    return this.#index.blockSize(block)
  }

  /**
   * The farthest block that is read together with `block`: at most `count` blocks away in the direction of `step`, and
   * so near that the others hold at most AHEAD_BYTES. One large record fills a block alone.
   */
  lastAhead(block: number, count: number, step: 1 | -1): number {
    let last = block
    let bytes = 0
    while (Math.abs(last - block) < count && last + step >= 0 && last + step < this.blockCount) {
      bytes += this.blockSize(last + step)
      if (bytes > AHEAD_BYTES) break
      last += step
    }
    return last
  }

  get path(): string {
    return this.#file.path
  }

  /** Some of it could not be read: a merge would fail there. */
  get isDamaged(): boolean {
    return this.#isDamaged
  }

  /** What was found wrong with the file, here or by a job. */
  damaged(offset: number, what: string): void {
    this.#isDamaged = true
    this.#context.onDamage(this.path, offset, what)
  }

  retain(): void {
    this.#references++
  }

  release(): void {
    assert(this.#references > 0, () => `Table ${this.info.name} is released too often`)
    this.#references--
    if (this.#references === 0) this.#context.onUnused(this)
  }

  /** False: the key with this hash is not in the table, and no block is read for it (G9). */
  mayContain(hash: number): boolean {
    return mayContain(this.#filter, hash)
  }

  findBlock(key: ByteString): number {
    return this.#index.find(key)
  }

  /** A bound that is above every key before the block and not above its first one; '' for the first block. */
  blockStart(block: number): ByteString {
    return this.#index.separator(block)
  }

  /** Bytes of the blocks that may hold keys >= lower. */
  bytesFrom(lower: ByteString): number {
    const { count } = this.#index
    return this.#index.offset(count) - this.#index.offset(lower === '' ? 0 : this.findBlock(lower))
  }

  cachedBlock(block: number): Block | null {
    return this.#context.cache.get(this.#slots, block)
  }

  /**
   * A checked block that is there until the next call, of any table; null: it must be loaded, which tells what is wrong
   * with it (G3).
   */
  passingBlock(block: number): Block | null {
    // G4: the loop would stand still again for what a medium cannot read.
    if (this.#isDamaged || this.#loading.has(block)) return null
    const index = this.#index
    const bytes = this.#context.warmBlocks.read(this.#file, index.offset(block), index.blockSize(block))
    return bytes !== null && blockChecksum(bytes) === index.crc(block) ? this.#passing(block, bytes) : null
  }

  /** A block that stays valid, if it is cached or reads may block (G5). */
  lastingBlock(block: number): Block | null {
    const mayBlock = this.#context.warmBlocks.blocking.leftMs > 0
    return this.cachedBlock(block) ?? (mayBlock ? this.passingBlock(block) : null)
  }

  /** passingBlock() will want it soon (G6). False: the disk is asked for nothing. */
  expectBlock(block: number): boolean {
    const size = this.#index.blockSize(block)
    if (this.#isDamaged || this.#slots[block] !== undefined || size > PASSING_BYTES) return false
    this.#file.readAhead(this.#index.offset(block), size)
    return true
  }

  /** Reads, checks and caches a block; `done` gets CORRUPT when it is not what was written. */
  loadBlock(block: number, done: Callback<Block>): void {
    const waiting = this.#loading.get(block)
    if (waiting !== undefined) {
      waiting.push(done)
      return
    }
    this.#loading.set(block, [done])
    const offset = this.#index.offset(block)
    this.retain()
    this.#file.read(offset, this.#index.blockSize(block), (error, bytes) => {
      const failure = this.#told(
        error === null ? this.#check(block, bytes) : readFailure(this.path, offset, error),
      )
      const loaded = failure === null ? new Block(bytes) : null
      if (loaded !== null) this.#context.cache.add(this.#slots, block, loaded)
      const callbacks = this.#loading.get(block) ?? []
      this.#loading.delete(block)
      for (const callback of callbacks) callback(failure, loaded as Block)
      this.release()
    })
  }

  /**
   * Reads the blocks [from, to) in one go for a long walk, which needs each once: they are cached only where none has
   * to leave. `done` gets CORRUPT when the block `wanted` is not what was written; others are null then.
   */
  loadBlocks(wanted: number, from: number, to: number, done: Callback<readonly (Block | null)[]>): void {
    const start = this.#index.offset(from)
    this.retain()
    this.#file.read(start, this.#index.offset(to) - start, (error, bytes) => {
      if (error !== null && to - from > 1) {
        // What cannot be read may be a neighbour.
        const before = Array.from({ length: wanted - from }, () => null)
        this.loadBlocks(wanted, wanted, wanted + 1, (alone, blocks) => done(alone, [...before, ...blocks]))
        return this.release()
      }
      let failure = error === null ? null : this.#told(readFailure(this.path, start, error))
      const blocks: (Block | null)[] = []
      for (let block = from; failure === null && block < to; block++) {
        const at = this.#index.offset(block) - start
        const own = bytes.subarray(at, at + this.#index.blockSize(block))
        const damage = this.#check(block, own)
        if (block === wanted) failure = this.#told(damage)
        blocks.push(damage === null ? this.#passing(block, own) : null)
      }
      done(failure, blocks)
      this.release()
    })
  }

  /** Tells when the file is gone from its name or has another size: it may be read on, but a start would fail. */
  lookForFile(): void {
    const { disk } = this.#context
    const { size } = this.info
    this.retain()
    disk.open(this.path, 'read', (error, file) => {
      if (error !== null) {
        this.#told(openFailure(this.path, error))
        return this.release()
      }
      file.size((failure, found) => {
        if (failure === null && found < size) this.damaged(found, `file has ${found} bytes, expected ${size}`)
        // What belongs to it may be whole: a merge makes a new file of that.
        else if (failure === null && found > size) this.#context.onDamage(this.path, size, 'file is too long')
        file.close(() => this.release())
      })
    })
  }

  /**
   * Bytes of the file as it was written, for a transfer; short only at its end, CORRUPT when they are not there any
   * more. Blocks are checked where they end; what lies behind them is in memory.
   */
  read(offset: number, length: number, done: Callback<Buffer>): void {
    const index = this.#index
    const blocksEnd = index.offset(index.count)
    const end = Math.min(offset + length, this.info.size)
    const tail =
      end <= blocksEnd ? [] : [this.#behindBlocks(Math.max(0, offset - blocksEnd), end - blocksEnd)]
    if (offset >= blocksEnd) return this.#context.clock.defer(() => done(null, Buffer.concat(tail)))
    const until = Math.min(end, blocksEnd)
    const first = index.blockAt(offset)
    const from = index.offset(first + 1) <= until ? index.offset(first) : offset
    this.retain()
    this.#file.read(from, until - from, (error, bytes) => {
      const failure =
        error === null ? this.#checkAll(first, from, until, bytes) : readFailure(this.path, from, error)
      if (this.#told(failure) !== null) done(failure, Buffer.alloc(0))
      else {
        const wanted = bytes.subarray(offset - from)
        // Most pieces end within the blocks: they are not copied.
        done(null, tail.length === 0 ? wanted : Buffer.concat([wanted, ...tail]))
      }
      this.release()
    })
  }

  /** Forgets cached blocks and closes the file. */
  close(done: () => void): void {
    this.#context.cache.drop(this.#slots)
    this.#file.close(() => done())
  }

  /**
   * A block whose bytes lie among others, or in a buffer that is used again. The cache gets a copy of its own, and only
   * where none has to leave (G10).
   */
  #passing(index: number, bytes: Buffer): Block {
    const { cache } = this.#context
    if (this.#slots[index] !== undefined || !cache.hasRoom(bytes.length)) return new Block(bytes)
    const block = new Block(Buffer.from(bytes))
    cache.add(this.#slots, index, block)
    return block
  }

  /** Notes damage; the value is `error`. */
  #told(error: Error | null): Error | null {
    if (error instanceof CorruptError) this.damaged(error.offset, error.what)
    return error
  }

  #behindBlocks(from: number, to: number): Buffer {
    return Buffer.concat(this.#tail).subarray(from, to)
  }

  /** Looks at [from, until), which begins in the block `first`: all of it must be there, and what is whole be right. */
  #checkAll(first: number, from: number, until: number, bytes: Buffer): Error | null {
    const index = this.#index
    if (bytes.length < until - from)
      return new CorruptError(this.path, from + bytes.length, 'file is too short')
    for (let block = first; block < index.count && index.offset(block + 1) <= until; block++) {
      const start = index.offset(block) - from
      const failure = this.#check(block, bytes.subarray(start, start + index.blockSize(block)))
      if (failure !== null) return failure
    }
    return null
  }

  #check(block: number, bytes: Buffer): Error | null {
    if (blockChecksum(bytes) === this.#index.crc(block)) return null
    return new CorruptError(this.#file.path, this.#index.offset(block), 'block checksum')
  }
}
