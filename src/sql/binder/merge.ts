/**
 * Binding of MERGE (F13). Its block joins the source with the target. As in PostgreSQL, all actions with the same verb
 * are one write to triggers, policies and foreign keys.
 */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../errors/failure.ts'
import { type Expression, readsColumn } from '../expression/expression.ts'
import { bindCondition, binderOf } from '../expression-binder/bind.ts'
import { bindList } from '../expression-binder/bind-containers.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { chargeCopies } from '../expression-binder/plan-size.ts'
import type { NameScope } from '../expression-binder/scope.ts'
import type { ExpressionSyntax, MergeAction, MergeSyntax } from '../parser/query-syntax.ts'
import { isExpanded, valuesOf } from '../parser/walk.ts'
import { maskOf } from '../privileges/securable.ts'
import { columnOf } from '../rows/layout.ts'
import type { ColumnDefinition, TableDefinition } from '../schema/definition.ts'
import { refuseGenerated } from './assigned-columns.ts'
import { blockScope } from './block-scope.ts'
import { blockOver, type QueryBlock } from './bound-query.ts'
import { type BoundAssignment, withDefaults } from './bound-write.ts'
import { columnAt, columnNumber, relationOf } from './column-numbers.ts'
import { eventsOfOperation, noteTriggers } from './fired-triggers.ts'
import { bindFrom } from './from-clause.ts'
import { bindListedRows, checkValueCount } from './inserted-values.ts'
import { secureMerge } from './policies.ts'
import { rowMarkOf } from './row-marks.ts'
import { joinNames, type SourceNames } from './source-names.ts'
import type { Environment } from './statement.ts'
import { assigned } from './write-block.ts'
import type { MergeClause, MergeOperation, WriteOperation, WrittenCell } from './write-operation.ts'
import { bindMergeTarget, type MergeTarget } from './writes.ts'
import { zonedDefaults } from './zoned-defaults.ts'

/** The order in which PostgreSQL fires the BEFORE statement triggers. */
const VERBS = ['insert', 'update', 'delete'] as const

interface BoundClause extends Omit<MergeClause, 'action'> {
  /** Null for DO NOTHING. */
  readonly verb: MergeAction['verb'] | null
  readonly assignments: readonly BoundAssignment[]
}

/** `environment` has the statement's WITH queries, and `first` is the number of its first relation. */
export function mergeBlock(syntax: MergeSyntax, environment: Environment, first: number): QueryBlock {
  const { statement } = environment
  const { definitions, inputs } = statement.context
  const target = bindMergeTarget(syntax, environment, first)
  const { table, relation } = target
  const verbs = VERBS.filter((verb) => syntax.clauses.some(({ action }) => action?.verb === verb))
  const needs = verbs.map((verb) => maskOf(verb))
  statement.use(table, 'write to', syntax.table.at, needs)
  statement.isSimple = false
  statement.labels.set(relation, { name: syntax.alias || syntax.table.name, columns: target.names.columns() })

  const source = bindFrom(syntax.source, environment, first)
  const scopeOf = (names: SourceNames): NameScope =>
    blockScope(environment, { names, first, aggregate: null })
  const matched = scopeOf(joinNames(target.names, source.names, [], syntax.at, statement.dialect))
  const unmatched = scopeOf(source.names)
  const on = bindCondition(syntax.on, matched, 'JOIN/ON')
  const bound = syntax.clauses.map(({ isMatched, condition, action, at }): BoundClause => {
    const scope = isMatched ? matched : unmatched
    const head = { isMatched, condition: condition && bindCondition(condition, scope, 'WHEN') }
    // An action can get a cell for each column, however short its text is.
    chargeCopies(inputs, table.columns.length)
    if (action === null) return { ...head, verb: null, assignments: [] }
    const { verb } = action
    if (verb === 'insert') return { ...head, verb, assignments: insertedValues(action, target, scope, at) }
    if (verb === 'delete') return { ...head, verb, assignments: [] }
    if (table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['UPDATE'], at)
    return { ...head, verb, assignments: target.assignments(action.assignments, scope) }
  })

  const readsRows = bound.some(({ verb }) => verb === null) || usesRelation(relation, on, bound)
  if (readsRows) needs.push(maskOf('select'))
  const { visible, checksOf } = secureMerge(table, relation, readsRows, statement, syntax.table.at)
  const clauses = withSameColumns(bound, table, relation)
  const writes = verbs.map((verb): WriteOperation => {
    const forms = [summaryOf(clauses, verb)]
    return { ...assigned([]), verb, table, relation, forms, conflict: null, checks: checksOf(verb) }
  })
  noteTriggers(definitions, writes.flatMap(eventsOfOperation), inputs.uses)

  const scan = { kind: 'table', relation, table, isDeleted: false, isOnly: syntax.table.isOnly } as const
  const { key, seq } = rowMarkOf(scan, { strength: 'update', wait: 'wait' })
  const type = verbs.includes('insert') ? 'left' : 'inner'
  if (type === 'left') statement.markers.set(relation, seq)
  const recheck = must(conjunction([...visible, on]), 'join condition')
  const write: MergeOperation = { verb: 'merge', table, relation, key, seq, recheck, clauses, writes }
  return {
    ...blockOver({ kind: 'join', type, left: source.source, right: scan, on: conjunctsOf(on) }, []),
    write,
  }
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
    return withDefaults<BoundAssignment>(
      bindListedRows(insert, [row], columns, scope, false).rows[0]?.cells ?? [],
      defaults,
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
  return withDefaults<BoundAssignment>(cells, defaults)
}

function usesRelation(relation: number, on: Expression, clauses: readonly BoundClause[]): boolean {
  const own = clauses.flatMap(({ condition, assignments }) => [
    condition,
    ...assignments.map(({ value }) => value),
  ])
  return [on, ...own].some((one) => one && readsColumn(one, (id) => relationOf(id) === relation))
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
