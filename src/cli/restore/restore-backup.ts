/**
 * Backup selection for restore and point-in-time recovery: picks the backup and the archived log after it, for the
 * latest state or for a given time. If that state is unavailable, the error lists what is available.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { isS3Place } from '../../server/s3/s3-settings.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import { type BackupHold, holdBackup } from '../../storage/backup/hold-backup.ts'
import { type BackupList, listBackups, type StoredBackup } from '../../storage/backup/list-backups.ts'
import type { PieceSummary } from '../../storage/backup/log-format.ts'
import { endOfLog, type LogPiece, logPieces, readSummary } from '../../storage/backup/log-pieces.ts'
import { type ArchivedEntries, entriesOf } from '../../storage/backup/log-reader.ts'
import { backupName, clusterDigits, compareIds } from '../../storage/backup/names.ts'
import { type PlacedBackup, readBackup } from '../../storage/backup/read-backup.ts'
import { type BackupTarget, pathIn } from '../../storage/backup/types.ts'
import { CorruptError } from '../../storage/store/errors.ts'
import { openForReading } from '../backup/open-place.ts'
import { called } from '../called.ts'
import { CliError, exitCodes, note, usageError } from '../exit.ts'
import { beforeEnd } from '../interrupted.ts'
import { exactTime } from '../moment.ts'
import { shellWord } from '../shell-word.ts'
import { visibleText } from '../sql/text-width.ts'
import { sortByData } from './empty-clusters.ts'
import { otherOwner } from './folder-owner.ts'

/** Retention may remove a backup while it is being selected, so the selection is retried. */
const CHOICES_MAX = 5

export interface ChosenBackup {
  readonly target: BackupTarget
  readonly id: string
  /** The path of the backup's file. */
  readonly path: string
  readonly source: PlacedBackup
  /** Null if no log follows the backup, or if only the backup was requested. */
  readonly entries: ArchivedEntries | null
  /** The recovery target time. Infinity means the whole log. */
  readonly untilMs: number
  /** The end of the contiguous archived log after the backup, even if it is not used. Null if there is none. */
  readonly logEnd: PieceSummary | null
}

export interface BackupWish {
  /** 'PLACE', or 'PLACE/<id>.backup' for a specific backup. */
  readonly backup: string
  readonly keyFile: string | null
  /** The recovery target time. Null means the destination's latest state, or just the named backup. */
  readonly untilMs: number | null
  /** Commands of the archived log to leave out. */
  readonly skips?: readonly LogPosition[]
  /** If the destination has backups of this cluster, those of other clusters are ignored. */
  readonly clusterId?: string
}

/** Selects a backup and protects its files and the log after it from retention until `use` ends. */
export async function withBackup<T>(wish: BackupWish, use: (chosen: ChosenBackup) => Promise<T>): Promise<T> {
  const { chosen, hold } = await chooseHeld(wish)
  let isEnding = false
  const stay = beforeEnd((done) => {
    isEnding = true
    hold.release(done)
  })
  try {
    return await use(chosen)
  } finally {
    stay()
    // The process is exiting after an interrupt and has already reported that.
    if (isEnding) await new Promise<never>(() => {})
    hold.release()
  }
}

/** Selects a backup and holds it. If it is removed before the hold, selects again. */
async function chooseHeld(wish: BackupWish): Promise<{ chosen: ChosenBackup; hold: BackupHold }> {
  const seams = { clock: new RealClock(), random: new RealRandom() }
  for (let choice = 1; ; choice++) {
    try {
      const chosen = await chooseBackup(wish)
      const { target, id, source: backup } = chosen
      if (isOthers(target)) return { chosen, hold: { release: (done) => done?.() } }
      const hold = await called<BackupHold>((done) => holdBackup({ ...seams, target, id, backup }, done))
      return { chosen, hold }
    } catch (error) {
      if (errorCode(error) !== 'ENOENT' || choice === CHOICES_MAX) throw error
    }
  }
}

