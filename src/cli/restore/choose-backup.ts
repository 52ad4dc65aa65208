/**
 * Backup selection for restore and point-in-time recovery: picks the backup and the archived log after it, for the
 * latest state or for a given time. If that state is unavailable, the error lists what is available.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { MemberRestore } from '../../node/restore/member-restore.ts'
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { isS3Url } from '../../server/s3/s3-settings.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import type { ArchiveSummary } from '../../storage/backup/archive-format.ts'
import { type ArchivedEntries, readArchive } from '../../storage/backup/archive-reader.ts'
import { type ArchiveSegment, listArchiveSegments } from '../../storage/backup/archive-segments.ts'
import { type BackupHold, holdBackup } from '../../storage/backup/hold-backup.ts'
import { type BackupListing, listBackups, type StoredBackup } from '../../storage/backup/list-backups.ts'
import { backupName, clusterDigits, compareIds, parseBackupId } from '../../storage/backup/names.ts'
import { type OpenedBackup, readBackup } from '../../storage/backup/read-backup.ts'
import { RESTORE_POINT_AGE_MAX_MS } from '../../storage/backup/sharded-manifest.ts'
import { type BackupTarget, pathIn } from '../../storage/backup/types.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { logEnds, readSummaries } from '../backup/log-ends.ts'
import { openForReading } from '../backup/open-destination.ts'
import { note } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'
import { onInterrupt } from '../interrupted.ts'
import { shellQuote } from '../shell-quote.ts'
import { exactTime } from '../timestamp.ts'
import { otherOwner } from './directory-owner.ts'

/** Retention may remove a backup while it is being selected, so the selection is retried. */
const ATTEMPTS_MAX = 5

export interface ChosenBackup {
  readonly target: BackupTarget
  readonly id: string
  /** The path of the backup's file. */
  readonly path: string
  readonly source: OpenedBackup
  /** Null if no log follows the backup, or if only the backup was requested. */
  readonly entries: ArchivedEntries | null
  /** Takes the place of `entries` for a backup with shards. */
  readonly archive: BackupTarget | null
  /** The recovery target time. Infinity means the whole log. */
  readonly untilMs: number
  /** The end of the contiguous archived log after the backup, even if it is not used. Null if there is none. */
  readonly logEnd: ArchiveSummary | null
}

export interface RestoreRequest {
  /** 'DESTINATION', or 'DESTINATION/<id>.backup' for a specific backup. */
  readonly backup: string
  readonly keyFile: string | null
  /** The recovery target time. Null means the destination's latest state, or just the named backup. */
  readonly untilMs: number | null
  /** Commands of the archived log to leave out. */
  readonly skips?: readonly LogPosition[]
  /** The number of shards of the new cluster. Default: that of the backup. */
  readonly shards?: number | undefined
  readonly asMember?: MemberRestore | undefined
  /** If the destination has backups of this cluster, those of other clusters are ignored. */
  readonly clusterId?: string
}

/** Selects a backup and protects its files and the log after it from retention until `use` ends. */
export async function withBackup<T>(
  request: RestoreRequest,
  use: (chosen: ChosenBackup) => Promise<T>,
): Promise<T> {
  const { chosen, hold } = await chooseHeld(request)
  let isEnding = false
  const unregister = onInterrupt((done) => {
    isEnding = true
    hold.release(done)
  })
  try {
    return await use(chosen)
  } finally {
    unregister()
    // The process is exiting after an interrupt and has already reported that.
    if (isEnding) await new Promise<never>(() => {})
    hold.release()
  }
}

/** Selects a backup and holds it. If it is removed before the hold, selects again. */
async function chooseHeld(request: RestoreRequest): Promise<{ chosen: ChosenBackup; hold: BackupHold }> {
  const seams = { clock: new RealClock(), random: new RealRandom() }
  for (let attempt = 1; ; attempt++) {
    try {
      const chosen = await chooseBackup(request)
      const { target, id, source: backup } = chosen
      if (isOwnedByOtherUser(target)) return { chosen, hold: { release: (done) => done?.() } }
      const hold = await fromCallback<BackupHold>((done) =>
        holdBackup({ ...seams, target, id, backup }, done),
      )
      return { chosen, hold }
    } catch (error) {
      if (errorCode(error) !== 'ENOENT' || attempt === ATTEMPTS_MAX) throw error
    }
  }
}

/** Retention run by the directory's owner must read every hold marker, and could not read one written by root. */
function isOwnedByOtherUser({ location }: BackupTarget): boolean {
  const owner = isS3Url(location) ? null : otherOwner(location)
  if (owner === null) return false
  const what = `${location} belongs to user ${owner.uid}, so root cannot protect this backup from deletion`
  note(
    `warning: ${visibleText(what)} during the restore. To protect it, run as that user (kvorum-admin does)`,
  )
  return true
}

