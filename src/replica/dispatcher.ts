/**
 * Dispatcher: admits a command and sends it on its path. Writes go to the write forwarder, linearizable reads to the
 * ReadIndex gate, and stale reads straight to the applied state. In a shard, the catalog hold comes first (M10).
 */

import type { ExecuteDone, ExecuteOptions } from '../api/execute.ts'
import { rulesOf } from '../api/execute.ts'
import type { OwnCommand } from '../api/group.ts'
import { levelOf } from '../engine/commands/command-level.ts'
import { publish } from '../engine/effects/publish.ts'
import { evictionBacklog, mayGrowIn } from '../engine/eviction/delay.ts'
import { shardCommands } from '../engine/shards/commands.ts'
import { assert } from '../lib/assert.ts'
import { argumentBytes, type Command } from '../protocol/commands.ts'
import { errorCodeReply } from '../protocol/reply.ts'
import { encodeWrite, reportingAccountChange } from './authorization-stamps.ts'
import {
  beginRead,
  type OrderedSession,
  ownWrite,
  type PendingRead,
  type PendingWrite,
  refuseRead,
  sessionIn,
  waitsForWrite,
} from './clients/pending.ts'
import { isNoRepeat, refusalForSpace } from './guards/refused-growth.ts'
import { REMOVED, type RemovalGuard } from './members/removal-guard.ts'
import type { Replica } from './replica.ts'
import type { GroupOptions, MetaReplica } from './replica-options.ts'
import { CatalogHold } from './shards/catalog-hold.ts'
import { DeliveryWait } from './shards/delivery-wait.ts'
import type { Supervisor } from './supervisor.ts'

/** The relay's commands are never held, because they bring what the others wait for. */
const RELAYED = [shardCommands.applyRecord.code, shardCommands.trimOutbox.code]

export class Dispatcher {
  /** Null in the meta group. */
  readonly hold: CatalogHold | null
  readonly #deliveries: DeliveryWait | null
  readonly #removal: RemovalGuard
  readonly #supervisor: Supervisor
  readonly #replica: Replica
  readonly #options: Pick<GroupOptions, 'group' | 'clock' | 'engine' | 'engineLevelMax'>

  constructor(
    supervisor: Supervisor,
    options: GroupOptions,
    meta: MetaReplica | null,
    removal: RemovalGuard,
  ) {
    this.hold = meta === null ? null : new CatalogHold(meta.sharding, options.engine, removal, options.clock)
    this.#deliveries = meta === null ? null : new DeliveryWait(meta.sharding, options.engine, options.clock)
    this.#removal = removal
    this.#supervisor = supervisor
    this.#replica = supervisor.replica
    this.#options = options
  }

  execute(command: Command, options: ExecuteOptions, done: ExecuteDone): void {
    const deadlineMs = this.#deadline(options.deadlineMs)
    const { hold } = this
    if (hold === null) return this.#dispatch(command, options, deadlineMs, done)
    const isRead = command.spec.kind === 'read'
    const isStaleRead = isRead && options.consistency === 'stale'
    const isOpen = hold.isOpen(isStaleRead)
    if (this.#replica.order?.isStalled === true && !(isStaleRead && isOpen)) {
      const reply = errorCodeReply('BEHIND', 'its replica of the meta group lacks a catalog change')
      return done({ reply, error: 'BEHIND' })
    }
    if (isOpen) return this.#dispatch(command, options, deadlineMs, done)
    const run = (): void => this.#dispatch(command, options, deadlineMs, done)
    hold.take({
      writer: isRead ? null : options.session,
      bytes: argumentBytes(command),
      deadlineMs,
      run,
      done,
    })
  }

  tick(nowMs: number): void {
    const { clients, reachability } = this.#replica
    this.hold?.tick(clients.ranMs(nowMs), () => reachability.hasQuorum())
    this.#deliveries?.tick(nowMs)
  }

  stop(): void {
    this.hold?.stop()
    this.#deliveries?.stop()
  }

