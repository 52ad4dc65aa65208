/**
 * Arena: append-only memory for the records of one memtable, shared with the thread that flushes it. A record never
 * moves, and its key and value never change, so a view of them stays valid while it is referenced. Records are stored
 * in write order, chunk after chunk, so the later of two records with the same key is the newer one.
 *
 * Record (8-byte aligned):   0  7  version (log index of its entry)
 *                            7  1  1 once the memtable has a newer record of the key
 *                            8  4  value length; 0xffffffff = tombstone
 *                           12  4  key length
 *                           16  -  key, value, padding to 8
 *
 * A record's address is chunk * 2^22 + offset / 8. It is below 2^31, so addresses fit into an Int32Array.
 */
import { assert, must } from '../../lib/assert.ts'
import { compareRanges, copyBytes, dataViewOf } from '../../lib/byte-ranges.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { align8, fromHalves, readU32, viewOf } from '../../lib/bytes.ts'
import type { RecordBlockCursor } from '../../lib/record-block.ts'
import { sortKeys } from '../../lib/record-sort.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import type { RecordView } from './record-view.ts'
import type { RowView } from './row-view.ts'

const HEADER_SIZE = 16
const OVERWRITTEN_AT = 7
const VALUE_LENGTH_AT = 8
/** It directly precedes the key, as the record sort requires. */
const KEY_LENGTH_AT = 12
const DELETED = 0xffffffff
const ADDRESS_BITS = 22
const ADDRESS_MASK = 2 ** ADDRESS_BITS - 1
const CHUNKS_MAX = 2 ** (31 - ADDRESS_BITS)
const FIRST_CHUNK = 64 * 1024
/**
 * The largest chunk that an address can cover. glibc always maps and unmaps blocks of this size separately; smaller
 * ones come from its heap, where fragmentation keeps their memory forever. The untouched end of a chunk uses no memory.
 */
const CHUNK = 32 * 1024 * 1024
/** A record above this size gets a chunk of its own. */
const OWN_CHUNK = CHUNK / 4
/** Below this length, a loop over code units is faster than a call into native code. */
const SHORT_KEY = 48
/** Up to this length, set() is faster than fill(). */
const SHORT_VALUE = 128

/** A chunk as passed to a job. Records are stored back to back in the first `used` bytes. */
export interface ArenaChunk {
  readonly memory: SharedArrayBuffer
  readonly used: number
}

type RecordBounds = Pick<RecordBlockCursor, 'keyStart' | 'keyEnd' | 'start' | 'end'>

export class Arena {
  readonly #chunks: Buffer[] = []
  readonly #views: DataView[] = []
  readonly #used: number[] = []
  #bytes = 0

  /** Bytes of all records. */
  get bytes(): number {
    return this.#bytes
  }

  /** Copies the record into the arena and returns its address. A null `value` is a tombstone. */
  append(version: number, key: ByteString, value: Buffer | null): number {
    const address = this.#allocate(version, key.length, value === null ? -1 : value.length)
    const chunk = this.chunkOf(address)
    writeKey(chunk, keyStart(address), key)
    if (value !== null) writeValue(chunk, keyStart(address) + key.length, value)
    return address
  }

  /** Like append(), for a key and a value that lie in `from`. `start` is negative for a tombstone. */
  appendBytes(version: number, from: DataView, { keyStart: key, keyEnd, start, end }: RecordBounds): number {
    const address = this.#allocate(version, keyEnd - key, start < 0 ? -1 : end - start)
    const to = this.#viewOf(address)
    copyBytes(to, keyStart(address), from, key, keyEnd)
    if (start >= 0) copyBytes(to, keyStart(address) + keyEnd - key, from, start, end)
    return address
  }

