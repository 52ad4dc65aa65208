/**
 * Restore: builds data directories from a backup, for a new cluster of one node or of all initial members at once. Each
 * directory is marked as unfinished until the last step, so no node starts from an interrupted restore. With shards,
 * every group is replayed to the same restore point (M21), in the first directory that holds it, and is copied to its
 * other holders. For another number of shards, the old groups are restored into a temporary subdirectory, from which
 * the new ones are filled (M22).
 */

import { SHARDS_LEVEL } from '../../engine/history/versions.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { initialHolders } from '../../engine/shards/placement.ts'
import { summarize, summarizeGroups, withoutStore } from '../../engine/state-summary.ts'
import { must } from '../../lib/assert.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Member, NODE_NAME } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { tryLoadAppliedState } from '../../replica/applied-state.ts'
import { ApplyTrace, openApplyTrace } from '../../replica/apply-trace.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { shardedManifestOf, storeManifests } from '../../storage/backup/sharded-manifest.ts'
import {
  type DirectoryIdentity,
  finished,
  makeShardFolder,
  newIdentity,
  sharded,
  writeIdentity,
} from '../../storage/data-directory.ts'
import type { Callback, DirectoryLock } from '../../storage/disk.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { decodeManifest, manifestSSTables, totalSize } from '../../storage/lsm/manifest.ts'
import { StoreResources } from '../../storage/lsm/store-resources.ts'
import { removeTree } from '../../storage/remove-tree.ts'
import { type CallbackStep, eachInSeries, steps } from '../../storage/steps.ts'
import type { Log } from '../../storage/wal/types.ts'
import { openLog } from '../../storage/wal/write-ahead-log.ts'
import { isConnectable } from '../../transport/address.ts'
import { clusterIdOf } from '../bootstrap/bootstrap-record.ts'
import { ALL_GROUPS } from '../missing-files.ts'
import { selfMember } from '../node-storage.ts'
import { AbortableSteps, attempted } from './abortable-steps.ts'
import { copyState } from './copy-state.ts'
import { finishInitialMembers, readInitialState } from './finish-members.ts'
import { ADDRESS_UNKNOWN, beginLog, closeAll, writeBootstrapRecord } from './member-directory.ts'
import { checkRestoreTime, derivedMembers } from './member-restore.ts'
import { startNewCluster } from './new-cluster.ts'
import { type OfflineState, openOfflineState } from './offline-state.ts'
import { PointInTimeRecovery } from './point-in-time-recovery.ts'
import { EntryReplay, reportEarlierFailure } from './replay.ts'
import { reshard } from './reshard.ts'
import { reshardRefusal, shardWarnings } from './reshard-checks.ts'
import type { RestoredNode, RestoreOptions, RestoreProgress, RestoreResult } from './restore-options.ts'
import { EARLIER_POINT, RestorePointReplay } from './restore-point-replay.ts'
import { unmatchedError } from './skipped-commands.ts'
import {
  clearDirectory,
  discardRestore,
  OLD_GROUPS,
  requireEmpty,
  requireSpace,
  traceRemoved,
} from './target-directory.ts'

export type { RestoredNode, RestoreOptions, RestoreResult }

/** The space that a directory needs besides its SSTables, for log segments and replayed entries. */
const EXTRA_BYTES = 64 * 1024 * 1024
/** The old groups, the new ones, and room for their compactions. The old ones go before other nodes are filled. */
const RESHARD_COPIES = 3
const SALT_SIZE = 8

/**
 * Errors: NOT_EMPTY, LOCKED, UNSUPPORTED, ENOSPC; GAP, OTHER_LOG, FOREIGN (archive-reader.ts), TOO_LATE
 * (point-in-time-recovery.ts); CORRUPT with the file in the backup; NO_COMMAND (a skip names none); SHARD_COUNT
 * (reshard-checks.ts); ReplayCrash; system errors.
 */
