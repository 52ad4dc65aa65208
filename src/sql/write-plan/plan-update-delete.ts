/** Planning of single-table UPDATE and DELETE. */

import type { PlanContext } from '../binder/statement.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { bind } from '../expression/bind.ts'
import { coerce } from '../expression/coerce.ts'
import type { Expression } from '../expression/expression.ts'
import { type NameScope, tableScope } from '../expression/scope.ts'
import type { ExpressionSyntax, Name } from '../parser/query-syntax.ts'
import type { Assignment as AssignmentSyntax, DeleteSyntax, UpdateSyntax } from '../parser/syntax.ts'
import { findColumn } from '../schema/columns.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import { hoistForReplicas, planTarget } from './plan-target.ts'
import { compileAll, type PreparedWrite } from './prepared-write.ts'
import type { ColumnAssignment } from './write-plan.ts'
import { planReturning, writableTable } from './written-table.ts'
import { zonedDefault } from './zoned-defaults.ts'

export function planUpdate(syntax: UpdateSyntax, context: PlanContext): PreparedWrite {
  if (syntax.from !== null) throw manyTables('UPDATE … FROM', syntax.from.at)
  const table = writableTable('update', syntax.table, context)
  if (table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['UPDATE'], syntax.at)
  const scope = tableScope(table, syntax.alias, context.inputs)
  const hoisted: Expression[] = []
  const { access, target } = planTarget(table, syntax.where, scope, hoisted)
  const assignments = planAssignments(table, syntax.assignments, scope, hoisted, access.keys === null)
  return {
    verb: 'update',
    table,
    template: { kind: 'update', target, assignments },
    taken: hoisted,
    values: compileAll(hoisted, context.inputs),
    rows: [],
    access,
    computed: null,
    returning: planReturning(syntax, table, context),
  }
}

export function planDelete(syntax: DeleteSyntax, context: PlanContext): PreparedWrite {
  if (syntax.using !== null) throw manyTables('DELETE … USING', syntax.using.at)
  const table = writableTable('delete', syntax.table, context)
  const hoisted: Expression[] = []
  const scope = tableScope(table, syntax.alias, context.inputs)
  const { access, target } = planTarget(table, syntax.where, scope, hoisted)
  return {
    verb: 'delete',
    table,
    template: { kind: 'delete', target },
    taken: hoisted,
    values: compileAll(hoisted, context.inputs),
    rows: [],
    access,
    computed: null,
    returning: planReturning(syntax, table, context),
  }
}

/** If `withStable` is set, NOW() is evaluated on the gateway node (Q7). */
export function planAssignments(
  table: TableDefinition,
  assignments: readonly AssignmentSyntax[],
  scope: NameScope,
  hoisted: Expression[],
  withStable: boolean,
): readonly ColumnAssignment[] {
  const { inputs } = scope
  const { dialect } = inputs.environment
  // If a column is assigned twice in `classic`, the last value wins, as in SQLite.
  const last = new Map<ColumnDefinition, ExpressionSyntax>()
  for (const { column, value } of assignments) {
    for (const found of namedColumns(table, [column], dialect)) {
      if (dialect === 'postgres' && last.has(found))
        throw new SqlFailure(
          'CONFLICTING_CLAUSES',
          [`multiple assignments to same column "${found.name}"`],
          column.at,
        )
      last.set(found, value)
    }
  }
  return [...last].map(([column, value]) => {
    const { id, type } = column
    if (value.kind !== 'default') refuseGenerated(column, value.at)
    const bound =
      value.kind === 'default'
        ? zonedDefault(column, inputs)
        : coerce(bind(value, scope), type, 'assignment', value.at, inputs)
    return { column: id, value: bound && hoistForReplicas(bound, hoisted, value.at, withStable) }
  })
}

/** Throws SqlFailure if the column is GENERATED ALWAYS, and so accepts no explicit value. */
export function refuseGenerated(
  { name, isAlwaysGenerated, generated }: ColumnDefinition,
  at: number,
  isOverriding = false,
): void {
  if (generated !== undefined) throw new SqlFailure('NOT_DEFAULT', [name], at)
  if (isAlwaysGenerated && !isOverriding) throw new SqlFailure('ALWAYS_GENERATED', [name], at)
}

/** Resolves the columns that a statement assigns, and refuses duplicates. */
export function namedColumns(
  table: TableDefinition,
  names: readonly Name[],
  dialect: Dialect,
): readonly ColumnDefinition[] {
  const found = new Set<ColumnDefinition>()
  for (const { text, at } of names) {
    const column = findColumn(table.columns, text, dialect)
    if (column === null) {
      const isOfSystem = ['_seq', '_deleted'].includes(text.toLowerCase())
      throw new SqlFailure(isOfSystem ? 'SYSTEM_COLUMN' : 'UNKNOWN_COLUMN', [text], at)
    }
    if (found.has(column)) throw new SqlFailure('SAME_COLUMN', [text], at)
    found.add(column)
  }
  return [...found]
}

function manyTables(what: string, at: number): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [what, 'read the other table with a separate SELECT first'], at)
}
