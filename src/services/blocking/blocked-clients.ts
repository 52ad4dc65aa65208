/**
 * BlockedClients: this node's clients that wait in a blocking command, such as BLPOP, until a key has something for
 * them. Blocking is local to the node. The log contains only the commands that take elements, which are submitted when
 * this node's state has an element for a waiter (C14). Waiters are served in arrival order.
 *
 * Invariants: a client has at most one command in flight, and its wait does not end before that is answered. An element
 * that was taken for it is therefore either its reply or is put back (C16).
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { BlockedCommand, BlockedDone, BlockingApi } from '../../api/blocking.ts'
import type { EffectsListener, ExecuteResult, Principal, Session } from '../../api/execute.ts'
import type { MemoryCeiling } from '../../api/memory-ceiling.ts'
import type { KeyState } from '../../engine/blocking/key-states.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, errorReply, isErrorReply, NULL_ARRAY_REPLY } from '../../protocol/reply.ts'
import { type AwaitedKey, type KeyQueue, KeyQueues } from './key-queues.ts'
import { TimeoutBarrier } from './timeout-barrier.ts'
import { BlockingTimeouts } from './timeouts.ts'
import { BlockedClient, type UnblockReason } from './waiter.ts'

/** The delay before a command that the cluster refused is submitted again. */
const BACKOFF_MS = 100
/** The most keys whose states are read at once. */
const READ_KEYS_MAX = 256
const OVERLOADED = errorCodeReply('OVERLOADED', 'blocked clients have reached their memory limit')
/** One client must not use up the memory for all blocked clients. */
const CLIENT_BYTES_MAX = limits.waitingBytes / 64
const TOO_LARGE = errorCodeReply('TOO_LARGE', 'the blocking request of one client can use at most 1 MiB')
const UNBLOCKED = errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')
/** Errors that are temporary and say nothing about the command. */
const TRANSIENT: readonly ErrorCode[] = [
  'NO_LEADER',
  'NO_QUORUM',
  'NOT_READY',
  'SHUTTING_DOWN',
  'OVERLOADED',
  'ACCOUNT_CHANGED',
]

/** What blocked clients need from the node. */
export interface BlockingHost {
  readonly clock: Clock
  /** Once a command has left this node, its outcome is awaited without a deadline. */
  readonly execute: (request: BlockedCommand, done: (result: ExecuteResult) => void) => void
  /**
   * Reads the keys' local states, in order. They are current when `done` is called. It gets null if they are
   * unavailable now.
   */
  readonly readKeyStates: (
    database: number,
    keys: readonly AwaitedKey[],
    done: (states: readonly KeyState[] | null) => void,
  ) => void
  /** Runs a ReadIndex round, after the pending commands of `session` if that is given. */
  readonly confirm: (session: Session | null, done: (isConfirmed: boolean) => void) => void
  /** Whether the session has unanswered writes. */
  readonly isAhead: (session: Session) => boolean
  /** Puts back an element that was taken for a disconnected client. Calls `done` when that is settled. */
  readonly putBack: (request: BlockedCommand, reply: Buffer, expiresAt: ExpiryOf, done: () => void) => void
}

/** The key's last known expiry time; 0 means none. */
export type ExpiryOf = (key: ByteString) => number

/** The memory of the blocked clients of all groups of a node. */
export class BlockedMemory {
  readonly waiters: AccountPool
  readonly queues: KeyQueues[] = []

  constructor(ceiling?: MemoryCeiling) {
    this.waiters = new AccountPool({ node: limits.waitingBytes }, ceiling)
  }

  /** The queues are shared, so they lower this pool's limit for every account, but not its share of the ceiling. */
  roomFor(principal: Principal): number {
    const limit = this.queues.reduce((left, { bytes }) => left - bytes, this.waiters.limits.node)
    return this.waiters.roomFor(principal, limit)
  }
}

export class BlockedClients implements BlockingApi, EffectsListener {
  readonly #host: BlockingHost
  readonly #queues = new KeyQueues()
  readonly #waiters = new Map<Session, BlockedClient>()
  readonly #confirmation: TimeoutBarrier
  readonly #timeouts: BlockingTimeouts
  /** Waiters that have timed out and have not been answered yet. */
  readonly #timedOut = new Set<BlockedClient>()
  readonly #due = new Set<BlockedClient>()
  #isServing = false
  #isReading = false
  #paused: 'all' | 'write' | null = null
  #isBackingOff = false
  #returning = 0
  readonly #memory: BlockedMemory
  readonly #claims = new Map<BlockedClient, PoolClaim>()
  /** The callbacks of close(); null unless the node is shutting down. */
  #closing: (() => void)[] | null = null

