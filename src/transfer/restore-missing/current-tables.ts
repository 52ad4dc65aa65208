/** Table matching: maps the backup's tables to the running cluster's. Names can be reused, creation times cannot. */

import { foldName, type Named } from '../../sql/names/name-match.ts'

export interface RestoreTableName {
  readonly namespace: string
  readonly name: string
}

export interface KnownTable extends RestoreTableName, Named {
  /** Formatted like `created_at` in system.tables. */
  readonly createdAt: string
  /** Distinguishes the tables that one transaction has created. Either both sides have it, or neither. */
  readonly oid?: number | undefined
}

/** null: the table was dropped. `taken`: it was dropped, and an older table was renamed to its name. */
export type CurrentTable = KnownTable | null | 'taken'

/** The result is keyed by nameOf() of the backup's tables. `backup` and `running` must list all tables. */
export function currentTables(
  backup: readonly KnownTable[],
  running: readonly KnownTable[],
): ReadonlyMap<string, CurrentTable> {
  const [inRunning, inBackup] = [byName(running), byName(backup)]
  const identities = new Set(backup.map(identityOf))
  // Without OIDs, tables created in the same millisecond, on either side, are left out as ambiguous.
  const renamed = uniqueByIdentity(running.filter((table) => !isSameTable(table, inBackup(table))))
  const wanted = uniqueByIdentity(backup.filter((table) => !isSameTable(table, inRunning(table))))
  const currentOf = (table: KnownTable): CurrentTable => {
    const named = inRunning(table)
    if (isSameTable(table, named)) return named ?? null
    const other = wanted.has(identityOf(table)) ? renamed.get(identityOf(table)) : undefined
    if (other !== undefined) return other
    if (named === undefined) return null
    return identities.has(identityOf(named)) ? 'taken' : named
  }
  return new Map(backup.map((table) => [nameOf(table), currentOf(table)]))
}

/** In lower case, unless `postgres` gave the name. */
export function nameOf(table: RestoreTableName & Named): string {
  return table.dialect === 'postgres' ? exactName(table) : foldName(exactName(table))
}

function exactName({ namespace, name }: RestoreTableName): string {
  return `${namespace}.${name}`
}

/** P2: an exact match wins. Otherwise case is ignored, unless one of the names was given in `postgres`. */
function byName(tables: readonly KnownTable[]): (wanted: KnownTable) => KnownTable | undefined {
  const exact = new Map(tables.map((table) => [exactName(table), table]))
  const classic = tables.filter(({ dialect }) => dialect !== 'postgres')
  const folded = new Map(classic.map((table) => [nameOf(table), table]))
  return (wanted) =>
    exact.get(exactName(wanted)) ?? (wanted.dialect === 'postgres' ? undefined : folded.get(nameOf(wanted)))
}

/** The namespace is part of the identity, because a table never moves to another one. */
function identityOf({ namespace, createdAt, oid = 0 }: KnownTable): string {
  return `${namespace.toLowerCase()} ${createdAt} ${oid}`
}

export function isSameTable(table: KnownTable, other: KnownTable | undefined): boolean {
  return other !== undefined && identityOf(other) === identityOf(table)
}

/** Indexes tables by identity, omitting those that share one. */
function uniqueByIdentity(tables: readonly KnownTable[]): ReadonlyMap<string, KnownTable> {
  const found = new Map<string, KnownTable>()
  const shared = new Set<string>()
  for (const table of tables) {
    const identity = identityOf(table)
    if (found.has(identity)) shared.add(identity)
    found.set(identity, table)
  }
  for (const identity of shared) found.delete(identity)
  return found
}
