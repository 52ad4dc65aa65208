/**
 * Retention queue: pending cleanup of the rows of each owner, ordered by time across all tables and owners. An owner
 * has at most one entry per table, and the owner's `facts` row in that table points to it.
 *
 *   0 u32 | 0x08 | minute u32 BE | table u32 BE | owner     ─► nothing
 *   the owner's `facts` row                                 ─► u64 floor, u32 minute of the entry; 0: there is none
 */

import { bigEndian32, readBigEndian32 } from '../../lib/big-endian.ts'
import { type ByteString, readU32, writeU32, writeU64 } from '../../lib/bytes.ts'
import { ownerAt, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import type { Rows } from '../state/rows.ts'
import type { RowRange } from '../state/store.ts'
import { floorOf } from '../write-plans/tombstone-gc.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
/** Work that is not due yet is checked again after this long, because ALTER TABLE may shorten the retention. */
export const RECHECK_MS = 24 * HOUR_MS
/** The most changes that one command processes. The rest stays due. */
export const CHANGES_MAX = 1_000
/** A command also stops at this cost, about 100 ms: removing a row from many indexes costs more than one change. */
const BATCH_COST = 100_000_000
const LIST = `${bigEndian32(0)}\x08`
const TABLE_AT = LIST.length + 4
const FACTS_SIZE = 12
const MINUTE_AT = 8
const NOTHING = Buffer.alloc(0)

interface OwnerState {
  /** All deletions after this `_seq` still have their tombstones. */
  readonly floorSeq: number
  readonly minute: number
}

/** An entry of the queue. */
export interface DueEntry {
  readonly minute: number
  readonly table: number
  readonly keyspace: TableKeyspace
}

export function isBatchFull({ isMetered, meter }: CommandContext): boolean {
  return isMetered && meter.cost >= BATCH_COST
}

/** The entries that are due by `nowMs`. */
export function dueRange(nowMs: number): Pick<RowRange, 'from' | 'to'> {
  return { from: LIST, to: LIST + bigEndian32(minuteOf(nowMs) + 1) }
}

export function parseDueEntry(row: ByteString): DueEntry {
  const table = readBigEndian32(row, TABLE_AT)
  const keyspace = TableKeyspace.ofRecord(table, ownerAt(row.slice(TABLE_AT)))
  return { minute: readBigEndian32(row, LIST.length), table, keyspace }
}

export function readOwnerState(rows: Rows, keyspace: TableKeyspace): OwnerState {
  const facts = rows.get(keyspace.metadataKey)
  return { floorSeq: floorOf(facts), minute: facts === null ? 0 : readU32(facts, MINUTE_AT) }
}

/** How long a table keeps its tombstones. */
export function retentionMs({ options }: TableDefinition): number {
  return options.deletedRetentionHours * HOUR_MS
}

/** When to sweep stream rows inserted at `insertedMs`. A minute is added so that they are expired throughout it. */
export function removalMs({ options }: TableDefinition, insertedMs: number, nowMs: number): number {
  return Math.min(insertedMs + options.ttlSeconds * 1000 + MINUTE_MS, nowMs + RECHECK_MS)
}

/**
 * Schedules a sweep at `dueMs` (log time), unless the owner has an entry already. Without an entry, the owner has no
 * changes up to `lastSeq`.
 */
export function scheduleSweep(rows: Rows, keyspace: TableKeyspace, dueMs: number, lastSeq = 0): void {
  const { floorSeq, minute } = readOwnerState(rows, keyspace)
  if (minute === 0) writeOwnerState(rows, keyspace, Math.max(floorSeq, lastSeq), dueMs)
}

/** `dueMs` is when to sweep the owner's rows next; null if there is nothing to do. */
export function writeOwnerState(
  rows: Rows,
  keyspace: TableKeyspace,
  floorSeq: number,
  dueMs: number | null,
): void {
  const minute = dueMs === null ? 0 : minuteOf(dueMs)
  if (minute > 0) rows.putIndex(LIST + bigEndian32(minute) + keyspace.prefix, NOTHING)
  const facts = Buffer.allocUnsafe(FACTS_SIZE)
  writeU64(facts, 0, floorSeq)
  writeU32(facts, MINUTE_AT, minute)
  rows.put(keyspace.metadataKey, facts)
}

/** Removes the queue entry of an owner whose rows are being purged. */
export function cancelSweep(rows: Rows, keyspace: TableKeyspace): void {
  const { minute } = readOwnerState(rows, keyspace)
  if (minute > 0) rows.putIndex(LIST + bigEndian32(minute) + keyspace.prefix, null)
}

function minuteOf(ms: number): number {
  return Math.floor(ms / MINUTE_MS)
}
