/** One thing that is tried again and again: with growing pauses while it fails, and told once until it works again. */
import { type Backoff, backoffMs } from '../lib/backoff.ts'
import type { Clock } from '../lib/clock.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import { NOT_WANTED } from './leader-destination.ts'

const BACKOFF: Backoff = { initialMs: 5_000, maxMs: 15 * 60_000 }

export interface AttemptsOptions {
  readonly logger: Logger
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** For messages: where it is tried. */
  readonly place: string
  /** The longest pause that makes sense. */
  readonly longestMs: number
  /** What the log says when it fails, and when it works again. */
  readonly failed: string
  readonly works: string
}

export class Attempts {
  readonly #options: AttemptsOptions
  #retries = 0
  #nextMs = 0
  /** Of the failure that was told last; null: it works. */
  #toldCode: string | null = null
  failures = 0

  constructor(options: AttemptsOptions) {
    this.#options = options
  }

  get isFailing(): boolean {
    return this.#toldCode !== null
  }

  get mayTry(): boolean {
    return this.#options.clock.monotonicMs() >= this.#nextMs
  }

  /** Whatever failed before: it may be tried at once. */
  restart(): void {
    this.#nextMs = 0
    this.#retries = 0
  }

  /** Null: it worked. NOT_WANTED says nothing of it. */
  ended(error: Error | null): void {
    if (error === null) this.#succeeded()
    else if (errorCode(error) !== NOT_WANTED) this.#failed(error)
  }

  #failed(error: Error): void {
    const { logger, clock, place, longestMs, failed } = this.#options
    this.failures++
    this.#nextMs = clock.monotonicMs() + Math.min(backoffMs(BACKOFF, this.#retries++), longestMs)
    const code = errorCode(error)
    if (code === this.#toldCode) return
    this.#toldCode = code
    logger.error(failed, { place, error: error.message })
  }

  #succeeded(): void {
    const { logger, place, works } = this.#options
    this.restart()
    if (this.#toldCode === null) return
    this.#toldCode = null
    logger.info(works, { place })
  }
}
