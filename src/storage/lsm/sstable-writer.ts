/**
 * SSTable writer, used inside jobs. Records arrive in key order. A file ends at `tableBytes`, and the next one gets the
 * next file number. Each file is synced incrementally as it grows, and the directory is synced at the end.
 */
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { JobDisk, JobFile } from '../disk.ts'
import { bytesPerSync } from '../sync-interval.ts'
import { BLOCK_BYTES, BlockBuilder, LARGE_BYTES, type SSTableBlock } from './block.ts'
import { buildBloomFilter } from './bloom-filter.ts'
import { sstableName } from './file-names.ts'
import { hashKeyBytes } from './hash.ts'
import type { RecordView } from './record-view.ts'
import {
  encodeFooter,
  encodeIndex,
  type SSTableInfo,
  separatorBetween,
  writeSummary,
} from './sstable-format.ts'
import { VarintWriter } from './varint.ts'

/** Offsets in the index are 32-bit. */
const FILE_BYTES_MAX = 2 ** 32 - 1

/** The names and sizes of the output files. */
export interface SSTableOutputPlan {
  readonly folder: string
  readonly prefix: string
  /** Number of the first file; the caller reserved `numbers` of them. */
  readonly firstNumber: number
  readonly numbers: number
  readonly tableBytes: number
  /** Default: BLOCK_BYTES. */
  readonly blockBytes?: number
  /** The job applies every range tombstone up to this version. Recorded with each SSTable. */
  readonly cleanVersion: number
}

export class SSTableOutputs {
  readonly tables: SSTableInfo[] = []
  readonly #disk: JobDisk
  readonly #plan: SSTableOutputPlan
  #writer: SSTableWriter | null = null
  #finishedBytes = 0

  constructor(disk: JobDisk, plan: SSTableOutputPlan) {
    this.#disk = disk
    this.#plan = plan
  }

  /** Bytes of all outputs so far. */
  get bytes(): number {
    return this.#finishedBytes + (this.#writer?.size ?? 0)
  }

  add(record: RecordView): void {
    const writer = this.#writer ?? this.#open()
    writer.add(record)
    if (writer.size >= this.#plan.tableBytes) this.#finishTable()
  }

  get blockBytes(): number {
    return this.#plan.blockBytes ?? BLOCK_BYTES
  }

  /** Adds all records of a block by copying its bytes. */
  addBlock(block: SSTableBlock): void {
    const writer = this.#writer ?? this.#open()
    writer.addBlock(block)
    if (writer.size >= this.#plan.tableBytes) this.#finishTable()
  }

  /** Finishes the last SSTable and syncs the directory. */
  finish(): SSTableInfo[] {
    this.#finishTable()
    if (this.tables.length > 0) this.#disk.syncFolder(this.#plan.folder)
    return this.tables
  }

  /** Closes the open file after an error. The job's caller removes the files. */
  abandon(): void {
    this.#writer?.close()
    this.#writer = null
  }

  #open(): SSTableWriter {
    const { folder, prefix, firstNumber, numbers, cleanVersion } = this.#plan
    assert(this.tables.length < numbers, () => `Job needs more than the ${numbers} files reserved for it`)
    const name = sstableName(prefix, firstNumber + this.tables.length)
    const file = this.#disk.open(`${folder}/${name}`, 'create')
    this.#writer = new SSTableWriter(file, name, this.blockBytes, cleanVersion)
    return this.#writer
  }

  #finishTable(): void {
    if (this.#writer === null) return
    const info = this.#writer.finish()
    this.#writer = null
    this.#finishedBytes += info.size
    this.tables.push(info)
  }
}

class SSTableWriter {
  readonly #file: JobFile
  readonly #name: string
  readonly #blockBytes: number
  readonly #cleanVersion: number
  readonly #block = new BlockBuilder()
  /** The bytes to buffer before a write and sync. */
  #partBytes = bytesPerSync(0)
  readonly #buffered = new VarintWriter(this.#partBytes + 4 * BLOCK_BYTES)
  readonly #hashes = new HashList()
  readonly #offsets: number[] = [0]
  readonly #crcs: number[] = []
  readonly #separators: ByteString[] = []
  /** Bytes handed to the file, and their checksum. */
  #written = 0
  #fileCrc = 0
  #deletions = 0
  #minVersion = Number.MAX_SAFE_INTEGER
  #maxVersion = 0
  #smallest: ByteString | null = null
  /** The last key of the finished blocks. */
  #largest: ByteString = ''

