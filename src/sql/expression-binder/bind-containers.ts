/** Binding of arrays and records in the `postgres` dialect: constructors, whole rows, subscripts and fields. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { arrayOf, arrayOfItems, isSubarray } from '../functions/postgres/arrays.ts'
import { lowerBoundOf } from '../functions/postgres/container-forms.ts'
import { CONTAINER } from '../functions/postgres/container-numbers.ts'
import { HSTORE_VALUE, HSTORE_WITH_VALUE } from '../functions/postgres/hstore.ts'
import type { ExpressionSyntax } from '../parser/query-syntax.ts'
import { isExpanded } from '../parser/walk.ts'
import { numberedFields } from '../schema/user-types.ts'
import { checkDimensionCount } from '../types/array-shape.ts'
import { arrayOfArrays, otherLowerBound } from '../types/postgres/array-text.ts'
import { asPostgresType, postgresTypeText } from '../types/postgres/builtin-types.ts'
import { canCast } from '../types/postgres/cast-rules.ts'
import {
  BOOLEAN,
  isComposite,
  type RowType,
  type SqlType,
  TEXT,
  type TypeIdentity,
  UNKNOWN,
  withoutDomain,
} from '../types/sql-type.ts'
import type { TypeSyntax } from '../types/type-syntax.ts'
import { checkWeight, weightOf } from '../types/type-weight.ts'
import { unifyTypes } from './call.ts'
import { asField, coerce, condition, nullableRows } from './coerce.ts'
import { typeWithCollation } from './collation.ts'
import type { StatementInputs } from './inputs.ts'
import { withoutKeptPadding } from './kept-padding.ts'
import { lookUpType, visibleBuiltin } from './named-type.ts'
import { chargeNodes } from './plan-size.ts'
import { qualifierOf } from './qualifier.ts'
import type { Binder, NameScope, WholeRow } from './scope.ts'

type Of<Kind extends ExpressionSyntax['kind']> = Extract<ExpressionSyntax, { readonly kind: Kind }>
type Fields = WholeRow['fields']

const INT: SqlType = { kind: 'int' }
const NULL: Expression = { kind: 'constant', type: UNKNOWN, value: null }
const LAST_SUBSCRIPT = 0x7fff_ffff

function integer(value: number): Expression {
  return { kind: 'constant', type: INT, value }
}

function flag(value: boolean): Expression {
  return { kind: 'constant', type: BOOLEAN, value }
}

/** Under a cast, each item is cast to the element type, so the items need no common type. */
export function bindArray(binder: Binder, { items, at }: Of<'array' | 'row'>, element?: SqlType): Expression {
  const { inputs } = binder.scope
  const bound = items.map((item) =>
    item.kind === 'array' && element !== undefined ? bindArray(binder, item, element) : binder.bind(item),
  )
  const isNested = bound.some(({ type }) => type.kind === 'array')
  for (const item of isNested ? bound : []) checkSubarray(item, at)
  const cast = element !== undefined && isNested ? arrayOf(element) : element
  const args =
    cast === undefined
      ? unifyTypes(bound, 'ARRAY', at, inputs)
      : bound.map((item) => coerce(item, cast, 'explicit', at, inputs))
  const type = cast ?? args[0]?.type
  if (type === undefined) throw new SqlFailure('EMPTY_ARRAY_TYPE', [], at)
  return {
    kind: 'call',
    type: arrayOfItems(type),
    function: isNested ? CONTAINER.arrayOfArrays : CONTAINER.array,
    args,
    at,
  }
}

/** For a value that is put into an array. If it is an array itself, it becomes a subarray. Throws SqlFailure. */
export function checkSubarray(item: Expression, at: number): void {
  if (item.type.kind !== 'array') return
  if (!isSubarray(item.type)) throw arrayOfArrays(at)
  if (lowerBoundOf(item) !== 1) throw otherLowerBound()
}

