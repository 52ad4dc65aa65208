/**
 * The `kvorum restore BACKUP --missing` command: restores the backup into a temporary data directory, then copies what
 * the running cluster lacks. The directory is removed however the command ends.
 */

import { join } from 'node:path'
import { type Clock, withWallTime } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type RestoreResult, restoreInto } from '../../node/restore/restore.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { statusOf } from '../../remote/probe.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { visibleText } from '../../remote/text-width.ts'
import type { LogPosition } from '../../replica/apply-trace.ts'
import { parseBackupName } from '../../server/backup-destination.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import {
  copyMissing,
  type MissingFilter,
  type MissingReport,
} from '../../transfer/restore-missing/copy-missing.ts'
import { OfflineNode } from '../../transfer/restore-missing/offline-node.ts'
import { narrate, note, printResult } from '../exit.ts'
import { ProgressBar } from '../progress.ts'
import { exactTime } from '../timestamp.ts'
import { type ChosenBackup, type RestoreRequest, withBackup } from './choose-backup.ts'
import { withOfflineSeams } from './offline-seams.ts'
import { noteSkipped, skipError } from './skip-report.ts'
import { temporaryDirectory } from './temporary-directory.ts'

export async function restoreMissing(
  selection: RestoreRequest,
  target: TargetOptions,
  filter: MissingFilter,
): Promise<void> {
  // A backup file that is named explicitly may come from any cluster.
  const clusterId = parseBackupName(selection.backup).id === null ? (await statusOf(target)).clusterId : ''
  const temporary = await temporaryDirectory()
  const folder = join(temporary.path, 'data')
  try {
    const { path, clock, timeMs } = await withBackup({ ...selection, clusterId }, async (chosen) => {
      requireSameCluster(chosen, clusterId)
      // The log after the backup may contain the accidental deletion itself, so it is replayed only with --until.
      const isPointInTime = selection.untilMs !== null
      const atMs = isPointInTime ? Math.min(chosen.untilMs, Date.now()) : chosen.source.head.timeMs
      const ownClock = withWallTime(new RealClock(), atMs)
      const made = await restoreToDirectory(
        isPointInTime ? chosen : { ...chosen, entries: null, archive: null },
        folder,
        ownClock,
        selection.skips ?? [],
      )
      noteSkipped(made.skipped)
      return { path: chosen.path, clock: ownClock, timeMs: made.timeMs }
    })
    note(`Comparing the cluster with ${path}, as of ${exactTime(timeMs)}`)
    const node = await OfflineNode.open(folder, clock)
    const bar = new ProgressBar('Comparing', process.stderr, (count) => count.toLocaleString('en'))
    try {
      const found = await copyMissing(node, target, filter, (done, total) => bar.show(done, total))
      bar.clear()
      printReport(found, filter.isDryRun)
    } finally {
      bar.clear()
      await node.close()
    }
  } finally {
    temporary.remove()
  }
}

/** Restoring the keys of another cluster would do harm. */
function requireSameCluster({ path, source }: ChosenBackup, clusterId: string): void {
  if (clusterId === '' || clusterId === source.head.clusterId) return
  const what = 'The newest backup belongs to a different cluster (a restore also gives a cluster a new ID)'
  throw usageError(`${what}. To use it anyway, give the path of its file`, `kvorum restore ${path} --missing`)
}

async function restoreToDirectory(
  { source, entries, archive, untilMs }: ChosenBackup,
  folder: string,
  clock: Clock,
  skips: readonly LogPosition[],
): Promise<RestoreResult> {
  const bar = new ProgressBar('Reading the backup')
  const options = {
    backup: source,
    entries,
    archive,
    untilMs,
    onWarning: (text: string) => note(`warning: ${visibleText(text)}`),
    skips,
    nodes: [{ name: '', folder, peerAddress: '' }],
    onProgress: ({ done, total }: { readonly done: number; readonly total: number }) => bar.show(done, total),
  }
  try {
    return await withOfflineSeams<RestoreResult>(
      (seams, done) => restoreInto({ ...options, seams }, done),
      clock,
    )
  } catch (error) {
    if (errorCode(error) !== 'ENOSPC') throw skipError(error as Error) ?? error
    throw new CliError(exitCodes.failed, (error as Error).message, 'TMPDIR=/another/disk kvorum restore …')
  } finally {
    bar.clear()
  }
}

function printReport({ keys, rows, made, notes }: MissingReport, isDryRun: boolean): void {
  printResult({ dry_run: isDryRun, made, keys: keys?.json ?? null, rows: rows?.json ?? null })
  for (const what of made) narrate(`${isDryRun ? 'Would recreate' : 'Recreated'} ${visibleText(what)}`)
  for (const line of keys?.lines('Keys', isDryRun) ?? []) narrate(line)
  for (const line of rows?.lines('Rows', isDryRun) ?? []) narrate(line)
  for (const text of notes) note(visibleText(text))
  const brought = (keys?.brought ?? 0) + (rows?.brought ?? 0) + made.length
  const hasFailures = keys?.hasFailures === true || rows?.hasFailures === true
  if (brought + notes.length === 0 && !hasFailures)
    note(
      'The cluster already has everything in this backup. If the backup was taken after the data was deleted, choose an earlier backup or use --until',
    )
  if (hasFailures) process.exitCode = exitCodes.failed
}
