/** Row checks: the part of the write operator that tests a row against policies (F28) and views (F35). */

import { indexOf } from '../../binder/column-numbers.ts'
import type { ViewChecks, WriteChecks, WriteOperation } from '../../binder/write-operation.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { PolicyCheck } from '../../write-format/write-plan.ts'
import { Layout, withColumnsOf } from './layout.ts'
import { BatchRow, type OperatorRun } from './operator-run.ts'
import type { RowCheck } from './row-writer.ts'

/** Undefined if there is nothing to check. */
type CompiledChecks = ((operator: OperatorRun) => RowCheck) | undefined

export function compileChecks(
  { table, checks }: WriteOperation,
  rows: keyof WriteChecks,
  error: 'POLICY_VIOLATION' | 'TARGET_VIOLATES_POLICY' = 'POLICY_VIOLATION',
): CompiledChecks {
  const clause = rows === 'conflicting' ? ' (USING expression)' : ''
  return compileAll(
    checks?.[rows],
    (name) => new SqlFailure(error, [table.name, `${name && ` "${name}"`}${clause}`]),
  )
}

export function compileViewChecks({ viewChecks }: WriteOperation, rows: keyof ViewChecks): CompiledChecks {
  const error = rows === 'written' ? 'CHECK_OPTION_VIOLATION' : 'CONFLICT_OUTSIDE_VIEW'
  return compileAll(viewChecks?.[rows], (name) => new SqlFailure(error, [name]))
}

function compileAll(
  checks: readonly PolicyCheck[] | undefined,
  failureOf: (name: string) => SqlFailure,
): CompiledChecks {
  if (checks === undefined || checks.length === 0) return undefined
  const columns = [...withColumnsOf(checks.map(({ condition }) => condition))]
  const layout = new Layout(columns)
  const tests = checks.map(({ name, condition }) => ({ name, holds: layout.compile(condition) }))
  return (operator) =>
    function* (tuple) {
      const row = new BatchRow(operator)
      yield* operator.drive(null, () => {
        row.columns = columns.map((column) => [tuple.at(indexOf(column))])
        const failed = tests.find(({ holds }) => holds(row, operator.frame) !== true)
        if (failed !== undefined) throw failureOf(failed.name)
        return false
      })
    }
}
