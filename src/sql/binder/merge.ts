/**
 * Binding of MERGE (F13). Its block joins the source with the target. As in PostgreSQL, all actions with the same verb
 * are one write to triggers, policies and foreign keys.
 */

import { SqlFailure } from '../errors/failure.ts'
import { type Expression, readsColumn } from '../expression/expression.ts'
import { bindCondition, binderOf } from '../expression-binder/bind.ts'
import { bindList } from '../expression-binder/bind-containers.ts'
import { coerce, condition as test } from '../expression-binder/coerce.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import { MERGE_ACTION, type NameScope } from '../expression-binder/scope.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { ExpressionSyntax, MergeAction, MergeClauseSyntax, MergeSyntax } from '../parser/query-syntax.ts'
import { isExpanded, valuesOf } from '../parser/walk.ts'
import { maskOf } from '../privileges/securable.ts'
import { columnOf } from '../rows/layout.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import { BOOLEAN, TEXT } from '../types/sql-type.ts'
import { refuseGenerated } from './assigned-columns.ts'
import { blockScope } from './block-scope.ts'
import { blockOver, type QueryBlock, type Source, type Subquery } from './bound-query.ts'
import { type BoundAssignment, withDefaults } from './bound-write.ts'
import { columnAt, columnNumber, relationOf } from './column-numbers.ts'
import { eventsOfOperation, noteTriggers } from './fired-triggers.ts'
import { bindFrom, markNullable } from './from-clause.ts'
import { bindListedRows, checkValueCount } from './inserted-values.ts'
import { secureMerge } from './policies.ts'
import { rowMarkOf } from './row-marks.ts'
import type { PlannedItem } from './select-list.ts'
import { joinNames, relationNames, type SourceNames } from './source-names.ts'
import type { Environment } from './statement.ts'
import { COMPUTED } from './table-columns.ts'
import { assigned } from './write-block.ts'
import type {
  MergeClause,
  MergeOperation,
  MergeResult,
  WriteOperation,
  WrittenCell,
} from './write-operation.ts'
import { bindMergeTarget, type MergeTarget } from './writes.ts'
import { zonedDefaults } from './zoned-defaults.ts'

/** The order in which PostgreSQL fires the BEFORE statement triggers. */
const VERBS = ['insert', 'update', 'delete'] as const

const TRUE: Expression = { kind: 'constant', type: BOOLEAN, value: true }

interface BoundClause extends Omit<MergeClause, 'action'> {
  /** Null for DO NOTHING. */
  readonly verb: MergeAction['verb'] | null
  readonly assignments: readonly BoundAssignment[]
}

/** `environment` has the statement's WITH queries, and `first` is the number of its first relation. */
export function mergeBlock(
  syntax: MergeSyntax,
  environment: Environment,
  first: number,
): { readonly block: QueryBlock; readonly items: readonly PlannedItem[] } {
  const { statement } = environment
  const { definitions, inputs } = statement.context
  const target = bindMergeTarget(syntax, environment, first)
  const { table, relation } = target
  const verbs = VERBS.filter((verb) => syntax.clauses.some(({ action }) => action?.verb === verb))
  const needs = verbs.map((verb) => maskOf(verb))
  const columnNeeds = statement.use(table, 'write to', syntax.table.at, needs)
  statement.isSimple = false
  statement.labels.set(relation, { name: syntax.alias || syntax.table.name, columns: target.names.columns() })

  const source = bindFrom(syntax.source, environment, first)
  const scopeOf = (names: SourceNames): NameScope =>
    blockScope(environment, { names, first, aggregate: null })
  const matched = scopeOf(joinNames(target.names, source.names, [], syntax.at, statement.dialect))
  const unmatched = scopeOf(source.names)
  const firstSubquery = statement.subqueries.length
  const on = bindCondition(syntax.on, matched, 'JOIN/ON')
  const keepsTargets = syntax.clauses.some(({ lacksSource }) => lacksSource)
  const ofTarget = scopeOf(target.names)
  const bound = syntax.clauses.map((clause) =>
    bindClause(clause, target, clause.lacksSource ? ofTarget : clause.isMatched ? matched : unmatched),
  )

  const hasSource = keepsTargets ? sourceTest(source.source, environment) : TRUE
  const { items, returned, returnsRows } = bindResult(syntax, target, source.names, environment)
  const used = [on, ...expressionsOf(bound, items, statement.subqueries.slice(firstSubquery))]
  const readsRows = returnsRows || bound.some(({ verb }) => verb === null) || usesRelation(relation, used)
  if (columnNeeds) target.noteColumns(columnNeeds, used)
  if (readsRows) needs.push(maskOf('select'))
  const reads = { readsRows, returnsRows }
  const { visible, checksOf } = secureMerge(table, relation, reads, statement, syntax.table.at)
  const clauses = withSameColumns(bound, table, relation)
  const writes = verbs.map((verb): WriteOperation => {
    const forms = [summaryOf(clauses, verb)]
    return { ...assigned([]), verb, table, relation, forms, conflict: null, checks: checksOf(verb) }
  })
  noteTriggers(definitions, writes.flatMap(eventsOfOperation), inputs.uses)

  const scan = { kind: 'table', relation, table, isDeleted: false, isOnly: syntax.table.isOnly } as const
  const { key, seq } = rowMarkOf(scan, { strength: 'update', wait: 'wait' })
  const keepsSources = verbs.includes('insert')
  if (keepsSources) statement.markers.set(relation, seq)
  const tests = { visible: conjunction(visible) ?? TRUE, recheck: on, hasSource }
  const write: MergeOperation = {
    verb: 'merge',
    table,
    relation,
    key,
    seq,
    ...tests,
    returned,
    clauses,
    writes,
  }
  const from = joinOf(source.source, scan, conjunctsOf(on), { keepsSources, keepsTargets })
  const [columns, values] = [items.map(({ shown }) => shown), items.map(({ expression }) => expression)]
  return { block: { ...blockOver(from, []), write, columns, items: values }, items }
}

