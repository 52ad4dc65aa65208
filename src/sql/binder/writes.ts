/**
 * Binding of INSERT, UPDATE and DELETE as queries (P11). The block's rows are those to write, its `write` says how, and
 * its select list is RETURNING.
 */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { bind, bindCondition } from '../expression-binder/bind.ts'
import { coerce } from '../expression-binder/coerce.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { type NameScope, tableScope } from '../expression-binder/scope.ts'
import type {
  Assignment,
  DeleteSyntax,
  ExpressionSyntax,
  InsertSyntax,
  QuerySyntax,
  UpdateSyntax,
  WriteSyntax,
} from '../parser/query-syntax.ts'
import { type ColumnDefinition, liveColumns, type TableDefinition } from '../schema/definition.ts'
import { arbiterOf } from '../write-plan/arbiter.ts'
import { assignedColumns, namedColumns, refuseGenerated } from '../write-plan/assigned-columns.ts'
import { checkValueCount, valuesOf } from '../write-plan/inserted-values.ts'
import { writableTable } from '../write-plan/written-table.ts'
import { zonedDefault } from '../write-plan/zoned-defaults.ts'
import { blockScope } from './block-scope.ts'
import { blockOver, type QueryBlock, type Source, type TableSource } from './bound-query.ts'
import type { BoundConflict, BoundWrite, NewValues, WrittenCell } from './bound-write.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { type BoundSource, bindFrom } from './from-clause.ts'
import { rowMarkOf } from './row-marks.ts'
import type { BlockContext } from './select.ts'
import { planItems, withItems } from './select-list.ts'
import { checkRowLengths } from './set-operations.ts'
import { joinNames, NO_NAMES, type SourceNames, tableNames } from './source-names.ts'
import type { BoundSelect } from './statement.ts'
import { bindFields } from './subqueries.ts'
import { isPostgresCompatible } from './table-columns.ts'

type WriteBlock = Omit<BlockContext, 'syntax'>

/** The rows to write, and the names of other tables that RETURNING can use. */
type WrittenRows = Pick<QueryBlock, 'from' | 'where' | 'marks'> &
  Pick<BoundWrite, 'values' | 'forms' | 'form' | 'conflict'> & { readonly joined: SourceNames }

const INTEGER = { kind: 'bigint' } as const
const FIRST_FORM: Expression = { kind: 'constant', type: INTEGER, value: 0 }

export function bindWrite(syntax: WriteSyntax, block: WriteBlock): BoundSelect {
  return new WriteBinder(syntax, block).bind()
}

class WriteBinder {
  readonly #syntax: WriteSyntax
  readonly #block: WriteBlock
  readonly #table: TableDefinition

  constructor(syntax: WriteSyntax, block: WriteBlock) {
    const columns = syntax.kind === 'insert' ? syntax.columns : []
    this.#syntax = syntax
    this.#block = block
    this.#table = writableTable(syntax.kind, syntax.table, block.environment.statement.context, columns)
  }

