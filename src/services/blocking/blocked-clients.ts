/**
 * BlockedClients: this node's clients that wait in a blocking command, such as BLPOP, until a key has something for
 * them. Blocking is local to the node. The log contains only the commands that take elements, which are submitted when
 * this node's state has an element for a waiter (C14). Waiters are served in arrival order.
 *
 * Invariants: a client has at most one command in flight, and its wait does not end before that is answered. An element
 * that was taken for it is therefore either its reply or is put back (C16).
 */

import type { WaitDone, Waiting, WaitRequest } from '../../api/blocking.ts'
import type { EffectsListener, Result, Session } from '../../api/execute.ts'
import type { KeyState } from '../../engine/blocking/look.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { type ErrorCode, errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply, errorReply, isErrorReply, NULL_ARRAY_REPLY } from '../../protocol/reply.ts'
import { Confirmation } from './confirmation.ts'
import { type KeyLine, KeyLines } from './key-queues.ts'
import { TimeOuts } from './timeouts.ts'
import { type Ending, Waiter } from './waiter.ts'

/** The delay before a command that the cluster refused is submitted again. */
const REST_MS = 100
/** The most keys whose states are read at once. */
const LOOK_KEYS = 256
const OVERLOADED = errorCodeReply('OVERLOADED', 'too much waits at it')
/** One client must not use up the memory for all blocked clients. */
const ONE_BYTES = limits.waitingBytes / 64
const TOO_LARGE = errorCodeReply('TOO_LARGE', 'what one client waits for takes 1 MiB at most')
const UNBLOCKED = errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')
/** Errors that are temporary and say nothing about the command. */
const PASSING: readonly ErrorCode[] = [
  'NO_LEADER',
  'NO_QUORUM',
  'NOT_READY',
  'SHUTTING_DOWN',
  'OVERLOADED',
  'ACCOUNT_CHANGED',
]

/** What blocked clients need from the node. */
export interface WaitingHost {
  readonly clock: Clock
  /** Once a command has left this node, its outcome is awaited without a deadline. */
  readonly give: (request: WaitRequest, done: (result: Result) => void) => void
  /** Reads the keys' local states, in order. `done` gets null if they are unavailable now, or an error reply. */
  readonly look: (
    database: number,
    keys: readonly ByteString[],
    done: (states: readonly KeyState[] | Buffer | null) => void,
  ) => void
  /** Runs a ReadIndex round, after the pending commands of `session` if that is given. */
  readonly confirm: (session: Session | null, done: (isConfirmed: boolean) => void) => void
  /** Whether the session has unanswered writes. */
  readonly isAhead: (session: Session) => boolean
  /** Puts back an element that was taken for a disconnected client. Calls `done` when that is settled. */
  readonly putBack: (request: WaitRequest, reply: Buffer, expiresAt: ExpiryOf, done: () => void) => void
}

/** The key's last known expiry time; 0 means none. */
export type ExpiryOf = (key: ByteString) => number

export class WaitingRoom implements Waiting, EffectsListener {
  readonly #host: WaitingHost
  readonly #lines = new KeyLines()
  readonly #waiters = new Map<Session, Waiter>()
  readonly #confirmation: Confirmation
  readonly #timeOuts: TimeOuts
  /** Waiters that have timed out and have not been answered yet. */
  readonly #late = new Set<Waiter>()
  readonly #due = new Set<Waiter>()
  #isServing = false
  #isLooking = false
  #held: 'all' | 'write' | null = null
  #isResting = false
  #returning = 0
  /** The memory of all waiters. */
  #bytes = 0
  /** The callbacks of close(); null unless the node is shutting down. */
  #closing: (() => void)[] | null = null

  constructor(host: WaitingHost) {
    this.#host = host
    this.#timeOuts = new TimeOuts(host.clock)
    this.#confirmation = new Confirmation(host.clock, (done) => host.confirm(null, done))
  }

  get count(): number {
    return this.#waiters.size
  }

