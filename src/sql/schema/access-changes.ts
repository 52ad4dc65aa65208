/** What replicas need to know of owners and grants (F2, F24): when they change, and which roles they name. */

import { type Access, type Grant, PUBLIC_ROLE } from './access.ts'
import { columnGrantsOf } from './column-grants.ts'
import {
  type Definitions,
  isTable,
  type NamespaceDefinition,
  type TableDefinition,
  triggersOf,
} from './definition.ts'
import { gatewayExpressionsOf } from './gateway-expressions.ts'
import { isMaterialized } from './materialized-views.ts'
import type { SchemaObject } from './objects.ts'
import { conditionsOfPolicy, policiesOf } from './policies.ts'

export type AnyDefinition = NamespaceDefinition | TableDefinition | SchemaObject

/** Whether a change from `before` to `after` can alter what some role may do with an existing object. */
export function changesAccess(before: AnyDefinition | null, after: AnyDefinition | null): boolean {
  if ([before, after].some((each) => each !== null && 'kind' in each && each.kind === 'role')) return true
  return before !== null && after !== null && accessText(before) !== accessText(after)
}

function accessText(definition: AnyDefinition): string {
  const textOf = (grants: readonly Grant[] | undefined): string | undefined =>
    grants?.map((it) => [it.grantee, it.grantor, it.privileges, it.options]).join(';')
  return accessesOf(definition)
    .map((access) => {
      const columns = access?.columns?.map(({ column, grants }) => `${column}:${textOf(grants)}`)
      return `${access?.owner} ${textOf(access?.grants)} ${columns?.join(' ')}`
    })
    .join()
}

function accessesOf(definition: AnyDefinition): readonly (Access | undefined)[] {
  return [definition.access, 'databaseAccess' in definition ? definition.databaseAccess : undefined]
}

export function hasAccess(definition: AnyDefinition | undefined): boolean {
  return definition !== undefined && accessesOf(definition).some((access) => access !== undefined)
}

/** The role objects that a definition names as owner, grantee, grantor or author. */
export function rolesNamedIn(definition: AnyDefinition, definitions: Definitions): readonly number[] {
  const named = accessesOf(definition).flatMap((access) => [
    access?.owner ?? PUBLIC_ROLE,
    ...rolesIn(access?.grants ?? []),
  ])
  if ('kind' in definition)
    for (const { grants } of columnGrantsOf(definition)) named.push(...rolesIn(grants))
  if ('rowSecurity' in definition) named.push(...policiesOf(definition).flatMap(({ roles }) => roles))
  named.push(...authorsIn(definition))
  return [...new Set(named)].filter((oid) => definitions.objectByOid(oid)?.kind === 'role')
}

function rolesIn(grants: readonly Grant[]): readonly number[] {
  return grants.flatMap(({ grantee, grantor }) => [grantee, grantor])
}

/** F26: the authors of the code in a definition. */
export function authorsIn(definition: AnyDefinition): readonly number[] {
  if (!('kind' in definition)) return []
  if (definition.kind === 'domain')
    return [definition.default, ...definition.checks.map(({ condition }) => condition)].flatMap(
      (stored) => stored?.gateway?.author ?? [],
    )
  if (definition.kind === 'view') {
    const { columns, triggers = [] } = definition
    const code = [definition, ...triggers, ...columns.map((column) => column.default?.gateway)]
    return code.flatMap((each) => each?.author ?? [])
  }
  if (!isTable(definition))
    return 'author' in definition && definition.author !== undefined ? [definition.author] : []
  const versions = definition.pending === undefined ? [definition] : [definition, definition.pending]
  const code = [
    ...triggersOf(definition),
    ...policiesOf(definition).flatMap(conditionsOfPolicy),
    ...(isMaterialized(definition) ? [definition.materialized.query] : []),
    ...versions.flatMap(gatewayExpressionsOf).map(({ gateway }) => gateway),
  ]
  return [...new Set(code.map(({ author }) => author))]
}
