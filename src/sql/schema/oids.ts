/** OIDs (P3): which numbers a definition occupies, and how a table gets those that it lacks. */

import {
  foreignKeysOf,
  type TableDefinition,
  triggersOf,
  withForeignKeys,
  withTriggers,
} from './definition.ts'
import { policiesOf, withRowSecurity } from './policies.ts'

/** As in PostgreSQL, lower OIDs belong to built-in objects. */
export const FIRST_OID = 16_384
export const LAST_OID = 0xffff_ffff
/** PostgreSQL's OIDs for the databases `template1` and `postgres`, and the schema `public`. */
export const TEMPLATE_DATABASE_OID = 1
export const DEFAULT_DATABASE_OID = 5
export const DEFAULT_NAMESPACE_OID = 2_200

/** A table occupies consecutive OIDs. These are the offsets from its own. */
export const TABLE_OIDS = { rowType: 1, primaryKeyIndex: 2, primaryKeyConstraint: 3, count: 4 } as const
/** The same for an index, whether or not it is a constraint. */
export const INDEX_OIDS = { constraint: 1, count: 2 } as const

/** The same for a composite type, which also has a row in pg_class. */
export const COMPOSITE_OIDS = { relation: 2, count: 3 } as const

/** Reserves `count` consecutive OIDs, and returns the first. */
export type TakeOids = (count: number) => number

/** A counter that starts at `next`. */
export function oidsFrom(next: number): TakeOids {
  let free = next
  return (count) => {
    free += count
    return free - count
  }
}

/** Fills in the missing OIDs. What `old`, the previous version, already had keeps its OID. */
export function withOids(
  table: TableDefinition,
  old: TableDefinition | null,
  take: TakeOids,
): TableDefinition {
  const oid = table.oid ?? old?.oid ?? take(TABLE_OIDS.count)
  const indexes = table.indexes.map((index) => ({
    ...index,
    oid: index.oid ?? old?.indexes.find(({ id }) => id === index.id)?.oid ?? take(INDEX_OIDS.count),
  }))
  const checks = table.checks.map((check) => ({
    ...check,
    oid: check.oid ?? old?.checks.find(({ name }) => name === check.name)?.oid ?? take(1),
  }))
  const keys = foreignKeysOf(table).map((key) => ({
    ...key,
    oid: key.oid ?? take(1),
    parent: key.parent || oid,
  }))
  const triggers = triggersOf(table).map((trigger) => ({ ...trigger, oid: trigger.oid ?? take(1) }))
  const policies = policiesOf(table).map((policy) => ({ ...policy, oid: policy.oid ?? take(1) }))
  const numbered = withRowSecurity(
    withTriggers(withForeignKeys({ ...table, oid, indexes, checks }, keys), triggers),
    { policies },
  )
  return table.pending === undefined
    ? numbered
    : { ...numbered, pending: withOids(table.pending, numbered, take) }
}

/** The OIDs of a table and of its indexes, constraints, triggers and policies. */
export function oidsOfTable({
  oid,
  indexes,
  checks,
  foreignKeys = [],
  triggers = [],
  rowSecurity,
}: TableDefinition): readonly number[] {
  return [
    ...consecutive(oid, TABLE_OIDS.count),
    ...indexes.flatMap((index) => consecutive(index.oid, INDEX_OIDS.count)),
    ...[...checks, ...foreignKeys, ...triggers, ...policiesOf({ rowSecurity })].flatMap((part) =>
      consecutive(part.oid, 1),
    ),
  ]
}

export function consecutive(first: number | undefined, count: number): number[] {
  const oids: number[] = []
  for (let offset = 0; first !== undefined && offset < count; offset++) oids.push(first + offset)
  return oids
}
