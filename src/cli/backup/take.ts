/**
 * Implementation of `kvorum backup`: copies a snapshot from a running node to a backup destination. It uses the first
 * node that works. If that node fails midway, the next one takes over, and files already copied are reused.
 */
import { constants, getPriority, setPriority } from 'node:os'
import { type Connection, ConnectionError } from '../../client/connection.ts'
import { formatServerUrl } from '../../client/url.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import { type Clock, withWallTime } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { counted } from '../../lib/counted.ts'
import type { Random } from '../../lib/random.ts'
import { CliError, exitCodeOf, exitCodes, usageError } from '../../remote/cli-error.ts'
import {
  candidates,
  connectCandidate,
  type ServerCandidate,
  type TargetOptions,
} from '../../remote/target.ts'
import { RealClock } from '../../server/seams/real-clock.ts'
import { RealRandom } from '../../server/seams/real-random.ts'
import { DIRECTORY_REASONS } from '../../server/start-failure.ts'
import type { RetentionResult } from '../../storage/backup/retention.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupHeader, BackupTarget } from '../../storage/backup/types.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { note, print } from '../exit.ts'
import { fromCallback } from '../from-callback.ts'
import { interruptSignal } from '../interrupted.ts'
import { ProgressBar } from '../progress.ts'
import { clusterClock } from './cluster-clock.ts'
import { openForWriting } from './open-destination.ts'
import { pruneAndWarn } from './prune.ts'
import { RemoteSource } from './remote-source.ts'

export interface TakeOptions {
  readonly to: string
  readonly keyFile: string | null
  /** How many backups to keep, or null to keep all. */
  readonly keep: number | null
  readonly isJson: boolean
}

interface BackupContext {
  readonly destination: BackupTarget
  readonly random: Random
  readonly heed: (head: BackupHeader) => void
  /** Follows the time of the cluster whose backup header was seen last. */
  readonly clock: Clock
  readonly interrupted: AbortSignal
}

export async function runBackup(server: TargetOptions, options: TakeOptions): Promise<void> {
  // Yield the CPU to nodes on this machine. A process that is already nicer may not raise its priority.
  const { PRIORITY_BELOW_NORMAL } = constants.priority
  if (getPriority() < PRIORITY_BELOW_NORMAL) setPriority(PRIORITY_BELOW_NORMAL)
  const { to, keyFile, keep, isJson } = options
  const nodes = candidates(server)
  const own = new RealClock()
  let shown: Clock = own
  // Other processes prune the destination by the cluster's time, so new files must use that time too.
  const clock = { ...withWallTime(own, 0), wallMs: () => shown.wallMs() }
  const heed = (head: BackupHeader): void => {
    shown = clusterClock(own, head)
  }
  const destination = await openForWriting(to, keyFile, clock)
  const context = { destination, clock, heed, random: new RealRandom(), interrupted: interruptSignal() }
  const { head, taken } = await takeFromAny(nodes, server, context)
  const removed = keep === null ? null : await removeOthers(context, head, taken.id, keep)
  if (isJson)
    print(
      JSON.stringify(
        { ...taken, place: destination.location, removed: removed?.backups ?? [], head },
        null,
        2,
      ),
    )
  else print(summary(destination.location, head, taken, removed))
}

interface Copy {
  readonly head: BackupHeader
  readonly taken: TakenBackup
}

