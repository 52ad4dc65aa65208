/** Stored settings: those of ALTER ROLE and ALTER DATABASE with SET, which connections start with. */

import { DEFAULT_DATABASE } from '../environment.ts'
import type { Definitions } from '../schema/definition.ts'
import { DEFAULT_NAMESPACE } from '../schema/namespace-names.ts'
import type { RoleDefinition, RoleSetting, RoutineSetting } from '../schema/objects.ts'
import { DEFAULT_DATABASE_OID } from '../schema/oids.ts'

/** Undefined if it was dropped. */
export function databaseName(definitions: Definitions, oid: number): string | undefined {
  return oid === DEFAULT_DATABASE_OID ? DEFAULT_DATABASE : definitions.objectByOid(oid)?.name
}

/** The settings for a dropped database stay stored until those of their role next change. */
export function liveSettings(
  definitions: Definitions,
  { settings = [] }: RoleDefinition,
): readonly RoleSetting[] {
  return settings.filter(
    ({ database }) => database === 0 || databaseName(definitions, database) !== undefined,
  )
}

/** `database` is an OID, or 0 for those that hold in all databases. */
export function settingsIn(role: RoleDefinition | null, database: number): readonly RoleSetting[] {
  return role?.settings?.filter((setting) => setting.database === database) ?? []
}

/** The settings of ALTER ROLE ALL, which hold for every role in every database. */
export function clusterSettingsOf(definitions: Definitions): readonly RoutineSetting[] {
  return definitions.namespace(DEFAULT_NAMESPACE)?.clusterSettings ?? []
}
