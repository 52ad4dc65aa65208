/** Stored expressions: defaults and CHECK conditions as definitions hold them, bound and with constants folded. */

import { SqlFailure } from '../errors/failure.ts'
import { bind, bindCondition } from '../expression/bind.ts'
import { coerce } from '../expression/coerce.ts'
import { evaluateOnce } from '../expression/compile.ts'
import type { Expression, StatementContext } from '../expression/expression.ts'
import { evaluateHoisted, hoist, isFrozen, isVolatile, usesStatementContext } from '../expression/hoist.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import { type Binder, emptyScope, type SubquerySyntax, tableScope } from '../expression/scope.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { SEQ_COLUMN, type StoredExpression, type TableDefinition } from './definition.ts'

/** The context of a DDL statement. `context` is charged for constant folding, which cannot yield and is limited. */
export interface DdlContext {
  readonly inputs: StatementInputs
  readonly context: StatementContext
}

/** Returns null for DEFAULT NULL, which is the same as no default. */
export function storedDefault(
  syntax: ExpressionSyntax,
  type: SqlType,
  ddl: DdlContext,
): StoredExpression | null {
  const bound = bind(syntax, { ...emptyScope(ddl.inputs), subquery: refuseSubquery('DEFAULT') })
  const stored = keep(coerce(bound, type, 'assignment', syntax.at), ddl, 'DEFAULT', syntax.at)
  return stored.expression.kind === 'value' && stored.values[0] === null ? null : stored
}

export function storedCheck(
  syntax: ExpressionSyntax,
  table: TableDefinition,
  ddl: DdlContext,
): StoredExpression {
  const scope = tableScope(table, '', ddl.inputs)
  const own = {
    ...scope,
    subquery: refuseSubquery('CHECK'),
    column: (of: string, name: string): Expression | null => {
      const found = scope.column(of, name)
      return found?.kind === 'column' && found.column >= SEQ_COLUMN ? null : found
    },
  }
  const bound = bindCondition(syntax, own, 'CHECK')
  if (usesStatementContext(bound)) {
    const hint = 'a CHECK constraint must always give the same result for the same row'
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['a function that depends on the time, the session or random numbers in CHECK', hint],
      syntax.at,
    )
  }
  return keep(bound, ddl, 'CHECK', syntax.at)
}

function refuseSubquery(clause: string): (binder: Binder, syntax: SubquerySyntax) => never {
  return (_binder, { at }) => {
    throw new SqlFailure('NOT_SUPPORTED', [`a subquery in ${clause}`, `${clause} cannot read other rows`], at)
  }
}

/** The value that existing rows get from the default of a new column. */
export function valueForExistingRows(
  { expression, values }: StoredExpression,
  context: StatementContext,
  at: number,
): Value {
  if (!isVolatile(expression)) return evaluateOnce(expression, { values, context })
  const hint = 'add the column without a DEFAULT, UPDATE it, then ALTER COLUMN … SET DEFAULT'
  throw new SqlFailure('NOT_SUPPORTED', ['adding a column whose DEFAULT differs from row to row', hint], at)
}

function keep(
  expression: Expression,
  { inputs, context }: DdlContext,
  what: string,
  at: number,
): StoredExpression {
  const taken: Expression[] = []
  const kept = hoist(expression, taken)
  if (!isFrozen(kept)) {
    const hint = 'its result may differ between nodes; supply the value in the statement instead'
    throw new SqlFailure('NOT_SUPPORTED', [`this function in ${what}`, hint], at)
  }
  return { expression: kept, values: evaluateHoisted(taken, { values: inputs.values, context }) }
}
