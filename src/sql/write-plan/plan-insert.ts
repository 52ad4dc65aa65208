/** Planning of INSERT, with rows from VALUES or from a single-table query. */

import { limits } from '../../protocol/limits.ts'
import { checkRowLengths } from '../binder/set-operations.ts'
import type { PlanContext } from '../binder/statement.ts'
import { SqlFailure } from '../errors/failure.ts'
import { mapRows } from '../errors/rows.ts'
import { compile, compileOutput } from '../expression/compile.ts'
import type { Evaluate, Expression } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { isSameExpression } from '../expression-binder/conditions.ts'
import { isFrozen, isVolatile, rewriteExpression } from '../expression-binder/hoist.ts'
import type { StatementInputs } from '../expression-binder/inputs.ts'
import { OpenType } from '../expression-binder/open-type.ts'
import { emptyScope, type NameScope, tableScope } from '../expression-binder/scope.ts'
import type { ConflictSyntax, ExpressionSyntax, InsertSyntax, QuerySyntax } from '../parser/query-syntax.ts'
import type { QueryPlan, TableQuery } from '../planner/plan.ts'
import { planSelect } from '../planner/select.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { isCastable } from '../types/cast.ts'
import { isSameType } from '../types/compatibility.ts'
import { type SqlType, TEXT, UNKNOWN } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import {
  type ColumnAssignment,
  EXCLUDED_COLUMNS,
  type OnConflictRule,
  type ReadBasis,
  type WriteTarget,
  type WriteTemplate,
} from '../write-format/write-plan.ts'
import { arbiterOf } from './arbiter.ts'
import { namedColumns, refuseGenerated } from './assigned-columns.ts'
import { checkValueCount, valuesOf } from './inserted-values.ts'
import { hoistForReplicas, targetOf } from './plan-target.ts'
import { planAssignments } from './plan-update-delete.ts'
import {
  type ComputedRows,
  compileAll,
  type PlannedRow,
  type PreparedWrite,
  type TargetAccess,
} from './prepared-write.ts'
import { planReturning, writableTable } from './written-table.ts'
import { type ZonedDefault, zonedDefaults } from './zoned-defaults.ts'

export function planInsert(syntax: InsertSyntax, context: PlanContext): PreparedWrite {
  if (syntax.with.length > 0) throw new SqlFailure('NOT_SUPPORTED', ['WITH before INSERT', ''], syntax.at)
  const table = writableTable('insert', syntax.table, context, syntax.columns)
  const { dialect } = context.inputs.environment
  const columns =
    syntax.columns.length === 0 ? liveColumns(table) : namedColumns(table, syntax.columns, dialect)
  const hoisted: Expression[] = []
  const source = sourceOf(syntax, columns, zonedDefaults(table, context.inputs), context, hoisted)
  const conflict =
    syntax.conflict === null ? null : planConflict(syntax.conflict, table, syntax, context, hoisted)
  const { forms, target, basis } = source
  return {
    verb: 'insert',
    table,
    template: {
      kind: 'insert',
      table: table.id,
      version: table.version,
      forms,
      conflict,
      source: target,
      basis,
    },
    taken: hoisted,
    values: compileAll(hoisted, context.inputs),
    rows: source.rows,
    access: source.access,
    computed: source.computed,
    returning: planReturning(syntax, table, context),
  }
}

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
  for (const { column, value } of zonedDefaults(table, inputs))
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

function sourceOf(
  syntax: InsertSyntax,
  columns: readonly ColumnDefinition[],
  defaults: readonly ZonedDefault[],
  context: PlanContext,
  hoisted: Expression[],
): InsertSource {
  const rows = valuesOf(syntax)
  if (rows === null) return planInsertSelect(syntax, columns, defaults, context, hoisted)
  if (rows.length > limits.sqlChangedRows)
    throw new SqlFailure('TOO_MANY_ROWS', [`${rows.length}`, `${limits.sqlChangedRows}`], syntax.at)
  checkRowLengths(rows)
  const forms = new Forms(columns, defaults, syntax, context)
  mapRows(rows, (row) => forms.add(row))
  return { ...GIVEN_ROWS, forms: forms.forms, rows: forms.rows }
}

/** A row's form is compared with this many recent forms. If none matches, it is added as a new one. */
const FORMS_COMPARED = 8