  #dispatch(command: Command, options: ExecuteOptions, deadlineMs: number, done: ExecuteDone): void {
    const session = sessionIn(this.#options.group, options.session)
    if (this.#isTooNew(command)) return done({ reply: errorCodeReply('UPGRADING'), error: 'UPGRADING' })
    if (this.#replica.applier.isStuck && options.consistency !== 'stale') return this.#refuseAsStuck(done)
    if (command.spec.kind === 'read') return this.#read(command, session, options, deadlineMs, done)
    const refusal = refusalForSpace(command, this.#supervisor.space.state, this.#options.engine.growthRefused)
    if (refusal !== null) {
      const { result, repeat } = refusal
      if (repeat === null) return done(result)
      const answer: ExecuteDone = (first) => done(isNoRepeat(first.reply) ? result : first)
      return this.#read(repeat, session, { ...options, consistency: 'linearizable' }, deadlineMs, answer)
    }
    const previous = session.newestWrite
    assert(
      previous?.done !== null,
      "A client's newest write was answered while other requests still wait for it",
    )
    // A Redis transaction or script must be answered at once, because CLIENT TRACKING records its reads with the reply.
    const deliveries =
      options.session.shard === undefined || command.spec.code === publish.code ? this.#deliveries : null
    const write: PendingWrite = {
      session,
      encoded: encodeWrite(command, options),
      deadlineMs,
      awaitsOutcome: options.awaitsOutcome === true,
      done: reportingAccountChange(options.principal, deliveries?.delaying(done) ?? done),
      sequence: 0,
      readsBefore: session.reads.length === 0 ? null : session.reads.slice(),
      readsAfter: null,
      previous,
    }
    session.newestWrite = write
    this.#submitWrite(write, this.#awaitsEviction(command))
  }

  #awaitsEviction({ spec, database, args }: Command): boolean {
    const { usage } = this.#options.engine
    return evictionBacklog(usage) > 0 && mayGrowIn(usage.limit.databases, { code: spec.code, database, args })
  }

  /** Submits a command of the node itself. `awaitsOutcome` is as in ExecuteOptions. */
  submit(command: OwnCommand, done: ExecuteDone, awaitsOutcome: boolean): void {
    const { hold } = this
    const deadlineMs = this.#deadline(Number.POSITIVE_INFINITY)
    const write = ownWrite(command, deadlineMs, done, awaitsOutcome)
    if (hold === null || hold.isOpen(false) || RELAYED.includes(command.code)) return this.#submitWrite(write)
    hold.take({
      writer: null,
      bytes: write.encoded.length,
      deadlineMs,
      run: () => this.#submitWrite(write),
      done,
    })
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
    if (consistency === 'leader' && this.#replica.leading) return this.#readOnLeader(read)
    this.#replica.prefetcher.onRead(command)
    this.#readLinearizable(read)
  }

  #readLinearizable(read: PendingRead): void {
    this.#replica.clients.gate.submit(read)
    this.#supervisor.wake()
  }

  #readStale(read: PendingRead, minRevision: number): void {
    // M27: the node will never learn of another write or revocation. In the meta group, other commands need a quorum.
    if (this.#removal.isRemoved) return refuseRead(read, 'NOT_READY', REMOVED)
    const { clients } = this.#replica
    const { engine } = this.#options
    if (engine.revision >= minRevision) return clients.runner.serveStale(read)
    const isReached = (): boolean => engine.revision >= minRevision
    clients.waiters.wait(isReached, read.deadlineMs, (inTime) => {
      if (inTime) clients.runner.serveStale(read)
      else refuseRead(read, 'BEHIND')
    })
  }

  /**
   * Reads the leader's applied state without ReadIndex, after the earlier writes of the same connection, and after
   * those that a follower may have acknowledged already (R22).
   */
  #readOnLeader(read: PendingRead): void {
    const replica = this.#replica
    const { applier, clients, time } = replica
    const { announcedIndex } = replica.core
    const isReady = (): boolean => applier.index >= announcedIndex || !replica.leading
    clients.waiters.wait(isReady, read.deadlineMs, (inTime) => {
      if (read.done === null) return
      if (!inTime) return refuseRead(read, 'BEHIND')
      if (!replica.leading) return this.#readLinearizable(read)
      read.nowMs = time.nowMs()
      if (!waitsForWrite(read)) clients.runner.serve(read)
    })
  }

  #submitWrite(write: PendingWrite, awaitsEviction = false): void {
    this.#replica.clients.forwarder.submit(write, awaitsEviction)
    // At a shard's leader, a client's write needs no timeout for a lost frame, and starts no job that anyone waits for.
    if (this.hold !== null && write.session !== null && this.#replica.leading) this.#replica.schedule()
    else this.#supervisor.wake()
  }

  /** The deadline on the client side's clock, capped by the hold limit (R15). */
  #deadline(deadlineMs: number): number {
    return this.#replica.clients.deadline(this.#options.clock.monotonicMs(), deadlineMs)
  }

  /** R7: some member might not know the command. Once the cluster is at this binary's version, all do. */
  #isTooNew(command: Command): boolean {
    const { engine, engineLevelMax } = this.#options
    return engine.engineLevel < engineLevelMax && levelOf(command) > engine.engineLevel
  }

  #refuseAsStuck(done: ExecuteDone): void {
    const reply = errorCodeReply('NOT_READY', 'its stored data is damaged, so it serves only stale reads')
    done({ reply, error: 'NOT_READY' })
  }
}
