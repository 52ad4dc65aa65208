/** Policy DDL (F28): computes the definition of a table with a new, changed or dropped policy. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { TableDefinition } from '../schema/definition.ts'
import { type PolicyDefinition, policiesOf, type RowSecurity, withRowSecurity } from '../schema/policies.ts'

export function findPolicy(table: TableDefinition, { text }: Name): PolicyDefinition | undefined {
  return policiesOf(table).find(({ name }) => name === text)
}

/** Throws SqlFailure if there is none. */
export function policyNamed(table: TableDefinition, name: Name): PolicyDefinition {
  const found = findPolicy(table, name)
  if (found !== undefined) return found
  throw new SqlFailure('UNKNOWN_POLICY', [name.text, table.name], name.at)
}

/** Like withRowSecurity(), but throws SqlFailure for a table that cannot have it. */
export function securedTable(table: TableDefinition, change: Partial<RowSecurity>): TableDefinition {
  const changed = withRowSecurity(table, change)
  if (changed.rowSecurity === undefined || table.kind === 'shared') return changed
  const what = `row-level security on a ${table.kind.toUpperCase()} table`
  throw new SqlFailure('NOT_SUPPORTED', [what, 'it already shows each user only their rows'])
}

/** Puts `policy` in the place of `old`. Either may be absent. Throws SqlFailure. */
export function withPolicy(
  table: TableDefinition,
  old: PolicyDefinition | undefined,
  policy?: PolicyDefinition,
): TableDefinition {
  const others = policiesOf(table).filter((each) => each !== old)
  if (policy === undefined) return withRowSecurity(table, { policies: others })
  if (others.some(({ name }) => name === policy.name))
    throw new SqlFailure('POLICY_EXISTS', [policy.name, table.name])
  if (others.length >= limits.sqlPolicies)
    throw new SqlFailure('SCHEMA_LIMIT', ['policies on a table', `${limits.sqlPolicies}`, 'sqlPolicies'])
  const policies = [...others, policy].sort((a, b) => Buffer.from(a.name).compare(Buffer.from(b.name)))
  return securedTable(table, { policies })
}
