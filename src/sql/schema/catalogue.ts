/** Schema catalogue: an immutable snapshot of all definitions, and how a schema change produces the next one. */

import { SharedMap } from '../../lib/shared-map.ts'
import { limits } from '../../protocol/limits.ts'
import { isSameType } from '../expression/coerce.ts'
import {
  type Catalogue,
  type IndexDefinition,
  liveColumns,
  type NamedIndex,
  type NamespaceDefinition,
  type TableDefinition,
  withoutPending,
} from './definition.ts'
import { encodeTable } from './definition-codec.ts'
import {
  SCHEMA_LIMITS,
  type SchemaChange,
  type SchemaLimit,
  type SchemaRefusal,
  type TableReplacement,
} from './schema-change.ts'
import { systemNamespaces } from './system-tables.ts'

/** What a schema change needs from the state that it is applied to. */
export interface SchemaApplyContext {
  readonly nowMs: number
  readonly lastSeq: number
  /** The `_seq` for a change of a table's name or columns; null before cluster version 10. */
  readonly alterSeq: number | null
  readonly rowsOf: (id: number) => number
  readonly expiredSeqOf: (table: TableDefinition) => number
  readonly takeId: () => number
}

export interface ChangedSchema {
  readonly schema: Schema
  /** The ids that no table has any more. Their rows must be removed. */
  readonly left: readonly number[]
  /** The newly assigned table ids. */
  readonly made: readonly number[]
}

interface NamespaceEntry {
  readonly definition: NamespaceDefinition
  /** Keyed by lower-case name. */
  readonly tables: Tables
}

type Tables = SharedMap<string, TableDefinition>
type Versions = readonly TableDefinition[]

/** The versions kept per table for DESCRIBE … HISTORY, as long as all definitions stay below HISTORY_BYTES. */
const VERSIONS_MAX = 100
const HISTORY_BYTES = limits.sqlSchemaBytes / 2

/** Immutable: a change produces a new Schema. */
export class Schema implements Catalogue {
  readonly epoch: number
  /** Keyed by lower-case name. */
  readonly #namespaces: ReadonlyMap<string, NamespaceEntry>
  /** Keyed by table id. */
  readonly #versions: SharedMap<number, Versions>
  readonly bytes: number
  /** Computed on first use. */
  #tables: readonly TableDefinition[] | null = null

  private constructor(
    epoch: number,
    spaces: ReadonlyMap<string, NamespaceEntry>,
    versions: SharedMap<number, Versions>,
    bytes: number,
  ) {
    this.epoch = epoch
    this.#namespaces = spaces
    this.#versions = versions
    this.bytes = bytes
  }

  /** Restores a saved schema from the versions of each table, with the current one last. */
  static of(epoch: number, namespaces: readonly NamespaceDefinition[], tables: readonly Versions[]): Schema {
    const spaces = new Map<string, NamespaceEntry>()
    for (const definition of namespaces) {
      spaces.set(keyOf(definition.name), { definition, tables: new SharedMap() })
    }
    const byId = new SharedMap<number, Versions>()
    let bytes = 0
    for (const versions of tables) {
      const table = versions.at(-1) as TableDefinition
      spaces.get(keyOf(table.namespace))?.tables.set(keyOf(table.name), table)
      byId.set(table.id, versions)
      bytes += bytesOf(versions)
    }
    return new Schema(epoch, spaces, byId, bytes)
  }

