/**
 * Lock batching for ENABLE and DISABLE TRIGGER ALL (P21). Rails sends one of these for every table in one message, and
 * each would need a command for its lock. So the first also takes the locks of those that directly follow it. It takes
 * them in order and stops at the first that is busy, so no statement waits for its lock while it holds a later one.
 */

import { type LockRequest, tableLock } from '../../engine/locks/lock-request.ts'
import { isSameTable } from '../../sql/ddl/create-table.ts'
import { withTriggerMode } from '../../sql/ddl/triggers.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { StatementCall } from '../call.ts'
import { leadingLocks } from '../locks/lock-order.ts'
import { unlessFailed } from '../runtime/outcome.ts'

/** Bounds the work of one statement. */
const STATEMENTS_MAX = 128

export function locksAhead(call: StatementCall): readonly LockRequest[] {
  const requests: LockRequest[] = []
  const { statements, nextIndex } = call.control
  for (const parsed of [call.parsed, ...(statements?.slice(nextIndex, nextIndex + STATEMENTS_MAX) ?? [])]) {
    const own = unlessFailed(() => locksOfSwitch(call, parsed))
    if (own === undefined) break
    requests.push(...own)
  }
  return requests
}

/** Undefined for any other statement, and for one that will have to wait. Throws SqlFailure if it is not authorized. */
function locksOfSwitch(call: StatementCall, parsed: ParsedStatement): readonly LockRequest[] | undefined {
  const { statement } = parsed
  if (statement.kind !== 'alter table') return undefined
  const [change, other] = statement.changes
  if (change?.kind !== 'trigger mode' || change.target !== 'all' || other !== undefined) return undefined
  const { actor, definitions, executor } = call
  executor.authorizeCall({ actor, parsed }, call)
  const table = lookUpRelation(call, statement.table)
  if (table === null || !isTable(table) || table.kind === 'system' || isBeingChanged(table)) return undefined
  if (isSameTable(table, withTriggerMode(table, change, definitions))) return []
  return [...leadingLocks(definitions, [table]), tableLock(table, 'exclusive')]
}
