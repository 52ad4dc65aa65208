/**
 * Bulk index builds at apply (Q22): stores a sorted batch of entries, which a node has derived from a snapshot.
 * Replicas read no rows. The change log tells them which entries may be outdated, and the sender then names those rows
 * by key.
 *
 *   head    table u32 | version u32, or 0 in a transaction | index u32 | stores keys u8 | `_seq` u64
 *   entry   length of the columns u16 | length of the primary key u16 | has a holder u8 | columns | primary key
 */

import { compareRanges, copyBytes, dataViewOf } from '../../lib/byte-ranges.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, byteStringAt, fromByteString, readU16, toByteString } from '../../lib/bytes.ts'
import type { RecordBatch } from '../../lib/record-batch.ts'
import { limits } from '../../protocol/limits.ts'
import { integerReply } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { isGinIndex } from '../../sql/schema/index-keys.ts'
import { PLAN_AGAIN } from '../../sql/write-format/outcome.ts'
import type { CommandContext } from '../context.ts'
import { tableLock } from '../locks/lock-request.ts'
import type { BulkWrite, Rows } from '../state/rows.ts'
import { putBatched } from '../state/store.ts'

export const ALL_STORED = integerReply(0)
/** The entries of rows that have changed after the batch's `_seq` were left out. */
export const UNCHANGED_STORED = integerReply(1)
/** Too much has changed, or another row holds one of the unique values. */
export const NONE_STORED = integerReply(2)

const HEADER_BYTES = 5
/** The most changes that a batch reads. */
const MAX_CHANGES = 10_000
/**
 * Stored entries may be long, so a batch reads them in pages, up to about this many bytes besides its own entries. Each
 * page that is not in memory restarts the command (R2), so there must be few.
 */
const [PAGE_ENTRIES, MAX_FOUND_BYTES] = [4_000, 1024 * 1024]

export class EntryBatch {
  count = 0
  /** It has room for the entry that fills it. */
  readonly #bytes = Buffer.allocUnsafe(limits.sqlEntryBatchBytes + HEADER_BYTES + 2 * limits.sqlKeyBytes)
  readonly #view = dataViewOf(this.#bytes)
  #size = 0
  /** The columns of the last entry that has a holder. */
  #heldStart = 0
  #heldEnd = 0

  get isFull(): boolean {
    return this.#size >= limits.sqlEntryBatchBytes
  }

