/** The names that a FROM clause makes visible, and how a column reference finds one of them (P2). */

import { must } from '../../lib/assert.ts'
import type { Dialect } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { fullNameOf } from '../expression-binder/qualifier.ts'
import { localName } from '../names/name-match.ts'
import type { QualifiedName } from '../names/object-name.ts'
import type { Name } from '../parser/query-syntax.ts'
import { type ColumnDefinition, liveColumns, SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import type { SourceColumn } from '../schema/objects.ts'
import type { OutputColumn } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { SYSTEM_COLUMNS, TABLE_OID_COLUMN, tableColumn, type VisibleColumn } from './table-columns.ts'

export interface NamedColumn {
  readonly shown: OutputColumn
  /** A column, except for the merged column of FULL JOIN … USING, or of USING on different types. */
  readonly expression: Expression
  /** It is _seq or _deleted. */
  readonly isSystem: boolean
  /** It is the only value of a function in FROM, which the function's alias also stands for. */
  readonly isScalar?: boolean
  /** Its name in its table. As in PostgreSQL, the table's whole row uses that name even if the column has an alias. */
  readonly declaredName?: string
  /** It was named in `classic`, so `postgres` also finds it under a name that differs in case. */
  readonly isCaseless?: boolean
}

export interface SourceNames {
  /** What `*` expands to. */
  columns(): readonly NamedColumn[]
  /** The columns that an unqualified name can mean. Of many, it returns two. */
  find(name: string, dialect: Dialect): readonly NamedColumn[]
  /** The tables and aliases that can qualify a column. sourceNamed() searches them. */
  readonly tables: ReadonlyMap<string, SourceNames>
  /** For a table or view without an alias: its namespace. */
  readonly namespace?: string
  /** The relations that are shared tables, whose VERSION_COLUMNS can therefore be named. */
  readonly sharedTables?: readonly number[]
  /** For a function: the columns that it has today, of which a view may know only some. */
  readonly returned?: readonly NamedColumn[]
}

export const NO_NAMES: SourceNames = relationNames('', [])

/** Stands for tables of several schemas that have the same name, which `postgres` allows in one FROM clause. */
function ambiguous(name: string): SourceNames {
  const fail = (): never => {
    throw new SqlFailure('AMBIGUOUS_TABLE', [name])
  }
  return { columns: fail, find: fail, tables: new Map(), namespace: '' }
}

/** `alias` is '' if the relation has no name. `hidden` columns can be named, but `*` omits them. */
export function relationNames(
  alias: string,
  columns: readonly NamedColumn[],
  hidden: readonly NamedColumn[] = [],
): SourceNames {
  const byName = new Map<string, NamedColumn[]>()
  for (const column of [...columns, ...hidden]) {
    const name = column.shown.name.toLowerCase()
    const known = byName.get(name)
    if (known === undefined) byName.set(name, [column])
    else known.push(column)
  }
  const tables = new Map<string, SourceNames>()
  const find: SourceNames['find'] = (name, dialect) =>
    bestMatches(byName.get(name.toLowerCase()) ?? [], name, dialect).slice(0, 2)
  const names = { columns: () => columns, find, tables }
  if (alias !== '') tables.set(alias, names)
  return names
}

/** `similar` are columns whose names differ from `name` at most in case. An exact match wins. */
export function bestMatches<Column extends NamedColumn>(
  similar: readonly Column[],
  name: string,
  dialect: Dialect,
): readonly Column[] {
  if (similar.every(({ shown }) => shown.name === name)) return similar
  const exact = similar.filter(({ shown }) => shown.name === name)
  if (exact.length > 0) return exact
  return dialect === 'classic' ? similar : similar.filter(({ isCaseless }) => isCaseless === true)
}

/** The table or alias that qualifies a column. */
export function sourceNamed(
  { tables }: Pick<SourceNames, 'tables'>,
  name: string,
  dialect: Dialect,
): SourceNames | undefined {
  const exact = tables.get(name)
  if (exact !== undefined || dialect === 'postgres') return exact
  const folded = name.toLowerCase()
  for (const [other, names] of tables)
    if (other.length === name.length && other.toLowerCase() === folded) return names
  return undefined
}

export interface Alias {
  readonly alias: string
  readonly columns: readonly Name[]
  readonly at: number
}

/** How a statement refers to a table or view: by its name as written, unless it gives an alias. */
export interface TableReference extends Alias {
  readonly table: Pick<QualifiedName, 'namespace' | 'name'>
}

/** With `isPlain`, `*` omits the system columns. `former` are the columns that a view knows the table to have. */
export function tableNames(
  table: TableDefinition,
  relation: number,
  isPlain: boolean,
  reference: TableReference,
  former?: readonly SourceColumn[],
): SourceNames {
  const named = (
    { column, name, type, isKey, isRequired, isUnique, origin }: VisibleColumn,
    isCaseless: boolean,
  ): NamedColumn => ({
    shown: { name, type, isKey, isRequired, isUnique, origin },
    expression: columnAt(type, columnNumber(relation, column)),
    isSystem: column >= SEQ_COLUMN,
    declaredName: name,
    isCaseless,
  })
  const declared = (former === undefined ? liveColumns(table) : formerColumns(table, former)).map((column) =>
    named(tableColumn(table, column), column.dialect !== 'postgres' && table.kind !== 'system'),
  )
  const own = renamed(declared, reference)
  const system = SYSTEM_COLUMNS.filter(({ name }) => !declared.some(({ shown }) => shown.name === name)).map(
    (column) => named(column, false),
  )
  if (table.namespace === PG_CATALOG || table.partitioning) system.push(named(TABLE_OID_COLUMN, false))
  const names = referencedNames(table, reference, isPlain ? own : [...own, ...system], isPlain ? system : [])
  // The object is also the entry of its own `tables`.
  return Object.assign(names, { sharedTables: table.kind === 'shared' ? [relation] : [] })
}

/** A dropped column keeps its position, which a list of aliases relies on. The view does not use its values. */
export function formerColumns(
  table: TableDefinition,
  former: readonly SourceColumn[],
): readonly ColumnDefinition[] {
  const byId = new Map(table.columns.map((column) => [column.id, column]))
  return former.map(({ id, name, dialect = 'classic' }) => {
    const column = must(byId.get(id), 'column of a view')
    return column.name === name && column.dialect === dialect ? column : { ...column, name, dialect }
  })
}

/** Without an alias, the namespace can qualify the name too. */
export function referencedNames(
  { namespace }: { readonly namespace: string },
  { alias, table }: TableReference,
  columns: readonly NamedColumn[],
  hidden: readonly NamedColumn[] = [],
): SourceNames {
  if (alias !== '') return relationNames(alias, columns, hidden)
  const tables = new Map<string, SourceNames>()
  const names = { ...relationNames('', columns, hidden), tables, namespace }
  tables.set(table.name, names).set(fullNameOf(table.namespace || namespace, table.name), names)
  return names
}

/** Applies the column list of AS alias (a, b). */
export function renamed(
  columns: readonly NamedColumn[],
  { alias, columns: names, at }: Alias,
): readonly NamedColumn[] {
  if (names.length > columns.length) {
    throw new SqlFailure('TOO_MANY_ALIASES', [alias, `${columns.length}`, `${names.length}`], at)
  }
  return columns.map((column, i) => {
    const name = names[i]?.text
    return name === undefined
      ? column
      : { ...column, shown: { ...column.shown, name }, isSystem: false, isCaseless: false }
  })
}

/** `merged` are the columns of USING. They come first, and hide the columns of both sides that have their names. */
export function joinNames(
  left: SourceNames,
  right: SourceNames,
  merged: readonly NamedColumn[],
  at: number,
  dialect: Dialect,
  allowsDuplicates = false,
): SourceNames {
  const tables = new Map(left.tables)
  for (const [name, table] of right.tables) {
    const other = sourceNamed(left, name, dialect)
    const isElsewhere =
      other?.namespace !== undefined && (table.namespace ?? other.namespace) !== other.namespace
    if (other !== undefined && !((isElsewhere || allowsDuplicates) && dialect === 'postgres'))
      throw new SqlFailure('DUPLICATE_ALIAS', [localName(name, dialect)], at)
    tables.set(name, other === undefined ? table : ambiguous(name))
  }
  const own = relationNames('', merged)
  const isShown = ({ shown, isCaseless }: NamedColumn): boolean =>
    own.find(shown.name, isCaseless === true ? 'classic' : dialect).length === 0
  return {
    tables,
    sharedTables: [...(left.sharedTables ?? []), ...(right.sharedTables ?? [])],
    columns: () => {
      const both = left.columns().concat(right.columns())
      return merged.length === 0 ? both : merged.concat(both.filter(isShown))
    },
    find: (name) => {
      const found = own.find(name, dialect)
      if (found.length > 0) return found
      return bestMatches(left.find(name, dialect).concat(right.find(name, dialect)), name, dialect).slice(
        0,
        2,
      )
    },
  }
}
