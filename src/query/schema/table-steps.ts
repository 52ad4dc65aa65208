/**
 * Table steps (F23): a statement that changes several tables, one after another in one transaction. Each step can
 * validate or rewrite the rows of its table, and is planned with the schema that the earlier ones have left.
 */

import type { StatementResult } from '../../api/sql.ts'
import { tableLock } from '../../engine/locks/lock-request.ts'
import { must } from '../../lib/assert.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { type StatementCall, type TransactionCall, withNewestSchema, withoutNote } from '../call.ts'
import { runAttempts } from '../runtime/attempt-loop.ts'
import { wait } from '../runtime/driver.ts'
import { asFinal, message } from '../runtime/outcome.ts'
import { checkCanceled } from '../transaction/work.ts'
import { ddlContext, requireIdle } from './change-schema.ts'
import { requireLocks } from './draft-change.ts'
import { inSchemaTransaction, type SchemaStep } from './own-transaction.ts'
import { replaceTable } from './validation.ts'

export interface TableSteps {
  /** They are locked exclusively before the first step, so that no step waits while it holds part of the change. */
  readonly tables: readonly TableDefinition[]
  /** The first gives the result, and carries the audit note. */
  readonly steps: readonly SchemaStep[]
  /** The tables do not match each other until the last step, so no routine may use them meanwhile. */
  readonly changesColumns?: boolean
}

/** `plan` throws SqlFailure. It is called again whenever the statement has had to wait. */
export function inTableSteps(
  given: StatementCall,
  plan: (call: StatementCall) => TableSteps,
): Pauses<StatementResult> {
  return inSchemaTransaction(given, function* (call) {
    const { tables, steps, changesColumns } = plan(call)
    yield* requireIdle(call, tables)
    yield* requireExclusiveLocks(call, tables)
    const { rewrittenTables } = call.transaction
    const outerCount = rewrittenTables.length
    if (changesColumns) rewrittenTables.push(...tables)
    try {
      return yield* call.control.statement.writing(tables, runSteps(call, steps))
    } finally {
      rewrittenTables.length = outerCount
    }
  })
}

/** Locks the tables exclusively. Throws Restart if the transaction lacked one of the locks. */
export function requireExclusiveLocks(call: TransactionCall, tables: readonly TableDefinition[]): Pauses {
  const requests = tables.map((table) => tableLock(table, 'exclusive'))
  return requireLocks(call, requests)
}

/** Returns the result of the first step. After a failure, the transaction's state is as before. */
export function* runSteps(call: TransactionCall, steps: readonly SchemaStep[]): Pauses<StatementResult> {
  const { transaction } = call
  const { state } = transaction
  let first: StatementResult | null = null
  for (const [at, step] of steps.entries()) {
    const result = yield* runAttempts({
      attempt: () => runStep(at === 0 ? call : withoutNote(call), step),
      // Until a step has changed something, the statement can start again, and so be authorized again.
      restore: () => at > 0,
      recover: (thrown) => {
        transaction.restore(state)
        throw asFinal(thrown)
      },
    })
    first ??= result
  }
  return must(first, 'result of the first step')
}

function* runStep(call: TransactionCall, step: SchemaStep): Pauses<StatementResult> {
  try {
    checkCanceled(call)
    return yield* step(withNewestSchema(call))
  } finally {
    // A table can have thousands of partitions, whose steps must not keep the node busy.
    yield* wait((done) => call.transaction.host.clock.defer(done))
  }
}

/** The step that replaces a table by what `change` makes of its next version. It does nothing if that is the same. */
export function tableStep(
  find: (call: StatementCall) => TableDefinition,
  change: (next: TableDefinition, ddl: TableDdlContext) => TableDefinition,
  { text = '', isCascade = false } = {},
): SchemaStep {
  return function* (call) {
    const table = find(call)
    const ddl = ddlContext(call, table)
    const next = nextVersion(table)
    const after = change(next, ddl)
    if (after === next) return message(text)
    return yield* replaceTable(call, { ...ddl, table, after, isCascade }, () => message(text))
  }
}

/** A locked table as the earlier steps have left it. */
export function newestOf({
  oid = 0,
}: TableDefinition): (call: Pick<StatementCall, 'definitions'>) => TableDefinition {
  return ({ definitions }) => must(definitions.tableByOid(oid), 'locked table')
}
