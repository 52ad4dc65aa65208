/** AccessChange: collects new owners and grants, and proposes them as one schema change (F24). */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import {
  type Securable,
  securableDatabase,
  securableOf,
  securableSchema,
} from '../../sql/privileges/securable.ts'
import type { Access } from '../../sql/schema/access.ts'
import {
  isTable,
  type NamespaceDefinition,
  nextVersion,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { DEFAULT_NAMESPACE } from '../../sql/schema/namespace-names.ts'
import type { RoutineSetting, SchemaObject } from '../../sql/schema/objects.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import type { StatementCall } from '../call.ts'
import { changeQuotaFailure } from '../privileges/schema-quota.ts'
import { changeSchema, confirmSchema, replaced } from '../schema/change-schema.ts'
import { waitForTable } from '../write-sets/table-wait.ts'

/** An object that has an owner. A string is the canonical name of a database. */
export type OwnedObject = string | NamespaceDefinition | TableDefinition | SchemaObject

export class AccessChange {
  readonly #call: StatementCall
  readonly #namespaces = new Map<string, NamespaceDefinition>()
  /** By OID. */
  readonly #members = new Map<number, TableDefinition | SchemaObject>()

  constructor(call: StatementCall) {
    this.#call = call
  }

  /** With the changes so far. */
  current<Member extends TableDefinition | SchemaObject>(member: Member): Member {
    return (this.#members.get(member.oid ?? 0) as Member | undefined) ?? member
  }

  securable(target: OwnedObject): Securable {
    if (typeof target === 'string') return securableDatabase(this.#call.definitions, target)
    return 'kind' in target ? securableOf(this.current(target)) : securableSchema(this.#namespace(target))
  }

  put(member: TableDefinition | SchemaObject): void {
    this.#members.set(must(member.oid, 'OID of an object'), member)
  }

  /** Replaces the fields that `access` has. */
  set(target: OwnedObject, access: Access): void {
    const { definitions } = this.#call
    if (target === DEFAULT_DATABASE) {
      const holder = this.#defaultNamespace()
      this.#namespaces.set(holder.name, {
        ...holder,
        databaseAccess: { ...holder.databaseAccess, ...access },
      })
    } else if (typeof target === 'string') this.set(must(definitions.database(target), 'database'), access)
    else if ('kind' in target) {
      const member = this.current(target)
      this.put({ ...member, access: { ...member.access, ...access } })
    } else {
      const namespace = this.#namespace(target)
      this.#namespaces.set(namespace.name, { ...namespace, access: { ...namespace.access, ...access } })
    }
  }

  setClusterSettings(settings: readonly RoutineSetting[]): void {
    const { clusterSettings: _, ...holder } = this.#defaultNamespace()
    this.#namespaces.set(
      holder.name,
      settings.length === 0 ? holder : { ...holder, clusterSettings: settings },
    )
  }

  /** The caller must have authorized it. `first` takes precedence over the changes of the same objects. */
  propose(result: StatementResult, first: Partial<SchemaChange> = {}): Pauses<StatementResult> {
    const call = this.#call
    const { namespaces = [], tables = [], objects = [] } = first
    const members = [...this.#members.values()]
    const busy = members.filter(isTable).find(isBeingChanged)
    if (busy !== undefined) return waitForTable(call, busy)
    const taken = new Set([...namespaces.map(({ name }) => name), ...objects.map(({ oid }) => oid)])
    const takenIds = new Set(tables.map(({ id }) => id))
    const change = {
      namespaces: [
        ...namespaces,
        ...[...this.#namespaces.values()]
          .filter(({ name }) => !taken.has(name))
          .map((one) => ({
            name: one.name,
            before: one.revision,
            after: { ...one, revision: one.revision + 1 },
          })),
      ],
      tables: [
        ...tables,
        ...members
          .filter(isTable)
          .flatMap((one) => (takenIds.has(one.id) ? [] : replaced(one, nextVersion(one)))),
      ],
      objects: [
        ...objects,
        ...members.flatMap((one) => (isTable(one) || taken.has(one.oid) ? [] : { oid: one.oid, after: one })),
      ],
    }
    if (Object.values(change).every(({ length }) => length === 0))
      return confirmSchema(call, (definitions) => definitions, result)
    const { statement } = call.parsed
    const grows =
      statement.kind === 'set default'
        ? statement.setting.values !== null
        : ['grant', 'grant role', 'default privileges'].includes(statement.kind)
    const overQuota = grows ? changeQuotaFailure(call.actor, call.definitions, change) : null
    if (overQuota !== null) throw overQuota
    return changeSchema(call, { ...change, isAuthorized: true }, result)
  }

  #defaultNamespace(): NamespaceDefinition {
    return this.#namespace(must(this.#call.definitions.namespace(DEFAULT_NAMESPACE), 'default namespace'))
  }

  #namespace(known: NamespaceDefinition): NamespaceDefinition {
    return this.#namespaces.get(known.name) ?? known
  }
}
