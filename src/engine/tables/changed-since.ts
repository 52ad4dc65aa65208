/**
 * Change log read (Q14): what has changed in a table after a `_seq`, read from the applied state as GET reads a key. It
 * returns the newest version of each row and the tombstones of deleted rows, in the order of their changes. Q15:
 * expired rows of a stream are omitted. No subscriber needs them, so it can resume from any `_seq`.
 */

import { must } from '../../lib/assert.ts'
import { bigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString, writeU64 } from '../../lib/bytes.ts'
import type { Command } from '../../protocol/commands.ts'
import { limits } from '../../protocol/limits.ts'
import { bulkReply, EMPTY_ARRAY_REPLY } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { ACCOUNTS_LEVEL } from '../history/versions.ts'
import { hiddenSeq } from '../owners/hidden.ts'
import { checkOwnRows } from '../shards/own-rows.ts'
import type { Row } from '../state/store.ts'
import { floorOf } from '../write-plans/tombstone-gc.ts'

/** The newest version of a row with its storage key, or the tombstone of a deleted row (rows/changes.ts). */
export interface ChangeLogRow {
  readonly storageKey: ByteString
  readonly value: Buffer
  readonly isDeletion: boolean
}

/** The limits of one reply. The row that exceeds them is the last. */
const CHANGES_MAX = 256
const REPLY_BYTES = 1024 * 1024
/** How many rows are looked up per batch, since their sizes are unknown. */
const LOOKUPS = 16
const LINE_END = 0x0a
/** No change has a higher `_seq`. */
const NO_CHANGES = 2 ** 53 - 2
/**
 * The row that holds the last `_seq` that the cluster may have issued before a restore or unsafe recovery. A subscriber
 * that resumes from before it may have seen changes that this cluster never had.
 */
const RESTORE_FLOOR_KEY = `${bigEndian32(0)}\x0aresume`

export interface ChangedSince {
  /** The `_seq` of the newest change of any table. */
  readonly lastSeq: number
  /** Tombstones up to this `_seq` may have been removed. */
  readonly floorSeq: number
  /** There are no changes after these rows. */
  readonly isAll: boolean
  readonly rows: readonly ChangeLogRow[]
}

/** `owner` selects the rows in tables that have owners. */
export function changedSinceArgs(table: number, owner: string, afterSeq: number): Buffer[] {
  const writer = new ByteWriter()
  writer.u32(table)
  writer.text(owner)
  writer.u64(afterSeq)
  return [writer.finish()]
}

/** Null if the table no longer exists. */
export function decodeChangedSince(reply: Buffer): ChangedSince | null {
  if (reply.equals(EMPTY_ARRAY_REPLY)) return null
  const reader = new ByteReader(reply.subarray(reply.indexOf(LINE_END) + 1, reply.length - 2))
  const [lastSeq, floorSeq, isAll] = [reader.u64(), reader.u64(), reader.u8() === 1]
  const rows = Array.from({ length: reader.u32() }, () => {
    return { isDeletion: reader.u8() === 1, storageKey: toByteString(reader.bytes()), value: reader.bytes() }
  })
  reader.end()
  return { lastSeq, floorSeq, isAll, rows }
}

function execute(context: CommandContext, [bytes]: readonly Buffer[]): Buffer {
  const { rows, tables } = context
  const reader = new ByteReader(bytes as Buffer)
  const [id, owner, afterSeq] = [reader.u32(), reader.text(), reader.u64()]
  const table = tables.definitions.tableById(id)
  if (table === null) return EMPTY_ARRAY_REPLY
  checkOwnRows(context.sharding, table, owner)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  const isStream = table.kind === 'stream'
  const { from, to } = keyspace.changes(
    isStream ? Math.max(afterSeq, hiddenSeq(context, table, keyspace)) : afterSeq,
  )
  const changes = rows.range(from, to, CHANGES_MAX + 1, limits.sqlKeyBytes + 1)
  const targets = changes.slice(0, CHANGES_MAX).map(({ value }) => {
    const { isDeletion, key } = readChange(value)
    return { isDeletion, storageKey: isDeletion ? keyspace.deleted(key) : keyspace.row(key) }
  })
  const found: ChangeLogRow[] = []
  let size = 0
  while (found.length < targets.length && size < REPLY_BYTES) {
    const next = targets.slice(found.length, found.length + LOOKUPS)
    rows.need(next.map(({ storageKey }) => storageKey))
    for (const { isDeletion, storageKey } of next) {
      const value = must(rows.get(storageKey), 'row of a change')
      found.push({ isDeletion, storageKey, value })
      size += storageKey.length + value.length
      if (size >= REPLY_BYTES) break
    }
  }
  const writer = new ByteWriter()
  writer.u64(tables.lastSeq)
  const gcFloorSeq = isStream ? 0 : floorOf(rows.get(keyspace.metadataKey))
  const { floorSeq } = tables.definitions.versionsOf(id).find((version) => version.id === id) ?? table
  writer.u64(Math.max(floorSeq, gcFloorSeq, floorOf(rows.get(RESTORE_FLOOR_KEY))))
  writer.u8(found.length === changes.length ? 1 : 0)
  writer.u32(found.length)
  for (const { isDeletion, storageKey, value } of found) {
    writer.u8(isDeletion ? 1 : 0)
    writer.bytes(fromByteString(storageKey))
    writer.bytes(value)
  }
  return bulkReply(writer.finish())
}

/**
 * A read of no changes. Its reply means that the whole stream may be read, because none of the owner's rows has expired
 * by the time of the read but not yet by the applied stamp (R12).
 */
export function settledCommand({ id }: TableDefinition, owner: string): Command {
  return { spec: changedSince, database: 0, args: changedSinceArgs(id, owner, NO_CHANGES) }
}

/** The row that a restored cluster starts with. */
export function restoreFloorRow(lastSeq: number): Row {
  const value = Buffer.allocUnsafe(8)
  writeU64(value, 0, lastSeq)
  return { key: RESTORE_FLOOR_KEY, value }
}

export const changedSince = internalCommand(48, 'internal|changedsince', {
  syntax: 'place:string',
  does: 'read',
  level: ACCOUNTS_LEVEL,
  summary: 'Reads what has changed in a table.',
  execute,
})
