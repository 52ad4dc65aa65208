/** One Raft group of the data directory that an unsafe recovery works on: its state, its log and their replay. */

import { FIRST_GENERATION, initialHolders } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { Member } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { saveAppliedState } from '../../replica/applied-state.ts'
import { type ApplyTrace, inShard, openApplyTrace, TRACE_FILE } from '../../replica/apply-trace.ts'
import { readFileIfPresent, writeAndSyncFile } from '../../storage/atomic-file.ts'
import { type DirectoryIdentity, filePrefix, groupFolder } from '../../storage/data-directory.ts'
import type { Callback } from '../../storage/disk.ts'
import { discardStaged, stagingDisk } from '../../storage/lsm/staged-store.ts'
import type { StoreResources } from '../../storage/lsm/store-resources.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import type { LogGroup } from '../../storage/wal/types.ts'
import type { AbortableSteps } from './abortable-steps.ts'
import { closeAll } from './member-directory.ts'
import { startNewCluster } from './new-cluster.ts'
import {
  type CollectionShapeOptions,
  type OfflineState,
  openOfflineState,
  type RestoreSeams,
} from './offline-state.ts'
import {
  EntryReplay,
  ReplayCrash,
  type ReplayOptions,
  reportEarlierFailure,
  type SkipOptions,
} from './replay.ts'
import { type SkippedCommand, skippedIn, unmatchedError } from './skipped-commands.ts'
import type { SurvivingDirectory } from './surviving-directory.ts'

/**
 * More entries and terms than lost replicas can be ahead. Their messages and reports are thus outdated, and the log
 * archive sees a gap where it would otherwise mix two histories.
 */
const INDEX_GAP = 1_000_000_000
const TERM_GAP = 1_000_000

export interface SurvivingGroupOptions extends CollectionShapeOptions, SkipOptions {
  readonly directory: SurvivingDirectory
  readonly seams: RestoreSeams
  /** A new identity, which names the SSTables that are written. */
  readonly identity: DirectoryIdentity
  /** The group's term in the directory that gets the result. */
  readonly minTerm?: number
  readonly resources: StoreResources
  readonly attempt: AbortableSteps
  /** M23: changes take effect only when the staged store is adopted. */
  readonly isStaged: boolean
  /** Called after each replayed entry. */
  readonly onApplied: () => void
}

export class SurvivingGroup {
  readonly id: number
  readonly directory: SurvivingDirectory
  readonly log: LogGroup
  /** The node knew that the entries up to here were committed. */
  readonly commitIndex: number
  /** The commands of this group that the operator has named. */
  readonly toSkip: SkippedCommand[] = []
  readonly #options: SurvivingGroupOptions
  readonly #folder: string
  /** The highest known term. */
  readonly #term: number
  /** The last entry of the log, or a later one that the recovery has added to the store. */
  #index: number
  #state: OfflineState | null = null
  #trace: ApplyTrace | null = null
  /** The apply trace as it was found; null if there was none, or if it has a new failure to report. */
  #formerTrace: Buffer | null = null
  #replay: EntryReplay | null = null
  #isClosed = false

  constructor(id: number, options: SurvivingGroupOptions) {
    const { hardState } = options.directory.log.recovered(id)
    this.id = id
    this.directory = options.directory
    this.log = options.directory.log.group(id)
    this.commitIndex = hardState.commitIndex
    this.#options = options
    this.#folder = groupFolder(options.directory.folder, id)
    this.#index = this.log.lastIndex()
    this.#term = Math.max(options.minTerm ?? 0, hardState.term, this.log.term(this.#index) ?? 0)
  }

  get state(): OfflineState {
    return must(this.#state, 'state')
  }

  /** The commands that were left out so far. */
  get skipped(): readonly SkippedCommand[] {
    return this.#replay?.skipped.map((command) => inShard(command, this.id)) ?? []
  }

  open(done: Callback): void {
    const { seams, isStaged, attempt } = this.#options
    const { folder, parts, log } = this.directory
    const { install } = log.recovered(this.id)
    const manifests = this.directory.manifestsOf(this.id)
    const disk = isStaged ? stagingDisk(seams.disk, `${this.#folder}/store`, manifests) : seams.disk
    const options = {
      ...this.#options,
      seams: { ...seams, disk },
      folder,
      group: this.id,
      initialMembers: initialHolders(parts.bootstrap?.members ?? [], this.id),
      pendingInstall: install?.manifest ?? null,
      fail: attempt.fail,
    }
    openOfflineState(options, (error, state) => {
      if (error !== null) return done(error)
      this.#state = state
      state.engine.assignGroup({ group: this.id, count: parts.bootstrap?.shards ?? 0 })
      if (install !== null && !isStaged) this.log.installed(install.index)
      this.#openTrace(done)
    })
  }

  #openTrace(done: Callback): void {
    const { seams, skips = [], onEarlierFailure } = this.#options
    const range = { applied: this.state.store.manifestIndex, last: this.log.lastIndex() }
    readFileIfPresent(seams.disk, `${this.#folder}/${TRACE_FILE}`, (error, bytes) => {
      this.#formerTrace = error === null ? bytes : null
      openApplyTrace({ ...seams, folder: this.#folder, ...range }, (trace) => {
        this.#trace = trace
        reportEarlierFailure(trace, {
          skips: skips.filter(({ shard = META_GROUP }) => shard === this.id),
          onEarlierFailure: (failure) => onEarlierFailure?.(inShard(failure, this.id)),
        })
        done(null)
      })
    })
  }

