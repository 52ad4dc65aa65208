/**
 * Implementation of `kvorum backup remove`. It asks the running cluster for its id and never removes that cluster's
 * backups.
 */
import { type Clock, withWallTime } from '../../lib/clock.ts'
import { counted } from '../../lib/counted.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { type StatusReport, statusOf } from '../../remote/probe.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { visibleText } from '../../remote/text-width.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import { type ArchiveSegment, listArchiveSegments } from '../../storage/backup/archive-segments.ts'
import { type BackupListing, listBackups } from '../../storage/backup/list-backups.ts'
import { clusterDigits, compareIds, parseBackupId } from '../../storage/backup/names.ts'
import { confirm } from '../confirm.ts'
import { note, printResult } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'
import { exactTime } from '../timestamp.ts'
import { openForReading } from './open-destination.ts'
import { pruneAndWarn } from './prune.ts'

export interface RemoveFormerOptions {
  readonly destination: string
  readonly keyFile: string | null
  /** The first 8 digits of the former cluster's id. */
  readonly former: string
  /** Skip the confirmation. */
  readonly isSure: boolean
  readonly server: TargetOptions
}

const HOUR_MS = 60 * 60 * 1000

export async function removeFormer({
  destination,
  keyFile,
  former,
  isSure,
  server,
}: RemoveFormerOptions): Promise<void> {
  const running = await statusOf(server)
  if (clusterDigits(running.clusterId) === former)
    throw usageError(`Cannot remove the backups of ${former}: it is the running cluster`)
  const { target, id } = await openForReading(destination, keyFile)
  const shown = visibleText(target.location)
  if (id !== null)
    throw usageError(
      'Cannot remove a single backup: this command removes all backups of a cluster',
      `give the destination instead of the file: ${shown}`,
    )
  const list = await fromCallback<BackupListing>((done) => listBackups(target, done))
  const ids = [...list.backups, ...list.unreadable]
    .map((backup) => backup.id)
    .filter((one) => parseBackupId(one)?.cluster === former)
    .toSorted(compareIds)
  // The names of log segments hold more digits of the cluster id than the names of backups.
  const segments = await fromCallback<readonly ArchiveSegment[]>((done) =>
    listArchiveSegments(target, null, done),
  )
  const clusterId = segments.find(({ cluster }) => cluster.startsWith(former))?.cluster
  if (ids.length === 0 && clusterId === undefined)
    throw new CliError(exitCodes.failed, `${shown} has no backups or archived log of cluster ${former}`)
  if (!isSure) {
    note(visibleText(describeRemoval(former, ids)))
    note(visibleText(describeSurvivor(running)))
    if (!(await confirm('Continue? [y/N] '))) throw new CliError(exitCodes.failed, 'Nothing was removed')
  }
  const clock = destinationClock(list)
  const options = { target, clock, random: new RealRandom(), clusterId: clusterId ?? former, keep: 0 }
  const { backups } = await pruneAndWarn(options)
  printResult(
    { cluster: former, removed: backups },
    `Removed ${counted(backups.length, 'backup')} of cluster ${former}`,
  )
}

function describeRemoval(former: string, ids: readonly string[]): string {
  const newest = parseBackupId(ids.at(-1) ?? '')
  const until = newest === null ? '' : ` (the newest is from ${exactTime(newest.timeMs)})`
  return `This removes ${counted(ids.length, 'backup')}${until} and the archived log of cluster ${former}.`
}

/** Other clusters may also be running and backing up to the same destination. */
function describeSurvivor({ clusterId, name, redisAddress }: StatusReport): string {
  return (
    `The running cluster is ${clusterId} (node ${name} at ${redisAddress}), and its backups are kept. ` +
    'Make sure that the cluster you are removing is no longer in use.'
  )
}

/** Other writers date unfinished work by their own clocks. A fast local clock must not make it look abandoned. */
function destinationClock({ backups }: BackupListing): Clock {
  const clock = new RealClock()
  const newestMs = backups.at(-1)?.madeMs ?? 0
  return withWallTime(clock, Math.min(clock.wallMs(), newestMs + HOUR_MS))
}
