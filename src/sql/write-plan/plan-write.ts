/** Write planning (Q1): converts a bound INSERT, UPDATE or DELETE to a write plan, or says why it cannot (P11). */

import { limits } from '../../protocol/limits.ts'
import { statementEnvironment } from '../binder/bind-query.ts'
import type { BoundAssignment, BoundChange, BoundConflict, BoundInsert } from '../binder/bound-write.ts'
import { indexOf, relationOf, renumbered } from '../binder/column-numbers.ts'
import { eventsOfWrite, noteTriggers, tablesLockedByKeys } from '../binder/fired-triggers.ts'
import type { PlanContext, StatementBinding } from '../binder/statement.ts'
import { bindWrite } from '../binder/writes.ts'
import type { Expression } from '../expression/expression.ts'
import type { Pauses } from '../expression/pauses.ts'
import { conjunction } from '../expression-binder/conditions.ts'
import { isFrozen } from '../expression-binder/hoist.ts'
import { endPass } from '../expression-binder/plan-size.ts'
import type { MergeSyntax, WriteSyntax } from '../parser/query-syntax.ts'
import { valuesOf, walkSyntax } from '../parser/walk.ts'
import {
  type ColumnAssignment,
  EXCLUDED_COLUMNS,
  type OnConflictRule,
  type WriteTemplate,
} from '../write-format/write-plan.ts'
import { fitsResultQuery } from './encode-result-query.ts'
import { planListedRows, planSelectedRows } from './plan-insert.ts'
import { planChecks, policiesFitReplicas, securedConjuncts } from './plan-policies.ts'
import { fitsTarget, hoistForReplicas, planTarget } from './plan-target.ts'
import { compileAll, type PreparedWrite } from './prepared-write.ts'
import { type WriteWithoutTriggers, withoutTriggers } from './timestamp-triggers.ts'

/** What a write needs that write plans lack. It then runs as a query. */
export type MissingFeature =
  | 'other tables'
  | 'query expressions'
  | 'gateway functions'
  | 'more rows'
  | 'triggers'
  | 'policies'
  | 'partitions'
  | 'views'

type PlannedParts = Pick<PreparedWrite, 'template' | 'rows' | 'access' | 'computed'>

/** With `firesTriggers`, the caller will do that if the plan's uses have any. Throws SqlFailure if it is invalid. */
export function* planWrite(
  syntax: WriteSyntax,
  context: PlanContext,
  firesTriggers = false,
): Pauses<PreparedWrite | MissingFeature> {
  // What the syntax already shows is not worth binding the statement for.
  if (syntax.kind === 'merge' || syntax.with.length > 0 || joinsOthers(syntax)) return 'other tables'
  const listed = syntax.kind === 'insert' ? (valuesOf(syntax)?.length ?? 0) : 0
  if (listed > limits.sqlChangedRows && !namesSeq(syntax.returning)) return 'more rows'
  const around = statementEnvironment(context)
  const write = bindWrite(syntax, around, 0, 'write plan')
  yield* endPass(context.inputs)
  if (write.viewChecks !== undefined) return 'views'
  const isSecured = context.inputs.uses.securedTables !== undefined
  if (isSecured && !policiesFitReplicas(write, around.statement)) return 'policies'
  if (around.statement.used.some(({ relation }) => 'partitioning' in relation)) return 'partitions'
  const plain = withoutTriggers(write, context)
  if (plain !== null && plain.afterEvent === undefined) return writePlanOf(plain, around.statement)
  if (!firesTriggers || isSecured) return 'triggers'
  const { uses } = context.inputs
  noteTriggers(context.definitions, eventsOfWrite(write), uses)
  return writePlanOf(
    plain === null || uses.stableTriggers ? { write, replaced: [] } : plain,
    around.statement,
  )
}

/** Only a write plan can return the final `_seq`. */
function namesSeq(items: WriteSyntax['returning']): boolean {
  let isFound = false
  walkSyntax(items, null, (node) => {
    isFound ||= node.kind === 'column' && 'name' in node && `${node.name}`.toLowerCase() === '_seq'
    return null
  })
  return isFound
}

function joinsOthers(syntax: Exclude<WriteSyntax, MergeSyntax>): boolean {
  return syntax.kind !== 'insert' && (syntax.kind === 'update' ? syntax.from : syntax.using) !== null
}

