/**
 * One Raft group on this node: drives the pure core with ticks and messages and carries out what it asks for (send,
 * persist, apply, confirm reads, install), once per turn of the loop. The parts (replica-parts.ts) own their state;
 * this file owns the order between them.
 *
 * A turn (drain): the client side forwards and asks, the leader side cuts entries; then every Ready is taken: messages
 * leave before the disk write starts, so that the followers' disks work in parallel with ours (Raft thesis 10.2.1).
 * What is committed is applied behind that: the leader waits for a follower's disk, not for its state (R1).
 */

import { assert } from '../lib/assert.ts'
import type { Timer } from '../lib/clock.ts'
import type { PeerId } from '../protocol/members.ts'
import type { RaftCore } from '../raft/core.ts'
import type { Message } from '../raft/messages.ts'
import { FrameType, type Lane, type PeerInfo } from '../transport/types.ts'
import type { Applier } from './applier.ts'
import type { ApplyLag } from './apply-lag.ts'
import type { ClientSide } from './clients/client-side.ts'
import type { SnapshotIntake } from './durable/snapshot-intake.ts'
import type { ElectionLog } from './election-log.ts'
import type { EntryStages } from './entry-stages.ts'
import type { Reachability } from './guards/reachability.ts'
import type { LeaderSide } from './leader/leader-side.ts'
import type { Configuration } from './members/configuration.ts'
import type { ReadsAhead } from './reads-ahead.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { ReplicaParts } from './replica-parts.ts'
import type { LogTime } from './time/log-time.ts'

export class Replica {
  readonly core: RaftCore
  readonly configuration: Configuration
  readonly time: LogTime
  readonly clients: ClientSide
  readonly leaderSide: LeaderSide
  readonly applier: Applier
  readonly lag: ApplyLag
  readonly intake: SnapshotIntake
  readonly elections: ElectionLog
  readonly stages: EntryStages
  readonly reachability: Reachability
  readonly readsAhead: ReadsAhead
  readonly #options: ReplicaOptions
  readonly #parts: ReplicaParts
  #scheduled = false
  #stopped = false
  /** The arrays of a Ready are valid until the next one is taken. */
  #isPumping = false
  /** Of the last Ready. Whatever makes it grow asks for a turn. */
  #applyTo = 0
  #role = 'follower'
  #leader: PeerId = 0
  #term = 0
  #waitTimer: Timer | null = null
  #waitUntilMs = 0

