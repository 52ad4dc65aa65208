/**
 * Memtable: the newest records of the LSM tree, in memory. A hash index maps each key to the address of its newest
 * record in the arena, and sorted key lists serve range reads. An overwritten record stays in the arena until the
 * memtable is freed; the flush omits it.
 */
import { dataViewOf } from '../../lib/byte-ranges.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { RecordBlockCursor } from '../../lib/record-block.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import { Arena, type ArenaChunk, keyStart } from './arena.ts'
import { LARGE_BYTES } from './block.ts'
import { hashKey, hashKeyBytes } from './hash.ts'
import { KeyIndex } from './key-index.ts'
import { compareBytes } from './key-search.ts'
import { type KeyRun, OrderedKeys } from './ordered-keys.ts'
import type { RowView } from './row-view.ts'

/** The memory charged per key besides its record: its index and order slots, and its cost during the flush. */
const KEY_OVERHEAD = 96
/**
 * Keys below this one are sorted separately. Background jobs scan them many times a second (for expired keys and
 * pending removals), and should not pay for merging the clients' keys.
 */
const LOW_END = '\0\0\0\x01'

/** The records that putBlock() has copied and has yet to index. The address of a tombstone is inverted. */
const GROUP_RECORDS = 128
const [groupHashes, groupAddresses] = [new Int32Array(GROUP_RECORDS), new Int32Array(GROUP_RECORDS)]

export class Memtable {
  readonly #arena = new Arena()
  readonly #index = new KeyIndex(this.#arena)
  readonly #low = new OrderedKeys(this.#arena)
  readonly #high = new OrderedKeys(this.#arena)
  /** The addresses of the records whose values exceed LARGE_BYTES. */
  readonly #large: number[] = []
  #keys = 0
  #charged = 0
  /** The number of tombstones that may hide a record in an older memtable or an SSTable. */
  deletions = 0
  /** The length of the longest value that it has held. */
  longestValue = 0
  /** While pinned: the addresses of overwritten records with versions up to #pinnedIndex, oldest first. */
  #older: Map<ByteString, number[]> | null = null
  #pinnedIndex = -1
  #pins = 0

  /** Memory held, in bytes, key overhead included. */
  get bytes(): number {
    return this.#arena.bytes + this.#keys * KEY_OVERHEAD + this.#charged
  }

  /** Charges memory, or another cost, that the flush of this memtable will free. */
  charge(bytes: number): void {
    this.#charged += bytes
  }

  get keys(): number {
    return this.#keys
  }

