/** ALTER COLUMN … TYPE by PostgreSQL's rules. Anything but widening rewrites the table (P22). */

import { columnAt } from '../binder/column-numbers.ts'
import { bindGateway } from '../binder/gateway-expression.ts'
import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression } from '../expression/expression.ts'
import { bind } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { hasNondeterministicCollation } from '../expression-binder/collated-operands.ts'
import { hasCall, rewriteExpression } from '../expression-binder/hoist.ts'
import { inputsOf } from '../expression-binder/inputs.ts'
import { emptyScope } from '../expression-binder/scope.ts'
import { isIntegerType } from '../functions/function.ts'
import { CASTS, FUNCTION } from '../functions/function-numbers.ts'
import { functionOf } from '../functions/function-table.ts'
import { ofRelation } from '../names/qualifiers.ts'
import { parseExpressionText } from '../parser/name-text.ts'
import type { TableChange } from '../parser/syntax.ts'
import { DdlPrinter } from '../printer/expression-ddl.ts'
import { storedScale } from '../rows/layout.ts'
import {
  type ColumnDefinition,
  type IndexDefinition,
  type IndexKeyDefinition,
  liveColumns,
  type StoredExpression,
  type TableDefinition,
} from '../schema/definition.ts'
import { gatewayExpressionsOf, isGateway } from '../schema/gateway-expressions.ts'
import { indexExpressions, indexedColumns, withoutCollatedKeys } from '../schema/index-keys.ts'
import { isSameType } from '../types/compatibility.ts'
import { postgresTypeText } from '../types/postgres/builtin-types.ts'
import { canCast, isPostgresOnly, withoutModifiers } from '../types/postgres/cast-rules.ts'
import type { SqlType } from '../types/sql-type.ts'
import { declaredCollation } from '../types/sql-type.ts'
import { isWidening } from '../types/widening.ts'
import { ignoresCollation, refuseNondeterministic, withCollatedKeys } from './collated-keys.ts'
import { checkOrdered, withColumn } from './columns.ts'
import type { TableDdlContext } from './constraints.ts'
import { alterIdentitySequence } from './generated-columns.ts'
import { withOperatorClasses } from './index-methods.ts'
import { invalidChange } from './partition-bounds.ts'
import { withGatewayInput } from './retyped-expressions.ts'
import { currentSource } from './source-text.ts'
import { rowScope, storedCheck, storedComputation, storedDefault } from './stored-expression.ts'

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
    'collation' in type ||
    'modifiers' in type
  )
    return false
  if (gatewayExpressionsOf(table).some(({ expression }) => columnsOf(expression).has(id))) return false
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
  if (table.primaryKey.includes(column.id)) refuseNondeterministic(declared.type, 'primary keys', change.at)
  const isAffected = (index: IndexDefinition): boolean => indexedColumns(index).has(column.id)
  const { environment } = ddl.inputs
  if (
    table.indexes.some(
      (index) =>
        isAffected(index) && index.state !== 'dropped' && ignoresCollation(table, index, environment),
    )
  )
    ddl.effects.rewrite('changing a column whose index ignores its collation', change.at)
  const indexes = table.indexes.map((index) => (isAffected(index) ? withoutCollatedKeys(index) : index))
  const typed = withNewType({ ...table, indexes }, column, declared, change, ddl)
  return {
    ...typed,
    indexes: typed.indexes.map((index) =>
      isAffected(index) ? withCollatedKeys(typed, index, environment) : index,
    ),
  }
}

