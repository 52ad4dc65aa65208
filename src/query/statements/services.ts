/** StatementServices: the pools and plan caches that all statements on a node share. */

import type { RunStatement } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { explainRunner } from '../reads/explain.ts'
import { selectPlans } from '../reads/select.ts'
import { SqlReads } from '../scans/reads.ts'
import { SqlDispatcher } from '../writes/dispatcher.ts'
import type { WriteDeps } from '../writes/statement-part.ts'

export interface StatementServices extends WriteDeps {
  readonly dispatcher: SqlDispatcher
  readonly explain: RunStatement
}

export function statementServices(host: QueryHost): StatementServices {
  const reads = new SqlReads(host)
  const selects = selectPlans(host)
  const dispatcher = new SqlDispatcher(host, reads, selects)
  const explain = dispatcher.explain(explainRunner(host, reads, selects))
  return { host, reads, selects, dispatcher, explain }
}
