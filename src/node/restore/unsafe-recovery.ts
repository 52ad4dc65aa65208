/**
 * Unsafe recovery (`kvorum recover`): turns one member into a single-node cluster after a permanent loss of quorum. It
 * applies the whole log, committed or not, because acknowledged writes may lie beyond the commit index that the member
 * knew. From the first change on, IDENTITY marks the directory as unfinished, and repeating the call resumes the work.
 * Commands that crash every node can be skipped (R21).
 *
 * With shards, only the replay shows whether the groups fit together (M23). It therefore runs on staged stores before
 * the confirmation, and the mark in IDENTITY commits all of them at once.
 */

import { ENGINE_LEVEL } from '../../engine/level.ts'
import { assert, must } from '../../lib/assert.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Configuration } from '../../replica/members/configuration.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import {
  type DirectoryIdentity,
  finished,
  groupFolder,
  newIdentity,
  readIdentity,
  sharded,
  unfinishedError,
  writeIdentity,
} from '../../storage/data-directory.ts'
import type { Callback, DirectoryLock } from '../../storage/disk.ts'
import { adoptStaged } from '../../storage/lsm/staged-store.ts'
import { StoreResources } from '../../storage/lsm/store-resources.ts'
import type { StoreSizes } from '../../storage/lsm/types.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import type { FoundGroup, Log } from '../../storage/wal/types.ts'
import { openLog } from '../../storage/wal/write-ahead-log.ts'
import { bootstrappedClusterId, clusterIdOf, decodeBootstrapFile } from '../bootstrap/bootstrap-record.ts'
import { ALL_GROUPS, checkDirectory, type PartsBeforeLog, readManifests } from '../missing-files.ts'
import { selfMember } from '../node-storage.ts'
import { AbortableSteps } from './abortable-steps.ts'
import {
  ADDRESS_UNKNOWN,
  beginLog,
  closeAll,
  setExportAside,
  writeBootstrapRecord,
} from './member-directory.ts'
import type { CollectionShapeOptions, RestoreSeams } from './offline-state.ts'
import type { SkipOptions } from './replay.ts'
import { recoverGroups } from './sharded-recovery.ts'
import { type SkippedCommand, unmatchedError } from './skipped-commands.ts'
import { type RecoverySurvey, readLogEnd, type SurveyedRole, type SurveyedShard } from './survey.ts'
import { SurvivingGroup } from './surviving-group.ts'
import { traceRemoved } from './target-directory.ts'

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
  /** M23: called instead of `confirm` for a single-node cluster, if a skip ends the replay of these shards early. */
  readonly confirmCuts?: (shards: readonly SurveyedShard[], answer: (isConfirmed: boolean) => void) => void
  readonly storeSizes?: StoreSizes
  /** Reports the number of entries applied, and their total. */
  readonly onProgress?: (done: number, total: number) => void
}

export interface UnsafeRecoveryResult {
  readonly self: Member
  readonly clusterId: string
  /** The last entry of the old cluster that it has. */
  readonly index: number
  readonly revision: number
  /** The number of shards. With shards, `index` and `revision` are those of the meta group. */
  readonly shards: number
  /** The new path of the Parquet export; '' if there was none. */
  readonly filesIn: string
  /** Damaged data that the recovery did not need. */
  readonly damage: readonly string[]
  readonly skipped: readonly SkippedCommand[]
}

/**
 * Errors: NO_NODE, LOCKED, NO_DATA, ALONE, DECLINED, UNFINISHED (a restore), INCOMPLETE with the missing part,
 * CORRUPT with file and offset, UNSUPPORTED, NO_COMMAND (a skip names none), SHARD_UNFIT (M23); ReplayCrash;
 * system errors.
 */