function withNewType(
  table: TableDefinition,
  column: ColumnDefinition,
  declared: Declaration,
  change: TypeChange,
  ddl: TableDdlContext,
): TableDefinition {
  const { id, name, type: from } = column
  const { type } = declared
  const { at } = change
  const { effects, inputs } = ddl
  checkOtherUses(table, column, type, at)
  if (column.generated !== undefined && change.using !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['USING for a generated column', ''], at)
  if (ddl.hasRows && (effects.newValues.has(id) || effects.narrowings.has(id)))
    throw new SqlFailure('NOT_SUPPORTED', [`changing the type of column "${name}" twice`, ''], at)
  const original = ddl.definitions.tableById(table.id) ?? table
  const isAdded = original.columns.every((each) => each.id !== id)
  const value = newValue(column, type, change, isAdded ? table : original, ddl)
  const isRecollated = changesWithCollation(table, column, type)
  const isSameForm = !isRecollated && from.kind === type.kind && holdsAll(unlimited(type), unlimited(from))
  const isCast = !isRecollated && isOnlyCast(value, id, type)
  const isWidened =
    isCast && holdsAll(typeOf(declared), typeOf(column)) && (isSameForm || !isComputedFrom(table, id))
  const isNarrowed =
    isCast && !isWidened && isSameForm && isOnlyLimited(from, type) && effects.isTooLargeToRewrite
  // A conversion reads the rows as they were before the statement.
  if (isAdded && ddl.hasRows && !isWidened)
    throw new SqlFailure('COLUMN_NOT_FOUND', [name, ofRelation(table)], at)
  const keepsValues = isWidened || isNarrowed
  if (isNarrowed) effects.narrowings.set(id, coerce(value, typeOf(declared), 'assignment', at, inputs))
  if (!keepsValues) {
    effects.rewrite('ALTER COLUMN … TYPE other than widening', at)
    effects.newValues.set(id, coerce(value, type, 'assignment', at, inputs))
  }
  if (
    table.primaryKey.includes(id) ||
    table.indexes.some((index) => index.name !== '' && !index.declaredMethod && index.columns.includes(id))
  )
    checkOrdered({ name, type }, at, 'postgres')
  const converted = (stored: StoredExpression): StoredExpression => convertedTo(type, stored, column, ddl, at)
  const isConverted = keepsValues && (from.kind !== type.kind || storedScale(from) !== storedScale(type))
  const changed = withColumn(table, id, {
    ...declared,
    earlier: isConverted ? [...column.earlier, { type: from, before: table.version }] : column.earlier,
    default: column.default && converted(unrounded(column.default, table, ddl)),
    ...(column.generated && { generated: converted(column.generated) }),
    ...(!keepsValues && { earlier: [], initial: null }),
  })
  const after = withGatewayInput(changed, columnAt(type, id), ddl, at)
  alterIdentitySequence({ ...column, ...declared }, {}, ddl)
  const withClasses = (typed: TableDefinition): TableDefinition => ({
    ...typed,
    indexes: typed.indexes.map((index) => withOperatorClasses(typed, index, inputs)),
  })
  if (!isSameForm) return withClasses(rebound(table, after, id, ddl))
  const retyped = (part: Expression): Expression | null =>
    part.kind === 'column' && part.column === id && isSameType(part.type, from) ? { ...part, type } : null
  const checks = after.checks.map((check) => ({
    ...check,
    condition: { ...check.condition, expression: rewriteExpression(check.condition.expression, retyped) },
  }))
  return withClasses({ ...after, checks })
}

/** D18: a new collation leaves the rows alone, unless checks, computed values or the keys of an index depend on it. */
function changesWithCollation(
  table: TableDefinition,
  { id, type: from }: ColumnDefinition,
  type: SqlType,
): boolean {
  if (declaredCollation(from)?.oid === declaredCollation(type)?.oid) return false
  const isIndexed = table.indexes.some(({ columns, state }) => state !== 'dropped' && columns.includes(id))
  return (
    (isIndexed && [from, type].some(hasNondeterministicCollation)) ||
    isComputedFrom(table, id) ||
    table.checks.some(({ condition }) => columnsOf(condition.expression).has(id))
  )
}

/** Throws SqlFailure if the partition key or a generated column prevents the change. */
function checkOtherUses(
  table: TableDefinition,
  { id, name, type: from }: ColumnDefinition,
  type: SqlType,
  at: number,
): void {
  // F23: even with the same type, USING could give a row the key of another partition.
  if (table.partitioning?.columns.includes(id))
    throw invalidChange(
      `cannot alter column "${name}" because it is part of the partition key of relation "${table.name}"`,
      at,
    )
  const isSource = liveColumns(table).some(
    ({ generated }) => generated && columnsOf(generated.expression).has(id),
  )
  if (isSource && (!isSameType(from, type) || declaredCollation(from)?.oid !== declaredCollation(type)?.oid))
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['changing the type of a column that a generated column uses', ''],
      at,
    )
}

/** Widening keeps the values, so only the checks that can tell the two types apart are validated again. */
export function withRevalidatedChecks(table: TableDefinition, column: number): TableDefinition {
  const mayDiffer = ({ expression, gateway }: StoredExpression): boolean =>
    columnsOf(expression).has(column) &&
    (gateway !== undefined ||
      hasCall(expression, (call) => call.type.kind === 'oid' || functionOf(call.function).dependsOnWidth))
  return {
    ...table,
    checks: table.checks.map((check) =>
      check.state === 'ready' && mayDiffer(check.condition) ? { ...check, state: 'checking' } : check,
    ),
  }
}

/** USING sees the row as it was before the statement. Throws SqlFailure if the value cannot have the new type. */
function newValue(
  { id, name, type: from }: ColumnDefinition,
  type: SqlType,
  { using, at }: TypeChange,
  original: TableDefinition,
  { inputs }: TableDdlContext,
): Expression {
  const value: Expression =
    using === undefined
      ? { kind: 'column', type: from, column: id }
      : bind(using, rowScope(original, inputs, 'USING'))
  if (canCast(value.type, type, 'assignment')) return value
  throw new SqlFailure('NO_AUTOMATIC_CAST', [`column "${name}"`, postgresTypeText(type)], at)
}

