/**
 * Placement reconciler (M5, M24): makes a shard's members and leader match the placement in the shard's own catalog.
 * A move adds a learner, which Membership promotes when it has caught up. The same joint change demotes the old replica
 * to a learner, so that it can still answer its clients' requests in progress. It is removed a little later.
 */
import { isSwapped, type Placement, replicaId, type ShardPlacement } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ConfChangeStep } from '../../raft/types.ts'
import type { Membership } from '../members/membership.ts'
import type { Replica } from '../replica.ts'
import type { MetaReplica, ReplicaOptions } from '../replica-options.ts'
import { type PlacementSource, placementIn } from './shard-placement.ts'

const INTERVAL_MS = 100
/** How long the preferred replica must have been healthy before it gets the leadership back. */
const HEALTHY_MS = 10_000
/** How long a demoted replica stays a member, while its node sends new requests elsewhere. */
export const DEPARTURE_MS = 5_000
/** A move waits at most this long for a flush, because the leader's disk may be full. */
const FLUSH_MS = 5_000
/** The pause between the preferred replica's first campaigns, which are lost while the other replicas are starting. */
const CAMPAIGN_TICKS = 3

export interface PlacementReconcilerOptions
  extends PlacementSource,
    Pick<ReplicaOptions, 'group' | 'self' | 'clock' | 'transport' | 'timing' | 'awaitsFiles'> {
  readonly meta: MetaReplica
  readonly replica: Replica
  readonly membership: Membership
}

export class PlacementReconciler {
  readonly #options: PlacementReconcilerOptions
  readonly #placement: () => Placement
  /** Until then no other replica that started at the same time campaigns. */
  readonly #headStartMs: number
  #nextMs = 0
  /** The preferred replica and since when it has been healthy; null while it is not, or this node does not lead. */
  #healthy: { readonly peer: PeerId; readonly sinceMs: number } | null = null
  #hasTransferred = false
  /** The demoted replica, and since when this node has known it as such. */
  #departing = { peer: 0, sinceMs: 0 }
  /** The last new replica, and the flush that was begun for it. */
  #flush = { peer: 0, index: 0, sinceMs: 0 }

  constructor(options: PlacementReconcilerOptions) {
    this.#options = options
    this.#placement = placementIn(options)
    this.#headStartMs = options.clock.monotonicMs() + options.timing.electionMs
  }

  /** The node, not its replica. */
  get preferredLeader(): PeerId {
    return this.#wanted.preferredLeader
  }

