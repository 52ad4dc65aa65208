/**
 * Unsafe recovery (`kvorum recover`): turns one member into a single-node cluster after a permanent loss of quorum. It
 * applies the whole log, committed or not, because acknowledged writes may lie beyond the commit index that the member
 * knew. From the first change on, IDENTITY marks the directory as unfinished, and repeating the call resumes the work.
 * Commands that crash every node can be skipped (R21).
 *
 * With shards, only the replay shows whether the groups fit together (M23). It therefore runs on staged stores before
 * the confirmation, and the mark in IDENTITY commits all of them at once. Each group is replayed in the directory that
 * has its best replica.
 */

import { assert, must } from '../../lib/assert.ts'
import { codedError } from '../../lib/coded-error.ts'
import { type Member, peerIdOf } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import type { Configuration } from '../../replica/members/configuration.ts'
import {
  type DirectoryIdentity,
  finished,
  groupFolder,
  makeShardFolder,
  newIdentity,
  sharded,
  writeIdentity,
} from '../../storage/data-directory.ts'
import type { Callback } from '../../storage/disk.ts'
import { adoptStaged, copyStaged } from '../../storage/lsm/staged-store.ts'
import { StoreResources } from '../../storage/lsm/store-resources.ts'
import type { StoreSizes } from '../../storage/lsm/types.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import { clusterIdOf } from '../bootstrap/bootstrap-record.ts'
import { ALL_GROUPS } from '../missing-files.ts'
import { selfMember } from '../node-storage.ts'
import { AbortableSteps } from './abortable-steps.ts'
import { ADDRESS_UNKNOWN, beginLog, setExportAside, writeBootstrapRecord } from './member-directory.ts'
import type { CollectionShapeOptions, RestoreSeams } from './offline-state.ts'
import type { SkipOptions } from './replay.ts'
import { recoverGroups } from './sharded-recovery.ts'
import { type SkippedCommand, unmatchedError } from './skipped-commands.ts'
import { type RecoverySurvey, readLogEnd, type SurveyedRole, type SurveyedShard } from './survey.ts'
import { bestSurvivor, SurvivingDirectory } from './surviving-directory.ts'
import { SurvivingGroup } from './surviving-group.ts'
import { traceRemoved } from './target-directory.ts'

export interface UnsafeRecoveryOptions extends CollectionShapeOptions, SkipOptions {
  readonly folder: string
  /** M23: the data directories of other survivors, whose data is left unchanged. */
  readonly others?: readonly string[]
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
 * CORRUPT with file and offset, UNSUPPORTED, NO_COMMAND (a skip names none), SHARD_UNFIT, SHARD_MISSING and FOREIGN
 * (M23); ReplayCrash; system errors.
 */
export function unsafeRecover(options: UnsafeRecoveryOptions, done: Callback<UnsafeRecoveryResult>): void {
  new UnsafeRecovery(options).run(done)
}

class UnsafeRecovery {
  readonly #options: UnsafeRecoveryOptions
  readonly #attempt = new AbortableSteps()
  /** The directory that becomes the new cluster's. It is the first of all. */
  readonly #home: SurvivingDirectory
  readonly #directories: SurvivingDirectory[]
  /** The identity that it has during the recovery. */
  #identity: DirectoryIdentity | null = null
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
    this.#home = new SurvivingDirectory(options.folder, options.seams, this.#attempt)
    this.#directories = [this.#home]
  }

  run(done: Callback<UnsafeRecoveryResult>): void {
    this.#attempt.run(
      [
        (next) => this.#home.open(true, next),
        (next) => this.#openDirectories(next),
        (next) => this.#openGroups(this.#shards > 0 && !this.#home.isResuming, next),
        (next) => this.#findSkipped(next),
        (next) => this.#surveyMember(next),
        (next) => this.#stage(next),
        (next) => this.#confirm(next),
        (next) => this.#confirmSkips(next),
        (next) => this.#gather(next),
        (next) => this.#commit(next),
        (next) => this.#replayAndStartCluster(next),
        (next) => this.#initializeMember(next),
      ],
      (error) => {
        const completion: Parameters<typeof done> =
          error === null ? [null, this.#result()] : [error, undefined]
        this.#close(() => done(...completion))
      },
    )
  }

  get #shards(): number {
    return this.#home.parts.bootstrap?.shards ?? 0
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

