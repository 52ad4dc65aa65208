/** The DDL of one object, and its place in a restore. */

import type { Dialect } from '../environment.ts'
import type { SchemaObject } from '../schema/objects.ts'

/** Only an object from `classic`, which cannot grant, has separate `privileges`. They include a schema's comment. */
const AFTER_ROWS = [
  'foreign key',
  'check',
  'partition',
  'row security',
  'privileges',
  'trigger',
  'default privileges',
  'refresh',
  'settings',
] as const

export interface ObjectDdl {
  readonly kind:
    | SchemaObject['kind']
    | 'namespace'
    | 'table'
    | 'membership'
    | 'dropped schema'
    | (typeof AFTER_ROWS)[number]
  /** 0 in a schema from before cluster version 12. */
  readonly oid: number
  /** '' for a database or a namespace. A publication has the name of its database here. */
  readonly namespace: string
  readonly name: string
  /** The statements must run in this dialect and database. */
  readonly dialect: Dialect
  readonly database: string
  /** The first creates the object. There are none for the sequence of an identity column, which its table creates. */
  readonly statements: readonly string[]
  /** The OIDs of the objects that it needs. For a foreign key they are its table and then the referenced one. */
  readonly dependsOn: readonly number[]
  /** A cluster version before 12 can run the statements. */
  readonly isClassic: boolean
  /** What the statements do not reproduce, or ''. */
  readonly warning: string
}

export type DdlScript = Pick<ObjectDdl, 'statements' | 'dialect' | 'database'>

/** Whether it is added to its first dependency after the rows, as a constraint or trigger is to its table. */
export function isAddedAfterRows({ kind }: Pick<ObjectDdl, 'kind'>): boolean {
  return AFTER_ROWS.some((each) => each === kind)
}

/** Triggers and policies, which may need any other object. */
export function isTableCode({ kind }: Pick<ObjectDdl, 'kind'>): boolean {
  return kind === 'trigger' || kind === 'row security'
}

/** The views, routines and publications that follow the tables in `all`, and whatever needs one of those or a table. */
export function createdAfterTables(all: readonly ObjectDdl[]): ReadonlySet<ObjectDdl> {
  const late = new Set<ObjectDdl>()
  const oids = new Set(all.flatMap(({ kind, oid }) => (kind === 'table' ? oid : [])))
  for (const object of all.slice(all.findIndex(({ kind }) => kind === 'table') + 1)) {
    const { kind, oid, dependsOn } = object
    if (kind === 'table' || isAddedAfterRows(object)) continue
    const isLate = kind === 'view' || kind === 'routine' || kind === 'publication'
    if (!isLate && !dependsOn.some((needed) => oids.has(needed))) continue
    late.add(object)
    oids.add(oid)
  }
  return late
}

/** The objects that those in `wanted` need, directly or not, and those themselves. The order of `all` is kept. */
export function withDependencies<Item extends Pick<ObjectDdl, 'oid' | 'dependsOn'>>(
  all: readonly Item[],
  wanted: readonly Item[],
): Item[] {
  const byOid = new Map(all.map((item) => [item.oid, item]))
  const found = new Set(wanted)
  for (const { dependsOn } of found) {
    for (const item of dependsOn.map((oid) => byOid.get(oid))) if (item !== undefined) found.add(item)
  }
  return all.filter((item) => found.has(item))
}

/**
 * F15: a table can need a routine that needs another table. This returns, for each such table, the tables and the
 * objects of `late` that must precede it. A table therefore has a longer list than any table in its list.
 */
export function latePrerequisites<Item extends ObjectDdl>(
  all: readonly Item[],
  late: ReadonlySet<ObjectDdl>,
): ReadonlyMap<number, readonly Item[]> {
  const oids = new Set([...late].map(({ oid }) => oid))
  const tables = all.filter(
    ({ kind, dependsOn }) => kind === 'table' && dependsOn.some((oid) => oids.has(oid)),
  )
  const isLate = (each: Item): boolean => each.kind === 'table' || late.has(each)
  return new Map(tables.map((table) => [table.oid, withDependencies(all, [table]).filter(isLate)]))
}
