/** Implementation of `kvorum backup list`. Text read from files is escaped before it is printed. */

import { bytesText } from '../../lib/bytes-text.ts'
import { exitCodes } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import { type ArchiveSegment, listArchiveSegments } from '../../storage/backup/archive-segments.ts'
import { type BackupListing, listBackups, type StoredBackup } from '../../storage/backup/list-backups.ts'
import { backupName } from '../../storage/backup/names.ts'
import { type BackupTarget, pathIn } from '../../storage/backup/types.ts'
import { note, print } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'
import { formatTable } from '../table.ts'
import { exactTime } from '../timestamp.ts'
import { logEnds, readSummaries } from './log-ends.ts'
import { type BackupReadOptions, openForReading } from './open-destination.ts'

/** Contiguous archived log after a backup. A point-in-time recovery can end anywhere in it. */
interface LogRange {
  readonly clusterId: string
  readonly firstEntry: number
  readonly lastEntry: number
  readonly fromMs: number
  readonly toMs: number
  /** With shards, the entries are the meta group's, and a recovery ends at a restore point (M20). */
  readonly shards?: number
}

/** The latest restorable state of a cluster. The entry index shows which of several destinations is ahead. */
interface NewestState {
  readonly clusterId: string
  readonly entry: number
  readonly timeMs: number
}

export async function runList(text: string, options: BackupReadOptions): Promise<void> {
  const { target } = await openForReading(text, options.keyFile ?? null)
  const list = await fromCallback<BackupListing>((done) => listBackups(target, done))
  const log = await logRanges(target, list.backups)
  const newest = newestStates(list.backups, log)
  const unreadable = list.unreadable.map(({ id, error }) => ({
    file: pathIn(target, backupName(id)),
    problem: error.message,
  }))
  if (options.json === true) {
    const backups = list.backups.map(({ madeMs, ...rest }) => ({ ...rest, made: exactTime(madeMs) }))
    const shown = {
      place: target.location,
      backups,
      log: log.map(({ fromMs, toMs, ...rest }) => ({
        ...rest,
        from: exactTime(fromMs),
        to: exactTime(toMs),
      })),
      newest: newest.map(({ timeMs, ...rest }) => ({ ...rest, time: exactTime(timeMs) })),
      unreadable,
    }
    print(JSON.stringify(shown, null, 2))
  } else {
    if (list.backups.length > 0) print(tableOf(list.backups))
    else note(`There are no backups in ${visibleText(target.location)}`)
    for (const { clusterId, fromMs, toMs, shards } of log) {
      const where = shards === undefined ? 'time' : 'restore point'
      const range = `${exactTime(fromMs)} to ${exactTime(toMs)}`
      print(
        visibleText(
          `archived log of cluster ${clusterId}: ${range}; you can restore to any ${where} in this range`,
        ),
      )
    }
    for (const { clusterId, entry, timeMs } of newest)
      print(
        visibleText(`latest restorable state of cluster ${clusterId}: ${exactTime(timeMs)}, entry ${entry}`),
      )
    for (const { problem } of unreadable) note(`✗ ${visibleText(problem)}`)
  }
  if (unreadable.length > 0) process.exitCode = exitCodes.failed
}

function tableOf(backups: readonly StoredBackup[]): string {
  const rows = backups.map(({ id, madeMs, head, bytes }) => [
    id,
    exactTime(madeMs),
    String(head.revision),
    String(head.keys),
    String(head.rows),
    bytesText(bytes),
    visibleText(head.node),
  ])
  return formatTable(['BACKUP', 'CREATED', 'REVISION', 'KEYS', 'ROWS', 'SIZE', 'NODE'], rows)
}

async function logRanges(target: BackupTarget, backups: readonly StoredBackup[]): Promise<LogRange[]> {
  const segments = await fromCallback<readonly ArchiveSegment[]>((done) =>
    listArchiveSegments(target, null, done),
  )
  const known = new Set<string>()
  const ranges: LogRange[] = []
  for (const backup of backups.toSorted((a, b) => a.head.index - b.head.index)) {
    const { clusterId, index, timeMs, shards } = backup.head
    try {
      const ends = await logEnds(target, backup, segments)
      const names = ends.map(({ segment }) => segment?.name).join()
      if (known.has(names)) continue
      known.add(names)
      const summaries = await readSummaries(target, ends)
      const [meta] = summaries
      const toMs = Math.min(...summaries.map((summary) => summary.toMs))
      // An earlier end belongs to a history that ended when the machines were rolled back.
      if (meta === undefined || toMs < timeMs) continue
      const range = { clusterId, firstEntry: index + 1, lastEntry: meta.last, fromMs: timeMs, toMs }
      ranges.push(shards === undefined ? range : { ...range, shards })
    } catch {
      // The segment is corrupt, which `verify` reports, or has just been removed.
    }
  }
  return ranges
}

/** One state per cluster, newest last: that of its last backup, or the end of the log that follows it. */
export function newestStates(backups: readonly StoredBackup[], log: readonly LogRange[]): NewestState[] {
  const last = new Map(backups.map(({ head }) => [head.clusterId, head]))
  return [...last.values()]
    .map(({ clusterId, index, timeMs }) => {
      // With shards, an earlier range can have the same entries of the meta group, but end at a gap in a shard's log.
      const following = log.findLast(
        (range) => range.clusterId === clusterId && range.firstEntry <= index + 1 && range.lastEntry > index,
      )
      return {
        clusterId,
        entry: following?.lastEntry ?? index,
        timeMs: Math.max(timeMs, following?.toMs ?? timeMs),
      }
    })
    .toSorted((a, b) => a.timeMs - b.timeMs)
}
