/** The locks of a schema change (P13). A transaction takes them, and any other change is checked against them (P14). */

import { foldName } from '../../sql/names/name-match.ts'
import { type AnyDefinition, rolesNamedIn } from '../../sql/schema/access-changes.ts'
import { type Definitions, primaryKeyName, type TableDefinition } from '../../sql/schema/definition.ts'
import { databaseOf } from '../../sql/schema/namespace-names.ts'
import { neededBy } from '../../sql/schema/needed-objects.ts'
import { dependenciesOf } from '../../sql/schema/object-kinds.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import type { NamespaceReplacement, SchemaChange } from '../../sql/schema/schema-change.ts'
import { type LockRequest, nameLock, type ObjectLockMode, objectLock } from './lock-request.ts'

/** What a definition occupies and what it depends on. */
interface Footprint {
  /** '' for a namespace, database or role. */
  readonly namespace: string
  readonly names: readonly string[]
  readonly needs: readonly (number | undefined)[]
}

/**
 * Locks what the change replaces in `mode`, the names that it takes exclusively, and what it newly depends on in shared
 * mode. Each name appears once. `definitions` is the schema before the change.
 */
export function locksOfSchemaChange(
  definitions: Definitions,
  { namespaces, tables, objects = [] }: SchemaChange,
  mode: ObjectLockMode = 'exclusive',
): readonly LockRequest[] {
  const requests = new Map<string, LockRequest>()
  const add = (request: LockRequest): void => {
    if (requests.get(request.name)?.mode !== 'exclusive') requests.set(request.name, request)
  }
  const replace = <T extends AnyDefinition>(
    oid: number | undefined,
    before: T | null,
    after: T | null,
    of: (it: T) => Footprint,
  ): void => {
    if (oid !== undefined) add(objectLock(oid, mode))
    if (after === null) return
    const footprint = (it: T): Footprint => {
      const own = of(it)
      return { ...own, needs: [...own.needs, ...rolesNamedIn(it, definitions)] }
    }
    for (const request of newLocks(definitions, before && footprint(before), footprint(after))) add(request)
  }
  for (const { name, after } of namespaces) {
    const before = definitions.namespace(name, 'postgres')
    replace(before?.oid, before, after, (namespace) => namespaceFootprint(definitions, namespace))
  }
  for (const { id, after } of tables) {
    const before = definitions.tableById(id)
    replace(before?.oid, before, after, tableFootprint)
  }
  for (const { oid, after } of objects) {
    const before = definitions.objectByOid(oid)
    replace(before?.oid, before, after, objectFootprint)
    // It may need other columns than before of the same table.
    if (before !== null && after !== null)
      for (const needed of dependenciesOf(after)) add(objectLock(needed.oid, 'shared'))
  }
  return [...requests.values()]
}

/** Names are locked in lower case, because names that differ only in case can clash (P2). */
function newLocks(definitions: Definitions, before: Footprint | null, after: Footprint): LockRequest[] {
  const { namespace } = after
  const isInSameNamespace = before?.namespace === namespace
  const hadNames = new Set(isInSameNamespace ? before.names : [])
  const hadNeeds = new Set(before?.needs)
  const needs = after.needs.filter((oid) => !hadNeeds.has(oid))
  if (!isInSameNamespace && namespace !== '') needs.push(definitions.namespace(namespace, 'postgres')?.oid)
  return [
    ...needs.flatMap((oid) => (oid === undefined ? [] : [objectLock(oid, 'shared')])),
    ...after.names.filter((name) => !hadNames.has(name)).map((name) => nameLock(namespace, foldName(name))),
  ]
}

function namespaceFootprint(
  definitions: Definitions,
  { name }: Pick<NamespaceReplacement, 'name'>,
): Footprint {
  return { namespace: '', names: [name], needs: [definitions.database(databaseOf(name))?.oid] }
}

function tableFootprint(table: TableDefinition): Footprint {
  const names = (table.pending === undefined ? [table] : [table, table.pending]).flatMap((version) => [
    version.name,
    ...(version.primaryKey.length === 0 ? [] : [primaryKeyName(version)]),
    ...version.indexes.map(({ name }) => name).filter((name) => name !== ''),
  ])
  return { namespace: table.namespace, names, needs: [...neededBy(table)] }
}

function objectFootprint(object: SchemaObject): Footprint {
  const { namespace, name } = object
  // A publication outlives its members, but they must not change while they are being added.
  if (object.kind === 'publication')
    return { namespace, names: [name], needs: [object.database, ...object.tables, ...object.namespaces] }
  return { namespace, names: [name], needs: dependenciesOf(object).map(({ oid }) => oid) }
}
