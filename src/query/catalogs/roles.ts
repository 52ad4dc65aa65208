/**
 * The rows of pg_roles, pg_authid, pg_user and pg_shadow. An account that is not an administrator sees only itself
 * and the roles that own objects.
 */

import type { Actor } from '../../api/actor.ts'
import {
  ACCOUNTS_RANGE,
  type AccountRole,
  decodeAccount,
  isAtLeast,
  nameAt,
} from '../../engine/accounts/account.ts'
import { type SchemaObject, SERVICE_AUTHOR, SERVICE_ROLE } from '../../sql/schema/objects.ts'
import type { StoredSystemTable, SystemRow } from '../system/system-row.ts'
import { DATABASE_OWNER, ROOT_OID } from './objects.ts'

/** Accounts have no OIDs, so one is derived from the name. It is in the upper half, which objects do not reach. */
export function roleOid(name: string): number {
  if (name === 'root') return ROOT_OID
  return (
    ([...Buffer.from(name)].reduce((hash, byte) => Math.imul(hash ^ byte, 0x0100_0193), 0x811c_9dc5) |
      0x8000_0000) >>>
    0
  )
}

function roleRow(oid: number, rolname: string, role: AccountRole, rolcanlogin: boolean): SystemRow {
  const isAdmin = isAtLeast(role, 'dba')
  const privileges = { rolsuper: isAdmin, rolcreaterole: isAdmin, rolcreatedb: isAdmin }
  return {
    oid,
    rolname,
    ...privileges,
    rolinherit: true,
    rolcanlogin,
    rolconnlimit: -1,
    rolpassword: '********',
  }
}

/** Passwords never leave the cluster. */
function authidRow(...role: Parameters<typeof roleRow>): SystemRow {
  return { ...roleRow(...role), rolpassword: null }
}

function userRow(usesysid: number, usename: string, role: AccountRole): SystemRow {
  const isAdmin = isAtLeast(role, 'dba')
  return { usename, usesysid, usecreatedb: isAdmin, usesuper: isAdmin, passwd: '********' }
}

function shadowRow(...user: Parameters<typeof userRow>): SystemRow {
  return { ...userRow(...user), passwd: null }
}

function isOfServices(object: SchemaObject): boolean {
  return 'author' in object && object.author === SERVICE_AUTHOR
}

/** Returns undefined for the other tables of pg_catalog. */
export function rolesTable(reader: Actor, table: string): StoredSystemTable | undefined {
  const rowOf = { pg_roles: roleRow, pg_authid: authidRow, pg_user: userRow, pg_shadow: shadowRow }[
    table as 'pg_roles'
  ]
  if (rowOf === undefined) return undefined
  const isOfLogins = table === 'pg_user' || table === 'pg_shadow'
  return {
    ranges: () => [ACCOUNTS_RANGE],
    first: ({ group }) => [
      rowOf(ROOT_OID, 'root', 'system', true),
      ...(isOfLogins ? [] : [rowOf(DATABASE_OWNER.oid, DATABASE_OWNER.name, 'user', false)]),
      ...(!isOfLogins && group.state.tables.definitions.objects.some(isOfServices)
        ? [rowOf(SERVICE_AUTHOR, SERVICE_ROLE, 'service', false)]
        : []),
    ],
    rowOf: (_host, { key, value }) => {
      const { name, role, isOn, droppedMs } = decodeAccount(nameAt(key), value)
      const isShown = droppedMs === 0 && (isAtLeast(reader.role, 'dba') || name === reader.user)
      return isShown && (isOn || !isOfLogins) ? rowOf(roleOid(name), name, role, isOn) : null
    },
  }
}
