/**
 * Work on the rows of one owner that falls due: a list in the order of time, across all tables and owners. An owner has
 * one entry in each of his tables at most, and the facts of his rows there say which.
 *
 *   0 u32 | 0x08 | minute u32 BE | table u32 BE | owner     ─► nothing
 *   facts of an owner's rows                                ─► u64 floor, u32 minute of the entry; 0: there is none
 */

import { bigEndian32, readBigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, readU32, writeU32, writeU64 } from '../../lib/bytes.ts'
import { ownerAt, TablePlaces } from '../../sql/rows/places.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import type { Rows } from '../state/rows.ts'
import type { RowRange } from '../state/store.ts'
import { floorOf } from '../write-plans/forget.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** What is not due yet is looked for again after so long: the time may be altered. */
export const AGAIN_MS = 24 * HOUR_MS
/** Changes that one command looks at; what it does not come to stays due. */
export const CHANGES_MAX = 1_000
/** A command also stops at this cost, about 100 ms: removing a row from 64 indexes costs much more than one change. */
const BATCH_COST = 100_000_000
const LIST = `${bigEndian32(0)}\x08`
const TABLE_AT = LIST.length + 4
const FACTS_SIZE = 12
const MINUTE_AT = 8
const NOTHING = Buffer.alloc(0)

interface OwnerFacts {
  /** From above this `_seq` on all deletions are remembered. */
  readonly floorSeq: number
  readonly minute: number
}

/** An entry of the list. */
export interface DueEntry {
  readonly minute: number
  readonly table: number
  readonly places: TablePlaces
}

export function isBatchFull({ isMetered, meter }: CommandContext): boolean {
  return isMetered && meter.cost >= BATCH_COST
}

/** What is due by `nowMs`. */
export function dueRange(nowMs: number): Pick<RowRange, 'from' | 'to'> {
  return { from: LIST, to: LIST + bigEndian32(minuteOf(nowMs) + 1) }
}

export function readEntry(row: ByteString): DueEntry {
  const table = readBigEndian32(row, TABLE_AT)
  const places = TablePlaces.ofRecord(table, ownerAt(row.slice(TABLE_AT)))
  return { minute: readBigEndian32(row, LIST.length), table, places }
}

export function readFacts(rows: Rows, places: TablePlaces): OwnerFacts {
  const facts = rows.get(places.facts)
  return { floorSeq: floorOf(facts), minute: facts === null ? 0 : readU32(facts, MINUTE_AT) }
}

/** How long deletions of a table are remembered. */
export function retentionMs({ options }: TableDefinition): number {
  return options.deletedRetentionHours * HOUR_MS
}

/** When rows of a stream that came at `cameMs` are to be removed: their time is over in all of that minute. */
export function removalMs({ options }: TableDefinition, cameMs: number, nowMs: number): number {
  return Math.min(cameMs + options.ttlSeconds * 1000 + MINUTE_MS, nowMs + AGAIN_MS)
}

/**
 * Something is to be done at `dueMs` (log time), unless the owner's entry says an earlier time. `lastSeq`: without an
 * entry he has no changes up to it.
 */
export function noteDue(rows: Rows, places: TablePlaces, dueMs: number, lastSeq = 0): void {
  const { floorSeq, minute } = readFacts(rows, places)
  if (minute === 0) writeFacts(rows, places, Math.max(floorSeq, lastSeq), dueMs)
}

/** `dueMs`: when the owner's rows are to be looked at; null: nothing is to be done. */
export function writeFacts(rows: Rows, places: TablePlaces, floorSeq: number, dueMs: number | null): void {
  const minute = dueMs === null ? 0 : minuteOf(dueMs)
  if (minute > 0) rows.putIndex(LIST + bigEndian32(minute) + places.prefix, NOTHING)
  const facts = Buffer.allocUnsafe(FACTS_SIZE)
  writeU64(facts, 0, floorSeq)
  writeU32(facts, MINUTE_AT, minute)
  rows.put(places.facts, facts)
}

/** The owner's rows are going, whatever there was to do. */
export function forgetDue(rows: Rows, places: TablePlaces): void {
  const { minute } = readFacts(rows, places)
  if (minute > 0) rows.putIndex(LIST + bigEndian32(minute) + places.prefix, null)
}

function minuteOf(ms: number): number {
  return Math.floor(ms / MINUTE_MS)
}
