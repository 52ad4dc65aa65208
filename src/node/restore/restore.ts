/**
 * Restore: builds data directories from a backup, for a new cluster of one node or of all initial members at once. Each
 * directory is marked as unfinished until the last step, so no node starts from an interrupted restore.
 */
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { summarizeState } from '../../engine/state-summary.ts'
import { must } from '../../lib/assert.ts'
import { codedError } from '../../lib/coded-error.ts'
import { type Member, NODE_NAME } from '../../protocol/members.ts'
import { tryLoadAppliedState } from '../../replica/applied-state.ts'
import { type ApplyTrace, openApplyTrace } from '../../replica/apply-trace.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import type { ArchivedEntries } from '../../storage/backup/archive-reader.ts'
import type { BackupSource } from '../../storage/backup/types.ts'
import { type DirectoryIdentity, finished, newIdentity, writeIdentity } from '../../storage/data-directory.ts'
import type { Callback, DirectoryLock } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { decodeManifest, manifestSSTables, totalSize } from '../../storage/lsm/manifest.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'
import type { Log } from '../../storage/wal/types.ts'
import { openLog } from '../../storage/wal/write-ahead-log.ts'
import { isConnectable } from '../../transport/address.ts'
import { clusterIdOf } from '../bootstrap/bootstrap-record.ts'
import { selfMember } from '../node-storage.ts'
import { AbortableSteps } from './abortable-steps.ts'
import { copyState, type StateSource } from './copy-state.ts'
import { finishInitialMembers, readInitialState } from './finish-members.ts'
import { ADDRESS_UNKNOWN, beginLog, closeAll, writeBootstrapRecord } from './member-directory.ts'
import { startNewCluster } from './new-cluster.ts'
import {
  type CollectionShapeOptions,
  type OfflineState,
  openOfflineState,
  type RestoreSeams,
} from './offline-state.ts'
import { PointInTimeRecovery } from './point-in-time-recovery.ts'
import { EntryReplay, reportEarlierFailure, type SkipOptions } from './replay.ts'
import { type SkippedCommand, unmatchedError } from './skipped-commands.ts'
import {
  clearDirectory,
  discardRestore,
  requireEmpty,
  requireSpace,
  traceRemoved,
} from './target-directory.ts'

/** The space that a directory needs besides its SSTables, for log segments and replayed entries. */
const EXTRA_BYTES = 64 * 1024 * 1024

export interface RestoredNode {
  /** '' uses the name of the node that the backup was taken from. */
  readonly name: string
  readonly folder: string
  /** Where the other nodes reach it. '' uses the address in the backup. */
  readonly peerAddress: string
}

export interface RestoreProgress {
  readonly what: 'tables' | 'log' | 'copies'
  /** In bytes, or in entries for the log. `total` is 0 if unknown. */
  readonly done: number
  readonly total: number
}

export interface RestoreOptions extends CollectionShapeOptions, SkipOptions {
  readonly backup: BackupSource & StateSource
  /** The archived log after the backup, for point-in-time recovery; null restores the backup alone. */
  readonly entries: ArchivedEntries | null
  /** The target wall-clock time. Infinity replays everything up to the first gap. */
  readonly untilMs: number
  /** The initial members of the new cluster. Each directory must be empty or absent. */
  readonly nodes: readonly RestoredNode[]
  readonly seams: RestoreSeams
  readonly onProgress?: (progress: RestoreProgress) => void
}

export interface RestoreResult {
  readonly clusterId: string
  /** The last restored entry and its wall-clock time, which is NaN if an earlier call restored it. */
  readonly index: number
  readonly timeMs: number
  readonly revision: number
  /** In all databases, and in all SQL tables. */
  readonly keys: number
  readonly rows: number
  /** The names of the nodes, in order. */
  readonly names: readonly string[]
  readonly skipped: readonly SkippedCommand[]
}

