/** TransactionWork: work of several steps in a transaction, such as a schema change, a large write or a commit. */

import { StatementFailure } from '../../api/command-error.ts'
import type { ExecuteResult } from '../../api/execute.ts'
import type { StatementError } from '../../api/sql.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import type { IdCounts } from '../../sql/ddl/schema-draft.ts'
import { NO_PAUSE, type Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall, TransactionCall } from '../call.ts'
import { withoutNote } from '../call.ts'
import { refuseRestart } from '../runtime/attempt-loop.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { holderOf } from '../session/session-holder.ts'
import { writeKeepingLocks } from '../waits.ts'
import { type LocalWork, runLocally } from './local-run.ts'

export interface TransactionWork extends ReadDeps {
  readonly call: TransactionCall
}

/** The audit note is recorded by the commit, and by no command before it. */
export function workOf(call: TransactionCall): TransactionWork {
  const { host, reads } = call.transaction
  return {
    host,
    reads,
    call: withoutNote({ ...call, options: { ...call.options, consistency: 'linearizable' } }),
  }
}

/** For work in the middle of a statement, which cannot be planned again because it has already changed the schema. */
export function* withoutRestart<Result>(work: Pauses<Result>): Pauses<Result> {
  try {
    return yield* work
  } catch (thrown) {
    throw refuseRestart(thrown, 'SCHEMA_CONFLICT')
  }
}

export function locally<Result>(
  { call }: TransactionWork,
  work: LocalWork<Result>,
  isFresh = true,
): Pauses<Result> {
  return withoutRestart(runLocally(call, work, { isFresh }))
}

/** Sends a command whose writes count only once the transaction commits, so no failure of it has an effect. */
export function* writeUncommitted({ host, call }: TransactionWork, command: Command): Pauses<ExecuteResult> {
  try {
    return yield* writeKeepingLocks(holderOf(host, call.session), call, command)
  } catch (thrown) {
    throw thrown instanceof StatementFailure ? withoutEffect(thrown.error) : thrown
  }
}

export function withoutEffect(error: StatementError): StatementFailure {
  return new StatementFailure({ ...error, effect: 'none' })
}

/** Throws StatementFailure if the statement has been canceled or has timed out. */
export function checkCanceled({ control }: TransactionCall): void {
  if (control.failure !== null) throw new StatementFailure(control.failure)
}

/** Moves a large write set to the temporary file, between two local runs. If that fails, it changes nothing. */
export function spillIfDue({ call }: Pick<TransactionWork, 'call'>): Pauses {
  return call.transaction.isSpillDue ? call.transaction.spill(() => checkCanceled(call)) : NO_PAUSE
}

/** Like spillIfDue(), but throws StatementFailure if the write set is too large for its commit. */
export function makeRoom(run: Pick<TransactionWork, 'call'>): Pauses {
  const { excess } = run.call.transaction
  if (excess !== null) throw new StatementFailure(excess)
  return spillIfDue(run)
}

/** Gives the transaction's draft a new block of ids. A change must be planned again with it. */
export function* addIdBlock({ host, call }: TransactionWork, needed: IdCounts): Pauses {
  const { transaction, options } = call
  const { state } = transaction
  const block = yield* transaction.schema.nextBlock(needed, options)
  transaction.restore({ ...state, draft: state.draft.withBlock(host.hosts.tables.definitions, block) })
}

/** A locked table as it is now. It gets a new id when it becomes private (P23). */
export function currentTable({ call }: TransactionWork, table: TableDefinition): TableDefinition {
  return must(call.transaction.schema.newest.tableByOid(oidOfTable(table)), 'locked table')
}

export function oidOfTable({ oid }: TableDefinition): number {
  return must(oid, 'OID of a table')
}

/** The tables on which the gateway runs write plans for the call's account. */
export function planTables(context: PrivateContext, { actor, environment }: StatementCall): WritePlanTables {
  return new WritePlanTables(
    context,
    { owner: actor.owner, isPostgres: environment.dialect === 'postgres' },
    new WriteBudget(),
  )
}
