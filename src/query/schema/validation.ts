/**
 * Validated schema changes: the gateway's part of a schema change that validates existing rows (Q18): it proposes the
 * pending change and then only watches its job. The outcome is the same whether or not the gateway lives to report it.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import { ATOMIC_SCHEMA_LEVEL } from '../../engine/level.ts'
import { isUnfinished, jobNumber, type TableJob } from '../../engine/tables/parquet/definitions.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged, unvalidatedOf } from '../../sql/schema/pending-change.ts'
import type { QueryHost, StatementCall } from '../host.ts'
import { poll } from './poll.ts'
import {
  changeSchema,
  type FailedOutcome,
  failed,
  replaced,
  type StatementCallback,
  stillValidating,
  unknownOutcome,
} from './runner.ts'
import { addConstraintAtLevel9 } from './validation-level-9.ts'

interface TableChange {
  readonly table: TableDefinition
  readonly after: TableDefinition
  /** Whether the table had rows when the change was planned. */
  readonly hasRows: boolean
}

/** Replaces the definition. `then` gets the new version once the whole change is in force. */
export function replaceTable(
  host: QueryHost,
  call: StatementCall,
  { table, after, hasRows }: TableChange,
  done: StatementCallback,
  then: (version: number) => void,
): void {
  if (unvalidatedOf(after).length === 0) {
    const change = { ...replaced(table, after), isEmpty: !hasRows }
    return changeSchema(host, call, { tables: [change] }, done, () => then(after.version))
  }
  if (host.group.state.engineLevel < ATOMIC_SCHEMA_LEVEL) {
    return addConstraintAtLevel9(host, call, table, after, done, then)
  }
  changeSchema(host, call, { tables: [replaced(table, { ...table, pending: after })] }, done, (id) =>
    awaitJob(host, call.options, id, done, () => then(after.version)),
  )
}

/** Waits for the job of a pending change, until the deadline at most. `then` runs if it has committed. */
export function awaitJob(
  host: QueryHost,
  options: ExecuteOptions,
  id: string,
  fail: (outcome: FailedOutcome) => void,
  then: () => void,
): void {
  const currentJob = (): TableJob | null => host.group.state.tables.parquet.job(jobNumber(id))
  const isOver = (): boolean => currentJob()?.state !== 'running'
  poll(host, { options }, isOver, () => {
    const job = currentJob()
    if (job === null) return fail(unknownOutcome(`job ${id} has ended and is no longer in system.jobs`))
    if (job.state === 'completed') return then()
    if (!isUnfinished(job)) return fail(failed(failureOf(job)))
    fail(stillValidating({ namespace: job.namespace, name: job.table }, `job ${id} in system.jobs`))
  })
}

/** If a row made the job fail, its message starts with the SQLSTATE (index-backfill.ts). */
function failureOf({ message }: TableJob): SqlFailure {
  const [, state, problem = ''] = /^(23505|23514): (.*)/s.exec(message) ?? []
  if (state === undefined) return new SqlFailure('CHANGE_ROLLED_BACK', [message])
  return new SqlFailure(state === '23505' ? 'ROW_BREAKS_INDEX' : 'ROW_BREAKS_CHECK', [problem])
}

/** Waits for another statement's change of `table` to end, then has the statement planned again. */
export function waitForTable(
  host: QueryHost,
  call: StatementCall,
  table: TableDefinition,
  done: StatementCallback,
): void {
  const isFree = (): boolean => {
    const current = host.group.state.tables.catalogue.tableById(table.id)
    return current === null || !isBeingChanged(current)
  }
  poll(host, call, isFree, () =>
    done(
      isFree()
        ? { kind: 'again' }
        : failed(new SqlFailure('TABLE_BUSY', [`${table.namespace}.${table.name}`])),
    ),
  )
}
