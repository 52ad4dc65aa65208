/**
 * The `kvorum restore BACKUP --missing` command: restores the backup into a temporary data directory, then copies what
 * the running cluster lacks. The directory is removed however the command ends.
 */
import { join } from 'node:path'
import { type Clock, withWallTime } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type Restored, restoreInto } from '../../node/restore/restore.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { parseBackupName } from '../../server/backup-place.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { statusOf } from '../cluster/probe.ts'
import { CliError, exitCodes, narrate, note, printResult } from '../exit.ts'
import { exactTime } from '../moment.ts'
import { ProgressBar } from '../progress.ts'
import { type BackupWish, type ChosenBackup, withBackup } from '../restore/restore-backup.ts'
import { noteSkipped, skipError } from '../restore/skip-report.ts'
import { onThisMachine } from '../restore/this-machine.ts'
import { visibleText } from '../sql/text-width.ts'
import type { TargetOptions } from '../target.ts'
import { type BroughtBack, bringBack, type MissingWishes } from './bring-back.ts'
import { OfflineNode } from './offline-node.ts'
import { temporaryFolder } from './temporary-folder.ts'

export async function restoreMissing(
  wish: BackupWish,
  target: TargetOptions,
  wishes: MissingWishes,
): Promise<void> {
  // A backup file that is named explicitly may come from any cluster.
  const clusterId = parseBackupName(wish.backup).id === null ? (await statusOf(target)).clusterId : ''
  const place = await temporaryFolder()
  const folder = join(place.path, 'data')
  try {
    const { path, clock, timeMs } = await withBackup({ ...wish, clusterId }, async (chosen) => {
      requireOwn(chosen, clusterId)
      // The log after the backup may contain the accidental deletion itself, so it is replayed only with --until.
      const isMoment = wish.untilMs !== null
      const atMs = isMoment ? Math.min(chosen.untilMs, Date.now()) : chosen.source.head.timeMs
      const ownClock = withWallTime(new RealClock(), atMs)
      const made = await makeFolder(
        isMoment ? chosen : { ...chosen, entries: null },
        folder,
        ownClock,
        wish.skips ?? [],
      )
      noteSkipped(made.skipped)
      return { path: chosen.path, clock: ownClock, timeMs: made.timeMs }
    })
    note(`Comparing the cluster with ${path}, as of ${exactTime(timeMs)}`)
    const node = await OfflineNode.open(folder, clock)
    const bar = new ProgressBar('Comparing', process.stderr, (count) => count.toLocaleString('en'))
    try {
      const found = await bringBack(node, target, wishes, (done, total) => bar.show(done, total))
      bar.clear()
      tell(found, wishes.isDryRun)
    } finally {
      bar.clear()
      await node.close()
    }
  } finally {
    place.remove()
  }
}

/** Restoring the keys of another cluster would do harm. */
function requireOwn({ path, source }: ChosenBackup, clusterId: string): void {
  if (clusterId === '' || clusterId === source.head.clusterId) return
  const what = `The newest backup is of another cluster than the one that runs, or of what it was before a restore`
  throw new CliError(
    exitCodes.usage,
    `${what}. If you mean it, name its file`,
    `kvorum restore ${path} --missing`,
  )
}

async function makeFolder(
  { source, entries, untilMs }: ChosenBackup,
  folder: string,
  clock: Clock,
  skips: readonly LogPosition[],
): Promise<Restored> {
  const bar = new ProgressBar('Reading the backup')
  const options = {
    backup: source,
    entries,
    untilMs,
    skips,
    nodes: [{ name: '', folder, peerAddress: '' }],
    onProgress: ({ done, total }: { readonly done: number; readonly total: number }) => bar.show(done, total),
  }
  try {
    return await onThisMachine<Restored>((seams, done) => restoreInto({ ...options, seams }, done), clock)
  } catch (error) {
    if (errorCode(error) !== 'ENOSPC') throw skipError(error as Error) ?? error
    throw new CliError(exitCodes.failed, (error as Error).message, 'TMPDIR=/another/disk kvorum restore …')
  } finally {
    bar.clear()
  }
}

function tell({ keys, rows, made, notes }: BroughtBack, isDryRun: boolean): void {
  printResult({ dry_run: isDryRun, made, keys: keys?.json ?? null, rows: rows?.json ?? null })
  for (const what of made) narrate(`${isDryRun ? 'Would make' : 'Made'} again: ${visibleText(what)}`)
  for (const line of keys?.lines('Keys', isDryRun) ?? []) narrate(line)
  for (const line of rows?.lines('Rows', isDryRun) ?? []) narrate(line)
  for (const text of notes) note(visibleText(text))
  const brought = (keys?.brought ?? 0) + (rows?.brought ?? 0) + made.length
  const failed = (keys?.failed ?? 0) + (rows?.failed ?? 0)
  if (brought + failed + notes.length === 0)
    note(
      'Nothing of it is missing. If it was made after the mistake, name an earlier backup, or a moment: --until',
    )
  if (failed > 0) process.exitCode = exitCodes.failed
}
