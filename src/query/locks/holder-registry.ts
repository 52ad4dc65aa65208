/**
 * HolderRegistry: the lock holders of this node (P18). It wakes them when their records change, renews their lease, and
 * ends those that have no client. Its timer runs only while there are holders.
 */

import type { EffectsListener, ExecuteResult } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { RENEW_LEASE, releaseCommand } from '../../engine/locks/command-builders.ts'
import type { HolderRecord } from '../../engine/locks/lock-view.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'

const TICK_MS = 500
/** An idle node renews its lease at every second tick. */
const RENEW_MS = 1.5 * TICK_MS
/** Half of the lease, so that clients learn that their locks are lost before anyone else can get them. */
const CUT_OFF_MS = limits.sqlHolderLeaseMs / 2

/** A holder as the registry sees it. */
export interface RegisteredHolder {
  /** It only awaits the write that releases all its locks, which is refused if they were lost. */
  readonly isCommitting: boolean
  /** Its record, its client or the node may have changed. */
  review(): void
  /** Its locks are gone, or soon will be. */
  lose(): void
}

export class HolderRegistry implements EffectsListener {
  /** The node is shutting down, so no statement may wait for a lock any longer. */
  isLeaving = false
  /** This node's replica of the shard was deleted. The other replicas let the lease expire. */
  isRemoved = false
  readonly group: Group
  readonly clock: Clock
  readonly #holders = new Map<number, { readonly holder: RegisteredHolder; readonly addedMs: number }>()
  /** The holders for which a command that ends them is unresolved. */
  readonly #ending = new Set<number>()
  #lastNumber = 0
  /** When the newest command that is known to be applied was sent, or else when the first holder was added. */
  #confirmedMs = 0
  /** The last applied stamp that a tick has seen, and when it first saw it. */
  #progress = { stampMs: 0, seenMs: 0 }
  #isRenewing = false
  #timer: Timer | null = null
  #onEnded: (() => void) | null = null

  constructor(group: Group, clock: Clock) {
    this.group = group
    this.clock = clock
  }

  /** Returns the holder's number. */
  add(holder: RegisteredHolder): number {
    const addedMs = this.clock.monotonicMs()
    if (this.#holders.size === 0) this.#confirmedMs = addedMs
    this.#holders.set(++this.#lastNumber, { holder, addedMs })
    this.watch()
    return this.#lastNumber
  }

  recordOf(number: number): HolderRecord | null {
    return this.group.state.locks.holder(this.group.nodeSession, number)
  }

  /** For a holder that has no record. */
  remove(number: number): void {
    this.#holders.delete(number)
  }

  /** Ends a holder, even if it has an unresolved command. If this attempt fails, the next tick makes another. */
  end(number: number, done: () => void = () => {}): void {
    this.#holders.delete(number)
    this.#ending.add(number)
    const sentMs = this.clock.monotonicMs()
    const onResult = (result: ExecuteResult): void => {
      this.#ending.delete(number)
      this.confirm(result, sentMs)
      if (result.error !== null) this.watch()
      done()
      if (this.#ending.size > 0) return
      const onEnded = this.#onEnded
      this.#onEnded = null
      onEnded?.()
    }
    this.group.submit(releaseCommand({ holder: number, command: 0, kind: 'end' }), onResult, true)
  }

  /** Notes the result of a command. Any command that is applied renews the lease. */
  confirm({ error }: ExecuteResult, sentMs: number): void {
    if (error === null) this.#confirmedMs = Math.max(this.#confirmedMs, sentMs)
  }

  effects({ holders }: Effects): void {
    if (this.#holders.size === 0) return
    for (const { session, number } of holders) {
      const holder = session === this.group.nodeSession ? this.#holders.get(number)?.holder : undefined
      if (holder !== undefined) this.clock.defer(() => holder.review())
    }
  }

  /** A snapshot install loses effects. */
  reset(): void {
    if (this.#holders.size > 0) this.clock.defer(() => this.#reviewAll())
  }

  /** R17: calls `done` when all holders have ended, so that nobody has to wait for their lease to expire. */
  close(done: () => void): void {
    this.isLeaving = true
    for (const { holder } of [...this.#holders.values()]) holder.lose()
    this.#timer?.cancel()
    if (this.#ending.size === 0) done()
    else this.#onEnded = done
  }

  /** M24: ends all holders, but not their connections. */
  abandon(): void {
    this.isRemoved = true
    this.close(() => {})
  }

  /** Makes sure that there is another tick. */
  watch(): void {
    if (!this.isRemoved) this.#timer ??= this.clock.setTimer(TICK_MS, () => this.#tick())
  }

  #reviewAll(): void {
    for (const { holder } of [...this.#holders.values()]) holder.review()
  }

  #tick(): void {
    this.#timer = null
    const nowMs = this.clock.monotonicMs()
    const { stampMs } = this.group.state
    if (stampMs !== this.#progress.stampMs) this.#progress = { stampMs, seenMs: nowMs }
    const silentMs = nowMs - this.#confirmedMs
    this.#giveUpSilent(nowMs)
    this.#reviewAll()
    for (const { number } of this.group.state.locks.holders(this.group.nodeSession))
      if (!this.#holders.has(number) && !this.#ending.has(number)) this.end(number)
    if (this.#holders.size === 0) return
    if (silentMs >= RENEW_MS && !this.#isRenewing) this.#renew()
    this.watch()
  }

  /** A node that still applies entries may only have a backlog, so its commits can wait for their outcome. */
  #giveUpSilent(nowMs: number): void {
    // Unlike in R15, a pause of this process counts, because the lease runs out during it.
    const cutOffMs = nowMs - CUT_OFF_MS - this.#extensionMs
    if (this.#confirmedMs > cutOffMs) return
    const isApplying = nowMs - this.#progress.seenMs < CUT_OFF_MS
    // The command that creates a record renews the lease, so the silence before a holder was added does not count.
    for (const { holder, addedMs } of [...this.#holders.values()])
      if (addedMs <= cutOffMs && !(isApplying && holder.isCommitting)) holder.lose()
  }

  /** Without a lease, the holders only wait for their first command. */
  get #extensionMs(): number {
    const { locks, stampMs } = this.group.state
    return locks.busy.extensionMs(locks.lease(this.group.nodeSession)?.renewedMs ?? stampMs)
  }

  #renew(): void {
    const sentMs = this.clock.monotonicMs()
    this.#isRenewing = true
    const onResult = (result: ExecuteResult): void => {
      this.#isRenewing = false
      this.confirm(result, sentMs)
    }
    // It has no deadline, because it may wait behind expensive commands.
    this.group.submit(RENEW_LEASE, onResult, true)
  }
}