  bind(): BoundSelect {
    const syntax = this.#syntax
    const table = this.#table
    const { statement } = this.#block.environment
    statement.tables.add(table)
    statement.locked.add(table)
    const { from, where, marks, joined, ...rows } =
      syntax.kind === 'insert' ? this.#inserted(syntax) : this.#targets(syntax)
    const written = this.#relation()
    const names = joinNames(written.names, joined, [], syntax.at, statement.dialect)
    const source = {
      names,
      isPlain: isPostgresCompatible(table, statement.context, syntax.table.namespace),
      omitsSystemColumns: false,
    }
    const items = planItems(syntax.returning, source, this.#scope(names))
    const block: QueryBlock = {
      ...blockOver(from, []),
      with: this.#block.with,
      where,
      marks,
      write: { verb: syntax.kind, table, relation: written.source.relation, ...rows },
      columns: items.map(({ shown }) => shown),
      items: items.map(({ expression }) => expression),
    }
    return { query: statement.complete(block, this.#block.first, syntax.at), items }
  }

  /** A new relation with the columns of the table. */
  #relation(alias = this.#syntax.alias): BoundSource & { readonly source: TableSource } {
    const table = this.#table
    const { statement } = this.#block.environment
    const relation = statement.newRelation()
    const reference = { table: this.#syntax.table, alias, columns: [], at: this.#syntax.at }
    const isPlain = isPostgresCompatible(table, statement.context, reference.table.namespace)
    const names = tableNames(table, relation, isPlain, reference)
    return { source: { kind: 'table', relation, table, isDeleted: false }, names }
  }

  #scope(names: SourceNames): NameScope {
    return blockScope(this.#block.environment, { names, first: this.#block.first, aggregate: null })
  }

  #targets(syntax: UpdateSyntax | DeleteSyntax): WrittenRows {
    const { environment, first } = this.#block
    const { statement } = environment
    const isUpdate = syntax.kind === 'update'
    if (isUpdate && this.#table.kind === 'stream')
      throw new SqlFailure('STREAM_CHANGE', ['UPDATE'], syntax.at)
    const { source: left, names } = this.#relation()
    statement.labels.set(left.relation, { name: syntax.alias || syntax.table.name, columns: names.columns() })
    const others = isUpdate ? syntax.from : syntax.using
    const right = others && bindFrom(others, environment, first)
    if (right !== null) statement.isSimple = false
    const joined = right?.names ?? NO_NAMES
    const scope = this.#scope(joinNames(names, joined, [], syntax.at, statement.dialect))
    const where = syntax.where === null ? [] : conjunctsOf(bindCondition(syntax.where, scope))
    return {
      from: right === null ? left : { kind: 'join', type: 'inner', left, right: right.source, on: [] },
      where,
      // The engine takes the stronger lock if the update turns out to change a key.
      marks: [rowMarkOf(left, { strength: isUpdate ? 'no key update' : 'update', wait: 'wait' })],
      ...this.#assigned(isUpdate ? syntax.assignments : [], scope),
      conflict: null,
      joined,
    }
  }

  #assigned(assignments: readonly Assignment[], scope: NameScope): NewValues {
    const { inputs } = scope
    const assigned = assignedColumns(this.#table, assignments, inputs.environment.dialect)
    const values: Expression[] = []
    const subqueries = new Map<ExpressionSyntax, number>()
    const cells = [...assigned].map(([column, { value, field }]): WrittenCell => {
      if (field !== undefined && value.kind === 'subquery') {
        if (!subqueries.has(value))
          subqueries.set(value, values.push(this.#fields(value, assignments, scope)) - 1)
        return { column: column.id, index: subqueries.get(value) as number, field }
      }
      const bound =
        value.kind === 'default'
          ? zonedDefault(column, inputs)
          : coerce(bind(value, scope), column.type, 'assignment', value.at, inputs)
      return { column: column.id, index: bound && values.push(bound) - 1 }
    })
    return { values, forms: [cells], form: FIRST_FORM }
  }

  /** The subquery of SET (a, b) = (SELECT …). */
  #fields(
    syntax: Extract<ExpressionSyntax, { readonly query: QuerySyntax }>,
    assignments: readonly Assignment[],
    outer: NameScope,
  ): Expression {
    const { environment } = this.#block
    const names = assignments.filter(({ value }) => value === syntax).map(({ column }) => column)
    const types = namedColumns(this.#table, names, environment.statement.dialect).map(({ type }) => type)
    return bindFields(syntax, types, { ...environment, outer, omitsSystemColumns: true })
  }

  #inserted(syntax: InsertSyntax): WrittenRows {
    const { dialect } = this.#block.environment.statement
    const table = this.#table
    const columns =
      syntax.columns.length === 0 ? liveColumns(table) : namedColumns(table, syntax.columns, dialect)
    const rows = valuesOf(syntax)
    const { from, ...given } =
      rows === null ? this.#selected(syntax, columns) : this.#listed(syntax, rows, columns)
    const conflict = this.#conflict(syntax)
    return { from, where: [], marks: [], ...this.#withZonedDefaults(given), conflict, joined: NO_NAMES }
  }

  /** Each value is cast to its column by itself. The last column of the source has the number of the row's form. */
  #listed(
    syntax: InsertSyntax,
    rows: readonly (readonly ExpressionSyntax[])[],
    named: readonly ColumnDefinition[],
  ): NewValues & { readonly from: Source } {
    checkRowLengths(rows)
    const first = rows[0] ?? []
    checkValueCount(syntax, named, first)
    const columns = named.slice(0, first.length)
    const scope = this.#scope(NO_NAMES)
    const forms: (readonly WrittenCell[])[] = []
    const numbers = new Map<string, number>()
    const bound = rows.map((row): Expression[] => {
      const cells = columns.flatMap(({ id }, index) =>
        row[index]?.kind === 'default' ? [] : [{ column: id, index }],
      )
      const key = cells.map(({ index }) => index).join()
      if (!numbers.has(key)) numbers.set(key, forms.push(cells) - 1)
      const values = row.map((value, index): Expression => {
        const column = columns[index] as ColumnDefinition
        if (value.kind === 'default') return { kind: 'constant', type: column.type, value: null }
        refuseGenerated(column, value.at, syntax.isOverriding)
        return coerce(bind(value, scope), column.type, 'assignment', value.at, scope.inputs)
      })
      return [...values, { kind: 'constant', type: INTEGER, value: numbers.get(key) as number }]
    })
    const relation = this.#block.environment.statement.newRelation()
    const form = columnAt(INTEGER, columnNumber(relation, columns.length))
    return {
      from: { kind: 'values', relation, rows: bound },
      values: columnsIn(relation, columns),
      forms,
      form,
    }
  }

  #selected(syntax: InsertSyntax, named: readonly ColumnDefinition[]): NewValues & { readonly from: Source } {
    const { environment } = this.#block
    const { statement } = environment
    const { inputs } = statement.context
    const source = syntax.source as QuerySyntax
    const isPostgres = statement.dialect === 'postgres'
    let { query, items } = statement.bindQuery(source, environment)
    // P1: in `classic`, `*` has the system columns only if the statement has room for them.
    if (items.length > named.length && !isPostgres)
      ({ query, items } = statement.bindQuery(source, { ...environment, omitsSystemColumns: true }))
    const columns = syntax.columns.length === 0 && isPostgres ? named.slice(0, items.length) : named
    for (const column of columns) refuseGenerated(column, syntax.at, syntax.isOverriding)
    if (items.length !== columns.length)
      throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${items.length}`], source.at)
    const cast = items.map(({ untyped }, i) =>
      coerce(untyped, (columns[i] as ColumnDefinition).type, 'assignment', source.at, inputs),
    )
    const relation = statement.newRelation()
    return {
      from: { kind: 'query', relation, query: withItems(query, cast, inputs) },
      values: columnsIn(relation, columns),
      forms: [columns.map(({ id }, index) => ({ column: id, index }))],
      form: FIRST_FORM,
    }
  }

  #withZonedDefaults({ values, forms, form }: NewValues): NewValues {
    const { inputs } = this.#block.environment.statement.context
    const all = [...values]
    const defaults = liveColumns(this.#table).flatMap((column) => {
      const value = zonedDefault(column, inputs)
      return value === null ? [] : [{ column: column.id, index: all.push(value) - 1 }]
    })
    const completed = forms.map((cells) => [
      ...cells,
      ...defaults.filter(({ column }) => !cells.some((cell) => cell.column === column)),
    ])
    return { values: all, forms: completed, form }
  }

  #conflict({ conflict, alias }: InsertSyntax): BoundConflict | null {
    if (conflict === null) return null
    const { assignments, where, at } = conflict
    const { dialect, context } = this.#block.environment.statement
    const arbiter = arbiterOf(this.#table, conflict, tableScope(this.#table, alias, context.inputs))
    if (assignments === null) return { arbiter, update: null }
    if (this.#table.kind === 'stream') throw new SqlFailure('STREAM_CHANGE', ['ON CONFLICT DO UPDATE'], at)
    const [existing, excluded] = [this.#relation(), this.#relation('excluded')]
    const both = joinNames(existing.names, excluded.names, [], at, dialect)
    const scope = this.#scope(dialect === 'postgres' ? both : { ...both, find: existing.names.find })
    return {
      arbiter,
      update: {
        existing: existing.source.relation,
        excluded: excluded.source.relation,
        ...this.#assigned(assignments, scope),
        condition: where && bindCondition(where, scope),
      },
    }
  }
}

function columnsIn(relation: number, columns: readonly ColumnDefinition[]): readonly Expression[] {
  return columns.map(({ type }, index) => columnAt(type, columnNumber(relation, index)))
}
