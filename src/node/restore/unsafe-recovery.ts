/**
 * Unsafe recovery (`kvorum recover`): turns one member into a single-node cluster after a permanent loss of quorum. It
 * applies the whole log, committed or not, because acknowledged writes may lie beyond the commit index that the member
 * knew. From the first change on, IDENTITY marks the directory as unfinished, and repeating the call resumes the work.
 * Commands that crash every node can be skipped (R21).
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { type ApplyTrace, openApplyTrace } from '../../replica/apply-trace.ts'
import type { Configuration } from '../../replica/members/configuration.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import {
  type DirectoryIdentity,
  finished,
  newIdentity,
  readIdentity,
  unfinishedError,
  writeIdentity,
} from '../../storage/data-directory.ts'
import type { Callback, DirectoryLock } from '../../storage/disk.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import type { FoundGroup, Log } from '../../storage/wal/types.ts'
import { openLog } from '../../storage/wal/write-ahead-log.ts'
import { bootstrappedClusterId, clusterIdOf, decodeBootstrapFile } from '../bootstrap/bootstrap-record.ts'
import { checkDirectory, type PartsBeforeLog, readManifests } from '../missing-files.ts'
import { selfMember } from '../node-storage.ts'
import { AbortableSteps } from './abortable-steps.ts'
import {
  ADDRESS_UNKNOWN,
  beginLog,
  closeAll,
  setExportAside,
  writeBootstrapRecord,
} from './member-directory.ts'
import { startNewCluster } from './new-cluster.ts'
import {
  type CollectionShapeOptions,
  type OfflineState,
  openOfflineState,
  type RestoreSeams,
} from './offline-state.ts'
import { EntryReplay, reportEarlierFailure, type SkipOptions } from './replay.ts'
import { type SkippedCommand, skippedIn, unmatchedError } from './skipped-commands.ts'
import { type LogEnd, type RecoverySurvey, readLogEnd, type SurveyedRole } from './survey.ts'
import { traceRemoved } from './target-directory.ts'

const SHARDED =
  "belongs to a cluster with shards, which 'kvorum recover' does not support. " +
  'Start a majority of its nodes again, or restore a backup'

export interface UnsafeRecoveryOptions extends CollectionShapeOptions, SkipOptions {
  readonly folder: string
  readonly seams: RestoreSeams
  /** Called before anything is changed; false cancels. Not called when an earlier recovery is resumed. */
  readonly confirm: (survey: RecoverySurvey, answer: (isConfirmed: boolean) => void) => void
  /** Called before any command is skipped, also when an earlier recovery is resumed. */
  readonly confirmSkips?: (
    commands: readonly SkippedCommand[],
    answer: (isConfirmed: boolean) => void,
  ) => void
  /** Reports the number of entries applied, and their total. */
  readonly onProgress?: (done: number, total: number) => void
}

export interface UnsafeRecoveryResult {
  readonly self: Member
  readonly clusterId: string
  /** The last entry of the old cluster that it has. */
  readonly index: number
  readonly revision: number
  /** The new path of the Parquet export; '' if there was none. */
  readonly filesIn: string
  /** Damaged data that the recovery did not need. */
  readonly damage: readonly string[]
  readonly skipped: readonly SkippedCommand[]
}

/**
 * Errors: NO_NODE, LOCKED, NO_DATA, ALONE, DECLINED, UNFINISHED (a restore), INCOMPLETE with the missing part,
 * CORRUPT with file and offset, UNSUPPORTED, NO_COMMAND (a skip names none); ReplayCrash; system errors.
 */
export function unsafeRecover(options: UnsafeRecoveryOptions, done: Callback<UnsafeRecoveryResult>): void {
  new UnsafeRecovery(options).run(done)
}

/** What is open and known once the directory has been read. */
interface Opened {
  readonly log: Log
  readonly state: OfflineState
  readonly end: LogEnd
  readonly self: Member
}

class UnsafeRecovery {
  readonly #options: UnsafeRecoveryOptions
  readonly #attempt = new AbortableSteps()
  #lock: DirectoryLock | null = null
  /** The identity that was found, and the one that the directory has during the recovery. */
  #former: DirectoryIdentity | null = null
  #identity: DirectoryIdentity | null = null
  #parts: PartsBeforeLog = { bootstrap: null, manifests: new Map() }
  #log: Log | null = null
  #state: OfflineState | null = null
  #opened: Opened | null = null
  #replay: EntryReplay | null = null
  #trace: ApplyTrace | null = null
  #toSkip: SkippedCommand[] = []
  #filesIn = ''

  constructor(options: UnsafeRecoveryOptions) {
    this.#options = options
  }

