/**
 * Memory budget for one class of HTTP responses (R20). A response holds a claim from before it is built until the
 * client has read it or disconnected, and releases it exactly once. Responses that find no room queue up, with a
 * timeout. Meanwhile stalled clients are disconnected, so that they cannot starve the others.
 */
import type { Socket } from 'node:net'
import { AccountQueue } from '../../../api/account-queue.ts'
import type { Principal } from '../../../api/execute.ts'
import type { Clock, Timer } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'
import type { BudgetHolder, BudgetShare } from '../../gate/byte-budget.ts'
import { principalOfSocket } from '../socket-principal.ts'
import { onResponseEnd, type PendingResponse } from './response-end.ts'

/** How often clients are checked while memory is tight. */
export const CHECK_MS = 250
/** A client that reads nothing for this many checks is stalled. Time would be unfair: a busy node stalls clients. */
export const STALLED_CHECKS = 16

/** A response that waits for room. */
export interface MemoryWaiter {
  readonly bytes: number
  /** Called once, when there is room. */
  readonly go: () => void
}

/** The memory that one response holds. */
export class MemoryClaim implements BudgetHolder {
  readonly #share: ResponseShare
  readonly #socket: Socket
  /** Written by the share. */
  held = 0
  #isOver = false
  /** The check count when something was last sent; NaN if nothing was. */
  #lastSentCheck = Number.NaN

  constructor(share: ResponseShare, socket: Socket) {
    this.#share = share
    this.#socket = socket
  }

  get principal(): Principal {
    return principalOfSocket(this.#socket)
  }

  get bytes(): number {
    return this.held
  }

  /** Sets the claim to `bytes`, whether there is room or not. Does nothing after release. */
  resize(bytes: number): void {
    if (!this.#isOver) this.#share.hold(this, bytes)
  }

  /** Records progress: the client has read the earlier output and is being sent more. */
  sent(): void {
    this.#lastSentCheck = this.#share.checks
    this.#share.renew(this)
  }

  get isStalled(): boolean {
    return this.held > 0 && this.#share.checks - this.#lastSentCheck >= STALLED_CHECKS
  }

  /** Ends the connection of a client that keeps others waiting. */
  cut(): void {
    this.release()
    // Destroy the socket, not the response: a pipelined response would stay queued and keep its memory.
    this.#socket.destroy()
  }

  /** Idempotent. */
  release(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#share.hold(this, 0)
  }
}

export class ResponseShare {
  readonly #clock: Clock
  /** Claims are ordered by last progress, oldest first. */
  readonly #share: BudgetShare<MemoryClaim>
  readonly #waiting: AccountQueue<MemoryWaiter>
  #checkTimer: Timer | null = null
  #checks = 0
  /** While true, freed memory goes to the caller of makeRoom() instead of the waiters. */
  #isCutting = false

  constructor(clock: Clock, share: BudgetShare<MemoryClaim>) {
    this.#clock = clock
    this.#share = share
    this.#waiting = new AccountQueue(share.roomFor)
    share.onRoom = () => this.#serve()
  }

  /** The total of all claims. */
  get bytes(): number {
    return this.#share.bytes
  }

  /** The number of responses that wait for room. */
  get waiting(): number {
    return this.#waiting.size
  }

  /** The number of stall checks so far. */
  get checks(): number {
    return this.#checks
  }

  isFullFor(principal: Principal): boolean {
    return this.#share.roomFor(principal) <= 0
  }

  /** Opens an empty claim, which is released when the response ends at the latest. */
  open(response: PendingResponse): MemoryClaim {
    const claim = new MemoryClaim(this, response.req.socket)
    onResponseEnd(response, () => claim.release())
    return claim
  }

  /** Opens a claim for a long-lived connection that receives messages. */
  openFor(socket: Socket): MemoryClaim {
    const claim = new MemoryClaim(this, socket)
    socket.once('close', () => claim.release())
    return claim
  }

  /** Claims `bytes` now, or returns null. The budget may be exceeded by `overdraft`. */
  claim(response: PendingResponse, bytes: number, overdraft = 0): MemoryClaim | null {
    if (!this.makeRoom(bytes - overdraft, principalOfSocket(response.req.socket))) return null
    const claim = this.open(response)
    claim.resize(bytes)
    return claim
  }

  /** Like claim(), but it does not pass the responses that are ahead of it in the queue. */
  claimInTurn(response: PendingResponse, bytes: number): MemoryClaim | null {
    return this.#waiting.isNext(principalOfSocket(response.req.socket)) ? this.claim(response, bytes) : null
  }

  /**
   * Reserves `bytes` before they are produced, waiting up to `waitMs`. `done` gets null on timeout, and is not called
   * at all if the response has ended.
   */
  reserve(
    response: PendingResponse,
    bytes: number,
    waitMs: number,
    done: (claim: MemoryClaim | null) => void,
  ): void {
    const claim = this.claimInTurn(response, bytes)
    if (claim !== null) return done(claim)
    if (this.#waiting.size >= limits.httpWaitingAnswers) return done(null)
    this.#queue(response, bytes, waitMs, done)
  }

  #queue(
    response: PendingResponse,
    bytes: number,
    waitMs: number,
    done: (claim: MemoryClaim | null) => void,
  ): void {
    let isOver = false
    const end = (): boolean => {
      const isFirst = !isOver
      isOver = true
      timer.cancel()
      this.leave(waiter)
      return isFirst
    }
    const go = (): void => {
      if (end()) done(this.claim(response, bytes))
    }
    const waiter: MemoryWaiter = { bytes, go }
    const timer = this.#clock.setTimer(waitMs, () => {
      if (end()) done(null)
    })
    this.wait(waiter, principalOfSocket(response.req.socket))
    onResponseEnd(response, end)
  }

