/** Binding of INSERT, UPDATE and DELETE. The rules of what a write may say are here, whichever route it takes. */

import { SqlFailure } from '../errors/failure.ts'
import { columnsOf, type Expression, readsColumn } from '../expression/expression.ts'
import { bind, bindCondition, binderOf } from '../expression-binder/bind.ts'
import { bindList } from '../expression-binder/bind-containers.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { routinesNamed } from '../expression-binder/routine-choice.ts'
import { type CallSyntax, type NameScope, tableScope } from '../expression-binder/scope.ts'
import { forTable } from '../names/qualifiers.ts'
import { plainSelect } from '../parser/queries.ts'
import type {
  Assignment,
  ConflictSyntax,
  DeleteSyntax,
  ExpressionSyntax,
  InsertSyntax,
  MergeSyntax,
  QuerySyntax,
  UpdateSyntax,
  WriteSyntax,
} from '../parser/query-syntax.ts'
import { isExpanded, needsSelectList, valuesOf } from '../parser/walk.ts'
import { maskOf } from '../privileges/securable.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { arbiterOf } from './arbiter.ts'
import { assignedColumns, namedColumns, refuseGenerated } from './assigned-columns.ts'
import { blockScope } from './block-scope.ts'
import type {
  BoundAssignment,
  BoundConflict,
  BoundWrite,
  ChangeClauses,
  InsertClauses,
  SelectedRows,
} from './bound-write.ts'
import type { ColumnNeeds } from './column-needs.ts'
import { columnAt, columnNumber, indexOf, relationOf, renumbered } from './column-numbers.ts'
import { orderedAssignments, withOrderedDraws } from './draw-order.ts'
import { bindFrom } from './from-clause.ts'
import { bindListedRows, checkValueCount } from './inserted-values.ts'
import { secureWrite } from './policies.ts'
import { rowTypeOf, tableFields } from './row-types.ts'
import { withRowVersions } from './row-versions.ts'
import { type PlannedItem, planItems } from './select-list.ts'
import { checkTargetCount, withAssignedTypes } from './selected-subscripts.ts'
import { formerColumns, joinNames, NO_NAMES, type SourceNames, tableNames } from './source-names.ts'
import type { Environment } from './statement.ts'
import { bindFields } from './subqueries.ts'
import { isPostgresCompatible, TABLE_OID_COLUMN } from './table-columns.ts'
import type { RowVersionRelations } from './write-operation.ts'
import { arbiterColumns, mapAssigned, noteWrittenColumns, selectedColumns } from './written-columns.ts'
import { writableRelation } from './written-table.ts'
import { WrittenView } from './written-view.ts'
import { zonedDefault, zonedDefaults } from './zoned-defaults.ts'

/** What the bound write is to become. A write plan happens at one instant, and its rows can share their casts. */
type WritePurpose = 'query' | 'write plan'

/** A row of the written table: before the write, after it, or as it was proposed. */
interface TableRow {
  readonly relation: number
  readonly names: SourceNames
}

interface BoundReturning {
  readonly items: readonly PlannedItem[]
  readonly versions?: RowVersionRelations | undefined
}

const NOTHING_RETURNED: BoundReturning = { items: [] }

/** `environment` has the statement's WITH queries, and `first` is the number of its first relation. */
export function bindWrite(
  syntax: Exclude<WriteSyntax, MergeSyntax>,
  environment: Environment,
  first: number,
  purpose: WritePurpose,
): BoundWrite {
  return new WriteBinder(syntax, environment, first, purpose).bind(syntax)
}

/** The target of MERGE, whose actions follow the rules of INSERT and UPDATE. */
export interface MergeTarget extends TableRow {
  readonly table: TableDefinition
  assignments(list: readonly Assignment[], scope: NameScope): readonly BoundAssignment[]
  insertedColumns(names: InsertSyntax['columns']): readonly ColumnDefinition[]
  /** Orders the cells of an INSERT by their draws from sequences. */
  ordered(cells: readonly BoundAssignment[]): readonly BoundAssignment[]
  depend(columns: readonly ColumnDefinition[]): void
  /** Records the columns that have been assigned, and those that the expressions read. */
  noteColumns(needs: ColumnNeeds, expressions: readonly Expression[]): void
  /** Binds RETURNING with the written row as `relation`. `namesWith` adds the names of the source. */
  returning(relation: number, namesWith: (row: TableRow) => SourceNames): BoundReturning
}

