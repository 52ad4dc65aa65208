/**
 * The guard of a dry run without a scratch copy, which inserts rows into the target and rolls them back. No rollback
 * undoes the advance of a sequence, and a trigger or a check could need rows that were not kept.
 */
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { targetIn } from '../infinity.ts'
import { runSql, type TransferSqlResult } from '../tables/sql-requests.ts'
import { hasTriggersQuery, type TransferTableName } from '../tables/table.ts'
import type { TransferStats, TransferTask } from '../task.ts'

export const ONLY_TYPES = 'The dry run checked only the types of'
export const TOO_LARGE_TO_TRY = `${ONLY_TYPES} rows that are too large to try`

/** Whether a row can be tried, given how many of its columns have a value. It warns if not. */
export type TrialGuard = (valueCount: number) => boolean

/** `table` is SQL text. A query fails if the table is new, or if the cluster is too old to have such objects. */
export async function trialGuard(
  tally: TransferStats,
  table: string,
  query: (sql: string) => Promise<TransferSqlResult>,
): Promise<TrialGuard> {
  const countOf = async (sql: string): Promise<number> => (await query(sql)).results[0]?.rows?.length ?? 0
  let hasCode = false
  for (const queryOf of [hasTriggersQuery, hiddenPartitionsQuery, readingChecksQuery])
    hasCode ||= (await countOf(queryOf(table))) > 0
  const needed = hasCode ? Number.POSITIVE_INFINITY : await countOf(requiredColumnsQuery(table))
  const rows = hasCode
    ? 'rows that a trigger or the function of a check would see'
    : 'rows whose defaults could advance a sequence'
  return (valueCount) => {
    if (valueCount < needed) tally.warn(`${ONLY_TYPES} ${rows}, in ${table}`)
    return valueCount >= needed
  }
}

export function trialGuardOf({ link, tally }: TransferTask, table: TransferTableName): Promise<TrialGuard> {
  const target = targetIn('postgres', table)
  return trialGuard(tally, target.table, (sql) => runSql(link, { sql, ...dialectOf(target) }, 'read'))
}

export function countValues(values: readonly unknown[]): number {
  return values.filter((value) => value !== undefined).length
}

/** The catalogs may hide a partition, with its triggers and checks, from anyone but an administrator. */
function hiddenPartitionsQuery(table: string): string {
  return `SELECT 1 FROM pg_class WHERE oid = ${quoteLiteral(table)}::regclass AND relkind = 'p'
    AND current_setting('is_superuser') = 'off'`
}

/** The checks of a table, its partitions and its domains that call a function which may read tables. */
function readingChecksQuery(table: string): string {
  const oid = `${quoteLiteral(table)}::regclass`
  return `SELECT 1 FROM pg_constraint c JOIN pg_depend ON classid = 'pg_constraint'::regclass AND objid = c.oid
    JOIN pg_proc p ON refclassid = 'pg_proc'::regclass AND refobjid = p.oid
    WHERE provolatile <> 'i' AND (conrelid = ${oid}
      OR conrelid IN (SELECT inhrelid FROM pg_inherits WHERE inhparent = ${oid})
      OR contypid IN (SELECT atttypid FROM pg_attribute WHERE attrelid = ${oid}))`
}

/** The columns that take values, if the default of one of them or of its domain may advance a sequence. */
function requiredColumnsQuery(table: string): string {
  const oid = `${quoteLiteral(table)}::regclass`
  const columns = `SELECT 1 FROM pg_attribute WHERE attrelid = ${oid} AND attnum > 0 AND NOT attisdropped`
  return `${columns} AND attgenerated = '' AND EXISTS (${columns} AND attidentity <> '' UNION ALL
    ${columns} AND NOT atthasdef AND atttypid IN (SELECT oid FROM pg_type WHERE typdefault LIKE '%(%') UNION ALL
    SELECT 1 FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
    WHERE adrelid = ${oid} AND refobjid <> adrelid AND refclassid <> 'pg_type'::regclass)`
}