  /** Calls the waiter's `go` when there is room, in FIFO order for each account. */
  wait(waiter: MemoryWaiter, principal: Principal): void {
    this.#waiting.add(waiter, principal)
    this.#scheduleCheck()
  }

  /** For a stream: if the account has no room now, `waiter` is queued. */
  hasRoomOrWaits(waiter: MemoryWaiter, principal: Principal): boolean {
    const isFull = this.isFullFor(principal)
    if (isFull) this.wait(waiter, principal)
    return !isFull
  }

  leave(waiter: MemoryWaiter): void {
    this.#waiting.delete(waiter)
  }

  /** Whether `bytes` more fit, after disconnecting stalled clients if needed. A lone claim always fits. */
  makeRoom(bytes: number, principal: Principal): boolean {
    if (this.#fits(bytes, principal)) return true
    this.#isCutting = true
    for (const claim of this.#share.holders) {
      if (claim.isStalled) claim.cut()
      if (this.#fits(bytes, principal)) break
    }
    this.#isCutting = false
    return this.#fits(bytes, principal)
  }

  /** Called only by claims. */
  hold(claim: MemoryClaim, bytes: number): void {
    this.#share.hold(claim, bytes)
    this.#scheduleCheck()
  }

  /** Called only by claims. */
  renew(claim: MemoryClaim): void {
    this.#share.renew(claim)
  }

  #fits(bytes: number, principal: Principal): boolean {
    return this.#share.bytes === 0 || bytes <= this.#share.roomFor(principal)
  }

  #serve(): void {
    if (this.#isCutting) return
    for (let next = this.#waiting.first(); next !== null; next = this.#waiting.first()) {
      const { item: waiter, principal } = next
      if (!this.#fits(waiter.bytes, principal)) return
      this.#waiting.delete(waiter)
      waiter.go()
    }
  }

  #scheduleCheck(): void {
    const isNeeded = this.#waiting.size > 0 || this.#share.bytes > this.#share.room
    if (isNeeded) this.#checkTimer ??= this.#clock.setTimer(CHECK_MS, () => this.#check())
  }

  /** Stalls raise no event, so they must be polled for. */
  #check(): void {
    this.#checkTimer = null
    this.#checks++
    const first = this.#waiting.first()
    if (first !== null) {
      this.makeRoom(first.item.bytes, first.principal)
      this.#serve()
    }
    this.#scheduleCheck()
  }
}