/** ROW(a, t.*) has the fields f1, f2 and so on. */
export function bindRow(binder: Binder, { items, positions, at }: Of<'array' | 'row'>): Expression {
  const listed = bindList(binder, items)
  const values = (positions?.map((position) => listed[position] ?? NULL) ?? listed).map(asField)
  return recordOf(
    values.map((expression, i) => ({ name: `f${i + 1}`, expression })),
    at,
  )
}

/** Binds the items of a row or of VALUES. In `postgres`, t.* and (x).* stand for several. */
export function bindList(binder: Binder, items: readonly ExpressionSyntax[]): Expression[] {
  if (binder.scope.inputs.environment.dialect === 'classic' || !items.some(isExpanded))
    return items.map((item) => binder.bind(item))
  return items.flatMap((item) =>
    isExpanded(item) ? expandedFields(binder, item).map(({ expression }) => expression) : binder.bind(item),
  )
}

/** The values that t.* or (x).* stands for in a list. */
export function expandedFields(binder: Binder, syntax: Of<'star' | 'field'>): Fields {
  const { scope } = binder
  if (syntax.kind === 'star')
    return scope.starColumns?.(qualifierOf(scope, syntax)) ?? tableRow(scope, syntax).fields
  const record = binder.bind(syntax.operand)
  return selectedFields(record, syntax, binder.scope.inputs).map(({ name, index }) => ({
    name,
    expression: fieldAt(isConstructor(record) ? record : binder.copy(record, syntax.at), index),
  }))
}

/** The fields of `record` that (x).f or (x).* means, under the names that the text knows. */
export function selectedFields(
  record: Expression,
  { name, selected, at }: Of<'field'>,
  { definitions }: StatementInputs,
): readonly { readonly name: string; readonly index: number }[] {
  const fields = fieldsOf(record, name ?? '*', at)
  if (selected !== undefined && definitions !== null && isComposite(record.type)) {
    // The argument of a running function can have an older form of its type, so the positions may differ.
    const positions = new Map(fields.map((field, index) => [field.name, index]))
    const byId = new Map(
      numberedFields(definitions, record.type.named.owner).map((field) => [
        field.id,
        positions.get(field.name),
      ]),
    )
    return selected.map((field) => {
      const index = byId.get(field.id)
      if (index === undefined) throw new SqlFailure('UNKNOWN_FIELD', [field.name], at)
      return { name: field.name, index }
    })
  }
  if (name === null) return fields.map((field, index) => ({ name: field.name, index }))
  const index = fields.findIndex((field) => field.name === name)
  return index === -1 ? [] : [{ name, index }]
}

/** The row of a table or alias. The scope of a write has the columns of one table, which has _seq. */
export function rowNamed(scope: NameScope, table: string): WholeRow | null {
  if (scope.row !== undefined) return scope.row(table)
  scope.refuseRow?.(table)
  if (scope.column(table, '_seq') === null) return null
  const fields = Array.from(scope.columnNames(), (name) => ({
    name,
    expression: must(scope.column(table, name), 'column'),
  }))
  chargeNodes(scope.inputs, fields.length)
  return { fields, marker: null, isScalar: false, type: scope.rowType?.() }
}

export function tableRow(scope: NameScope, syntax: Of<'star'>): WholeRow {
  const row = rowNamed(scope, qualifierOf(scope, syntax))
  if (row === null) throw new SqlFailure('UNKNOWN_SOURCE', [syntax.table], syntax.at)
  return row
}

/** Whether it casts a whole row to the type that it has. Dumps write t.*::t where t.* would be expanded. */
export function isOwnRowCast(scope: NameScope, { operand, type }: Of<'cast'>): boolean {
  if (!isExpanded(operand) || type.isArray || scope.inputs.environment.dialect !== 'postgres') return false
  if (type.name === 'record') return true
  return (
    operand.kind === 'star' &&
    type.name === tableRow(scope, operand).type?.name &&
    visibleBuiltin(type, scope.inputs) === null &&
    isOwnSchema(scope, type, tableRow(scope, operand))
  )
}