  /** Writes the header of a new record. A `valueLength` of -1 marks a tombstone. */
  #allocate(version: number, keyLength: number, valueLength: number): number {
    const size = align8(HEADER_SIZE + keyLength + Math.max(valueLength, 0))
    const index = this.#chunkFor(size)
    const view = this.#views[index] as DataView
    const offset = this.#used[index] as number
    view.setInt32(offset, version | 0, true)
    view.setInt32(offset + 4, Math.floor(version / 2 ** 32), true)
    view.setInt32(offset + VALUE_LENGTH_AT, valueLength, true)
    view.setInt32(offset + KEY_LENGTH_AT, keyLength, true)
    this.#used[index] = offset + size
    this.#bytes += size
    return addressOf(index, offset)
  }

  /** Sorts the addresses of records in one chunk by their keys. */
  sorted(addresses: readonly number[]): Int32Array {
    const first = addresses[0] as number
    const sorted = new Int32Array(addresses.length)
    for (let i = 0; i < sorted.length; i++) sorted[i] = keyStart(addresses[i] as number) - 4
    sortKeys(this.#viewOf(first), sorted)
    for (let i = 0; i < sorted.length; i++)
      sorted[i] = addressOf(first >>> ADDRESS_BITS, (sorted[i] as number) - KEY_LENGTH_AT)
    return sorted
  }

  version(address: number): number {
    return recordVersion(this.#viewOf(address), (address & ADDRESS_MASK) * 8)
  }

  markOverwritten(address: number): void {
    this.chunkOf(address)[(address & ADDRESS_MASK) * 8 + OVERWRITTEN_AT] = 1
  }

  isOverwritten(address: number): boolean {
    return this.chunkOf(address)[(address & ADDRESS_MASK) * 8 + OVERWRITTEN_AT] !== 0
  }

  /** Points `view` at the record. Returns false if it is a tombstone. */
  view(address: number, view: RowView): boolean {
    const chunk = this.chunkOf(address)
    const offset = (address & ADDRESS_MASK) * 8
    const start = offset + HEADER_SIZE + readU32(chunk, offset + KEY_LENGTH_AT)
    const size = readU32(chunk, offset + VALUE_LENGTH_AT)
    view.point(chunk, offset + HEADER_SIZE, start, start, size === DELETED ? start : start + size)
    return size !== DELETED
  }

  /** Adds the record to `span`, unless it is a tombstone or in another chunk. Returns whether more may be added. */
  addTo(address: number, span: RowSpan): boolean {
    const chunk = this.chunkOf(address)
    const offset = (address & ADDRESS_MASK) * 8
    const size = readU32(chunk, offset + VALUE_LENGTH_AT)
    if (span.count === 0) span.reset(chunk)
    if (size === DELETED || chunk !== span.bytes) return false
    const start = offset + HEADER_SIZE + readU32(chunk, offset + KEY_LENGTH_AT)
    return span.add(offset + HEADER_SIZE, start, start, size)
  }

  /** Whether the record has this key. */
  isKey(address: number, key: ByteString): boolean {
    const chunk = this.chunkOf(address)
    const start = keyStart(address)
    if (this.keyEnd(address) - start !== key.length) return false
    for (let i = key.length - 1; i >= 0; i--) if (chunk[start + i] !== key.charCodeAt(i)) return false
    return true
  }

  key(address: number): ByteString {
    return recordKey(this.chunkOf(address), (address & ADDRESS_MASK) * 8)
  }

  /** Compares the keys of two records; the result is negative, 0 or positive. */
  order(a: number, b: number): number {
    const viewA = this.#viewOf(a)
    const viewB = this.#viewOf(b)
    const startA = keyStart(a)
    const startB = keyStart(b)
    const endA = startA + viewA.getInt32(startA - 4, true)
    return compareRanges(viewA, startA, endA, viewB, startB, startB + viewB.getInt32(startB - 4, true))
  }

  /** A view of the value, or null for a tombstone. */
  value(address: number): Buffer | null {
    return recordValue(this.chunkOf(address), (address & ADDRESS_MASK) * 8)
  }

  /** 0 for a tombstone. */
  valueBytes(address: number): number {
    const size = readU32(this.chunkOf(address), (address & ADDRESS_MASK) * 8 + VALUE_LENGTH_AT)
    return size === DELETED ? 0 : size
  }

  /** The chunks for a job; nothing may be appended afterwards. */
  chunks(): ArenaChunk[] {
    return this.#chunks.map((chunk, i) => ({
      memory: chunk.buffer as SharedArrayBuffer,
      used: must(this.#used[i], 'arena fill'),
    }))
  }

  /** The offset in its chunk at which the record's key ends. */
  keyEnd(address: number): number {
    const start = keyStart(address)
    return start + this.#viewOf(address).getInt32(start - 4, true)
  }

  /** The chunk that holds the record. */
  chunkOf(address: number): Buffer {
    return this.#chunks[address >>> ADDRESS_BITS] as Buffer
  }

  #viewOf(address: number): DataView {
    return this.#views[address >>> ADDRESS_BITS] as DataView
  }

  /** Index of a chunk with room for `size` bytes. */
  #chunkFor(size: number): number {
    const last = this.#chunks.length - 1
    const current = this.#chunks[last]
    if (current !== undefined && must(this.#used[last], 'arena fill') + size <= current.length) return last
    if (size > OWN_CHUNK) return this.#addChunk(size)
    return this.#addChunk(last < 0 && size <= FIRST_CHUNK ? FIRST_CHUNK : CHUNK)
  }

  #addChunk(size: number): number {
    assert(this.#chunks.length < CHUNKS_MAX, () => `Memtable is over ${CHUNKS_MAX} chunks`)
    const chunk = Buffer.from(new SharedArrayBuffer(size))
    this.#chunks.push(chunk)
    this.#views.push(dataViewOf(chunk))
    this.#used.push(0)
    return this.#chunks.length - 1
  }
}

