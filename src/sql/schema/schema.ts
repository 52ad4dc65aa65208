/** Schema: an immutable snapshot of all definitions, and how a schema change produces the next one. */

import { SharedMap } from '../../lib/shared-map.ts'
import { limits } from '../../protocol/limits.ts'
import { type GroupIdentity, UNSHARDED } from '../../protocol/shards.ts'
import type { Dialect } from '../environment.ts'
import type { Named } from '../names/name-match.ts'
import { hasAccess } from './access-changes.ts'
import {
  type Definitions,
  isTable,
  type NamedIndex,
  type NamespaceDefinition,
  type NamespaceMember,
  type TableDefinition,
  withoutPending,
} from './definition.ts'
import {
  type DefinitionCompletion,
  finalDefinition,
  type SchemaApplyContext,
  seqsOf,
} from './final-definition.ts'
import { NameMap } from './name-map.ts'
import { entryOf, type NamespaceEntry, systemEntries } from './namespace-entry.ts'
import { encodeObject } from './object-codec.ts'
import { isIndependent, oidsOfObject } from './object-kinds.ts'
import type {
  DatabaseDefinition,
  RoleDefinition,
  RoutineDefinition,
  SchemaObject,
  TopicDefinition,
} from './objects.ts'
import { DEFAULT_NAMESPACE_OID, FIRST_OID, LAST_OID, oidsFrom, oidsOfTable, withOids } from './oids.ts'
import { inputKey } from './routines.ts'
import { changesPolicies, changesPrivileges, changesRules } from './rules-epoch.ts'
import { isNewWithQueries, type SchemaChange, type SchemaRefusal } from './schema-change.ts'
import {
  bytesOf,
  firstFreeOid,
  indexAmong,
  indexKey,
  indexKeys,
  namespaceBytes,
  parentsOf,
  routineKey,
} from './schema-keys.ts'
import { exceededLimit, NO_USAGE, type SchemaLimit } from './schema-usage.ts'
import { isTemporaryNamespace } from './temporary.ts'
import {
  changesPermanent,
  isSelfContained,
  isTemporaryChange,
  orphansTemporary,
  permanentPart,
} from './temporary-changes.ts'

export interface ChangedSchema {
  readonly schema: Schema
  /** The ids that no table has any more. Their rows must be removed. */
  readonly left: readonly number[]
  /** The newly assigned table ids. */
  readonly made: readonly number[]
}

/** What the saved state holds besides namespaces and tables, from cluster version 12 on. */
export interface SavedObjects {
  readonly nextOid: number
  /** The epoch of the last change of an object that other changes may depend on. */
  readonly objectEpoch: number
  readonly rulesEpoch: number
  readonly objects: readonly SchemaObject[]
}

const NO_TABLES: readonly TableDefinition[] = []
const NO_OBJECTS: SavedObjects = { nextOid: 0, objectEpoch: 0, rulesEpoch: 0, objects: [] }

type Versions = readonly TableDefinition[]

/** The versions kept per table for DESCRIBE … HISTORY, as long as all definitions stay below HISTORY_BYTES. */
const VERSIONS_MAX = 100
const HISTORY_BYTES = limits.sqlSchemaBytes / 2

/** Immutable once it is returned: a change modifies a copy, which shares all that stays the same. */
export class Schema implements Definitions, SavedObjects {
  epoch: number
  permanentVersion: object = {}
  #objectEpoch: number
  #rulesEpoch: number
  #nextOid: number
  readonly usage: Record<SchemaLimit, number>
  #group: GroupIdentity
  /** The number of permanent definitions that have an owner or grants. */
  #accessCount: number
  readonly #namespaces: NameMap<NamespaceEntry>
  readonly #databases: SharedMap<string, DatabaseDefinition>
  readonly #roles: SharedMap<string, RoleDefinition>
  /** Keyed by indexKey(). */
  readonly #topics: SharedMap<string, TopicDefinition>
  /** Keyed by routineKey(). */
  readonly #routines: SharedMap<string, readonly RoutineDefinition[]>
  /** Keyed by table id. */
  readonly #versions: SharedMap<number, Versions>
  readonly #objectsByOid: SharedMap<number, SchemaObject>
  /** Has an entry for every OID that a table or object occupies. */
  readonly #byOid: SharedMap<number, TableDefinition | SchemaObject>
  /** Keyed by indexKey(). */
  readonly #byIndexName: SharedMap<string, readonly TableDefinition[]>
  /** Keyed by the OID of the referenced table. */
  readonly #byParent: SharedMap<number, readonly TableDefinition[]>
  /** The members of namespaces that this schema shares with no earlier one. */
  readonly #ownMembers = new WeakSet<NameMap<NamespaceMember>>()
  /** Computed on first use. */
  #sortedNamespaces: readonly NamespaceDefinition[] | null = null
  #tables: readonly TableDefinition[] | null = null
  #objects: readonly SchemaObject[] | null = null