/** Another schema may have a type of the same name. */
function isOwnSchema({ inputs }: NameScope, type: TypeSyntax, row: WholeRow): boolean {
  const named = row.type?.named
  if (named === undefined) return true
  return (lookUpType(type, inputs)?.member.oid ?? named.owner) === named.owner
}

/** A whole row as a value. It is NULL where an outer join has no row. */
export function recordOfRow({ fields, marker, type: own }: WholeRow, at: number): Expression {
  const record = recordOf(own?.currentFields?.() ?? fields, at, own?.named)
  if (marker === null) return record
  const { type } = record
  const args = [
    condition(FUNCTION.isNull, [marker]),
    { kind: 'constant', type, value: null } as const,
    record,
  ]
  const nullable: Expression = { kind: 'call', type, function: FUNCTION.case, args }
  if (!isComposite(type)) nullableRows.set(nullable, record)
  return nullable
}

/** Its type has the collation of each field, which no later use of the record could derive. */
export function recordOf(fields: Fields, at: number, named?: TypeIdentity): Expression {
  const type: RowType = {
    kind: 'record',
    ...(named && { named }),
    fields: fields.map(({ name, expression }) => ({
      name,
      type: typeWithCollation(expression.type, [expression]),
    })),
  }
  checkWeight(type, at)
  return { kind: 'call', type, function: CONTAINER.row, args: fields.map(({ expression }) => expression), at }
}

/** Units of the cost meter for each field. Binding, planning and compiling a call walk the types of its operands. */
const FIELD_COST = 500

export function chargeFields({ meter }: StatementInputs, type: SqlType): void {
  const weight = weightOf(type)
  if (weight > 0) meter.charge(FIELD_COST * weight)
}

/** `otherwise` binds a name that is no field of the record. */
export function bindField(
  binder: Binder,
  syntax: Of<'field'>,
  otherwise: (name: string, record: Expression) => Expression | null,
): Expression {
  const { operand, name, selected, at } = syntax
  // (t).a is t.a, and does not use the rest of the row.
  const fields = name === null || selected ? [] : (rowOfName(binder, operand)?.fields ?? [])
  const column = fields.find(({ alias }) => alias === name) ?? fields.find((field) => field.name === name)
  if (column !== undefined) return column.expression
  const record = binder.bind(operand)
  if (name === null) return record
  const [field] = selectedFields(record, syntax, binder.scope.inputs)
  const found = field === undefined ? otherwise(name, record) : fieldAt(record, field.index)
  if (found === null) throw new SqlFailure('UNKNOWN_FIELD', [name], at)
  return withoutKeptPadding(found)
}

function rowOfName(binder: Binder, syntax: ExpressionSyntax): WholeRow | null {
  const { scope } = binder
  if (scope.inputs.environment.dialect !== 'postgres') return null
  if (syntax.kind === 'star') return tableRow(scope, syntax)
  const isRow = syntax.kind === 'column' && syntax.table === '' && binder.column(syntax) === null
  const row = isRow ? rowNamed(scope, syntax.name) : null
  return row?.isScalar ? null : row
}

function fieldsOf({ type }: Expression, name: string, at: number): RowType['fields'] {
  if (type.kind === 'record') return type.fields
  throw new SqlFailure('NOT_A_RECORD', [name, postgresTypeText(type)], at)
}

function isConstructor(record: Expression): record is Extract<Expression, { readonly kind: 'call' }> {
  return record.kind === 'call' && record.function === CONTAINER.row
}

export function fieldAt(record: Expression, index: number): Expression {
  if (isConstructor(record)) return record.args[index] as Expression
  const { type } = (record.type as RowType).fields[index] as RowType['fields'][number]
  return { kind: 'call', type, function: CONTAINER.field, args: [record, integer(index)] }
}

