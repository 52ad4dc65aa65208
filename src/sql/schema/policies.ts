/** Row-level security (F28), as a table's definition stores it. From cluster version 17 on. */

import type { Dependency } from './definition-parts.ts'
import type { ViewDefinition } from './objects.ts'

/** Indexes into this list are stored, so its order must never change. */
export const POLICY_COMMANDS = ['all', 'select', 'insert', 'update', 'delete'] as const
export type PolicyCommand = (typeof POLICY_COMMANDS)[number]

/** F1: it is stored like the view SELECT true FROM table WHERE (condition). */
export interface PolicyCondition
  extends Pick<
    ViewDefinition,
    'text' | 'sources' | 'references' | 'functionRows' | 'dependsOn' | 'searchPath' | 'timeZone'
  > {
  /** F26: who wrote it. */
  readonly author: number
}

export interface PolicyDefinition {
  /** It is absent until the change is applied. */
  readonly oid?: number
  /** Unique in its table. */
  readonly name: string
  readonly comment?: string
  readonly command: PolicyCommand
  readonly isRestrictive: boolean
  /** Their OIDs, or only PUBLIC_ROLE. */
  readonly roles: readonly number[]
  readonly using?: PolicyCondition | undefined
  readonly check?: PolicyCondition | undefined
}

export interface RowSecurity {
  readonly isEnabled: boolean
  /** The policies bind the table's owner too. */
  readonly isForced: boolean
  /** Sorted by name, which is the order in which new rows are checked. */
  readonly policies: readonly PolicyDefinition[]
}

interface SecuredDefinition {
  readonly rowSecurity?: RowSecurity | undefined
}

export function policiesOf({ rowSecurity }: SecuredDefinition): readonly PolicyDefinition[] {
  return rowSecurity?.policies ?? []
}

/** A table that does not use row-level security has no such field, as it must before cluster version 17. */
export function withRowSecurity<Table extends SecuredDefinition>(
  table: Table,
  change: Partial<RowSecurity>,
): Table {
  const { rowSecurity: old, ...rest } = table
  const rowSecurity = { isEnabled: false, isForced: false, policies: [], ...old, ...change }
  const isUsed = rowSecurity.isEnabled || rowSecurity.isForced || rowSecurity.policies.length > 0
  return (isUsed ? { ...rest, rowSecurity } : rest) as Table
}

/** DROP OWNED: as in PostgreSQL, a policy goes with the last of its roles. */
export function withoutPolicyRoles<Table extends SecuredDefinition>(
  table: Table,
  dropped: ReadonlySet<number>,
): Table {
  const policies = policiesOf(table).map((policy) => ({
    ...policy,
    roles: policy.roles.filter((oid) => !dropped.has(oid)),
  }))
  return withRowSecurity(table, { policies: policies.filter(({ roles }) => roles.length > 0) })
}

export function conditionsOfPolicy({ using, check }: PolicyDefinition): readonly PolicyCondition[] {
  return [using, check].filter((condition) => condition !== undefined)
}

export function policyDependencies(policy: PolicyDefinition): readonly Dependency[] {
  return conditionsOfPolicy(policy).flatMap(({ dependsOn }) => dependsOn)
}

/** `namespace` is that of its table. */
export function conditionView(condition: PolicyCondition, namespace: string): ViewDefinition {
  const dialect = 'postgres'
  const identity = { kind: 'view', oid: 0, namespace, name: '', dialect, queryDialect: dialect } as const
  return { ...identity, columns: [], expandsStars: true, ...condition }
}