/** Whether the new values are just the old ones in the new type. */
function isOnlyCast(value: Expression, column: number, type: SqlType): boolean {
  const isCast = value.kind === 'call' && CASTS.has(value.function) && isSameType(value.type, type)
  const operand = isCast ? value.args[0] : value
  return operand?.kind === 'column' && operand.column === column
}

/** As PostgreSQL does, this prints the checks and index expressions that use the column, and binds them again. */
function rebound(
  before: TableDefinition,
  after: TableDefinition,
  column: number,
  ddl: TableDdlContext,
): TableDefinition {
  const { definitions, inputs: given } = ddl
  const printer = new DdlPrinter(definitions, 'postgres')
  const again = (stored: StoredExpression, what: 'check' | 'index expression' | 'index predicate') => {
    if (stored.gateway || !columnsOf(stored.expression).has(column)) return stored
    const text = printer.expression(stored, before)
    try {
      const { expression, literals } = parseExpressionText(text)
      const inputs = inputsOf(
        literals,
        [],
        given.meter,
        { ...given.environment, dialect: 'postgres' },
        definitions,
      )
      const written = { expression, text: '' }
      const bound =
        what === 'check'
          ? storedCheck(written, after, { ...ddl, inputs })
          : storedComputation(written, after, { ...ddl, inputs }, what)
      return {
        ...stored,
        expression: bound.expression,
        values: bound.values,
        clusterVersion: bound.clusterVersion,
      }
    } catch (error) {
      // Its position would not be one in the statement.
      throw error instanceof SqlFailure ? new SqlFailure(error.code, error.values) : error
    }
  }
  const keyAgain = (key: IndexKeyDefinition): IndexKeyDefinition =>
    key.expression === undefined ? key : { ...key, expression: again(key.expression, 'index expression') }
  return {
    ...after,
    checks: after.checks.map((check) => ({ ...check, condition: again(check.condition, 'check') })),
    indexes: after.indexes.map((index) => ({
      ...index,
      ...(index.keys && { keys: index.keys.map(keyAgain) }),
      ...(index.predicate && { predicate: again(index.predicate, 'index predicate') }),
    })),
  }
}

/** A constant default was rounded to the old type when it was stored, but PostgreSQL converts the written value. */
function unrounded(stored: StoredExpression, table: TableDefinition, ddl: TableDdlContext): StoredExpression {
  const { source, expression: folded, dependsOn } = stored
  if (source === undefined || dependsOn !== undefined || folded.kind !== 'value') return stored
  const { expression, literals } = parseExpressionText(currentSource(stored, table, ddl.definitions))
  const { meter, environment } = ddl.inputs
  const neutral = { ...environment, dialect: 'postgres', timeZone: 'UTC', intervalStyle: 'postgres' } as const
  const inputs = inputsOf(literals, [], meter, neutral, ddl.definitions)
  try {
    const { type } = bind(expression, emptyScope(inputs))
    const written = type.kind === 'unknown' ? withoutModifiers(folded.type) : type
    const exact = storedDefault({ expression, text: '' }, written, { ...ddl, inputs })
    return exact?.expression.kind === 'value' ? { ...stored, ...exact } : stored
  } catch (error) {
    // The text may have had parameters.
    if (error instanceof SqlFailure) return stored
    throw error
  }
}

/** The assignment cast to the old type is dropped, so that a SERIAL that is widened gets the wider values. */
function convertedTo(
  type: SqlType,
  stored: StoredExpression,
  { name }: ColumnDefinition,
  { inputs }: TableDdlContext,
  at: number,
): StoredExpression {
  const { expression } = isGateway(stored) ? bindGateway(stored, inputs) : stored
  const isCast = expression.kind === 'call' && expression.function === FUNCTION.assignmentCast
  const value = isCast ? (expression.args[0] as Expression) : expression
  if (canCast(value.type, type, 'assignment')) {
    if (stored.gateway) return { ...stored, expression: { ...stored.expression, type } }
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

/** Of two types that differ only in their modifiers: whether a value that fits both is stored and printed alike. */
function isOnlyLimited(from: SqlType, to: SqlType): boolean {
  if (from.kind !== 'numeric') return ['text', 'timestamp', 'datetime', 'time'].includes(from.kind)
  return modifiersOf(from)[1] === modifiersOf(to)[1] && storedScale(from) === storedScale(to)
}

function modifiersOf(type: SqlType): readonly number[] {
  return ('modifiers' in type && type.modifiers) || []
}
