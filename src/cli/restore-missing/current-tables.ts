/** Table matching: maps the backup's tables to the running cluster's. Names can be reused, creation times cannot. */

export interface RestoreTableName {
  readonly namespace: string
  readonly name: string
}

export interface KnownTable extends RestoreTableName {
  /** Formatted like `created_at` in system.tables. */
  readonly createdAt: string
}

/** null: the table was dropped. `taken`: it was dropped, and an older table was renamed to its name. */
export type CurrentTable = KnownTable | null | 'taken'

/** The result is keyed by nameOf() of the backup's tables. `backup` and `running` must list all tables. */
export function currentTables(
  backup: readonly KnownTable[],
  running: readonly KnownTable[],
): ReadonlyMap<string, CurrentTable> {
  const runningByName = new Map(running.map((table) => [nameOf(table), table]))
  const backupByName = new Map(backup.map((table) => [nameOf(table), table]))
  const identities = new Set(backup.map(identityOf))
  // Tables created in the same millisecond, on either side, are ambiguous and are left out.
  const renamed = uniqueByIdentity(running.filter((table) => !isSame(table, backupByName.get(nameOf(table)))))
  const wanted = uniqueByIdentity(backup.filter((table) => !isSame(table, runningByName.get(nameOf(table)))))
  const currentOf = (table: KnownTable): CurrentTable => {
    const named = runningByName.get(nameOf(table))
    if (isSame(table, named)) return named ?? null
    const other = wanted.has(identityOf(table)) ? renamed.get(identityOf(table)) : undefined
    if (other !== undefined) return other
    if (named === undefined) return null
    return identities.has(identityOf(named)) ? 'taken' : named
  }
  return new Map(backup.map((table) => [nameOf(table), currentOf(table)]))
}

/** Names are case-insensitive. */
export function nameOf({ namespace, name }: RestoreTableName): string {
  return `${namespace}.${name}`.toLowerCase()
}

/** The namespace is part of the identity, because a table never moves to another one. */
function identityOf({ namespace, createdAt }: KnownTable): string {
  return `${namespace.toLowerCase()} ${createdAt}`
}

function isSame(table: KnownTable, other: KnownTable | undefined): boolean {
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
