/** Syntax tree of the statements about roles, owners and privileges (F24). */

import type { QualifiedName } from '../names/object-name.ts'
import type { AccessKind, Privilege } from '../schema/access.ts'
import type { Name, Positioned } from './query-syntax.ts'
import type { RoutineName, SettingClause } from './routine-syntax.ts'

/** PUBLIC has the text `public`. */
export interface RoleName extends Name {
  /** CURRENT_USER or CURRENT_ROLE, and SESSION_USER. */
  readonly keyword?: 'current' | 'session'
}

/** Those that the statement does not mention are absent. */
export interface RoleOptions {
  readonly canLogIn?: boolean
  /** Null for PASSWORD NULL. */
  readonly password?: Name | null
  readonly inherits?: boolean
  readonly createsDatabases?: boolean
  readonly bypassesRowSecurity?: boolean
  readonly replicates?: boolean
  readonly isNoSuperuser?: true
  /** IN ROLE, ROLE and ADMIN. */
  readonly memberOf?: readonly RoleName[]
  readonly members?: readonly RoleName[]
  readonly admins?: readonly RoleName[]
}

export type GrantTarget =
  | { readonly kind: 'table' | 'sequence' | 'type'; readonly names: readonly QualifiedName[] }
  | { readonly kind: 'schema' | 'database'; readonly names: readonly Name[] }
  | { readonly kind: 'routine'; readonly names: readonly RoutineName[] }
  /** ALL TABLES IN SCHEMA and the like. */
  | {
      readonly kind: 'all'
      readonly of: 'table' | 'sequence' | RoutineName['word']
      readonly names: readonly Name[]
    }

/** What GRANT and REVOKE have in common with ALTER DEFAULT PRIVILEGES. */
export interface GrantAction {
  readonly isRevoke: boolean
  /** Null for ALL PRIVILEGES. */
  readonly privileges: readonly Privilege[] | null
  /** It also names MAINTAIN of PostgreSQL 17, which only owners have here. */
  readonly hasMaintain: boolean
  /** The privileges that have a list of columns. They are not in `privileges`. Null stands for ALL. */
  readonly onColumns: readonly { readonly privilege: Privilege | null; readonly columns: readonly Name[] }[]
  readonly grantees: readonly RoleName[]
  /** WITH GRANT OPTION, or GRANT OPTION FOR. */
  readonly isOption: boolean
  readonly isCascade: boolean
}

export type RoleStatementSyntax = Positioned &
  (
    | { readonly kind: 'create role' | 'alter role'; readonly name: RoleName; readonly options: RoleOptions }
    /** A role with an account. After CREATE USER, that has the SQL privileges of the account role `user`. */
    | {
        readonly kind: 'create login'
        readonly name: RoleName
        readonly options: RoleOptions
        readonly isUser: boolean
      }
    /** ALTER ROLE and ALTER DATABASE with SET or RESET. It names a role, a database or both. */
    | {
        readonly kind: 'set default'
        /** Null for ALTER DATABASE and ALTER ROLE ALL. */
        readonly role: RoleName | null
        readonly isRoleAll?: true
        readonly database: Name | null
        readonly setting: SettingClause
      }
    | { readonly kind: 'drop role'; readonly names: readonly RoleName[]; readonly ifExists: boolean }
    | { readonly kind: 'grant' | 'revoke'; readonly action: GrantAction; readonly target: GrantTarget }
    | {
        readonly kind: 'grant role' | 'revoke role'
        readonly roles: readonly RoleName[]
        readonly members: readonly RoleName[]
        /** WITH ADMIN OPTION, or ADMIN OPTION FOR. */
        readonly isOption: boolean
        /** WITH ADMIN FALSE of PostgreSQL 16, which takes the option from an existing membership. */
        readonly endsOption?: boolean
        /** WITH INHERIT of PostgreSQL 16. */
        readonly inherits?: boolean | undefined
      }
    | {
        readonly kind: 'default privileges'
        readonly roles: readonly RoleName[]
        readonly schemas: readonly Name[]
        readonly of: AccessKind
        readonly action: GrantAction
      }
    | { readonly kind: 'reassign owned'; readonly roles: readonly RoleName[]; readonly to: RoleName }
    | { readonly kind: 'drop owned'; readonly roles: readonly RoleName[]; readonly isCascade: boolean }
  )
