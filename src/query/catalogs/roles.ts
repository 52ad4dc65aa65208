/**
 * The rows of the catalogs of roles and memberships. An account that is not an administrator reads only its own
 * account. Any other role that it sees appears as one that cannot log in.
 */

import type { Actor } from '../../api/actor.ts'
import {
  ACCOUNTS_RANGE,
  type AccountRole,
  accountOf,
  decodeAccount,
  nameAt,
  ownerOf,
} from '../../engine/accounts/account.ts'
import { isServedAs } from '../../protocol/postgres-versions.ts'
import { droppedName, roleName } from '../../sql/privileges/role-names.ts'
import { roleByOid } from '../../sql/privileges/role-privileges.ts'
import { DATABASE_OWNER_ROLE, securableDatabase } from '../../sql/privileges/securable.ts'
import { clusterSettingsOf, liveSettings, settingsIn } from '../../sql/privileges/stored-settings.ts'
import { rolesNamedIn } from '../../sql/schema/access-changes.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import { ROOT_AUTHOR, type RoutineSetting } from '../../sql/schema/objects.ts'
import { allows, hasPrivilegesOf, isAdministrator, sharesDatabase } from '../privileges/holders.ts'
import { cached } from '../runtime/cached.ts'
import type { StoredSystemTable, SystemRow } from '../system/system-row.ts'
import { type CatalogObjects, type CatalogReader, FIRST_DEFAULT_OID } from './objects.ts'
import { accountOid, RoleDirectory } from './role-directory.ts'

/** The catalogs that list accounts, which are in the store. */
export const ACCOUNT_CATALOGS = ['pg_roles', 'pg_authid', 'pg_user', 'pg_shadow']

/** `table` is one of ACCOUNT_CATALOGS. */
export function rolesTable(reader: CatalogReader, table: string): StoredSystemTable {
  const { definitions, actor } = reader
  const isOfLogins = table === 'pg_user' || table === 'pg_shadow'
  // Passwords never leave the cluster.
  const password = table === 'pg_roles' || table === 'pg_user' ? '********' : null
  const listed = new Set<number>()
  const rowOf = (oid: number, name: string, role: AccountRole, mayLogIn: boolean): SystemRow | null => {
    listed.add(oid)
    const isAdmin = isAdministrator(role)
    const {
      inherits = true,
      createsDatabases,
      bypassesRowSecurity = false,
      replicates = false,
    } = roleByOid(definitions, oid) ?? {}
    const config = maySeeSettings(actor, oid) ? configOf(settingsIn(roleByOid(definitions, oid), 0)) : null
    const createdb = isAdmin || createsDatabases === true
    if (isOfLogins) {
      const attributes = {
        usecreatedb: createdb,
        usesuper: isAdmin,
        userepl: isAdmin || replicates,
        usebypassrls: bypassesRowSecurity,
      }
      return mayLogIn
        ? { usename: name, usesysid: oid, ...attributes, passwd: password, useconfig: config }
        : null
    }
    return {
      oid,
      rolname: name,
      rolsuper: isAdmin,
      rolcreaterole: isAdmin,
      rolcreatedb: createdb,
      rolinherit: inherits,
      rolcanlogin: mayLogIn,
      rolreplication: isAdmin || replicates,
      rolbypassrls: bypassesRowSecurity,
      rolconnlimit: -1,
      rolpassword: password,
      rolconfig: config,
    }
  }
  /** The accounts that have not been dropped, as far as a role object has their name. */
  const owners = new Map<string, string>()
  const own = actor.role === 'none' ? accountOf(actor.owner).name : actor.user
  return {
    ranges: () => [ACCOUNTS_RANGE],
    first: () => [rowOf(ROOT_AUTHOR, 'root', 'system', true) ?? []].flat(),
    rowOf: (_host, { key, value }) => {
      const account = decodeAccount(nameAt(key), value)
      const { name, role, isOn, droppedMs } = account
      if (droppedMs === 0 && definitions.role(name) !== null) owners.set(name, ownerOf(account))
      if (droppedMs !== 0 || !(isAdministrator(actor.role) || name === own)) return null
      return rowOf(accountOid(definitions, name, ownerOf(account)), name, role, isOn)
    },
    *last() {
      const others = isOfLogins ? [] : new RoleDirectory(reader).list().filter((oid) => !listed.has(oid))
      for (const oid of others) {
        const role = roleByOid(definitions, oid)
        const isDropped = role?.account !== undefined && role.account !== owners.get(role.name)
        if (isDropped && !rolesInUse(definitions).has(oid)) continue
        const name = isDropped && owners.has(role.name) ? droppedName(role) : roleName(definitions, oid)
        yield* [rowOf(oid, name, 'user', false) ?? []].flat()
        // The next scan of this statement must list it again.
        listed.delete(oid)
      }
    },
  }
}

