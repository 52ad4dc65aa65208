/** StatementServices: the pools and plan caches that all statements on a node share. */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { SqlRequest } from '../../api/sql.ts'
import { SqlDispatcher } from '../execute.ts'
import type { DestinationDeps } from '../forwarding/destination.ts'
import { ReviewTimer } from '../forwarding/review-timer.ts'
import type { QueryHost } from '../host.ts'
import { type QueryDeps, selectPlans } from '../reads/select.ts'
import { SqlReads } from '../scans/reads.ts'
import type { SessionState } from '../session/session-state.ts'

export interface StatementServices extends QueryDeps, DestinationDeps {
  readonly dispatcher: SqlDispatcher
  readonly reviews: ReviewTimer
}

/** `specOf` is passed in, because the rows of the statement table use these services. */
export function statementServices(host: QueryHost, specOf: DestinationDeps['specOf']): StatementServices {
  const reads = new SqlReads(host)
  const selects = selectPlans(host)
  const dispatcher = new SqlDispatcher(host, reads, selects)
  return { host, reads, selects, dispatcher, specOf, reviews: new ReviewTimer(host.clock) }
}

/** Whose statements an executor runs. */
export interface ExecutionScope {
  readonly services: StatementServices
  readonly session: SessionState
  readonly client: Pick<
    SqlRequest,
    'dialect' | 'database' | 'namespace' | 'address' | 'isRootOpen' | 'isSecure'
  >
  readonly options: ExecuteOptions
  /** The session ends with its HTTP request. */
  readonly isRequest: boolean
}