  constructor(options: ReplicaOptions) {
    const { clock } = options
    this.#options = options
    this.#parts = new ReplicaParts(options, {
      schedule: () => this.schedule(),
      pump: () => this.#pump(clock.monotonicMs()),
      durable: (number, lastIndex) => this.#durable(number, lastIndex),
      applied: (index) => this.#applied(index),
    })
    const parts = this.#parts
    this.core = parts.core
    this.configuration = parts.configuration
    this.time = parts.time
    this.clients = parts.clients
    this.leaderSide = parts.leaderSide
    this.applier = parts.applier
    this.lag = parts.lag
    this.intake = parts.intake
    this.elections = parts.elections
    this.stages = parts.stages
    this.reachability = parts.reachability
    this.readsAhead = parts.readsAhead
  }

  /** True when this node leads and has applied the first entry of its term. */
  get leading(): boolean {
    return this.leaderSide.reign.leading
  }

  /** Asks for a drain at the end of this turn. */
  schedule(): void {
    if (this.#scheduled || this.#stopped) return
    this.#scheduled = true
    this.#options.clock.defer(() => this.#drain())
  }

  /** R6: space is short; what was deleted shall leave the disk. */
  sealEarly(): void {
    if (this.#maySeal) this.#parts.retention.sealEarly(this.applier.index)
  }

  /** Whether a durable manifest holds the applied state up to `index`. If not, it is seen to as soon as it can be. */
  isPersisted(index: number): boolean {
    if (this.#options.store.manifestIndex >= index) return true
    if (this.#maySeal) this.#parts.retention.sealUpTo(index, this.applier.index)
    return false
  }

  get #maySeal(): boolean {
    return this.applier.atBoundary && !this.intake.isInstalling
  }

  /** `ticks` ticks of the core, the slow clocks of the parts and `others`; what they ask for is done in this turn. */
  tick(ticks: number, others: () => void): void {
    this.#scheduled = true
    const nowMs = this.#options.clock.monotonicMs()
    this.reachability.tick(nowMs)
    for (let i = 0; i < ticks; i++) this.core.tick()
    this.time.tick()
    this.lag.tick(nowMs)
    this.clients.tick(nowMs, this.lag.graceMs(nowMs))
    this.leaderSide.sender.tick(nowMs)
    this.leaderSide.levels.tick(nowMs)
    this.intake.receiver.tick(nowMs, this.applier.index)
    others()
    this.#drain()
  }

  stop(): void {
    this.#stopped = true
    this.leaderSide.commitNews.stop()
    this.#waitTimer?.cancel()
    this.applier.stop()
    this.clients.stop()
  }

  onFrame(from: PeerInfo, type: FrameType, payload: Buffer): void {
    if (this.#stopped) return
    this.#parts.wire.receive(from, type, payload)
    if (type !== FrameType.raft || this.#isDue) this.schedule()
  }

  /** Frames to `peer` take another connection from now on. */
  onReconnected(peer: PeerId, lane: Lane): void {
    this.clients.reconnected(peer, lane)
    this.schedule()
  }

  /** Fast failover: the peer's control connection broke. */
  onControlLost(peer: PeerId): void {
    this.core.reportUnreachable(peer)
    if (peer === this.core.leader) {
      this.elections.connectionLost()
      this.core.forgetLeader()
    }
    this.schedule()
  }

  #drain(): void {
    this.#scheduled = false
    if (this.#stopped) return
    const nowMs = this.#options.clock.monotonicMs()
    this.stages.onTurn(nowMs)
    this.#wait(this.clients.flush(nowMs), nowMs)
    this.#wait(this.leaderSide.cut(nowMs), nowMs)
    this.#pump(nowMs)
    this.leaderSide.commitNews.tellWaiting()
    this.leaderSide.commitNews.beforeApplying(!this.leading, nowMs)
    this.#options.transport.flush()
    this.#options.log.flush()
    this.applier.advance(this.#applyTo)
    this.leaderSide.commitNews.consider()
    // A configuration that was applied may have ended this node's reign.
    this.#noteRole()
  }

  /** The core has something to do or to tell. */
  get #isDue(): boolean {
    return this.core.hasReady() || this.#hasNewRole
  }

  /** Commands wait for others: a turn comes in `ms` although nothing happens. 0 = none is wanted. */
  #wait(ms: number, nowMs: number): void {
    if (ms === 0 || (this.#waitTimer !== null && this.#waitUntilMs <= nowMs + ms)) return
    this.#waitTimer?.cancel()
    this.#waitUntilMs = nowMs + ms
    this.#waitTimer = this.#options.clock.setTimer(ms, () => {
      this.#waitTimer = null
      this.schedule()
    })
  }

  /** Takes every Ready: sends its messages, gathers its entries for the log. */
  #pump(nowMs: number): void {
    assert(!this.#isPumping, 'A Ready is taken while another one is carried out')
    this.#isPumping = true
    while (this.core.hasReady()) {
      const ready = this.core.takeReady()
      this.#noteRole()
      for (const message of ready.messages) this.#sendMessage(message)
      this.#parts.persister.take(ready)
      this.readsAhead.onEntries(ready.entries)
      const [first] = ready.entries
      if (first !== undefined) this.stages.onAppended(first.index, ready.entries.at(-1)?.index ?? 0, nowMs)
      this.stages.onCommitted(this.core.commitIndex, nowMs)
      for (const read of ready.reads) this.leaderSide.rounds.confirmed(read)
      const offer = ready.installSnapshot
      if (offer !== null) this.intake.receiver.start(offer.from, offer.meta.index, nowMs)
      this.#applyTo = ready.applyTo
    }
    this.#isPumping = false
    this.#noteRole()
  }

  get #hasNewRole(): boolean {
    const { core } = this
    return core.role !== this.#role || core.leader !== this.#leader || core.term !== this.#term
  }

  #noteRole(): void {
    if (!this.#hasNewRole) return
    const { core } = this
    const leads = core.role === 'leader'
    assert(core.term >= this.#term, () => `The term fell from ${this.#term} to ${core.term}`)
    assert(
      !leads || core.leader === this.#options.self.peerId,
      () => `This node leads, and names ${core.leader} as the leader`,
    )
    const sameReign = leads && this.#role === 'leader' && core.term === this.#term
    const leaderChanged = core.leader !== this.#leader || core.term !== this.#term
    this.elections.note(core)
    this.#role = core.role
    this.#leader = core.leader
    this.#term = core.term
    if (!sameReign) this.leaderSide.restart(leads ? core.lastIndex : 0, this.applier.index)
    if (leaderChanged) this.clients.setLeader(core.leader)
    this.#options.onChange()
    this.schedule()
  }

  #durable(number: number, lastIndex: number): void {
    if (this.#stopped) return
    this.stages.onSynced(lastIndex, this.#options.clock.monotonicMs())
    this.core.persisted(number)
    if (this.#isDue) this.schedule()
  }

  #applied(index: number): void {
    const nowMs = this.#options.clock.monotonicMs()
    this.stages.onApplied(index, nowMs)
    this.leaderSide.proposer.applied(index, nowMs)
    this.core.appliedTo(index)
    this.#parts.retention.afterEntry(index)
    this.leaderSide.reign.applied(index)
    this.clients.applied(index)
    // Commands and reads may have waited for this.
    if (this.leading || !this.clients.isIdle || this.#isDue) this.schedule()
  }

  #sendMessage(message: Message): void {
    if (!this.#parts.wire.message(message)) this.core.reportUnreachable(message.to)
  }
}
