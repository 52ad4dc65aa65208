/**
 * The retry policy of `restore --missing`, on both ports: a failover, a restart or a lost quorum only costs time. Every
 * request may be repeated, because only what is absent is written.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { CliError, exitCodes } from '../exit.ts'

const PAUSE_MS = 200
/** The command gives up when no request has succeeded for this long. Running it again resumes the work. */
const GIVE_UP_MS = 120_000

/** A failed attempt that may be retried. `mayHaveTaken`: it may still have taken effect. */
export class RetryableError extends Error {
  override readonly name = 'Unanswered'
  readonly mayHaveTaken: boolean

  constructor(message: string, mayHaveTaken: boolean) {
    super(message)
    this.mayHaveTaken = mayHaveTaken
  }
}

export interface Answered<T> {
  readonly value: T
  /** An earlier attempt may have taken effect, and may have written what exists now. */
  readonly isRepeated: boolean
}

/** Waits until the next attempt is due, or throws to give up. */
export type BeforeRetry = (failure: Error) => Promise<void>

export class RestoreRetryPolicy {
  readonly #nowMs: () => number
  #answeredMs = 0

  constructor(nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs
  }

  /** Starts the clock of one request. */
  begin(): BeforeRetry {
    const startMs = this.#nowMs()
    return async (failure) => {
      if (this.#nowMs() - Math.max(startMs, this.#answeredMs) > GIVE_UP_MS) throw givenUp(failure)
      await pause(PAUSE_MS)
    }
  }

  /** Records a success, which restarts the clocks of all requests. */
  answered(): void {
    this.#answeredMs = this.#nowMs()
  }

  /** Calls `attempt` again for as long as it throws a RetryableError. */
  async retry<T>(attempt: () => Promise<T>): Promise<Answered<T>> {
    const beforeRetry = this.begin()
    let isRepeated = false
    for (;;) {
      try {
        const value = await attempt()
        this.answered()
        return { value, isRepeated }
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error
        isRepeated ||= error.mayHaveTaken
        await beforeRetry(error)
      }
    }
  }
}

function givenUp({ message }: Error): CliError {
  const what = `The cluster has not accepted a request for ${GIVE_UP_MS / 1000} s: ${message}`
  return new CliError(exitCodes.noQuorum, what, 'run the same command again to resume')
}