  /** Fills `toSkip`. If `isResuming`, an earlier call may already have passed some of the commands. */
  findSkipped(isResuming: boolean, done: Callback): void {
    const { store, engine } = this.state
    const applied = store.manifestIndex
    const skips = (this.#options.skips ?? []).filter(
      ({ shard = META_GROUP, index }) => shard === this.id && (!isResuming || index > applied),
    )
    const indexes = [...new Set(skips.map(({ index }) => index))].sort((a, b) => a - b)
    const find = (index: number, next: Callback): void =>
      this.log.read(index, index + 1, 1, (error, entries) => {
        if (error !== null) return next(error)
        const found = entries.flatMap((entry) => skippedIn(entry, skips, engine))
        this.toSkip.push(...found.map((command) => inShard(command, this.id)))
        next(null)
      })
    const inLog = indexes.filter((index) => index > applied && index <= this.log.lastIndex())
    eachInSeries(inLog, find, (error) => done(error ?? unmatchedError(skips, this.toSkip)))
  }

  /** Applies the log up to `last`, without the skipped commands and those that `omits` selects. */
  replay(last: number, omits: ReplayOptions['omits'], done: Callback): void {
    const { seams, attempt, onApplied } = this.#options
    const fail = (error: Error): void => {
      if (!(error instanceof ReplayCrash)) return attempt.fail(error)
      this.#formerTrace = null
      attempt.fail(new ReplayCrash(error.cause as Error, inShard(error.position, this.id)))
    }
    this.#replay = new EntryReplay({
      state: this.state,
      log: this.log,
      trace: must(this.#trace, 'trace'),
      skips: this.toSkip,
      omits,
      clock: seams.clock,
      fail,
      onApplied,
    })
    this.#replay.advance(last, done)
  }

  /** Ends an entry that is in no log, and calls `done` when the memtable has room for another. */
  endEntry(done: Callback): void {
    const { store } = this.state
    store.endEntry(++this.#index, this.#term)
    this.#until(
      () => !store.stalled,
      () => {
        if (store.shouldSeal(0)) store.seal(saveAppliedState(this.state))
        done(null)
      },
    )
  }

  /** Makes the replayed state the first state of the new cluster. */
  startCluster(self: Member, done: Callback): void {
    const { seams, attempt } = this.#options
    const last = { index: this.#index, term: this.#term }
    startNewCluster({ ...last, state: this.state, initialMembers: [self], clock: seams.clock, attempt }, done)
  }

  /** Makes the replayed state that of a shard with one voter, in the old cluster. */
  startAlone(self: Member, done: Callback): void {
    const { seams, attempt } = this.#options
    const last = { index: this.#index + INDEX_GAP, term: this.#term + TERM_GAP }
    startNewCluster(
      { ...last, state: this.state, initialMembers: [self], clock: seams.clock, attempt, keepsCluster: true },
      done,
    )
  }

  #until(condition: () => boolean, done: () => void): void {
    this.#options.attempt.until(this.#options.seams.clock, condition, done)
  }

  close(done: Callback): void {
    if (this.#isClosed) return done(null)
    this.#isClosed = true
    this.#replay?.stop()
    const states = this.#state === null ? [] : [this.#state]
    closeAll([{ states, trace: this.#trace, log: null, lock: null }], () => done(null))
  }

  /** Undoes a staged recovery, after close(). The crash loop that a skip got past must be reported again. */
  discard(done: Callback): void {
    const { seams, identity } = this.#options
    const prefix = filePrefix(identity, this.id, FIRST_GENERATION)
    const trace = this.#formerTrace
    steps(
      [
        (next) => discardStaged(seams.disk, `${this.#folder}/store`, prefix, next),
        (next) =>
          trace === null
            ? next(null)
            : writeAndSyncFile(seams.disk, `${this.#folder}/${TRACE_FILE}`, trace, next),
      ],
      done,
    )
  }
}