export function bindSubscript(binder: Binder, syntax: Of<'subscript'>): Expression {
  const { subscripts, assigned, at } = syntax
  const given = binder.bind(syntax.operand)
  if (syntax.path !== undefined) return bindAssignedField(binder, given, syntax)
  const isVector = given.type.kind === 'embedding'
  const operand = isVector ? coerce(given, asPostgresType(given.type), 'implicit', at) : given
  const type = withoutDomain(operand.type)
  if (type.kind === 'jsonb') return bindJsonbSubscript(binder, operand, syntax)
  if (type.kind === 'hstore') return bindHstoreSubscript(binder, operand, syntax)
  const [first, second] = subscripts
  const isOneIndex = first?.isSlice === false && second === undefined && assigned === null
  if (type.kind === 'text' && type.variant === 'name' && isOneIndex && first.from !== null) {
    const args = [operand, arrayIndex(binder, first.from)]
    return { kind: 'call', type: { kind: 'text', variant: 'char' }, function: FUNCTION.nameByte, args, at }
  }
  if (type.kind === 'point') return bindCoordinate(binder, operand, syntax)
  if (type.kind !== 'array')
    throw new SqlFailure('CANNOT_SUBSCRIPT', [postgresTypeText(type), 'it does not support subscripting'], at)
  checkDimensionCount(subscripts.length, at)
  const bound = (index: ExpressionSyntax | null, otherwise: number): Expression =>
    index === null ? integer(otherwise) : arrayIndex(binder, index)
  const isSlice = subscripts.some((each) => each.isSlice)
  const bounds = subscripts.flatMap((each) => {
    if (!isSlice) return bound(each.from, 0)
    // Among slices, [n] means [1:n].
    const [from, to] = each.isSlice ? [each.from, each.to] : [undefined, each.from]
    const pair = [from === undefined ? integer(1) : bound(from, 0), bound(to, LAST_SUBSCRIPT)]
    return assigned === null ? pair : [...pair, flag(from !== null), flag(to !== null)]
  })
  const call = (number: number, result: SqlType, args: readonly Expression[]): Expression => ({
    kind: 'call',
    type: result,
    function: number,
    args: [operand, ...args],
    at,
  })
  if (assigned === null)
    return isSlice
      ? call(CONTAINER.slice, arrayOf(type.element), bounds)
      : call(CONTAINER.element, type.element, bounds)
  const value = assignedValue(binder, assigned, isSlice ? type : type.element, syntax.convertsThroughText)
  return isSlice
    ? call(CONTAINER.withSlice, type, [value, ...bounds])
    : call(CONTAINER.withElement, type, [...bounds, value])
}

/** SET a[i].f[j] = v. One call follows the whole path, because reading each part would repeat the container. */
function bindAssignedField(
  binder: Binder,
  container: Expression,
  { subscripts, path = [], assigned, at }: Of<'subscript'>,
): Expression {
  const steps: Expression[] = []
  let { type } = container
  const enter = (indexes: Of<'subscript'>['subscripts']): void => {
    if (indexes.length === 0) return
    if (type.kind === 'jsonb' || indexes.some(({ isSlice }) => isSlice))
      throw new SqlFailure(
        'NOT_SUPPORTED',
        ['a slice or a jsonb subscript in an assignment to a field', ''],
        at,
      )
    if (type.kind !== 'array')
      throw new SqlFailure(
        'CANNOT_SUBSCRIPT',
        [postgresTypeText(type), 'it does not support subscripting'],
        at,
      )
    checkDimensionCount(indexes.length, at)
    steps.push(
      integer(indexes.length),
      ...indexes.map(({ from }) => arrayIndex(binder, must(from, 'subscript'))),
    )
    type = type.element
  }
  enter(subscripts)
  for (const { field, subscripts: indexes } of path) {
    if (!isComposite(type))
      throw new SqlFailure('NO_FIELD_TO_ASSIGN', [field.text, postgresTypeText(type)], field.at)
    const index = type.fields.findIndex(({ name }) => name === field.text)
    if (index === -1) throw new SqlFailure('UNKNOWN_FIELD', [field.text], field.at)
    steps.push(integer(index))
    type = must(type.fields[index], 'field').type
    enter(indexes)
  }
  const args = [container, assignedValue(binder, must(assigned, 'assigned value'), type), ...steps]
  return { kind: 'call', type: withoutDomain(container.type), function: CONTAINER.withPart, args, at }
}

