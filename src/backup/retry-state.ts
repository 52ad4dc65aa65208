/** The retry state of a recurring task: exponential backoff while it fails, and one log line per kind of failure. */
import { type Backoff, backoffMs } from '../lib/backoff.ts'
import type { Clock } from '../lib/clock.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import { NOT_WANTED } from './leader-destination.ts'

const BACKOFF: Backoff = { initialMs: 5_000, maxMs: 15 * 60_000 }
/** The error is sent to every node once a second. */
const ERROR_LENGTH_MAX = 1_000

export interface RetryStateOptions {
  readonly logger: Logger
  readonly clock: Pick<Clock, 'monotonicMs'>
  /** The backup destination, for messages. */
  readonly location: string
  /** The upper bound of the backoff. */
  readonly maxPauseMs: number
  /** The log messages for a failure and for the recovery from it. */
  readonly failed: string
  readonly works: string
  /** Their log events are `<task>_failed` and `<task>_recovered`. */
  readonly task: 'backup' | 'backup_retention' | 'log_archive'
}

export class RetryState {
  readonly #options: RetryStateOptions
  #retries = 0
  #nextMs = 0
  /** The code of the last logged failure; null while the task works. */
  #loggedCode: string | null = null
  failures = 0
  /** The message of the last attempt's error; null while the task works. */
  error: string | null = null

  constructor(options: RetryStateOptions) {
    this.#options = options
  }

  get isFailing(): boolean {
    return this.#loggedCode !== null
  }

  get mayTry(): boolean {
    return this.#options.clock.monotonicMs() >= this.#nextMs
  }

  /** Resets the backoff, so that the next attempt may start at once. */
  restart(): void {
    this.#nextMs = 0
    this.#retries = 0
  }

  /** Records the outcome of an attempt; null is success. NOT_WANTED counts as neither success nor failure. */
  ended(error: Error | null): void {
    if (error === null) this.#succeeded()
    else if (errorCode(error) !== NOT_WANTED) this.#failed(error)
  }

  #failed(error: Error): void {
    const { logger, clock, location, maxPauseMs, failed, task } = this.#options
    this.failures++
    this.error = error.message.slice(0, ERROR_LENGTH_MAX)
    this.#nextMs = clock.monotonicMs() + Math.min(backoffMs(BACKOFF, this.#retries++), maxPauseMs)
    const code = errorCode(error)
    if (code === this.#loggedCode) return
    this.#loggedCode = code
    logger.error(failed, { event: `${task}_failed`, place: location, error: error.message })
  }

  #succeeded(): void {
    const { logger, location, works, task } = this.#options
    this.restart()
    this.error = null
    if (this.#loggedCode === null) return
    this.#loggedCode = null
    logger.info(works, { event: `${task}_recovered`, place: location })
  }
}