async function chooseBackup({
  backup,
  keyFile,
  untilMs,
  clusterId = '',
}: RestoreRequest): Promise<ChosenBackup> {
  const { target, id } = await openForReading(backup, keyFile)
  const list = await fromCallback<BackupListing>((done) => listBackups(target, done))
  const chosen =
    id === null ? await newestOf(target, list, { untilMs, clusterId }) : namedOf(target, list, id)
  const { head } = chosen
  const hasShards = head.shards !== undefined
  if (untilMs !== null && head.timeMs > untilMs)
    throw usageError(
      `${fileOf(target, chosen)} contains data as of ${exactTime(head.timeMs)}, which is after the --until time`,
      `give the destination ${target.location} instead of the file, so that an earlier backup is chosen`,
    )
  const stored = await fromCallback<OpenedBackup>((done) => readBackup(target, chosen.id, done))
  const isBackupOnly = id !== null && untilMs === null
  const logEnd = isBackupOnly
    ? await offeredLog(target, chosen)
    : await logAfter(target, chosen, untilMs === null)
  // M21: with shards, a restore point also stands for the time until the next one is due.
  const reachMs = (logEnd?.toMs ?? head.timeMs) + (hasShards ? RESTORE_POINT_AGE_MAX_MS : 0)
  if (untilMs !== null && untilMs > reachMs) throw tooLate(target, list, { chosen, last: logEnd, untilMs })
  if (logEnd === null && !isBackupOnly)
    note('No archived log follows the backup, so later writes are not restored')
  return {
    target,
    id: chosen.id,
    path: fileOf(target, chosen),
    source: stored,
    entries:
      logEnd === null || isBackupOnly || hasShards
        ? null
        : readArchive({ target, head, lastListed: logEnd.last }),
    archive: hasShards && !isBackupOnly ? target : null,
    untilMs: untilMs ?? Number.POSITIVE_INFINITY,
    logEnd,
  }
}

async function newestOf(
  target: BackupTarget,
  list: BackupListing,
  { untilMs, clusterId }: { readonly untilMs: number | null; readonly clusterId: string },
): Promise<StoredBackup> {
  const { backups, unreadable } = list
  const shown = visibleText(target.location)
  const inTime = backups.filter(({ head }) => untilMs === null || head.timeMs <= untilMs)
  const own = inTime.filter(({ head }) => head.clusterId === clusterId)
  const { meant, empty } =
    own.length > 0 ? { meant: own, empty: [] } : await partitionByData(target, list, inTime)
  const chosen = meant.at(-1)
  await requireOneCluster(target, meant)
  for (const id of empty)
    note(`Ignoring the backups of cluster ${clusterDigits(id)}, which never had any data`)
  for (const { id, error } of unreadable)
    if (chosen === undefined || compareIds(id, chosen.id) > 0) note(`warning: ${visibleText(error.message)}`)
  if (chosen !== undefined) return chosen
  const [first] = backups
  if (first === undefined && unreadable.length > 0)
    throw new CliError(exitCodes.failed, `No backup in ${shown} can be read`)
  if (first === undefined) throw usageError(`There are no backups in ${shown}`)
  throw usageError(
    `The oldest backup in ${shown} contains data as of ${exactTime(first.head.timeMs)}. Nothing earlier can be restored`,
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
      `${shellQuote(fileOf(target, backup))}${until}   ${keys} keys, ${rows} rows, as of ${exactTime(timeMs)}`,
    )
  }
  const what =
    `${visibleText(target.location)} contains backups of ${newest.size} clusters. ` +
    'Choose one by giving its file'
  throw usageError(what, lines.join('\n'))
}

function namedOf(target: BackupTarget, { backups, unreadable }: BackupListing, id: string): StoredBackup {
  const chosen = backups.find((each) => each.id === id)
  if (chosen !== undefined) return chosen
  const damaged = unreadable.find((each) => each.id === id)
  if (damaged !== undefined) throw new CliError(exitCodes.failed, visibleText(damaged.error.message))
  throw usageError(
    `${fileOf(target, { id })} does not exist`,
    `kvorum backup list ${shellQuote(target.location)}`,
  )
}

/**
 * Returns the end of the contiguous log after the backup, or null. Segment names alone may match another history that
 * ended before the backup was taken; the time returned is then that of the backup.
 */
async function logAfter(
  target: BackupTarget,
  backup: StoredBackup,
  needsWholeLog: boolean,
): Promise<ArchiveSummary | null> {
  const segments = await fromCallback<readonly ArchiveSegment[]>((done) =>
    listArchiveSegments(target, backup.head.clusterId, done),
  )
  const ends = await logEnds(target, backup, segments)
  for (const { group, lastIndex, hasGap } of needsWholeLog ? ends : []) {
    const log = `the archived log${group === undefined ? '' : ` of group ${group}`}`
    if (hasGap)
      note(`warning: ${log} has a gap after entry ${lastIndex}, so later entries cannot be restored`)
  }
  let summaries: ArchiveSummary[]
  try {
    summaries = await readSummaries(target, ends)
  } catch (error) {
    throw error instanceof CorruptError ? damagedLog(error, fileOf(target, backup)) : error
  }
  const [summary] = summaries
  if (summary === undefined) return null
  // A restore needs every group, so the log that ends first decides.
  const endMs = Math.min(...summaries.map(({ toMs }) => toMs))
  if (!needsWholeLog || summary.engineLevel <= ENGINE_LEVEL)
    return { ...summary, toMs: Math.max(endMs, backup.head.timeMs) }
  throw usageError(
    'The end of the archived log was written by a newer version of Kvorum. Use that version to restore it',
    `restore the backup without the log: ${shellQuote(fileOf(target, backup))}`,
  )
}