export function bindMergeTarget(syntax: MergeSyntax, environment: Environment, first: number): MergeTarget {
  return new WriteBinder(syntax, environment, first, 'query').mergeTarget()
}

class WriteBinder {
  readonly #syntax: WriteSyntax
  readonly #environment: Environment
  readonly #first: number
  readonly #isQuery: boolean
  /** F35: the view that the statement names in place of its table. */
  readonly #view: WrittenView | null = null
  readonly #current: TableDefinition
  /** The table as the text knows it. In stored text, it has its former name and columns. */
  readonly #table: TableDefinition
  readonly #isPlain: boolean
  /** The relations that stand for a row of the target. */
  readonly #rows = new Set<number>()
  readonly #assigned = { insert: [] as ColumnDefinition[], update: [] as ColumnDefinition[] }
  /** The names of FROM or USING. */
  #joined = NO_NAMES
  /** The number of query expressions that are not the write's own. */
  #foreignExpressions: number

  constructor(syntax: WriteSyntax, environment: Environment, first: number, purpose: WritePurpose) {
    const { context } = environment.statement
    this.#syntax = syntax
    this.#environment = environment
    this.#first = first
    this.#isQuery = purpose === 'query'
    const target = writableRelation(
      syntax.kind,
      syntax.table,
      context,
      syntax.kind === 'insert' ? syntax.columns : [],
      syntax.isRefresh,
    )
    if (target.kind === 'view') {
      this.#view = new WrittenView(
        target,
        syntax.kind as BoundWrite['verb'],
        environment.statement,
        syntax.table.at,
      )
      this.#current = this.#view.table
    } else this.#current = target
    const former = syntax.stored?.()
    this.#table = former
      ? {
          ...this.#current,
          name: former.name,
          columns: [
            ...formerColumns(this.#current, former.columns),
            ...this.#current.columns.filter(({ isHidden }) => isHidden),
          ],
        }
      : (this.#view?.shape ?? this.#current)
    this.#isPlain = isPostgresCompatible(this.#table, context, syntax.table.namespace)
    this.#foreignExpressions = this.#queryExpressions
  }

  mergeTarget(): MergeTarget {
    const row = this.#row()
    return {
      ...row,
      table: this.#current,
      assignments: (list, scope) => this.#assignments(list, row, scope),
      insertedColumns: (names) => this.#insertedColumns(names),
      ordered: (cells) =>
        this.#ordersDraws
          ? orderedAssignments(cells, this.#current, this.#environment.statement, true)
          : cells,
      depend: (columns) => this.#depend(columns),
      noteColumns: (needs, expressions) => this.#noteColumns(needs, expressions, []),
      returning: (relation, namesWith) => this.#returning(relation, namesWith),
    }
  }

  bind(syntax: Exclude<WriteSyntax, MergeSyntax>): BoundWrite {
    const table = this.#current
    const { statement } = this.#environment
    const needs = syntax.isRefresh ? [] : [maskOf(syntax.kind)]
    this.#view?.use(needs)
    const columns = this.#view ? undefined : statement.use(table, 'write to', syntax.table.at, needs)
    const firstSubquery = statement.subqueries.length
    const clauses = syntax.kind === 'insert' ? this.#insert(syntax) : this.#change(syntax)
    const relation = statement.newRelation(this.#isQuery)
    statement.context.observer?.source(syntax.table, table, relation)
    const updated = clauses.verb === 'update' ? clauses.target.relation : undefined
    const { items: returning, versions } =
      syntax.returning.length === 0
        ? NOTHING_RETURNED
        : this.#returning(relation, (row) => this.#withJoined(row), updated)
    const hasQueryExpressions = versions !== undefined || this.#queryExpressions > this.#foreignExpressions
    const expressions = this.#expressionsOf(clauses, returning, firstSubquery)
    const readsRows = this.#readsRows(clauses, expressions)
    if (clauses.verb === 'insert' && clauses.conflict?.update) needs.push(maskOf('update'))
    if (readsRows) needs.push(maskOf('select'))
    const write = { table, relation, returning, versions, hasQueryExpressions, readsRows, ...clauses }
    if (columns) this.#noteColumns(columns, expressions, arbiterColumns(write))
    this.#view?.noteColumns(this.#assigned, write)
    return this.#view?.secure(write) ?? { ...write, checks: secureWrite(write, statement, syntax.table.at) }
  }

  #noteColumns(needs: ColumnNeeds, expressions: readonly Expression[], arbiter: readonly number[]): void {
    const assigned = mapAssigned(this.#assigned, ({ id }) => id)
    noteWrittenColumns(needs, assigned, [...selectedColumns(expressions, this.#rows), ...arbiter])
  }

  /** Those that can refer to a row of the target. */
  #expressionsOf(
    clauses: InsertClauses | ChangeClauses,
    returning: readonly PlannedItem[],
    firstSubquery: number,
  ): readonly Expression[] {
    const update =
      clauses.verb === 'insert' ? clauses.conflict?.update : { ...clauses, condition: clauses.where }
    const own = update ? [update.condition, ...update.assignments.map(({ value }) => value)] : []
    const outer = this.#environment.statement.subqueries
      .slice(firstSubquery)
      .flatMap(({ query }) => query.outer)
    return [...own.filter((one) => one !== null), ...returning.map(({ untyped }) => untyped), ...outer]
  }

  #readsRows(clauses: InsertClauses | ChangeClauses, expressions: readonly Expression[]): boolean {
    const syntax = this.#syntax
    // Whether a row conflicts tells of the values in the columns that the statement names for that.
    const conflict = syntax.kind === 'insert' ? syntax.conflict : null
    if (conflict && (conflict.columns.length + conflict.expressions.length > 0 || conflict.constraint !== ''))
      return true
    if (this.#view !== null) return this.#view.isRead
    const proposed = clauses.verb === 'insert' ? clauses.conflict?.update?.excluded : undefined
    const isStored = (relation: number): boolean => this.#rows.has(relation) && relation !== proposed
    return expressions.some((one) => readsColumn(one, (column) => isStored(relationOf(column))))
  }

  get #ordersDraws(): boolean {
    const { inputs, isNeverRun } = this.#environment.statement.context
    return inputs.uses.sequences === true && !isNeverRun
  }

  get #queryExpressions(): number {
    const { subqueries, context } = this.#environment.statement
    return subqueries.length + context.inputs.bound.wholeRows
  }

  #row(
    alias = this.#syntax.alias,
    relation = this.#environment.statement.newRelation(this.#isQuery),
  ): TableRow {
    const { table, at } = this.#syntax
    if (this.#view !== null) return { relation, names: this.#view.names(relation, { table, alias }) }
    const { statement } = this.#environment
    const { rowTypes, context } = statement
    const [current, former] = [this.#current, this.#syntax.stored?.().columns]
    const names = tableNames(this.#table, relation, this.#isPlain, { table, alias, columns: [], at }, former)
    if (former !== undefined) statement.noteDropped(current, relation)
    rowTypes.set(
      names,
      rowTypeOf(this.#syntax, current, () => tableFields(current, relation), this.#environment),
    )
    context.observer?.source(table, current, relation)
    context.onSource?.({ ...this.#syntax, kind: 'table', alias, columns: [] }, names)
    this.#rows.add(relation)
    return { relation, names }
  }

  /** Notes the columns that get values. Stored text needs them too, although no expression names them. */
  #depend(columns: readonly ColumnDefinition[], verb: 'insert' | 'update' = 'insert'): void {
    this.#view?.checkAssigned(columns, verb)
    this.#assigned[verb].push(...columns)
    const { observer } = this.#environment.statement.context
    if (observer !== undefined) for (const { id } of columns) observer.depend(this.#table.oid, id)
  }

  #withJoined({ names }: TableRow): SourceNames {
    if (this.#joined === NO_NAMES) return names
    return joinNames(names, this.#joined, [], this.#syntax.at, this.#environment.statement.dialect)
  }

  #scope(names: SourceNames): NameScope {
    const scope = blockScope(this.#environment, { names, first: this.#first, aggregate: null })
    return { ...scope, hasClock: this.#isQuery }
  }

  /** P2: a write on one table matches the case of a qualifier as leniently as that of the table's name. */
  #rowScope(row: TableRow, names = this.#withJoined(row)): NameScope {
    const scope = this.#scope(names)
    if (this.#joined !== NO_NAMES || this.#view !== null) return scope
    const own = tableScope(this.#table, this.#syntax.alias, scope.inputs)
    return {
      ...scope,
      columnNames: own.columnNames,
      column: (table, name, at) =>
        this.#table.partitioning && name === TABLE_OID_COLUMN.name
          ? scope.column(table, name, at)
          : (inRow(row, own.column(table, name)) ?? (table === '' ? null : scope.column(table, name, at))),
    }
  }

  #returning(relation: number, namesWith: (row: TableRow) => SourceNames, updated?: number): BoundReturning {
    const syntax = this.#syntax
    const row = this.#row(syntax.alias, relation)
    const rowOf = (alias: string, version: number): SourceNames => this.#row(alias, version).names
    const { names, versions } = withRowVersions(
      syntax,
      namesWith(row),
      this.#environment.statement,
      rowOf,
      updated,
    )
    const scope = syntax.kind === 'merge' ? this.#scope(names) : this.#rowScope(row, names)
    return {
      items: planItems(syntax.returning, { names, isPlain: this.#isPlain, omitsSystemColumns: false }, scope),
      versions,
    }
  }

  #change(syntax: UpdateSyntax | DeleteSyntax): ChangeClauses {
    const { statement } = this.#environment
    const table = this.#current
    const isUpdate = syntax.kind === 'update'
    if (isUpdate && table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['UPDATE'], syntax.at)
    const row = this.#row()
    statement.labels.set(row.relation, {
      name: syntax.alias || syntax.table.name,
      columns: (this.#view?.tableNames(row.relation) ?? row.names).columns(),
    })
    const others = isUpdate ? syntax.from : syntax.using
    const joined = others && bindFrom(others, this.#environment, this.#first)
    if (joined !== null) {
      statement.isSimple = false
      this.#joined = joined.names
    }
    const scope = this.#rowScope(row)
    return {
      verb: syntax.kind,
      target: {
        kind: 'table',
        relation: row.relation,
        table,
        isDeleted: false,
        isOnly: (this.#view ?? syntax.table).isOnly,
      },
      joined: joined?.source ?? null,
      where: syntax.where && bindCondition(syntax.where, scope),
      assignments: isUpdate ? this.#assignments(syntax.assignments, row, scope) : [],
    }
  }

  #assignments(
    assignments: readonly Assignment[],
    { relation }: TableRow,
    scope: NameScope,
  ): readonly BoundAssignment[] {
    const { inputs } = scope
    const assigned = assignedColumns(this.#table, assignments, inputs.environment.dialect)
    this.#depend([...assigned.keys()], 'update')
    const subqueries = new Map<ExpressionSyntax, Expression>()
    const lists = new Map<ExpressionSyntax, readonly Expression[]>()
    const bound = [...assigned].map(([column, { value, field }]): BoundAssignment => {
      const { id, type } = column
      if (value.kind === 'default')
        return { column: id, value: this.#view?.assignedDefault(column) ?? zonedDefault(column, inputs) }
      const cast = (bound: Expression): BoundAssignment => ({
        column: id,
        value: coerce(bound, type, 'assignment', value.at, inputs),
      })
      if (value.kind === 'subscript') {
        const assignedColumn = { ...columnAt(type, columnNumber(relation, id)), isAssigned: true }
        return cast(bind(value, { ...scope, assignedColumn }))
      }
      if (field !== undefined && value.kind === 'row') {
        const list = lists.get(value) ?? expandedRow(value, assignments, scope)
        lists.set(value, list)
        return cast(list[field] as Expression)
      }
      if (field === undefined || value.kind !== 'subquery') return cast(bind(value, scope))
      const row = subqueries.get(value) ?? this.#fields(value, assignments, scope)
      subqueries.set(value, row)
      return { column: id, value: row, field }
    })
    return this.#ordersDraws ? orderedAssignments(bound, this.#table, this.#environment.statement) : bound
  }

  /** The subquery of SET (a, b) = (SELECT …). */
  #fields(
    syntax: Extract<ExpressionSyntax, { readonly query: QuerySyntax }>,
    assignments: readonly Assignment[],
    outer: NameScope,
  ): Expression {
    const environment = this.#environment
    const names = assignments.filter(({ value }) => value === syntax).map(({ column }) => column)
    const types = namedColumns(this.#table, names, environment.statement.dialect).map(({ type }) => type)
    return bindFields(syntax, types, { ...environment, outer, omitsSystemColumns: true })
  }

  #insertedColumns(names: InsertSyntax['columns']): readonly ColumnDefinition[] {
    const table = this.#table
    if (names.length > 0) return namedColumns(table, names, this.#environment.statement.dialect)
    // The values of stored text must not move up into the position of a dropped column.
    const dropped = this.#syntax.stored ? table.columns.findIndex(({ droppedIn }) => droppedIn !== 0) : -1
    return dropped === -1 ? liveColumns(table) : liveColumns(table).slice(0, dropped)
  }

  #insert(syntax: InsertSyntax): InsertClauses {
    const { context } = this.#environment.statement
    const columns = this.#insertedColumns(syntax.columns)
    const source = this.#source(syntax, columns)
    // The source may leave out the columns that get DEFAULT.
    this.#depend([...source.columns, ...columns.slice(0, valuesOf(syntax)?.[0]?.length ?? 0)])
    const insert: InsertClauses = {
      verb: 'insert',
      source,
      defaults: zonedDefaults(this.#current, context.inputs, syntax.at),
      conflict: syntax.conflict && this.#conflict(syntax.conflict),
    }
    const complete = this.#view?.withDefaults(insert, syntax.isOverriding) ?? insert
    return this.#ordersDraws
      ? withOrderedDraws(complete, this.#current, this.#environment.statement)
      : complete
  }

  #source(insert: InsertSyntax, columns: readonly ColumnDefinition[]): InsertClauses['source'] {
    const rows = valuesOf(insert)
    if (rows === null) return this.#selected(insert, columns)
    if (this.#environment.statement.dialect === 'postgres') {
      const [row = []] = rows
      const { inputs } = this.#environment.statement.context
      const isSetRoutine = (call: CallSyntax): boolean =>
        routinesNamed(call, inputs).some(({ returnsSet }) => returnsSet)
      if (rows.length === 1 && needsSelectList(row, isSetRoutine))
        return this.#selectedRow(insert, row, columns)
      if (rows.some((cells) => cells.some(isExpanded))) return this.#selected(insert, columns)
    }
    return bindListedRows(insert, rows, columns, this.#scope(NO_NAMES), !this.#isQuery)
  }

  /** Binds the only row of VALUES as a select list, without the columns that get their defaults. */
  #selectedRow(
    insert: InsertSyntax,
    row: readonly ExpressionSyntax[],
    columns: readonly ColumnDefinition[],
  ): SelectedRows {
    const query = insert.source as QuerySyntax
    const star = row.findIndex(isExpanded)
    if (star === -1) checkValueCount(insert, columns, row)
    // After a star, the position of a value is not that of its column.
    const isGiven = (_item: unknown, i: number): boolean =>
      row[i]?.kind !== 'default' || (star !== -1 && i > star)
    const source = { ...query, body: plainSelect(row.filter(isGiven), null, query.at) }
    const selected = this.#selected({ ...insert, source }, columns.filter(isGiven))
    const aggregate = selected.query.grouping?.aggregates[0]?.aggregate
    if (aggregate !== undefined) throw new SqlFailure('NO_AGGREGATE_HERE', aggregate.names, query.at)
    const window = selected.query.windows[0]?.calls[0]?.callee
    if (window !== undefined) throw new SqlFailure('NO_WINDOW_HERE', window.names, query.at)
    return selected
  }

  #selected(insert: InsertSyntax, named: readonly ColumnDefinition[]): SelectedRows {
    const environment = this.#environment
    const { statement } = environment
    const isPostgres = statement.dialect === 'postgres'
    let syntax = withAssignedTypes(insert, named)
    let select = statement.bindQuery(syntax, environment)
    checkTargetCount(insert, select.query)
    // P1: in `classic`, `*` has the system columns only if the statement has room for them.
    if (select.items.length > named.length && !isPostgres) {
      syntax = { ...syntax, omitsSystemColumns: true }
      select = statement.bindQuery(syntax, { ...environment, omitsSystemColumns: true })
    }
    this.#foreignExpressions = this.#queryExpressions
    const { items } = select
    const columns = insert.columns.length === 0 && isPostgres ? named.slice(0, items.length) : named
    for (const column of columns) refuseGenerated(column, insert.at, insert.isOverriding)
    if (items.length !== columns.length)
      throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${items.length}`], syntax.at)
    // P7: a string, NULL or parameter takes the type of its column.
    const casts = items.map(({ untyped, inputType }, i) => {
      const item = inputType ? { ...untyped, type: inputType } : untyped
      return coerce(
        item,
        (columns[i] as ColumnDefinition).type,
        'assignment',
        syntax.at,
        statement.context.inputs,
      )
    })
    return { kind: 'query', ...select, columns, casts, syntax }
  }

  #conflict(conflict: ConflictSyntax): BoundConflict {
    const { assignments, where, at } = conflict
    const { inputs, observer, isNeverRun } = this.#environment.statement.context
    if (this.#view !== null && conflict.constraint !== '')
      throw new SqlFailure('CONSTRAINT_NOT_FOUND', [conflict.constraint, forTable(this.#table)], at)
    const keyScope = tableScope(this.#table, this.#syntax.alias, inputs)
    const arbiter = arbiterOf(this.#table, conflict, keyScope, isNeverRun)
    if (observer !== undefined) {
      const keys = [...conflict.expressions, conflict.indexWhere].flatMap((key) =>
        key ? bind(key, keyScope) : [],
      )
      const named = conflict.columns.flatMap(({ text }) => keyScope.column('', text) ?? [])
      for (const key of [...keys, ...named])
        for (const id of columnsOf(key)) observer.depend(this.#table.oid, id)
      if (conflict.constraint !== '')
        observer.reference({ kind: 'constraint', at, oid: this.#table.oid ?? 0, number: arbiter })
    }
    if (assignments === null) return { arbiter, update: null }
    if (this.#table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['ON CONFLICT DO UPDATE'], at)
    const [existing, excluded] = [this.#row(), this.#row('excluded')]
    const scope = this.#conflictScope(existing, excluded)
    return {
      arbiter,
      update: {
        existing: existing.relation,
        excluded: excluded.relation,
        assignments: this.#assignments(assignments, existing, scope),
        condition: where && bindCondition(where, scope),
      },
    }
  }

  /** An unqualified column is ambiguous in `postgres`, and that of the existing row in `classic`. */
  #conflictScope(existing: TableRow, excluded: TableRow): NameScope {
    if (this.#view !== null)
      return this.#scope(joinNames(existing.names, excluded.names, [], this.#syntax.at, 'postgres'))
    const tables = new Map([...existing.names.tables, ...excluded.names.tables])
    const scope = this.#rowScope(existing, { ...existing.names, tables })
    return {
      ...scope,
      systemColumn: (table, name, at) =>
        table.toLowerCase() === 'excluded' ? null : (scope.systemColumn?.(table, name, at) ?? null),
      column: (table, name, at) => {
        if (table.toLowerCase() === 'excluded') return inRow(excluded, scope.column('', name))
        const found = scope.column(table, name, at)
        if (found !== null && table === '' && scope.inputs.environment.dialect === 'postgres')
          throw new SqlFailure('AMBIGUOUS_NAME', ['column reference', name], at)
        return found
      },
    }
  }
}

/** The values of SET (a, b) = ROW(t.*). */
function expandedRow(
  row: Extract<ExpressionSyntax, { readonly kind: 'array' | 'row' }>,
  assignments: readonly Assignment[],
  scope: NameScope,
): readonly Expression[] {
  const list = bindList(binderOf(scope), row.items)
  if (list.length === assignments.filter(({ value }) => value === row).length) return list
  throw new SqlFailure('FIELD_COUNT', [], row.at)
}

/** The same column of the table in `row`. */
function inRow({ relation }: TableRow, found: Expression | null): Expression | null {
  return found && renumbered(found, (column) => columnNumber(relation, indexOf(column)))
}
