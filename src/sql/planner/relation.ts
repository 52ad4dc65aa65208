/** Relations: the source of a query (FROM or VALUES) and the columns that it exposes. */

import { SqlFailure } from '../errors/failure.ts'
import { bind } from '../expression/bind.ts'
import { coerce, commonType } from '../expression/coerce.ts'
import type { Expression } from '../expression/expression.ts'
import type { StatementInputs } from '../expression/inputs.ts'
import { emptyScope, type NameScope, tableScope } from '../expression/scope.ts'
import type { ExpressionSyntax, SelectSyntax, SourceSyntax } from '../parser/query-syntax.ts'
import {
  type Catalogue,
  type ColumnDefinition,
  DELETED_COLUMN,
  liveColumns,
  SEQ_COLUMN,
  type TableDefinition,
} from '../schema/definition.ts'
import { findTable } from '../schema/find-table.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { OutputColumn } from './plan.ts'
import { checkedTable } from './unsupported.ts'

export interface PlanContext {
  readonly catalogue: Catalogue
  /** The default namespace for unqualified names. */
  readonly namespace: string
  readonly inputs: StatementInputs
  /** Returns the row count of a table. */
  readonly rowsOf: (table: number) => number
}

/** The scope's callback for aggregates; null where they are not allowed. */
type CollectAggregate = NameScope['aggregate']

export interface RelationColumn extends OutputColumn {
  readonly column: number
}

export interface Relation {
  readonly table: TableDefinition | null
  /** The rows of VALUES. */
  readonly rows: readonly (readonly Expression[])[] | null
  /** The qualifier in `name.column`; '' if none is allowed. */
  readonly name: string
  /** PostgreSQL-compatible column names: generated names may be duplicates. */
  readonly isPlain: boolean
  /** The columns that `*` expands to. */
  readonly columns: readonly RelationColumn[]
  readonly scope: (aggregate: CollectAggregate) => NameScope
}

export function relationOf({ from }: SelectSyntax, context: PlanContext): Relation {
  if (from === null) return positionalRelation(null, [], context)
  return tableRelation(checkedTable(from), context)
}

function tableRelation(
  { table: name, alias, columns: names, at }: Extract<SourceSyntax, { readonly kind: 'table' }>,
  context: PlanContext,
): Relation {
  const { catalogue, namespace, inputs } = context
  const table = findTable(catalogue, namespace, name)
  const isPlain = isPostgresCompatible(table, context)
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

/** Whether PostgreSQL compatibility applies. For system tables, or without a table, the request's namespace decides. */
export function isPostgresCompatible(
  table: TableDefinition | null,
  { catalogue, namespace }: Pick<PlanContext, 'catalogue' | 'namespace'>,
): boolean {
  const isOwn = table !== null && table.kind !== 'system'
  return catalogue.namespace(isOwn ? table.namespace : namespace)?.isPlain === true
}

/** The visible columns of a table in declaration order, with system columns last. */
export function tableColumns(table: TableDefinition, isPlain: boolean): readonly RelationColumn[] {
  const columns = liveColumns(table).map((column) => relationColumn(table, column))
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

/** VALUES (1, 'a'), (2, 'b') has the columns column1 and column2, each with the common type of its values. */
export function valuesRelation(
  rows: readonly (readonly ExpressionSyntax[])[],
  context: PlanContext,
): Relation {
  const scope = emptyScope(context.inputs)
  const bound = rows.map((row) => row.map((item) => bind(item, scope)))
  const width = bound[0]?.length ?? 0
  checkRowLengths(rows)
  const types = Array.from({ length: width }, (_none, position) => {
    const type = commonType(bound.map((row) => (row[position] as Expression).type))
    if (type === null) throw new SqlFailure('VALUES_TYPES', [`${position + 1}`], rows[0]?.[position]?.at)
    return type
  })
  const coerced = bound.map((row) =>
    row.map((item, position) => coerce(item, types[position] as SqlType, 'implicit')),
  )
  return positionalRelation(coerced, types, context)
}

/** A relation whose columns are numbered by position. */
function positionalRelation(
  rows: readonly (readonly Expression[])[] | null,
  types: readonly SqlType[],
  context: PlanContext,
): Relation {
  const columns = types.map((type, column) => ({ column, name: `column${column + 1}`, type, ...SYSTEM }))
  return {
    table: null,
    rows,
    name: '',
    isPlain: isPostgresCompatible(null, context),
    columns,
    scope: columnsScope('', columns, context.inputs),
  }
}

/** `of` is the qualifier in `of.column`; '' if none is allowed. */
function columnsScope(
  of: string,
  columns: readonly RelationColumn[],
  inputs: StatementInputs,
): (aggregate: CollectAggregate) => NameScope {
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

/** Throws unless all rows of VALUES have the same length. */
export function checkRowLengths(rows: readonly (readonly ExpressionSyntax[])[]): void {
  const uneven = rows.find((row) => row.length !== rows[0]?.length)
  if (uneven !== undefined) throw new SqlFailure('UNEVEN_VALUES', [], uneven[0]?.at)
}