async function takeFromAny(
  nodes: readonly ServerCandidate[],
  server: TargetOptions,
  context: BackupContext,
): Promise<Copy> {
  let failure: Error | null = null
  for (const node of nodes) {
    const copy = await takeFrom(node, server, context)
    if (!(copy instanceof Error)) return copy
    if (context.interrupted.aborted) {
      throw new CliError(
        exitCodes.interrupted,
        'Interrupted before the backup was complete. The next backup reuses the files already copied',
      )
    }
    // All nodes share the same passwords, so trying another one is pointless.
    if (exitCodeOf(copy) === exitCodes.forbidden) throw copy
    // If several nodes are unreachable, the first error is reported at the end.
    const wasReachable = !(copy instanceof ConnectionError && copy.kind === 'connect')
    if (wasReachable && node !== nodes.at(-1)) {
      note(`Backup from ${formatServerUrl(node.server)} failed: ${copy.message}\nTrying another node`)
    }
    if (wasReachable || failure === null) failure = copy
  }
  if (!(failure instanceof ConnectionError) || failure.kind === 'connect') throw failure
  const remedy = 'run the same command again; it copies only the files that are still missing'
  throw new CliError(exitCodes.unreachable, `Backup failed: ${failure.message}`, remedy)
}

/** Returns errors of the node, because another node may succeed. Throws errors of the destination. */
async function takeFrom(
  node: ServerCandidate,
  server: TargetOptions,
  context: BackupContext,
): Promise<Copy | Error> {
  const { destination, clock, heed, interrupted } = context
  const bar = new ProgressBar('Copying')
  let connection: Connection | null = null
  let source: RemoteSource | null = null
  const stop = (): void => connection?.close()
  interrupted.addEventListener('abort', stop)
  try {
    connection = await connectCandidate(node, server)
    if (interrupted.aborted) stop()
    source = await RemoteSource.begin(connection)
    const onProgress = (copied: number, total: number): void => bar.show(copied, total)
    heed(source.head)
    const options = { source, target: destination, clock, onProgress }
    return { head: source.head, taken: await fromCallback<TakenBackup>((done) => takeBackup(options, done)) }
  } catch (error) {
    if (!(error instanceof Error)) throw error
    const isNodeFault = source === null || source.failure !== null || error instanceof CorruptError
    if (isNodeFault && !(error instanceof CliError)) return error
    throw destinationError(error, destination.location)
  } finally {
    bar.clear()
    interrupted.removeEventListener('abort', stop)
    if (source === null) stop()
    else source.release()
  }
}

async function removeOthers(
  { destination, clock, random }: BackupContext,
  head: BackupHeader,
  newest: string,
  keep: number,
): Promise<RetentionResult | null> {
  const { clusterId } = head
  try {
    return await pruneAndWarn({ target: destination, clock, random, clusterId, keep, newest })
  } catch (error) {
    note(`warning: could not remove older backups: ${error instanceof Error ? error.message : error}`)
    return null
  }
}

function summary(
  destination: string,
  { revision, keys, rows, shards }: BackupHeader,
  taken: TakenBackup,
  removed: RetentionResult | null,
): string {
  const { id, bytes, copiedBytes } = taken
  const old = removed?.backups.length ?? 0
  return [
    `${destination}/${id}.backup: revision ${revision}, ${keys} keys, ${rows} rows`,
    ...(shards === undefined ? [] : [counted(shards, 'shard')]),
    `${bytesText(bytes)} in total, ${bytesText(copiedBytes)} copied`,
    ...(old === 0 ? [] : [`${counted(old, 'older backup')} removed`]),
  ].join('; ')
}

const REASONS: Readonly<Record<string, string>> = {
  ...DIRECTORY_REASONS,
  ENAMETOOLONG: 'the name is too long',
  ENOSPC: 'the disk is full. The next backup reuses the files already copied',
  EDQUOT: 'the disk quota is exceeded. The next backup reuses the files already copied',
}
/** Errors caused by the argument. All others are caused by the state of the machine. */
const USAGE_ERRORS = new Set(['EEXIST', 'ENOTDIR', 'ENOENT', 'ENAMETOOLONG'])

/** Describes a known system error, naming the destination as typed. Other errors are returned unchanged. */
function destinationError(error: Error, destination: string): Error {
  const code = errorCode(error)
  const reason = REASONS[code]
  if (reason === undefined) return error
  if (USAGE_ERRORS.has(code)) return usageError(`Cannot use ${destination}: ${reason}`)
  return new CliError(exitCodes.failed, `Cannot write to ${destination}: ${reason}`)
}