  constructor(host: BlockingHost, memory = new BlockedMemory()) {
    this.#host = host
    this.#memory = memory
    memory.queues.push(this.#queues)
    this.#timeouts = new BlockingTimeouts(host.clock)
    this.#confirmation = new TimeoutBarrier(host.clock, (done) => host.confirm(null, done))
  }

  get count(): number {
    return this.#waiters.size
  }

  countKeys(): ReturnType<BlockingApi['countKeys']> {
    return this.#queues.countKeys()
  }

  begin(request: BlockedCommand, done: BlockedDone): void {
    const { clock, isAhead, confirm } = this.#host
    const nowMs = clock.monotonicMs()
    if (this.#closing !== null || request.session.closed) return done(null, nowMs)
    const { session, blocking } = request
    const waiter = new BlockedClient(request, done, nowMs)
    if (waiter.bytes > CLIENT_BYTES_MAX) return done(TOO_LARGE, nowMs)
    if (waiter.bytes > this.#memory.roomFor(request.principal)) return done(OVERLOADED, nowMs)
    const claim = this.#memory.waiters.open(request.principal)
    claim.add(waiter.bytes)
    this.#claims.set(waiter, claim)
    this.#waiters.set(session, waiter)
    if (blocking.timeoutMs < Number.POSITIVE_INFINITY)
      waiter.timer = this.#timeouts.set(blocking.timeoutMs, () => this.#end(waiter, 'late'))
    if (blocking.group !== undefined || !isAhead(session)) return this.#join(waiter)
    // Its own pending writes may give the key another type. It must then get the error instead of blocking.
    waiter.isBusy = true
    confirm(session, () => {
      waiter.isBusy = false
      this.#join(waiter)
    })
  }

  unblock(session: Session, withError: boolean): void {
    const waiter = this.#waiters.get(session)
    if (waiter !== undefined) this.#end(waiter, withError ? 'unblocked' : 'late')
  }

  leave(session: Session): void {
    const waiter = this.#waiters.get(session)
    if (waiter !== undefined) this.#end(waiter, 'gone')
  }

  hold(what: 'all' | 'write' | null): void {
    this.#paused = what
    if (what === 'all') return
    // Waiters that take elements were skipped during the pause.
    this.#queues.touchAll()
    this.#serveSoon()
  }

  close(done: () => void): void {
    this.#closing = [...(this.#closing ?? []), done]
    for (const waiter of [...this.#waiters.values()]) this.#end(waiter, 'closing')
    this.#finishClosing()
  }

  effects({ changes }: Effects): void {
    if (this.#waiters.size === 0) return
    this.#queues.follow(changes)
    if (this.#queues.isTouched || this.#queues.hasUnknown) this.#serveSoon()
  }

  reset(): void {
    if (this.#waiters.size === 0) return
    this.#queues.forget()
    this.#serveSoon()
  }

  #join(waiter: BlockedClient): void {
    this.#queues.join(waiter)
    const { isTaking, group } = waiter.request.blocking
    if (!isTaking || group !== undefined) this.#makeDue(waiter)
    if (this.#queues.hasUnknown) this.#readKeyStates()
    this.#checkNewWaiter(waiter)
    this.#settle(waiter)
    this.#serve()
  }

  /** If a key has another type, the command runs at once: it reports that, or takes from an earlier key. */
  #checkNewWaiter(waiter: BlockedClient): void {
    if (waiter.isOver || !waiter.isNew || !waiter.areKeysKnown) return
    waiter.isNew = false
    const { queues, request } = waiter
    const isOther = ({ type }: KeyQueue): boolean => type !== null && type !== request.blocking.type
    if (queues.some(isOther)) this.#makeDue(waiter)
    for (const queue of queues) this.#queues.touch(queue)
  }

  #makeDue(waiter: BlockedClient): void {
    waiter.isDue = true
    this.#due.add(waiter)
  }

  /** Reads the local state of keys whose state is not known yet. */
  #readKeyStates(): void {
    if (this.#isReading || this.#isBackingOff) return
    const lines = this.#queues.unknown(READ_KEYS_MAX)
    const [first] = lines
    if (first === undefined) return
    this.#isReading = true
    this.#host.readKeyStates(first.database, lines, (states) => {
      this.#isReading = false
      if (states === null) return this.#onReadFailed(lines)
      lines.forEach((queue, i) => {
        this.#queues.learn(queue, must(states[i], 'state of a key'))
        for (const waiter of [...queue.waiters]) {
          this.#checkNewWaiter(waiter)
          this.#settle(waiter)
        }
      })
      this.#serveSoon()
    })
  }

  /** Waiters that have timed out can no longer get a reliable answer. */
  #onReadFailed(lines: readonly KeyQueue[]): void {
    for (const { waiters } of lines) {
      for (const waiter of [...waiters]) {
        if (waiter.ending === 'late' && !waiter.isBusy) this.#finish(waiter, null)
      }
    }
    this.#backOff()
  }

  /** Effects arrive while entries are being applied, so acting on them is deferred. */
  #serveSoon(): void {
    if (this.#isServing) return
    this.#isServing = true
    this.#host.clock.defer(() => {
      this.#isServing = false
      this.#serve()
    })
  }

  /** Submits as many commands as this node's state has elements, in queue order. */
  #serve(): void {
    if (this.#paused === 'all' || this.#isBackingOff) return
    if (this.#queues.hasUnknown) this.#readKeyStates()
    for (const queue of this.#queues.takeTouched()) this.#serveQueue(queue)
    for (const waiter of [...this.#due]) {
      const isPaused = this.#paused !== null && waiter.request.blocking.isTaking
      if (!isPaused && !waiter.isBusy && !waiter.isOver) this.#submit(waiter, null)
    }
    for (const waiter of [...this.#timedOut]) this.#settle(waiter)
  }

  #serveQueue(queue: KeyQueue): void {
    for (const waiter of queue.waiters) {
      const { isTaking, type } = waiter.request.blocking
      // A command was refused synchronously, and nothing else would revisit this queue.
      if (this.#isBackingOff) return this.#queues.touch(queue)
      if (isTaking && queue.members <= queue.inFlight) return
      if (isTaking && this.#paused !== null) continue
      if (queue.type !== type || waiter.isBusy || waiter.isOver) continue
      if (isTaking) this.#submit(waiter, queue)
      else if (queue.changedAt > waiter.submittedAt) this.#makeDue(waiter)
    }
  }

  #submit(waiter: BlockedClient, cause: KeyQueue | null): void {
    const refusal = waiter.request.refusal()
    if (refusal !== null) return this.#finish(waiter, refusal)
    waiter.isBusy = true
    waiter.isDue = false
    this.#due.delete(waiter)
    waiter.submittedAt = this.#queues.changes
    waiter.submittedMs = this.#host.clock.monotonicMs()
    waiter.cause = cause
    if (cause !== null) cause.inFlight += waiter.share
    this.#host.execute(waiter.request, (result) => this.#answered(waiter, result))
  }

  #answered(waiter: BlockedClient, { reply, error }: ExecuteResult): void {
    const { cause, queues, request } = waiter
    waiter.isBusy = false
    waiter.cause = null
    if (cause !== null) this.#release(cause, waiter.share)
    if (request.blocking.group !== undefined) this.#rereadGroups(queues)
    if (isTransient(reply, error)) return this.#refused(waiter, cause)
    if (isUnknown(reply, error)) return this.#finish(waiter, null)
    if (isErrorReply(reply)) return this.#finish(waiter, reply)
    if (!isNull(reply)) return this.#served(waiter, reply)
    waiter.isConfirmed = true
    for (const queue of queues) {
      // The count included elements that have expired but are not removed yet, which no command can find.
      if (!request.blocking.isTaking) {
        if (queue.changedAt > waiter.submittedAt) this.#makeDue(waiter)
      } else if (queue.isKnown && queue.type === request.blocking.type) queue.members = 0
    }
    this.#settle(waiter)
    if (waiter.isDue) this.#serveSoon()
  }

  /** A command for this key was answered, so more elements may be available to other waiters. */
  #release(queue: KeyQueue, share: number): void {
    queue.inFlight -= share
    if (queue.members <= queue.inFlight) return
    this.#queues.touch(queue)
    this.#serveSoon()
  }

  /** A command has read from these groups, or found that another node's client had. */
  #rereadGroups(queues: readonly KeyQueue[]): void {
    for (const queue of queues) {
      queue.members = 0
      this.#queues.forgetOne(queue)
    }
    this.#serveSoon()
  }

  #served(waiter: BlockedClient, reply: Buffer): void {
    const { request } = waiter
    const { database } = request.command
    const isReturned = waiter.ending === 'gone' && request.blocking.takenFrom !== 'nowhere'
    if (isReturned) {
      const expiryOf = (key: ByteString): number => this.#queues.find(database, key)?.expiresAt ?? 0
      this.#returning++
      this.#host.putBack(request, reply, expiryOf, () => {
        this.#returning--
        this.#finishClosing()
      })
    }
    this.#finish(waiter, isReturned ? null : reply, waiter.submittedMs)
  }