  /**
   * The change that promotes a learner; empty if it must not be promoted now. If the quorum would depend on it, its
   * node must first have copied all its shards, because that may take hours and then fail for good.
   */
  promotionOf(learner: PeerId): ConfChangeStep[] {
    const { move } = this.#wanted
    if (move?.to == null || move.kind === 'cancelled' || replicaId(move.to) !== learner) return []
    const { core, configuration } = this.#options.replica
    const replaced = move.from === null ? [] : [replicaId(move.from)]
    const others = configuration.confState.voters.filter((peer) => !replaced.includes(peer))
    const isSpare = others.filter((peer) => this.#isHeard(peer)).length > (others.length + 1) / 2
    if (core.spaceOf(learner) !== 0 && (move.kind === 'balance' || !isSpare)) return []
    return [
      { kind: 'addVoter', peer: learner },
      ...replaced.map((peer) => ({ kind: 'addLearner', peer }) as const),
    ]
  }

  /** Records whether this replica is being copied. Returns true if it has no vote, and its node copies any shard. */
  noteCopy(isBehind: boolean): boolean {
    const { replica, meta, group, self, awaitsFiles } = this.#options
    const { configuration } = replica
    const isVoter = configuration.isVoter(self.peerId)
    if (isVoter || (configuration.contains(self.peerId) && !isBehind && !awaitsFiles?.()))
      meta.copying.delete(group)
    else meta.copying.add(group)
    return !isVoter && meta.copying.size > 0
  }

  tick(nowMs: number): void {
    const { replica, self } = this.#options
    if (nowMs < this.#headStartMs && this.#preferredReplica === self.peerId)
      replica.core.campaignSoon(CAMPAIGN_TICKS)
    if (!replica.leading) this.#healthy = null
    if (!replica.leading || nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    this.#changeMembers(nowMs)
    this.#returnLeadership(nowMs)
  }

  get #wanted(): ShardPlacement {
    return must(this.#placement().shards[this.#options.group - 1], 'placement of a shard')
  }

  /** 0 while it is being copied. */
  get #preferredReplica(): PeerId {
    const { replicas, preferredLeader } = this.#wanted
    const preferred = replicas.find(({ node }) => node === preferredLeader)
    return preferred === undefined ? 0 : replicaId(preferred)
  }

  #changeMembers(nowMs: number): void {
    const { replica, membership, meta } = this.#options
    const { voters, learners } = replica.configuration.confState
    const { move } = this.#wanted
    const isPending = move !== null && move.kind !== 'cancelled' && !isSwapped(move, voters)
    const from = move?.from == null ? 0 : replicaId(move.from)
    const to = isPending && move.to !== null ? replicaId(move.to) : 0
    const surplus = learners.find((peer) => peer !== to)
    if (surplus !== undefined) {
      if (surplus !== from || this.#hasDeparted(from, nowMs))
        membership.propose([{ kind: 'remove', peer: surplus }], [])
    } else if (move !== null && voters.includes(from) && (move.to === null || isSwapped(move, voters))) {
      // Either nothing replaces it, or the move got its source only after the promotion.
      membership.propose([{ kind: 'addLearner', peer: from }], [])
    } else if (isPending && !learners.includes(to)) {
      const node = meta.configuration.member(move.to?.node ?? 0)
      if (node !== undefined && this.#prepareSnapshot(to, nowMs))
        membership.propose([{ kind: 'addLearner', peer: to }], [{ ...node, peerId: to }])
    }
  }

  /**
   * Flushes, and discards the first entry, so that the new replica gets a recent snapshot. Replaying the log instead
   * would ignore the move rate, and stall that node's other groups. Returns false while the flush is awaited.
   */
  #prepareSnapshot(peer: PeerId, nowMs: number): boolean {
    const { replica } = this.#options
    if (this.#flush.peer !== peer) this.#flush = { peer, index: replica.applier.index, sinceMs: nowMs }
    if (!replica.isPersisted(this.#flush.index) && nowMs - this.#flush.sinceMs < FLUSH_MS) return false
    replica.discardLog(1)
    return true
  }

  #hasDeparted(peer: PeerId, nowMs: number): boolean {
    const { transport, timing, awaitsFiles } = this.#options
    if (this.#departing.peer !== peer) this.#departing = { peer, sinceMs: nowMs }
    // It may have the only copy of a file that was committed just before the change.
    if (awaitsFiles?.()) return false
    return (
      nowMs - this.#departing.sinceMs >= (timing.departureMs ?? DEPARTURE_MS) ||
      nowMs - transport.lastHeardMs(peer) > timing.silenceMs
    )
  }

  #returnLeadership(nowMs: number): void {
    const { core } = this.#options.replica
    const peer = this.#preferredReplica
    if (!this.#isHealthy(peer)) {
      this.#healthy = null
      return
    }
    if (this.#healthy?.peer !== peer) this.#healthy = { peer, sinceMs: nowMs }
    // In a new cluster the preferred replica has not failed, but only started late.
    const isFirst = core.term === 1 && this.#placement().version === 0 && !this.#hasTransferred
    if (!isFirst && nowMs - this.#healthy.sinceMs < HEALTHY_MS) return
    // Writes pause during a transfer, so one that fails is repeated only after the whole wait.
    this.#healthy = null
    this.#hasTransferred = true
    core.transferLeadership(peer)
  }

  /** False for this node itself. */
  #isHealthy(peer: PeerId): boolean {
    const { replica, membership, self } = this.#options
    if (peer === self.peerId || !replica.configuration.isVoter(peer) || !this.#isHeard(peer)) return false
    const progress = replica.core.status().progress.find((other) => other.peer === peer)
    return (
      progress?.state === 'replicate' &&
      progress.space === 0 &&
      progress.match >= membership.earlierCommitIndex
    )
  }

  #isHeard(peer: PeerId): boolean {
    const { self, clock, transport, timing } = this.#options
    return peer === self.peerId || clock.monotonicMs() - transport.lastHeardMs(peer) <= timing.electionMs
  }
}
