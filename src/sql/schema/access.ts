/** Owners and grants (F24), as definitions store them. They exist from cluster version 17 on. */

/** A mask has the bit of each privilege's index, so the order must never change. It is that of PostgreSQL's letters. */
export const PRIVILEGES = [
  'insert',
  'select',
  'update',
  'delete',
  'truncate',
  'references',
  'trigger',
  'execute',
  'usage',
  'create',
  'temporary',
  'connect',
] as const
export type Privilege = (typeof PRIVILEGES)[number]

/** Indexes into this list are stored too. */
export const ACCESS_KINDS = ['table', 'sequence', 'routine', 'type', 'schema', 'database'] as const
export type AccessKind = (typeof ACCESS_KINDS)[number]

/** The grantee that stands for every role. */
export const PUBLIC_ROLE = 0

/** What one role has granted to another. */
export interface Grant {
  readonly grantee: number
  readonly grantor: number
  readonly privileges: number
  /** The privileges that the grantee may pass on. */
  readonly options: number
}

/** The grants on one column, in addition to those on its relation. The columns of a view are numbered from 1. */
export interface ColumnGrants {
  readonly column: number
  readonly grants: readonly Grant[]
}

/** Read it with the functions of sql/privileges/securable.ts, which know the defaults. */
export interface Access {
  /** A routine's owner is its `author` instead. */
  readonly owner?: number
  /** If present, these are all privileges, including the owner's. */
  readonly grants?: readonly Grant[]
  /** From cluster version 18 on. No column has an empty list. */
  readonly columns?: readonly ColumnGrants[]
}

export interface RoleMembership {
  readonly role: number
  readonly grantor: number
  /** WITH ADMIN OPTION. */
  readonly isAdmin: boolean
}

/** The grants of the objects that a role creates in one database. Their grantor is that role. */
export interface DefaultPrivileges {
  readonly database: number
  /** With 0, they replace the built-in defaults. With the OID of a schema, they add to those of the database. */
  readonly namespace: number
  readonly kind: AccessKind
  readonly grants: readonly Grant[]
}
