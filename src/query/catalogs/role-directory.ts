/**
 * RoleDirectory (F29): the roles that a reader may see. Administrators see all. Others see their own roles, and those
 * that the owners and grants of their visible objects name.
 */

import { accountOf } from '../../engine/accounts/account.ts'
import { BUILT_IN_ROLES, PREDEFINED_ROLES, roleName, roleNamed } from '../../sql/privileges/role-names.ts'
import { type RolePrivileges, roleByOid } from '../../sql/privileges/role-privileges.ts'
import {
  DATABASE_OWNER_ROLE,
  type Securable,
  securableColumn,
  securableDatabase,
  securableOf,
} from '../../sql/privileges/securable.ts'
import { PUBLIC_ROLE, type RoleMembership } from '../../sql/schema/access.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoleDefinition, SERVICE_AUTHOR } from '../../sql/schema/objects.ts'
import { allows, isAdministrator } from '../privileges/holders.ts'
import { schemaSecurable, shownDefaults, shownGrants } from './access.ts'
import { CatalogObjects, type CatalogReader, databasesOf } from './objects.ts'
import { shownPublications } from './publication-rows.ts'

export interface ShownMembership extends RoleMembership {
  readonly member: number
}

/**
 * The OID of an account. Without a role object it is derived from the name, and lies in the upper half, which objects
 * do not reach. `owner` tells it from an earlier account of that name.
 */
export function accountOid(definitions: Definitions, name: string, owner?: string): number {
  if (name === 'root') return ROOT_AUTHOR
  const role = definitions.role(name)
  if (role !== null && (owner === undefined || role.account === owner)) return role.oid
  const hash = [...Buffer.from(name)].reduce((sum, byte) => Math.imul(sum ^ byte, 0x0100_0193), 0x811c_9dc5)
  return (hash | 0x8000_0000) >>> 0
}

/** Whether it is a member of a role that has the admin option on `role`. */
export function administers(privileges: RolePrivileges, role: number): boolean {
  return rolesOf(privileges.definitions).some(
    ({ oid, memberships }) =>
      memberships.some((one) => one.role === role && one.isAdmin) && privileges.isMemberOf(oid),
  )
}

function rolesOf({ objects }: Definitions): RoleDefinition[] {
  return objects.filter((object) => object.kind === 'role')
}

export class RoleDirectory {
  readonly #reader: CatalogReader
  /** CURRENT_USER and the session's account, by OID. */
  readonly #own: ReadonlyMap<number, string>
  readonly current: number
  #named: ReadonlySet<number> | undefined

  constructor(reader: CatalogReader) {
    const { definitions, actor } = reader
    const { name } = accountOf(actor.owner)
    const account = accountOid(definitions, name, actor.owner)
    this.#reader = reader
    this.current = actor.user === name ? account : (roleNamed(definitions, actor.user) ?? account)
    this.#own = new Map([
      [account, name],
      [this.current, actor.user],
    ])
  }

  maySee(oid: number): boolean {
    const { definitions, actor } = this.#reader
    if (BUILT_IN_ROLES.has(oid) || this.#own.has(oid)) return true
    return (
      roleByOid(definitions, oid) !== null && (isAdministrator(actor.role) || this.#namedRoles().has(oid))
    )
  }

  nameOf(oid: number): string | null {
    return this.#own.get(oid) ?? (this.maySee(oid) ? roleName(this.#reader.definitions, oid) : null)
  }

  /** It also finds a role that is not listed, because policies ask whether their user is a member of one. */
  oidOf(name: string): number | undefined {
    return [...this.#own].find(([, own]) => own === name)?.[0] ?? roleNamed(this.#reader.definitions, name)
  }

  /** The built-in roles that matter in this cluster, and the visible role objects. */
  list(): number[] {
    const { definitions } = this.#reader
    const hasServices =
      definitions.objects.some((object) => 'author' in object && object.author === SERVICE_AUTHOR) ||
      (definitions.hasPrivileges && this.#namedRoles().has(SERVICE_AUTHOR))
    return [
      ROOT_AUTHOR,
      DATABASE_OWNER_ROLE,
      ...(definitions.hasPrivileges ? PREDEFINED_ROLES : []),
      ...(hasServices ? [SERVICE_AUTHOR] : []),
      ...rolesOf(definitions).flatMap(({ oid }) => (!BUILT_IN_ROLES.has(oid) && this.maySee(oid) ? oid : [])),
    ]
  }

  /** Those of the reader's own roles, and those in the roles that it administers. */
  memberships(): ShownMembership[] {
    const { definitions, actor } = this.#reader
    const all = rolesOf(definitions).flatMap(({ oid, memberships }) =>
      memberships.map((membership) => ({ ...membership, member: oid })),
    )
    const isOwn = ({ member }: ShownMembership): boolean =>
      allows(actor, isAdministrator, (privileges) => privileges.isMemberOf(member))
    const administered = new Set(all.flatMap((one) => (one.isAdmin && isOwn(one) ? one.role : [])))
    return all.filter((one) => administered.has(one.role) || isOwn(one))
  }

  #namedRoles(): ReadonlySet<number> {
    if (this.#named !== undefined) return this.#named
    const reader = this.#reader
    const { definitions } = reader
    const objects = new CatalogObjects(reader)
    const targets: Securable[] = [
      ...databasesOf(reader).map(({ name }) => securableDatabase(definitions, canonicalDatabase(name))),
      ...[...objects.namespaces()].flatMap((name) => schemaSecurable(objects, name) ?? []),
      ...[...objects.members()].flatMap((one) => (one.access === undefined ? [] : securableOf(one))),
      ...Array.from(objects.routines(), securableOf),
      ...shownPublications(objects).map(securableOf),
    ]
    const defaults = shownDefaults(objects)
    const grants = [
      ...targets.flatMap((target) => shownGrants(reader, securableColumn(target))),
      ...defaults.flatMap((one) => one.grants),
    ]
    const named = new Set([
      ...targets.map(({ owner }) => owner),
      ...defaults.map(({ role }) => role),
      ...grants.flatMap(({ grantee, grantor }) => [grantee, grantor]),
      ...this.memberships().flatMap(({ member, role, grantor }) => [member, role, grantor]),
    ])
    named.delete(PUBLIC_ROLE)
    this.#named = named
    return named
  }
}