export function unsafeRecover(options: UnsafeRecoveryOptions, done: Callback<UnsafeRecoveryResult>): void {
  new UnsafeRecovery(options).run(done)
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
  /** The meta group and the shards, in order. */
  #groups: readonly SurvivingGroup[] = []
  /** The groups whose staged stores must be discarded if the recovery ends now. */
  #staged: readonly SurvivingGroup[] = []
  #self: Member | null = null
  /** Null if there is nothing to confirm. */
  #survey: RecoverySurvey | null = null
  #skipped: readonly SkippedCommand[] = []
  #shardSurveys: readonly SurveyedShard[] = []
  /** What the staged stores have found. */
  #damage: readonly string[] = []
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
        (next) => this.#openGroups(this.#shards > 0 && !this.#isResuming, next),
        (next) => this.#findSkipped(next),
        (next) => this.#surveyMember(next),
        (next) => this.#stage(next),
        (next) => this.#confirm(next),
        (next) => this.#confirmSkips(next),
        (next) => this.#commit(next),
        (next) => this.#replayAndStartCluster(next),
        (next) => this.#initializeMember(next),
      ],
      (error) => {
        const result = error === null ? this.#result() : (undefined as never)
        this.#close(() => done(error, result))
      },
    )
  }

  get #shards(): number {
    return this.#parts.bootstrap?.shards ?? 0
  }

  get #groupIds(): readonly number[] {
    return ALL_GROUPS.slice(0, this.#shards + 1)
  }

  get #meta(): SurvivingGroup {
    return must(this.#groups[META_GROUP], 'meta group')
  }

  get #toSkip(): readonly SkippedCommand[] {
    return this.#groups.flatMap(({ toSkip }) => toSkip)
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
      if (formation?.shards !== undefined) this.#identity = sharded(this.#newIdentity)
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
    if (isFormed && found(META_GROUP).lastIndex > 0) {
      const empty = this.#groupIds.find((group) => found(group).lastIndex === 0)
      if (empty === undefined) return null
      if (found(empty).replica?.isDeleted)
        return codedError('SHARD_UNFIT', `this node has deleted its replica of shard ${empty}`)
      return codedError('SHARD_UNFIT', `this node has not received any data of shard ${empty}`)
    }
    const what = isFormed
      ? 'has not received any data from its cluster'
      : 'has never been a member of a cluster'
    return codedError('NO_DATA', `the node in ${folder} ${what}, so there is nothing to recover`)
  }

  #openGroups(isStaged: boolean, done: Callback): void {
    const { folder, seams, onProgress } = this.#options
    let [applied, total] = [0, 0]
    const options = {
      ...this.#options,
      identity: this.#newIdentity,
      parts: this.#parts,
      log: must(this.#log, 'log'),
      resources: new StoreResources(seams.clock, this.#options.storeSizes ?? {}),
      attempt: this.#attempt,
      isStaged,
      onApplied: () => onProgress?.(++applied, total),
    }
    this.#groups = this.#groupIds.map((id) => new SurvivingGroup(id, options))
    if (isStaged) this.#staged = this.#groups
    const adopt = ({ id }: SurvivingGroup, next: Callback): void =>
      adoptStaged(seams.disk, `${groupFolder(folder, id)}/store`, next)
    steps(
      [
        (next) => eachInSeries(isStaged || this.#shards === 0 ? [] : this.#groups, adopt, next),
        (next) => eachInSeries(this.#groups, (group, then) => group.open(then), next),
      ],
      (error) => {
        if (error !== null) return done(error)
        for (const { log, state } of this.#groups) total += log.lastIndex() - state.store.manifestIndex
        done(null)
      },
    )
  }

  #findSkipped(done: Callback): void {
    const elsewhere = this.#options.skips?.filter(({ shard = META_GROUP }) => shard > this.#shards) ?? []
    eachInSeries(
      this.#groups,
      (group, next) => group.findSkipped(this.#isResuming, next),
      (error) => done(error ?? unmatchedError(elsewhere, [])),
    )
  }

  #surveyMember(done: Callback): void {
    const { log, state, commitIndex } = this.#meta
    readLogEnd(state, log, commitIndex, (error, end) => {
      if (error !== null) return done(error)
      const { configuration, stampMs } = end
      const { node, incarnation } = must(this.#former, 'identity')
      // It keeps its name and address. The new incarnation makes it a different peer.
      const address = configuration.named(node)?.peerAddress ?? ADDRESS_UNKNOWN
      this.#self = selfMember({ identity: this.#newIdentity }, address)
      if (this.#isResuming) return done(null)
      const peer = peerIdOf(node, incarnation)
      const others = configuration.members.filter(({ peerId }) => peerId !== peer)
      const role = roleOf(configuration, peer)
      if (role === 'voter' && others.length === 0) {
        const alone = codedError('ALONE', `${node} is a single-node cluster and can start without recovery`)
        return done(this.#toSkip.length > 0 ? null : alone)
      }
      this.#survey = {
        node,
        clusterId: bootstrappedClusterId(this.#parts.bootstrap),
        role,
        others,
        lastIndex: log.lastIndex(),
        lastTerm: log.term(log.lastIndex()) ?? 0,
        lastMs: state.engine.wallTime.toWall(stampMs),
        commitIndex,
        shards: [],
      }
      done(null)
    })
  }

  /** M23: recovers the staged stores, and closes them, so that no compaction changes them any more. */
  #stage(done: Callback): void {
    if (this.#staged.length === 0) return done(null)
    recoverGroups(this.#meta, this.#groups.slice(1), must(this.#self, 'member'), (error, shards) => {
      if (error !== null) return done(error)
      this.#shardSurveys = shards
      this.#skipped = this.#groups.flatMap(({ skipped }) => skipped)
      this.#damage = this.#groups.flatMap(({ state }) => state.damage)
      eachInSeries(this.#groups, (group, next) => group.close(next), done)
    })
  }

  #confirm(done: Callback): void {
    const shards = this.#shardSurveys
    const answer = (isConfirmed: boolean): void => done(isConfirmed ? null : declined())
    if (this.#survey !== null) return this.#options.confirm({ ...this.#survey, shards }, answer)
    const cut = shards.filter(({ cutIndex }) => cutIndex > 0)
    if (cut.length === 0 || this.#options.confirmCuts === undefined) return done(null)
    this.#options.confirmCuts(cut, answer)
  }

  #confirmSkips(done: Callback): void {
    const { confirmSkips } = this.#options
    if (this.#toSkip.length === 0 || confirmSkips === undefined) return done(null)
    confirmSkips(this.#toSkip, (isConfirmed) => done(isConfirmed ? null : declined()))
  }

  /** The first change. Staged stores must stay even after an error, because the new identity may be durable. */
  #commit(done: Callback): void {
    const { folder, seams } = this.#options
    const staged = this.#staged
    this.#staged = []
    writeIdentity(seams.disk, folder, this.#newIdentity, (error) =>
      error !== null || staged.length === 0 ? done(error) : this.#openGroups(false, done),
    )
  }

  /** Applies the whole log and makes the result the first state of the new cluster, unless that is done already. */
  #replayAndStartCluster(done: Callback): void {
    const meta = this.#meta
    const self = must(this.#self, 'member')
    if (meta.state.configuration.member(self.peerId) !== undefined) return done(null)
    assert(this.#shards === 0, 'The staged manifest of the meta group is missing')
    meta.replay(meta.log.lastIndex(), undefined, (error) => {
      this.#skipped = meta.skipped
      if (error === null) meta.startCluster(self, done)
      else done(error)
    })
  }

  #initializeMember(done: Callback): void {
    const { folder, seams } = this.#options
    const { disk, clock } = seams
    const self = must(this.#self, 'member')
    const shared = { log: must(this.#log, 'log'), clock, attempt: this.#attempt }
    const begin = ({ id, state }: SurvivingGroup, next: Callback): void =>
      beginLog({ ...shared, group: id, store: state.store }, next)
    steps(
      [
        (next) => eachInSeries(this.#groups, begin, next),
        (next) =>
          setExportAside(disk, folder, self.incarnation, (error, path) => {
            this.#filesIn = path
            next(error)
          }),
        ...this.#groups.map(({ id }) => traceRemoved(disk, groupFolder(folder, id))),
        writeBootstrapRecord(disk, folder, [self], this.#shards),
        (next) => writeIdentity(disk, folder, finished(this.#newIdentity), next),
      ],
      done,
    )
  }

  #result(): UnsafeRecoveryResult {
    const self = must(this.#self, 'member')
    const { store, engine } = this.#meta.state
    return {
      self,
      clusterId: clusterIdOf([self], this.#shards),
      index: store.manifestIndex - 1,
      revision: engine.revision,
      shards: this.#shards,
      filesIn: this.#filesIn,
      damage: [...new Set([...this.#damage, ...this.#groups.flatMap(({ state }) => state.damage)])],
      skipped: this.#skipped,
    }
  }

  #close(done: () => void): void {
    steps(
      [
        (next) => eachInSeries(this.#groups, (group, then) => group.close(then), next),
        (next) => eachInSeries(this.#staged, (group, then) => group.discard(() => then(null)), next),
      ],
      () => closeAll([{ states: [], log: this.#log, lock: this.#lock }], done),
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
