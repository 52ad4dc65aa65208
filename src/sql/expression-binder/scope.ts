/** Scopes: name resolution for expressions. */

import type { Dialect } from '../environment.ts'
import type { Expression } from '../expression/expression.ts'
import type { Aggregate } from '../functions/aggregate.ts'
import type { SetCall } from '../functions/set-function.ts'
import { foldName, matchName, type Named, namesClash } from '../names/name-match.ts'
import type { ExpressionSyntax, QuerySyntax, SelectItem, WindowSyntax } from '../parser/query-syntax.ts'
import {
  type ColumnDefinition,
  columnType,
  DELETED_COLUMN,
  liveColumns,
  SEQ_COLUMN,
  type TableDefinition,
} from '../schema/definition.ts'
import { rowIdentityOf } from '../schema/user-types.ts'
import type { TypeIdentity } from '../types/sql-type.ts'
import type { StatementInputs } from './inputs.ts'

export interface NameScope {
  /** `table` is '' for an unqualified name. Returns null if there is no such column. */
  column(table: string, name: string, at?: number): Expression | null
  /** Resolves `xmin`, `xmax` and `ctid`. It is tried only if the name has no other meaning. */
  systemColumn?(table: string, name: string, at: number): Expression | null
  /** For HAVING: resolves a select list alias. It is tried only if no column has the name. */
  item?(name: string): Expression | null
  /** The columns that `table.*` stands for in a list, without system columns. Null if there is no such table. */
  starColumns?(table: string): WholeRow['fields'] | null
  /** In a value that is assigned to a subscript of a column: the value of the whole column. */
  readonly assignedColumn?: Expression
  /** In an expression of PL/pgSQL that runs without a statement: what its parameters stand for. */
  readonly variables?: readonly Expression[]
  /** For suggestions. */
  columnNames(): Iterable<string>
  readonly inputs: StatementInputs
  /** Returns the expression that stands for an aggregate's result. Null where aggregates are not allowed. */
  readonly aggregate: ((aggregate: Aggregate, hasOuterNames: boolean) => Expression) | null
  /** How many names it has passed on to the enclosing query so far. */
  outerNames?(): number
  /**
   * Each key of grouping sets is NULL in other rows, so expressions that differ as written must stay different even if
   * their values are equal.
   */
  readonly hasGroupingSets?: boolean
  /** Time passes while a query runs. In a write plan, clock_timestamp() counts on from the time of the write. */
  readonly hasClock?: boolean
  /** Absent where subqueries are not allowed. */
  subquery?(binder: Binder, syntax: SubquerySyntax): Expression
  /** Returns the expression that stands for a window call's result. Absent where those are not allowed. */
  readonly window?: ((syntax: CallSyntax, over: WindowSyntax, bound?: BoundCallee) => Expression) | undefined
  /** Returns the column for the values of a set-returning function. Absent where those are not allowed. */
  readonly setCall?: ((call: SetCall) => Expression) | undefined
  /** The items that go straight to the client, for which the text of a record is as good as the record. */
  readonly resultItems?: readonly SelectItem[] | undefined
  /** Resolves the name of a table or alias. Absent where whole rows are not allowed. */
  row?(name: string): WholeRow | null
  /** Throws SqlFailure if the name is that of a row which cannot be used as a whole. */
  refuseRow?(name: string): void
  /** In the scope of one table: the type of its rows. */
  readonly rowType?: (() => RelationRowType) | undefined
}

/** The hidden column that merge_action() reads. No statement can write this name. */
export const MERGE_ACTION = '\0merge action'

export interface WholeRow {
  /** `alias` is the name by which the query knows the column. */
  readonly fields: readonly {
    readonly name: string
    readonly alias?: string
    readonly expression: Expression
  }[]
  /** It is NULL where an outer join has no row for this side. Null if there always is a row. */
  readonly marker: Expression | null
  /** The name is that of a function in FROM with one value for each row, and stands for that value. */
  readonly isScalar: boolean
  /** Only the row of a table or view has one. */
  readonly type?: RelationRowType | undefined
}

export interface RelationRowType {
  /** The name of the table or view, as the query writes it. */
  readonly name: string
  readonly named?: TypeIdentity | undefined
  /** The fields of the row as one value, if they may differ from what `t.*` expands to in a list. */
  currentFields?(): WholeRow['fields']
}

export type CallSyntax = Extract<ExpressionSyntax, { readonly kind: 'call' }>

