/**
 * Backpressure (R20): stops reading a connection while it, or the whole node, has too many commands in flight or too
 * much unsent output. Buffered input is processed on resumption. A little is still read, because that is the only way
 * to notice a disconnect.
 */

import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import type { FrontendContext } from '../context.ts'
import type { InFlight } from '../gate/in-flight.ts'
import type { ReplyBudget } from '../gate/reply-budget.ts'
import type { Flushable } from './flush-list.ts'

/** The state of a connection's replies that backpressure depends on. */
export interface ReplyBacklog {
  /** The number of unsent replies. */
  readonly length: number
  /** Unsent bytes. */
  readonly bytes: number
  /** The bytes charged to the node's budget. */
  readonly held: number
}

export class Backpressure {
  readonly #socket: Socket
  readonly #replies: ReplyBacklog
  readonly #waiter: Flushable
  readonly #inFlight: InFlight
  readonly #principal: Principal | null
  readonly #budget: ReplyBudget
  /** No new command is started. */
  #isPaused = false
  /** Bytes received since the pause began. */
  #aheadBytes = 0
  /** Too many bytes arrived during the pause, so the socket is paused too. */
  #isSocketPaused = false
  /** No more input is processed: the client has half-closed, or the node is shutting down. */
  hasEnded = false

  /** `waiter` is flushed when the in-flight limit has room again. Only a SQL connection has a `principal`. */
  constructor(
    socket: Socket,
    frontend: FrontendContext,
    replies: ReplyBacklog,
    waiter: Flushable,
    principal: Principal | null = null,
  ) {
    this.#principal = principal
    this.#socket = socket
    this.#replies = replies
    this.#waiter = waiter
    this.#inFlight = frontend.gate.inFlight
    this.#budget = frontend.gate.replies
  }

  /** No further command may be begun now. */
  get isCongested(): boolean {
    const { length, bytes, held } = this.#replies
    if (length >= limits.pipelineCommands || bytes > limits.replyQueueBytes) return true
    return this.#isFlightFull() || (held > 0 && this.#budget.isTight)
  }

  #isFlightFull(): boolean {
    return this.#principal === null ? this.#inFlight.isFull : this.#inFlight.isFullFor(this.#principal)
  }

  /** Keeps draining the socket so that it can close cleanly. */
  end(): void {
    this.hasEnded = true
    this.#isSocketPaused = false
    this.#socket.resume()
  }

  /** Call this after `bytes` were received and processed. */
  onBytes(bytes: number): void {
    if (!this.#isPaused || this.hasEnded) return
    this.#aheadBytes += bytes
    if (this.#aheadBytes < this.#socket.readableHighWaterMark) return
    this.#isSocketPaused = true
    // Pause every time: the code that hands over a socket may resume it after its first bytes were processed.
    this.#socket.pause()
  }

  /** Pauses or resumes reading. On resumption `pump` first processes buffered input, and may pause again. */
  regulate(mustWait: boolean, pump: () => void): void {
    if (mustWait || this.isCongested) {
      if (this.#isFlightFull()) this.#inFlight.awaitRoom(this.#waiter)
      return this.stop()
    }
    if (!this.#isPaused) return
    this.#isPaused = false
    pump()
    if (this.#isPaused) return
    this.#aheadBytes = 0
    if (!this.#isSocketPaused) return
    this.#isSocketPaused = false
    this.#socket.resume()
  }

  /** Starts no command until regulate() resumes. */
  stop(): void {
    this.#isPaused = true
  }
}