/**
 * Errors: NOT_EMPTY, LOCKED, UNSUPPORTED, ENOSPC; GAP, OTHER_LOG, FOREIGN (archive-reader.ts), TOO_LATE
 * (point-in-time-recovery.ts); CORRUPT with the file in the backup; NO_COMMAND (a skip names none); ReplayCrash; system
 * errors.
 */
export function restoreInto(options: RestoreOptions, done: Callback<RestoreResult>): void {
  const { clock } = options.seams
  let restore: Restore
  try {
    restore = new Restore(options)
  } catch (error) {
    if (!(error instanceof CorruptError)) throw error
    return clock.defer(() => done(error, undefined as never))
  }
  const folders = options.nodes.map(({ folder }) => folder)
  finishInitialMembers(options.seams.disk, folders, (_error, isWhole) => {
    if (isWhole) {
      const [folder = ''] = folders
      return readInitialState(options.seams.disk, folder, (error, found) => {
        done(error, { ...found, timeMs: Number.NaN, skipped: [] })
      })
    }
    restore.run((error) => done(error, error === null ? restore.result() : (undefined as never)))
  })
}

/** R7: the error for a backup of another draft, before anything is copied. */
function unreadableState({ manifest }: Pick<BackupSource, 'manifest'>): Error | null {
  try {
    summarizeState(decodeMeta(decodeManifest(manifest).meta).engine)
    return null
  } catch (error) {
    return error as Error
  }
}

/** A data directory that is being built. */
interface TargetDirectory {
  readonly folder: string
  readonly identity: DirectoryIdentity
  readonly self: Member
  lock: DirectoryLock | null
  /** The directory's contents belong to this restore and may be deleted. */
  isOwn: boolean
  state: OfflineState | null
  log: Log | null
  trace: ApplyTrace | null
}

class Restore {
  readonly #options: RestoreOptions
  readonly #attempt = new AbortableSteps()
  readonly #targets: readonly TargetDirectory[]
  readonly #bytes: number
  #replay: EntryReplay | null = null
  #timeMs: number
  #index: number
  #term: number

