/**
 * Poll extension: lets the event loop poll for I/O several times before timers and deferred calls run.
 *
 * libuv accepts only one connection per listener and poll, so a busy node would take a whole iteration for each client
 * in its accept queue. Further polls are cheap while the callbacks are held, because most connected clients are waiting
 * for the replies that those callbacks produce. To a user of the Clock, all these polls are one iteration's I/O. The
 * held callbacks then run as one callback of the event loop, so their microtasks run after the last of them.
 */
import { TokenBucket } from '../../lib/token-bucket.ts'

/** No further poll begins once a callback is this late, so a flood of connections cannot hold back heartbeats. */
export const EXTENSION_MS = 20
/**
 * The rate limit for extra polls. Long work gets a fixed time per iteration, so clients that keep reconnecting must not
 * lengthen every iteration.
 */
export const POLL_BURST = 4_096
export const POLLS_PER_SECOND = 100

export class PollExtension {
  /** The check after the next poll; null if there is no extension. */
  #check: NodeJS.Immediate | null = null
  #isRequested = false
  #untilMs = 0
  readonly #held: (() => void)[] = []
  readonly #polls = new TokenBucket(POLL_BURST, POLLS_PER_SECOND)

  /** From an I/O callback: asks for one more poll. Requests above the rate limit are ignored. */
  request(): void {
    const nowMs = performance.now()
    if (!this.#polls.take(nowMs)) return
    this.#isRequested = true
    if (this.#check !== null) return
    this.#untilMs = nowMs + EXTENSION_MS
    this.#check = setImmediate(this.#afterPoll)
  }

  /** Calls `fn` now, or at the end of the current extension. A timer passes the time at which it became due. */
  readonly run = (fn: () => void, dueMs = Number.POSITIVE_INFINITY): void => {
    if (this.#check === null) return fn()
    this.#held.push(fn)
    this.#untilMs = Math.min(this.#untilMs, dueMs + EXTENSION_MS)
    if (performance.now() < this.#untilMs) return
    clearImmediate(this.#check)
    this.#end()
  }

  readonly #afterPoll = (): void => {
    if (!this.#isRequested || performance.now() >= this.#untilMs) return this.#end()
    this.#isRequested = false
    this.#check = setImmediate(this.#afterPoll)
  }

  #end(): void {
    this.#check = null
    for (const fn of this.#held.splice(0)) fn()
  }
}
