/**
 * Q15: removes the rows of one owner in a STREAM table whose time is over, oldest first. Their order is that of their
 * changes, and so is that of what is remembered of deleted ones, which goes when the rows would have gone.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { seqOfChange, type TablePlaces } from '../../sql/rows/places.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { CommandContext } from '../context.ts'
import { removeExpired } from '../write-plans/expired.ts'
import { FIRST_ROWS } from '../write-plans/sample.ts'
import { shapeOf } from '../write-plans/table-shape.ts'
import { CHANGES_MAX, isBatchFull, removalMs, writeFacts } from './due.ts'

/** Rows are read where indexes lead to them: beyond so many bytes the others wait for the next command. */
const READ_BYTES = 4 * 1024 * 1024
/** What is read counts as a change more for each of these: a command is about many owners. */
const CHANGE_BYTES = 4 * 1024
/** So many times as many as before are read next, if they are no larger. */
const MORE_ROWS = 8

interface ExpiredChange {
  readonly key: ByteString
  readonly seq: number
  readonly isDeletion: boolean
}

/** All up to `floorSeq` are gone already. Looks at `most` changes at most, and says what it did, in changes. */
export function sweepStream(
  context: CommandContext,
  table: TableDefinition,
  places: TablePlaces,
  floorSeq: number,
  most: number,
): number {
  const { rows, tables, stampMs } = context
  const lastSeq = Math.max(floorSeq, tables.expiredSeq(table, stampMs))
  const { from, to } = places.changes(floorSeq, lastSeq)
  // As many, however many are left: what was fetched for a miss is the answer then.
  const changes = rows.range(from, to, CHANGES_MAX, limits.sqlKeyBytes + 1).slice(0, most)
  const found = changes.map(({ key, value }) => ({ ...readChange(value), seq: seqOfChange(key) }))
  const { done, bytes } = removeSome(context, table, places, found)
  const cost = done + 1 + Math.floor(bytes / CHANGE_BYTES)
  if (done < found.length || found.length === most) {
    writeFacts(rows, places, found[done - 1]?.seq ?? floorSeq, stampMs)
    return cost
  }
  const later = places.changes(lastSeq)
  const [next] = rows.range(later.from, later.to, 1, 1)
  // Whoever has no rows leaves nothing: most of those who were here do not come back.
  if (next === undefined) rows.put(places.facts, null)
  else writeFacts(rows, places, lastSeq, removalMs(table, tables.timeOf(seqOfChange(next.key)), stampMs))
  return cost
}

/** The first of them, as many as may be read together; says how many, and what was read. */
function removeSome(
  context: CommandContext,
  table: TableDefinition,
  places: TablePlaces,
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
    // What is not in memory is one miss, whatever lies before it.
    rows.needEach(next, ({ key, seq, isDeletion }) => {
      if (isFull()) return
      done++
      if (isDeletion) {
        rows.putIndex(places.deleted(key), null)
        rows.putIndex(places.change(seq), null)
        return
      }
      const row = isRead ? rows.get(places.row(key)) : null
      bytes += row?.length ?? 0
      removeExpired(context, shape, places, { key, seq, bytes: row })
    })
  }
  return { done, bytes }
}
