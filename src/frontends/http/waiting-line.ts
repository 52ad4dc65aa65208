/**
 * FIFO queue of requests that wait for capacity (R20). Each waits until it fits, its client disconnects, or it times
 * out. Meanwhile its socket is not read.
 */
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'

interface Visitor {
  readonly socket: Socket
  readonly hasRoom: () => boolean
  readonly go: (isLetIn: boolean) => void
  readonly timer: Timer
}

export class WaitingLine {
  readonly #clock: Clock
  readonly #waitMs: number
  readonly #visitors = new Set<Visitor>()

  constructor(clock: Clock, waitMs: number) {
    this.#clock = clock
    this.#waitMs = waitMs
  }

  get isEmpty(): boolean {
    return this.#visitors.size === 0
  }

  /** Calls `go` once, synchronously if there is room and the queue is empty. False means that it was rejected. */
  enter(socket: Socket, hasRoom: () => boolean, go: (isLetIn: boolean) => void): void {
    if (this.isEmpty && hasRoom()) return go(true)
    if (this.#visitors.size >= limits.httpWaitingRequests) return go(false)
    const timer = this.#clock.setTimer(this.#waitMs, () => this.#turnAway(visitor))
    const visitor: Visitor = { socket, hasRoom, go, timer }
    this.#visitors.add(visitor)
  }

  /** Call this when there may be room again. */
  advance(): void {
    for (const visitor of this.#visitors) {
      const isGone = visitor.socket.destroyed
      if (!isGone && !visitor.hasRoom()) return
      this.#dismiss(visitor, !isGone)
    }
  }

  #turnAway(visitor: Visitor): void {
    this.#dismiss(visitor, false)
    // It may have been blocking the head of the queue.
    this.advance()
  }

  #dismiss(visitor: Visitor, isLetIn: boolean): void {
    if (!this.#visitors.delete(visitor)) return
    visitor.timer.cancel()
    visitor.go(isLetIn)
  }
}
