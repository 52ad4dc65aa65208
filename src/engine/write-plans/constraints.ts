/**
 * Row constraints: policies, NOT NULL, text lengths and CHECK. Primary keys and unique indexes involve several rows,
 * and are enforced where rows are stored.
 */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import { checkTextLength } from '../../sql/rows/text-length.ts'
import { growthOf } from '../../sql/types/postgres/text-growth.ts'
import { extentOf, type Tuple } from '../../sql/types/value.ts'
import { COST } from './budget.ts'
import type { CompiledCheck } from './compiled.ts'
import type { CheckShape, TableShape } from './table-shape.ts'
import { rowViolation } from './violations.ts'

/** F28: it must precede checkRow() and the keys. Unlike in a CHECK, NULL fails. Throws SqlFailure. */
export function checkPolicies(
  row: Tuple,
  checks: readonly CompiledCheck[],
  { table }: TableShape,
  frame: EvalFrame,
): void {
  for (const { name, holds } of checks)
    if (holds(row, frame) !== true)
      throw new SqlFailure('POLICY_VIOLATION', [table.name, name && ` "${name}"`])
}

/** Throws SqlFailure when the row must not be stored. */
export function checkRow(
  row: Tuple,
  { shape, isPostgres }: { readonly shape: TableShape; readonly isPostgres: boolean },
  context: StatementContext,
): void {
  for (const { id, name } of shape.required) {
    if (row.at(id) !== null) continue
    throw isPostgres
      ? rowViolation('NOT_NULL_VIOLATION', shape, name, row)
      : new SqlFailure('NULL_VALUE', [name])
  }
  for (const column of shape.bounded) {
    const value = row.at(column.id)
    // Only a text with more code units than the limit has its characters counted.
    if (extentOf(value) > column.maxLength) context.meter?.charge(COST.encodedByte * extentOf(value))
    checkTextLength(value, column)
  }
  if (shape.swelling.length > 0 && (context.clusterVersion ?? 0) >= RELEASE_19_LEVEL) checkRowText(row, shape)
  context.meter?.charge(COST.column * shape.checks.length)
  for (const check of shape.checks)
    if (!passesCheck(row, check, context)) throw checkViolation(row, check, shape, isPostgres)
}

/** A row that could not be printed would stop dumps and replication slots. COPY doubles backslashes once more. */
function checkRowText(row: Tuple, { swelling }: TableShape): void {
  let length = 0
  for (const { id, type } of swelling) {
    const value = row.at(id)
    length += extentOf(value) + growthOf(value, type, 2)
    if (length > limits.sqlRowTextLength)
      throw new SqlFailure('ROW_TEXT_TOO_LONG', [`${limits.sqlRowTextLength}`])
  }
}

export function checkViolation(
  row: Tuple,
  check: CheckShape,
  shape: TableShape,
  isPostgres: boolean,
): SqlFailure {
  if (check.domain !== undefined) {
    const { name, constraint } = check.domain
    return new SqlFailure(constraint === '' ? 'DOMAIN_NOT_NULL' : 'DOMAIN_CHECK', [name, constraint])
  }
  if (check.isBound) return rowViolation('ROW_OUTSIDE_PARTITION', shape, '', row)
  if (isPostgres) return rowViolation('ROW_FAILS_CHECK', shape, check.name, row)
  return new SqlFailure('CHECK_VIOLATION', [shape.table.name, check.name])
}

/** A condition that evaluates to NULL passes too. */
export function passesCheck(
  row: Tuple,
  { evaluate, values }: CheckShape,
  context: StatementContext,
): boolean {
  return evaluate(row, { values, context }) !== false
}
