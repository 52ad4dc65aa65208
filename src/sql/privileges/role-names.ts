/** Role names (F24): those of role objects, and those of the built-in roles, which need no object. */

import type { Definitions } from '../schema/definition.ts'
import { ROOT_AUTHOR, type RoleDefinition, SERVICE_AUTHOR, SERVICE_ROLE } from '../schema/objects.ts'

import { DATABASE_OWNER_ROLE, READ_ALL_ROLE, WRITE_ALL_ROLE } from './securable.ts'

export const MONITOR_ROLE = 3373

/** The built-in roles that can have members. */
export const PREDEFINED_ROLES: readonly number[] = [MONITOR_ROLE, READ_ALL_ROLE, WRITE_ALL_ROLE]

export const BUILT_IN_ROLES: ReadonlyMap<number, string> = new Map([
  [ROOT_AUTHOR, 'root'],
  [DATABASE_OWNER_ROLE, 'pg_database_owner'],
  [MONITOR_ROLE, 'pg_monitor'],
  [READ_ALL_ROLE, 'pg_read_all_data'],
  [WRITE_ALL_ROLE, 'pg_write_all_data'],
  [SERVICE_AUTHOR, SERVICE_ROLE],
])

/** As in PostgreSQL, an unknown role appears as its number. */
export function roleName(definitions: Definitions, oid: number): string {
  return BUILT_IN_ROLES.get(oid) ?? definitions.objectByOid(oid)?.name ?? `${oid}`
}

/** The name of a dropped account's role once a new account has taken its own. */
export function droppedName({ name, oid }: RoleDefinition): string {
  return `${name} (dropped ${oid})`
}

export function roleNamed(definitions: Definitions, name: string): number | undefined {
  return [...BUILT_IN_ROLES].find(([, each]) => each === name)?.[0] ?? definitions.role(name)?.oid
}
