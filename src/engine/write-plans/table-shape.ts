/** Table shape: what writes need from a table's definition, compiled once per schema version. */

import type { Meter } from '../../protocol/cost-meter.ts'
import { columnsOf, type Evaluate } from '../../sql/expression/expression.ts'
import { immutableContext } from '../../sql/expression/row-context.ts'
import { columnOf, keyTypesOf } from '../../sql/rows/layout.ts'
import {
  type CheckDefinition,
  type ColumnDefinition,
  type DomainConstraint,
  type IndexDefinition,
  liveColumns,
  type StoredExpression,
  storedColumns,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { isGateway } from '../../sql/schema/gateway-expressions.ts'
import { indexTypes, isGinIndex } from '../../sql/schema/index-keys.ts'
import { isUnvalidated, pendingView } from '../../sql/schema/pending-change.ts'
import { canSwell } from '../../sql/types/postgres/text-growth.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { COST } from './budget.ts'
import { compileGuarded } from './guarded.ts'

/** An expression of the definition, with the values that it refers to. */
export interface BoundExpression {
  readonly evaluate: Evaluate
  readonly values: readonly Value[]
}

export interface CheckShape extends BoundExpression {
  readonly name: string
  readonly isNotValid: boolean
  readonly isBound: boolean
  /** F10: the names of the domain and of its constraint, which has none if it is NOT NULL. */
  readonly domain: { readonly name: string; readonly constraint: string; readonly column: string } | undefined
}

export interface IndexShape {
  readonly definition: IndexDefinition
  readonly types: readonly SqlType[]
  /** For each key its expression, or null for a column. The list is null if there are only columns. */
  readonly expressions: readonly (BoundExpression | null)[] | null
  readonly predicate: BoundExpression | null
  /** The ids of the columns that its entries depend on. */
  readonly inputs: readonly number[]
  /** Set if it belongs to a pending change: the columns of that definition, and a row as it reads them. */
  readonly pending?: { readonly columns: readonly ColumnDefinition[]; readonly view: (row: Tuple) => Tuple }
}

export interface TableShape {
  readonly table: TableDefinition
  /** The columns that are neither dropped nor hidden. */
  readonly columns: readonly ColumnDefinition[]
  /** Those and the hidden ones. */
  readonly stored: readonly ColumnDefinition[]
  /** The NOT NULL columns. */
  readonly required: readonly ColumnDefinition[]
  /** The columns with a maximum text length. */
  readonly bounded: readonly ColumnDefinition[]
  /** The columns whose text can be far longer than their stored form. */
  readonly swelling: readonly ColumnDefinition[]
  readonly hasFiles: boolean
  /** The length of an array that is indexed by column id. */
  readonly size: number
  /** Whether the table has a primary key. Otherwise each row gets a hidden number as its key. */
  readonly hasKey: boolean
  readonly keyTypes: readonly SqlType[]
  /** From cluster version 12 on: the floating-point columns of the primary key. */
  readonly floatKeys: readonly number[]
  /** By column id; null: NULL. */
  readonly defaults: readonly (BoundExpression | null)[]
  /** F15: neither these nor the checks include gateway expressions. */
  readonly generated: readonly (BoundExpression & { readonly column: number; readonly inputs: number[] })[]
  readonly checks: readonly CheckShape[]
  /** The indexes that writes maintain. */
  readonly indexes: readonly IndexShape[]
  /** The same, by their method (F18), and in the order of their creation. */
  readonly btrees: readonly IndexShape[]
  readonly gins: readonly IndexShape[]
}

const shapes = new WeakMap<TableDefinition, TableShape>()

export function shapeOf(table: TableDefinition): TableShape {
  const known = shapes.get(table)
  if (known !== undefined) return known
  const shape = table.pending === undefined ? makeShape(table) : withPending(makeShape(table), table.pending)
  shapes.set(table, shape)
  return shape
}

/** The shape for checking rows that may be older than the table's NOT VALID checks. */
export function shapeForOldRows(shape: TableShape): TableShape {
  if (!shape.checks.some(({ isNotValid }) => isNotValid)) return shape
  return { ...shape, checks: shape.checks.filter(({ isNotValid }) => !isNotValid) }
}

/** Q18: writes also obey the new checks of a pending change, and maintain its new indexes. */
function withPending(shape: TableShape, pending: TableDefinition): TableShape {
  const [indexes, checks] = [pending.indexes.filter(isUnvalidated), pending.checks.filter(isUnvalidated)]
  const added = makeShape({ ...pending, indexes, checks })
  const view = pendingView(pending)
  const viewed = (check: CheckShape): CheckShape => ({
    ...check,
    evaluate: (row, frame) => check.evaluate(view(row), frame),
  })
  return {
    ...shape,
    checks: [...shape.checks, ...added.checks.map(viewed)],
    ...byMethod([
      ...shape.indexes,
      ...added.indexes.map((index) => ({ ...index, pending: { columns: added.stored, view } })),
    ]),
  }
}

const FLOATS = ['real', 'float', 'double']

function makeShape(table: TableDefinition): TableShape {
  const columns = liveColumns(table)
  const size = Math.max(0, ...table.columns.map(({ id }) => id)) + 1
  const defaults: (BoundExpression | null)[] = new Array(size).fill(null)
  for (const column of columns) if (column.default !== null) defaults[column.id] = boundOf(column.default)
  return {
    table,
    columns,
    stored: storedColumns(table),
    required: columns.filter(({ isNullable }) => !isNullable),
    bounded: columns.filter(({ maxLength }) => maxLength > 0),
    swelling: columns.filter(({ type }) => canSwell(type)),
    hasFiles: fileColumnsOf(table).length > 0,
    size,
    hasKey: table.primaryKey.length > 0,
    keyTypes: keyTypesOf(table),
    floatKeys: table.primaryKey.filter(
      (id) => table.oid !== undefined && FLOATS.includes(columnOf(table, id).type.kind),
    ),
    defaults,
    generated: columns.flatMap(({ id, generated }) =>
      generated && !isGateway(generated)
        ? [{ column: id, inputs: inputsOf([id], [generated]), ...boundOf(generated) }]
        : [],
    ),
    checks: orderedChecks(table)
      .filter(({ condition }) => !isGateway(condition))
      .map((check) => checkShapeOf(table, check)),
    ...byMethod(table.indexes.filter(isMaintained).map((definition) => indexShapeOf(table, definition))),
  }
}

function byMethod(indexes: readonly IndexShape[]): Pick<TableShape, 'indexes' | 'btrees' | 'gins'> {
  return {
    indexes,
    btrees: indexes.filter(({ definition }) => !isGinIndex(definition)),
    gins: indexes.filter(({ definition }) => isGinIndex(definition)),
  }
}

/** PostgreSQL tests domains first, then the table's checks in the order of their names, and then its bound. */
export function orderedChecks({ checks, dialect }: TableDefinition): CheckDefinition[] {
  return checks
    .filter(({ state }) => state !== 'failed')
    .sort((a, b) => {
      if (a.copyOf || b.copyOf) return Number(!a.copyOf) - Number(!b.copyOf)
      if (a.isBound || b.isBound) return Number(!b.isBound) - Number(!a.isBound)
      return dialect === 'postgres' ? Number(a.name > b.name) - Number(a.name < b.name) : 0
    })
}

export function checkShapeOf(
  table: TableDefinition,
  { name, state, condition, copyOf, isBound = false }: CheckDefinition,
): CheckShape {
  return {
    name,
    domain: copyOf && domainOf(columnOf(table, copyOf.column), copyOf),
    isNotValid: state === 'not valid',
    isBound,
    ...boundOf(condition),
  }
}

function domainOf(column: ColumnDefinition, { name, domain }: DomainConstraint): CheckShape['domain'] {
  return { name: domain ?? column.domain?.name ?? '', constraint: name, column: column.name }
}

function indexShapeOf(table: TableDefinition, definition: IndexDefinition): IndexShape {
  const { columns, keys = [], predicate } = definition
  return {
    definition,
    types: indexTypes(table, definition),
    expressions: columns.includes(0)
      ? keys.map(({ expression }) => (expression ? boundOf(expression) : null))
      : null,
    predicate: predicate ? boundOf(predicate) : null,
    inputs: inputsOf(columns, [predicate, ...keys.map(({ expression }) => expression)]),
  }
}

/** A column id of 0 stands for an expression. */
function inputsOf(
  columns: readonly number[],
  expressions: readonly (StoredExpression | null | undefined)[],
): number[] {
  const found = new Set(columns.filter((id) => id !== 0))
  for (const stored of expressions) if (stored) columnsOf(stored.expression, found)
  return [...found]
}

function isMaintained({ state }: IndexDefinition): boolean {
  return state === 'ready' || state === 'filling'
}

/** P22: `old` lists an index as dropped while a transaction builds it. */
export function isAddedSince(old: TableDefinition, { definition }: IndexShape): boolean {
  return !old.indexes.some(({ id, state }) => id === definition.id && state !== 'dropped')
}

export function boundOf({ expression, values }: StoredExpression): BoundExpression {
  return { evaluate: compileGuarded(expression), values }
}

export function isSelected({ evaluate, values }: BoundExpression, row: Tuple, meter: Meter): boolean {
  const held = meter.heldBytes
  meter.charge(COST.key)
  const result = evaluate(row, { values, context: immutableContext(meter) })
  meter.release(meter.heldBytes - held)
  return result === true
}
