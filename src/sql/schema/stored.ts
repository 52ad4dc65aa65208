/** Defaults and conditions of checks, as definitions keep them: bound, with what is the same for all rows computed. */

import { SqlFailure } from '../errors/failure.ts'
import { bind, bindCondition } from '../expression/bind.ts'
import { coerce } from '../expression/coerce.ts'
import { evaluateOnce } from '../expression/compile.ts'
import type { Expression, Moment } from '../expression/expression.ts'
import { hoist, isFrozen, isMoment, isVolatile, valuesOf } from '../expression/hoist.ts'
import type { Inputs } from '../expression/inputs.ts'
import { emptyScope, tableScope } from '../expression/scope.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import { SEQ_COLUMN, type StoredExpression, type TableDefinition } from './definition.ts'

/** What a statement on the schema is given. `moment` hears what is computed at once, of which there may not be much. */
export interface Given {
  readonly inputs: Inputs
  readonly moment: Moment
}

/** Null stands for DEFAULT NULL, which is as good as none. */
export function storedDefault(
  syntax: ExpressionSyntax,
  type: SqlType,
  given: Given,
): StoredExpression | null {
  const bound = bind(syntax, emptyScope(given.inputs))
  const stored = keep(coerce(bound, type, 'assignment', syntax.at), given, 'DEFAULT', syntax.at)
  return stored.expression.kind === 'value' && stored.values[0] === null ? null : stored
}

export function storedCheck(
  syntax: ExpressionSyntax,
  table: TableDefinition,
  given: Given,
): StoredExpression {
  const scope = tableScope(table, '', given.inputs)
  const own = {
    ...scope,
    column: (of: string, name: string): Expression | null => {
      const found = scope.column(of, name)
      return found?.kind === 'column' && found.column >= SEQ_COLUMN ? null : found
    },
  }
  const bound = bindCondition(syntax, own, 'CHECK')
  if (isMoment(bound)) {
    const hint = 'a CHECK says the same of a row at any time'
    throw new SqlFailure('NOT_SUPPORTED', ['a function of time or chance in CHECK', hint], syntax.at)
  }
  return keep(bound, given, 'CHECK', syntax.at)
}

/** What rows that are there already get from a default. */
export function valueForAll({ expression, values }: StoredExpression, moment: Moment, at: number): Value {
  if (!isVolatile(expression)) return evaluateOnce(expression, { values, moment })
  const hint = 'add the column without a DEFAULT, UPDATE it, then ALTER COLUMN … SET DEFAULT'
  throw new SqlFailure('NOT_SUPPORTED', ['a new column whose DEFAULT differs from row to row', hint], at)
}

function keep(expression: Expression, { inputs, moment }: Given, what: string, at: number): StoredExpression {
  const taken: Expression[] = []
  const kept = hoist(expression, taken)
  if (!isFrozen(kept)) {
    const hint = 'its result may differ between nodes; give the value in the statement'
    throw new SqlFailure('NOT_SUPPORTED', [`this function in ${what}`, hint], at)
  }
  return { expression: kept, values: valuesOf(taken, { values: inputs.values, moment }) }
}