function assignedValue(
  binder: Binder,
  syntax: ExpressionSyntax,
  type: SqlType,
  throughText = false,
): Expression {
  if (syntax.kind === 'default')
    throw new SqlFailure('NOT_SUPPORTED', ['DEFAULT for a subscript or field', ''], syntax.at)
  const { inputs } = binder.scope
  const value = binder.bind(syntax)
  if (!throughText || canCast(value.type, type, 'assignment'))
    return coerce(value, type, 'assignment', syntax.at, inputs)
  return coerce(coerce(value, TEXT, 'explicit', syntax.at, inputs), type, 'explicit', syntax.at, inputs)
}

function arrayIndex(binder: Binder, syntax: ExpressionSyntax): Expression {
  const { at } = syntax
  const index = binder.bind(syntax)
  if (canCast(index.type, INT, 'assignment')) return coerce(index, INT, 'assignment', at, binder.scope.inputs)
  throw new SqlFailure('CANNOT_SUBSCRIPT', ['array', 'a subscript must have type integer'], at)
}

function bindCoordinate(binder: Binder, point: Expression, syntax: Of<'subscript'>): Expression {
  const { subscripts, assigned, at } = syntax
  const [first, second] = subscripts
  if (first?.from == null || first.isSlice || second !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['a slice or second subscript of a point', ''], at)
  const args = [point, arrayIndex(binder, first.from)]
  const type = { kind: 'double' } as const
  if (assigned === null) return { kind: 'call', type, function: FUNCTION.coordinate, args, at }
  args.push(assignedValue(binder, assigned, type, syntax.convertsThroughText))
  return { kind: 'call', type: withoutDomain(point.type), function: FUNCTION.withCoordinate, args, at }
}

function bindHstoreSubscript(
  binder: Binder,
  operand: Expression,
  { subscripts: [first, second], assigned, at, convertsThroughText }: Of<'subscript'>,
): Expression {
  if (first?.isSlice !== false || first.from === null || second !== undefined)
    throw new SqlFailure('NOT_SUPPORTED', ['a slice or a second subscript of an hstore', ''], at)
  const args = [operand, coerce(binder.bind(first.from), TEXT, 'assignment', at, binder.scope.inputs)]
  if (assigned === null) return { kind: 'call', type: TEXT, function: HSTORE_VALUE, args, at }
  args.push(assignedValue(binder, assigned, TEXT, convertsThroughText))
  return { kind: 'call', type: withoutDomain(operand.type), function: HSTORE_WITH_VALUE, args, at }
}

function bindJsonbSubscript(
  binder: Binder,
  operand: Expression,
  { subscripts, assigned, at }: Of<'subscript'>,
): Expression {
  const type = withoutDomain(operand.type)
  const steps = subscripts.map(({ from, isSlice }) => {
    const step = from === null || isSlice ? null : binder.bind(from)
    if (step !== null && ['unknown', 'text', 'smallint', 'int'].includes(step.type.kind)) return step
    throw new SqlFailure('CANNOT_SUBSCRIPT', ['jsonb', 'a subscript must be one integer or text'], at)
  })
  const path = steps.map((step) => coerce(step, TEXT, 'explicit', at, binder.scope.inputs))
  if (assigned === null)
    return { kind: 'call', type, function: CONTAINER.jsonbSubscript, args: [operand, ...path], at }
  const isArray = ['smallint', 'int'].includes(must(steps[0], 'subscript').type.kind)
  const args = [operand, assignedValue(binder, assigned, type), flag(isArray), ...path]
  return { kind: 'call', type, function: CONTAINER.withJsonbElement, args, at }
}
