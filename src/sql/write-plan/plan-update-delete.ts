/** Planning of single-table UPDATE and DELETE. */

import type { PlanContext } from '../binder/statement.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { bind } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { type NameScope, tableScope } from '../expression-binder/scope.ts'
import type { Assignment as AssignmentSyntax, DeleteSyntax, UpdateSyntax } from '../parser/query-syntax.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { ColumnAssignment } from '../write-format/write-plan.ts'
import { assignedColumns } from './assigned-columns.ts'
import { hoistForReplicas, planTarget } from './plan-target.ts'
import { compileAll, type PreparedWrite } from './prepared-write.ts'
import { planReturning, writableTable } from './written-table.ts'
import { zonedDefault } from './zoned-defaults.ts'

export function planUpdate(syntax: UpdateSyntax, context: PlanContext): PreparedWrite {
  if (syntax.with.length > 0) throw new SqlFailure('NOT_SUPPORTED', ['WITH before UPDATE', ''], syntax.at)
  if (syntax.from !== null) throw new SqlFailure('NOT_SUPPORTED', ['UPDATE … FROM', ''], syntax.from.at)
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
  if (syntax.with.length > 0) throw new SqlFailure('NOT_SUPPORTED', ['WITH before DELETE', ''], syntax.at)
  if (syntax.using !== null) throw new SqlFailure('NOT_SUPPORTED', ['DELETE … USING', ''], syntax.using.at)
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
  return [...assignedColumns(table, assignments, inputs.environment.dialect)].map(([column, { value }]) => {
    const { id, type } = column
    const bound =
      value.kind === 'default'
        ? zonedDefault(column, inputs)
        : coerce(bind(value, scope), type, 'assignment', value.at, inputs)
    return { column: id, value: bound && hoistForReplicas(bound, hoisted, value.at, withStable) }
  })
}