/** Deduplicates the forms of rows: rows that differ only in their values share one. */
class Forms {
  readonly #columns: readonly ColumnDefinition[]
  readonly #defaults: readonly ZonedDefault[]
  readonly #syntax: InsertSyntax
  readonly #scope: NameScope
  /** Compiled casts, by column and source type. */
  readonly #casts = new Map<string, { readonly from: SqlType; readonly cast: Evaluate }>()
  readonly forms: (readonly ColumnAssignment[])[] = []
  readonly rows: PlannedRow[] = []

  constructor(
    columns: readonly ColumnDefinition[],
    defaults: readonly ZonedDefault[],
    syntax: InsertSyntax,
    { inputs }: PlanContext,
  ) {
    this.#defaults = defaults
    this.#columns = columns
    this.#syntax = syntax
    this.#scope = emptyScope(inputs)
  }

  add(row: readonly ExpressionSyntax[]): void {
    const { at } = this.#syntax
    checkValueCount(this.#syntax, this.#columns, row)
    const form: ColumnAssignment[] = []
    const values: Evaluate[] = []
    row.forEach((syntax, i) => {
      if (syntax.kind === 'default') return
      const column = this.#columns[i] as ColumnDefinition
      refuseGenerated(column, syntax.at, this.#syntax.isOverriding)
      form.push({ column: column.id, value: this.#cell(syntax, column, values) })
    })
    for (const { column, value } of this.#defaults) {
      if (!form.some((given) => given.column === column))
        form.push({ column, value: hoistedCell(value, values, at) })
    }
    this.rows.push({ at: row[0]?.at ?? at, form: this.#numberOf(form), values })
  }

  /** Appends the expression's hoisted parts to `values`. */
  #cell(syntax: ExpressionSyntax, column: ColumnDefinition, values: Evaluate[]): Expression {
    const { type } = column
    const first = values.length
    const given = this.#given(syntax, column)
    if (given !== null) {
      values.push(given)
      return { kind: 'value', type, index: first }
    }
    const value = coerce(bind(syntax, this.#scope), type, 'assignment', syntax.at, this.#scope.inputs)
    return hoistedCell(value, values, syntax.at)
  }

  /** The fast path for a literal or parameter, whose cast is planned once per type. Returns null for other cells. */
  #given(syntax: ExpressionSyntax, column: ColumnDefinition): Evaluate | null {
    const { types, literals } = this.#scope.inputs
    if (syntax.kind !== 'literal' && syntax.kind !== 'parameter') return null
    const index = syntax.kind === 'literal' ? syntax.index : literals + syntax.number - 1
    const type = types[index] as SqlType
    // Each decimal has its own precision and scale, and each open type must see its coercion.
    if (type.kind === 'decimal' || type instanceof OpenType) return null
    const name = `${column.id} ${type.kind}`
    let known = this.#casts.get(name)
    if (known === undefined || !isSameType(known.from, type)) {
      const cast = coerce(
        { kind: 'value', type, index: 0 },
        column.type,
        'assignment',
        syntax.at,
        this.#scope.inputs,
      )
      known = { from: type, cast: compileOutput(cast) }
      this.#casts.set(name, known)
    }
    return givenValue(known.cast, index, syntax.at)
  }

  #numberOf(form: readonly ColumnAssignment[]): number {
    const last = this.forms.length - 1
    for (let at = last; at >= 0 && at > last - FORMS_COMPARED; at--) {
      if (isSameForm(this.forms[at] as readonly ColumnAssignment[], form)) return at
    }
    return this.forms.push(form) - 1
  }
}

/** Appends the expression's hoisted parts to `values`. */
function hoistedCell(value: Expression, values: Evaluate[], at: number): Expression {
  const first = values.length
  const hoisted: Expression[] = []
  const cell = hoistForReplicas(value, hoisted, at)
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

function planConflict(
  conflict: ConflictSyntax,
  table: TableDefinition,
  { alias }: InsertSyntax,
  { inputs }: PlanContext,
  hoisted: Expression[],
): OnConflictRule {
  const { assignments, where, at } = conflict
  const arbiter = arbiterOf(table, conflict, tableScope(table, alias, inputs))
  if (assignments === null) return { arbiter, assignments: null, condition: null }
  if (table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['ON CONFLICT DO UPDATE'], at)
  const scope = conflictScope(tableScope(table, alias, inputs))
  return {
    arbiter,
    assignments: planAssignments(table, assignments, scope, hoisted, false),
    condition: where === null ? null : hoistForReplicas(bindCondition(where, scope), hoisted, where.at),
  }
}

/** Adds `excluded`, the row proposed for insertion, to the scope of the existing row. */
function conflictScope(existing: NameScope): NameScope {
  return {
    inputs: existing.inputs,
    aggregate: null,
    columnNames: () => existing.columnNames(),
    column: (table, name) => {
      if (
        table === '' &&
        existing.inputs.environment.dialect === 'postgres' &&
        existing.column('', name) !== null
      )
        throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name])
      if (table.toLowerCase() !== 'excluded') return existing.column(table, name)
      const found = existing.column('', name)
      return found?.kind === 'column' ? { ...found, column: found.column + EXCLUDED_COLUMNS } : found
    },
  }
}

/** Where the rows of an INSERT come from. */
interface InsertSource {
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

/**
 * Plans INSERT … SELECT. If the query only filters and projects a table, its rows are found and copied when the write
 * plan is applied. Any other query is computed beforehand, and is valid only while its table is unchanged. Hoisted
 * expressions are appended to `taken`.
 */
function planInsertSelect(
  syntax: InsertSyntax,
  named: readonly ColumnDefinition[],
  allDefaults: readonly ZonedDefault[],
  context: PlanContext,
  taken: Expression[],
): InsertSource {
  const { inputs } = context
  const { query, plan } = planSource(syntax.source as QuerySyntax, named.length, context)
  if (plan.locked.length > 0) throw new SqlFailure('NOT_SUPPORTED', ['A locking clause', ''], query.at)
  const width = plan.columns.length
  const isPostgres = inputs.environment.dialect === 'postgres'
  const isShort = syntax.columns.length === 0 && isPostgres
  const columns = isShort ? named.slice(0, width) : named
  for (const column of columns) refuseGenerated(column, syntax.at, syntax.isOverriding)
  const defaults = allDefaults.filter(({ column }) => !columns.some(({ id }) => id === column))
  if (width !== columns.length)
    throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${width}`], query.at)
  const { tableQuery: copy, untyped } = plan
  const computed = (): InsertSource => computedRows(query, plan, columns, defaults, inputs)
  const needsType = columns.some(
    ({ type }, i) =>
      untyped[i] !== null && (isPostgres ? type.kind !== 'text' : !isCastable(TEXT, type, 'assignment')),
  )
  if (copy === null || !isCopy(copy) || needsType || defaults.length > 0) return computed()
  const items = columns.map(({ id, type }, i) => ({
    column: id,
    value: coerce(copy.items[i] as Expression, type, 'assignment', query.at, inputs),
  }))
  if (!items.every(({ value }) => isFrozen(value))) return computed()
  taken.push(...plan.taken)
  const { access, target } = targetOf(copy.table, copy.where, query.at)
  return { ...GIVEN_ROWS, forms: [items], rows: [], access, target }
}

/** P1: in `classic`, `*` has the system columns only if the statement has room for them. */
function planSource(
  written: QuerySyntax,
  width: number,
  context: PlanContext,
): { query: QuerySyntax; plan: QueryPlan } {
  const plan = planSelect(written, context)
  if (plan.columns.length <= width || context.inputs.environment.dialect === 'postgres')
    return { query: written, plan }
  const query = { ...written, omitsSystemColumns: true }
  return { query, plan: planSelect(query, context) }
}

/** Whether the query only filters and projects its table. */
function isCopy({ isDeleted, grouping, distinct, order, limit, offset, where }: TableQuery): boolean {
  if (isDeleted || (where !== null && (!isFrozen(where) || isVolatile(where)))) return false
  return grouping === null && distinct === null && order.length === 0 && limit === null && offset === null
}

function computedRows(
  query: QuerySyntax,
  { columns: given, tables, untyped }: QueryPlan,
  columns: readonly ColumnDefinition[],
  defaults: readonly ZonedDefault[],
  inputs: StatementInputs,
): InsertSource {
  const cells = columns
    .map(({ id, type }, index) => {
      // P7: the cast determines the type of a parameter.
      const open = untyped[index] && (inputs.environment.dialect === 'postgres' ? untyped[index] : UNKNOWN)
      const from = open ?? given[index]?.type ?? type
      return {
        column: id,
        value: coerce({ kind: 'value', type: from, index }, type, 'assignment', query.at, inputs),
      }
    })
    .concat(defaults)
  // Apply can verify that one table is unchanged (Q10).
  const table = [...tables.keys()].find(({ kind }) => kind !== 'system') ?? null
  if (table !== null && tables.size > 1)
    throw new SqlFailure('NOT_SUPPORTED', ['INSERT … SELECT from several tables', ''], query.at)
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
    },
  }
}
