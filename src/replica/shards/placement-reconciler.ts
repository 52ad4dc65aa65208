/**
 * Placement reconciler (M5): makes a shard's members and its leader match the placement in the shard's own catalog.
 * It adds replicas as learners, which Membership promotes. A voter goes together with a promotion, or when all placed
 * replicas vote.
 */
import type { Placement, ShardPlacement } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Membership } from '../members/membership.ts'
import type { Replica } from '../replica.ts'
import type { MetaReplica, ReplicaOptions } from '../replica-options.ts'
import { type PlacementSource, placementIn } from './shard-placement.ts'

const INTERVAL_MS = 100
/** How long the preferred replica must have been healthy before it gets the leadership back. */
const HEALTHY_MS = 10_000
/** The pause between the preferred replica's first campaigns, which are lost while the other replicas are starting. */
const CAMPAIGN_TICKS = 3

export interface PlacementReconcilerOptions
  extends PlacementSource,
    Pick<ReplicaOptions, 'group' | 'self' | 'clock' | 'transport' | 'timing'> {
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

  constructor(options: PlacementReconcilerOptions) {
    this.#options = options
    this.#placement = placementIn(options)
    this.#headStartMs = options.clock.monotonicMs() + options.timing.electionMs
  }

  get preferredLeader(): PeerId {
    return this.#wanted.preferredLeader
  }

  /**
   * The voter, if any, whose place a learner takes; null if it must not be promoted now. If the quorum would depend on
   * it, its node must first have copied every shard, because that may take hours and then fail for good.
   */
  replacedBy(learner: PeerId): PeerId[] | null {
    if (!this.#isPlaced(learner)) return null
    const { core, configuration } = this.#options.replica
    const { voters } = configuration.confState
    const replaced = this.#surplusAmong(voters).slice(0, 1)
    const others = voters.filter((peer) => !replaced.includes(peer))
    const isSpare = others.filter((peer) => this.#isHeard(peer)).length > (others.length + 1) / 2
    return isSpare || core.spaceOf(learner) === 0 ? replaced : null
  }

  /** Records whether this replica is being copied. Returns true if it has no vote, and its node copies any shard. */
  noteCopy(isBehind: boolean): boolean {
    const { replica, meta, group, self } = this.#options
    const { configuration } = replica
    const isVoter = configuration.isVoter(self.peerId)
    if (isVoter || (configuration.contains(self.peerId) && !isBehind)) meta.copying.delete(group)
    else meta.copying.add(group)
    return !isVoter && meta.copying.size > 0
  }

  tick(nowMs: number): void {
    const { replica, self } = this.#options
    if (nowMs < this.#headStartMs && this.preferredLeader === self.peerId)
      replica.core.campaignSoon(CAMPAIGN_TICKS)
    if (!replica.leading) this.#healthy = null
    if (!replica.leading || nowMs < this.#nextMs) return
    this.#nextMs = nowMs + INTERVAL_MS
    this.#changeMembers()
    this.#returnLeadership(nowMs)
  }

  get #wanted(): ShardPlacement {
    return must(this.#placement().shards[this.#options.group - 1], 'placement of a shard')
  }

  #isPlaced(peer: PeerId): boolean {
    return this.#wanted.replicas.some(({ node }) => node === peer)
  }

  /** Silent replicas come first, because removing a running one before them could cost the quorum. */
  #surplusAmong(peers: readonly PeerId[]): PeerId[] {
    const surplus = peers.filter((peer) => !this.#isPlaced(peer))
    return surplus.sort((a, b) => Number(this.#isHeard(a)) - Number(this.#isHeard(b)))
  }

  #changeMembers(): void {
    const { replica, membership, meta } = this.#options
    const { configuration } = replica
    const { voters, learners } = configuration.confState
    const wanted = this.#wanted.replicas.map(({ node }) => node)
    const [missing] = wanted.flatMap((node) =>
      configuration.contains(node) ? [] : (meta.configuration.member(node) ?? []),
    )
    const removable = wanted.every((node) => voters.includes(node)) ? [...learners, ...voters] : learners
    const [peer] = this.#surplusAmong(removable)
    if (missing !== undefined) membership.propose([{ kind: 'addLearner', peer: missing.peerId }], [missing])
    else if (peer !== undefined) membership.propose([{ kind: 'remove', peer }], [])
  }

  #returnLeadership(nowMs: number): void {
    const { core } = this.#options.replica
    const peer = this.preferredLeader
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
