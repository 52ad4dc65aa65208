/**
 * FIFO queue of requests that wait for capacity (R20). Each waits until it fits, its client disconnects, or it times
 * out. Meanwhile its socket is not read.
 */
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'

interface Waiter {
  readonly socket: Socket
  readonly hasRoom: () => boolean
  readonly go: (isAdmitted: boolean) => void
  readonly timer: Timer
}

export class WaitQueue {
  readonly #clock: Clock
  readonly #waitMs: number
  readonly #waiters = new Set<Waiter>()

  constructor(clock: Clock, waitMs: number) {
    this.#clock = clock
    this.#waitMs = waitMs
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  /** Calls `go` once, synchronously if there is room and the queue is empty. False means that it was rejected. */
  enter(socket: Socket, hasRoom: () => boolean, go: (isAdmitted: boolean) => void): void {
    if (this.isEmpty && hasRoom()) return go(true)
    if (this.#waiters.size >= limits.httpWaitingRequests) return go(false)
    const timer = this.#clock.setTimer(this.#waitMs, () => this.#timeOut(waiter))
    const waiter: Waiter = { socket, hasRoom, go, timer }
    this.#waiters.add(waiter)
  }

  /** Call this when there may be room again. */
  advance(): void {
    for (const waiter of this.#waiters) {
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
    waiter.go(isAdmitted)
  }
}
