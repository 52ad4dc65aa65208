/** Policy checks (F28): the part of the write operator that tests a row against the policies of its table. */

import { indexOf } from '../../binder/column-numbers.ts'
import type { WriteChecks, WriteOperation } from '../../binder/write-operation.ts'
import { SqlFailure } from '../../errors/failure.ts'
import { Layout, withColumnsOf } from './layout.ts'
import { BatchRow, type OperatorRun } from './operator-run.ts'
import type { RowCheck } from './row-writer.ts'

/** Undefined if there is nothing to check. */
export function compileChecks(
  { table, checks: all }: WriteOperation,
  rows: keyof WriteChecks,
  error: 'POLICY_VIOLATION' | 'TARGET_VIOLATES_POLICY' = 'POLICY_VIOLATION',
): ((operator: OperatorRun) => RowCheck) | undefined {
  const checks = all?.[rows] ?? []
  if (checks.length === 0) return undefined
  const columns = [...withColumnsOf(checks.map(({ condition }) => condition))]
  const layout = new Layout(columns)
  const tests = checks.map(({ name, condition }) => ({
    holds: layout.compile(condition),
    label: `${name && ` "${name}"`}${rows === 'conflicting' ? ' (USING expression)' : ''}`,
  }))
  return (operator) =>
    function* (tuple) {
      const row = new BatchRow(operator)
      yield* operator.drive(null, () => {
        row.columns = columns.map((column) => [tuple.at(indexOf(column))])
        const failed = tests.find(({ holds }) => holds(row, operator.frame) !== true)
        if (failed !== undefined) throw new SqlFailure(error, [table.name, failed.label])
        return false
      })
    }
}