  /** `hash` is hashKey(key). Returns the address of the new record. */
  put(key: ByteString, hash: number, version: number, value: Buffer | null): number {
    const address = this.#arena.append(version, key, value)
    if (this.#enter(hash, address) && value === null) this.deletions++
    if (value !== null) this.#noteValue(address, value.length)
    return address
  }

  /** Puts all records of a record block. It copies many before it indexes them, so that their cache misses overlap. */
  putBlock(block: Buffer, version: number): void {
    const view = dataViewOf(block)
    const record = new RecordBlockCursor(block)
    for (let count = GROUP_RECORDS; count === GROUP_RECORDS;) {
      for (count = 0; count < GROUP_RECORDS && record.next(); count++) {
        const address = this.#arena.appendBytes(version, view, record)
        groupHashes[count] = hashKeyBytes(block, record.keyStart, record.keyEnd)
        groupAddresses[count] = record.start < 0 ? ~address : address
        if (record.start >= 0) this.#noteValue(address, record.end - record.start)
      }
      this.#index.touch(groupHashes, count)
      for (let at = 0; at < count; at++) {
        const address = groupAddresses[at] as number
        if (this.#enter(groupHashes[at] as number, address < 0 ? ~address : address) && address < 0)
          this.deletions++
      }
    }
  }

  #noteValue(address: number, length: number): void {
    if (length > this.longestValue) this.longestValue = length
    if (length > LARGE_BYTES) this.#large.push(address)
  }

  /** Indexes a new record, and returns whether its key is new too. */
  #enter(hash: number, address: number): boolean {
    const arena = this.#arena
    const before = this.#index.set(hash, address)
    if (before !== -1) {
      arena.markOverwritten(before)
      if (this.#older !== null) this.#keepOlder(before)
      return false
    }
    this.#keys++
    const isLow =
      compareBytes(arena.chunkOf(address), keyStart(address), arena.keyEnd(address), LOW_END, 0) < 0
    const ordered = isLow ? this.#low : this.#high
    ordered.add(address)
    return true
  }

  /** The address of the newest record of `key`, or undefined. */
  find(key: ByteString, hash: number): number | undefined {
    const address = this.#index.find(key, hash)
    return address === -1 ? undefined : address
  }

  /** Keeps the records as of entry `index`, the newest entry, available to findAt() until unpin(). */
  pin(index: number): void {
    this.#pins++
    this.#pinnedIndex = index
    this.#older ??= new Map()
  }

  unpin(): void {
    if (--this.#pins === 0) this.#older = null
  }

  /** The address of the record of `key` as of a pinned entry, or undefined. */
  findAt(key: ByteString, hash: number, index: number): number | undefined {
    const newest = this.find(key, hash)
    if (newest === undefined || this.#arena.version(newest) <= index) return newest
    return this.#older?.get(key)?.findLast((address) => this.#arena.version(address) <= index)
  }

  /** Like findAt(), for the key of the record at `address`. It needs no lookup unless the key was overwritten. */
  resolveAt(address: number, index: number): number | undefined {
    const arena = this.#arena
    if (!arena.isOverwritten(address)) return arena.version(address) <= index ? address : undefined
    const key = arena.key(address)
    return this.findAt(key, hashKey(key), index)
  }

  /** Points `view` at the record. Returns false if it is a tombstone. */
  view(address: number, view: RowView): boolean {
    return this.#arena.view(address, view)
  }

  addTo(address: number, span: RowSpan): boolean {
    return this.#arena.addTo(address, span)
  }

  version(address: number): number {
    return this.#arena.version(address)
  }

  key(address: number): ByteString {
    return this.#arena.key(address)
  }

  valueBytes(address: number): number {
    return this.#arena.valueBytes(address)
  }

  /** The length of the key and the value. */
  recordBytes(address: number): number {
    return this.#arena.keyEnd(address) - keyStart(address) + this.valueBytes(address)
  }

  /** The address of the newest record that has the key of the one at `address`. */
  newest(address: number): number {
    return this.resolveAt(address, Number.POSITIVE_INFINITY) ?? address
  }

  /** The addresses of the newest records in [from, to) whose values exceed LARGE_BYTES. */
  largeRecords(from: ByteString, to: ByteString): number[] {
    const arena = this.#arena
    const isBelow = (address: number, key: ByteString): boolean =>
      compareBytes(arena.chunkOf(address), keyStart(address), arena.keyEnd(address), key, 0) < 0
    return this.#large.filter((at) => !arena.isOverwritten(at) && !isBelow(at, from) && isBelow(at, to))
  }

  /** A view of the value, or null for a tombstone. */
  value(address: number): Buffer | null {
    return this.#arena.value(address)
  }

  /** Sorted, disjoint runs that hold every key in [from, to), and maybe others. Each call does bounded work. */
  orderedRuns(from: ByteString, to: ByteString | null): readonly KeyRun[] {
    if (from >= LOW_END) return this.#high.runs()
    const low = this.#low.runs()
    return to !== null && to <= LOW_END ? low : [...low, ...this.#high.runs()]
  }

  /** Remembers an overwritten record if a pin may see it. */
  #keepOlder(address: number): void {
    if (this.#arena.version(address) > this.#pinnedIndex) return
    const key = this.#arena.key(address)
    const addresses = this.#older?.get(key)
    if (addresses === undefined) this.#older?.set(key, [address])
    else addresses.push(address)
  }

  /** All records in write order, for the flush job. Nothing may be put afterwards. */
  chunks(): ArenaChunk[] {
    return this.#arena.chunks()
  }
}
