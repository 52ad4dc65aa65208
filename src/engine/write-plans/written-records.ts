/**
 * Written records: the records of a write set as bytes, in the layout of lib/record-block.ts. An index entry is exactly
 * what a layer stores. The value of a row also describes the committed row that it replaces. Only the process that
 * wrote them reads them, so the format may change freely.
 *
 *   flags u8 | [replaced `_seq`, `born` and size, commit share: f64 each] | [three counts of tokens: f64 each] | row
 */

import { type ByteString, byteStringAt, viewOf } from '../../lib/bytes.ts'
import { RecordBatch } from '../../lib/record-batch.ts'
import type { SortedCursor } from '../../lib/record-merge.ts'
import { kindAt, kinds, suffixStartIn } from '../../sql/rows/storage-keys.ts'
import { entryRecord, type WrittenEntry, type WrittenRecord } from './write-set.ts'

const FLAGS = { deleted: 1, numbers: 2, tokens: 4 } as const
const [NUMBERS_BYTES, TOKENS_BYTES] = [32, 24]
const BATCH_BYTES = 32 * 1024
const EMPTY = new RecordBatch(0)

/** The row is the first `size` bytes of the record's. */
export function addWrittenRow(out: RecordBatch, key: ByteString, record: WrittenRecord, size: number): void {
  const { bytes, replacedSeq, replacedBorn = 0, replacedBytes = 0, commitShare = 0, tokens } = record
  const hasNumbers = replacedSeq + replacedBytes + commitShare > 0 || tokens !== undefined
  out.begin()
  out.byteString(key)
  out.endKey()
  out.u8((bytes ? 0 : FLAGS.deleted) | (hasNumbers ? FLAGS.numbers : 0) | (tokens ? FLAGS.tokens : 0))
  if (hasNumbers) {
    const at = out.reserve(NUMBERS_BYTES)
    out.view.setFloat64(at, replacedSeq, true)
    out.view.setFloat64(at + 8, replacedBorn, true)
    out.view.setFloat64(at + 16, replacedBytes, true)
    out.view.setFloat64(at + 24, commitShare, true)
  }
  if (tokens !== undefined) {
    const at = out.reserve(TOKENS_BYTES)
    for (const [i, count] of [tokens.removed, tokens.added, tokens.kept ?? 0].entries())
      out.view.setFloat64(at + 8 * i, count, true)
  }
  if (bytes !== null) out.raw(bytes, 0, size)
  out.endValue()
}

/** Encodes the entries as they are needed. */
export function* batchesOf(entries: Iterable<WrittenEntry>): Generator<RecordBatch, undefined> {
  let batch = new RecordBatch()
  for (const { key, value } of entries) {
    if (kindAt(key) === kinds.row) addWrittenRow(batch, key, value, value.bytes?.length ?? 0)
    else batch.add(key, value.bytes)
    if (batch.size < BATCH_BYTES) continue
    yield batch
    batch = new RecordBatch(2 * BATCH_BYTES)
  }
  yield batch
}

/** Sorted records. */
export interface WrittenSource {
  /** Moves `cursor` to the next one, or returns false. Throws SqlFailure. */
  advance(cursor: WrittenCursor): boolean
}

/** A position among sorted records. It begins before the first, and the bytes of those it has passed stay valid. */
export class WrittenCursor implements SortedCursor {
  bytes = EMPTY.bytes
  view = EMPTY.view
  keyStart = 0
  keyEnd = 0
  /** Of two records with one key, that of the lower rank is the newer. */
  readonly rank: number
  readonly #source: WrittenSource

  constructor(source: WrittenSource, rank: number) {
    this.#source = source
    this.rank = rank
  }

  next(): boolean {
    return this.#source.advance(this)
  }

  get key(): ByteString {
    return byteStringAt(this.bytes, this.keyStart, this.keyEnd)
  }

  /** The whole record begins four bytes before its key, and ends here. */
  get end(): number {
    return this.keyEnd + 4 + Math.max(this.view.getInt32(this.keyEnd, true) - 1, 0)
  }

  /** Its bytes are a view. */
  get record(): WrittenRecord {
    const { bytes: all, keyEnd, end } = this
    if (all[suffixStartIn(all, this.keyStart) - 1] !== kinds.row)
      return entryRecord(this.view.getInt32(keyEnd, true) === 0 ? null : viewOf(all, keyEnd + 4, end))
    const { rowStart, replacedSeq, replacedBorn, replacedBytes } = this
    const bytes = rowStart < 0 ? null : viewOf(all, rowStart, end)
    const record = { bytes, replacedSeq, replacedBorn, replacedBytes, commitShare: this.#number(3) }
    if (!(this.#flags & FLAGS.tokens)) return record
    return { ...record, tokens: { removed: this.#number(4), added: this.#number(5), kept: this.#number(6) } }
  }

  /** This and the following are only for rows. It is -1 for one that is deleted. */
  get rowStart(): number {
    const flags = this.#flags
    if (flags & FLAGS.deleted) return -1
    return (
      this.keyEnd +
      5 +
      (flags & FLAGS.numbers ? NUMBERS_BYTES : 0) +
      (flags & FLAGS.tokens ? TOKENS_BYTES : 0)
    )
  }

  get replacedSeq(): number {
    return this.#number(0)
  }

  get replacedBorn(): number {
    return this.#number(1)
  }

  get replacedBytes(): number {
    return this.#number(2)
  }

  /** Compares its key with `key`. The result is negative, 0 or positive. */
  compareWith(key: ByteString): number {
    const { bytes, keyStart } = this
    const length = this.keyEnd - keyStart
    for (let i = 0, shared = Math.min(length, key.length); i < shared; i++) {
      const difference = (bytes[keyStart + i] as number) - key.charCodeAt(i)
      if (difference !== 0) return difference
    }
    return length - key.length
  }

  moveTo({ bytes, view }: Pick<RecordBatch, 'bytes' | 'view'>, keyStart: number): void {
    this.bytes = bytes
    this.view = view
    this.keyStart = keyStart
    this.keyEnd = keyStart + view.getInt32(keyStart - 4, true)
  }

  get #flags(): number {
    return this.bytes[this.keyEnd + 4] as number
  }

  #number(position: number): number {
    return this.#flags & FLAGS.numbers ? this.view.getFloat64(this.keyEnd + 5 + 8 * position, true) : 0
  }
}

/** Each batch is sorted, and follows the one before it. Records in memory are the newest. */
export function cursorOfBatches(batches: Iterable<RecordBatch, undefined>): WrittenCursor {
  const rest = batches[Symbol.iterator]()
  let batch = EMPTY
  let at = 0
  const advance = (cursor: WrittenCursor): boolean => {
    while (at === batch.count) {
      const next = rest.next().value
      if (next === undefined) return false
      batch = next
      at = 0
    }
    cursor.moveTo(batch, batch.keyStart(at++))
    return true
  }
  return new WrittenCursor({ advance }, -1)
}
