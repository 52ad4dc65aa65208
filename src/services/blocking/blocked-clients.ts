/**
 * Clients of this node that wait until a key has something for them. Waiting is this node's business alone: the log has
 * only the commands that take elements, and those are given when this node's own state has an element for somebody
 * (C14). Who came first goes first.
 *
 * Invariants: a client has one command under way at most, and nothing becomes of it before that is answered; so what
 * was taken for it is either its reply or goes back (C16).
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

/** What the cluster has refused is not given again before. */
const REST_MS = 100
/** Keys of one look at the state. */
const LOOK_KEYS = 256
const OVERLOADED = errorCodeReply('OVERLOADED', 'too much waits at it')
/** One client must not keep all others from waiting. */
const ONE_BYTES = limits.waitingBytes / 64
const TOO_LARGE = errorCodeReply('TOO_LARGE', 'what one client waits for takes 1 MiB at most')
const UNBLOCKED = errorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK')
/** Refusals that say nothing of the command, but of this moment. */
const PASSING: readonly ErrorCode[] = [
  'NO_LEADER',
  'NO_QUORUM',
  'NOT_READY',
  'SHUTTING_DOWN',
  'OVERLOADED',
  'ACCOUNT_CHANGED',
]

/** What waiting asks of the node. */
export interface WaitingHost {
  readonly clock: Clock
  /** Once it has left this node the outcome of a command is awaited, however long that takes. */
  readonly give: (request: WaitRequest, done: (result: Result) => void) => void
  /** What this node's state has there now, in the order of the keys; null: it does not tell now. Or an error reply. */
  readonly look: (
    database: number,
    keys: readonly ByteString[],
    done: (states: readonly KeyState[] | Buffer | null) => void,
  ) => void
  /** A read round; behind the commands that `session` has given, unless it is null. */
  readonly confirm: (session: Session | null, done: (isConfirmed: boolean) => void) => void
  /** The session has given writes that are not answered. */
  readonly isAhead: (session: Session) => boolean
  /** Gives back what was taken for somebody who is gone; `done` when that is settled. */
  readonly putBack: (request: WaitRequest, reply: Buffer, expiresAt: ExpiryOf, done: () => void) => void
}

/** When the key would have expired, as it was last; 0 = never. */
export type ExpiryOf = (key: ByteString) => number

export class WaitingRoom implements Waiting, EffectsListener {
  readonly #host: WaitingHost
  readonly #lines = new KeyLines()
  readonly #waiters = new Map<Session, Waiter>()
  readonly #confirmation: Confirmation
  readonly #timeOuts: TimeOuts
  /** Those whose time is over and who were not told yet. */
  readonly #late = new Set<Waiter>()
  readonly #due = new Set<Waiter>()
  #isServing = false
  #isLooking = false
  #held: 'all' | 'write' | null = null
  #isResting = false
  #returning = 0
  /** Of all who wait. */
  #bytes = 0
  /** Who waits for the end of it; null: the node does not leave. */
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
    // What it wrote itself may be of another type: it must hear of that, and not wait.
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
    // Those who take were passed by.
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

  /** What it finds there may be of another type: then its command says so, or takes from a key ahead of that. */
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

  /** Asks the state for what it has at keys that are new here. */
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

  /** Whose time is over cannot be told the truth any more; an error is for all. */
  #notTold(lines: readonly KeyLine[], error: Buffer | null): void {
    for (const { waiters } of lines) {
      for (const waiter of [...waiters]) {
        const isOver = error !== null || waiter.ending === 'late'
        if (isOver && !waiter.isBusy) this.#over(waiter, error)
      }
    }
    this.#rest()
  }

  /** Effects are told while entries are applied: what they mean is done in a turn of its own. */
  #serveSoon(): void {
    if (this.#isServing) return
    this.#isServing = true
    this.#host.clock.defer(() => {
      this.#isServing = false
      this.#serve()
    })
  }

  /** Gives as many commands as this node's state has elements, in the order of the lines. */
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
      // A command was refused within the call: nothing else would bring this line up again.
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
      // What is due and not removed yet was counted: nobody finds it.
      if (!request.wish.isTaking) {
        if (line.changedAt > waiter.givenAt) this.#makeDue(waiter)
      } else if (line.isKnown && line.type === request.wish.type) line.members = 0
    }
    this.#settle(waiter)
    if (waiter.isDue) this.#serveSoon()
  }

  /** A command that was given for its sake is answered: there may be more for others than it seemed. */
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

  /** It goes back to its place, and tries again. */
  #refused(waiter: Waiter, cause: KeyLine | null): void {
    if (cause === null) this.#makeDue(waiter)
    // It was passed by at all its keys while its command was under way.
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
    // Who is gone is told nothing, whatever else comes; and a node that leaves confirms nothing any more.
    if (waiter.ending === 'gone' || (waiter.ending === 'closing' && ending !== 'gone')) return
    waiter.ending = ending
    if (ending === 'late' && this.#lines.isTouched) this.#serve()
    this.#settle(waiter)
  }

  /** Does what is to become of the waiter, once no command of it is under way. */
  #settle(waiter: Waiter): void {
    if (waiter.isBusy || waiter.isOver || waiter.ending === null) return
    if (waiter.ending === 'unblocked') return this.#over(waiter, UNBLOCKED)
    if (waiter.ending !== 'late') return this.#over(waiter, null)
    if (waiter.isConfirmed) return this.#over(waiter, NULL_ARRAY_REPLY)
    this.#late.add(waiter)
    if (waiter.isAsking || !waiter.isInformed) return
    waiter.isAsking = true
    // For what is there it would wait for ever without a majority: only a new round tells that there is one.
    const sinceMs = waiter.hasChance ? this.#host.clock.monotonicMs() : waiter.beganMs
    this.#confirmation.since(sinceMs, (isConfirmed) => this.#judged(waiter, isConfirmed))
  }

  /**
   * C15: null is an answer about the state: a round has confirmed one that has nothing for it. Where there is something
   * after all, it is looked at again when that was given to somebody.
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