/** A subquery and its use. `row` compares a row with the only row of the query: (a, b) = (SELECT …). */
export type SubquerySyntax = { readonly query: QuerySyntax; readonly at: number } & (
  | { readonly kind: 'scalar' | 'exists' }
  /** With `asJson`, it is JSON_ARRAY(SELECT …), whose kind follows from its column unless it is given. */
  | { readonly kind: 'array'; readonly asJson?: { readonly kind: 'json' | 'jsonb' | undefined } }
  | { readonly kind: 'any' | 'all' | 'row'; readonly operand: ExpressionSyntax; readonly comparison: number }
)

/** Binds the parts of one expression within a scope. bind.ts implements it. */
export interface Binder {
  readonly scope: NameScope
  /** False where no aggregate may appear: in WHERE, and in the arguments of an aggregate. */
  readonly takesAggregates: boolean
  bind(syntax: ExpressionSyntax): Expression
  /** Resolves a name to a column or a select list item, but not to a whole row. */
  column(syntax: Extract<ExpressionSyntax, { readonly kind: 'column' }>): Expression | null
  condition(syntax: ExpressionSyntax, what: string): Expression
  subquery(syntax: SubquerySyntax): Expression
  /** A binder for the arguments of an aggregate. */
  inner(scope?: NameScope): Binder
  /** Returns `expression` for one more use in the result, and counts its nodes against the limit on copies. */
  copy(expression: Expression, at: number): Expression
  /** Counts the items of a list that was given as one value against the limit on parameters. */
  countListed(count: number, at: number): void
}

/** The scope of one table: its columns by id, including system columns. `alias` is '' if there is none. */
export function tableScope(
  table: TableDefinition,
  alias: string,
  inputs: StatementInputs,
  aggregate: NameScope['aggregate'] = null,
): NameScope {
  const { columns, names } = columnsOf(table)
  const { dialect } = inputs.environment
  const called = alias === '' ? table : { name: alias, dialect }
  return {
    column: (of, name) => {
      if (of !== '' && !namesClash(called, { name: of, dialect })) return null
      return (columns.get(name, dialect) ?? SYSTEM_COLUMNS.get(name, dialect))?.expression ?? null
    },
    columnNames: () => names,
    rowType: () => ({ name: table.name, named: rowIdentityOf(table) }),
    inputs,
    aggregate,
  }
}

interface ScopeColumn extends Named {
  readonly expression: Expression
}

/** P2: declared columns hide them. */
const SYSTEM_COLUMNS = columnMap([
  { id: SEQ_COLUMN, name: '_seq', type: { kind: 'bigint' } },
  { id: DELETED_COLUMN, name: '_deleted', type: { kind: 'boolean' } },
])

function columnMap(
  columns: readonly Pick<ColumnDefinition, 'id' | 'name' | 'type' | 'dialect'>[],
): Columns['columns'] {
  const byName = new Map<string, ScopeColumn[]>()
  for (const { id, name, type, dialect = 'classic' } of columns) {
    const column = { name, dialect, expression: { kind: 'column', type, column: id } } as const
    if (byName.get(foldName(name))?.push(column) === undefined) byName.set(foldName(name), [column])
  }
  return { get: (name, dialect) => matchName(byName.get(foldName(name)) ?? [], name, dialect) }
}

interface Columns {
  readonly columns: { get(name: string, dialect: Dialect): ScopeColumn | null }
  readonly names: readonly string[]
}

const columnCache = new WeakMap<TableDefinition, Columns>()

/** Table definitions are immutable, so the result is cached. */
function columnsOf(table: TableDefinition): Columns {
  const found = columnCache.get(table)
  if (found !== undefined) return found
  const living = liveColumns(table)
  const made = {
    columns: columnMap(living.map((column) => ({ ...column, type: columnType(column) }))),
    names: living.map(({ name }) => name),
  }
  columnCache.set(table, made)
  return made
}

/** A scope without columns, for VALUES, defaults and SELECT without FROM. */
export function emptyScope(inputs: StatementInputs, aggregate: NameScope['aggregate'] = null): NameScope {
  return { column: () => null, columnNames: () => [], inputs, aggregate }
}

/** The aggregate of a window call, if the caller has bound its arguments. */
export interface BoundCallee {
  readonly callee: Aggregate['aggregate']
  readonly type: Aggregate['type']
  readonly args: readonly Expression[]
}
