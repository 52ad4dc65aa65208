/**
 * A formed node at work: one replica with everything that runs beside it (membership, expiry, disk space, stall guard)
 * under one 10 ms tick, and the entrance for commands.
 */

import type { AdminRequest, ExecuteDone, ExecuteOptions } from '../api/execute.ts'
import { levelOf } from '../engine/commands/command-level.ts'
import { isTooNew } from '../engine/too-new.ts'
import { assert } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import type { Logger } from '../lib/logger.ts'
import type { Command } from '../protocol/commands.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import { TableFiles, type TableFilesOptions } from '../query/parquet/table-files.ts'
import { Remover } from '../services/jobs/collection-gc.ts'
import { dueFields, dueKeys, dueLeases, dueOwners, whileOwned } from '../services/jobs/due-rows.ts'
import { TableDuty } from '../services/jobs/table-duty.ts'
import { Expirer } from '../services/jobs/ttl-expiry.ts'
import type { DamageRegister } from '../storage/damage.ts'
import type { Disk } from '../storage/disk.ts'
import type { DialledPeer } from '../transport/types.ts'
import { encodeWrite, rulesOf, tellingChanges } from './authorization-stamps.ts'
import {
  beginRead,
  type OrderedSession,
  type OwnCommand,
  ownWrite,
  type PendingRead,
  type PendingWrite,
  refuseRead,
  waitsForWrite,
} from './clients/pending.ts'
import { DamageGuard } from './guards/damage-guard.ts'
import { Patience } from './guards/election-timeout.ts'
import { isNoRepeat, refusalForSpace } from './guards/refused-growth.ts'
import type { SpaceWatch } from './guards/space.ts'
import { SpaceDuty, type SpaceDutyOptions } from './guards/space-guard.ts'
import { StallGuard } from './guards/stall-guard.ts'
import { Whereabouts, type WhereaboutsOptions } from './members/address-book.ts'
import { Membership } from './members/membership.ts'
import { Replica } from './replica.ts'
import type { ReplicaOptions } from './replica-options.ts'
import { Ticker } from './ticker.ts'

/** A memtable that is not in tables by then: the disk takes nothing. */
const PERSIST_MS = 60_000

type Unfitness = 'stalled' | 'leaving' | 'damaged'

export interface ReplicaHostOptions
  extends Omit<ReplicaOptions, 'onChange'>,
    Pick<WhereaboutsOptions, 'listed' | 'movedRemedy' | 'tellLeader'>,
    Pick<SpaceDutyOptions, 'endBackups'>,
    Pick<TableFilesOptions, 'fileJobs' | 'storageRoot' | 'fileLimits'> {
  readonly clusterId: string
  readonly disk: Disk
  readonly damage: DamageRegister
  readonly folder: string
  readonly lowSpaceBytes: number
  /** The peers to connect to, members or about to become some, changed. */
  readonly onPeers: (peers: readonly DialledPeer[], members: readonly Member[]) => void
  readonly invite: (peer: PeerId) => void
  /** R4: the log's disk is gone for good; every socket must close and the process die. */
  readonly onDead: () => void
}

/** Null, and `onFatal` was told, when only a later version of this program knows what is in the data folder (R7). */
export function openReplicaHost(options: ReplicaHostOptions): ReplicaHost | null {
  try {
    return new ReplicaHost(options)
  } catch (error) {
    if (!isTooNew(error)) throw error
    options.onFatal(error)
    return null
  }
}

export class ReplicaHost {
  readonly replica: Replica
  readonly membership: Membership
  readonly expirer: Expirer
  readonly files: TableFiles
  readonly #otherExpirers: readonly Expirer[]
  readonly #remover: Remover
  readonly #tableDuty: TableDuty
  readonly #options: ReplicaHostOptions
  readonly #whereabouts: Whereabouts
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #ticker: Ticker
  readonly #stallGuard = new StallGuard()
  readonly #patience: Patience
  readonly #damageGuard = new DamageGuard()
  readonly #spaceDuty: SpaceDuty
  /** Why this node does not campaign; empty = it may. */
  readonly #unfit = new Set<Unfitness>()

