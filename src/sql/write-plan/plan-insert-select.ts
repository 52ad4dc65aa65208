/**
 * Planning of INSERT … SELECT. If the query only filters and projects a table, its rows are found and copied when the
 * write plan is applied. Any other query is computed beforehand, and is valid only while its table is unchanged.
 */

import { SqlFailure } from '../errors/failure.ts'
import { coerce } from '../expression/coerce.ts'
import { compile } from '../expression/compile.ts'
import type { Expression } from '../expression/expression.ts'
import { isFrozen, isVolatile } from '../expression/hoist.ts'
import type { QuerySyntax } from '../parser/query-syntax.ts'
import type { SelectPlan } from '../planner/plan.ts'
import type { PlanContext } from '../planner/relation.ts'
import { planSelect } from '../planner/select.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import { targetOf } from './plan-target.ts'
import type { ComputedRows, PlannedRow, TargetAccess } from './prepared-write.ts'
import type { ColumnAssignment, ReadBasis, WriteTarget } from './write-plan.ts'

/** Where the rows of an INSERT come from. */
export interface InsertSource {
  readonly forms: readonly (readonly ColumnAssignment[])[]
  readonly rows: readonly PlannedRow[]
  readonly target: WriteTarget | null
  readonly access: TargetAccess | null
  readonly basis: ReadBasis | null
  readonly computed: ComputedRows | null
}

export const GIVEN_ROWS = {
  target: null,
  access: null,
  basis: null,
  computed: null,
} as const

/** Hoisted expressions are appended to `taken`. */
export function planInsertSelect(
  query: QuerySyntax,
  columns: readonly ColumnDefinition[],
  context: PlanContext,
  taken: Expression[],
): InsertSource {
  const plan = planSelect(query, context)
  const width = plan.columns.length
  if (width !== columns.length)
    throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${width}`], query.at)
  const table = copiedTable(plan)
  if (table === null) return computedRows(query, plan, columns)
  const items = columns.map(({ id, type }, i) => ({
    column: id,
    value: coerce(plan.items[i] as Expression, type, 'assignment', query.at),
  }))
  if (!items.every(({ value }) => isFrozen(value))) return computedRows(query, plan, columns)
  taken.push(...plan.taken)
  const { access, target } = targetOf(table, plan.where, query.at)
  return { ...GIVEN_ROWS, forms: [items], rows: [], access, target }
}

/** The source table if the query only filters and projects it; otherwise null. */
function copiedTable(plan: SelectPlan): TableDefinition | null {
  const { source, grouping, distinct, order, limit, offset, where } = plan
  if (source.kind !== 'table' || source.isDeleted) return null
  const isCopy =
    grouping === null && distinct === null && order.length === 0 && limit === null && offset === null
  if (!isCopy || (where !== null && (!isFrozen(where) || isVolatile(where)))) return null
  return source.table
}

function computedRows(
  query: QuerySyntax,
  { columns: given, source }: SelectPlan,
  columns: readonly ColumnDefinition[],
): InsertSource {
  const values = columns.map(({ type }, index): Expression => {
    const from = given[index]?.type ?? type
    return coerce({ kind: 'value', type: from, index }, type, 'assignment', query.at)
  })
  const table = source.kind === 'table' ? source.table : null
  return {
    ...GIVEN_ROWS,
    forms: [columns.map(({ id, type }, index) => ({ column: id, value: { kind: 'value', type, index } }))],
    rows: [],
    basis: table === null ? null : { table: table.id, version: table.version },
    computed: { select: { kind: 'select', query, at: query.at }, columns: values.map(compile), table },
  }
}