export function restoreInto(options: RestoreOptions, done: Callback<RestoreResult>): void {
  const { clock } = options.seams
  let recovery: RestorePointReplay | null
  let restore: Restore
  try {
    const manifest = shardedManifestOf(options.backup)
    recovery = manifest === null ? null : new RestorePointReplay(options, manifest)
    restore = new Restore(options, recovery)
  } catch (error) {
    if (!(error instanceof CorruptError)) throw error
    return clock.defer(() => done(error, undefined))
  }
  const run = (attempt: Restore): void =>
    attempt.run((error) => {
      if (errorCode(error) === EARLIER_POINT) run(new Restore(options, recovery))
      else if (error === null) done(null, attempt.result())
      else done(error, undefined)
    })
  const folders = options.nodes.map(({ folder }) => folder)
  finishInitialMembers(options.seams.disk, folders, (failure, isWhole) => {
    if (failure === null && isWhole) {
      return readInitialState(options.seams.disk, folders, (error, found) => {
        if (error === null) done(null, { ...found, timeMs: Number.NaN, skipped: [] })
        else done(error, undefined)
      })
    }
    if (options.asMember === undefined) return run(restore)
    const refusal = checkRestoreTime(options.asMember, clock.wallMs()) ?? restore.refusal()
    if (refusal !== null) return done(refusal, undefined)
    // The members' identities depend on the restore point.
    restore.choosePoint((error) =>
      error === null ? run(new Restore(options, recovery)) : done(error, undefined),
    )
  })
}

/** R7: the error for a backup of another draft, before anything is copied. */
function unreadableState(manifests: readonly Buffer[]): Error | null {
  return attempted(() => manifests.forEach(schemaIn))
}

function schemaIn(manifest: Buffer): Definitions {
  return withoutStore(decodeMeta(decodeManifest(manifest).meta).engine).tables.definitions
}

function groupsIn(states: readonly OfflineState[]): number[] {
  return states.flatMap((_state, group) => group)
}

/** A data directory that is being built. */
interface TargetDirectory {
  readonly folder: string
  readonly identity: DirectoryIdentity
  readonly self: Member
  lock: DirectoryLock | null
  /** The directory's contents belong to this restore and may be deleted. */
  isOwn: boolean
  /** Indexed by group, with holes for the shards that it does not hold. */
  readonly states: OfflineState[]
  log: Log | null
  trace: ApplyTrace | null
}

class Restore {
  readonly #options: RestoreOptions
  readonly #attempt = new AbortableSteps()
  readonly #targets: readonly TargetDirectory[]
  readonly #sharded: RestorePointReplay | null
  /** Both are indexed by the backup's groups. */
  readonly #manifests: readonly Buffer[]
  readonly #bytes: readonly number[]
  readonly #initialMembers: readonly Member[]
  readonly #shards: number
  /** M22: the groups of the backup, indexed by group, while they are open. */
  readonly #oldGroups: OfflineState[] = []
  readonly #warnings = new Set<string>()
  readonly #resources: StoreResources
  #replay: EntryReplay | null = null
  /** The time and the index of the meta group's last restored entry. */
  #timeMs: number
  #index: number

