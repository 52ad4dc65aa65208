/** The definitions that name a role, and so keep it from being dropped (F24). */

import type { DefaultPrivileges } from '../../sql/schema/access.ts'
import { type AnyDefinition, rolesNamedIn } from '../../sql/schema/access-changes.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { RoleDefinition } from '../../sql/schema/objects.ts'
import { DEFAULT_DATABASE_OID } from '../../sql/schema/oids.ts'

/** The default privileges of a dropped schema or database stay stored until their role next changes. */
export function liveDefaults(
  definitions: Definitions,
  { defaults }: RoleDefinition,
): readonly DefaultPrivileges[] {
  return defaults.filter(({ database, namespace }) =>
    namespace === 0
      ? database === DEFAULT_DATABASE_OID || definitions.objectByOid(database) !== null
      : definitions.namespaces.some(({ oid }) => oid === namespace),
  )
}

/** Any one of them. A role object stands for its default privileges. */
export function dependentOf(definitions: Definitions, role: number): AnyDefinition | null {
  const isDependent = (definition: AnyDefinition): boolean =>
    'kind' in definition && definition.kind === 'role'
      ? liveDefaults(definitions, definition).some(
          ({ grants }) => definition.oid === role || grants.some(({ grantee }) => grantee === role),
        )
      : rolesNamedIn(definition, definitions).includes(role)
  return [...definitions.objects, ...definitions.namespaces, ...definitions.tables].find(isDependent) ?? null
}
