/**
 * The retry policy of the commands that copy data, on both ports: a failover, a restart or a lost quorum only costs
 * time. It decides how long a request is repeated, and with which error the command gives up.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { CliError, exitCodes } from '../remote/cli-error.ts'

const PAUSE_MS = 100
const REPORT_AFTER_MS = 5_000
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

/** A write may or may not have been applied. */
export class UnknownOutcome extends Error {
  override readonly name = 'UnknownOutcome'
}

export interface Answered<T> {
  readonly value: T
  /** An earlier attempt may have taken effect, and may have written what exists now. */
  readonly isRepeated: boolean
}

export interface RetryOptions {
  /**
   * The command writes only what is absent, so running it again resumes the work, and no outcome has to be known. It
   * waits for as long as any of its requests succeeds. Otherwise each request has its own time limit.
   */
  readonly isResumable?: boolean
  readonly abort?: AbortSignal
  /** Is told when a request has waited for long. */
  readonly listener?: { note(text: string): void }
  readonly nowMs?: () => number
}

/** What the attempts of a request have shown so far. */
export interface AttemptHistory {
  readonly mayHaveTaken?: boolean
  /** Every address has failed, and no node has ever answered. */
  readonly isUnreachable?: boolean
}

/** Waits until the next attempt is due, or throws to give up. */
export type BeforeRetry = (failure: Error, history?: AttemptHistory) => Promise<void>

export class RetryPolicy {
  readonly isResumable: boolean
  readonly abort: AbortSignal | undefined
  readonly #listener: RetryOptions['listener']
  readonly #nowMs: () => number
  #answeredMs = 0
  #isClosed = false

  constructor({ isResumable = false, abort, listener, nowMs = () => performance.now() }: RetryOptions) {
    this.isResumable = isResumable
    this.abort = abort
    this.#listener = listener
    this.#nowMs = nowMs
  }

  /** Starts the clock of one request. */
  begin(): BeforeRetry {
    const startMs = this.#nowMs()
    let isReported = false
    return async ({ message }, history = {}) => {
      const waitedMs = this.#nowMs() - Math.max(startMs, this.#answeredMs)
      this.#checkGiveUp(message, history, waitedMs > GIVE_UP_MS)
      if (!isReported && waitedMs > REPORT_AFTER_MS)
        this.#listener?.note(`Waiting for the cluster: ${message}`)
      isReported = waitedMs > REPORT_AFTER_MS
      await pause(PAUSE_MS)
    }
  }

  /** Records a success, which restarts the clocks of all requests of a resumable command. */
  answered(): void {
    if (this.isResumable) this.#answeredMs = this.#nowMs()
  }

  /** No request is retried after this. */
  close(): void {
    this.#isClosed = true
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
        await beforeRetry(error, { mayHaveTaken: isRepeated })
      }
    }
  }

  #checkGiveUp(reason: string, { mayHaveTaken, isUnreachable }: AttemptHistory, isLate: boolean): void {
    const { isResumable } = this
    const isAborted = this.abort?.aborted === true
    if (mayHaveTaken && !isResumable && (isLate || isAborted)) throw new UnknownOutcome(reason)
    if (isAborted || this.#isClosed)
      throw new CliError(exitCodes.interrupted, `Interrupted while waiting for the cluster: ${reason}`)
    if (isLate) {
      const what = `The cluster has not accepted a request for ${GIVE_UP_MS / 1000} s: ${reason}`
      throw new CliError(exitCodes.noQuorum, what, isResumable ? 'run the same command again to resume' : '')
    }
    if (isUnreachable && !isResumable) {
      const remedy = 'use -u http://HOST:PORT with a node whose HTTP port is reachable from this machine'
      throw new CliError(exitCodes.unreachable, `Cannot connect to ${reason}`, remedy)
    }
  }
}