/** It keeps the unmatched rows of a side if an action can apply to them. */
function joinOf(
  source: Source,
  target: Source,
  on: readonly Expression[],
  { keepsSources, keepsTargets }: { readonly keepsSources: boolean; readonly keepsTargets: boolean },
): Source {
  if (keepsTargets && !keepsSources) return { kind: 'join', type: 'left', left: target, right: source, on }
  return {
    kind: 'join',
    type: keepsTargets ? 'full' : keepsSources ? 'left' : 'inner',
    left: source,
    right: target,
    on,
  }
}

/** Whether a row of the join has any relation of the source. */
function sourceTest(source: Source, { statement }: Environment): Expression {
  const absences = markNullable(source, statement).map((marker) => test(FUNCTION.isNull, [marker]))
  return test(FUNCTION.not, [conjunction(absences) ?? TRUE])
}

function bindClause(
  { isMatched, lacksSource, condition, action, at }: MergeClauseSyntax,
  target: MergeTarget,
  scope: NameScope,
): BoundClause {
  const head = { isMatched, lacksSource, condition: condition && bindCondition(condition, scope, 'WHEN') }
  // An action can get a cell for each column, however short its text is.
  chargeCopies(scope.inputs, target.table.columns.length)
  if (action === null) return { ...head, verb: null, assignments: [] }
  const { verb } = action
  if (verb === 'insert') return { ...head, verb, assignments: insertedValues(action, target, scope, at) }
  if (verb === 'delete') return { ...head, verb, assignments: [] }
  if (target.table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['UPDATE'], at)
  return { ...head, verb, assignments: target.assignments(action.assignments, scope) }
}

/** Binds RETURNING. `returnsRows` says whether it uses values of the target. */
function bindResult(
  syntax: MergeSyntax,
  target: MergeTarget,
  source: SourceNames,
  { statement }: Environment,
): {
  readonly items: readonly PlannedItem[]
  readonly returned: MergeResult | null
  readonly returnsRows: boolean
} {
  if (syntax.returning.length === 0) return { items: [], returned: null, returnsRows: false }
  const action = columnAt(TEXT, columnNumber(statement.newRelation(), 0))
  const relation = statement.newRelation()
  const shown = { name: MERGE_ACTION, type: TEXT, ...COMPUTED }
  const hidden = relationNames('', [], [{ shown, expression: action, isSystem: false }])
  const joined = (left: SourceNames, right: SourceNames): SourceNames =>
    joinNames(left, right, [], syntax.at, statement.dialect)
  const firstSubquery = statement.subqueries.length
  const { items, versions } = target.returning(relation, (row) => joined(joined(source, row.names), hidden))
  const outer = statement.subqueries.slice(firstSubquery).flatMap(({ query }) => query.outer)
  const rows = [relation, versions?.old, versions?.new]
  const returnsRows = [...items.map(({ untyped }) => untyped), ...outer].some((expression) =>
    readsColumn(expression, (column) => rows.includes(relationOf(column))),
  )
  return { items, returned: { relation, versions, action: action.column }, returnsRows }
}

