/** QueryRequests: how a running query waits for a lock or for the log, one request at a time. */

import type { ExecuteOptions } from '../../api/execute.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { drive } from './driver.ts'
import type { StatementOutcome } from './outcome.ts'
import type { PausedQueries } from './paused-queries.ts'
import type { RunControl } from './run-control.ts'

/** One attempt of a query. */
export interface WaitingQuery {
  readonly ready: () => void
  /** Null without a snapshot of its own. If the query reads again after this, it starts over on a new snapshot. */
  readonly releaseSnapshot: (() => void) | null
  readonly heldBytes: () => number
}

export type RequestFailure = Exclude<StatementOutcome, { readonly kind: 'result' }>

interface Requester {
  readonly options: ExecuteOptions
  readonly control: RunControl
}

export class QueryRequests {
  /** It replaces the outcome of the query, which only learns that it must stop. */
  failure: RequestFailure | null = null
  readonly #paused: PausedQueries
  readonly #call: Requester
  readonly #query: WaitingQuery
  /** Set while a request is unanswered: what to call after it. */
  #afterRequest: (() => void) | null = null

  constructor(paused: PausedQueries, call: Requester, query: WaitingQuery) {
    this.#paused = paused
    this.#call = call
    this.#query = query
  }

  /**
   * Runs `request` to its end, even if the query is canceled meanwhile, and throws what it throws. The query ends only
   * after that. `ownBytes` is what the caller holds while it waits.
   */
  *perform<Answer>(request: Pauses<Answer>, ownBytes = 0): Pauses<Answer> {
    const end = yield* this.send<{ answer: Answer } | { thrown: unknown }>(
      (done) =>
        drive(
          this.#paused.scheduler,
          request,
          (answer) => done({ answer }),
          (thrown) => done({ thrown }),
        ),
      ownBytes,
    )
    if ('thrown' in end) throw end.thrown
    return end.answer
  }

  /** The holder of a lock may need a snapshot to finish, so the query gives up its own if there is no other room. */
  *send<Answer>(
    request: (done: (answer: Answer) => void) => void,
    ownBytes = 0,
  ): Generator<'waiting', Answer, void> {
    const { control, options } = this.#call
    const { ready, releaseSnapshot } = this.#query
    let withdraw: (() => void) | null = null
    const heldBytes = this.#query.heldBytes() + ownBytes
    control.heldBytes += heldBytes
    const answers: Answer[] = []
    request((answer) => {
      const then = this.#afterRequest
      answers.push(answer)
      control.heldBytes -= heldBytes
      this.#afterRequest = null
      withdraw?.()
      then?.()
    })
    if (answers.length === 0) {
      this.#afterRequest = ready
      if (releaseSnapshot !== null) withdraw = this.#paused.offerSnapshot(releaseSnapshot, options.principal)
    }
    while (answers.length === 0) yield 'waiting'
    return answers[0] as Answer
  }

  /** Returns the error to throw, so that the query ends with `failure`. */
  stop(failure: RequestFailure): SqlFailure {
    this.failure ??= failure
    return new SqlFailure('CANCELED')
  }

  /** A canceled query can end while a request is unanswered. `done` is called once none is. */
  close(done: () => void): void {
    if (this.#afterRequest === null) done()
    else this.#afterRequest = done
  }
}
