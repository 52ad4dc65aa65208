/** The rows of an INSERT in a write plan. They come from VALUES, from COPY, or from a query of one table. */

import { type InsertedCell, type ListedRows, type SelectedRows, withDefaults } from '../binder/bound-write.ts'
import { indexOf, renumbered } from '../binder/column-numbers.ts'
import type { PlannedItem } from '../binder/select-list.ts'
import type { StatementBinding } from '../binder/statement.ts'
import { locksRows, tablesIn } from '../binder/uses.ts'
import { zonedDefaults } from '../binder/zoned-defaults.ts'
import { SqlFailure } from '../errors/failure.ts'
import { mapRows } from '../errors/rows.ts'
import { compile, compileOutput } from '../expression/compile.ts'
import type { Evaluate, Expression } from '../expression/expression.ts'
import { withoutPauses } from '../expression/pauses.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { isSameExpression } from '../expression-binder/conditions.ts'
import { isFrozen, noteLongConstants, rewriteExpression } from '../expression-binder/hoist.ts'
import type { ExpressionUses, StatementInputs } from '../expression-binder/inputs.ts'
import type { TableQuery } from '../planner/plan.ts'
import { planBound } from '../planner/plan-statement.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import { isCastable } from '../types/cast.ts'
import { categoryOf } from '../types/postgres/cast-rules.ts'
import { type SqlType, TEXT, UNKNOWN } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import type { ColumnAssignment, ReadBasis, WriteTarget, WriteTemplate } from '../write-format/write-plan.ts'
import { fitsTarget, hoistForReplicas, targetOf } from './plan-target.ts'
import type { ComputedRows, PlannedRow, TargetAccess } from './prepared-write.ts'

/** Where the rows of an INSERT come from. */
export interface InsertSource {
  readonly forms: readonly (readonly ColumnAssignment[])[]
  readonly rows: readonly PlannedRow[]
  readonly target: WriteTarget | null
  readonly access: TargetAccess | null
  readonly basis: ReadBasis | null
  readonly computed: ComputedRows | null
}

const GIVEN_ROWS = {
  target: null,
  access: null,
  basis: null,
  computed: null,
} as const

/** Each row of a COPY has a value of the exact type for each of `columns`. The results of `defaults` must follow. */
export function planCopy(
  table: TableDefinition,
  columns: readonly ColumnDefinition[],
  inputs: StatementInputs,
): { readonly template: WriteTemplate; readonly defaults: readonly Evaluate[] } {
  const form = columns.map(
    ({ id, type }, index): ColumnAssignment => ({ column: id, value: { kind: 'value', type, index } }),
  )
  const values = new Array<Evaluate>(columns.length)
  for (const { column, value } of zonedDefaults(table, inputs, -1))
    if (!columns.some(({ id }) => id === column)) form.push({ column, value: hoistedCell(value, values, -1) })
  const { id, version } = table
  return {
    template: {
      kind: 'insert',
      table: id,
      version,
      forms: [form],
      conflict: null,
      source: null,
      basis: null,
    },
    defaults: values.slice(columns.length),
  }
}

/** Rows that differ only in their values share one form. */
export function planListedRows(
  listed: ListedRows,
  defaults: readonly InsertedCell[],
  uses: ExpressionUses,
): InsertSource {
  const forms: (readonly ColumnAssignment[])[] = []
  const types = new Map(listed.columns.map(({ id, type }) => [id, type]))
  const casts = new Map<Expression, Evaluate>()
  const planCell = ({ column, value, at, input }: InsertedCell, values: Evaluate[]): Expression => {
    noteLongConstants(value, uses, input)
    if (input === undefined) return hoistedCell(value, values, at)
    let cast = casts.get(value)
    if (cast === undefined) {
      cast = compileOutput(value)
      casts.set(value, cast)
    }
    return {
      kind: 'value',
      type: types.get(column) as SqlType,
      index: values.push(givenValue(cast, input, at)) - 1,
    }
  }
  const rows = mapRows(listed.rows, ({ at, cells }): PlannedRow => {
    const values: Evaluate[] = []
    const form = withDefaults(cells, defaults).map((cell) => ({
      column: cell.column,
      value: planCell(cell, values),
    }))
    return { at, form: numberOfForm(forms, form), values }
  })
  return { ...GIVEN_ROWS, forms, rows }
}

/** A row's form is compared with this many recent forms. If none matches, it is added as a new one. */
const FORMS_COMPARED = 8

function numberOfForm(forms: (readonly ColumnAssignment[])[], form: readonly ColumnAssignment[]): number {
  const last = forms.length - 1
  for (let at = last; at >= 0 && at > last - FORMS_COMPARED; at--) {
    if (isSameForm(forms[at] as readonly ColumnAssignment[], form)) return at
  }
  return forms.push(form) - 1
}