  /** A resumed recovery has already copied what it needs from the other directories. */
  #openDirectories(done: Callback): void {
    const { others = [], seams } = this.#options
    const home = this.#home
    this.#identity = home.identity
    if (home.isResuming) return done(null)
    const identity = newIdentity(home.identity.node, seams.random, seams.clock.wallMs(), {
      command: 'recover',
    })
    this.#identity = this.#shards === 0 ? identity : sharded(identity)
    if (this.#shards === 0 && others.length > 0)
      return done(codedError('UNSUPPORTED', 'a cluster without shards is recovered from one data directory'))
    const open = (folder: string, next: Callback): void => {
      const other = new SurvivingDirectory(folder, seams, this.#attempt)
      this.#directories.push(other)
      const foreign = codedError('FOREIGN', `${folder} belongs to another cluster`)
      other.open(false, (error) => next(error ?? (other.clusterId === home.clusterId ? null : foreign)))
    }
    eachInSeries(others, open, (error) => done(error ?? this.#missingShards()))
  }

  #missingShards(): Error | null {
    const missing = this.#groupIds.filter((id) => bestSurvivor(this.#directories, id) === undefined)
    if (missing.length === 0) return null
    return codedError(
      'SHARD_MISSING',
      `no given directory has a replica of shard${missing.length > 1 ? 's' : ''} ${missing.join(', ')}`,
    )
  }

  #openGroups(isStaged: boolean, done: Callback): void {
    const { folder, seams, onProgress } = this.#options
    let [applied, total] = [0, 0]
    const options = {
      ...this.#options,
      identity: this.#newIdentity,
      resources: new StoreResources(seams.clock, this.#options.storeSizes ?? {}),
      attempt: this.#attempt,
      isStaged,
      onApplied: () => onProgress?.(++applied, total),
    }
    this.#groups = this.#groupIds.map((id) => {
      const directory = isStaged ? must(bestSurvivor(this.#directories, id), 'replica') : this.#home
      return new SurvivingGroup(id, {
        ...options,
        directory,
        minTerm: this.#home.log.recovered(id).hardState.term,
      })
    })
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
      (group, next) => group.findSkipped(this.#home.isResuming, next),
      (error) => done(error ?? unmatchedError(elsewhere, [])),
    )
  }

  #surveyMember(done: Callback): void {
    const { log, state, commitIndex } = this.#meta
    readLogEnd(state, log, commitIndex, (error, end) => {
      if (error !== null) return done(error)
      const { configuration, stampMs } = end
      const { node, incarnation } = this.#home.identity
      // It keeps its name and address. The new incarnation makes it a different peer.
      const address = configuration.named(node)?.peerAddress ?? ADDRESS_UNKNOWN
      this.#self = selfMember({ identity: this.#newIdentity }, address)
      if (this.#home.isResuming) return done(null)
      const peer = peerIdOf(node, incarnation)
      const others = configuration.members.filter(({ peerId }) => peerId !== peer)
      const role = roleOf(configuration, peer)
      if (role === 'voter' && others.length === 0) {
        const alone = codedError('ALONE', `${node} is a single-node cluster and can start without recovery`)
        return done(this.#toSkip.length > 0 ? null : alone)
      }
      this.#survey = {
        node,
        clusterId: this.#home.clusterId,
        role,
        source: this.#meta.directory.identity.node,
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

  /** Copies the groups that were recovered in other directories. They remain staged. */
  #gather(done: Callback): void {
    const { folder, seams } = this.#options
    const copy = ({ id, directory }: SurvivingGroup, next: Callback): void => {
      const stores = {
        from: `${groupFolder(directory.folder, id)}/store`,
        to: `${groupFolder(folder, id)}/store`,
      }
      steps(
        [
          (then) => (id === META_GROUP ? then(null) : makeShardFolder(seams.disk, folder, id, then)),
          (then) => copyStaged(seams.disk, { ...stores, manifests: this.#home.manifestsOf(id) }, then),
        ],
        next,
      )
    }
    eachInSeries(this.#stagedElsewhere, copy, done)
  }

  get #stagedElsewhere(): readonly SurvivingGroup[] {
    return this.#staged.filter(({ directory }) => directory !== this.#home)
  }

  /** The first change. Staged stores must stay even after an error, because the new identity may be durable. */
  #commit(done: Callback): void {
    const { folder, seams } = this.#options
    const staged = this.#staged
    this.#staged = this.#stagedElsewhere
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
    const shared = { log: this.#home.log, clock, attempt: this.#attempt }
    const begin = ({ id, state }: SurvivingGroup, next: Callback): void =>
      beginLog({ ...shared, group: id, store: state.store }, next)
    steps(
      [
        (next) => eachInSeries(this.#groups, begin, next),
        (next) =>
          setExportAside(disk, folder, self.incarnation, (error, path) => {
            if (error === null) this.#filesIn = path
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
        (next) => eachInSeries(this.#directories, (directory, then) => directory.close(then), next),
      ],
      () => done(),
    )
  }
}

export function declined(): Error {
  return codedError('DECLINED', 'nothing was changed')
}

function roleOf(configuration: Configuration, peer: number): SurveyedRole {
  if (configuration.isVoter(peer)) return 'voter'
  return configuration.removed.includes(peer) ? 'former' : 'learner'
}
