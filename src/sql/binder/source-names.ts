/** The names that a FROM clause makes visible, and how a column reference finds one of them. Names ignore case. */

import { SqlFailure } from '../errors/failure.ts'
import type { Expression } from '../expression/expression.ts'
import { fullNameOf } from '../expression/qualifier.ts'
import type { Name } from '../parser/query-syntax.ts'
import { SEQ_COLUMN, type TableDefinition } from '../schema/definition.ts'
import type { OutputColumn } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { tableColumns } from './table-columns.ts'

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
}

export interface SourceNames {
  /** What `*` expands to. */
  columns(): readonly NamedColumn[]
  /** The columns that an unqualified name in lower case can mean. */
  find(name: string): readonly NamedColumn[]
  /** The tables and aliases that can qualify a column, by their names in lower case. */
  readonly tables: ReadonlyMap<string, SourceNames>
}

export const NO_NAMES: SourceNames = relationNames('', [])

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
  const names = { columns: () => columns, find: (name: string) => byName.get(name) ?? [], tables }
  if (alias !== '') tables.set(alias.toLowerCase(), names)
  return names
}

export interface Alias {
  readonly alias: string
  readonly columns: readonly Name[]
  readonly at: number
}

/** With `isPlain`, `*` omits the system columns. */
export function tableNames(
  table: TableDefinition,
  relation: number,
  isPlain: boolean,
  alias: Alias,
): SourceNames {
  const all = tableColumns(table, false).map(({ column, ...shown }) => ({
    shown,
    expression: columnAt(shown.type, columnNumber(relation, column)),
    isSystem: column >= SEQ_COLUMN,
    declaredName: shown.name,
  }))
  const declared = all.filter(({ isSystem }) => !isSystem)
  const own = renamed(declared, alias)
  const system = all.slice(declared.length)
  const name = alias.alias || table.name
  const names = isPlain ? relationNames(name, own, system) : relationNames(name, [...own, ...system])
  if (alias.alias !== '') return names
  const full = fullNameOf(table.namespace, name).toLowerCase()
  return { ...names, tables: new Map(names.tables).set(full, names) }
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
    return name === undefined ? column : { ...column, shown: { ...column.shown, name }, isSystem: false }
  })
}

/** `merged` are the columns of USING. They come first, and hide the columns of both sides that have their names. */
export function joinNames(
  left: SourceNames,
  right: SourceNames,
  merged: readonly NamedColumn[],
  at: number,
): SourceNames {
  const tables = new Map(left.tables)
  for (const [name, table] of right.tables) {
    if (tables.has(name)) throw new SqlFailure('DUPLICATE_ALIAS', [name], at)
    tables.set(name, table)
  }
  const own = relationNames('', merged)
  const isShown = ({ shown }: NamedColumn): boolean => own.find(shown.name.toLowerCase()).length === 0
  return {
    tables,
    columns: () => {
      const both = left.columns().concat(right.columns())
      return merged.length === 0 ? both : merged.concat(both.filter(isShown))
    },
    find: (name) => {
      const found = own.find(name)
      if (found.length > 0) return found
      const [first, second] = [left.find(name), right.find(name)]
      return first.length > 1 || second.length === 0 ? first : first.concat(second)
    },
  }
}
