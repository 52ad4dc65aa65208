/** ObjectAccessDdl: the owner and the grants of each kind of object, as SchemaDdl needs them (F24). */

import { printName } from '../names/print-name.ts'
import {
  ALL_OF,
  type Securable,
  securableDatabase,
  securableOf,
  securableSchema,
} from '../privileges/securable.ts'
import type { AccessKind } from '../schema/access.ts'
import {
  type Definitions,
  isOwned,
  isTable,
  type NamespaceDefinition,
  type TableDefinition,
} from '../schema/definition.ts'
import { databaseOf, schemaName } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR, type SchemaObject } from '../schema/objects.ts'
import { type AccessDdl, columnGrantsDdl, databaseSettingsDdl, grantsDdl, roleText } from './access-ddl.ts'
import { routineTarget } from './code-ddl.ts'
import { DdlPrinter } from './expression-ddl.ts'

const NO_ACCESS: AccessDdl = { statements: [], roles: [] }

/** A role to which default privileges give the new objects of a kind. The definitions need not know it. */
export interface DefaultGrantee {
  readonly database: string
  readonly kind: AccessKind
  /** SQL text. */
  readonly role: string
}

export class ObjectAccessDdl {
  readonly #definitions: Definitions
  readonly #defaults: readonly DefaultGrantee[]

  constructor(definitions: Definitions, defaults: readonly DefaultGrantee[]) {
    this.#definitions = definitions
    this.#defaults = defaults
  }

  /** Otherwise, every object has what its creation gives it. */
  get isNeeded(): boolean {
    return this.#definitions.hasPrivileges || this.#defaults.length > 0
  }

  /** With its stored settings. */
  ofDatabase(name: string): AccessDdl {
    const now = securableDatabase(this.#definitions, name)
    const { owner } = now
    const first = {
      ...now,
      grants: [{ grantee: owner, grantor: owner, privileges: ALL_OF.database, options: 0 }],
    }
    return joined(
      this.#ddl(`DATABASE ${printName(name)}`, now, first, ROOT_AUTHOR),
      databaseSettingsDdl(this.#definitions, name),
    )
  }

  ofSchema(namespace: NamespaceDefinition): AccessDdl {
    const { access: _, ...plain } = namespace
    const now = securableSchema(namespace)
    const first = securableSchema({ ...plain, access: { owner: now.owner } })
    const name = printName(schemaName(this.#definitions, namespace.name))
    // `public` exists before any default privileges do.
    if (namespace.access === undefined && now.owner !== ROOT_AUTHOR) return NO_ACCESS
    return this.#ddl(`SCHEMA ${name}`, now, first, securableSchema(plain).owner)
  }

  /** A routine gets its owner when it is created, and the sequence of a column from its table. */
  of(object: TableDefinition | SchemaObject): AccessDdl {
    const definitions = this.#definitions
    if (!this.isNeeded || (isTable(object) && isOwned(object))) return NO_ACCESS
    const now = securableOf(object)
    const first = securableOf({ ...object, access: { owner: now.owner } })
    if (object.kind === 'routine') return this.#ddl(routineTarget(definitions, object), now, first, now.owner)
    const name = new DdlPrinter(definitions, 'postgres', databaseOf(object.namespace)).qualified(object)
    const word = object.kind === 'view' || object.kind === 'domain' ? object.kind : now.kind
    const isOfColumn = object.kind === 'sequence' && object.owner !== undefined
    const whole = this.#ddl(`${word.toUpperCase()} ${name}`, now, first, isOfColumn ? now.owner : ROOT_AUTHOR)
    const hasColumnGrants = now.columns.length > 0 && (isTable(object) || object.kind === 'view')
    return hasColumnGrants ? joined(whole, columnGrantsDdl(definitions, name, object)) : whole
  }

  #ddl(target: string, now: Securable, first: Securable, firstOwner: number): AccessDdl {
    const defaults = this.#defaults.filter(
      ({ database, kind }) => database === now.database && kind === now.kind,
    )
    const { statements, roles } = grantsDdl(
      this.#definitions,
      target,
      now,
      first,
      defaults.map(({ role }) => role),
    )
    if (now.owner === firstOwner) return { statements, roles }
    return {
      statements: [`ALTER ${target} OWNER TO ${roleText(this.#definitions, now.owner)}`, ...statements],
      roles,
    }
  }
}

function joined(first: AccessDdl, second: AccessDdl): AccessDdl {
  return { statements: [...first.statements, ...second.statements], roles: [...first.roles, ...second.roles] }
}
