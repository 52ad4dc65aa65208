/**
 * WrittenView (F35): a view that a statement writes, opened down to its table. The statement becomes a write of that
 * table, in which the names of the view's columns stand for their expressions. It can name nothing else of a row.
 * A view with an INSTEAD OF trigger is not opened, and takes the place of the table.
 */

import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { coerce, condition } from '../expression-binder/coerce.ts'
import { conjunction, conjunctsOf } from '../expression-binder/conditions.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import { parseViewQuery } from '../parser/parse.ts'
import type { NamedTable, SelectItem, SelectSyntax, SourceSyntax } from '../parser/query-syntax.ts'
import { DdlPrinter } from '../printer/expression-ddl.ts'
import { columnOf } from '../rows/layout.ts'
import {
  type ColumnDefinition,
  columnType,
  type Definitions,
  type TableDefinition,
} from '../schema/definition.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { checkOptionOf, ROOT_AUTHOR, type ViewDefinition } from '../schema/objects.ts'
import { currentType } from '../schema/user-types.ts'
import { hasInsteadTrigger, tableOfView } from '../schema/view-table.ts'
import { BOOLEAN } from '../types/sql-type.ts'
import type { PolicyCheck } from '../write-format/write-plan.ts'
import { refuseGenerated } from './assigned-columns.ts'
import { blockScope } from './block-scope.ts'
import { blockOver, type Source } from './bound-query.ts'
import type { BoundWrite, InsertClauses, InsertedCell } from './bound-write.ts'
import type { ColumnNeeds } from './column-needs.ts'
import { tableReference, viewNames } from './from-clause.ts'
import { secureWrite } from './policies.ts'
import { rowTypeOf, tableFields } from './row-types.ts'
import { outputColumns, planItems } from './select-list.ts'
import { type NamedColumn, NO_NAMES, type SourceNames, tableNames } from './source-names.ts'
import type { PlanContext, StatementBinding } from './statement.ts'
import { columnsReadBy, NO_UPDATABLE_COLUMNS, updatabilityOf } from './updatable-views.ts'
import { inputOf, showsAdministratorsMore, type ViewInput } from './view-inputs.ts'
import { bindView, CHARACTER_COST, openQuery, openView, ownEnvironment } from './views.ts'
import {
  type AssignedColumns,
  arbiterColumns,
  mapAssigned,
  noteWrittenColumns,
  WHOLE_RELATION,
} from './written-columns.ts'

type Verb = BoundWrite['verb']
type TableSyntax = Extract<SourceSyntax, { readonly kind: 'table' }>

/** One of the views between the statement and the table. */
interface ViewLevel {
  readonly view: ViewDefinition
  readonly select: SelectSyntax
  /** That of the view's text. */
  readonly context: PlanContext
  /** For each column, the id of the table's column that it shows, or 0 if it is computed. */
  readonly ids: readonly number[]
  /** The same for the relation in its FROM. */
  readonly inputIds: readonly number[]
}

/** The views over one row of the table. */
interface ViewedRow {
  /** The columns of the outermost view. */
  readonly outputs: readonly NamedColumn[]
  /** Binds the WHERE of each view that has one, the innermost first. */
  readonly conditions: readonly (() => Expression | null)[]
}

const ACTIONS = { insert: 'insert into', update: 'update', delete: 'delete from' } as const
const FALSE: Expression = { kind: 'constant', type: BOOLEAN, value: false }

export class WrittenView {
  readonly table: TableDefinition
  /** The table with the name and the columns of the view. A computed column has a negative id. */
  readonly shape: TableDefinition
  readonly #view: ViewDefinition
  readonly #statement: StatementBinding
  readonly #at: number
  /** The innermost first. */
  readonly #levels: readonly ViewLevel[]
  /** The view whose triggers take the rows. */
  readonly #instead: ViewDefinition | null
  /** That in which the table is named. */
  readonly #context: PlanContext
  readonly #rows = new Map<number, ViewedRow>()
  /** The ids of the view's columns that the statement has used. */
  readonly #read = new Set<number>()
  /** Those of the relation that each level reads, and then those of the outermost view. */
  readonly #columnNeeds: (ColumnNeeds | undefined)[] = []

