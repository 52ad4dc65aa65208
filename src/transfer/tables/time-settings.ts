/** What decides how an import reads times: the stored time zone, and the dialect that has created a column. */
import { alwaysQuoted } from '../../sql/functions/quotes.ts'
import { foldName } from '../../sql/names/name-match.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { targetIn } from '../infinity.ts'
import { elementOf } from './date-order.ts'
import { runSql } from './sql-requests.ts'
import type { TransferColumn, TransferTable } from './table.ts'

const UNDEFINED_COLUMN = '42703'

/** Makes the link use the time zone that this user's sessions in the database start with, and returns it. */
export async function useStoredTimeZone(link: ClusterLink, database: string): Promise<string> {
  link.honorTimeZone()
  const sql = "SELECT current_setting('timezone')"
  const { results } = await runSql(link, { sql, ...dialectOf({ dialect: 'postgres', database }) }, 'read')
  // A cluster that is too old to answer stores no settings.
  return `${results[0]?.rows?.[0]?.[0] ?? 'UTC'}`
}

/** The timestamp columns that `postgres` has created. They ignore the zone of a value, which `classic` converts. */
export async function localTimeColumns(
  link: ClusterLink,
  table: TransferTable,
): Promise<Set<TransferColumn>> {
  const target = targetIn('postgres', table)
  const found = new Set<TransferColumn>()
  for (const column of table.columns.filter(({ type }) => elementOf(type).kind === 'timestamp')) {
    // P2: no catalog shows the dialect to all users, but only a name from `classic` also matches in another case.
    const lower = foldName(column.name)
    const other = lower === column.name ? lower.replace(/[a-z]/, (letter) => letter.toUpperCase()) : lower
    const sql = `SELECT ${alwaysQuoted(other)} FROM ${target.table} LIMIT 0`
    const isLocal =
      table.columns.some(({ name }) => name === other) ||
      (await runSql(link, { sql, ...dialectOf(target) }, 'read')).refusal?.state === UNDEFINED_COLUMN
    if (isLocal) found.add(column)
  }
  return found
}