function insertedValues(
  action: Extract<MergeAction, { readonly verb: 'insert' }>,
  target: MergeTarget,
  scope: NameScope,
  at: number,
): readonly BoundAssignment[] {
  const { inputs } = scope
  const insert = { ...action, at }
  const columns = target.insertedColumns(action.columns)
  const [row = []] = valuesOf(insert) ?? []
  const defaults = zonedDefaults(target.table, inputs, at)
  target.depend(columns.slice(0, row.length))
  if (!row.some(isExpanded))
    return target.ordered(
      withDefaults<BoundAssignment>(
        bindListedRows(insert, [row], columns, scope, false).rows[0]?.cells ?? [],
        defaults,
      ),
    )
  const values = row.flatMap((cell): readonly (readonly [ExpressionSyntax, Expression | null])[] =>
    cell.kind === 'default'
      ? [[cell, null]]
      : bindList(binderOf(scope), [cell]).map((value) => [cell, value]),
  )
  checkValueCount(
    insert,
    columns,
    values.map(([cell]) => cell),
  )
  target.depend(columns.slice(0, values.length))
  const cells = values.flatMap(([cell, value], position) => {
    if (value === null) return []
    const column = columns[position] as ColumnDefinition
    refuseGenerated(column, cell.at, action.isOverriding)
    return { column: column.id, value: coerce(value, column.type, 'assignment', cell.at, inputs) }
  })
  return target.ordered(withDefaults<BoundAssignment>(cells, defaults))
}

/** Those that can refer to a row of the target. */
function expressionsOf(
  clauses: readonly BoundClause[],
  returning: readonly PlannedItem[],
  subqueries: readonly Subquery[],
): readonly Expression[] {
  return [
    ...clauses.flatMap(({ condition, assignments }) => [condition, ...assignments.map(({ value }) => value)]),
    ...returning.map(({ untyped }) => untyped),
    ...subqueries.flatMap(({ query }) => query.outer),
  ].filter((one) => one !== null)
}

function usesRelation(relation: number, expressions: readonly Expression[]): boolean {
  return expressions.some((one) => readsColumn(one, (id) => relationOf(id) === relation))
}

/**
 * Lets each UPDATE assign the columns of all others too, with their old values. The rows of several actions can then be
 * written as one set, in which one row may take the unique value that another gives up.
 */
function withSameColumns(
  clauses: readonly BoundClause[],
  table: TableDefinition,
  relation: number,
): readonly MergeClause[] {
  const updates = clauses.flatMap(({ verb, assignments }) => (verb === 'update' ? assignments : []))
  const updated = [...new Set(updates.map(({ column }) => column))]
  const known = new Map<string, readonly WrittenCell[]>()
  const oldValue = (column: number): BoundAssignment => {
    const { type, generated } = columnOf(table, column)
    return { column, value: generated ? null : columnAt(type, columnNumber(relation, column)) }
  }
  return clauses.map(({ verb, assignments, ...head }) => {
    if (verb === null) return { ...head, action: null }
    const own = new Map(assignments.map((each) => [each.column, each]))
    const all = verb === 'update' ? updated.map((id) => own.get(id) ?? oldValue(id)) : assignments
    const { values, forms } = assigned(
      all.map(({ column, value, field }) => ({ column, value, ...(field !== undefined && { field }) })),
    )
    const text = JSON.stringify(forms)
    const cells = known.get(text) ?? (forms[0] as readonly WrittenCell[])
    known.set(text, cells)
    return { ...head, action: { verb, cells, values } }
  })
}

/** The columns that any action with the verb assigns. One counts as getting its default if it does in any of them. */
function summaryOf(clauses: readonly MergeClause[], verb: MergeAction['verb']): readonly WrittenCell[] {
  const cells = new Map<number, WrittenCell>()
  for (const { action } of clauses) {
    if (action?.verb !== verb) continue
    for (const cell of action.cells) if (cells.get(cell.column)?.index !== null) cells.set(cell.column, cell)
  }
  return [...cells.values()]
}