  /** `at` is where the statement names the view. Throws SqlFailure if it is not updatable. */
  constructor(view: ViewDefinition, verb: Verb, statement: StatementBinding, at: number) {
    const { definitions, inputs, observer } = statement.context
    if (observer !== undefined)
      throw new SqlFailure('NOT_SUPPORTED', ['a write to a view in an unquoted body', 'quote the body'], at)
    this.#view = view
    this.#statement = statement
    this.#at = at
    statement.isSimple = false
    let levels: ViewLevel[] = []
    let [input, { context }]: [ViewInput, StatementBinding] = [view, statement]
    while (input.kind === 'view' && !hasInsteadTrigger(input, verb)) {
      const found = updatabilityOf(input, { ...inputs, definitions, bindQuery: statement.bindQuery })
      if (typeof found === 'string' || (verb !== 'delete' && !found.columns.some(Boolean))) {
        const reason = typeof found === 'string' ? found : NO_UPDATABLE_COLUMNS
        throw new SqlFailure('VIEW_NOT_UPDATABLE', [ACTIONS[verb], input.name, reason], at)
      }
      const opened = openView(input, context, at)
      context = { ...opened.context, views: [...(context.views ?? []), input] }
      levels = [
        {
          view: input,
          select: opened.query.body as SelectSyntax,
          context,
          ids: found.columns,
          inputIds: found.columns,
        },
        ...levels.map((outer) => ({ ...outer, ids: outer.ids.map((id) => found.columns[id - 1] ?? 0) })),
      ]
      const next: ViewInput | null = inputOf(definitions, found.source)
      if (next === null) throw new SqlFailure('NO_SUCH_RELATION', [found.source.name], at)
      input = next
    }
    const table = input.kind === 'view' ? triggerTarget(input, definitions) : input
    const ids = levels.at(-1)?.ids ?? table.columns.map(({ id }) => id)
    this.#instead = input.kind === 'view' ? input : null
    this.#context = context
    const columns = tableOfView(view).columns.map((own, position): ColumnDefinition => {
      const { id, name } = own
      const shown = ids[position] ? columnOf(table, ids[position]) : { ...own, id: -id }
      return { ...shown, name, dialect: view.queryDialect }
    })
    this.#levels = levels
    this.table = table
    this.shape = {
      ...table,
      name: view.name,
      columns: [...columns, ...table.columns.filter(({ isHidden }) => isHidden)],
    }
  }

