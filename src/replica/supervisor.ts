/**
 * Supervisor: runs a replica at each tick, together with membership changes and the guards that watch its disk,
 * its data and its peers. It decides whether this node may lead, and hands leadership over when it may not.
 */
import type { AdminRequest, ExecuteDone } from '../api/execute.ts'
import type { OwnCommand } from '../api/group.ts'
import type { Clock } from '../lib/clock.ts'
import type { PeerId } from '../protocol/members.ts'
import { DamageGuard } from './guards/damage-guard.ts'
import { AdaptiveElectionTimeout } from './guards/election-timeout.ts'
import { SpaceGuard } from './guards/space-guard.ts'
import type { SpaceMonitor } from './guards/space-monitor.ts'
import { DiskStallGuard } from './guards/stall-guard.ts'
import { AddressBook, type AddressBookOptions } from './members/address-book.ts'
import { Membership } from './members/membership.ts'
import { Replica } from './replica.ts'
import type { MetaReplica, ReplicaOptions } from './replica-options.ts'
import { CopyThrottle } from './shards/copy-throttle.ts'
import { PlacementReconciler } from './shards/placement-reconciler.ts'
import { Placer } from './shards/placer.ts'

type Unfitness = 'stalled' | 'leaving' | 'damaged' | 'behind'

/** A shard's replica whose applier is further behind than this would pause writes if it were given the leadership. */
const SUCCESSOR_LAG_MS = 1_000

