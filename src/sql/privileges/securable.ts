/** Securables (F24): the owner and the grants of each kind of object, with PostgreSQL's defaults. */

import { DEFAULT_DATABASE } from '../environment.ts'
import {
  type Access,
  type AccessKind,
  type ColumnGrants,
  type Grant,
  PRIVILEGES,
  type Privilege,
  PUBLIC_ROLE,
} from '../schema/access.ts'
import { columnGrantsOf } from '../schema/column-grants.ts'
import {
  type Definitions,
  isTable,
  type NamespaceDefinition,
  type TableDefinition,
} from '../schema/definition.ts'
import { DEFAULT_NAMESPACE, databaseOf, PUBLIC_SCHEMA } from '../schema/namespace-names.ts'
import { ROOT_AUTHOR, type SchemaObject } from '../schema/objects.ts'

/** The built-in role whose only member is the owner of the database at hand. */
export const DATABASE_OWNER_ROLE = 6171

/** The members of these built-in roles have privileges on all schemas, tables, views and sequences. */
export const [READ_ALL_ROLE, WRITE_ALL_ROLE] = [6181, 6182]

/** An object that has an owner and privileges. */
export interface Securable {
  readonly kind: AccessKind
  /** The database that contains it, or that it is. */
  readonly database: string
  readonly owner: number
  readonly grants: readonly Grant[]
  readonly columns: readonly ColumnGrants[]
  /** `grants` are the built-in defaults, which the catalogs show as NULL. */
  readonly isDefault: boolean
}

export function maskOf(...privileges: readonly Privilege[]): number {
  return privileges.reduce((mask, privilege) => mask | (1 << PRIVILEGES.indexOf(privilege)), 0)
}

/** What ALL PRIVILEGES means for each kind. */
export const ALL_OF: Readonly<Record<AccessKind, number>> = {
  table: maskOf('insert', 'select', 'update', 'delete', 'truncate', 'references', 'trigger'),
  sequence: maskOf('select', 'update', 'usage'),
  routine: maskOf('execute'),
  type: maskOf('usage'),
  schema: maskOf('usage', 'create'),
  database: maskOf('create', 'temporary', 'connect'),
}

export const ALL_OF_COLUMN = maskOf('insert', 'select', 'update', 'references')

/** The grants of an object for which none are stored. `toPublic` is what every role has. */
function defaultGrants(kind: AccessKind, owner: number, toPublic: number): readonly Grant[] {
  const own = { grantee: owner, grantor: owner, privileges: ALL_OF[kind], options: 0 }
  return toPublic === 0 ? [own] : [{ ...own, grantee: PUBLIC_ROLE, privileges: toPublic }, own]
}

/** What ALTER DEFAULT PRIVILEGES starts from. The defaults of a schema only add to those of its database. */
export function initialDefaults(kind: AccessKind, role: number, isInSchema: boolean): readonly Grant[] {
  return isInSchema ? [] : defaultGrants(kind, role, kind === 'routine' || kind === 'type' ? ALL_OF[kind] : 0)
}

function securable(
  kind: AccessKind,
  database: string,
  { owner = ROOT_AUTHOR, grants }: Access = {},
  toPublic = 0,
): Securable {
  return {
    kind,
    database,
    owner,
    grants: grants ?? defaultGrants(kind, owner, toPublic),
    columns: [],
    isDefault: grants === undefined,
  }
}

/** F25: unlike in PostgreSQL, PUBLIC has no privilege on a database by default. */
export function securableDatabase(definitions: Definitions, name: string): Securable {
  const access =
    name === DEFAULT_DATABASE
      ? definitions.namespace(DEFAULT_NAMESPACE)?.databaseAccess
      : definitions.database(name)?.access
  return securable('database', name, access)
}

/** As in PostgreSQL 15, `public` belongs to the owner of its database, and every role may use it. */
export function securableSchema({ name, access }: NamespaceDefinition): Securable {
  const database = databaseOf(name)
  const isPublic = name === DEFAULT_NAMESPACE || name.slice(name.indexOf('.') + 1) === PUBLIC_SCHEMA
  if (!isPublic) return securable('schema', database, access)
  return securable('schema', database, { owner: DATABASE_OWNER_ROLE, ...access }, maskOf('usage'))
}

/** Extensions and topics have only an owner. Roles belong to root. */
export function securableOf(object: TableDefinition | SchemaObject): Securable {
  const { access } = object
  if (object.kind === 'database') return securable('database', object.name, access)
  const database = databaseOf(object.namespace)
  if (isTable(object) || object.kind === 'view')
    return { ...securable('table', database, access), columns: columnGrantsOf(object) }
  if (object.kind === 'sequence') return securable('sequence', database, access)
  if (object.kind !== 'routine') return securable('type', database, access, ALL_OF.type)
  // F25: nobody may use an owner's privileges unless the owner has said so.
  const toPublic = object.isSecurityDefiner ? 0 : ALL_OF.routine
  return securable('routine', database, { ...access, owner: object.author }, toPublic)
}

export function grantsOnColumn({ columns }: Securable, id: number): readonly Grant[] {
  return columns.find(({ column }) => column === id)?.grants ?? []
}

/** One column, or else any, with the grants of its relation. */
export function securableColumn(relation: Securable, id?: number): Securable {
  const own =
    id === undefined ? relation.columns.flatMap(({ grants }) => grants) : grantsOnColumn(relation, id)
  return { ...relation, grants: [...relation.grants, ...own], columns: [] }
}

/** Gives the object to `owner`. As in PostgreSQL, the grants to and by the old owner pass to the new one. */
export function accessWithOwner(
  { owner: old, grants, columns, isDefault }: Securable,
  owner: number,
): Access {
  const replace = (role: number): number => (role === old ? owner : role)
  const passed = (list: readonly Grant[]): readonly Grant[] =>
    mergedGrants(
      list.map((grant) => ({ ...grant, grantee: replace(grant.grantee), grantor: replace(grant.grantor) })),
    )
  return {
    owner,
    ...(!isDefault && { grants: passed(grants) }),
    ...(columns.length > 0 && { columns: columns.map((one) => ({ ...one, grants: passed(one.grants) })) }),
  }
}

/** Joins the entries that have the same grantee and grantor, in the place of the first, and drops empty ones. */
export function mergedGrants(grants: readonly Grant[]): readonly Grant[] {
  const merged = new Map<string, Grant>()
  for (const grant of grants) {
    const key = `${grant.grantee} ${grant.grantor}`
    const { privileges = 0, options = 0 } = merged.get(key) ?? {}
    merged.set(key, { ...grant, privileges: privileges | grant.privileges, options: options | grant.options })
  }
  return [...merged.values()].filter(({ privileges }) => privileges !== 0)
}