  /** Whether the view reads its table with ONLY. */
  get isOnly(): boolean | undefined {
    return (this.#levels[0]?.select.from as TableSyntax | undefined)?.table.isOnly
  }

  /** Whether the statement has used a column of the view, which needs the privilege SELECT. */
  get isRead(): boolean {
    return this.#read.size > 0
  }

  /** F26: whoever a view stands for needs the same privileges on the relation that it reads. */
  use(needs: readonly number[]): void {
    const statement = this.#statement
    this.#columnNeeds[this.#levels.length] = statement.use(this.#view, 'write to', this.#at, needs)
    for (const [depth, { context }] of [...this.#levels.entries()].reverse()) {
      const input = this.#levels[depth - 1]?.view ?? this.#instead ?? this.table
      this.#columnNeeds[depth] = statement.within(context, () =>
        statement.use(input, 'write to', this.#at, needs),
      )
    }
  }

  /**
   * F24: records the columns that each use needs. `columns` are those of `shape`. As in PostgreSQL, a statement that
   * reads the view needs SELECT on every column that a view reads of the relation below it.
   */
  noteColumns(columns: AssignedColumns<ColumnDefinition>, write: BoundWrite): void {
    if (!this.#columnNeeds.some(Boolean)) return
    const { context, bindQuery } = this.#statement
    const around = { ...context.inputs, definitions: context.definitions, bindQuery }
    const ids = new Map(this.#view.columns.map(({ name }, position) => [name, position + 1]))
    const idOf = ({ name }: ColumnDefinition): number => ids.get(name) ?? WHOLE_RELATION
    const arbiter = arbiterColumns(write).flatMap((id) => {
      const shown = this.shape.columns.filter((column) => column.id === id)
      return shown.length > 0 ? shown.map(idOf) : WHOLE_RELATION
    })
    let assigned = mapAssigned(columns, idOf)
    const outermost = this.#columnNeeds.at(-1)
    if (outermost) noteWrittenColumns(outermost, assigned, [...this.#read, ...arbiter])
    for (const [depth, { view, inputIds }] of [...this.#levels.entries()].reverse()) {
      assigned = mapAssigned(assigned, (id) => inputIds[id - 1] ?? WHOLE_RELATION)
      const needs = this.#columnNeeds[depth]
      if (needs)
        noteWrittenColumns(
          needs,
          assigned,
          (write.readsRows && columnsReadBy(view, around)) || [WHOLE_RELATION],
        )
    }
  }

  /** The columns of the view for a row of the table. */
  names(relation: number, syntax: NamedTable): SourceNames {
    const reference = { ...syntax, kind: 'table', columns: [], at: this.#at } as const
    const marker = this.#statement.markers.get(relation)
    const own = viewNames(
      this.#view,
      this.#rowOf(relation).outputs.map((column) => (marker ? nullWithout(marker, column) : column)),
      reference,
      ownEnvironment(this.#statement),
    )
    const ids = new Map(own.columns().map((column, position) => [column, position + 1]))
    const noted = (found: readonly NamedColumn[]): readonly NamedColumn[] => {
      for (const column of found) this.#read.add(ids.get(column) ?? WHOLE_RELATION)
      return found
    }
    const tables = new Map<string, SourceNames>()
    const names: SourceNames = {
      ...own,
      tables,
      columns: () => noted(own.columns()),
      find: (name, dialect) => noted(own.find(name, dialect)),
    }
    for (const name of own.tables.keys()) tables.set(name, names)
    const { rowTypes } = this.#statement
    rowTypes.set(names, must(rowTypes.get(own), 'row type of a view'))
    return names
  }

  /** For EXPLAIN, which shows the write of the table. */
  tableNames(relation: number): SourceNames {
    return tableNames(this.table, relation, true, { table: this.table, alias: '', columns: [], at: this.#at })
  }

  #rowOf(relation: number): ViewedRow {
    const known = this.#rows.get(relation)
    if (known !== undefined) return known
    const { table } = this
    const statement = this.#statement
    const environment = ownEnvironment(statement)
    let outputs = this.#instead === null ? [] : this.tableNames(relation).columns()
    const conditions = this.#levels.map(({ select, context }, depth) =>
      statement.within(context, () => {
        const from = select.from as TableSyntax
        const inner = this.#levels[depth - 1]?.view ?? this.#instead
        const former = from.stored?.().columns
        const names = inner
          ? viewNames(inner, outputs, from, environment, former)
          : tableNames(table, relation, true, tableReference(table, from, statement), former)
        if (inner === null)
          statement.rowTypes.set(
            names,
            rowTypeOf(from, table, () => tableFields(table, relation), environment),
          )
        const scope = blockScope(environment, { names, first: relation, aggregate: null })
        outputs = planItems(select.items, { names, isPlain: true, omitsSystemColumns: false }, scope)
        // The columns of each view are put into those of the next, so their depths add up.
        if (outputs.some(({ expression }) => depthOf(expression) > limits.sqlNesting))
          throw new SqlFailure('TOO_DEEP', [`${limits.sqlNesting}`], this.#at)
        const { where } = select
        return () => where && statement.within(context, () => bindCondition(where, scope))
      }),
    )
    const row = { outputs, conditions }
    this.#rows.set(relation, row)
    return row
  }

  /** Throws SqlFailure unless the columns, which are those of `shape`, show different columns of the table. */
  checkAssigned(columns: readonly ColumnDefinition[], verb: Verb): void {
    const names = new Map<number, string>()
    for (const { id, name } of columns) {
      if (id < 0)
        throw new SqlFailure('VIEW_COLUMN_NOT_UPDATABLE', [ACTIONS[verb], name, this.#view.name], this.#at)
      if ((names.get(id) ?? name) !== name)
        throw new SqlFailure(
          'CONFLICTING_CLAUSES',
          [`multiple assignments to same column "${name}"`],
          this.#at,
        )
      names.set(id, name)
    }
  }

  /** The value of SET column = DEFAULT. As in PostgreSQL, it is NULL unless the view itself has a default. */
  assignedDefault(column: ColumnDefinition): Expression {
    refuseGenerated(column, this.#at)
    const position = this.shape.columns.indexOf(column)
    return this.#default(this.#view, position, column) ?? { kind: 'constant', type: column.type, value: null }
  }

  /** Gives new rows the defaults of the views. The outermost view that has one for a column prevails. */
  withDefaults(insert: InsertClauses, isOverriding: boolean): InsertClauses {
    const { source } = insert
    const at = this.#at
    const listed = new Set(source.columns.map(({ id }) => id))
    const isGiven = (id: number): boolean =>
      source.kind === 'query'
        ? listed.has(id)
        : source.rows.every(({ cells }) => cells.some(({ column }) => column === id))
    const defaults = new Map<number, InsertedCell>()
    const last = this.#instead ? [{ view: this.#instead, ids: this.table.columns.map(({ id }) => id) }] : []
    for (const { view, ids } of [...this.#levels.toReversed(), ...last])
      for (const [position, { name, default: stored }] of view.columns.entries()) {
        const id = ids[position] ?? 0
        if (stored === undefined || defaults.has(id) || isGiven(id)) continue
        if (id === 0) throw new SqlFailure('VIEW_COLUMN_NOT_UPDATABLE', [ACTIONS.insert, name, view.name], at)
        const column = columnOf(this.table, id)
        refuseGenerated(column, at, isOverriding)
        defaults.set(id, { column: id, value: must(this.#default(view, position, column), 'default'), at })
      }
    if (defaults.size === 0) return insert
    const others = [
      ...insert.defaults.filter(({ column }) => !defaults.has(column)),
      ...[...defaults.values()].filter(({ column }) => !listed.has(column)),
    ]
    if (source.kind === 'query') return { ...insert, defaults: others }
    // A default can draw from a sequence, so only the rows that need it may evaluate it.
    const rows = source.rows.map((row) => {
      const own = new Map(row.cells.map((cell) => [cell.column, cell]))
      return { ...row, cells: source.columns.flatMap(({ id }) => own.get(id) ?? defaults.get(id) ?? []) }
    })
    return { ...insert, source: { ...source, rows }, defaults: others }
  }

  /** It is bound like the text of a view, whose author is that of the default. */
  #default(view: ViewDefinition, position: number, { type }: ColumnDefinition): Expression | null {
    const stored = view.columns[position]?.default
    if (stored === undefined) return null
    const statement = this.#statement
    const printer = new DdlPrinter(statement.context.definitions, 'postgres', databaseOf(view.namespace))
    const text = `SELECT ${printer.expression(stored, tableOfView(view))}`
    statement.context.inputs.meter.charge(CHARACTER_COST * text.length)
    const own = {
      searchPath: [],
      dependsOn: stored.dependsOn ?? [],
      author: stored.gateway?.author ?? ROOT_AUTHOR,
    }
    const { query, context } = openQuery(
      parseViewQuery(text, 'postgres'),
      { ...view, ...own, queryDialect: 'postgres', timeZone: 'UTC' },
      statement.context,
      this.#at,
    )
    const { expression } = (query.body as SelectSyntax).items[0] as SelectItem
    return statement.within(context, () => {
      const first = statement.relations
      const scope = blockScope(ownEnvironment(statement), { names: NO_NAMES, first, aggregate: null })
      return coerce(bind(expression, scope), type, 'assignment', this.#at, context.inputs)
    })
  }

  /** Adds the policies of the table, and the conditions and the check options of the views. */
  secure(write: BoundWrite): BoundWrite {
    const statement = this.#statement
    const checks = statement.within(this.#context, () => secureWrite(write, statement, this.#at))
    const isUpsert = write.verb === 'insert' && write.conflict?.update != null
    const viewChecks = {
      written: write.verb === 'delete' ? [] : this.#checks(write.relation, this.#checkedLevels()),
      // An error must not name the views within.
      conflicting: this.#checks(write.relation, isUpsert ? this.#levels : [], this.#view.name),
    }
    if (write.verb === 'insert') return { ...write, checks, viewChecks }
    const where = conjunction([
      ...this.#restrict(write.target.relation),
      ...(write.where ? [write.where] : []),
    ])
    if (this.#instead === null) return { ...write, checks, viewChecks, where }
    // Only the scan of a table has policies, so here the barriers guard all other conditions.
    const { relation } = write.target
    const guard = conjunction(statement.secured.get(relation)?.conditions ?? [])
    const guarded = guard && where ? condition(FUNCTION.case, [guard, where, FALSE]) : (guard ?? where)
    return { ...write, viewChecks, where: guarded, viewRows: this.#rowsOf(this.#instead, relation) }
  }

  /** The rows of a view, whose columns are numbered from 1 like those of a table. */
  #rowsOf(view: ViewDefinition, relation: number): Source {
    const statement = this.#statement
    const first = statement.relations
    const { query, items } = statement.within(this.#context, () =>
      bindView(view, ownEnvironment(statement), this.#at),
    )
    const own = { kind: 'query', relation: statement.newRelation(), query } as const
    const columns = outputColumns(items, own.relation).map(({ shown, expression }) => ({
      name: shown.name,
      expression,
    }))
    const block = blockOver(view.isBarrier ? { ...own, isBarrier: true } : own, [
      { name: '', expression: FALSE },
      ...columns,
    ])
    return { kind: 'query', relation, query: statement.complete(block, first, this.#at) }
  }

  /** The views that have a check option, or lie within one whose option is CASCADED. */
  #checkedLevels(): readonly ViewLevel[] {
    const cascaded = this.#levels.findLastIndex(({ view }) => checkOptionOf(view) === 'cascaded')
    return this.#levels.filter(({ view }, depth) => depth < cascaded || checkOptionOf(view) !== undefined)
  }

  #checks(relation: number, levels: readonly ViewLevel[], name?: string): readonly PolicyCheck[] {
    return levels.flatMap((level) => {
      const bound = this.#rowOf(relation).conditions[this.#levels.indexOf(level)]?.()
      return bound ? { name: name ?? level.view.name, condition: bound } : []
    })
  }

  /**
   * Puts the conditions up to the outermost security barrier among the policies of the target, and returns the others.
   * The planner may reorder those, so a condition above a policy or another barrier is guarded by what lies below it.
   */
  #restrict(relation: number): readonly Expression[] {
    const { secured } = this.#statement
    let first = secured.get(relation)?.conditions ?? []
    let passed = conjunction(first)
    let open: Expression[] = []
    for (const [depth, bindWhere] of this.#rowOf(relation).conditions.entries()) {
      const where = bindWhere()
      if (where !== null) open.push(...conjunctsOf(where))
      const own = this.#levels[depth]?.view.isBarrier ? conjunction(open) : null
      if (own === null) continue
      const guarded = passed && condition(FUNCTION.case, [passed, own, FALSE])
      if (guarded === null) first = open
      passed = guarded ?? own
      open = []
      secured.set(relation, { conditions: guarded ? [...first, guarded] : first, require: () => [] })
    }
    return open
  }
}

/**
 * No stored row enforces the domains, so the casts must.
 * F26: the access level keeps rows from the code of a service.
 */
function triggerTarget(view: ViewDefinition, definitions: Definitions): TableDefinition {
  const table = tableOfView(view)
  const columns = table.columns.map((column) => ({
    ...column,
    type: currentType(columnType(column), definitions),
  }))
  const accessLevel = showsAdministratorsMore(definitions, view) ? 'dba' : 'private'
  return { ...table, columns, options: { ...table.options, accessLevel } }
}

/** P30: if OLD or NEW does not exist, its `marker` is NULL, and so must the computed columns be. */
function nullWithout(marker: Expression, column: NamedColumn): NamedColumn {
  const { expression } = column
  if (expression.kind === 'column') return column
  const { type } = expression
  const args = [
    condition(FUNCTION.isNull, [marker]),
    { kind: 'constant', type, value: null } as const,
    expression,
  ]
  return { ...column, expression: { kind: 'call', type, function: FUNCTION.case, args } }
}

function depthOf(expression: Expression): number {
  return expression.kind === 'call'
    ? 1 + expression.args.reduce((most, arg) => Math.max(most, depthOf(arg)), 0)
    : 0
}
