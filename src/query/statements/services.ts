/** StatementServices: the pools and plan caches that all statements on a node share. */

import type { RunStatement } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { explainRunner } from '../reads/explain.ts'
import { selectPlans } from '../reads/select.ts'
import { SqlReads } from '../scans/reads.ts'
import type { WriteDeps } from '../writes/statement-part.ts'
import { SqlWrites } from '../writes/writes.ts'

export interface StatementServices extends WriteDeps {
  readonly writes: SqlWrites
  readonly explain: RunStatement
}

export function statementServices(host: QueryHost): StatementServices {
  const reads = new SqlReads(host)
  const selects = selectPlans(host)
  const writes = new SqlWrites(host, reads, selects)
  const explain = writes.explain(explainRunner(host, reads, selects))
  return { host, reads, selects, writes, explain }
}