  begin(request: WaitRequest, done: WaitDone): void {
    const { clock, isAhead, confirm } = this.#host
    const nowMs = clock.monotonicMs()
    if (this.#closing !== null || request.session.closed) return done(null, nowMs)
    const { session, wish } = request
    const waiter = new Waiter(request, done, nowMs)
    if (waiter.bytes > ONE_BYTES) return done(TOO_LARGE, nowMs)
    if (this.#bytes + waiter.bytes + this.#lines.bytes > limits.waitingBytes) return done(OVERLOADED, nowMs)
    this.#bytes += waiter.bytes
    this.#waiters.set(session, waiter)
    if (wish.timeoutMs < Number.POSITIVE_INFINITY)
      waiter.timer = this.#timeOuts.set(wish.timeoutMs, () => this.#end(waiter, 'late'))
    if (!isAhead(session)) return this.#join(waiter)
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
    this.#held = what
    if (what === 'all') return
    // Waiters that take elements were skipped during the pause.
    this.#lines.touchAll()
    this.#serveSoon()
  }

  close(done: () => void): void {
    this.#closing = [...(this.#closing ?? []), done]
    for (const waiter of [...this.#waiters.values()]) this.#end(waiter, 'closing')
    this.#finishClosing()
  }

  effects({ changes }: Effects): void {
    if (this.#waiters.size === 0) return
    this.#lines.follow(changes)
    if (this.#lines.isTouched || this.#lines.isIgnorant) this.#serveSoon()
  }

  reset(): void {
    if (this.#waiters.size === 0) return
    this.#lines.forget()
    this.#serveSoon()
  }

  #join(waiter: Waiter): void {
    this.#lines.join(waiter)
    if (!waiter.request.wish.isTaking) this.#makeDue(waiter)
    if (this.#lines.isIgnorant) this.#look()
    this.#welcome(waiter)
    this.#settle(waiter)
    this.#serve()
  }

  /** If a key has another type, the command runs at once: it reports that, or takes from an earlier key. */
  #welcome(waiter: Waiter): void {
    if (waiter.isOver || !waiter.isNew || !waiter.isInformed) return
    waiter.isNew = false
    const { lines, request } = waiter
    const isOther = ({ type }: KeyLine): boolean => type !== null && type !== request.wish.type
    if (lines.some(isOther)) this.#makeDue(waiter)
    for (const line of lines) this.#lines.touch(line)
  }

  #makeDue(waiter: Waiter): void {
    waiter.isDue = true
    this.#due.add(waiter)
  }

  /** Reads the local state of keys whose state is not known yet. */
  #look(): void {
    if (this.#isLooking || this.#isResting) return
    const lines = this.#lines.unknown(LOOK_KEYS)
    const [first] = lines
    if (first === undefined) return
    this.#isLooking = true
    const keys = lines.map(({ key }) => key)
    this.#host.look(first.database, keys, (states) => {
      this.#isLooking = false
      if (states === null || Buffer.isBuffer(states)) return this.#notTold(lines, states)
      lines.forEach((line, i) => {
        this.#lines.learn(line, must(states[i], 'state of a key'))
        for (const waiter of [...line.waiters]) {
          this.#welcome(waiter)
          this.#settle(waiter)
        }
      })
      this.#serveSoon()
    })
  }

  /** Waiters that have timed out can no longer get a reliable answer. An error reply goes to all waiters. */
  #notTold(lines: readonly KeyLine[], error: Buffer | null): void {
    for (const { waiters } of lines) {
      for (const waiter of [...waiters]) {
        const isOver = error !== null || waiter.ending === 'late'
        if (isOver && !waiter.isBusy) this.#over(waiter, error)
      }
    }
    this.#rest()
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
    if (this.#held === 'all' || this.#isResting) return
    if (this.#lines.isIgnorant) this.#look()
    for (const line of this.#lines.takeTouched()) this.#serveLine(line)
    for (const waiter of [...this.#due]) {
      const isHeld = this.#held !== null && waiter.request.wish.isTaking
      if (!isHeld && !waiter.isBusy && !waiter.isOver) this.#give(waiter, null)
    }
    for (const waiter of [...this.#late]) this.#settle(waiter)
  }

  #serveLine(line: KeyLine): void {
    for (const waiter of line.waiters) {
      const { isTaking, type } = waiter.request.wish
      // A command was refused synchronously, and nothing else would revisit this queue.
      if (this.#isResting) return this.#lines.touch(line)
      if (isTaking && line.members <= line.underWay) return
      if (isTaking && this.#held !== null) continue
      if (line.type !== type || waiter.isBusy || waiter.isOver) continue
      if (isTaking) this.#give(waiter, line)
      else if (line.changedAt > waiter.givenAt) this.#makeDue(waiter)
    }
  }

  #give(waiter: Waiter, cause: KeyLine | null): void {
    const refusal = waiter.request.refusal()
    if (refusal !== null) return this.#over(waiter, refusal)
    waiter.isBusy = true
    waiter.isDue = false
    this.#due.delete(waiter)
    waiter.givenAt = this.#lines.changes
    waiter.givenMs = this.#host.clock.monotonicMs()
    waiter.cause = cause
    if (cause !== null) cause.underWay++
    this.#host.give(waiter.request, (result) => this.#answered(waiter, result))
  }

  #answered(waiter: Waiter, { reply, error }: Result): void {
    const { cause, lines, request } = waiter
    waiter.isBusy = false
    waiter.cause = null
    if (cause !== null) this.#release(cause)
    if (isPassing(reply, error)) return this.#refused(waiter, cause)
    if (isUnknown(reply, error)) return this.#over(waiter, null)
    if (isErrorReply(reply)) return this.#over(waiter, reply)
    if (!isNull(reply)) return this.#served(waiter, reply)
    waiter.isConfirmed = true
    for (const line of lines) {
      // The count included elements that have expired but are not removed yet, which no command can find.
      if (!request.wish.isTaking) {
        if (line.changedAt > waiter.givenAt) this.#makeDue(waiter)
      } else if (line.isKnown && line.type === request.wish.type) line.members = 0
    }
    this.#settle(waiter)
    if (waiter.isDue) this.#serveSoon()
  }

  /** A command for this key was answered, so more elements may be available to other waiters. */
  #release(line: KeyLine): void {
    line.underWay--
    if (line.members <= line.underWay) return
    this.#lines.touch(line)
    this.#serveSoon()
  }

  #served(waiter: Waiter, reply: Buffer): void {
    const { request } = waiter
    const { database } = request.command
    const isReturned = waiter.ending === 'gone' && request.wish.takenFrom !== 'nowhere'
    if (isReturned) {
      const expiryOf = (key: ByteString): number => this.#lines.find(database, key)?.expiresAt ?? 0
      this.#returning++
      this.#host.putBack(request, reply, expiryOf, () => {
        this.#returning--
        this.#finishClosing()
      })
    }
    this.#over(waiter, isReturned ? null : reply, waiter.givenMs)
  }

  /** The waiter keeps its position in the queues and tries again. */
  #refused(waiter: Waiter, cause: KeyLine | null): void {
    if (cause === null) this.#makeDue(waiter)
    // It was skipped in all its queues while its command was in flight.
    for (const line of waiter.lines) this.#lines.touch(line)
    this.#settle(waiter)
    this.#rest()
  }

  #rest(): void {
    if (this.#isResting) return
    this.#isResting = true
    this.#host.clock.setTimer(REST_MS, () => {
      this.#isResting = false
      this.#serve()
    })
  }

