/**
 * Whole-row values, as in TO_JSON(t), COUNT(t) and t IS NULL. In `postgres` they are records. `classic` has no
 * record type, so each supported use is rewritten to an expression over the row's fields.
 */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { BOOLEAN, TEXT } from '../types/sql-type.ts'
import { negated } from './bind-comparison.ts'
import { recordOfRow, rowNamed } from './bind-containers.ts'
import { bindAsJson } from './classic-json.ts'
import { condition, resolveUnknown } from './coerce.ts'
import { conjunction } from './conditions.ts'
import { JSON_TYPE, withSessionTimes } from './json-operands.ts'
import { qualifierOf } from './qualifier.ts'
import type { Binder, NameScope, WholeRow } from './scope.ts'

const TRUE: Expression = { kind: 'constant', type: BOOLEAN, value: true }

/** The functions that convert their arguments to JSON. An array is JSON too. */
const CONVERTS_TO_JSON =
  /^(?:to_jsonb?|row_to_json|jsonb?_build_(?:array|object)|jsonb?_(?:object_)?agg|array_agg)$/

/** Binds an argument of the function or aggregate `name`. It may be a row if the function accepts one. */
export function bindArgument(
  binder: Binder,
  name: string,
  syntax: ExpressionSyntax,
  isDistinct = false,
): Expression {
  const { inputs } = binder.scope
  if (inputs.environment.dialect === 'postgres') return withSessionTimes(name, binder.bind(syntax), inputs)
  const row = name === 'count' || CONVERTS_TO_JSON.test(name) ? rowOf(binder, syntax) : null
  if (row === null) return /json|^array_agg$/.test(name) ? bindAsJson(binder, syntax) : binder.bind(syntax)
  if (name !== 'count' || isDistinct) return jsonOf(row)
  // A column must appear in the argument, because it decides which query the aggregate belongs to.
  const field = row.fields.find(({ expression }) => columnsOf(expression).size > 0)
  return row.marker ?? (field === undefined ? TRUE : condition(FUNCTION.isNull, [field.expression]))
}

/** Like bindRowIsNull(), for a value of a record type. */
export function recordIsNull(record: Expression, isNegated: boolean): Expression {
  return condition(isNegated ? CONTAINER.hasNoNulls : CONTAINER.hasOnlyNulls, [record])
}

/** A row IS NULL if all its fields are, and IS NOT NULL if none is. Returns null if `syntax` is not a row. */
export function bindRowIsNull(
  binder: Binder,
  syntax: ExpressionSyntax,
  isNegated: boolean,
): Expression | null {
  const row = binder.scope.inputs.environment.dialect === 'classic' ? rowOf(binder, syntax) : null
  if (row === null) return null
  const tests = row.fields.map(({ expression }) => condition(FUNCTION.isNull, [expression]))
  return conjunction(isNegated ? tests.map(negated) : tests) ?? TRUE
}

/** Binds a name that is not a column. Returns null unless it names a table or alias. */
export function bindRowName(scope: NameScope, name: string, at: number): Expression | null {
  const isPostgres = scope.inputs.environment.dialect === 'postgres'
  const row = isPostgres ? rowNamed(scope, name) : (scope.row?.(name) ?? null)
  if (row?.isScalar) return row.fields[0]?.expression ?? null
  if (row !== null && isPostgres) return recordOfRow(row, at)
  // Every table that can be written has _seq.
  if (row === null && scope.column(name, '_seq') === null) return null
  const hint = `name a column; only a SELECT can convert the row with TO_JSON(${name})`
  throw new SqlFailure('NOT_SUPPORTED', [`the whole row "${name}" as a value`, hint], at)
}

/** The row that t, t.* or (a, b) stands for; null for any other expression. */
function rowOf(binder: Binder, syntax: ExpressionSyntax): WholeRow | null {
  const { scope } = binder
  if (scope.row === undefined) return null
  if (syntax.kind === 'row') {
    const fields = syntax.items.map((item, i) => {
      const inner = item.kind === 'star' ? null : rowOf(binder, item)
      return {
        name: `f${i + 1}`,
        expression: inner === null ? resolveUnknown(binder.bind(item)) : jsonOf(inner),
      }
    })
    scope.inputs.bound.wholeRows++
    return { fields, marker: null, isScalar: false }
  }
  let row: WholeRow | null = null
  if (syntax.kind === 'star' && syntax.table !== '') {
    row = scope.row(qualifierOf(scope, syntax))
    if (row === null) throw new SqlFailure('UNKNOWN_SOURCE', [syntax.table], syntax.at)
  } else if (syntax.kind === 'column' && syntax.table === '' && binder.column(syntax) === null) {
    row = scope.row(syntax.name)
  }
  if (row !== null) scope.inputs.bound.wholeRows++
  return row?.isScalar ? null : row
}

function jsonOf({ fields, marker }: WholeRow): Expression {
  const args = fields.flatMap(({ name, expression }): Expression[] => [
    { kind: 'constant', type: TEXT, value: name },
    expression,
  ])
  const object: Expression = { kind: 'call', type: JSON_TYPE, function: FUNCTION.jsonObject, args }
  if (marker === null) return object
  const nothing: Expression = { kind: 'constant', type: JSON_TYPE, value: null }
  const isMissing = condition(FUNCTION.isNull, [marker])
  return { kind: 'call', type: JSON_TYPE, function: FUNCTION.case, args: [isMissing, nothing, object] }
}