/** The roles that the rows of other catalogs name. The role of a dropped account stays listed while it is one. */
const rolesInUse = cached((definitions: Definitions): ReadonlySet<number> => {
  const { objects, namespaces, tables } = definitions
  return new Set(
    [...objects, ...namespaces, ...tables].flatMap((each) => {
      if (!('kind' in each) || each.kind !== 'role') return rolesNamedIn(each, definitions)
      const { oid, memberships, defaults, settings = [] } = each
      return [
        ...(memberships.length + defaults.length + settings.length > 0 ? [oid] : []),
        ...memberships.flatMap(({ role, grantor }) => [role, grantor]),
        ...defaults.flatMap(({ grants }) => grants.map(({ grantee }) => grantee)),
      ]
    }),
  )
})

/** F29: the value of a setting can be a secret. */
function maySeeSettings(actor: Actor, role: number): boolean {
  return allows(actor, isAdministrator, (privileges) => privileges.isMemberOf(role))
}

function configOf(settings: readonly RoutineSetting[]): string[] | null {
  return settings.length === 0 ? null : settings.map(({ name, value }) => `${name}=${value}`)
}

export function* storedSettingRows({ reader: { definitions, actor } }: CatalogObjects): Generator<SystemRow> {
  // Every session starts with these, so they are no secret.
  const ofCluster = configOf(clusterSettingsOf(definitions))
  if (ofCluster !== null) yield { setdatabase: 0, setrole: 0, setconfig: ofCluster }
  for (const object of definitions.objects) {
    if (object.kind === 'database' && object.settings?.length && sharesDatabase(actor, object.name))
      yield { setdatabase: object.oid, setrole: 0, setconfig: configOf(object.settings) }
    if (object.kind !== 'role' || !maySeeSettings(actor, object.oid)) continue
    for (const database of new Set(liveSettings(definitions, object).map((one) => one.database)))
      yield { setdatabase: database, setrole: object.oid, setconfig: configOf(settingsIn(object, database)) }
  }
}

export function memberRows({ reader }: CatalogObjects): SystemRow[] {
  const administersDirectly = (member: number, role: number): boolean =>
    roleByOid(reader.definitions, member)?.memberships.some((one) => one.role === role && one.isAdmin) ===
    true
  return new RoleDirectory(reader).memberships().map(({ role, member, grantor, isAdmin }, at) => ({
    oid: FIRST_DEFAULT_OID + at,
    roleid: role,
    member,
    // From version 16 on, pg_dumpall requires any grantor but root to have the admin option itself.
    grantor:
      isServedAs(reader.environment, 16) && !administersDirectly(grantor, role) ? ROOT_AUTHOR : grantor,
    admin_option: isAdmin,
    inherit_option: roleByOid(reader.definitions, member)?.inherits ?? true,
    set_option: true,
  }))
}

export function groupRows({ reader }: CatalogObjects): SystemRow[] {
  const { definitions } = reader
  const roles = new RoleDirectory(reader)
  const memberships = roles.memberships()
  return roles
    .list()
    .filter((oid) => oid !== ROOT_AUTHOR && roleByOid(definitions, oid)?.account === undefined)
    .map((oid) => ({
      groname: roleName(definitions, oid),
      grosysid: oid,
      grolist: memberships.flatMap(({ role, member }) => (role === oid ? member : [])),
    }))
}

/** The owner of the current database is a member of pg_database_owner. */
export function applicableRoleRows({ reader }: CatalogObjects): SystemRow[] {
  const { definitions, environment, actor } = reader
  const { owner } = securableDatabase(definitions, canonicalDatabase(environment.database))
  return [
    ...new RoleDirectory(reader).memberships(),
    { member: owner, role: DATABASE_OWNER_ROLE, isAdmin: false },
  ]
    .filter(({ member }) => hasPrivilegesOf(actor, member, ''))
    .map(({ member, role, isAdmin }) => ({
      grantee: roleName(definitions, member),
      role_name: roleName(definitions, role),
      is_grantable: isAdmin ? 'YES' : 'NO',
    }))
}

/** The roles whose privileges the reader has. */
export function enabledRoleRows({ reader }: CatalogObjects): SystemRow[] {
  const roles = new RoleDirectory(reader)
  const database = canonicalDatabase(reader.environment.database)
  const oids = new Set([
    roles.current,
    ...roles.list().filter((oid) => hasPrivilegesOf(reader.actor, oid, database)),
  ])
  return [...oids].flatMap((oid) => roles.nameOf(oid) ?? []).map((role_name) => ({ role_name }))
}