/** Retention run by the directory's owner must read every hold marker, and could not read one written by root. */
function isOthers({ place }: BackupTarget): boolean {
  const owner = isS3Place(place) ? null : otherOwner(place)
  if (owner === null) return false
  const what = `${place} belongs to user ${owner.uid}, so root does not keep this backup from being removed`
  note(`warning: ${visibleText(what)} while it is read; kvorum-admin does`)
  return true
}

async function chooseBackup({ backup, keyFile, untilMs, clusterId = '' }: BackupWish): Promise<ChosenBackup> {
  const { target, id } = await openForReading(backup, keyFile)
  const list = await called<BackupList>((done) => listBackups(target, done))
  const chosen =
    id === null ? await newestOf(target, list, { untilMs, clusterId }) : namedOf(target, list, id)
  const { head } = chosen
  if (untilMs !== null && head.timeMs > untilMs)
    throw usageError(
      `${fileOf(target, chosen)} is of ${exactTime(head.timeMs)}, later than that`,
      `--until with ${target.place}`,
    )
  const placed = await called<PlacedBackup>((done) => readBackup(target, chosen.id, done))
  const isAlone = id !== null && untilMs === null
  const logEnd = isAlone
    ? await offeredLog(target, chosen)
    : await loggedBehind(target, chosen, untilMs === null)
  if (untilMs !== null && untilMs > (logEnd?.toMs ?? head.timeMs)) throw tooLate(target, list, chosen, logEnd)
  if (logEnd === null && !isAlone)
    note('No archived log follows the backup, so later writes are not restored')
  return {
    target,
    id: chosen.id,
    path: fileOf(target, chosen),
    source: placed,
    entries: logEnd === null || isAlone ? null : entriesOf({ target, head, lastListed: logEnd.last }),
    untilMs: untilMs ?? Number.POSITIVE_INFINITY,
    logEnd,
  }
}

async function newestOf(
  target: BackupTarget,
  list: BackupList,
  { untilMs, clusterId }: { readonly untilMs: number | null; readonly clusterId: string },
): Promise<StoredBackup> {
  const { backups, unreadable } = list
  const shown = visibleText(target.place)
  const inTime = backups.filter(({ head }) => untilMs === null || head.timeMs <= untilMs)
  const own = inTime.filter(({ head }) => head.clusterId === clusterId)
  const { meant, empty } = own.length > 0 ? { meant: own, empty: [] } : await sortByData(target, list, inTime)
  const chosen = meant.at(-1)
  await requireOneCluster(target, meant)
  for (const id of empty) note(`left out: backups of cluster ${clusterDigits(id)}, which never had data`)
  for (const { id, error } of unreadable)
    if (chosen === undefined || compareIds(id, chosen.id) > 0) note(`warning: ${visibleText(error.message)}`)
  if (chosen !== undefined) return chosen
  const [first] = backups
  if (first === undefined && unreadable.length > 0)
    throw new CliError(exitCodes.failed, `No backup in ${shown} can be read`)
  if (first === undefined) throw usageError(`There are no backups in ${shown}`)
  throw usageError(
    `The first backup in ${shown} is of ${exactTime(first.head.timeMs)}: nothing earlier can be restored`,
  )
}

/** Never guess between clusters: the newest backup may belong to one that was meant to replace the lost one. */
async function requireOneCluster(target: BackupTarget, backups: readonly StoredBackup[]): Promise<void> {
  const newest = new Map(backups.map((backup) => [backup.head.clusterId, backup]))
  if (newest.size < 2) return
  const lines: string[] = []
  for (const backup of newest.values()) {
    const { timeMs, keys, rows } = backup.head
    const logEnd = await offeredLog(target, backup)
    const until = logEnd === null ? '' : ` --until ${exactTime(logEnd.toMs)}`
    lines.push(
      `${shellWord(fileOf(target, backup))}${until}   ${keys} keys, ${rows} rows, of ${exactTime(timeMs)}`,
    )
  }
  const what = `There are backups of ${newest.size} clusters in ${visibleText(target.place)}: say which`
  throw usageError(what, lines.join('\n'))
}

