/** Implementation of `kvorum restore` for one or several nodes. A failed restore leaves no files behind. */

import { existsSync, rmdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorCode } from '../../lib/coded-error.ts'
import { counted } from '../../lib/counted.ts'
import { TooLateError } from '../../node/restore/point-in-time-recovery.ts'
import { type RestoredNode, type RestoreResult, restoreInto } from '../../node/restore/restore.ts'
import { RESTORED_PARTS } from '../../node/restore/target-directory.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { visibleText } from '../../remote/text-width.ts'
import { collectWithin } from '../../server/gc-tuning.ts'
import { directoryFailure } from '../../server/start-failure.ts'
import { parseArchiveSegmentName } from '../../storage/backup/archive-format.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { narrate, note, printResult } from '../exit.ts'
import { exitInterrupted } from '../interrupted.ts'
import { entriesText, ProgressBar } from '../progress.ts'
import { shellQuote } from '../shell-quote.ts'
import { exactTime } from '../timestamp.ts'
import { type ChosenBackup, damagedLog, type RestoreRequest, withBackup } from './choose-backup.ts'
import { requireOwner } from './directory-owner.ts'
import { withOfflineSeams } from './offline-seams.ts'
import { noteSkipped, skipError, skippedJson, warnOfFailure } from './skip-report.ts'

const LABELS = {
  points: 'Finding the restore point',
  tables: 'Copying',
  log: 'Replaying the log',
  shards: 'Filling the shards',
  copies: 'Copying to the other nodes',
} as const
/** Resharding passes all data through buffers, which V8 would collect late. It reads each block once. */
const RESHARD_MEMORY_BYTES = 384 * 1024 * 1024
const RESHARD_SIZES = { memtableBytes: 32 * 1024 * 1024, blockCacheBytes: 32 * 1024 * 1024 }
const REFUSALS = new Set(['LOCKED', 'NOT_EMPTY'])
const SYSTEM_ERRORS = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'EEXIST', 'ENOENT'])

export async function restoreNode(request: RestoreRequest, data: string, name: string): Promise<void> {
  const folder = resolve(data)
  const restored = await restoreDirectories(request, folder, [{ name, folder, peerAddress: '' }])
  printRestored(restored, folder, `node ${restored.names.join()}`)
  narrate(
    `To start the node, add its usual settings to this command: kvorum start --data ${shellQuote(folder)}`,
  )
  narrate(
    request.asMember === undefined
      ? 'To add another node, start it with an empty data directory and run: kvorum node add NAME HOST:PORT'
      : "The counts cover only this member's shards. Before you start any member, check that all report the same cluster ID.",
  )
}

/** `data` is the directory that the user named. It contains all the nodes' directories. */
export async function restoreDirectories(
  request: RestoreRequest,
  data: string,
  nodes: readonly RestoredNode[],
): Promise<RestoreResult> {
  for (const { folder } of nodes) requireOwner(folder, 'restore')
  return withBackup(request, (chosen) => restoreChosen(chosen, data, nodes, request))
}

async function restoreChosen(
  chosen: ChosenBackup,
  data: string,
  nodes: readonly RestoredNode[],
  { skips = [], shards, asMember }: RestoreRequest,
): Promise<RestoreResult> {
  const { path, source, entries, archive, untilMs, logEnd } = chosen
  const missing = nodes.filter(({ folder }) => !existsSync(folder))
  const bars = new Map<string, ProgressBar>()
  const clear = (): void => {
    for (const bar of bars.values()) bar.clear()
  }
  const stop = (): void =>
    exitInterrupted(() => {
      clear()
      note(
        `Interrupted: ${visibleText(data)} contains an unfinished restore. Run the same command to start over`,
      )
    })
  process.once('SIGINT', stop)
  if (shards !== undefined) collectWithin(RESHARD_MEMORY_BYTES)
  note(`Restoring ${path}`)
  if (entries === null && archive === null && logEnd !== null)
    note(
      `The archived log after this backup is not replayed. To include it, add --until ${exactTime(logEnd.toMs)}`,
    )
  try {
    const restored = await withOfflineSeams<RestoreResult>((seams, done) =>
      restoreInto(
        {
          backup: source,
          entries,
          archive,
          untilMs,
          nodes,
          seams,
          skips,
          shards,
          asMember,
          storeSizes: shards === undefined ? {} : RESHARD_SIZES,
          onWarning(text) {
            clear()
            note(`warning: ${visibleText(text)}`)
          },
          onEarlierFailure: warnOfFailure,
          onProgress({ what, done: bytes, total }) {
            const bar = bars.get(what) ?? barOf(what)
            if (!bars.has(what)) clear()
            bars.set(what, bar)
            bar.show(bytes, total)
          },
        },
        done,
      ),
    )
    clear()
    warnOfOtherLog(chosen, restored)
    noteSkipped(restored.skipped)
    return restored
  } catch (error) {
    clear()
    // After a refusal the directory belongs to someone else, who may be about to write to it.
    if (!REFUSALS.has(errorCode(error))) {
      for (const { folder } of nodes) for (const part of RESTORED_PARTS) removeEmpty(join(folder, part))
      for (const { folder } of missing) removeEmpty(folder)
    }
    throw skipError(error as Error) ?? toCliError(error as Error, data, path)
  } finally {
    clear()
    process.off('SIGINT', stop)
  }
}