  constructor(options: ReplicaHostOptions) {
    this.#options = options
    this.#clock = options.clock
    this.#logger = options.logger
    this.#ticker = new Ticker({
      clock: options.clock,
      ticksAhead: () => (this.replica.clients.isIdle ? this.replica.core.ticksAhead : 1),
      tick: (ticks) => this.#tick(ticks),
    })
    this.replica = new Replica({ ...options, onChange: () => this.#changed() })
    const { core, configuration } = this.replica
    this.#whereabouts = new Whereabouts({ ...options, configuration, hasLeader: () => core.leader !== 0 })
    this.#patience = new Patience({ ...options, core, configuration })
    this.membership = new Membership({
      core,
      configuration,
      transport: options.transport,
      clock: options.clock,
      logger: options.logger,
      self: options.self,
      clusterId: options.clusterId,
      leads: () => this.replica.leading,
      level: () => this.replica.leaderSide.reign.level,
      invite: options.invite,
      copied: (peer) => this.replica.leaderSide.sender.copied(peer),
      peersChanged: () => this.#peersChanged(),
      schedule: () => this.replica.schedule(),
    })
    const duty = {
      store: options.store,
      stampMs: () => (this.replica.leading ? this.replica.time.nowMs() : null),
      submit: (command: OwnCommand, done: ExecuteDone) => this.submitOwn(command, done),
    }
    this.expirer = new Expirer({ ...duty, due: dueKeys(options.engine) })
    const owners = { due: dueOwners, stampMs: whileOwned(options.engine, duty.stampMs) }
    const others = [{ due: dueFields }, owners, { due: dueLeases }]
    this.#otherExpirers = others.map((own) => new Expirer({ ...duty, ...own }))
    this.#remover = new Remover({ ...duty, leads: () => this.replica.leading })
    this.#tableDuty = new TableDuty({ ...duty, engine: options.engine })
    this.files = new TableFiles({
      ...options,
      ...duty,
      tables: options.engine.tables,
      configuration,
      leader: () => core.leader,
      leads: () => this.replica.leading,
      reserveBytes: options.lowSpaceBytes,
      nowMs: () => this.replica.time.nowMs(),
      atBoundary: (done) => this.atBoundary(Number.POSITIVE_INFINITY, done),
    })
    this.#spaceDuty = new SpaceDuty({
      ...options,
      replica: this.replica,
      self: options.self.peerId,
      isNoSuccessor: () => this.leaving || options.damage.count > 0,
      submit: (command, done) => this.submitOwn(command, done),
    })
    this.#peersChanged()
    // A cluster of one waits for nobody.
    if (configuration.confState.voters.length === 1) core.campaignSoon(1)
    this.#ticker.start()
  }

  get leaving(): boolean {
    return this.#unfit.has('leaving')
  }

  get space(): SpaceWatch {
    return this.#spaceDuty.watch
  }

  stop(): void {
    this.#ticker.stop()
    this.replica.stop()
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    const deadlineMs = this.#deadline(options.deadlineMs)
    const session = options.session as OrderedSession
    if (this.#isAhead(command)) return done({ reply: errorCodeReply('UPGRADING'), error: 'UPGRADING' })
    if (this.replica.applier.isStuck && options.consistency !== 'stale') return this.#refuseAsStuck(done)
    if (command.spec.kind === 'read') return this.#read(command, session, options, deadlineMs, done)
    const refusal = refusalForSpace(command, this.space.state, this.#options.engine.growthRefused)
    if (refusal !== null) {
      const { result, repeat } = refusal
      if (repeat === null) return done(result)
      const answer: ExecuteDone = (first) => done(isNoRepeat(first.reply) ? result : first)
      return this.#read(repeat, session, { ...options, consistency: 'linearizable' }, deadlineMs, answer)
    }
    const previous = session.newestWrite
    assert(previous?.done !== null, 'The newest write of a client was answered, and others wait behind it')
    const write: PendingWrite = {
      session,
      encoded: encodeWrite(command, options, this.#options.engine.engineLevel),
      deadlineMs,
      awaitsOutcome: options.awaitsOutcome === true,
      done: tellingChanges(options.principal, done),
      sequence: 0,
      readsBefore: session.reads.length === 0 ? null : session.reads.slice(),
      readsAfter: null,
      previous,
    }
    session.newestWrite = write
    this.#submitWrite(write)
  }

  /** A peer was reached: it may be a member that was looked for. */
  peerSeen(): void {
    if (this.#whereabouts.look(this.#clock.monotonicMs())) this.#peersChanged()
  }

  /** Calls `done` when no entry is being applied; with false when that does not come by `deadlineMs`. */
  atBoundary(deadlineMs: number, done: (inTime: boolean) => void): void {
    const { applier, clients } = this.replica
    clients.waiters.wait(() => applier.atBoundary, this.#deadline(deadlineMs), done)
  }

  /** Calls `done` when all that is applied by now is in a durable manifest; with false when that does not come. */
  persist(done: (isDurable: boolean) => void): void {
    const { applier, clients } = this.replica
    // What was read may lie within an entry.
    const index = applier.atBoundary ? applier.index : applier.index + 1
    const deadlineMs = clients.ranMs(this.#clock.monotonicMs()) + PERSIST_MS
    clients.waiters.wait(() => this.replica.isPersisted(index), deadlineMs, done)
  }

  admin(request: AdminRequest, done: (error: string | null) => void): void {
    this.membership.request(request, done)
  }

  /**
   * WAIT: other members that surely hold everything up to `index`. Only the leader knows more than that every
   * acknowledged write is on a majority.
   */
  replicasHolding(index: number): number {
    const { core, configuration } = this.replica
    const majority = Math.floor(configuration.confState.voters.length / 2)
    if (core.role !== 'leader') return majority
    const holding = core.status().progress.filter((progress) => progress.match >= index).length
    return Math.max(holding, majority)
  }

  /** R17: leads no more, takes nothing new; `done` when leadership is handed over, or could not be within `waitMs`. */
  leave(waitMs: number, done: () => void): void {
    const { core } = this.replica
    this.#setUnfit('leaving', true)
    this.#spaceDuty.show()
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

  #read(
    command: Command,
    session: OrderedSession,
    options: ExecuteOptions,
    deadlineMs: number,
    done: ExecuteDone,
  ): void {
    const { consistency, principal } = options
    const rules = rulesOf(principal)
    const read = beginRead({ session, command, consistency, rules, deadlineMs, done })
    if (consistency === 'stale') return this.#readStale(read, options.minRevision ?? 0)
    if (consistency === 'leader' && this.replica.leading) return this.#readHere(read)
    this.replica.readsAhead.onRead(command)
    this.replica.clients.gate.submit(read)
    this.replica.schedule()
    this.#ticker.wake()
  }

  #readStale(read: PendingRead, minRevision: number): void {
    const { clients } = this.replica
    const { engine } = this.#options
    if (engine.revision >= minRevision) return clients.runner.serveStale(read)
    const isReached = (): boolean => engine.revision >= minRevision
    clients.waiters.wait(isReached, read.deadlineMs, (inTime) => {
      if (inTime) clients.runner.serveStale(read)
      else refuseRead(read, 'BEHIND')
    })
  }

  /** On the leader: its applied state, unconfirmed; behind the writes ahead of it on its connection. */
  #readHere(read: PendingRead): void {
    read.nowMs = this.replica.time.nowMs()
    if (!waitsForWrite(read)) this.replica.clients.runner.serve(read)
  }

  /** A command of the node's own; `awaitsOutcome` as in ExecuteOptions. */
  submitOwn(command: OwnCommand, done: ExecuteDone, awaitsOutcome = false): void {
    this.#submitWrite(ownWrite(command, this.#deadline(Number.POSITIVE_INFINITY), done, awaitsOutcome))
  }

  #submitWrite(write: PendingWrite): void {
    this.replica.clients.origin.submit(write)
    this.replica.schedule()
    this.#ticker.wake()
  }

  /** In the client side's time; at most the hold limit from now on (R15). */
  #deadline(deadlineMs: number): number {
    return this.replica.clients.deadline(this.#clock.monotonicMs(), deadlineMs)
  }

  /** R7: some member might not know the command. Once all know what this program does there is nothing to look at. */
  #isAhead(command: Command): boolean {
    const { engine, engineLevelMax } = this.#options
    return engine.engineLevel < engineLevelMax && levelOf(command) > engine.engineLevel
  }

  #refuseAsStuck(done: ExecuteDone): void {
    const reply = errorCodeReply('NOT_READY', 'its stored data is damaged; stale reads are served')
    done({ reply, error: 'NOT_READY' })
  }

  #tick(ticks: number): void {
    const nowMs = this.#clock.monotonicMs()
    this.#guardStall()
    this.replica.tick(ticks, () => {
      this.#patience.tick(nowMs)
      this.membership.tick(nowMs)
      if (this.#whereabouts.tick(nowMs)) this.#peersChanged()
      this.expirer.tick(nowMs)
      for (const expirer of this.#otherExpirers) expirer.tick(nowMs)
      this.#remover.tick(nowMs)
      this.#tableDuty.tick(nowMs)
      this.files.tick(nowMs)
      this.#spaceDuty.tick(nowMs)
      this.#watchDamage(nowMs)
    })
  }

  #guardStall(): void {
    const { log, timing } = this.#options
    const status = log.status()
    const nowMs = this.#clock.monotonicMs()
    const ranMs = this.replica.clients.ranMs(nowMs)
    const stall = this.#stallGuard.judge(status, timing.electionMs, nowMs, ranMs)
    if (stall === 'dead') return this.#options.onDead()
    const stalled = stall === 'stalled'
    if (stalled === this.#unfit.has('stalled')) return
    const { core } = this.replica
    this.#logger.warn(
      stalled ? 'The log disk does not answer: withholding heartbeats' : 'The log disk answers again',
      {
        role: core.role,
        syncAgeMs: Math.round(status.syncAgeMs),
      },
    )
    core.setHeartbeatsWithheld(stalled)
    this.#setUnfit('stalled', stalled)
    if (stalled) this.#handOver()
  }

  #setUnfit(reason: Unfitness, unfit: boolean): void {
    if (unfit) this.#unfit.add(reason)
    else this.#unfit.delete(reason)
    this.replica.core.setPromotable(this.#unfit.size === 0)
  }

  #handOver(): void {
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
    this.#spaceDuty.show()
    if (core.role === 'leader' && this.#damageGuard.handsOver(nowMs)) this.#handOver()
  }

  #changed(): void {
    this.#ticker.wake()
    this.#peersChanged()
  }

  #peersChanged(): void {
    // The replica reports its first configuration before this object is complete.
    if (this.membership === undefined) return
    const peers = this.#whereabouts.peers(this.#clock.monotonicMs())
    const joining = this.membership.joining()
    if (joining !== null && !peers.some((peer) => peer.address === joining.address)) peers.push(joining)
    this.#options.onPeers(peers, this.replica.configuration.members)
  }
}