  constructor(options: RestoreOptions, recovery: RestorePointReplay | null) {
    const { backup, nodes, seams } = options
    const { head } = backup
    this.#options = options
    this.#timeMs = head.timeMs
    this.#index = head.index
    this.#sharded = recovery
    this.#manifests = storeManifests(backup)
    this.#shards = options.shards ?? this.#manifests.length - 1
    this.#resources = new StoreResources(seams.clock, options.storeSizes ?? {})
    const stored = this.#manifests.map((manifest) => decodeManifest(manifest, 'manifest of the backup'))
    this.#bytes = stored.map((manifest) => totalSize(manifestSSTables(manifest)))
    const { members } = decodeMeta(must(stored[META_GROUP], 'manifest').meta)
    if (!NODE_NAME.test(head.node)) throw new CorruptError('backup', 0, 'it contains an invalid node name')
    const derived = options.asMember && derivedMembers(options.asMember, backup, recovery?.point.number ?? 0)
    this.#targets = nodes.map(({ name, folder, peerAddress }) => {
      const plain = newIdentity(name || head.node, seams.random, seams.clock.wallMs(), {
        command: 'restore',
      })
      const { incarnation } = derived?.find((one) => one.name === name) ?? plain
      const identity = this.#shards === 0 ? plain : sharded({ ...plain, incarnation })
      const known = peerAddress || (members.find((one) => one.name === identity.node)?.peerAddress ?? '')
      const self = selfMember({ identity }, isConnectable(known) ? known : ADDRESS_UNKNOWN)
      return { folder, identity, self, lock: null, isOwn: false, states: [], log: null, trace: null }
    })
    this.#initialMembers = derived ?? this.#targets.map(({ self }) => self)
  }

  choosePoint(done: Callback): void {
    if (this.#sharded === null) done(null)
    else this.#sharded.choosePoint(this.#counter('points', 0), done)
  }

  run(done: Callback): void {
    const { clock } = this.#options.seams
    const refusal = this.refusal()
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
        (next) => this.choosePoint(next),
        ...each((target, next) => this.#open(target, next)),
        (next) => (this.#isResharding ? this.#reshard(filled, next) : this.#fill(filled, next)),
        ...each((target, next) => this.#copy(target, next), others),
        ...each((target, next) => this.#initializeMember(target, next)),
        ...each((target, next) => this.#finish(target, next)),
      ],
      (error) => {
        this.#replay?.stop()
        const files = this.#targets.map((target) => ({
          ...target,
          states: Object.values(target.states),
          lock: null,
        }))
        const old = { states: this.#oldGroups, log: null, lock: null }
        closeAll([old, ...files], () => this.#release(error !== null, () => done(error)))
      },
    )
  }

  result(): RestoreResult {
    const states = Object.values(this.#originals)
    const { keys, rows, revision } = summarizeGroups(states.map(({ engine }) => summarize(engine)))
    return {
      clusterId: clusterIdOf(this.#initialMembers, this.#shards),
      index: this.#index,
      timeMs: this.#sharded?.point.timeMs ?? this.#timeMs,
      revision,
      keys,
      rows,
      names: this.#targets.map(({ self }) => self.name),
      shards: this.#shards,
      skipped: this.#replay?.skipped ?? [],
    }
  }

  /** By group: the state in the first directory that holds it. */
  get #originals(): readonly OfflineState[] {
    return Object.assign([], ...this.#targets.map(({ states }) => states).reverse())
  }

  #groupsOf({ self }: TargetDirectory): number[] {
    return ALL_GROUPS.slice(0, this.#shards + 1).filter((group) =>
      initialHolders(this.#initialMembers, group).some(({ name }) => name === self.name),
    )
  }

  #bytesOf(groups: Iterable<number>): number {
    return [...groups].reduce((sum, group) => sum + (this.#bytes[group] ?? 0), 0)
  }

  get #isResharding(): boolean {
    return this.#shards !== this.#manifests.length - 1
  }

  refusal(): Error | null {
    const { backup, skips = [] } = this.#options
    if (this.#sharded !== null && skips.length > 0)
      return codedError('UNSUPPORTED', '--skip is not supported for a backup of a cluster with shards')
    if (this.#options.asMember !== undefined && (this.#sharded === null || this.#isResharding))
      return codedError(
        'UNSUPPORTED',
        '--members requires a backup with shards, and cannot change their number',
      )
    const { engineLevel, version } = backup.head
    if (engineLevel <= ENGINE_LEVEL) {
      const unreadable = unreadableState(this.#manifests)
      if (unreadable !== null || !this.#isResharding) return unreadable
      return this.#checkSchema(schemaIn(must(this.#manifests[META_GROUP], 'manifest')))
    }
    const what = `the backup was taken by Kvorum ${version} at cluster version ${engineLevel}`
    const known = `this binary supports cluster versions up to ${ENGINE_LEVEL}`
    return codedError('UNSUPPORTED', `${what}, but ${known}. Restore it with the Kvorum version that took it`)
  }

  /** M22: runs before anything is copied, and again for the schema that the log has left. */
  #checkSchema(definitions: Definitions): Error | null {
    const refusal = reshardRefusal(definitions, this.#shards)
    for (const text of refusal === null ? shardWarnings(definitions) : []) {
      if (!this.#warnings.has(text)) this.#options.onWarning?.(text)
      this.#warnings.add(text)
    }
    return refusal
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
    const held =
      this.#bytesOf(this.#targets.flatMap((target) => this.#groupsOf(target))) +
      this.#targets.length * EXTRA_BYTES
    const temporary = this.#isResharding
      ? RESHARD_COPIES * (this.#bytesOf(this.#bytes.keys()) + EXTRA_BYTES)
      : 0
    const wanted = Math.max(held, temporary)
    requireSpace(seams, folder, wanted, (error) => {
      if (error === null) writeIdentity(seams.disk, folder, identity, done)
      else done(error)
    })
  }

  #open(target: TargetDirectory, done: Callback): void {
    const logOptions = {
      ...this.#options.seams,
      folder: `${target.folder}/log`,
      onFatal: this.#attempt.fail,
      onDamage: () => {},
      engineLevelMax: ENGINE_LEVEL,
    }
    this.#openGroups(target, this.#groupsOf(target), (error) => {
      if (error !== null) return done(error)
      openLog(logOptions, (failure, log) => {
        if (failure === null) target.log = log
        done(failure)
      })
    })
  }

  #openGroups(
    { folder, identity, self, states }: TargetDirectory,
    groups: readonly number[],
    done: Callback,
  ): void {
    const { disk } = this.#options.seams
    const state = {
      ...this.#options,
      folder,
      identity,
      initialMembers: [self],
      pendingInstall: null,
      resources: this.#resources,
      fail: this.#attempt.fail,
    }
    const openGroup = (group: number, next: Callback): void =>
      steps(
        [
          (then) => (group === META_GROUP ? then(null) : makeShardFolder(disk, folder, group, then)),
          (then) =>
            openOfflineState({ ...state, group }, (error, opened) => {
              if (error === null) states[group] = opened
              then(error)
            }),
        ],
        next,
      )
    this.#eachGroup(groups, openGroup, done)
  }

  #eachGroup(groups: readonly number[], work: (group: number, next: Callback) => void, done: Callback): void {
    eachInSeries(
      groups,
      (group, next) => {
        if (!this.#attempt.isOver) work(group, next)
      },
      done,
    )
  }

  /** M22: fills the new groups from a temporary restore of the backup's own groups. */
  #reshard(target: TargetDirectory, done: Callback): void {
    const { disk, clock } = this.#options.seams
    const from = this.#oldGroups
    const folder = `${target.folder}/${OLD_GROUPS}`
    const old = { ...target, folder, states: from }
    const distribute = (next: Callback): void => {
      // This includes overwritten and deleted rows, so the end may come early.
      const rows = from.reduce((sum, { store }) => sum + store.status().tableEntries, 0)
      const onRows = this.#counter('shards', rows)
      reshard(
        {
          from,
          to: this.#originals,
          initialMembers: this.#initialMembers,
          clock,
          attempt: this.#attempt,
          onRows,
        },
        next,
      )
    }
    steps(
      [
        (next) => disk.makeFolder(`${folder}/store`, next),
        (next) => this.#openGroups(old, [...this.#manifests.keys()], next),
        (next) => this.#fill(target, next, from),
        (next) => next(this.#checkSchema(must(from[META_GROUP], 'state').engine.tables.definitions)),
        distribute,
        (next) => closeAll([{ states: from.splice(0), log: null, lock: null }], () => next(null)),
        (next) => removeTree(disk, folder, next),
      ],
      done,
    )
  }

  /** Fills one group at a time: the backup, then its log, then the switch to a new cluster. */
  #fill(target: TargetDirectory, done: Callback, states = this.#originals): void {
    const { backup, seams, asMember, skips = [] } = this.#options
    const { clock, random } = seams
    const onBytes = this.#counter('tables', this.#bytesOf(groupsIn(states)))
    const fillGroup = (group: number, filled: Callback): void => {
      const state = must(states[group], 'state')
      const { store, engine } = state
      const manifest = must(this.#manifests[group], 'manifest')
      const from = { ...backup, manifest, read: backup.read.bind(backup) }
      const { index, term } = decodeManifest(manifest)
      const last = { index, term }
      steps(
        [
          (next) => copyState({ from, to: store, onBytes }, next),
          (next) => next(tryLoadAppliedState(state)),
          (next) => this.#openTrace(target, next),
          (next) => this.#replayEntries({ ...target, states: [...states] }, group, last, next),
          (next) =>
            next(
              unmatchedError(skips, this.#replay?.skipped ?? []) ??
                this.#sharded?.mismatch(states, group) ??
                null,
            ),
          (next) => {
            // Keys that have expired since, by this machine's clock, stay expired (docs/guides/ttl.md).
            engine.beginEntry(engine.wallTime.toLog(asMember?.timeMs ?? clock.wallMs()))
            if (this.#isResharding) engine.raiseLevel(SHARDS_LEVEL, random.bytes(SALT_SIZE))
            const initialMembers = initialHolders(this.#initialMembers, group)
            startNewCluster(
              { ...last, state, initialMembers, clock, wallMs: asMember?.timeMs, attempt: this.#attempt },
              next,
            )
          },
        ],
        filled,
      )
    }
    this.#eachGroup(groupsIn(states), fillGroup, done)
  }

  /** An attempt that was killed has left its trace in the directory. It serves --skip, which shards do not have. */
  #openTrace(target: TargetDirectory, done: Callback): void {
    const options = {
      ...this.#options.seams,
      folder: target.folder,
      applied: this.#index,
      last: Number.POSITIVE_INFINITY,
    }
    const opened = (trace: ApplyTrace): void => {
      target.trace = trace
      reportEarlierFailure(trace, this.#options)
      done(null)
    }
    if (this.#sharded === null) openApplyTrace(options, opened)
    else opened(new ApplyTrace(options, null, []))
  }

  /** Replays the group's log after its manifest, and advances `last` to its end. */
  #replayEntries(
    target: TargetDirectory,
    group: number,
    last: { index: number; term: number },
    done: Callback,
  ): void {
    const { entries, seams, onProgress, skips = [] } = this.#options
    const state = must(target.states[group], 'state')
    const recovery = this.#sharded
    const archive = recovery === null ? entries : recovery.beginReplay(group, state.engine.sharding)
    if (archive === null) return done(null)
    const untilMs = recovery === null ? this.#options.untilMs : Number.POSITIVE_INFINITY
    const log = new PointInTimeRecovery({ state, archive, untilMs, timeMs: this.#timeMs })
    const replay = new EntryReplay({
      state,
      log,
      skips,
      trace: must(target.trace, 'trace'),
      restorePoint: recovery?.point.number,
      endsAtPoint: recovery?.usesArchive === true,
      clock: seams.clock,
      fail: this.#attempt.fail,
      onApplied: (index) => onProgress?.({ what: 'log', done: index - last.index, total: 0 }),
    })
    this.#replay?.stop()
    this.#replay = replay
    log.run(replay, (error) => {
      last.index = replay.index
      last.term = Math.max(last.term, log.term)
      if (group === META_GROUP) {
        this.#index = replay.index
        this.#timeMs = log.timeMs
      }
      done(error)
    })
  }

  /** Copies the groups of a member that were filled in other directories. */
  #copy(to: TargetDirectory, done: Callback): void {
    const from = this.#originals
    const groups = groupsIn(to.states).filter((group) => to.states[group] !== from[group])
    const snapshots = groups.map((group) => must(from[group], 'state').store.snapshot())
    const onBytes = this.#counter('copies', totalSize(snapshots.flatMap(({ files }) => files)))
    const copyGroup = (group: number, next: Callback): void => {
      const { store } = must(from[group], 'state')
      const source = {
        manifest: must(snapshots[groups.indexOf(group)], 'snapshot').manifest,
        read: store.readFile.bind(store),
      }
      copyState({ from: source, to: must(to.states[group], 'state').store, onBytes }, next)
    }
    this.#eachGroup(groups, copyGroup, (error) => {
      for (const snapshot of snapshots) snapshot.release()
      done(error)
    })
  }

  #initializeMember({ folder, states, log }: TargetDirectory, done: Callback): void {
    const { disk, clock } = this.#options.seams
    const shared = { log: must(log, 'log'), clock, attempt: this.#attempt }
    steps(
      [
        ...states.flatMap(
          ({ store }, group): CallbackStep =>
            (next) =>
              beginLog({ ...shared, group, store }, next),
        ),
        traceRemoved(disk, folder),
        writeBootstrapRecord(disk, folder, this.#initialMembers, this.#shards),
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
    const locks = this.#targets.map(({ lock }) => ({ states: [], log: null, lock }))
    eachInSeries(left, clear, () => closeAll(locks, done))
  }
}
