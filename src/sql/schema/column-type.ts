/** ALTER COLUMN … TYPE by PostgreSQL's rules. Rows are never converted, so a table with rows allows only widening. */

import { SqlFailure } from '../errors/failure.ts'
import { bind } from '../expression/bind.ts'
import { isSameType } from '../expression/coerce.ts'
import { columnsOf } from '../expression/conditions.ts'
import type { Expression } from '../expression/expression.ts'
import { rewriteExpression } from '../expression/hoist.ts'
import { tableScope } from '../expression/scope.ts'
import { isIntegerType } from '../functions/function.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import type { TableChange } from '../parser/syntax.ts'
import { storedScale } from '../rows/layout.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { canCast, isPostgresOnly } from '../types/postgres/cast-rules.ts'
import type { SqlType } from '../types/sql-type.ts'
import { isWidening } from '../types/widening.ts'
import { checkOrdered, withColumn } from './columns.ts'
import type { TableDdlContext } from './constraints.ts'
import type { ColumnDefinition, StoredExpression, TableDefinition } from './definition.ts'
import { alterIdentitySequence } from './generated-columns.ts'
import { indexExpressions } from './index-keys.ts'

type TypeChange = Extract<TableChange, { readonly kind: 'column type' }>
type Declaration = Pick<ColumnDefinition, 'type' | 'maxLength'>

/** Whether the rules of `classic` know all that the column has. Its `dialect` tells only who named it last. */
export function isClassicColumn(table: TableDefinition, column: ColumnDefinition): boolean {
  const { id, type, dialect, generated, identity, default: stored } = column
  if (
    dialect === 'postgres' ||
    isPostgresOnly(type) ||
    type.kind === 'interval' ||
    'variant' in type ||
    'modifiers' in type
  )
    return false
  return (generated ?? identity ?? stored?.dependsOn) === undefined && !isComputedFrom(table, id)
}

/** Whether an expression other than a check uses the column. */
function isComputedFrom({ columns, indexes }: TableDefinition, id: number): boolean {
  const all = [...indexes.flatMap(indexExpressions), ...columns.flatMap(({ generated }) => generated ?? [])]
  return all.some(({ expression }) => columnsOf(expression).has(id))
}

export function withPostgresType(
  table: TableDefinition,
  column: ColumnDefinition,
  declared: Declaration,
  change: TypeChange,
  ddl: TableDdlContext,
): TableDefinition {
  const { id, type: from } = column
  const { type } = declared
  const { at } = change
  const keepsValues =
    isOnlyCast(table, column, type, change, ddl) && holdsAll(typeOf(declared), typeOf(column))
  if (!keepsValues) ddl.effects.rewrite('ALTER COLUMN … TYPE other than widening', at)
  const isSameForm = from.kind === type.kind && holdsAll(unlimited(type), unlimited(from))
  const isChecked = table.checks.some(({ condition }) => columnsOf(condition.expression).has(id))
  const isBoundToType =
    (isChecked && !keepsValues) ||
    table.checks.some(({ condition }) => calculatesWith(condition.expression, column))
  const isSource = table.columns.some(({ generated }) => generated && columnsOf(generated.expression).has(id))
  if (
    (isSource && !isSameType(from, type)) ||
    (!isSameForm && (isComputedFrom(table, id) || isBoundToType))
  ) {
    const what = 'changing the type of a column that a check, an index expression or a generated column uses'
    throw new SqlFailure('NOT_SUPPORTED', [what, 'drop that first, and add it again afterward'], at)
  }
  if (
    table.primaryKey.includes(id) ||
    table.indexes.some((index) => index.name !== '' && index.columns.includes(id))
  )
    checkOrdered({ name: column.name, type }, at, 'postgres')
  const converted = (stored: StoredExpression): StoredExpression => convertedTo(type, stored, column, at)
  const isConverted = keepsValues && (from.kind !== type.kind || storedScale(from) !== storedScale(type))
  const changes = {
    ...declared,
    earlier: isConverted ? [...column.earlier, { type: from, before: table.version }] : column.earlier,
    default: column.default && converted(column.default),
    ...(column.generated && { generated: converted(column.generated) }),
    ...(!keepsValues && { earlier: [], initial: null }),
  }
  alterIdentitySequence({ ...column, type }, {}, ddl)
  const retyped = (part: Expression): Expression | null =>
    part.kind === 'column' && part.column === id && isSameType(part.type, from) ? { ...part, type } : null
  const checks = table.checks.map((check) => ({
    ...check,
    condition: { ...check.condition, expression: rewriteExpression(check.condition.expression, retyped) },
  }))
  return { ...withColumn(table, id, changes), checks }
}

