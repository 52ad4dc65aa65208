/** Key links: foreign keys (P12) resolved against a schema. A link maps rows of one table to keys of the other. */

import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { encodeDirected } from '../../sql/rows/directed-key.ts'
import { decodeIndexColumns, encodeKeyPrefix, encodeUncheckedKey } from '../../sql/rows/key-codec.ts'
import { columnOf, keyTypesOf } from '../../sql/rows/layout.ts'
import {
  endOfPrefix,
  INDEX_SIZE,
  keySuffix,
  type StorageKeyRange,
  TableKeyspace,
} from '../../sql/rows/storage-keys.ts'
import {
  type ColumnDefinition,
  type Definitions,
  type ForeignKeyDefinition,
  foreignKeysOf,
  type IndexDefinition,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { indexTypes } from '../../sql/schema/index-keys.ts'
import { leadsWith, servesKey } from '../../sql/schema/key-indexes.ts'
import { pendingView } from '../../sql/schema/pending-change.ts'
import { equalValue } from '../../sql/types/referenced-values.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import { LONGEST_SHORT_TEXT, type Tuple, type Value } from '../../sql/types/value.ts'
import type { Row } from '../state/store.ts'
import { schemaOf, valueText } from './violations.ts'

/** The primary key or an index of a table, as far as the columns of a foreign key determine it. */
class KeyPath {
  readonly #table: TableDefinition
  /** Null for the primary key. */
  readonly #index: IndexDefinition | null
  readonly #types: readonly SqlType[]
  /** For each leading column of the path, its position in the foreign key. */
  readonly #positions: readonly number[]

  constructor(table: TableDefinition, index: IndexDefinition | null, columns: readonly number[]) {
    this.#table = table
    this.#index = index
    this.#types = index === null ? keyTypesOf(table) : indexTypes(table, index)
    this.#positions = (index?.columns ?? table.primaryKey)
      .slice(0, columns.length)
      .map((id) => columns.indexOf(id))
  }

  /** The prefix of the storage keys for `values`, which are those of `columns`. Null if no row can have them. */
  prefixOf(values: readonly Value[], columns: readonly ColumnDefinition[], owner: string): ByteString | null {
    const types = this.#types
    const own = this.#positions.map((position, at) =>
      equalValue(
        values[position] as Value,
        (columns[position] as ColumnDefinition).type,
        types[at] as SqlType,
      ),
    )
    if (own.includes(null)) return null
    const keyspace = TableKeyspace.visibleTo(owner, this.#table)
    if (this.#index !== null)
      return keyspace.index(this.#index.id) + encodeDirected(types, this.#index.keys, own)
    return keyspace.row(
      own.length < types.length ? encodeKeyPrefix(types, own) : encodeUncheckedKey(types, own),
    )
  }

  rangeOf(prefix: ByteString): StorageKeyRange {
    // The last column of a primary key has no terminator.
    const isWholeKey = this.#index === null && this.#positions.length === this.#types.length
    return { from: prefix, to: isWholeKey ? `${prefix}\0` : must(endOfPrefix(prefix), 'end of a key prefix') }
  }

  get isIndex(): boolean {
    return this.#index !== null
  }

  /** The primary key of the row that a record in such a range stands for. */
  rowKeyOf({ key, value }: Row): ByteString {
    const suffix = keySuffix(key)
    if (this.#index === null) return suffix
    if (value.length > 0 || this.#index.keys !== undefined) return value.toString('latin1')
    return suffix.slice(decodeIndexColumns(this.#types, suffix, INDEX_SIZE).end)
  }
}

export class KeyLink {
  readonly table: TableDefinition
  /** The key as it is enforced. */
  readonly key: ForeignKeyDefinition
  readonly declaredKey: ForeignKeyDefinition
  readonly parent: TableDefinition
  readonly columns: readonly ColumnDefinition[]
  readonly parentColumns: readonly ColumnDefinition[]
  /** Q18: the key belongs to the table's pending change, which may yet fail. */
  readonly isPending: boolean
  /** Shows a row of `table` as the key reads it. */
  readonly view: (row: Tuple) => Tuple
  /** Finds the referencing rows. Null until their index is ready. */
  readonly children: KeyPath | null
  readonly #parents: KeyPath

  /** F7: `defersKey` says that the table whose writes use this link is under DISABLE TRIGGER ALL. */
  constructor(table: TableDefinition, key: ForeignKeyDefinition, parent: TableDefinition, defersKey = false) {
    this.table = table
    this.key = defersKey ? { ...key, timing: 'deferred', onDelete: 'no action', onUpdate: 'no action' } : key
    this.declaredKey = key
    this.parent = parent
    const pending = foreignKeysOf(table).includes(key) ? undefined : table.pending
    this.isPending = pending !== undefined
    this.view = pending === undefined ? (row) => row : pendingView(pending)
    this.columns = key.columns.map((id) => columnOf(pending ?? table, id))
    this.parentColumns = key.parentColumns.map((id) => columnOf(parent, id))
    const unique = parent.indexes.find(({ id }) => id === key.parentIndex) ?? null
    this.#parents = new KeyPath(parent, unique, key.parentColumns)
    const index = leadsWith(table.primaryKey, key)
      ? null
      : table.indexes.find((each) => each.state === 'ready' && servesKey(each, key))
    this.children = index === undefined ? null : new KeyPath(table, index, key.columns)
  }

  /**
   * The storage key that must exist for a referencing row: that of a row or of a unique index entry. Null if the row
   * references nothing. Throws SqlFailure if no parent could satisfy it.
   */
  parentKeyOf(row: Tuple, owner: string): ByteString | null {
    const values = this.#valuesOf(row)
    if (!values.includes(null)) {
      const key = this.#parents.prefixOf(values, this.columns, owner)
      if (key === null) throw this.orphanFailure(row)
      return key
    }
    if (!this.key.isMatchFull || values.every((value) => value === null)) return null
    throw this.#violation('ORPHAN_ROW', 'MATCH FULL does not allow mixing of null and nonnull key values.')
  }

  /** Like parentKeyOf(), for a row that has not been validated: null also if it can reference nothing. */
  referenceOf(row: Tuple, owner: string): ByteString | null {
    return this.#parents.prefixOf(this.#valuesOf(row), this.columns, owner)
  }

  /** The storage key by which rows reference these values of the parent's columns; null if one is NULL. */
  referencedKey(values: readonly Value[], owner: string): ByteString | null {
    return this.#parents.prefixOf(values, this.parentColumns, owner)
  }

  orphanFailure(row: Tuple): SqlFailure {
    const key = keyText(this.columns, this.#valuesOf(row))
    return this.#violation('ORPHAN_ROW', `${key} is not present in table "${this.parent.name}".`)
  }

  referencedFailure(values: readonly Value[]): SqlFailure {
    const key = keyText(this.parentColumns, values)
    return this.#violation('STILL_REFERENCED', `${key} is still referenced from table "${this.table.name}".`)
  }

  notReadyFailure(): SqlFailure {
    return new SqlFailure('KEY_NOT_READY', [this.table.name, this.key.name, `${this.table.oid}`])
  }

  #valuesOf(row: Tuple): Value[] {
    const viewed = this.view(row)
    return this.key.columns.map((id) => viewed.at(id))
  }

  #violation(code: 'ORPHAN_ROW' | 'STILL_REFERENCED', detail: string): SqlFailure {
    const { namespace, name } = this.table
    return new SqlFailure(code, [schemaOf(namespace), name, this.key.name, detail, this.parent.name])
  }
}

function keyText(columns: readonly ColumnDefinition[], values: readonly Value[]): string {
  const shown = columns.map(({ type }, at) => valueText(values[at] as Value, type, LONGEST_SHORT_TEXT))
  return `Key (${columns.map(({ name }) => name).join(', ')})=(${shown.join(', ')})`
}

/** Both lists are in the order of creation, in which PostgreSQL runs its triggers. */
export interface TableLinks {
  /** The table's own keys. */
  readonly outgoing: readonly KeyLink[]
  /** The keys that reference it. */
  readonly incoming: readonly KeyLink[]
  /** The columns that those reference, by the id of their index. */
  readonly referenced: ReadonlyMap<number, readonly number[]>
}

export function hasLinks(
  definitions: Definitions,
  { oid = 0, foreignKeys, pending }: TableDefinition,
): boolean {
  return (foreignKeys ?? pending?.foreignKeys) !== undefined || definitions.tablesReferencing(oid).length > 0
}

const replicatedCache = new WeakMap<Definitions, Map<TableDefinition, TableLinks>>()
const localCache: typeof replicatedCache = new WeakMap()

/** `isLocal` is for a write of a transaction, which may commit after a pending change has. */
export function linksOf(definitions: Definitions, table: TableDefinition, isLocal = false): TableLinks {
  const cache = isLocal ? localCache : replicatedCache
  const known = cache.get(definitions) ?? new Map<TableDefinition, TableLinks>()
  const cached = known.get(table)
  if (cached !== undefined) return cached
  const links = resolve(definitions, table, isLocal)
  cache.set(definitions, known.set(table, links))
  return links
}

function resolve(definitions: Definitions, table: TableDefinition, isLocal: boolean): TableLinks {
  const parentOf = ({ parent }: ForeignKeyDefinition): TableDefinition =>
    must(definitions.tableByOid(parent), 'referenced table')
  const incoming = definitions.tablesReferencing(table.oid ?? 0).flatMap((child) =>
    enforcedKeys(child, isLocal)
      // A key that is being validated is also in force as NOT VALID.
      .filter(
        (key, at, keys) => key.parent === table.oid && keys.findIndex(({ oid }) => oid === key.oid) === at,
      )
      .map((key) => new KeyLink(child, key, table, table.defersKeys)),
  )
  incoming.sort((a, b) => (a.key.oid ?? 0) - (b.key.oid ?? 0))
  return {
    outgoing: enforcedKeys(table, isLocal).map(
      (key) => new KeyLink(table, key, parentOf(key), table.defersKeys),
    ),
    incoming,
    referenced: new Map(incoming.map(({ key }) => [key.parentIndex, key.parentColumns])),
  }
}

/** Q18: writes also obey the keys that a pending change is validating, and local ones those that it adds NOT VALID. */
function enforcedKeys(table: TableDefinition, isLocal: boolean): readonly ForeignKeyDefinition[] {
  const keys = foreignKeysOf(table)
  const isEnforced = ({ state, oid }: ForeignKeyDefinition): boolean =>
    state === 'checking' || (isLocal && keys.every((old) => old.oid !== oid))
  return [...keys, ...(table.pending?.foreignKeys ?? []).filter(isEnforced)]
}
