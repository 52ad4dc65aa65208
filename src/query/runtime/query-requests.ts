/** QueryRequests: how a running query waits for a lock or for the log, one request at a time. */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { wait } from './driver.ts'
import type { PausedQueries } from './paused-queries.ts'
import type { RunControl } from './run-control.ts'

/** One attempt of a query. */
export interface WaitingQuery {
  /** Null without a snapshot of its own. If the query reads again after this, it starts over on a new snapshot. */
  readonly releaseSnapshot: (() => void) | null
  readonly heldBytes: () => number
}

/** For work whose snapshot and memory, if it has any, cannot be given up or are counted elsewhere. */
export const NO_QUERY: WaitingQuery = { releaseSnapshot: null, heldBytes: () => 0 }

interface Requester {
  readonly options: ExecuteOptions
  readonly control: RunControl
}

export class QueryRequests {
  readonly #paused: PausedQueries
  readonly #call: Requester
  readonly #query: WaitingQuery

  constructor(paused: PausedQueries, call: Requester, query: WaitingQuery) {
    this.#paused = paused
    this.#call = call
    this.#query = query
  }

  /**
   * Runs `request` to its end, even if the query is canceled meanwhile, and throws what it throws. The query ends only
   * after that. `ownBytes` is what the caller holds while it waits.
   */
  perform<Answer>(request: Pauses<Answer>, ownBytes = 0): Pauses<Answer> {
    const { control, options } = this.#call
    const work = control.statement.holding(this.#query.heldBytes() + ownBytes, request)
    return this.#paused.waitFor(work, this.#query.releaseSnapshot, options.principal)
  }

  /** Like perform(), for a request with a callback. */
  send<Answer = void>(request: (done: (answer: Answer) => void) => void): Pauses<Answer> {
    return this.perform(wait(request))
  }
}