const OVERFLOWING = ['+', '-', '*', '/', '<<', 'abs']

/** Whether it has arithmetic on the column that would keep the range of the column's present type. */
function calculatesWith(expression: Expression, column: ColumnDefinition): boolean {
  if (expression.kind !== 'call') return false
  const isLimited =
    expression.type.kind === column.type.kind && OVERFLOWING.includes(functionOf(expression.function).name)
  return isLimited
    ? columnsOf(expression).has(column.id)
    : expression.args.some((arg) => calculatesWith(arg, column))
}

/** Whether the new values are just the old ones in the new type. Throws SqlFailure if they cannot have that type. */
function isOnlyCast(
  table: TableDefinition,
  { id, name, type: from }: ColumnDefinition,
  type: SqlType,
  { using, at }: TypeChange,
  { inputs }: TableDdlContext,
): boolean {
  const value = using === undefined ? null : bind(using, tableScope(table, '', inputs))
  if (!canCast(value?.type ?? from, type, 'assignment'))
    throw new SqlFailure('NO_AUTOMATIC_CAST', [`column "${name}"`, postgresTypeText(type)], at)
  if (value === null) return true
  const isCast = value.kind === 'call' && CASTS.has(value.function) && isSameType(value.type, type)
  const operand = isCast ? value.args[0] : value
  return operand?.kind === 'column' && operand.column === id
}

/** The assignment cast to the old type is dropped, so that a SERIAL that is widened gets the wider values. */
function convertedTo(
  type: SqlType,
  stored: StoredExpression,
  { name }: ColumnDefinition,
  at: number,
): StoredExpression {
  const { expression } = stored
  const isCast = expression.kind === 'call' && expression.function === FUNCTION.assignmentCast
  const value = isCast ? (expression.args[0] as Expression) : expression
  if (canCast(value.type, type, 'assignment')) {
    const cast: Expression = { kind: 'call', type, function: FUNCTION.assignmentCast, args: [value] }
    return { ...stored, expression: isSameType(value.type, type) ? value : cast }
  }
  throw new SqlFailure('NO_AUTOMATIC_CAST', [`default for column "${name}"`, postgresTypeText(type)], at)
}

function typeOf({ type, maxLength }: Declaration): SqlType {
  return maxLength === 0 ? type : { kind: 'text', variant: 'varchar', modifiers: [maxLength] }
}

function unlimited(type: SqlType): SqlType {
  if (type.kind === 'array') return { ...type, element: unlimited(type.element) }
  return 'modifiers' in type ? { ...type, modifiers: [] } : type
}

/** Whether every value of `narrow` is one of `wide`, with the same key. */
function holdsAll(wide: SqlType, narrow: SqlType): boolean {
  if (isSameType(wide, narrow)) return true
  if (isIntegerType(wide) && isIntegerType(narrow)) return isWidening(narrow, wide)
  if (wide.kind === 'array' && narrow.kind === 'array')
    return wide.element.kind === narrow.element.kind && holdsAll(wide.element, narrow.element)
  if (wide.kind === 'text' && narrow.kind === 'text') {
    if ([wide, narrow].some(({ variant = 'varchar' }) => variant !== 'varchar')) return false
  } else if (wide.kind !== narrow.kind || !['numeric', 'timestamp', 'datetime', 'time'].includes(wide.kind))
    return false
  const [[limit, scale], [oldLimit, oldScale]] = [modifiersOf(wide), modifiersOf(narrow)]
  return limit === undefined || (oldLimit !== undefined && limit >= oldLimit && scale === oldScale)
}

function modifiersOf(type: SqlType): readonly number[] {
  return ('modifiers' in type && type.modifiers) || []
}
