/**
 * Restore point search (M20, M21). A replay cannot be undone, so its end must be known in advance. Shards' logs carry
 * the catalog records with their numbers, times and digests, and are therefore searched without being applied.
 */

import { recordsIn } from '../../engine/shards/entry-records.ts'
import { DIGEST_SIZE } from '../../engine/shards/sharding.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import { decodeStamp } from '../../protocol/runs.ts'
import { decodeTick } from '../../protocol/tick.ts'
import type { ArchivedEntries } from '../../storage/backup/archive-reader.ts'
import type { Callback } from '../../storage/disk.ts'
import { END_OF_ARCHIVE } from './point-in-time-recovery.ts'

export interface ArchivedPoint {
  /** The number of its catalog record. */
  readonly number: number
  /** When the meta group made the record. The restore point has every write acknowledged before then. */
  readonly markedMs: number
  /** When the last group applied the record. No write in the restore point is later. */
  readonly timeMs: number
  /** In base64. */
  readonly digest: string
}

export interface PointSearch {
  /** One shard's log. */
  readonly log: ArchivedEntries
  /** The shard's log time minus wall-clock time before the first entry (R12). */
  readonly offsetMs: number
  /** The backup's restore point. */
  readonly after: number
  readonly untilMs: number
  readonly onEntries: (count: number) => void
}

/** Gives the consecutive restore points that were marked by `untilMs`. The shard may have reached them later. */
export function findRestorePoints(search: PointSearch, done: Callback<readonly ArchivedPoint[]>): void {
  const { log, after, untilMs, onEntries } = search
  const points: ArchivedPoint[] = []
  let { offsetMs } = search
  let entryMs = 0
  /** Returns false once no later entry can matter. */
  const examine = (entry: Entry): boolean => {
    if (entry.kind === EntryKind.tick) {
      const { stampMs, wallMs } = decodeTick(entryPayload(entry))
      offsetMs = stampMs - (wallMs ?? stampMs - offsetMs)
    }
    if (entry.kind !== EntryKind.commands) return true
    entryMs = decodeStamp(entryPayload(entry)) - offsetMs
    for (const { number, wallMs, body } of recordsIn(entry)) {
      if (number !== after + points.length + 1) continue
      if (wallMs > untilMs) return false
      const timeMs = Math.max(wallMs, entryMs, points.at(-1)?.timeMs ?? 0)
      points.push({ number, markedMs: wallMs, timeMs, digest: body.toString('base64', 0, DIGEST_SIZE) })
    }
    return true
  }
  const read = (): void =>
    log.next((error, entries) => {
      // Damage after the requested time must not prevent the restore.
      const isLaterDamage = errorCode(error) === 'CORRUPT' && entryMs > untilMs
      if (error !== null)
        return done(isLaterDamage || END_OF_ARCHIVE.has(errorCode(error)) ? null : error, points)
      onEntries(entries.length)
      if (entries.length > 0 && entries.every(examine)) read()
      else done(null, points)
    })
  read()
}

/** The restore points that two shards both have, with equal digests. Both lists begin with the same number. */
export function commonPoints(
  ours: readonly ArchivedPoint[],
  theirs: readonly ArchivedPoint[],
): ArchivedPoint[] {
  const common: ArchivedPoint[] = []
  for (const [at, point] of ours.entries()) {
    const other = theirs[at]
    if (other?.digest !== point.digest) break
    common.push(other.timeMs > point.timeMs ? other : point)
  }
  return common
}

/**
 * The restore points that have no write after `untilMs`. The exact time at which one was marked selects it too,
 * although the shards reach it later, because that is the time which `kvorum backup list` shows.
 */
export function pointsUntil(points: readonly ArchivedPoint[], untilMs: number): readonly ArchivedPoint[] {
  return points.at(-1)?.markedMs === untilMs ? points : points.filter(({ timeMs }) => timeMs <= untilMs)
}
