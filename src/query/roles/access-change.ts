/** AccessChange: collects new owners and grants, and proposes them as one schema change (F24). */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isSameGrants } from '../../sql/privileges/grant-lists.ts'
import { roleByOid } from '../../sql/privileges/role-privileges.ts'
import {
  grantsOnColumn,
  type Securable,
  securableDatabase,
  securableOf,
  securableSchema,
} from '../../sql/privileges/securable.ts'
import type { Access, Grant } from '../../sql/schema/access.ts'
import type { NamespaceDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { DEFAULT_NAMESPACE } from '../../sql/schema/namespace-names.ts'
import type { RoleDefinition, RoutineSetting, SchemaObject } from '../../sql/schema/objects.ts'
import type { SchemaChange } from '../../sql/schema/schema-change.ts'
import type { StatementCall } from '../call.ts'
import { changeQuotaFailure } from '../privileges/schema-quota.ts'
import { changeSchema, confirmSchema, replacing } from '../schema/change-schema.ts'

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

  get isEmpty(): boolean {
    return this.#namespaces.size + this.#members.size === 0
  }

  /** With the changes so far. */
  current<Member extends TableDefinition | SchemaObject>(member: Member): Member {
    return (this.#members.get(member.oid ?? 0) as Member | undefined) ?? member
  }

  securable(target: OwnedObject): Securable {
    if (typeof target === 'string') return securableDatabase(this.#call.definitions, target)
    return 'kind' in target ? securableOf(this.current(target)) : securableSchema(this.#namespace(target))
  }

  /** With the changes so far, which may have created it. */
  role(oid: number): RoleDefinition | null {
    const changed = this.#members.get(oid)
    return changed?.kind === 'role' ? changed : roleByOid(this.#call.definitions, oid)
  }

  put(member: TableDefinition | SchemaObject): this {
    this.#members.set(must(member.oid, 'OID of an object'), member)
    return this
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

  /** Replaces all grants on the columns of a relation, unless they are the same. */
  setColumns(target: OwnedObject, byId: ReadonlyMap<number, readonly Grant[]>): void {
    const old = this.securable(target)
    if ([...byId].every(([id, grants]) => isSameGrants(grants, grantsOnColumn(old, id)))) return
    const columns = [...byId].flatMap(([column, grants]) => (grants.length === 0 ? [] : { column, grants }))
    this.set(target, { columns })
  }

  setClusterSettings(settings: readonly RoutineSetting[]): void {
    const { clusterSettings: _, ...holder } = this.#defaultNamespace()
    this.#namespaces.set(
      holder.name,
      settings.length === 0 ? holder : { ...holder, clusterSettings: settings },
    )
  }

  /** The caller must have authorized it. `first` takes precedence over the changes of the same objects. */
  *propose(result: StatementResult, first: Partial<SchemaChange> = {}): Pauses<StatementResult> {
    const call = this.#call
    const { namespaces = [], tables = [], objects = [] } = first
    const own = yield* replacing(call, [...this.#namespaces.values(), ...this.#members.values()])
    const change = {
      namespaces: withOthers(namespaces, own.namespaces, ({ name }) => name),
      tables: withOthers(tables, own.tables, ({ id }) => id),
      objects: withOthers(objects, own.objects, ({ oid }) => oid),
    }
    if (Object.values(change).every(({ length }) => length === 0))
      return yield* confirmSchema(call, ({ definitions }) => definitions, result)
    const { statement } = call.parsed
    const grows =
      statement.kind === 'set default'
        ? statement.setting.values !== null
        : ['grant', 'grant role', 'default privileges'].includes(statement.kind)
    const overQuota = grows ? changeQuotaFailure(call.actor, call.definitions, change) : null
    if (overQuota !== null) throw overQuota
    return yield* changeSchema(call, { ...change, isAuthorized: true }, result)
  }

  #defaultNamespace(): NamespaceDefinition {
    return this.#namespace(must(this.#call.definitions.namespace(DEFAULT_NAMESPACE), 'default namespace'))
  }

  #namespace(known: NamespaceDefinition): NamespaceDefinition {
    return this.#namespaces.get(known.name) ?? known
  }
}

/** `first`, followed by those of `others` that have another key. */
function withOthers<Item>(
  first: readonly Item[],
  others: readonly Item[],
  keyOf: (item: Item) => unknown,
): Item[] {
  const taken = new Set(first.map(keyOf))
  return [...first, ...others.filter((item) => !taken.has(keyOf(item)))]
}