  /**
   * Adds an entry whose columns, which follow the index's prefix, and whose primary key lie in `from`. Those of the
   * entries that have a holder must ascend: it returns false for one that does not.
   */
  add(
    from: DataView,
    start: number,
    end: number,
    keyStart: number,
    keyEnd: number,
    hasHolder: boolean,
  ): boolean {
    if (hasHolder && compareRanges(from, start, end, this.#view, this.#heldStart, this.#heldEnd) <= 0)
      return false
    const at = this.#size
    const keyAt = at + HEADER_BYTES + end - start
    this.#size = keyAt + keyEnd - keyStart
    const view = this.#view
    view.setUint16(at, end - start, true)
    view.setUint16(at + 2, keyEnd - keyStart, true)
    view.setUint8(at + 4, hasHolder ? 1 : 0)
    copyBytes(view, at + HEADER_BYTES, from, start, end)
    copyBytes(view, keyAt, from, keyStart, keyEnd)
    if (hasHolder) {
      this.#heldStart = at + HEADER_BYTES
      this.#heldEnd = keyAt
    }
    this.count++
    return true
  }

  /** The primary keys of the entries for which `isWanted` holds. It is given their bytes. */
  *keys(isWanted: (bytes: Buffer, start: number, end: number) => boolean): Generator<ByteString, undefined> {
    const bytes = this.#bytes.subarray(0, this.#size)
    for (const entry = new EntryCursor(bytes); entry.next();)
      if (isWanted(bytes, entry.keyStart, entry.end)) yield entry.key
  }

  /** No entry may be of a row that has changed between the start of the build and `seq`. */
  encode(table: TableDefinition, index: IndexDefinition, seq: number): Buffer[] {
    const writer = new ByteWriter()
    writer.u32(table.id)
    writer.u32(table.pending === undefined ? 0 : table.version)
    writer.u32(index.id)
    writer.u8(index.keys !== undefined && !isGinIndex(index) && index.cells === undefined ? 1 : 0)
    writer.u64(seq)
    return [writer.finish(), this.#bytes.subarray(0, this.#size)]
  }
}

/** It begins before the first entry, and allocates nothing for each. */
class EntryCursor {
  readonly #bytes: Buffer
  start = 0
  keyStart = 0
  end = 0
  hasHolder = false

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  get columns(): ByteString {
    return byteStringAt(this.#bytes, this.start, this.keyStart)
  }

  get key(): ByteString {
    return byteStringAt(this.#bytes, this.keyStart, this.end)
  }

  next(): boolean {
    const bytes = this.#bytes
    const at = this.end
    if (at >= bytes.length) return false
    this.start = at + HEADER_BYTES
    this.keyStart = this.start + readU16(bytes, at)
    this.end = this.keyStart + readU16(bytes, at + 2)
    this.hasHolder = bytes[at + 4] === 1
    return true
  }
}

export function storeEntries(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [head, entries] = args as [Buffer, Buffer]
  const { rows, tables, locks } = context
  const reader = new ByteReader(head)
  const table = tables.definitions.tableById(reader.u32())
  const [version, index, storesKeys, seq] = [reader.u32(), reader.u32(), reader.u8() === 1, reader.u64()]
  if (table === null) return PLAN_AGAIN
  if (version === 0) {
    if (table.indexes.find(({ id }) => id === index)?.state !== 'dropped') return PLAN_AGAIN
    locks.require(tableLock(table, 'exclusive'))
  } else if (table.version !== version) return PLAN_AGAIN
  const keyspace = TableKeyspace.of(table, '')
  const prefix = keyspace.index(index)
  const { from, to } = keyspace.changes(seq)
  const changes = rows.range(from, to, MAX_CHANGES, 1 + limits.sqlKeyBytes)
  if (changes.length === MAX_CHANGES) return NONE_STORED
  const changed = new Set(changes.map(({ value }) => readChange(value).key))
  if (mayCollide(rows, prefix, entries, changed)) return NONE_STORED
  rows.putAtCommit(storing(prefix, entries, storesKeys, changed))
  rows.wrote(entries.length)
  return changed.size === 0 ? ALL_STORED : UNCHANGED_STORED
}

/** Writers have stored entries meanwhile. They are usually few, so one range read finds all that matter. */
function mayCollide(
  rows: Rows,
  prefix: ByteString,
  entries: Buffer,
  changed: ReadonlySet<ByteString>,
): boolean {
  let [first, last, lastEnd] = [null as ByteString | null, 0, 0]
  for (const entry = new EntryCursor(entries); entry.next();) {
    if (!entry.hasHolder) continue
    first ??= entry.columns
    last = entry.start
    lastEnd = entry.keyStart
  }
  if (first === null) return false
  const to = `${prefix}${byteStringAt(entries, last, lastEnd)}\0`
  const holders = new Map<ByteString, Buffer>()
  // A build that another leader has begun finds the entries of the batch itself.
  let room = MAX_FOUND_BYTES + 2 * entries.length
  for (let from = prefix + first; ;) {
    const page = rows.range(from, to, PAGE_ENTRIES, limits.sqlKeyBytes)
    for (const { key, value } of page) {
      holders.set(key.slice(prefix.length), value)
      room -= key.length + value.length
      from = `${key}\0`
    }
    if (page.length < PAGE_ENTRIES) break
    if (room < 0) return true
  }
  if (holders.size === 0) return false
  for (const entry = new EntryCursor(entries); entry.next();) {
    const holder = entry.hasHolder ? holders.get(entry.columns) : undefined
    if (holder !== undefined && toByteString(holder) !== entry.key && !changed.has(entry.key)) return true
  }
  return false
}

/** The records are those of entriesOf(). */
function storing(
  prefix: ByteString,
  entries: Buffer,
  storesKeys: boolean,
  changed: ReadonlySet<ByteString>,
): BulkWrite {
  const write = (out: RecordBatch): void => {
    const head = dataViewOf(fromByteString(prefix))
    const from = dataViewOf(entries)
    for (const entry = new EntryCursor(entries); entry.next();) {
      if (changed.size > 0 && changed.has(entry.key)) continue
      const { start, keyStart, end, hasHolder } = entry
      out.begin()
      out.copy(head, 0, prefix.length)
      out.copy(from, start, hasHolder ? keyStart : end)
      out.endKey()
      if (hasHolder || storesKeys) out.copy(from, keyStart, end)
      out.endValue()
    }
  }
  return (put) => putBatched(put, write)
}
