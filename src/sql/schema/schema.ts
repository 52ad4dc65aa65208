/** Schema: an immutable snapshot of all definitions, and how a schema change produces the next one. */

import { type GroupIdentity, UNSHARDED } from '../../protocol/shards.ts'
import type { Dialect } from '../environment.ts'
import type { Named } from '../names/name-match.ts'
import {
  type Definitions,
  isTable,
  type NamedIndex,
  type NamespaceDefinition,
  type NamespaceMember,
  type TableDefinition,
} from './definition.ts'
import { DefinitionIndex, type TableVersions } from './definition-index.ts'
import {
  type DefinitionCompletion,
  finalDefinition,
  type SchemaApplyContext,
  seqsOf,
} from './final-definition.ts'
import { type NamespaceEntry, systemEntries } from './namespace-entry.ts'
import { isIndependent } from './object-kinds.ts'
import type {
  DatabaseDefinition,
  RoleDefinition,
  RoutineDefinition,
  SchemaObject,
  TopicDefinition,
} from './objects.ts'
import { DEFAULT_NAMESPACE_OID, FIRST_OID, LAST_OID, oidsFrom, withOids } from './oids.ts'
import { changesPolicies, changesPrivileges, changesRules } from './rules-epoch.ts'
import { isNewWithQueries, type SchemaChange, type SchemaRefusal } from './schema-change.ts'
import { firstFreeOid, indexAmong, indexKey, routineKey } from './schema-keys.ts'
import { exceededLimit, type SchemaUsage } from './schema-usage.ts'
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

/** Immutable once it is returned: a change modifies a copy, which shares all that stays the same. */
export class Schema implements Definitions, SavedObjects {
  epoch: number
  permanentVersion: object = {}
  #objectEpoch: number
  #rulesEpoch: number
  #nextOid: number
  readonly #index: DefinitionIndex
  /** Computed on first use. */
  #sortedNamespaces: readonly NamespaceDefinition[] | null = null
  #tables: readonly TableDefinition[] | null = null
  #objects: readonly SchemaObject[] | null = null

  private constructor(
    epoch: number,
    from: Schema | null,
    group: GroupIdentity = from === null ? UNSHARDED : from.#index.group,
  ) {
    this.#index = new DefinitionIndex(from === null ? null : from.#index, group)
    this.epoch = epoch
    this.#objectEpoch = from?.objectEpoch ?? 0
    this.#rulesEpoch = from?.rulesEpoch ?? 0
    this.#nextOid = from?.nextOid ?? 0
  }

