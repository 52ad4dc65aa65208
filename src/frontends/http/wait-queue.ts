/**
 * Queue of requests that wait for capacity (R20), in FIFO order for each account. Each waits until it fits, its client
 * disconnects, or it times out. Meanwhile its socket is not read.
 */
import type { Socket } from 'node:net'
import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import { AccountQueue } from '../../api/account-queue.ts'
import { type Principal, ROOT } from '../../api/execute.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'

interface Waiter {
  readonly socket: Socket
  readonly hasRoom: () => boolean
  readonly go: (isAdmitted: boolean) => void
  readonly timer: Timer
  readonly claim: PoolClaim
}

export class WaitQueue {
  readonly #clock: Clock
  readonly #waitMs: number
  readonly #waiters: AccountQueue<Waiter>
  readonly #pool = new AccountPool({ node: limits.httpWaitingRequests })

  /** The account for which `roomFor` is largest goes first. */
  constructor(clock: Clock, waitMs: number, roomFor: (principal: Principal) => number = () => 0) {
    this.#waiters = new AccountQueue(roomFor)
    this.#clock = clock
    this.#waitMs = waitMs
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  /** Calls `go` once, synchronously if there is room and it is next. False means that it was rejected. */
  enter(socket: Socket, hasRoom: () => boolean, go: (isAdmitted: boolean) => void, principal = ROOT): void {
    if (this.#waiters.isNext(principal) && hasRoom()) return go(true)
    const claim = this.#pool.claim(principal, 1)
    if (claim === null) return go(false)
    const timer = this.#clock.setTimer(this.#waitMs, () => this.#timeOut(waiter))
    const waiter: Waiter = { socket, hasRoom, go, timer, claim }
    this.#waiters.add(waiter, principal)
  }

  /** Call this when there may be room again. */
  advance(): void {
    for (let next = this.#waiters.first(); next !== null; next = this.#waiters.first()) {
      const waiter = next.item
      const isGone = waiter.socket.destroyed
      if (!isGone && !waiter.hasRoom()) return
      this.#dismiss(waiter, !isGone)
    }
  }

  #timeOut(waiter: Waiter): void {
    this.#dismiss(waiter, false)
    // It may have been blocking the head of the queue.
    this.advance()
  }

  #dismiss(waiter: Waiter, isAdmitted: boolean): void {
    if (!this.#waiters.delete(waiter)) return
    waiter.timer.cancel()
    waiter.claim.release()
    waiter.go(isAdmitted)
  }
}
