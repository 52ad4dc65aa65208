/**
 * Single-shard recovery (`kvorum recover --shard`, M23): makes a stopped node's replica the only voter of a shard that
 * can never have a quorum again. The cluster goes on, and learns of it from the relay when the node starts.
 *
 * Both replays use staged stores, and the meta group's is discarded. The result takes effect as a Raft snapshot does,
 * with one install record in the log (R10), so an interrupted recovery has happened entirely or not at all.
 */
import { OUTBOX } from '../../engine/shards/numbered-log.ts'
import { allReplicas, type PlacedReplica, type Placement, replicaId } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import { codedError } from '../../lib/coded-error.ts'
import { type Member, type PeerId, peerIdOf } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { NO_PEER } from '../../raft/types.ts'
import { majority } from '../../replica/members/configuration.ts'
import { placementIn } from '../../replica/shards/shard-placement.ts'
import { groupFolder, newIdentity } from '../../storage/data-directory.ts'
import type { Callback } from '../../storage/disk.ts'
import { decodeManifest } from '../../storage/lsm/manifest.ts'
import { adoptStaged, readStaged } from '../../storage/lsm/staged-store.ts'
import { StoreResources } from '../../storage/lsm/store-resources.ts'
import type { Row } from '../../storage/lsm/types.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import { AbortableSteps } from './abortable-steps.ts'
import { watchLogSpace } from './member-directory.ts'
import { eachBatch } from './offline-batches.ts'
import type { CollectionShapeOptions, RestoreSeams } from './offline-state.ts'
import { ShardRecovery } from './shard-recovery.ts'
import type { SurveyedShard } from './survey.ts'
import { SurvivingDirectory } from './surviving-directory.ts'
import { SurvivingGroup } from './surviving-group.ts'
import { declined } from './unsafe-recovery.ts'

/** More generations than the meta group can begin while the shard has no quorum. */
const GENERATION_GAP = 1_000

export interface SingleShardOptions extends CollectionShapeOptions {
  readonly folder: string
  readonly shard: number
  readonly seams: RestoreSeams
  /** Called before anything is changed. `others` are the members whose replicas will be discarded. */
  readonly confirm: (
    survey: SurveyedShard,
    others: readonly string[],
    answer: (isConfirmed: boolean) => void,
  ) => void
}

/** Errors: HAS_QUORUM, and those of unsafeRecover(). */
export function recoverSingleShard(options: SingleShardOptions, done: Callback<SurveyedShard>): void {
  new SingleShardRecovery(options).run(done)
}

class SingleShardRecovery {
  readonly #options: SingleShardOptions
  readonly #attempt = new AbortableSteps()
  readonly #directory: SurvivingDirectory
  /** The meta group and the shard. */
  #groups: readonly SurvivingGroup[] = []
  #survey: SurveyedShard | null = null
  #isCommitted = false

  constructor(options: SingleShardOptions) {
    this.#options = options
    this.#directory = new SurvivingDirectory(options.folder, options.seams, this.#attempt)
  }