  /** The waiter keeps its position in the queues and tries again. */
  #refused(waiter: BlockedClient, cause: KeyQueue | null): void {
    if (cause === null) this.#makeDue(waiter)
    // It was skipped in all its queues while its command was in flight.
    for (const queue of waiter.queues) this.#queues.touch(queue)
    this.#settle(waiter)
    this.#backOff()
  }

  #backOff(): void {
    if (this.#isBackingOff) return
    this.#isBackingOff = true
    this.#host.clock.setTimer(BACKOFF_MS, () => {
      this.#isBackingOff = false
      this.#serve()
    })
  }

  #end(waiter: BlockedClient, ending: UnblockReason): void {
    // A disconnected client gets no reply in any case, and a node that shuts down confirms no timeouts.
    if (waiter.ending === 'gone' || (waiter.ending === 'closing' && ending !== 'gone')) return
    waiter.ending = ending
    if (ending === 'late' && this.#queues.isTouched) this.#serve()
    this.#settle(waiter)
  }

  /** Carries out the waiter's ending, once it has no command in flight. */
  #settle(waiter: BlockedClient): void {
    if (waiter.isBusy || waiter.isOver || waiter.ending === null) return
    if (waiter.ending === 'unblocked') return this.#finish(waiter, UNBLOCKED)
    if (waiter.ending !== 'late') return this.#finish(waiter, null)
    if (waiter.isConfirmed) return this.#finish(waiter, NULL_ARRAY_REPLY)
    this.#timedOut.add(waiter)
    if (waiter.isConfirming || !waiter.areKeysKnown) return
    waiter.isConfirming = true
    // With an element available but no majority, it would wait forever. Only a new round proves a majority.
    const sinceMs = waiter.mayBeServed ? this.#host.clock.monotonicMs() : waiter.beganMs
    this.#confirmation.since(sinceMs, (isConfirmed) => this.#onTimeoutConfirmed(waiter, isConfirmed))
  }

  /**
   * C15: a null reply is a read, so it requires a confirmed state that has nothing for the waiter. If there is an
   * element after all, the waiter is checked again after that element has been served.
   */
  #onTimeoutConfirmed(waiter: BlockedClient, isConfirmed: boolean): void {
    waiter.isConfirming = false
    if (isConfirmed && this.#queues.isTouched) this.#serve()
    if (waiter.isBusy || waiter.isOver) return
    if (!isConfirmed) this.#finish(waiter, null)
    else if (waiter.areKeysKnown && !waiter.mayBeServed) this.#finish(waiter, NULL_ARRAY_REPLY)
  }

  #finish(waiter: BlockedClient, reply: Buffer | null, sinceMs = this.#host.clock.monotonicMs()): void {
    assert(!waiter.isOver, 'A blocked client was answered twice')
    waiter.isOver = true
    waiter.timer?.cancel()
    this.#timedOut.delete(waiter)
    this.#due.delete(waiter)
    this.#queues.leave(waiter)
    this.#waiters.delete(waiter.request.session)
    this.#claims.get(waiter)?.release()
    this.#claims.delete(waiter)
    waiter.done(reply, sinceMs)
    this.#finishClosing()
  }

  #finishClosing(): void {
    const closing = this.#closing
    if (closing === null || this.#waiters.size > 0 || this.#returning > 0) return
    this.#closing = []
    for (const done of closing) done()
  }
}

const isNull = (reply: Buffer): boolean => reply[1] === 0x2d && (reply[0] === 0x24 || reply[0] === 0x2a)

function isTransient(reply: Buffer, error: ErrorCode | null): boolean {
  if (error !== null) return TRANSIENT.includes(error)
  return isErrorReply(reply) && reply.toString('latin1', 1).startsWith(errors.OVERLOADED.resp)
}

function isUnknown(reply: Buffer, error: ErrorCode | null): boolean {
  if (error !== null) return errors[error].effect !== 'none'
  return isErrorReply(reply) && reply.toString('latin1', 1).startsWith(errors.UNKNOWN_OUTCOME.resp)
}