  #end(waiter: Waiter, ending: Ending): void {
    // A disconnected client gets no reply in any case, and a node that shuts down confirms no timeouts.
    if (waiter.ending === 'gone' || (waiter.ending === 'closing' && ending !== 'gone')) return
    waiter.ending = ending
    if (ending === 'late' && this.#lines.isTouched) this.#serve()
    this.#settle(waiter)
  }

  /** Carries out the waiter's ending, once it has no command in flight. */
  #settle(waiter: Waiter): void {
    if (waiter.isBusy || waiter.isOver || waiter.ending === null) return
    if (waiter.ending === 'unblocked') return this.#over(waiter, UNBLOCKED)
    if (waiter.ending !== 'late') return this.#over(waiter, null)
    if (waiter.isConfirmed) return this.#over(waiter, NULL_ARRAY_REPLY)
    this.#late.add(waiter)
    if (waiter.isAsking || !waiter.isInformed) return
    waiter.isAsking = true
    // With an element available but no majority, it would wait forever. Only a new round proves a majority.
    const sinceMs = waiter.hasChance ? this.#host.clock.monotonicMs() : waiter.beganMs
    this.#confirmation.since(sinceMs, (isConfirmed) => this.#judged(waiter, isConfirmed))
  }

  /**
   * C15: a null reply is a read, so it requires a confirmed state that has nothing for the waiter. If there is an
   * element after all, the waiter is checked again after that element has been served.
   */
  #judged(waiter: Waiter, isConfirmed: boolean): void {
    waiter.isAsking = false
    if (isConfirmed && this.#lines.isTouched) this.#serve()
    if (waiter.isBusy || waiter.isOver) return
    if (!isConfirmed) this.#over(waiter, null)
    else if (waiter.isInformed && !waiter.hasChance) this.#over(waiter, NULL_ARRAY_REPLY)
  }

  #over(waiter: Waiter, reply: Buffer | null, sinceMs = this.#host.clock.monotonicMs()): void {
    assert(!waiter.isOver, 'Who waited was told twice')
    waiter.isOver = true
    waiter.timer?.cancel()
    this.#late.delete(waiter)
    this.#due.delete(waiter)
    this.#lines.leave(waiter)
    this.#waiters.delete(waiter.request.session)
    this.#bytes -= waiter.bytes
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

function isPassing(reply: Buffer, error: ErrorCode | null): boolean {
  if (error !== null) return PASSING.includes(error)
  return isErrorReply(reply) && reply.toString('latin1', 1).startsWith(errors.OVERLOADED.resp)
}

function isUnknown(reply: Buffer, error: ErrorCode | null): boolean {
  if (error !== null) return errors[error].effect !== 'none'
  return isErrorReply(reply) && reply.toString('latin1', 1).startsWith(errors.UNKNOWN_OUTCOME.resp)
}
