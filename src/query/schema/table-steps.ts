/**
 * Table steps (F23): a statement that changes several tables, one after another in one transaction. Each step can
 * validate or rewrite the rows of its table, and is planned with the schema that the earlier ones have left.
 */

import { errorOf } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { tableLock } from '../../engine/locks/lock-request.ts'
import { must } from '../../lib/assert.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { nextVersion, type TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { type RunStatement, type StatementCall, type TransactionCall, withNewestSchema } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { fromRunner, toRunner } from '../runtime/bridges.ts'
import { failed, messageResult, type StatementCallback, type StatementOutcome } from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { holderOf } from '../session/session-holder.ts'
import { waitForTableCallback } from '../write-sets/table-wait.ts'
import { ddlContext } from './change-schema.ts'
import { inSchemaTransactionCallback } from './own-transaction.ts'
import { replaceTable } from './validation.ts'

export interface TableSteps {
  /** They are locked exclusively before the first step, so that no step waits while it holds part of the change. */
  readonly tables: readonly TableDefinition[]
  /** The first gives the result, and carries the audit note. */
  readonly steps: readonly RunStatement[]
  /** The tables do not match each other until the last step, so no routine may use them meanwhile. */
  readonly changesColumns?: boolean
}

/** `plan` throws SqlFailure. It is called again whenever the statement has had to wait. */
export function inTableSteps(
  { host, reads }: ReadDeps,
  given: StatementCall,
  plan: (call: StatementCall) => TableSteps,
  done: StatementCallback,
): void {
  const run = (call: TransactionCall, end: StatementCallback): void => {
    const { tables, steps, changesColumns } = plan(call)
    const busy = tables.find(isBeingChanged)
    if (busy !== undefined) return waitForTableCallback(host, call, busy, end)
    if (waitsForLocks(call, tables, end)) return
    const { control } = call
    const { relations } = control
    const { rewrittenTables } = call.transaction
    const outerCount = rewrittenTables.length
    // F5: a routine that one step calls must not alter or drop the table of another.
    control.relations = relations.concat(tables.map((relation) => ({ relation, use: 'write to', at: -1 })))
    if (changesColumns) rewrittenTables.push(...tables)
    runStepsCallback(host, call, steps, (outcome) => {
      control.relations = relations
      rewrittenTables.length = outerCount
      end(outcome)
    })
  }
  inSchemaTransactionCallback(host, reads, given, run, done)
}

/** Returns false if the transaction has all tables exclusively. Otherwise it locks them, and then reports 'again'. */
export function waitsForLocks(
  call: TransactionCall,
  tables: readonly TableDefinition[],
  done: StatementCallback,
): boolean {
  const holder = holderOf(call.transaction.host, call.session)
  const missing = tables.map((table) => tableLock(table, 'exclusive')).filter((lock) => !holder.holds(lock))
  if (missing.length === 0) return false
  holder.lock(call, missing, 'wait', (error) => done(error ? { kind: 'error', error } : { kind: 'again' }))
  return true
}

export type SchemaStep = (call: TransactionCall, done: StatementCallback) => void

/** Reports the result of the first step. After a failure, the transaction's state is as before. */
export function runStepsCallback(
  host: QueryHost,
  call: TransactionCall,
  steps: readonly SchemaStep[],
  done: StatementCallback,
): void {
  const { transaction, control } = call
  const { state } = transaction
  const { note: _note, ...options } = call.options
  let result: StatementOutcome | null = null
  const fail: StatementCallback = (outcome) => {
    transaction.restore(state)
    done(outcome)
  }
  const start = (at: number): void => {
    const step = steps[at]
    if (step === undefined) return done(must(result, 'result of the first step'))
    if (control.failure !== null) return fail(failed(control.failure))
    // A table can have thousands of partitions, whose steps must neither nest nor keep the node busy.
    const end: StatementCallback = (outcome) =>
      host.clock.defer(() => {
        if (outcome.kind === 'error') return fail(outcome)
        // Until a step has changed something, the statement can start again, and so be authorized again.
        if (outcome.kind === 'again') return at === 0 ? done(outcome) : start(at)
        result ??= outcome
        start(at + 1)
      })
    try {
      step(withNewestSchema(at === 0 ? call : { ...call, options }), end)
    } catch (error) {
      end({ kind: 'error', error: errorOf(host, error) })
    }
  }
  start(0)
}

/** The step that replaces a table by what `change` makes of its next version. It does nothing if that is the same. */
export function tableStep(
  host: QueryHost,
  find: (call: StatementCall) => TableDefinition,
  change: (next: TableDefinition, ddl: TableDdlContext) => TableDefinition,
  { message = '', isCascade = false } = {},
): RunStatement {
  return (call, done) => {
    const table = find(call)
    const ddl = ddlContext(host, call, table)
    const next = nextVersion(table)
    const after = change(next, ddl)
    const answer = (): void => done(messageResult(message))
    if (after === next) answer()
    else replaceTable(host, call, { ...ddl, table, after, isCascade }, done, answer)
  }
}

/** A locked table as the earlier steps have left it. */
export function newestOf({
  oid = 0,
}: TableDefinition): (call: Pick<StatementCall, 'definitions'>) => TableDefinition {
  return ({ definitions }) => must(definitions.tableByOid(oid), 'locked table')
}

export function runSteps(
  call: TransactionCall,
  steps: readonly ((call: TransactionCall) => Pauses<StatementResult>)[],
): Pauses<StatementResult> {
  return fromRunner((done) =>
    runStepsCallback(
      call.transaction.host,
      call,
      steps.map((step) => (own, end) => toRunner(call.transaction.host, step(own), end)),
      done,
    ),
  )
}

/** Locks the tables exclusively. Throws Restart if the transaction lacked one of the locks. */
export function* requireExclusiveLocks(call: TransactionCall, tables: readonly TableDefinition[]): Pauses {
  yield* fromRunner((done) => waitsForLocks(call, tables, done) || done(messageResult('')))
}