function namedOf(target: BackupTarget, { backups, unreadable }: BackupList, id: string): StoredBackup {
  const chosen = backups.find((each) => each.id === id)
  if (chosen !== undefined) return chosen
  const damaged = unreadable.find((each) => each.id === id)
  if (damaged !== undefined) throw new CliError(exitCodes.failed, visibleText(damaged.error.message))
  throw usageError(`There is no ${fileOf(target, { id })}`, `kvorum backup list ${shellWord(target.place)}`)
}

/**
 * Returns the end of the contiguous log after the backup, or null. Segment names alone may match another history that
 * ended before the backup was taken; the time returned is then that of the backup.
 */
async function loggedBehind(
  target: BackupTarget,
  backup: StoredBackup,
  isAllWanted: boolean,
): Promise<PieceSummary | null> {
  const { clusterId, index } = backup.head
  const pieces = await called<readonly LogPiece[]>((done) => logPieces(target, clusterId, done))
  const end = endOfLog(pieces, index)
  const lastIndex = end?.last ?? index
  if (isAllWanted && pieces.some(({ first }) => first > lastIndex + 1))
    note(`warning: the log has a gap behind entry ${lastIndex}; what follows cannot be restored`)
  if (end === null) return null
  let summary: PieceSummary
  try {
    summary = await called<PieceSummary>((done) => readSummary(target, end, done))
  } catch (error) {
    throw error instanceof CorruptError ? damagedLog(error, fileOf(target, backup)) : error
  }
  if (!isAllWanted || summary.engineLevel <= ENGINE_LEVEL)
    return { ...summary, toMs: Math.max(summary.toMs, backup.head.timeMs) }
  throw usageError(
    'A later version of kvorum has written the end of the log behind the backup: restore with that one',
    `the backup without the log: ${shellWord(fileOf(target, backup))}`,
  )
}

/** Like logAfter(), for suggestions: null unless the log extends the backup. Errors surface when it is requested. */
async function offeredLog(target: BackupTarget, backup: StoredBackup): Promise<PieceSummary | null> {
  const end = await loggedBehind(target, backup, false).catch(() => null)
  return end !== null && end.toMs > backup.head.timeMs ? end : null
}

/** The error for a corrupt archived log. The backup itself may be intact. */
export function damagedLog(error: CorruptError, backup: string): CliError {
  const remedy = `the backup without the log: ${shellWord(backup)}\nor --until a time before the damage`
  return new CliError(
    exitCodes.failed,
    `The log behind the backup is damaged. ${visibleText(error.message)}`,
    remedy,
  )
}

function tooLate(
  target: BackupTarget,
  { backups }: BackupList,
  chosen: StoredBackup,
  last: PieceSummary | null,
): Error {
  const later = backups[backups.indexOf(chosen) + 1]
  const file = fileOf(target, chosen)
  const what =
    last === null
      ? `No log was kept behind ${file}, which is of ${exactTime(chosen.head.timeMs)}`
      : `The log behind ${file} ends with an entry of ${exactTime(last.toMs)}`
  const next =
    later === undefined ? 'nothing later was saved' : `the next backup is of ${exactTime(later.head.timeMs)}`
  const nearest = last === null ? `without --until: ${shellWord(file)}` : `--until ${exactTime(last.toMs)}`
  const others = later === undefined ? '' : `, or ${shellWord(fileOf(target, later))}`
  return usageError(`${what}, and ${next}`, nearest + others)
}

function fileOf(target: BackupTarget, { id }: Pick<StoredBackup, 'id'>): string {
  return visibleText(pathIn(target, backupName(id)))
}