  get namespaces(): readonly NamespaceDefinition[] {
    return inOrder([...this.#namespaces.values()].map(({ definition }) => definition))
  }

  get tables(): readonly TableDefinition[] {
    this.#tables ??= this.namespaces.flatMap(({ name }) => this.tablesOf(name))
    return this.#tables
  }

  get tableCount(): number {
    return this.#versions.size
  }

  namespace(name: string): NamespaceDefinition | null {
    return this.#find(name)?.definition ?? null
  }

  tablesOf(namespace: string): readonly TableDefinition[] {
    return inOrder([...(this.#find(namespace)?.tables.values() ?? [])])
  }

  indexNamed(namespace: string, name: string): NamedIndex | null {
    const key = keyOf(name)
    const matches = (index: IndexDefinition): boolean => keyOf(index.name) === key
    for (const table of this.#find(namespace)?.tables.values() ?? []) {
      const index = table.indexes.find(matches) ?? table.pending?.indexes.find(matches)
      if (index !== undefined) return { table, index }
    }
    return null
  }

  table(namespace: string, name: string): TableDefinition | null {
    return this.#find(namespace)?.tables.get(keyOf(name)) ?? null
  }

  tableById(id: number): TableDefinition | null {
    return this.#versions.get(id)?.at(-1) ?? null
  }

  versionsOf(id: number): Versions {
    return this.#versions.get(id) ?? []
  }

  #find(namespace: string): NamespaceEntry | undefined {
    return this.#namespaces.get(keyOf(namespace)) ?? systemNamespaces.get(keyOf(namespace))
  }

  /** Returns the schema after `change`, or the reason why the change is refused (Q5). */
  changed(change: SchemaChange, context: SchemaApplyContext): ChangedSchema | SchemaRefusal {
    const spaces = new Map(this.#namespaces)
    const versions = new SharedMap(this.#versions)
    const left: number[] = []
    const made: number[] = []
    let { bytes } = this
    for (const { name, before, after } of change.namespaces) {
      const space = spaces.get(keyOf(name))
      if ((space?.definition.revision ?? 0) !== before) return 'again'
      if (after === null) continue
      const createdMs = space?.definition.createdMs ?? context.nowMs
      spaces.set(keyOf(name), {
        definition: { ...after, createdMs },
        tables: space?.tables ?? new SharedMap(),
      })
    }
    const tablesOf = copyOnWrite(spaces)
    for (const { id, before, isEmpty } of change.tables) {
      if (id === 0) continue
      const table = this.tableById(id)
      if (table === null || table.version !== before) return 'again'
      if (isEmpty && context.rowsOf(id) > 0) return 'again'
      tablesOf(table.namespace)?.delete(keyOf(table.name))
    }
    for (const replacement of change.tables) {
      const old = this.versionsOf(replacement.id)
      const table = finalDefinition(replacement, old.at(-1) ?? null, context)
      versions.delete(replacement.id)
      bytes -= bytesOf(old)
      if (replacement.id !== 0 && table?.id !== replacement.id) left.push(replacement.id)
      if (table === null) continue
      if (table.id !== replacement.id) made.push(table.id)
      const tables = tablesOf(table.namespace)
      if (tables === null || tables.get(keyOf(table.name)) !== undefined) return 'again'
      tables.set(keyOf(table.name), table)
      const history = bytes < HISTORY_BYTES ? old.filter(({ version }) => version < table.version) : []
      const all = [...history.map(withoutPending), table].slice(-VERSIONS_MAX)
      versions.set(table.id, all)
      bytes += bytesOf(all)
    }
    for (const { name, after } of change.namespaces) {
      if (after !== null) continue
      if ((spaces.get(keyOf(name))?.tables.size ?? 0) > 0) return 'again'
      spaces.delete(keyOf(name))
    }
    const schema = new Schema(this.epoch + 1, spaces, versions, bytes)
    // A pending change must always be able to end. Both of its definitions were counted when it began.
    const endsPending = change.tables.some(({ id }) => this.tableById(id)?.pending !== undefined)
    return (endsPending ? null : schema.#excess(this)) ?? { schema, left, made }
  }

  /** The first limit that this schema exceeds while also having grown since `before`. */
  #excess(before: Schema): SchemaRefusal | null {
    const sizes = (schema: Schema): Readonly<Record<SchemaLimit, number>> => ({
      sqlNamespaces: schema.#namespaces.size,
      sqlTables: schema.tableCount,
      sqlSchemaBytes: schema.bytes,
    })
    const [now, then] = [sizes(this), sizes(before)]
    return SCHEMA_LIMITS.find((name) => now[name] > limits[name] && now[name] > then[name]) ?? null
  }
}

/** Returns an accessor for the mutable tables of a namespace, which are copied on first access. */
function copyOnWrite(spaces: Map<string, NamespaceEntry>): (namespace: string) => Tables | null {
  const copies = new Map<string, Tables>()
  return (namespace) => {
    const key = keyOf(namespace)
    const space = spaces.get(key)
    if (space === undefined) return null
    let tables = copies.get(key)
    if (tables === undefined) {
      tables = new SharedMap(space.tables)
      copies.set(key, tables)
      spaces.set(key, { definition: space.definition, tables })
    }
    return tables
  }
}

/** The new definition with its id, seqs and times filled in; null if the table is dropped. */
function finalDefinition(
  { id, after, isEmptied }: TableReplacement,
  old: TableDefinition | null,
  { nowMs, lastSeq, alterSeq, expiredSeqOf, takeId }: SchemaApplyContext,
): TableDefinition | null {
  if (after === null) return null
  const isNew = old === null || isEmptied
  return {
    ...after,
    id: isNew ? takeId() : id,
    floorSeq: isNew ? lastSeq : alterSeq !== null && !looksSame(old, after) ? alterSeq : old.floorSeq,
    expiredSeq: isNew ? 0 : expiredSeqOf(old),
    createdMs: old?.createdMs ?? nowMs,
    updatedMs: nowMs,
  }
}

/** Whether both have the same name, and the same columns with the same names and types. */
function looksSame(a: TableDefinition, b: TableDefinition): boolean {
  const [ours, theirs] = [liveColumns(a), liveColumns(b)]
  if (a.namespace !== b.namespace || a.name !== b.name || ours.length !== theirs.length) return false
  return ours.every(({ id, name, type }, at) => {
    const other = theirs[at]
    return other?.id === id && other.name === name && isSameType(other.type, type)
  })
}

/** Names are case-insensitive and ASCII (names.ts). */
function keyOf(name: string): string {
  return name.toLowerCase()
}

function inOrder<T extends { readonly name: string }>(items: T[]): readonly T[] {
  return items.sort((a, b) => (keyOf(a.name) < keyOf(b.name) ? -1 : 1))
}

function bytesOf(versions: Versions): number {
  return versions.reduce((sum, table) => sum + encodeTable(table).length, 0)
}