function writePlanOf(
  { write, replaced, afterEvent }: WriteWithoutTriggers,
  statement: StatementBinding,
): PreparedWrite | MissingFeature {
  if (write.hasQueryExpressions) return 'query expressions'
  const { inputs } = statement.context
  const { routines, transactionIds, systemColumns } = inputs.uses
  if (routines ?? transactionIds ?? systemColumns ?? statement.draws.needsRowOrder) return 'gateway functions'
  const taken: Expression[] = []
  const parts =
    write.verb === 'insert' ? planInsert(write, statement, taken) : planChange(write, statement, taken)
  if (parts === null) return 'other tables'
  // F28: a search would choose its index by samples, which include hidden rows.
  if (write.checks !== undefined && parts.access?.keys === null) return 'policies'
  taken.push(...replaced)
  const returning = write.returning.map((item) => ({
    ...item,
    expression: renumbered(item.expression, indexOf),
  }))
  const canReturn = returning.every(({ expression }) => fitsResultQuery(expression))
  if (!canReturn || !fitsReplicas(parts)) return 'gateway functions'
  const { verb, table } = write
  return {
    verb,
    table,
    afterEvent,
    lockedByKeys: tablesLockedByKeys(statement.context.definitions, eventsOfWrite(write)),
    taken,
    values: compileAll(taken, inputs),
    // This copy must include the long constants that compileAll() has found.
    uses: statement.uses,
    returning,
    ...parts,
  }
}

/** The target is the first relation, so its column numbers are the ids that write plans use. */
function planChange(write: BoundChange, statement: StatementBinding, taken: Expression[]): PlannedParts {
  const { verb, table, where, assignments, checks } = write
  const condition = checks === undefined ? where : conjunction(securedConjuncts(write, statement))
  const { access, target } = planTarget(table, condition, taken, checks !== undefined)
  // Q7: a statement that searches for its rows evaluates NOW() on the gateway node.
  const planned = planAssignments(assignments, (value) =>
    hoistForReplicas(value, taken, access.keys === null),
  )
  const template =
    verb === 'update'
      ? { kind: verb, target, assignments: planned, ...planChecks(checks?.updated, taken) }
      : { kind: verb, target }
  return { template, rows: [], access, computed: null }
}

function planAssignments(
  assignments: readonly BoundAssignment[],
  plan: (value: Expression) => Expression,
): readonly ColumnAssignment[] {
  return assignments.map(({ column, value }) => ({ column, value: value && plan(value) }))
}

/** Returns null if its query locks rows or reads several tables. */
function planInsert(
  { table, source, defaults, conflict, checks }: BoundInsert,
  statement: StatementBinding,
  taken: Expression[],
): PlannedParts | null {
  const planned =
    source.kind === 'values'
      ? planListedRows(source, defaults, statement.context.inputs.uses)
      : planSelectedRows(source, defaults, statement, taken)
  if (planned === null) return null
  const { forms, target, basis, rows, access, computed } = planned
  const template: WriteTemplate = {
    kind: 'insert',
    table: table.id,
    version: table.version,
    forms,
    conflict: conflict && planConflict(conflict, taken),
    source: target,
    basis,
    ...planChecks(checks?.inserted, taken),
  }
  return { template, rows, access, computed }
}

function planConflict({ arbiter, update }: BoundConflict, taken: Expression[]): OnConflictRule {
  if (update === null) return { arbiter, assignments: null, condition: null }
  const { excluded, assignments, condition } = update
  const idOf = (column: number): number =>
    indexOf(column) + (relationOf(column) === excluded ? EXCLUDED_COLUMNS : 0)
  const plan = (value: Expression): Expression => hoistForReplicas(renumbered(value, idOf), taken)
  return { arbiter, assignments: planAssignments(assignments, plan), condition: condition && plan(condition) }
}

/** Q2: whether replicas can evaluate all that hoisting has left. */
function fitsReplicas({ template, access }: PlannedParts): boolean {
  const fits = (value: Expression | null = null): boolean => value === null || isFrozen(value)
  const allFit = (assignments: readonly ColumnAssignment[]): boolean =>
    assignments.every(({ value }) => fits(value))
  if (!fitsTarget(access?.condition ?? null)) return false
  if (template.kind !== 'insert') return template.kind !== 'update' || allFit(template.assignments)
  const { forms, conflict } = template
  return forms.every(allFit) && allFit(conflict?.assignments ?? []) && fits(conflict?.condition)
}
