/**
 * TTL expiry for STREAM tables (Q15): removes one owner's expired rows, oldest first, in the order of the change log.
 * Tombstones are in the same order, and are removed when their rows would have expired.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { seqOfChange, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import { removeExpired } from '../write-plans/expired.ts'
import { FIRST_ROWS } from '../write-plans/sample.ts'
import { shapeOf } from '../write-plans/table-shape.ts'
import { CHANGES_MAX, isBatchFull, removalMs, writeOwnerState } from './retention-queue.ts'

/** Rows must be read if the table has indexes. After this many bytes the rest waits for the next command. */
const READ_BYTES = 4 * 1024 * 1024
/** Every this many bytes read count as one more change, because a command serves many owners. */
const CHANGE_BYTES = 4 * 1024
/** Each batch of rows may be this many times larger than all before it, if the rows stay as small. */
const MORE_ROWS = 8

interface ExpiredChange {
  readonly key: ByteString
  readonly seq: number
  readonly isDeletion: boolean
}

/** Everything up to `floorSeq` is already gone. Processes at most `limit` changes, and returns its work in changes. */
export function sweepStream(
  context: CommandContext,
  table: TableDefinition,
  keyspace: TableKeyspace,
  floorSeq: number,
  limit: number,
): number {
  const { rows, tables, stampMs } = context
  const lastSeq = Math.max(floorSeq, tables.expiredSeq(table, stampMs))
  const { from, to } = keyspace.changes(floorSeq, lastSeq)
  // Always request the same number, so that a range that was fetched after a miss matches the retry.
  const changes = rows.range(from, to, CHANGES_MAX, limits.sqlKeyBytes + 1).slice(0, limit)
  const found = changes.map(({ key, value }) => ({ ...readChange(value), seq: seqOfChange(key) }))
  const { done, bytes } = removeSome(context, table, keyspace, found)
  const cost = done + 1 + Math.floor(bytes / CHANGE_BYTES)
  if (done < found.length || found.length === limit) {
    writeOwnerState(rows, keyspace, found[done - 1]?.seq ?? floorSeq, stampMs)
    return cost
  }
  const later = keyspace.changes(lastSeq)
  const [next] = rows.range(later.from, later.to, 1, 1)
  // An owner without rows leaves no state behind, since most owners never return.
  if (next === undefined) rows.put(keyspace.metadataKey, null)
  else
    writeOwnerState(rows, keyspace, lastSeq, removalMs(table, tables.timeOf(seqOfChange(next.key)), stampMs))
  return cost
}

/** Removes as many of the first changes as one command may read. Returns their number and the bytes read. */
function removeSome(
  context: CommandContext,
  table: TableDefinition,
  keyspace: TableKeyspace,
  expired: readonly ExpiredChange[],
): { readonly done: number; readonly bytes: number } {
  const { rows } = context
  const shape = shapeOf(table)
  const isRead = shape.indexes.length > 0
  let [done, bytes] = [0, 0]
  // Sizes are guessed from earlier rows, so a group may hold far more than was expected.
  const isFull = (): boolean => context.isMetered && done > 0 && (bytes >= READ_BYTES || isBatchFull(context))
  while (done < expired.length && bytes < READ_BYTES && !isFull()) {
    const room = done === 0 ? FIRST_ROWS : Math.ceil(((READ_BYTES - bytes) * done) / (bytes + 1))
    const count = isRead ? Math.min(room, MORE_ROWS * Math.max(done, FIRST_ROWS)) : expired.length
    const next = expired.slice(done, done + count)
    // All rows that are not in memory cause a single miss, whatever precedes them.
    rows.needEach(next, ({ key, seq, isDeletion }) => {
      if (isFull()) return
      done++
      if (isDeletion) {
        rows.putIndex(keyspace.deleted(key), null)
        rows.putIndex(keyspace.change(seq), null)
        return
      }
      const row = isRead ? rows.get(keyspace.row(key)) : null
      bytes += row?.length ?? 0
      removeExpired(context, shape, keyspace, { key, seq, bytes: row })
    })
  }
  return { done, bytes }
}