  private constructor(epoch: number, from: Schema | null) {
    this.epoch = epoch
    this.#objectEpoch = from?.objectEpoch ?? 0
    this.#rulesEpoch = from?.rulesEpoch ?? 0
    this.#nextOid = from?.nextOid ?? 0
    this.usage = { ...(from?.usage ?? NO_USAGE) }
    this.#group = from === null ? UNSHARDED : from.#group
    this.#accessCount = from === null ? 0 : from.#accessCount
    this.#roles = new SharedMap(from === null ? null : from.#roles)
    this.#namespaces = new NameMap(from === null ? null : from.#namespaces)
    this.#databases = new SharedMap(from === null ? null : from.#databases)
    this.#topics = new SharedMap(from === null ? null : from.#topics)
    this.#routines = new SharedMap(from === null ? null : from.#routines)
    this.#versions = new SharedMap(from === null ? null : from.#versions)
    this.#objectsByOid = new SharedMap(from === null ? null : from.#objectsByOid)
    this.#byOid = new SharedMap(from === null ? null : from.#byOid)
    this.#byIndexName = new SharedMap(from === null ? null : from.#byIndexName)
    this.#byParent = new SharedMap(from === null ? null : from.#byParent)
  }

  /** Restores a saved schema from the versions of each table, with the current one last. */
  static of(
    epoch: number,
    namespaces: readonly NamespaceDefinition[],
    tables: readonly Versions[],
    { nextOid, objectEpoch, rulesEpoch, objects }: SavedObjects = NO_OBJECTS,
    group = UNSHARDED,
  ): Schema {
    const schema = new Schema(epoch, null)
    schema.#group = group
    schema.#nextOid = nextOid
    schema.#objectEpoch = objectEpoch
    schema.#rulesEpoch = rulesEpoch
    for (const definition of namespaces) schema.#putNamespace(definition, null)
    for (const versions of tables) schema.#addTable(versions)
    for (const object of objects) schema.#addObject(object)
    return schema
  }