export function printRestored(restored: RestoreResult, folder: string, forWhom: string): void {
  const { names, clusterId, keys, rows, index, revision, timeMs, shards } = restored
  const time = Number.isNaN(timeMs) ? null : new Date(timeMs).toISOString()
  const skipped = skippedJson(restored.skipped)
  printResult(
    {
      folder,
      nodes: names,
      cluster_id: clusterId,
      shards,
      keys,
      rows,
      entry: index,
      revision,
      time,
      skipped,
    },
    summary(
      restored,
      `${visibleText(folder)} for ${forWhom}${shards === 0 ? '' : ` with ${counted(shards, 'shard')}`}`,
    ),
  )
}

function summary({ index, timeMs, revision, keys, rows, clusterId }: RestoreResult, where: string): string {
  const when = Number.isNaN(timeMs) ? ' by finishing an earlier restore' : ` as of ${exactTime(timeMs)}`
  const what = `${keys} keys and ${rows} rows${when}`
  return `Restored ${what} (entry ${index}, revision ${revision}) into ${where}. The new cluster ID is ${clusterId}.`
}

/** Warns if part of the listed log belonged to another history. A resumed restore has already warned. */
function warnOfOtherLog({ entries, untilMs, logEnd }: ChosenBackup, { index, timeMs }: RestoreResult): void {
  const needsWholeLog = entries !== null && untilMs === Number.POSITIVE_INFINITY
  if (!needsWholeLog || logEnd === null || index >= logEnd.last || Number.isNaN(timeMs)) return
  note(
    `warning: the archived log after entry ${index} was not restored. It belongs to a different history, which ` +
      'ended when the machines were rolled back to an earlier state',
  )
}

function barOf(what: keyof typeof LABELS): ProgressBar {
  const label = LABELS[what]
  if (what === 'shards')
    return new ProgressBar(label, process.stderr, (count) => `${Math.round(count)} records`)
  return what === 'log' || what === 'points'
    ? new ProgressBar(label, process.stderr, entriesText)
    : new ProgressBar(label)
}

/** A failed restore removes its files while it holds the lock, but leaves empty directories. */
function removeEmpty(folder: string): void {
  try {
    rmdirSync(folder)
  } catch {
    // The directory is missing or not empty.
  }
}

/** Checks only the last path components, because the destination may have any name. */
function isLogSegment(file: string): boolean {
  return parseArchiveSegmentName(file.slice(file.lastIndexOf('/log/') + 1)) !== null
}

/** Turns a restore error into a message that names the directory as typed. */
function toCliError(error: Error, data: string, backup: string): Error {
  const code = errorCode(error)
  const text = visibleText(error.message.replace(`${code}: `, ''))
  const shown = visibleText(data)
  if (error instanceof TooLateError)
    return usageError(
      `The archived log ends at ${exactTime(error.timeMs)}`,
      `--until ${exactTime(error.timeMs)}`,
    )
  const path = (error as NodeJS.ErrnoException).path ?? ''
  if (SYSTEM_ERRORS.has(code) && path !== '' && (path.startsWith(data) || data.startsWith(path)))
    return usageError(directoryFailure(shown, code, text))
  if (code === 'SHARD_COUNT') return usageError(text)
  if (code === 'NOT_EMPTY') return usageError(text, 'use a directory that is empty or does not exist yet')
  if (error instanceof CorruptError && isLogSegment(error.file)) return damagedLog(error, backup)
  if (code === 'OTHER_LOG')
    return new CliError(exitCodes.failed, text, `restore the backup without the log: ${shellQuote(backup)}`)
  if (code === 'CORRUPT')
    return new CliError(
      exitCodes.failed,
      text,
      'restore another backup; kvorum backup verify shows which ones are intact',
    )
  return new CliError(exitCodes.failed, `Cannot restore to ${shown}: ${text}`)
}
