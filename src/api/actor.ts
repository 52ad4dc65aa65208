/** Actor: the user that a statement runs as. */

import { ownerOf, type SqlRole, sqlRoleOf } from '../engine/accounts/account.ts'
import type { ErrorCode } from '../protocol/errors.ts'
import type { RolePrivileges } from '../sql/privileges/role-privileges.ts'
import type { Principal } from './execute.ts'

export interface Actor {
  /** CURRENT_USER. */
  readonly user: string
  /** The owner name of the user's rows in USER and STREAM tables. */
  readonly owner: string
  /** The lowest role among its holders. What this role allows needs no grant. */
  readonly role: SqlRole
  /** A revision of the account, which changes when its privileges do. */
  readonly revision: number
  /** D29: the roles that a provider's token grants to the session. Absent for any other login. */
  readonly tokenRoles?: readonly string[] | undefined
  /**
   * D29: the session is that of a provider's user without an account role, whichever role it has set. Anyone may be
   * able to sign up at a provider, so such users are trusted less than other accounts with grants.
   */
  readonly isEndUser?: boolean | undefined
  /** F26: it runs code whose author could not impersonate the account, so what is private to that is out of reach. */
  readonly isConfined?: boolean
  /**
   * F24: an access needs the privilege of each. The first is the current role, and the others are the authors of
   * enclosing code (F26). If there are none, only `role` counts. See query/privileges/holders.ts.
   */
  readonly holders?: readonly PrivilegeHolder[] | undefined
}

export interface PrivilegeHolder {
  /** Its account role; `none` if it is not the session's account or the built-in role of services. */
  readonly role: SqlRole
  readonly privileges: RolePrivileges
}

const ROOT: Actor = { user: 'root', owner: 'root', role: 'system', revision: 0 }

/** Uses this node's current view of the account. Returns null if it was dropped or disabled. */
export function actorOf({ account }: Principal): Actor | null {
  if (account === null) return ROOT
  const { now } = account
  if (now?.isOn !== true) return null
  const revision = account.privilegesRevision ?? now.revision
  const actor = { user: now.name, owner: ownerOf(now), role: sqlRoleOf(now), revision }
  if (account.token === undefined) return actor
  return { ...actor, tokenRoles: account.token.roles, isEndUser: actor.role === 'none' }
}

/** An account that was dropped or disabled has the lowest role. */
export function roleOf({ account }: Principal): Actor['role'] {
  if (account === null) return ROOT.role
  return account.now?.isOn === true ? sqlRoleOf(account.now) : 'none'
}

/** The error for a principal without an actor. If the node has only forgotten the account, a new request succeeds. */
export function missingActorCode({ account }: Principal): ErrorCode {
  return account?.isForgotten === true ? 'NOT_READY' : 'UNAUTHENTICATED'
}

/** Whether the principal still has the privileges that it had when `actor` was made. */
export function isUnchanged({ revision }: Actor, { account }: Principal): boolean {
  if (account === null) return true
  const { now } = account
  return now?.isOn === true && (account.privilegesRevision ?? now.revision) === revision
}