  constructor(options: RestoreOptions) {
    const { backup, nodes, seams } = options
    const { head, manifest } = backup
    this.#options = options
    this.#timeMs = head.timeMs
    this.#index = head.index
    this.#term = head.term
    const stored = decodeManifest(manifest, 'manifest of the backup')
    this.#bytes = totalSize(manifestSSTables(stored))
    const { members } = decodeMeta(stored.meta)
    if (!NODE_NAME.test(head.node)) throw new CorruptError('backup', 0, 'it contains an invalid node name')
    this.#targets = nodes.map(({ name, folder, peerAddress }) => {
      const identity = newIdentity(name || head.node, seams.random, seams.clock.wallMs(), {
        command: 'restore',
      })
      const known = peerAddress || (members.find((one) => one.name === identity.node)?.peerAddress ?? '')
      const self = selfMember({ identity }, isConnectable(known) ? known : ADDRESS_UNKNOWN)
      return { folder, identity, self, lock: null, isOwn: false, state: null, log: null, trace: null }
    })
  }

  run(done: Callback): void {
    const { clock } = this.#options.seams
    const refusal = this.#refusal()
    if (refusal !== null) return clock.defer(() => done(refusal))
    const [first, ...others] = this.#targets
    const filled = must(first, 'node to restore')
    const each = (
      work: (target: TargetDirectory, next: Callback) => void,
      list = this.#targets,
    ): CallbackStep[] => list.map((target) => (next) => work(target, next))
    this.#attempt.run(
      [
        ...each((target, next) => this.#lockAndClear(target, next)),
        // Only after all are cleared: they may share a disk that was full of an earlier attempt's files.
        ...each((target, next) => this.#markUnfinished(target, next)),
        ...each((target, next) => this.#open(target, next)),
        (next) => this.#fill(filled, next),
        ...each((target, next) => this.#copy(filled, target, next), others),
        ...each((target, next) => this.#initializeMember(target, next)),
        ...each((target, next) => this.#finish(target, next)),
      ],
      (error) => {
        this.#replay?.stop()
        const files = this.#targets.map((target) => ({ ...target, lock: null }))
        closeAll(files, () => this.#release(error !== null, () => done(error)))
      },
    )
  }

  result(): RestoreResult {
    const { engine } = must(this.#targets[0]?.state ?? null, 'state')
    const { keys, rows, revision } = summarizeState(engine.save())
    return {
      clusterId: clusterIdOf(this.#initialMembers),
      index: this.#index,
      timeMs: this.#timeMs,
      revision,
      keys,
      rows,
      names: this.#targets.map(({ self }) => self.name),
      skipped: this.#replay?.skipped ?? [],
    }
  }

  get #initialMembers(): readonly Member[] {
    return this.#targets.map(({ self }) => self)
  }

  #refusal(): Error | null {
    const { engineLevel, version } = this.#options.backup.head
    if (engineLevel <= ENGINE_LEVEL) return unreadableState(this.#options.backup)
    const what = `the backup was taken by Kvorum ${version} at cluster version ${engineLevel}`
    const known = `this binary supports cluster versions up to ${ENGINE_LEVEL}`
    return codedError('UNSUPPORTED', `${what}, but ${known}. Restore it with the Kvorum version that took it`)
  }

  /** Locks the directory and removes what an earlier attempt has left there. */
  #lockAndClear(target: TargetDirectory, done: Callback): void {
    const { disk } = this.#options.seams
    const { folder } = target
    steps(
      [
        (next) => disk.makeFolder(folder, next),
        (next) => requireEmpty(disk, folder, next),
        (next) =>
          disk.lock(folder, (error, lock) => {
            if (error === null) target.lock = lock
            next(error)
          }),
        (next) => requireEmpty(disk, folder, next),
        (next) => {
          target.isOwn = true
          clearDirectory(disk, folder, next)
        },
      ],
      done,
    )
  }

  /** From here on no node starts in the directory. */
  #markUnfinished({ folder, identity }: TargetDirectory, done: Callback): void {
    const { seams } = this.#options
    // There is no way to tell whether they share a disk.
    const wanted = this.#targets.length * (this.#bytes + EXTRA_BYTES)
    requireSpace(seams, folder, wanted, (error) => {
      if (error === null) writeIdentity(seams.disk, folder, identity, done)
      else done(error)
    })
  }

  #open(target: TargetDirectory, done: Callback): void {
    const { seams } = this.#options
    const { folder, identity } = target
    const { fail } = this.#attempt
    const state = {
      ...this.#options,
      folder,
      identity,
      initialMembers: [target.self],
      pendingInstall: null,
      fail,
    }
    const logOptions = {
      ...seams,
      folder: `${folder}/log`,
      onFatal: fail,
      onDamage: () => {},
      engineLevelMax: ENGINE_LEVEL,
    }
    openOfflineState(state, (error, opened) => {
      if (error !== null) return done(error)
      target.state = opened
      openLog(logOptions, (failure, log) => {
        if (failure === null) target.log = log
        done(failure)
      })
    })
  }

  /** Fills the first directory: the backup, then the archived log, then the switch to a new cluster. */
  #fill(target: TargetDirectory, done: Callback): void {
    const { backup, seams } = this.#options
    const state = must(target.state, 'state')
    const { store, engine } = state
    steps(
      [
        (next) => copyState({ from: backup, to: store, onBytes: this.#counter('tables', this.#bytes) }, next),
        (next) => next(tryLoadAppliedState(state)),
        (next) => this.#openTrace(target, next),
        (next) => this.#replayEntries(state, must(target.trace, 'trace'), next),
        (next) => next(unmatchedError(this.#options.skips ?? [], this.#replay?.skipped ?? [])),
        (next) => {
          // Keys that have expired since, by this machine's clock, stay expired (docs/guides/ttl.md).
          engine.beginEntry(engine.wallTime.toLog(seams.clock.wallMs()))
          const { clock } = seams
          startNewCluster(
            {
              state,
              initialMembers: this.#initialMembers,
              index: this.#index,
              term: this.#term,
              clock,
              attempt: this.#attempt,
            },
            next,
          )
        },
      ],
      done,
    )
  }

  /** An attempt that was killed has left its trace in the directory. */
  #openTrace(target: TargetDirectory, done: Callback): void {
    const range = { applied: this.#index, last: Number.POSITIVE_INFINITY }
    openApplyTrace({ ...this.#options.seams, folder: target.folder, ...range }, (trace) => {
      target.trace = trace
      reportEarlierFailure(trace, this.#options)
      done(null)
    })
  }

  #replayEntries(state: OfflineState, trace: ApplyTrace, done: Callback): void {
    const { entries: archive, untilMs, seams, onProgress, skips = [] } = this.#options
    if (archive === null) return done(null)
    const log = new PointInTimeRecovery({ state, archive, untilMs, timeMs: this.#timeMs })
    const first = this.#index
    const replay = new EntryReplay({
      state,
      log,
      trace,
      skips,
      clock: seams.clock,
      fail: this.#attempt.fail,
      onApplied: (index) => onProgress?.({ what: 'log', done: index - first, total: 0 }),
    })
    this.#replay = replay
    log.run(replay, (error) => {
      this.#index = replay.index
      this.#term = Math.max(this.#term, log.term)
      this.#timeMs = log.timeMs
      done(error)
    })
  }

  /** Copies the state from the first directory to that of another initial member. */
  #copy(from: TargetDirectory, to: TargetDirectory, done: Callback): void {
    const source = must(from.state, 'state').store
    const state = must(to.state, 'state')
    const snapshot = source.snapshot()
    const read: BackupSource['read'] = (table, offset, length, answer) =>
      source.readFile(table, offset, length, answer)
    const onBytes = this.#counter('copies', totalSize(snapshot.files))
    copyState({ from: { manifest: snapshot.manifest, read }, to: state.store, onBytes }, (error) => {
      snapshot.release()
      done(error)
    })
  }

  #initializeMember({ folder, state, log }: TargetDirectory, done: Callback): void {
    steps(
      [
        (next) =>
          beginLog(
            {
              log: must(log, 'log'),
              store: must(state, 'state').store,
              clock: this.#options.seams.clock,
              attempt: this.#attempt,
            },
            next,
          ),
        traceRemoved(this.#options.seams.disk, folder),
        writeBootstrapRecord(this.#options.seams.disk, folder, this.#initialMembers),
      ],
      done,
    )
  }

  /** Once the first directory is finished the cluster exists, and none of its data may be deleted. */
  #finish({ folder, identity }: TargetDirectory, done: Callback): void {
    for (const target of this.#targets) target.isOwn = false
    writeIdentity(this.#options.seams.disk, folder, finished(identity), done)
  }

  #counter(what: RestoreProgress['what'], total: number): (bytes: number) => void {
    let done = 0
    return (bytes) => {
      done += bytes
      this.#options.onProgress?.({ what, done, total })
    }
  }

  /** Releases the locks. A failed restore leaves only empty directories. */
  #release(isFailed: boolean, done: () => void): void {
    const { disk } = this.#options.seams
    const left = this.#targets.filter(({ isOwn }) => isFailed && isOwn)
    const clear = ({ folder }: TargetDirectory, next: Callback): void =>
      discardRestore(disk, folder, () => next(null))
    const locks = this.#targets.map(({ lock }) => ({ state: null, log: null, lock }))
    eachInSeries(left, clear, () => closeAll(locks, done))
  }
}