function addressOf(chunk: number, offset: number): number {
  return (chunk << ADDRESS_BITS) | (offset >>> 3)
}

/** The offset in its chunk at which the key of the record at `address` begins. */
export function keyStart(address: number): number {
  return (address & ADDRESS_MASK) * 8 + HEADER_SIZE
}

export function areInOneChunk(a: number, b: number): boolean {
  return a >>> ADDRESS_BITS === b >>> ADDRESS_BITS
}

/** For each `bytes` of a chunk, the records that have not been overwritten, as the offsets that the sort takes. */
export function* newestRecords(chunk: DataView, bytes: number): Generator<Int32Array> {
  const offsets = new Int32Array(Math.ceil(Math.min(bytes, chunk.byteLength) / HEADER_SIZE))
  for (let at = 0; at < chunk.byteLength;) {
    let count = 0
    for (const end = Math.min(at + bytes, chunk.byteLength); at < end;) {
      if (chunk.getUint8(at + OVERWRITTEN_AT) === 0) offsets[count++] = at + KEY_LENGTH_AT
      const valueLength = Math.max(chunk.getInt32(at + VALUE_LENGTH_AT, true), 0)
      at += align8(HEADER_SIZE + chunk.getInt32(at + KEY_LENGTH_AT, true) + valueLength)
    }
    yield offsets.slice(0, count)
  }
}

/** Moves `record` within its chunk, to an offset that newestRecords() has returned. */
export function pointAtRecord(record: RecordView, sortOffset: number): void {
  const { view } = record
  const offset = sortOffset - KEY_LENGTH_AT
  record.keyStart = offset + HEADER_SIZE
  record.keyEnd = record.valueStart = record.keyStart + view.getInt32(sortOffset, true)
  record.valueLength = view.getInt32(offset + VALUE_LENGTH_AT, true)
  record.version = recordVersion(view, offset)
}

function recordVersion(chunk: DataView, offset: number): number {
  return fromHalves(chunk.getInt32(offset + 4, true) & 0xff_ffff, chunk.getUint32(offset, true))
}

function recordKey(chunk: Buffer, offset: number): ByteString {
  const start = offset + HEADER_SIZE
  return chunk.toString('latin1', start, start + readU32(chunk, offset + KEY_LENGTH_AT))
}

function recordValue(chunk: Buffer, offset: number): Buffer | null {
  const size = readU32(chunk, offset + VALUE_LENGTH_AT)
  if (size === DELETED) return null
  const start = offset + HEADER_SIZE + readU32(chunk, offset + KEY_LENGTH_AT)
  return viewOf(chunk, start, start + size)
}

/** V8's set() copies to and from shared memory byte by byte unless both sides are aligned, but fill() uses memcpy. */
export function writeValue(target: Buffer, offset: number, value: Uint8Array): void {
  if (value.length > SHORT_VALUE) target.fill(value, offset, offset + value.length)
  else target.set(value, offset)
}

/** Writes the bytes of `key` at `offset`. The caller ensures that they fit. */
export function writeKey(target: Buffer, offset: number, key: ByteString): void {
  if (key.length > SHORT_KEY) {
    target.write(key, offset, 'latin1')
    return
  }
  for (let i = 0; i < key.length; i++) target[offset + i] = key.charCodeAt(i)
}