  constructor(file: JobFile, name: string, blockBytes: number, cleanVersion: number) {
    this.#file = file
    this.#name = name
    this.#blockBytes = blockBytes
    this.#cleanVersion = cleanVersion
  }

  get size(): number {
    return this.#written + this.#buffered.size + this.#block.size
  }

  add(record: RecordView): void {
    // Reading a small record must not require reading a large one with it.
    if (record.valueLength > LARGE_BYTES) this.#endBlock()
    if (this.#block.count === 0) this.#beginBlock(record.key)
    this.#block.add(record)
    this.#count(hashKeyBytes(record.bytes, record.keyStart, record.keyEnd), record.version)
    if (record.valueLength < 0) this.#deletions++
    if (this.#block.size >= this.#blockBytes) this.#endBlock()
  }

  addBlock(block: SSTableBlock): void {
    this.#endBlock()
    this.#beginBlock(block.key(0))
    this.#largest = block.key(block.count - 1)
    for (let at = 0; at < block.count; at++) this.#count(block.keyHash(at), block.version(at))
    this.#deletions += block.deletions()
    this.#writeBlock(block)
  }

  #beginBlock(first: ByteString): void {
    assert(this.#smallest === null || first > this.#largest, 'SSTable keys must be in ascending order')
    this.#separators.push(this.#smallest === null ? '' : separatorBetween(this.#largest, first))
    this.#smallest ??= first
  }

  #count(hash: number, version: number): void {
    this.#hashes.push(hash)
    if (version < this.#minVersion) this.#minVersion = version
    if (version > this.#maxVersion) this.#maxVersion = version
  }

  finish(): SSTableInfo {
    this.#endBlock()
    const filter = buildBloomFilter(this.#hashes.view())
    const index = encodeIndex({ offsets: this.#offsets, crcs: this.#crcs, separators: this.#separators })
    const summary = {
      entries: this.#hashes.length,
      deletions: this.#deletions,
      minVersion: this.#minVersion,
      maxVersion: this.#maxVersion,
      smallest: must(this.#smallest, 'record in SSTable'),
      largest: this.#largest,
    }
    this.#writeMeta(filter, index, summary)
    this.#flush()
    this.close()
    const file = { name: this.#name, size: this.#written, crc: this.#fileCrc }
    return { ...summary, ...file, cleanVersion: this.#cleanVersion }
  }

  close(): void {
    this.#file.close()
  }

  #writeMeta(filter: Buffer, index: Buffer, summary: Parameters<typeof writeSummary>[1]): void {
    const summaryWriter = new VarintWriter()
    writeSummary(summaryWriter, summary)
    const summaryBytes = summaryWriter.view()
    const filterOffset = must(this.#offsets.at(-1), 'end of blocks')
    const indexOffset = filterOffset + filter.length
    const summaryOffset = indexOffset + index.length
    const footer = encodeFooter({
      filterOffset,
      indexOffset,
      summaryOffset,
      footerOffset: summaryOffset + summaryBytes.length,
      filterCrc: crc32(filter),
      indexCrc: crc32(index),
      summaryCrc: crc32(summaryBytes),
    })
    for (const part of [filter, index, summaryBytes, footer]) this.#buffer(part)
  }

  #endBlock(): void {
    if (this.#block.count === 0) return
    this.#largest = this.#block.lastKey
    this.#writeBlock(this.#block.finish())
  }

  #writeBlock({ bytes, crc }: { readonly bytes: Buffer; readonly crc: number }): void {
    this.#buffer(bytes)
    const end = this.#written + this.#buffered.size
    assert(end <= FILE_BYTES_MAX, () => `SSTable ${this.#name} is too large: ${end} bytes`)
    this.#offsets.push(end)
    this.#crcs.push(crc)
  }

  #buffer(bytes: Buffer): void {
    this.#buffered.bytes(bytes)
    if (this.#buffered.size >= this.#partBytes) this.#flush()
  }

  #flush(): void {
    const bytes = this.#buffered.view()
    if (bytes.length === 0) return
    this.#file.write(this.#written, bytes)
    this.#fileCrc = crc32(bytes, this.#fileCrc)
    this.#written += bytes.length
    this.#buffered.clear()
    this.#partBytes = bytesPerSync(this.#file.sync())
  }
}

/** A growable list of 32-bit integers. */
class HashList {
  #values = new Int32Array(1024)
  length = 0

  push(value: number): void {
    if (this.length === this.#values.length) {
      const grown = new Int32Array(2 * this.length)
      grown.set(this.#values)
      this.#values = grown
    }
    this.#values[this.length++] = value
  }

  view(): Int32Array {
    return this.#values.subarray(0, this.length)
  }
}
