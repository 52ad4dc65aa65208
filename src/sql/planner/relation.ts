/** FROM, or VALUES: what a query reads, and the columns that it sees there. */

import { SqlFailure } from '../errors/failure.ts'
import { bind } from '../expression/bind.ts'
import { coerce, commonType } from '../expression/coerce.ts'
import type { Expression } from '../expression/expression.ts'
import type { Inputs } from '../expression/inputs.ts'
import { emptyScope, type Scope, tableScope } from '../expression/scope.ts'
import type { ExpressionSyntax, SelectSyntax, SourceSyntax } from '../parser/query-syntax.ts'
import {
  type Catalogue,
  type ColumnDefinition,
  DELETED_COLUMN,
  livingColumns,
  SEQ_COLUMN,
  type TableDefinition,
} from '../schema/definition.ts'
import { findTable } from '../schema/find-table.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { OutputColumn } from './plan.ts'
import { checkedTable } from './refuse.ts'

export interface PlanContext {
  readonly catalogue: Catalogue
  /** Where names without one are looked for. */
  readonly namespace: string
  readonly inputs: Inputs
  /** The counter of a table. */
  readonly rowsOf: (table: number) => number
}

/** How a scope takes aggregates; null where there may be none. */
type CollectAggregate = Scope['aggregate']

export interface RelationColumn extends OutputColumn {
  readonly column: number
}

export interface Relation {
  readonly table: TableDefinition | null
  /** Of VALUES. */
  readonly rows: readonly (readonly Expression[])[] | null
  /** What stands before the point in `name.column`; '' when nothing may. */
  readonly name: string
  /** Whether columns are called as PostgreSQL calls them: of other names than one's own several may be the same. */
  readonly isPlain: boolean
  /** What `*` stands for. */
  readonly columns: readonly RelationColumn[]
  readonly scope: (aggregate: CollectAggregate) => Scope
}

export function relationOf({ from }: SelectSyntax, context: PlanContext): Relation {
  if (from === null) return placesRelation(null, [], context)
  return tableRelation(checkedTable(from), context)
}

function tableRelation(
  { table: name, alias, columns: names, at }: Extract<SourceSyntax, { readonly kind: 'table' }>,
  context: PlanContext,
): Relation {
  const { catalogue, namespace, inputs } = context
  const table = findTable(catalogue, namespace, name)
  const isPlain = isPlainOf(table, context)
  const columns = tableColumns(table, isPlain || table.kind === 'system')
  const relation = { table, rows: null, name: alias === '' ? table.name : alias, columns, isPlain }
  if (names.length === 0) {
    return { ...relation, scope: (aggregate) => tableScope(table, alias, inputs, aggregate) }
  }
  const own = tableColumns(table, true).length
  if (names.length > own) throw new SqlFailure('TOO_MANY_ALIASES', [alias, `${own}`, `${names.length}`], at)
  const renamed = columns.map((column, i) => ({ ...column, name: names[i]?.text ?? column.name }))
  return { ...relation, columns: renamed, scope: columnsScope(alias, renamed, inputs) }
}

/** Is it to be as in PostgreSQL? Of what is in no namespace of its own, that of the request says so. */
export function isPlainOf(
  table: TableDefinition | null,
  { catalogue, namespace }: Pick<PlanContext, 'catalogue' | 'namespace'>,
): boolean {
  const isOwn = table !== null && table.kind !== 'system'
  return catalogue.namespace(isOwn ? table.namespace : namespace)?.isPlain === true
}

/** Those that a table shows, in the order of their declaration; system columns last. */
export function tableColumns(table: TableDefinition, isPlain: boolean): readonly RelationColumn[] {
  const columns = livingColumns(table).map((column) => relationColumn(table, column))
  return isPlain ? columns : [...columns, SEQ, DELETED]
}

function relationColumn(
  table: TableDefinition,
  { id, name, type, isNullable }: ColumnDefinition,
): RelationColumn {
  const isUnique = table.indexes.some(
    (index) =>
      index.isUnique && index.state === 'ready' && index.columns.length === 1 && index.columns[0] === id,
  )
  return { column: id, name, type, isKey: table.primaryKey.includes(id), isRequired: !isNullable, isUnique }
}

const SYSTEM = { isKey: false, isRequired: false, isUnique: false }
const SEQ: RelationColumn = { column: SEQ_COLUMN, name: '_seq', type: { kind: 'bigint' }, ...SYSTEM }
const DELETED: RelationColumn = {
  column: DELETED_COLUMN,
  name: '_deleted',
  type: { kind: 'boolean' },
  ...SYSTEM,
}

/** VALUES (1, 'a'), (2, 'b'): columns column1, column2, each of the type that holds all of its values. */
export function valuesRelation(
  rows: readonly (readonly ExpressionSyntax[])[],
  context: PlanContext,
): Relation {
  const scope = emptyScope(context.inputs)
  const bound = rows.map((row) => row.map((item) => bind(item, scope)))
  const width = bound[0]?.length ?? 0
  checkEven(rows)
  const types = Array.from({ length: width }, (_none, place) => {
    const type = commonType(bound.map((row) => (row[place] as Expression).type))
    if (type === null) throw new SqlFailure('VALUES_TYPES', [`${place + 1}`], rows[0]?.[place]?.at)
    return type
  })
  const coerced = bound.map((row) =>
    row.map((item, place) => coerce(item, types[place] as SqlType, 'implicit')),
  )
  return placesRelation(coerced, types, context)
}

/** Columns by their places. */
function placesRelation(
  rows: readonly (readonly Expression[])[] | null,
  types: readonly SqlType[],
  context: PlanContext,
): Relation {
  const columns = types.map((type, column) => ({ column, name: `column${column + 1}`, type, ...SYSTEM }))
  return {
    table: null,
    rows,
    name: '',
    isPlain: isPlainOf(null, context),
    columns,
    scope: columnsScope('', columns, context.inputs),
  }
}

/** `of`: what stands before the point in `of.column`; '' when nothing may. */
function columnsScope(
  of: string,
  columns: readonly RelationColumn[],
  inputs: Inputs,
): (aggregate: CollectAggregate) => Scope {
  return (aggregate) => ({
    inputs,
    aggregate,
    columnNames: () => columns.map(({ name }) => name),
    column: (table, name) => {
      if (table !== '' && table.toLowerCase() !== of.toLowerCase()) return null
      const found = columns.find((column) => column.name.toLowerCase() === name.toLowerCase())
      return found === undefined ? null : { kind: 'column', type: found.type, column: found.column }
    },
  })
}

/** Rows of VALUES have as many values as the first one. */
export function checkEven(rows: readonly (readonly ExpressionSyntax[])[]): void {
  const uneven = rows.find((row) => row.length !== rows[0]?.length)
  if (uneven !== undefined) throw new SqlFailure('UNEVEN_VALUES', [], uneven[0]?.at)
}
