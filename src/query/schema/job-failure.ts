/** Job failures (Q18): the error of a statement whose pending change was rolled back. */

import type { TableJob } from '../../engine/tables/maintenance/definitions.ts'
import { schemaOf } from '../../engine/write-plans/violations.ts'
import { domainViolation } from '../../sql/ddl/domain-columns.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { notNullName } from '../../sql/schema/pending-change.ts'
import { readOutcome } from '../../sql/write-format/outcome.ts'
import { asErrorOfTable } from '../privileges/hidden-values.ts'

/**
 * If a row made the job fail, its message starts with the SQLSTATE of the constraint's kind (index-backfill.ts). The
 * failure has the table's id, for withoutHiddenValues().
 */
export function failureOfJob(job: TableJob): SqlFailure {
  const [, state, problem = ''] = /^(23503|23505|23514): (.*)/s.exec(job.message) ?? []
  if (state === undefined) return new SqlFailure('CHANGE_ROLLED_BACK', [job.message])
  const outcome = job.cause === undefined ? null : readOutcome(job.cause)
  const cause = outcome?.kind === 'failed' ? outcome.failure : SqlFailure.ofMessage(problem)
  if (state !== '23503')
    return new SqlFailure(state === '23505' ? 'ROW_BREAKS_INDEX' : 'ROW_BREAKS_CHECK', [
      problem,
      `${job.tableId}`,
    ]).causedBy(cause)
  return cause?.code === 'ORPHAN_ROW'
    ? new SqlFailure('ORPHAN_ROW', cause.values.with(0, schemaOf(job.namespace)))
    : new SqlFailure('HIDDEN_ORPHAN', [problem])
}

/** A job knows only failed indexes and checks. That covers NOT NULL (alter-table.ts), and errors in expressions. */
export function asPostgresFailure(failure: SqlFailure, table: TableDefinition): SqlFailure {
  const { code, values, cause } = failure
  if (code !== 'ROW_BREAKS_CHECK' && code !== 'ROW_BREAKS_INDEX') return failure
  if (cause?.code === 'EXCLUSION_VIOLATION') return new SqlFailure('EXCLUSION_HAS_CONFLICTS', cause.values)
  if (cause?.form.state.startsWith('22')) return asErrorOfTable(cause, table)
  if (cause?.code === 'ROW_TOO_LARGE_FOR_GIN') return cause
  if (!cause?.form.state.startsWith('23')) return new SqlFailure('ROW_NOT_EVALUATED', values).causedBy(cause)
  const namesCheck = ['OLD_ROW_VIOLATION', 'CHECK_VIOLATION', 'ROW_OF_ONE_USER'].includes(cause.code)
  const violated = namesCheck ? cause.values[1] : undefined
  const { copyOf } = table.checks.find(({ name }) => name === violated) ?? {}
  if (copyOf !== undefined) return domainViolation(table, columnOf(table, copyOf.column).name, copyOf.name)
  const column = table.columns.find(({ name }) => notNullName(name) === violated)
  return column === undefined ? failure : new SqlFailure('COLUMN_HAS_NULLS', [column.name, table.name])
}
