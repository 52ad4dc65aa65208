/**
 * Lost table code: the policies and triggers that DROP … CASCADE has removed from a table which still exists. Without
 * a restrictive policy, the table shows rows that it must hide.
 */

import { quoteLiteral } from '../../sql/functions/quotes.ts'
import type { ObjectDdl } from '../../sql/printer/ddl-objects.ts'
import { dialectOf, type SchemaDdl } from '../../sql/printer/object-ddl.ts'
import { type TableDefinition, triggersOf } from '../../sql/schema/definition.ts'
import { policiesOf } from '../../sql/schema/policies.ts'
import { targetIn } from '../infinity.ts'
import type { RestoreTableName } from './current-tables.ts'
import type { SqlLink } from './sql-link.ts'

const NAMES = {
  policy: 'SELECT polname::text FROM pg_policy WHERE polrelid',
  trigger: 'SELECT tgname::text FROM pg_trigger WHERE tgrelid',
} as const

/** The names that a table has in the running cluster. There are none if the table or its database is missing. */
export async function codeNamesOf(
  sql: SqlLink,
  table: RestoreTableName,
  kind: keyof typeof NAMES,
): Promise<readonly unknown[]> {
  const target = targetIn('postgres', table)
  const query = `${NAMES[kind]} = ${quoteLiteral(target.table)}::regclass`
  const outcome = await sql.run(query, [], '', dialectOf(target))
  return outcome.kind === 'done' ? (outcome.results[0]?.rows ?? []).flat() : []
}

/**
 * `table` is the backup's definition with the current name. What needs nothing in `dropped` was removed by a
 * statement of its own, and stays away.
 */
export async function lostCodeOf(
  sql: SqlLink,
  ddl: SchemaDdl,
  table: TableDefinition,
  dropped: ReadonlySet<number>,
): Promise<ObjectDdl[]> {
  const lost = async <Code extends { readonly name: string }>(
    kind: keyof typeof NAMES,
    all: readonly Code[],
    ddlOf: (code: Code) => ObjectDdl,
  ): Promise<Code[]> => {
    const affected = all.filter((code) => ddlOf(code).dependsOn.some((oid) => dropped.has(oid)))
    const present = affected.length === 0 ? [] : await codeNamesOf(sql, table, kind)
    return affected.filter(({ name }) => !present.includes(name))
  }
  const policies = await lost('policy', policiesOf(table), (policy) => ddl.policies(table, [policy]))
  const triggers = await lost(
    'trigger',
    triggersOf(table).filter(({ isInherited }) => !isInherited),
    (trigger) => ddl.trigger(table, trigger),
  )
  return [
    ...(policies.length === 0 ? [] : [ddl.policies(table, policies)]),
    ...triggers.map((trigger) => ddl.trigger(table, trigger)),
  ]
}
