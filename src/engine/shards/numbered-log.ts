/**
 * Numbered log: the rows in which a group keeps what other groups must receive in order. The catalog log (M7) and the
 * outbox (M13) are both one. A row's value describes itself, so commands carry it unchanged.
 *
 *   0 u32 | kind | number u64 BE   ─►   size u32 | number u64 | size of the log up to here u64 | wall time u64 | body
 */

import { must } from '../../lib/assert.ts'
import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { CommandContext } from '../context.ts'
import type { Rows } from '../state/rows.ts'

export const ITEM_HEADER_SIZE = 28
/** The most items that one command removes. */
export const REMOVED_ITEMS = 5_000

export interface NumberedItem {
  readonly size: number
  readonly number: number
  /** The size of this item and of all before it, including removed ones. */
  readonly endBytes: number
  readonly wallMs: number
  readonly body: Buffer
}

/** If `value` was cut after its header, so is the body. */
export function decodeItem(value: Buffer): NumberedItem {
  const size = readU32(value, 0)
  return {
    size,
    number: readU64(value, 4),
    endBytes: readU64(value, 12),
    wallMs: readU64(value, 20),
    body: value.subarray(ITEM_HEADER_SIZE, size),
  }
}

/** Decodes concatenated values. */
export function decodeItems(values: Buffer): NumberedItem[] {
  const items: NumberedItem[] = []
  for (let at = 0; at < values.length; at += readU32(values, at)) items.push(decodeItem(values.subarray(at)))
  return items
}

export class NumberedLog {
  readonly #prefix: ByteString

  constructor(kind: ByteString) {
    this.#prefix = bigEndian32(0) + kind
  }

  key(number: number): ByteString {
    return this.#prefix + bigEndian64(number)
  }

  /** The items after `after`, up to `last`. */
  range(after: number, last: number): StorageKeyRange {
    return { from: this.key(after + 1), to: this.key(last + 1) }
  }

  /** Returns the item's size. `startBytes` is the `endBytes` of the one before it. */
  append(
    { rows, wallTime, stampMs }: CommandContext,
    number: number,
    startBytes: number,
    body: readonly Buffer[],
  ): number {
    const value = Buffer.concat([Buffer.allocUnsafe(ITEM_HEADER_SIZE), ...body])
    writeU32(value, 0, value.length)
    writeU64(value, 4, number)
    writeU64(value, 12, startBytes + value.length)
    writeU64(value, 20, wallTime.toWall(stampMs))
    rows.put(this.key(number), value)
    return value.length
  }

  /** Removes the items after `after` and up to `until`, or the first REMOVED_ITEMS of them. Returns the last one. */
  remove(rows: Rows, after: number, until: number): Pick<NumberedItem, 'number' | 'endBytes'> {
    const last = Math.min(until, after + REMOVED_ITEMS)
    const { from, to } = this.range(last - 1, last)
    const [row] = rows.range(from, to, 1, ITEM_HEADER_SIZE)
    for (let number = after + 1; number <= last; number++) rows.put(this.key(number), null)
    return decodeItem(must(row, 'item of a numbered log').value)
  }
}

export const CATALOG_LOG = new NumberedLog('\x50')
export const OUTBOX = new NumberedLog('\x51')