  run(done: Callback<UnsafeRecoveryResult>): void {
    this.#attempt.run(
      [
        (next) => this.#lockDirectory(next),
        (next) => this.#readParts(next),
        (next) => this.#openLog(next),
        (next) => this.#openState(next),
        (next) => this.#openTrace(next),
        (next) => this.#findSkipped(next),
        (next) => this.#survey(next),
        (next) => this.#confirmSkips(next),
        (next) => writeIdentity(this.#options.seams.disk, this.#options.folder, this.#newIdentity, next),
        (next) => this.#replayAndStartCluster(next),
        (next) => this.#initializeMember(next),
      ],
      (error) => this.#close(() => done(error, error === null ? this.#result() : (undefined as never))),
    )
  }

  get #newIdentity(): DirectoryIdentity {
    return must(this.#identity, 'identity')
  }

  /** An earlier call has begun. The old identity is gone, but everything that is needed remains. */
  get #isResuming(): boolean {
    return this.#former?.unfinished?.command === 'recover'
  }

  #lockDirectory(done: Callback): void {
    const { folder, seams } = this.#options
    const { disk, random, clock } = seams
    const nobody = codedError('NO_NODE', `${folder} is not the data directory of a node`)
    disk.lock(folder, (error, lock) => {
      if (error !== null) return done(errorCode(error) === 'ENOENT' ? nobody : error)
      this.#lock = lock
      readIdentity(disk, folder, (failure, identity) => {
        if (failure !== null || identity === null) return done(failure ?? nobody)
        this.#former = identity
        this.#identity = this.#isResuming
          ? identity
          : newIdentity(identity.node, random, clock.wallMs(), { command: 'recover' })
        done(this.#isResuming ? null : unfinishedError(identity, folder))
      })
    })
  }

  #readParts(done: Callback): void {
    const { folder, seams } = this.#options
    const path = `${folder}/formation`
    readFileIfPresent(seams.disk, path, (error, bytes) => {
      if (error !== null) return done(error)
      const formation = bytes === null ? null : decodeBootstrapFile(bytes)
      if (typeof formation === 'string')
        return done(codedError('CORRUPT', `Cannot use ${path}: ${formation}`))
      if (formation?.shards !== undefined) return done(codedError('UNSUPPORTED', `${folder} ${SHARDED}`))
      readManifests(seams.disk, folder, (failure, manifests) => {
        this.#parts = { bootstrap: formation, manifests }
        done(failure)
      })
    })
  }

  #openLog(done: Callback): void {
    const { folder, seams } = this.#options
    const logOptions = {
      ...seams,
      folder: `${folder}/log`,
      onFatal: this.#attempt.fail,
      // The replay reports damage too, because applying stops there.
      onDamage: () => {},
      engineLevelMax: ENGINE_LEVEL,
      validate: (found: (group: number) => FoundGroup) => (this.#isResuming ? null : this.#checkParts(found)),
    }
    openLog(logOptions, (error, log) => {
      if (error === null) this.#log = log
      done(error)
    })
  }

  #checkParts(found: (group: number) => FoundGroup): Error | null {
    const { folder } = this.#options
    const missing = checkDirectory(folder, this.#parts, found)
    if (missing instanceof Error) return missing
    if (missing !== null)
      return codedError(
        'INCOMPLETE',
        `part of the data directory is missing: ${folder}/${missing}. Restore the missing files`,
      )
    const isFormed = bootstrappedClusterId(this.#parts.bootstrap) !== ''
    if (isFormed && found(META_GROUP).lastIndex > 0) return null
    const what = isFormed
      ? 'has not received any data from its cluster'
      : 'has never been a member of a cluster'
    return codedError('NO_DATA', `the node in ${folder} ${what}, so there is nothing to recover`)
  }

  #openState(done: Callback): void {
    const log = must(this.#log, 'log')
    const { install } = log.recovered(META_GROUP)
    const initialMembers = this.#parts.bootstrap?.members ?? []
    const pendingInstall = install?.manifest ?? null
    const { fail } = this.#attempt
    openOfflineState(
      { ...this.#options, identity: this.#newIdentity, initialMembers, pendingInstall, fail },
      (error, state) => {
        if (error !== null) return done(error)
        this.#state = state
        if (install !== null) log.group(META_GROUP).installed(install.index)
        const { commitIndex } = log.recovered(META_GROUP).hardState
        readLogEnd(state, log.group(META_GROUP), commitIndex, (failure, end) => {
          if (failure !== null) return done(failure)
          this.#opened = { log, state, end, self: this.#initialMember(end) }
          done(null)
        })
      },
    )
  }

  /** It keeps its name and address. The new incarnation makes it a different peer. */
  #initialMember({ configuration }: LogEnd): Member {
    const identity = this.#newIdentity
    return selfMember({ identity }, configuration.named(identity.node)?.peerAddress ?? ADDRESS_UNKNOWN)
  }

  #openTrace(done: Callback): void {
    const { folder, seams } = this.#options
    const { log, state } = must(this.#opened, 'folder')
    const last = log.group(META_GROUP).lastIndex()
    openApplyTrace({ ...seams, folder, applied: state.store.manifestIndex, last }, (trace) => {
      this.#trace = trace
      reportEarlierFailure(trace, this.#options)
      done(null)
    })
  }

  #findSkipped(done: Callback): void {
    const { log, state } = must(this.#opened, 'folder')
    const group = log.group(META_GROUP)
    const applied = state.store.manifestIndex
    // An earlier call may already have passed some of them.
    const skips = (this.#options.skips ?? []).filter(({ index }) => !this.#isResuming || index > applied)
    const indexes = [...new Set(skips.map(({ index }) => index))].sort((a, b) => a - b)
    const find = (index: number, next: Callback): void =>
      group.read(index, index + 1, 1, (error, entries) => {
        if (error === null)
          this.#toSkip.push(...entries.flatMap((one) => skippedIn(one, skips, state.engine)))
        next(error)
      })
    const inLog = indexes.filter((index) => index > applied && index <= group.lastIndex())
    eachInSeries(inLog, find, (error) => done(error ?? unmatchedError(skips, this.#toSkip)))
  }

  #confirmSkips(done: Callback): void {
    const { confirmSkips } = this.#options
    if (this.#toSkip.length === 0 || confirmSkips === undefined) return done(null)
    confirmSkips(this.#toSkip, (isConfirmed) => done(isConfirmed ? null : declined()))
  }

  #survey(done: Callback): void {
    if (this.#isResuming) return done(null)
    const { log, state, end } = must(this.#opened, 'folder')
    const { node, incarnation } = must(this.#former, 'identity')
    const { configuration, stampMs } = end
    const peer = peerIdOf(node, incarnation)
    const others = configuration.members.filter(({ peerId }) => peerId !== peer)
    const role = roleOf(configuration, peer)
    if (role === 'voter' && others.length === 0) {
      const alone = codedError('ALONE', `${node} is a single-node cluster and can start without recovery`)
      return done(this.#toSkip.length > 0 ? null : alone)
    }
    const group = log.group(META_GROUP)
    const survey: RecoverySurvey = {
      node,
      clusterId: bootstrappedClusterId(this.#parts.bootstrap),
      role,
      others,
      lastIndex: group.lastIndex(),
      lastTerm: group.term(group.lastIndex()) ?? 0,
      lastMs: state.engine.wallTime.toWall(stampMs),
      commitIndex: log.recovered(META_GROUP).hardState.commitIndex,
    }
    this.#options.confirm(survey, (isConfirmed) => done(isConfirmed ? null : declined()))
  }

  /** Applies the whole log and makes the result the first state of the new cluster, unless that is done already. */
  #replayAndStartCluster(done: Callback): void {
    const { seams, onProgress } = this.#options
    const { log, state, self } = must(this.#opened, 'folder')
    if (state.configuration.member(self.peerId) !== undefined) return done(null)
    const { clock } = seams
    const group = log.group(META_GROUP)
    const first = state.store.manifestIndex
    const last = group.lastIndex()
    const replay = new EntryReplay({
      state,
      log: group,
      trace: must(this.#trace, 'trace'),
      skips: this.#toSkip,
      clock,
      fail: this.#attempt.fail,
      onApplied: (index) => onProgress?.(index - first, last - first),
    })
    this.#replay = replay
    const term = Math.max(log.recovered(META_GROUP).hardState.term, group.term(last) ?? 0)
    steps(
      [
        (next) => replay.advance(last, next),
        (next) =>
          startNewCluster(
            { state, initialMembers: [self], index: last, term, clock, attempt: this.#attempt },
            next,
          ),
      ],
      done,
    )
  }

  #initializeMember(done: Callback): void {
    const { folder, seams } = this.#options
    const { disk } = seams
    const { log, state, self } = must(this.#opened, 'folder')
    steps(
      [
        (next) => beginLog({ log, store: state.store, clock: seams.clock, attempt: this.#attempt }, next),
        (next) =>
          setExportAside(disk, folder, self.incarnation, (error, path) => {
            this.#filesIn = path
            next(error)
          }),
        traceRemoved(disk, folder),
        writeBootstrapRecord(disk, folder, [self]),
        (next) => writeIdentity(disk, folder, finished(this.#newIdentity), next),
      ],
      done,
    )
  }

  #result(): UnsafeRecoveryResult {
    const { state, self } = must(this.#opened, 'folder')
    return {
      self,
      clusterId: clusterIdOf([self]),
      index: state.store.manifestIndex - 1,
      revision: state.engine.revision,
      filesIn: this.#filesIn,
      damage: state.damage,
      skipped: this.#replay?.skipped ?? [],
    }
  }

  #close(done: () => void): void {
    this.#replay?.stop()
    closeAll(
      [
        {
          states: this.#state === null ? [] : [this.#state],
          log: this.#log,
          lock: this.#lock,
          trace: this.#trace,
        },
      ],
      done,
    )
  }
}

function declined(): Error {
  return codedError('DECLINED', 'nothing was changed')
}

function roleOf(configuration: Configuration, peer: number): SurveyedRole {
  if (configuration.isVoter(peer)) return 'voter'
  return configuration.removed.includes(peer) ? 'former' : 'learner'
}