  /** P3: gives everything an OID, in the order of names, when cluster version 12 is activated. */
  numbered(): Schema {
    const take = oidsFrom(FIRST_OID)
    const namespaces = this.namespaces.map((namespace) => ({
      ...namespace,
      oid: namespace.name === 'default' ? DEFAULT_NAMESPACE_OID : take(1),
    }))
    const tables = this.tables.map((table) => [
      ...this.versionsOf(table.id).slice(0, -1),
      withOids(table, null, take),
    ])
    return Schema.of(this.epoch + 1, namespaces, tables, { ...NO_OBJECTS, nextOid: take(0) }, this.#group)
  }

  get bytes(): number {
    return this.usage.sqlSchemaBytes
  }

  get copies(): number {
    return this.#group.count + 1
  }

  get nextOid(): number {
    return this.#nextOid
  }

  get objectEpoch(): number {
    return this.#objectEpoch
  }

  get rulesEpoch(): number {
    return this.#rulesEpoch
  }

  get namespaces(): readonly NamespaceDefinition[] {
    this.#sortedNamespaces ??= this.#namespaces.sorted().map(({ definition }) => definition)
    return this.#sortedNamespaces
  }

  get tables(): readonly TableDefinition[] {
    this.#tables ??= this.namespaces.flatMap(({ name }) => this.tablesOf(name))
    return this.#tables
  }

  get unsortedTables(): readonly TableDefinition[] {
    return Array.from(this.#versions.values(), (versions) => versions.at(-1) as TableDefinition)
  }

  get objects(): readonly SchemaObject[] {
    this.#objects ??= [...this.#objectsByOid.values()].sort((a, b) => a.oid - b.oid)
    return this.#objects
  }

  get tableCount(): number {
    return this.#versions.size
  }

  namespace(name: string, dialect: Dialect = 'classic'): NamespaceDefinition | null {
    return this.#find(name, dialect)?.definition ?? null
  }

  versionOf(namespace: string): object | null {
    return this.#namespaces.get(namespace, 'postgres')
  }

  database(name: string): DatabaseDefinition | null {
    return this.#databases.get(name) ?? null
  }

  topic(namespace: string, name: string): TopicDefinition | null {
    return this.#topics.get(indexKey(namespace, name)) ?? null
  }

  get hasTopics(): boolean {
    return this.#topics.size > 0
  }

  routines(namespace: string, name: string): readonly RoutineDefinition[] {
    return this.#routines.get(routineKey({ namespace, name })) ?? []
  }

  get hasRoutines(): boolean {
    return this.#routines.size > 0
  }

  role(name: string): RoleDefinition | null {
    return this.#roles.get(name) ?? null
  }

  get hasPrivileges(): boolean {
    return this.#roles.size > 0 || this.#accessCount > 0
  }

  membersOf(namespace: string): readonly NamespaceMember[] {
    return this.#find(namespace, 'classic')?.members.sorted() ?? []
  }

  member(namespace: string, name: string, dialect: Dialect = 'classic'): NamespaceMember | null {
    return this.#find(namespace, dialect)?.members.get(name, dialect) ?? null
  }

  isTaken(namespace: string, named: Named): boolean {
    return (this.#find(namespace, 'classic')?.members.clashWith(named) ?? null) !== null
  }

  tablesOf(namespace: string): readonly TableDefinition[] {
    return this.membersOf(namespace).filter(isTable)
  }

  tablesWithIndex(namespace: string, name: string): readonly TableDefinition[] {
    return this.#byIndexName.get(indexKey(namespace, name)) ?? []
  }

  tablesReferencing(oid: number): readonly TableDefinition[] {
    return this.#byParent.get(oid) ?? NO_TABLES
  }

  indexNamed(namespace: string, name: string, dialect: Dialect = 'classic'): NamedIndex | null {
    return indexAmong(this.tablesWithIndex(this.#find(namespace, dialect)?.name ?? '', name), name, dialect)
  }

  table(namespace: string, name: string, dialect: Dialect = 'classic'): TableDefinition | null {
    const member = this.member(namespace, name, dialect)
    return member !== null && isTable(member) ? member : null
  }

  tableById(id: number): TableDefinition | null {
    return this.#versions.get(id)?.at(-1) ?? null
  }

  tableByOid(oid: number): TableDefinition | null {
    const found = this.#byOid.get(oid)
    return found !== undefined && isTable(found) ? found : null
  }

  objectByOid(oid: number): SchemaObject | null {
    const found = this.#byOid.get(oid)
    return found === undefined || isTable(found) ? null : found
  }

  versionsOf(id: number): Versions {
    return this.#versions.get(id) ?? []
  }

  #find(namespace: string, dialect: Dialect): NamespaceEntry | null {
    return this.#namespaces.get(namespace, dialect) ?? systemEntries.get(namespace, dialect)
  }

  /** Returns the schema after `change`, or the reason why the change is refused (Q5). */
  changed(change: SchemaChange, context: SchemaApplyContext): ChangedSchema | SchemaRefusal {
    if (change.recorded !== undefined) return this.#followed(change, change.recorded, context)
    if (!this.#isAsPlanned(change, context)) return 'again'
    const take = this.#nextOid === 0 ? null : oidsFrom(firstFreeOid(change, this.#nextOid))
    const changed = this.#replaced(change, {
      namespace: (after, old) => ({
        ...after,
        createdMs: old?.createdMs ?? context.nowMs,
        ...(take && { oid: after.oid ?? old?.oid ?? take(1) }),
      }),
      table: (replacement, old) => {
        const final = finalDefinition(replacement, old, context)
        return final && take ? withOids(final, old, take) : final
      },
      nextOid: () => take?.(0) ?? 0,
    })
    if (typeof changed === 'string') return changed
    const next = changed.schema
    if (orphansTemporary(change, this, next)) return 'again'
    const isTemporary = isTemporaryChange(change, this)
    if (isTemporary && next.#nextOid === this.#nextOid && isSelfContained(change, this))
      [next.epoch, next.#objectEpoch] = [this.epoch, this.#objectEpoch]
    const isOfPrivileges = !isTemporary && changesPrivileges(change, this)
    // F24: a schema change that was authorized before must be planned again.
    if (isOfPrivileges) next.#objectEpoch = next.epoch
    if (isOfPrivileges || (!isTemporary && changesRules(change, this, next))) next.#rulesEpoch = next.epoch
    // A pending change must always be able to end. Both of its definitions were counted when it began.
    const endsPending = change.tables.some(({ id }) => this.tableById(id)?.pending !== undefined)
    return endsPending ? changed : (exceededLimit(next.usage, this.usage) ?? changed)
  }

  /**
   * P21: the schema with the uncommitted definitions of a transaction, which are complete and are stored as they are.
   * Null if they do not fit this schema.
   */
  overlaid(change: SchemaChange, nextOid: number): Schema | null {
    if (!this.#isAsPlanned(change, { rowsOf: () => 0 })) return null
    const changed = this.#replaced(change, {
      namespace: (after) => after,
      table: ({ after }) => after,
      nextOid: () => nextOid,
    })
    return typeof changed === 'string' ? null : changed.schema
  }

  /** Sets `count` OIDs aside. A change that was planned before may have counted on them, and is planned again. */
  withReservedOids(count: number): Schema {
    const next = new Schema(this.epoch + 1, this)
    next.#objectEpoch = next.epoch
    next.#nextOid += count
    next.permanentVersion = this.permanentVersion
    return next
  }

  /** P21: the same overlay, for a newer `base` that differs only in what the overlay hides. */
  withEpochsOf(base: Definitions): Schema {
    const next = new Schema(Math.max(this.epoch, base.epoch) + 1, this)
    next.#rulesEpoch = base.rulesEpoch
    if (next.#rulesEpoch === this.#rulesEpoch) next.permanentVersion = this.permanentVersion
    return next
  }

  /** The definitions that differ from those of `earlier`, as replacements without preconditions. */
  differenceFrom(earlier: Schema): Required<Omit<SchemaChange, 'epoch' | 'recorded'>> {
    const namespaces = this.#namespaces
      .changesSince(earlier.#namespaces)
      .filter(({ before, after }) => before?.definition !== after?.definition)
      .map(({ name, after }) => ({ name, before: 0, after: after?.definition ?? null }))
    const unchecked = { before: 0, isEmptied: false, isEmpty: false }
    const tables = this.#versions
      .keysChangedSince(earlier.#versions)
      .map((id) => ({ id: earlier.tableById(id)?.id ?? 0, after: this.tableById(id), ...unchecked }))
    const objects = this.#objectsByOid
      .keysChangedSince(earlier.#objectsByOid)
      .map((oid) => ({ oid, after: this.objectByOid(oid) }))
    return { namespaces, tables, objects }
  }

  /** M7: the change that takes a shard from `earlier` to this schema; null if no permanent definition differs. */
  changesSince(earlier: Schema): Required<SchemaChange> | null {
    const change = permanentPart(this.differenceFrom(earlier), earlier)
    const { epoch, objectEpoch, rulesEpoch, nextOid } = this
    return change && { ...change, epoch, recorded: { epoch, objectEpoch, rulesEpoch, nextOid } }
  }

  /** M8: only the values that depend on `_seq` are the shard's own. */
  #followed(
    { namespaces, tables, objects = [] }: SchemaChange,
    recorded: Required<SchemaChange>['recorded'],
    context: SchemaApplyContext,
  ): ChangedSchema {
    const next = new Schema(recorded.epoch, this)
    next.#objectEpoch = recorded.objectEpoch
    next.#rulesEpoch = recorded.rulesEpoch
    next.#nextOid = recorded.nextOid
    for (const old of tables.flatMap(({ id }) => this.tableById(id) ?? [])) {
      next.#forgetTable(old)
      next.#removeVersions(old.id)
    }
    for (const old of objects.flatMap(({ oid }) => this.objectByOid(oid) ?? [])) next.#removeObject(old)
    for (const { name, after } of namespaces) if (after === null) next.#removeNamespace(name)
    for (const { after } of namespaces)
      if (after !== null) next.#putNamespace(after, next.#namespaces.clashWith(after))
    for (const { id, after } of tables)
      if (after !== null)
        next.#addVersion(this.versionsOf(id), { ...after, ...seqsOf(after, this.tableById(id), context) })
    for (const { after } of objects) if (after !== null) next.#addObject(after)
    const left = tables.filter(({ after }) => after === null).map(({ id }) => id)
    const made = tables.flatMap(({ id, after }) => (id === 0 && after !== null ? [after.id] : []))
    return { schema: next, left, made }
  }

  #replaced(change: SchemaChange, complete: DefinitionCompletion): ChangedSchema | SchemaRefusal {
    const { namespaces, tables, objects = [] } = change
    const next = new Schema(this.epoch + 1, this)
    if (!changesPermanent(change, this)) next.permanentVersion = this.permanentVersion
    if (!objects.every(({ after }) => isIndependent(after, this)) || tables.some(isNewWithQueries))
      next.#objectEpoch = next.epoch
    for (const { name, before, after } of namespaces) {
      const old = next.#namespaces.clashWith(after ?? { name, dialect: 'postgres' })
      if ((old?.definition.revision ?? 0) !== before) return 'again'
      if (after !== null) next.#putNamespace(complete.namespace(after, old?.definition ?? null), old)
    }
    // All old names are given up first, so that one change can pass a name on.
    for (const old of tables.flatMap(({ id }) => this.tableById(id) ?? [])) next.#forgetTable(old)
    for (const old of objects.flatMap(({ oid }) => this.objectByOid(oid) ?? [])) next.#removeObject(old)
    const left: number[] = []
    const made: number[] = []
    for (const replacement of tables) {
      const old = this.versionsOf(replacement.id)
      const table = complete.table(replacement, old.at(-1) ?? null)
      if (complete.nextOid() > LAST_OID) return 'sqlObjects'
      next.#removeVersions(replacement.id)
      if (replacement.id !== 0 && table?.id !== replacement.id) left.push(replacement.id)
      if (table === null) continue
      if (table.id !== replacement.id) made.push(table.id)
      if (!next.#addVersion(old, table)) return 'again'
    }
    for (const { after } of objects) if (after !== null && !next.#addObject(after)) return 'again'
    for (const { name, after } of namespaces)
      if (after === null && !next.#removeNamespace(name)) return 'again'
    next.#nextOid = complete.nextOid()
    return next.#nextOid > LAST_OID ? 'sqlObjects' : { schema: next, left, made }
  }

  #isAsPlanned(change: SchemaChange, { rowsOf }: Pick<SchemaApplyContext, 'rowsOf'>): boolean {
    const { tables, objects = [], epoch } = change
    const usesOthers = objects.length > 0 || changesPolicies(tables, this)
    if (epoch !== undefined && epoch < (usesOthers ? this.epoch : this.#objectEpoch)) return false
    return tables.every(
      ({ id, before, isEmpty }) =>
        id === 0 || (this.tableById(id)?.version === before && !(isEmpty && rowsOf(id) > 0)),
    )
  }

  #putNamespace(definition: NamespaceDefinition, old: NamespaceEntry | null): void {
    if (old !== null) this.#namespaces.delete(old.name)
    const growth = namespaceBytes(definition) - namespaceBytes(old?.definition)
    this.#count('sqlNamespaces', definition.name, Number(old === null), growth)
    this.#accessCount += Number(hasAccess(definition)) - Number(hasAccess(old?.definition))
    this.#namespaces.set(entryOf(definition, old?.members ?? new NameMap()))
  }

  /** Returns false if it is not empty. */
  #removeNamespace(name: string): boolean {
    const old = this.#namespaces.get(name, 'postgres')
    if (old === null) return true
    this.#namespaces.delete(old.name)
    this.#count('sqlNamespaces', old.name, -1, -namespaceBytes(old.definition))
    this.#accessCount -= Number(hasAccess(old.definition))
    return old.members.isEmpty
  }

  #addVersion(old: Versions, table: TableDefinition): boolean {
    const hasHistory = this.bytes < HISTORY_BYTES && !isTemporaryNamespace(table.namespace)
    const history = hasHistory ? old.filter(({ version }) => version < table.version) : []
    return this.#addTable([...history.map(withoutPending), table].slice(-VERSIONS_MAX))
  }

  /** Returns false if its namespace is missing or its name is taken. */
  #addTable(versions: Versions): boolean {
    const table = versions.at(-1) as TableDefinition
    this.#versions.set(table.id, versions)
    this.#count('sqlTables', table.namespace, 1, bytesOf(versions))
    for (const key of indexKeys(table))
      this.#byIndexName.set(key, [...(this.#byIndexName.get(key) ?? []), table])
    for (const parent of parentsOf(table)) {
      const children = this.tablesReferencing(parent)
      const at = children.findLastIndex(({ oid = 0 }) => oid < (table.oid ?? 0)) + 1
      this.#byParent.set(parent, children.toSpliced(at, 0, table))
    }
    return this.#register(table, oidsOfTable(table))
  }

  #removeVersions(id: number): void {
    const table = this.tableById(id)
    if (table !== null) this.#count('sqlTables', table.namespace, -1, -bytesOf(this.versionsOf(id)))
    this.#versions.delete(id)
  }

  #forgetTable(table: TableDefinition): void {
    for (const key of indexKeys(table)) {
      const others = this.#byIndexName.get(key)?.filter((other) => other !== table) ?? []
      if (others.length > 0) this.#byIndexName.set(key, others)
      else this.#byIndexName.delete(key)
    }
    for (const parent of parentsOf(table)) {
      const others = this.tablesReferencing(parent).filter((other) => other !== table)
      if (others.length > 0) this.#byParent.set(parent, others)
      else this.#byParent.delete(parent)
    }
    this.#forget(table, oidsOfTable(table))
  }

  #addObject(object: SchemaObject): boolean {
    this.#objectsByOid.set(object.oid, object)
    this.#count('sqlObjects', object.namespace, 1, encodeObject(object).length)
    return this.#register(object, oidsOfObject(object))
  }

  #removeObject(object: SchemaObject): void {
    this.#objectsByOid.delete(object.oid)
    this.#count('sqlObjects', object.namespace, -1, -encodeObject(object).length)
    this.#forget(object, oidsOfObject(object))
  }

  #register(definition: TableDefinition | SchemaObject, oids: readonly number[]): boolean {
    for (const oid of oids) this.#byOid.set(oid, definition)
    this.#accessCount += Number(hasAccess(definition) && !isTemporaryNamespace(definition.namespace))
    if (definition.kind === 'role') {
      const isFree = this.role(definition.name) === null
      this.#roles.set(definition.name, definition)
      return isFree
    }
    if (definition.kind === 'database') {
      const isFree = this.database(definition.name) === null
      this.#databases.set(definition.name, definition)
      return isFree
    }
    if (definition.kind === 'topic') {
      const { namespace, name } = definition
      const isFree = this.topic(namespace, name) === null
      this.#topics.set(indexKey(namespace, name), definition)
      return isFree && this.#namespaces.get(namespace, 'postgres') !== null
    }
    if (definition.kind === 'routine') {
      const others = this.routines(definition.namespace, definition.name)
      const at = others.findLastIndex(({ oid }) => oid < definition.oid) + 1
      this.#routines.set(routineKey(definition), others.toSpliced(at, 0, definition))
      const isFree = others.every((other) => inputKey(other) !== inputKey(definition))
      return isFree && this.#namespaces.get(definition.namespace, 'postgres') !== null
    }
    const members = this.#mutableMembers(definition.namespace)
    if (members === null || members.clashWith(definition) !== null) return false
    members.set(definition)
    return true
  }

  #forget(definition: TableDefinition | SchemaObject, oids: readonly number[]): void {
    for (const oid of oids) this.#byOid.delete(oid)
    this.#accessCount -= Number(hasAccess(definition) && !isTemporaryNamespace(definition.namespace))
    if (definition.kind === 'role') this.#roles.delete(definition.name)
    else if (definition.kind === 'database') this.#databases.delete(definition.name)
    else if (definition.kind === 'topic') this.#topics.delete(indexKey(definition.namespace, definition.name))
    else if (definition.kind === 'routine') {
      const others = this.routines(definition.namespace, definition.name).filter(
        (each) => each !== definition,
      )
      if (others.length > 0) this.#routines.set(routineKey(definition), others)
      else this.#routines.delete(routineKey(definition))
    } else this.#mutableMembers(definition.namespace)?.delete(definition.name)
  }

  /** The members of a namespace are copied when they are first modified. */
  #mutableMembers(namespace: string): NameMap<NamespaceMember> | null {
    const entry = this.#namespaces.get(namespace, 'postgres')
    if (entry === null || this.#ownMembers.has(entry.members)) return entry?.members ?? null
    const members = new NameMap(entry.members)
    this.#ownMembers.add(members)
    this.#namespaces.set({ ...entry, members })
    return members
  }

  #count(limit: SchemaLimit, namespace: string, count: number, bytes: number): void {
    if (isTemporaryNamespace(namespace)) {
      if (limit !== 'sqlNamespaces') this.usage.sqlTemporaryObjects += count
      this.usage.sqlTemporarySchemaBytes += bytes
    } else {
      this.usage[limit] += count
      this.usage.sqlSchemaBytes += bytes * this.copies
    }
  }
}