  run(done: Callback<SurveyedShard>): void {
    this.#attempt.run(
      [
        (next) => this.#directory.open(false, next),
        (next) => this.#openGroups(next),
        // The meta group lives on, and may still replace later entries.
        (next) =>
          this.#meta.replay(Math.min(this.#meta.commitIndex, this.#meta.log.lastIndex()), undefined, next),
        (next) => next(this.#checkReplica()),
        (next) =>
          new ShardRecovery(this.#shard, this.#meta.state).run(
            (error, survey) => {
              if (error !== null) return next(error)
              this.#survey = survey
              next(this.#checkQuorum(survey) ?? this.#checkBackfills())
            },
            (then) => this.#skipDeliveredItems(then),
          ),
        (next) => this.#becomeOnlyVoter(next),
        (next) => this.#shard.close(next),
        (next) => this.#confirm(next),
        (next) => this.#commit(next),
      ],
      (error) => this.#close(() => done(error, this.#survey as SurveyedShard)),
    )
  }

  get #meta(): SurvivingGroup {
    return must(this.#groups[0], 'meta group')
  }

  get #shard(): SurvivingGroup {
    return must(this.#groups[1], 'shard')
  }

  get #replica(): PlacedReplica {
    const { identity, log } = this.#directory
    const { generation } = must(log.replicas().get(this.#options.shard), 'replica')
    return { node: peerIdOf(identity.node, identity.incarnation), generation }
  }

  get #placement(): Placement {
    const { clusterId, parts } = this.#directory
    return placementIn({
      engine: this.#meta.state.engine,
      clusterId,
      initialMembers: parts.bootstrap?.members ?? [],
    })()
  }

  /** The member that has the replica; undefined if either has been removed. */
  #nodeOf(peer: PeerId): Member | undefined {
    const replica = allReplicas(must(this.#placement.shards[this.#options.shard - 1], 'shard')).find(
      (one) => replicaId(one) === peer,
    )
    return this.#meta.state.configuration.member(replica?.node ?? NO_PEER)
  }

  /** The other members that had a vote in the shard when it last reported. */
  get #otherVoters(): string[] {
    const { voters } = this.#meta.state.engine.sharding.reportOf(this.#options.shard).configuration
    return voters
      .filter((peer) => peer !== replicaId(this.#replica))
      .flatMap((peer) => this.#nodeOf(peer)?.name ?? [])
  }

  #openGroups(done: Callback): void {
    const { shard, seams } = this.#options
    const directory = this.#directory
    const { node } = directory.identity
    if (!directory.has(shard))
      return done(codedError('SHARD_UNFIT', `${node} has no replica of shard ${shard}`))
    const options = {
      ...this.#options,
      directory,
      identity: newIdentity(node, seams.random, seams.clock.wallMs()),
      resources: new StoreResources(seams.clock, {}),
      attempt: this.#attempt,
      isStaged: true,
      onApplied: () => {},
    }
    this.#groups = [META_GROUP, shard].map((id) => new SurvivingGroup(id, options))
    eachInSeries(this.#groups, (group, next) => group.open(next), done)
  }

  #checkReplica(): Error | null {
    if (this.#nodeOf(replicaId(this.#replica)) !== undefined) return null
    return codedError(
      'SHARD_UNFIT',
      `this node or its replica of shard ${this.#options.shard} has been removed`,
    )
  }

  /** The removal of a majority is the proof that no second history of the shard can arise within the cluster. */
  #checkQuorum({ shard, source, lastIndex, cutIndex }: SurveyedShard): Error | null {
    const { configuration } = this.#shard.state
    const reported = this.#meta.state.engine.sharding.reportOf(shard).configuration
    const isMember = (peer: PeerId): boolean => this.#nodeOf(peer) !== undefined
    const isOutdated = reported.index > lastIndex
    if (!isOutdated && configuration.hasMajority((peer) => peer === replicaId(this.#replica)))
      return codedError('ALONE', `${source} is already the only voter of shard ${shard}`)
    const hasQuorum = isOutdated ? majority(reported.voters, isMember) : configuration.hasMajority(isMember)
    if (!hasQuorum && cutIndex === 0) return null
    const others = this.#otherVoters.join(', ')
    return codedError(
      'HAS_QUORUM',
      `as far as ${source} knows, shard ${shard} can still have a quorum (other voters: ${others})`,
    )
  }

  /** The meta group would end such a backfill without waiting for this replica to repeat it. */
  #checkBackfills(): Error | null {
    const { shard } = this.#options
    const { tasks } = this.#meta.state.engine.offlineSharding
    const isAnswered = [...this.#shard.state.engine.sharding.tasks.all].some((task) => {
      const known = tasks.find(task)
      return known?.kind === 'backfill' && known.problem === '' && !known.waiting.includes(shard)
    })
    const what = 'has not finished an index or constraint change that a lost replica has reported as done'
    return isAnswered ? codedError('SHARD_UNFIT', `this node's replica of shard ${shard} ${what}`) : null
  }

  /**
   * M13: the meta group would ignore new items with the numbers of those that lost replicas have delivered. This must
   * precede the missing records, because applying one can answer a task.
   */
  #skipDeliveredItems(done: Callback): void {
    const { store, engine } = this.#shard.state
    const { trimmed, trimmedBytes, last, bytes } = engine.sharding.outbox
    const { delivered } = this.#meta.state.engine.sharding.reportOf(this.#options.shard)
    if (delivered <= last) return done(null)
    engine.offlineSharding.update({
      outbox: { trimmed: delivered, trimmedBytes: trimmedBytes + bytes, last: delivered, bytes: 0 },
    })
    engine.offlineSharding.commit()
    const remove = (rows: readonly Row[], next: Callback): void => {
      for (const { key } of rows) store.put(key, null)
      this.#shard.endEntry(next)
    }
    eachBatch(store, OUTBOX.range(trimmed, delivered), remove, done)
  }

  #becomeOnlyVoter(done: Callback): void {
    const [placement, replica, at] = [this.#placement, this.#replica, this.#options.shard - 1]
    const generation = must(placement.shards[at], 'shard').generation + GENERATION_GAP
    const alone = { replicas: [replica], move: null, generation, preferredLeader: replica.node }
    const sharding = this.#shard.state.engine.offlineSharding
    sharding.update({ placement: { ...placement, shards: placement.shards.with(at, alone) } })
    sharding.commit()
    const peerId = replicaId(replica)
    this.#shard.startAlone({ ...must(this.#nodeOf(peerId), 'member'), peerId }, done)
  }

  #confirm(done: Callback): void {
    this.#options.confirm(must(this.#survey, 'survey'), this.#otherVoters, (isConfirmed) =>
      done(isConfirmed ? null : declined()),
    )
  }

  #commit(done: Callback): void {
    const { folder, shard, seams } = this.#options
    const { log } = this.#directory
    const store = `${groupFolder(folder, shard)}/store`
    readStaged(seams.disk, store, (error, manifest) => {
      if (error !== null) return done(error)
      const { index, term } = decodeManifest(manifest)
      const stopWatching = watchLogSpace({ log, clock: seams.clock, attempt: this.#attempt })
      this.#isCommitted = true
      this.#shard.log.install(
        { index, term, manifest },
        { term, votedFor: NO_PEER, commitIndex: index },
        () => {
          stopWatching()
          adoptStaged(seams.disk, store, done)
        },
      )
      log.flush()
    })
  }

  #close(done: () => void): void {
    const discarded = this.#isCommitted ? [this.#meta] : this.#groups
    steps(
      [
        (next) => eachInSeries(this.#groups, (group, then) => group.close(then), next),
        (next) => eachInSeries(discarded, (group, then) => group.discard(() => then(null)), next),
        (next) => this.#directory.close(next),
      ],
      done,
    )
  }
}
