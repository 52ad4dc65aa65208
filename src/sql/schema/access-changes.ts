/** What replicas need to know of owners and grants (F2, F24): when they change, and which roles they name. */

import { type Access, PUBLIC_ROLE } from './access.ts'
import { type Definitions, type NamespaceDefinition, type TableDefinition, triggersOf } from './definition.ts'
import type { SchemaObject } from './objects.ts'
import { conditionsOfPolicy, policiesOf } from './policies.ts'

export type AnyDefinition = NamespaceDefinition | TableDefinition | SchemaObject

/** Whether a change from `before` to `after` can alter what some role may do with an existing object. */
export function changesAccess(before: AnyDefinition | null, after: AnyDefinition | null): boolean {
  if ([before, after].some((each) => each !== null && 'kind' in each && each.kind === 'role')) return true
  return before !== null && after !== null && accessText(before) !== accessText(after)
}

function accessText(definition: AnyDefinition): string {
  return accessesOf(definition)
    .map((access) => {
      const grants = access?.grants?.map((it) => [it.grantee, it.grantor, it.privileges, it.options])
      return `${access?.owner} ${grants?.join(';')}`
    })
    .join()
}

function accessesOf(definition: AnyDefinition): readonly (Access | undefined)[] {
  return [definition.access, 'databaseAccess' in definition ? definition.databaseAccess : undefined]
}

export function hasAccess(definition: AnyDefinition | undefined): boolean {
  return definition !== undefined && accessesOf(definition).some((access) => access !== undefined)
}

/** The role objects that a definition names as owner, grantee or grantor. */
export function rolesNamedIn(definition: AnyDefinition, definitions: Definitions): readonly number[] {
  const named = accessesOf(definition).flatMap((access) => [
    access?.owner ?? PUBLIC_ROLE,
    ...(access?.grants?.flatMap(({ grantee, grantor }) => [grantee, grantor]) ?? []),
  ])
  if ('author' in definition && definition.author !== undefined) named.push(definition.author)
  if ('triggers' in definition) named.push(...triggersOf(definition).map(({ author }) => author))
  for (const policy of 'rowSecurity' in definition ? policiesOf(definition) : [])
    named.push(...policy.roles, ...conditionsOfPolicy(policy).map(({ author }) => author))
  return [...new Set(named)].filter((oid) => definitions.objectByOid(oid)?.kind === 'role')
}