/** Like logAfter(), for suggestions: null unless the log extends the backup. Errors surface when it is requested. */
async function offeredLog(target: BackupTarget, backup: StoredBackup): Promise<ArchiveSummary | null> {
  const end = await logAfter(target, backup, false).catch(() => null)
  return end !== null && end.toMs > backup.head.timeMs ? end : null
}

/** The error for a corrupt archived log. The backup itself may be intact. */
export function damagedLog(error: CorruptError, backup: string): CliError {
  const remedy =
    `restore the backup without the log: ${shellQuote(backup)}\n` +
    'or use --until with a time before the damage'
  return new CliError(
    exitCodes.failed,
    `The archived log after the backup is damaged. ${visibleText(error.message)}`,
    remedy,
  )
}

function tooLate(
  target: BackupTarget,
  { backups }: BackupListing,
  { chosen, last, untilMs }: { chosen: StoredBackup; last: ArchiveSummary | null; untilMs: number },
): Error {
  const later = backups[backups.indexOf(chosen) + 1]
  const file = fileOf(target, chosen)
  const what =
    last === null
      ? `No archived log follows ${file}, which contains data as of ${exactTime(chosen.head.timeMs)}`
      : `The archived log after ${file} ends at ${exactTime(last.toMs)}`
  const next =
    later === undefined
      ? 'there is no later backup'
      : `the next backup contains data as of ${exactTime(later.head.timeMs)}`
  const nearest =
    last === null ? `restore without --until: ${shellQuote(file)}` : `--until ${exactTime(last.toMs)}`
  const others = later === undefined ? '' : `, or ${shellQuote(fileOf(target, later))}`
  const wait =
    later === undefined && last !== null
      ? '\nor, if the cluster is running, wait a minute for newer writes to be archived'
      : ''
  return usageError(`Cannot restore to ${exactTime(untilMs)}. ${what}, and ${next}`, nearest + others + wait)
}

function fileOf(target: BackupTarget, { id }: Pick<StoredBackup, 'id'>): string {
  return visibleText(pathIn(target, backupName(id)))
}

interface PartitionedBackups {
  /** Backups of the clusters that have data, or all backups if none has. */
  readonly meant: readonly StoredBackup[]
  /** Ids of the empty clusters. */
  readonly empty: readonly string[]
}

/**
 * Partitions `subset` by whether each cluster has data anywhere in the whole list. Nodes that start without their data
 * bootstrap an empty cluster, which backs up to the same destination at once. A restore ignores it if another cluster
 * has data there.
 */
async function partitionByData(
  target: BackupTarget,
  list: BackupListing,
  subset: readonly StoredBackup[],
): Promise<PartitionedBackups> {
  const ids = [...new Set(subset.map(({ head }) => head.clusterId))]
  const empty: string[] = []
  for (const id of ids.length < 2 ? [] : ids) if (!(await hasData(target, list, id))) empty.push(id)
  if (empty.length === ids.length) return { meant: subset, empty: [] }
  return { meant: subset.filter(({ head }) => !empty.includes(head.clusterId)), empty }
}

/** Also true if the cluster once had data, or if that cannot be determined. */
async function hasData(
  target: BackupTarget,
  { backups, unreadable }: BackupListing,
  clusterId: string,
): Promise<boolean> {
  const own = backups.filter(({ head }) => head.clusterId === clusterId)
  const [first] = own
  const isUnknown = unreadable.some(({ id }) => parseBackupId(id)?.cluster === clusterDigits(clusterId))
  if (first === undefined || isUnknown || own.some(({ head }) => head.keys + head.rows > 0)) return true
  return hasWrites(target, first).catch(() => true)
}

/** Whether the archived log after the backup contains a command. */
async function hasWrites(target: BackupTarget, backup: StoredBackup): Promise<boolean> {
  const { head } = backup
  // With shards, even an idle cluster's logs have commands.
  if (head.shards !== undefined) return (await logAfter(target, backup, false)) !== null
  const log = readArchive({ target, head })
  for (;;) {
    const entries = await fromCallback<readonly Entry[]>((done) => log.next(done))
    if (entries.length === 0) return false
    if (entries.some(({ kind }) => kind === EntryKind.commands)) return true
  }
}