export interface SupervisorOptions
  extends Omit<ReplicaOptions, 'onChange'>,
    Pick<AddressBookOptions, 'reportMove'> {
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

export class Supervisor {
  readonly replica: Replica
  readonly membership: Membership
  /** What the node's shards are given, if this is the meta group. */
  readonly asMeta: MetaReplica
  readonly #options: SupervisorOptions
  /** M5: null in a shard, because only the meta group tracks addresses. */
  readonly #addressBook: AddressBook | null
  readonly #clock: Clock
  readonly #stallGuard = new DiskStallGuard()
  readonly #electionTimeout: AdaptiveElectionTimeout
  readonly #damageGuard = new DamageGuard()
  /** A replica that waits for the meta replica avoids leading in the same way as a damaged one (M10). */
  #behindGuard: DamageGuard | null = null
  /** In a shard: this replica is behind, or it has no vote and its node still copies a shard. */
  #isLagging = false
  readonly #spaceGuard: SpaceGuard
  /** Null in the meta group. */
  readonly #reconciler: PlacementReconciler | null
  /** Why this node does not campaign; empty = it may. */
  readonly #unfit = new Set<Unfitness>()

  constructor(options: SupervisorOptions) {
    const { clock, transport, timing, engine, meta, loop } = options
    this.#options = options
    this.#clock = clock
    this.replica = new Replica({
      ...options,
      // R9: the archive may hold the log back only while there is disk space.
      archivedIndex: () => (this.space.state === 'ok' ? options.archivedIndex() : Number.POSITIVE_INFINITY),
      onChange: () => this.#changed(),
    })
    const { core, configuration } = this.replica
    const hasLeader = (): boolean => core.leader !== 0
    this.#addressBook = meta === null ? new AddressBook({ ...options, configuration, hasLeader }) : null
    this.#electionTimeout = new AdaptiveElectionTimeout({ core, configuration, transport, timing })
    this.membership = this.#makeMembership()
    this.#spaceGuard = this.#makeSpaceGuard()
    const { replica, membership, space } = this
    this.#reconciler =
      meta === null ? null : new PlacementReconciler({ ...options, meta, replica, membership })
    const isDiskStalled = (): boolean => this.#unfit.has('stalled')
    this.asMeta = {
      loop,
      isDiskStalled,
      space,
      configuration,
      sharding: engine.sharding,
      waiting: new Set(),
      copying: new Set(),
      copyThrottle: new CopyThrottle(clock, () => engine.sharding.placement.settings.moveRate),
    }
  }

  #makeMembership(): Membership {
    const { replica } = this
    const { hasShards, isShard } = this.#options.engine.sharding
    return new Membership({
      ...this.#options,
      promotionInShard: isShard ? (learner) => this.#reconciler?.promotionOf(learner) ?? [] : null,
      placer: hasShards ? new Placer({ ...this.#options, configuration: replica.configuration }) : null,
      core: replica.core,
      configuration: replica.configuration,
      leads: () => replica.leading,
      level: () => replica.leaderSide.leaderState.level,
      copied: (peer) => replica.leaderSide.sender.copied(peer),
      peersChanged: () => this.#peersChanged(),
      schedule: () => replica.schedule(),
    })
  }

  #makeSpaceGuard(): SpaceGuard {
    const { self, damage, onLowSpace } = this.#options
    return new SpaceGuard({
      ...this.#options,
      endBackups: onLowSpace,
      replica: this.replica,
      self: self.peerId,
      isNoSuccessor: () => this.leaving || damage.count > 0 || this.#isLagging,
    })
  }

  start(): void {
    const { core, configuration } = this.replica
    this.#peersChanged()
    // A cluster of one has nobody to wait for.
    if (configuration.confState.voters.length === 1) core.campaignSoon(1)
    this.#options.loop.add(this.replica, (ticks, nowMs) => this.#tick(ticks, nowMs))
  }

  /** A command was queued: the replica must run in this iteration, and tick at the full rate. */
  wake(): void {
    this.replica.schedule()
    this.#options.loop.wake()
  }

  get leaving(): boolean {
    return this.#unfit.has('leaving')
  }

  get space(): SpaceMonitor {
    return this.#spaceGuard.watch
  }

  /** The name of the node that should lead this shard; '' in the meta group. */
  get preferredLeader(): string {
    return this.#options.meta?.configuration.member(this.#reconciler?.preferredLeader ?? 0)?.name ?? ''
  }

  /** Carries out an administrative request on the leader. */
  perform(request: AdminRequest, done: (error: string | null) => void): void {
    if (request.kind !== 'rebalance') this.membership.request(request, done)
    else this.membership.request({ kind: 'transferLeader', to: this.preferredLeader }, done)
  }

  stop(): void {
    this.#options.loop.remove(this.replica)
    this.#options.meta?.copying.delete(this.#options.group)
    this.replica.stop()
  }

  /** A peer has connected. It may be a member that is being searched for. */
  peerSeen(): void {
    if (this.#addressBook?.refresh(this.#clock.monotonicMs())) this.#peersChanged()
  }

  /** R17: gives up leadership for good. Calls `done` when it is transferred, or after `waitMs`. */
  leave(waitMs: number, done: () => void): void {
    const { core } = this.replica
    this.#setUnfit('leaving', true)
    this.#spaceGuard.reportToLeader()
    const deadlineMs = this.#clock.monotonicMs() + waitMs
    let asked: PeerId | null = null
    const step = (): void => {
      if (core.role !== 'leader' || this.#clock.monotonicMs() >= deadlineMs) return done()
      const target = this.membership.bestSuccessor()
      if (target === null && this.replica.configuration.confState.voters.length === 1) return done()
      if (target !== null && target !== asked) {
        asked = target
        core.transferLeadership(target)
        this.replica.schedule()
      }
      this.#clock.setTimer(2, step)
    }
    step()
  }

  #tick(ticks: number, nowMs: number): void {
    const { meta } = this.#options
    if (meta === null) this.#guardStall()
    else if (meta.isDiskStalled() !== this.#unfit.has('stalled')) this.#setStalled(meta.isDiskStalled())
    this.replica.tick(ticks, nowMs)
    this.#electionTimeout.tick(nowMs)
    this.membership.tick(nowMs)
    this.#reconciler?.tick(nowMs)
    if (this.#addressBook?.tick(nowMs)) this.#peersChanged()
    this.#options.onTick(nowMs)
    this.#spaceGuard.tick(nowMs)
    this.#watchDamage(nowMs)
    this.#watchCatalog(nowMs)
  }

  #guardStall(): void {
    const { log, timing } = this.#options
    const status = log.status()
    const nowMs = this.#clock.monotonicMs()
    const ranMs = this.replica.clients.ranMs(nowMs)
    const stall = this.#stallGuard.check(status, timing.electionMs, nowMs, ranMs)
    if (stall === 'dead') return this.#options.onDead()
    const stalled = stall === 'stalled'
    if (stalled === this.#unfit.has('stalled')) return
    const { core } = this.replica
    this.#options.logger.warn(
      stalled ? 'The log disk is not responding; withholding heartbeats' : 'The log disk is responding again',
      {
        event: stalled ? 'log_disk_stalled' : 'log_disk_recovered',
        role: core.role,
        syncAgeMs: Math.round(status.syncAgeMs),
      },
    )
    this.#setStalled(stalled)
  }

  #setStalled(stalled: boolean): void {
    this.replica.core.setHeartbeatsWithheld(stalled)
    this.#setUnfit('stalled', stalled)
    if (stalled) this.#transferLeadership()
  }

  #setUnfit(reason: Unfitness, unfit: boolean): void {
    if (unfit) this.#unfit.add(reason)
    else this.#unfit.delete(reason)
    this.replica.core.setPromotable(this.#unfit.size === 0)
  }

  #transferLeadership(): void {
    const { core } = this.replica
    const successor = core.role === 'leader' ? this.membership.bestSuccessor() : null
    if (successor !== null) core.transferLeadership(successor)
  }

  #watchDamage(nowMs: number): void {
    if (this.#options.damage.count === 0) return
    const { core, configuration, applier } = this.replica
    const hasLeader = core.leader !== 0
    const isAlone = configuration.confState.voters.length === 1
    const unfit = !this.#damageGuard.mayCampaign({ hasLeader, isAlone, isStuck: applier.isStuck }, nowMs)
    if (unfit !== this.#unfit.has('damaged')) this.#setUnfit('damaged', unfit)
    this.#spaceGuard.reportToLeader()
    if (core.role === 'leader' && this.#damageGuard.shouldTransfer(nowMs)) this.#transferLeadership()
  }

  #watchCatalog(nowMs: number): void {
    const { core, order, lag } = this.replica
    if (order === null) return
    const { isStalled } = order
    const isBehind = isStalled || lag.ms(nowMs) > SUCCESSOR_LAG_MS
    this.#isLagging = this.#reconciler?.noteCopy(isBehind) === true || isBehind
    this.#spaceGuard.reportToLeader()
    if (isStalled !== (this.#behindGuard !== null)) {
      this.#behindGuard = isStalled ? new DamageGuard() : null
      const { logger } = this.#options
      if (isStalled)
        logger.warn("The shard is waiting for a catalog change that this node's meta replica lacks", {
          event: 'shard_waiting',
        })
      else logger.info('The shard is no longer waiting for the meta replica', { event: 'shard_resumed' })
    }
    const guard = this.#behindGuard
    // As a last resort it campaigns, because its log may be the only one that can win. It then passes the log on.
    const unfit =
      guard?.mayCampaign({ hasLeader: core.leader !== 0, isAlone: false, isStuck: false }, nowMs) === false
    if (unfit !== this.#unfit.has('behind')) this.#setUnfit('behind', unfit)
    if (guard === null || core.role !== 'leader' || this.membership.bestSuccessor() === null) return
    if (guard.shouldTransfer(nowMs)) this.#transferLeadership()
  }

  #changed(): void {
    this.#options.loop.wake()
    this.#peersChanged()
  }

  #peersChanged(): void {
    if (this.#addressBook === null) return
    const peers = this.#addressBook.peers(this.#clock.monotonicMs())
    const joining = this.membership.joining()
    if (joining !== null && !peers.some((peer) => peer.address === joining.address)) peers.push(joining)
    this.#options.onPeers(peers, this.replica.configuration.members)
  }
}