  /** Restores a saved schema from the versions of each table, with the current one last. */
  static of(
    epoch: number,
    namespaces: readonly NamespaceDefinition[],
    tables: readonly TableVersions[],
    { nextOid, objectEpoch, rulesEpoch, objects }: SavedObjects = NO_OBJECTS,
    group = UNSHARDED,
  ): Schema {
    const schema = new Schema(epoch, null, group)
    schema.#nextOid = nextOid
    schema.#objectEpoch = objectEpoch
    schema.#rulesEpoch = rulesEpoch
    for (const definition of namespaces) schema.#index.putNamespace(definition, null)
    for (const versions of tables) schema.#index.addTable(versions)
    for (const object of objects) schema.#index.addObject(object)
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
    return Schema.of(
      this.epoch + 1,
      namespaces,
      tables,
      { ...NO_OBJECTS, nextOid: take(0) },
      this.#index.group,
    )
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

  get usage(): SchemaUsage {
    return this.#index.usage
  }

  get copies(): number {
    return this.#index.copies
  }

  get bytes(): number {
    return this.usage.sqlSchemaBytes
  }

  get namespaces(): readonly NamespaceDefinition[] {
    this.#sortedNamespaces ??= this.#index.namespaces.sorted().map(({ definition }) => definition)
    return this.#sortedNamespaces
  }

  get tables(): readonly TableDefinition[] {
    this.#tables ??= this.namespaces.flatMap(({ name }) => this.tablesOf(name))
    return this.#tables
  }

  get objects(): readonly SchemaObject[] {
    this.#objects ??= [...this.#index.objectsByOid.values()].sort((a, b) => a.oid - b.oid)
    return this.#objects
  }

  get tableCount(): number {
    return this.#index.versions.size
  }

  namespace(name: string, dialect: Dialect = 'classic'): NamespaceDefinition | null {
    return this.#find(name, dialect)?.definition ?? null
  }

  versionOf(namespace: string): object | null {
    return this.#index.namespaces.get(namespace, 'postgres')
  }

  database(name: string): DatabaseDefinition | null {
    return this.#index.databases.get(name) ?? null
  }

  topic(namespace: string, name: string): TopicDefinition | null {
    return this.#index.topics.get(indexKey(namespace, name)) ?? null
  }

  get hasTopics(): boolean {
    return this.#index.topics.size > 0
  }

  routines(namespace: string, name: string): readonly RoutineDefinition[] {
    return this.#index.routines.get(routineKey({ namespace, name })) ?? []
  }

  get hasRoutines(): boolean {
    return this.#index.routines.size > 0
  }

  role(name: string): RoleDefinition | null {
    return this.#index.roles.get(name) ?? null
  }

  get hasPrivileges(): boolean {
    return this.#index.roles.size > 0 || this.#index.accessCount > 0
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
    return this.#index.byIndexName.get(indexKey(namespace, name)) ?? []
  }

  tablesReferencing(oid: number): readonly TableDefinition[] {
    return this.#index.byParent.get(oid) ?? NO_TABLES
  }

  indexNamed(namespace: string, name: string, dialect: Dialect = 'classic'): NamedIndex | null {
    return indexAmong(this.tablesWithIndex(this.#find(namespace, dialect)?.name ?? '', name), name, dialect)
  }

  table(namespace: string, name: string, dialect: Dialect = 'classic'): TableDefinition | null {
    const member = this.member(namespace, name, dialect)
    return member !== null && isTable(member) ? member : null
  }

  tableById(id: number): TableDefinition | null {
    return this.#index.versions.get(id)?.at(-1) ?? null
  }

  tableByOid(oid: number): TableDefinition | null {
    const found = this.#index.byOid.get(oid)
    return typeof found === 'number' ? this.tableById(found) : null
  }

  objectByOid(oid: number): SchemaObject | null {
    const found = this.#index.byOid.get(oid)
    return typeof found === 'object' ? found : null
  }

  versionsOf(id: number): TableVersions {
    return this.#index.versions.get(id) ?? []
  }

  #find(namespace: string, dialect: Dialect): NamespaceEntry | null {
    return this.#index.namespaces.get(namespace, dialect) ?? systemEntries.get(namespace, dialect)
  }

  /** The definitions that differ from those of `earlier`, as replacements without preconditions. */
  differenceFrom(earlier: Schema): Required<Omit<SchemaChange, 'epoch' | 'recorded'>> {
    const namespaces = this.#index.namespaces
      .changesSince(earlier.#index.namespaces)
      .filter(({ before, after }) => before?.definition !== after?.definition)
      .map(({ name, after }) => ({ name, before: 0, after: after?.definition ?? null }))
    const unchecked = { before: 0, isEmptied: false, isEmpty: false }
    const tables = this.#index.versions
      .keysChangedSince(earlier.#index.versions)
      .map((id) => ({ id: earlier.tableById(id)?.id ?? 0, after: this.tableById(id), ...unchecked }))
    const objects = this.#index.objectsByOid
      .keysChangedSince(earlier.#index.objectsByOid)
      .map((oid) => ({ oid, after: this.objectByOid(oid) }))
    return { namespaces, tables, objects }
  }

  replacedSince(earlier: Definitions | null): ReturnType<Definitions['replacedSince']> {
    const other = earlier instanceof Schema ? earlier : Schema.of(0, [], [])
    const ids = this.#index.versions.keysChangedSince(other.#index.versions)
    const oids = this.#index.objectsByOid.keysChangedSince(other.#index.objectsByOid)
    const changedIn = (schema: Schema): (TableDefinition | SchemaObject)[] =>
      [
        ...ids.map((id) => schema.tableById(id)),
        ...oids.map((oid) => schema.#index.objectsByOid.get(oid)),
      ].filter((definition) => definition !== null && definition !== undefined)
    return { removed: changedIn(other), added: changedIn(this) }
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
    if (context.isHistoryBounded) next.#boundHistory(change.tables, changed.made)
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
    if (typeof changed === 'string') return null
    changed.schema.#boundHistory(change.tables, changed.made)
    return changed.schema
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
      next.#index.forgetTable(old)
      next.#index.removeVersions(old.id)
      next.#index.releaseOids(old, null)
    }
    for (const old of objects.flatMap(({ oid }) => this.objectByOid(oid) ?? [])) next.#index.removeObject(old)
    for (const { name, after } of namespaces) if (after === null) next.#index.removeNamespace(name)
    for (const { after } of namespaces)
      if (after !== null) next.#index.putNamespace(after, next.#index.namespaces.clashWith(after))
    for (const { id, after } of tables)
      if (after !== null)
        next.#index.addVersion(this.versionsOf(id), {
          ...after,
          ...seqsOf(after, this.tableById(id), context),
        })
    for (const { after } of objects) if (after !== null) next.#index.addObject(after)
    const left = tables.filter(({ after }) => after === null).map(({ id }) => id)
    const made = tables.flatMap(({ id, after }) => (id === 0 && after !== null ? [after.id] : []))
    next.#boundHistory(tables, made)
    return { schema: next, left, made }
  }

  #boundHistory(tables: SchemaChange['tables'], made: readonly number[]): void {
    this.#index.boundHistory([...tables.map(({ id }) => id), ...made])
  }

  #replaced(change: SchemaChange, complete: DefinitionCompletion): ChangedSchema | SchemaRefusal {
    const { namespaces, tables, objects = [] } = change
    const next = new Schema(this.epoch + 1, this)
    if (!changesPermanent(change, this)) next.permanentVersion = this.permanentVersion
    if (!objects.every(({ after }) => isIndependent(after, this)) || tables.some(isNewWithQueries))
      next.#objectEpoch = next.epoch
    for (const { name, before, after } of namespaces) {
      const old = next.#index.namespaces.clashWith(after ?? { name, dialect: 'postgres' })
      if ((old?.definition.revision ?? 0) !== before) return 'again'
      if (after !== null) next.#index.putNamespace(complete.namespace(after, old?.definition ?? null), old)
    }
    // All old names are given up first, so that one change can pass a name on.
    for (const old of tables.flatMap(({ id }) => this.tableById(id) ?? [])) next.#index.forgetTable(old)
    for (const old of objects.flatMap(({ oid }) => this.objectByOid(oid) ?? [])) next.#index.removeObject(old)
    const left: number[] = []
    const made: number[] = []
    for (const replacement of tables) {
      const old = this.versionsOf(replacement.id)
      const table = complete.table(replacement, old.at(-1) ?? null)
      if (complete.nextOid() > LAST_OID) return 'sqlObjects'
      next.#index.removeVersions(replacement.id)
      next.#index.releaseOids(old.at(-1) ?? null, table)
      if (replacement.id !== 0 && table?.id !== replacement.id) left.push(replacement.id)
      if (table === null) continue
      if (table.id !== replacement.id) made.push(table.id)
      if (!next.#index.addVersion(old, table)) return 'again'
    }
    for (const { after } of objects) if (after !== null && !next.#index.addObject(after)) return 'again'
    for (const { name, after } of namespaces)
      if (after === null && !next.#index.removeNamespace(name)) return 'again'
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
}