/** Appends the expression's hoisted parts to `values`. */
function hoistedCell(value: Expression, values: Evaluate[], at: number): Expression {
  const first = values.length
  const hoisted: Expression[] = []
  const cell = hoistForReplicas(value, hoisted)
  values.push(...hoisted.map((one) => withErrorPosition(compileOutput(one), at)))
  if (first === 0) return cell
  return rewriteExpression(cell, (part) =>
    part.kind === 'value' ? { ...part, index: part.index + first } : null,
  )
}

/** Casts the statement's input `index` for a column. `at` is its source position. */
function givenValue(cast: Evaluate, index: number, at: number): Evaluate {
  return withErrorPosition(
    (row, { values, context }) => cast(row, { values: [values[index] as Value], context }),
    at,
  )
}

/** Gives errors the source position of their cell. */
function withErrorPosition(evaluate: Evaluate, at: number): Evaluate {
  return (row, frame) => {
    try {
      return evaluate(row, frame)
    } catch (error) {
      throw error instanceof SqlFailure ? error.withPosition(at) : error
    }
  }
}

function isSameForm(a: readonly ColumnAssignment[], b: readonly ColumnAssignment[]): boolean {
  return a.length === b.length && a.every((one, i) => isSameAssignment(one, b[i] as ColumnAssignment))
}

function isSameAssignment(a: ColumnAssignment, b: ColumnAssignment): boolean {
  if (a.column !== b.column) return false
  return a.value === null || b.value === null ? a.value === b.value : isSameExpression(a.value, b.value)
}

/**
 * Plans INSERT … SELECT. If the query only filters and projects a table, its rows are found and copied when the write
 * plan is applied. Any other query is computed beforehand, and is valid only while its table is unchanged. Hoisted
 * expressions are appended to `taken`. Returns null if the query locks rows or reads several tables.
 */
export function planSelectedRows(
  source: SelectedRows,
  defaults: readonly InsertedCell[],
  statement: StatementBinding,
  taken: Expression[],
): InsertSource | null {
  const { query, items, columns, syntax } = source
  const { inputs } = statement.context
  // The first use is that of the written table.
  const relations = statement.used.slice(1)
  const tables = tablesIn(relations)
  // Apply can verify that one table is unchanged (Q10).
  const table = tables.find(({ kind }) => kind !== 'system') ?? null
  if (relations.some(locksRows) || (table !== null && tables.length > 1)) return null
  const plan = withoutPauses(planBound({ query, statement, uses: { ...statement.uses, relations } }))
  const copy = plan.tableQuery
  const computed = (): InsertSource => computedRows(source, defaults, table, inputs)
  const needsType = columns.some(
    ({ type }, i) =>
      items[i]?.inputType &&
      (statement.dialect === 'postgres' ? categoryOf(type) !== 'S' : !isCastable(TEXT, type, 'assignment')),
  )
  const needsDefault = defaults.some(({ column }) => !columns.some(({ id }) => id === column))
  if (copy === null || !isCopy(copy) || needsType || needsDefault) return computed()
  const form = columns.map(({ id, type }, i) => ({
    column: id,
    value: coerce(renumbered(copy.items[i] as Expression, indexOf), type, 'assignment', syntax.at, inputs),
  }))
  if (!form.every(({ value }) => isFrozen(value))) return computed()
  taken.push(...plan.taken)
  const { access, target } = targetOf(copy.table, copy.where && renumbered(copy.where, indexOf))
  return { ...GIVEN_ROWS, forms: [form], rows: [], access, target }
}

/** Whether the query only filters and projects its table. */
function isCopy({ isDeleted, grouping, distinct, order, limit, offset, where }: TableQuery): boolean {
  if (isDeleted || !fitsTarget(where)) return false
  return grouping === null && distinct === null && order.length === 0 && limit === null && offset === null
}

function computedRows(
  { columns, items, syntax: query, query: { from, expansions } }: SelectedRows,
  defaults: readonly InsertedCell[],
  table: TableDefinition | null,
  inputs: StatementInputs,
): InsertSource {
  const given = columns.map(({ id, type }, index) => {
    const { inputType, shown } = items[index] as PlannedItem
    const ownType =
      inputType && inputs.environment.dialect === 'classic' ? UNKNOWN : (inputType ?? shown.type)
    return {
      column: id,
      value: coerce({ kind: 'value', type: ownType, index }, type, 'assignment', query.at, inputs),
    }
  })
  const cells = withDefaults(given, defaults)
  return {
    ...GIVEN_ROWS,
    forms: [
      cells.map(({ column, value: { type } }, index) => ({ column, value: { kind: 'value', type, index } })),
    ],
    rows: [],
    basis: table === null ? null : { table: table.id, version: table.version },
    computed: {
      select: { kind: 'select', query, at: query.at },
      columns: cells.map(({ value }) => compile(value)),
      table,
      isOneRow: from.kind === 'values' && from.rows.length === 1 && expansions.length === 0,
    },
  }
}
