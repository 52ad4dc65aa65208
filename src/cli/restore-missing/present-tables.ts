/** Table matching: maps the backup's tables to the running cluster's. Names can be reused, creation times cannot. */

export interface TableName {
  readonly namespace: string
  readonly name: string
}

export interface KnownTable extends TableName {
  /** Formatted like `created_at` in system.tables. */
  readonly createdAt: string
}

/** null: the table was dropped. `taken`: it was dropped, and an older table was renamed to its name. */
export type Present = KnownTable | null | 'taken'

/** The result is keyed by nameOf() of the backup's tables. `backup` and `running` must list all tables. */
export function presentTables(
  backup: readonly KnownTable[],
  running: readonly KnownTable[],
): ReadonlyMap<string, Present> {
  const runningByName = new Map(running.map((table) => [nameOf(table), table]))
  const backupByName = new Map(backup.map((table) => [nameOf(table), table]))
  const births = new Set(backup.map(birthOf))
  // Tables created in the same millisecond, on either side, are ambiguous and are left out.
  const renamed = alone(running.filter((table) => !isSame(table, backupByName.get(nameOf(table)))))
  const wanted = alone(backup.filter((table) => !isSame(table, runningByName.get(nameOf(table)))))
  const presentOf = (table: KnownTable): Present => {
    const named = runningByName.get(nameOf(table))
    if (isSame(table, named)) return named ?? null
    const other = wanted.has(birthOf(table)) ? renamed.get(birthOf(table)) : undefined
    if (other !== undefined) return other
    if (named === undefined) return null
    return births.has(birthOf(named)) ? 'taken' : named
  }
  return new Map(backup.map((table) => [nameOf(table), presentOf(table)]))
}

/** Names are case-insensitive. */
export function nameOf({ namespace, name }: TableName): string {
  return `${namespace}.${name}`.toLowerCase()
}

/** The namespace is part of the identity, because a table never moves to another one. */
function birthOf({ namespace, createdAt }: KnownTable): string {
  return `${namespace.toLowerCase()} ${createdAt}`
}

function isSame(table: KnownTable, other: KnownTable | undefined): boolean {
  return other !== undefined && birthOf(other) === birthOf(table)
}

/** Indexes tables by identity, omitting those that share one. */
function alone(tables: readonly KnownTable[]): ReadonlyMap<string, KnownTable> {
  const found = new Map<string, KnownTable>()
  const shared = new Set<string>()
  for (const table of tables) {
    const birth = birthOf(table)
    if (found.has(birth)) shared.add(birth)
    found.set(birth, table)
  }
  for (const birth of shared) found.delete(birth)
  return found
}
