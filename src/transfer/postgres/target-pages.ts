/** The pages of a query over a whole table of the target. Each fits into the timeout of one request. */
import { quoteLiteral } from '../../sql/functions/quotes.ts'
import type { SqlText } from '../tables/sql-requests.ts'
import { interruptedError } from '../task.ts'
import { rowsIn } from './import-target.ts'
import type { PostgresMigration } from './migration.ts'
import type { SqlTextRows } from './source-connection.ts'

/** The first page is small, because the size of the rows is not known yet. The others aim at PAGE_MS. */
const FIRST_PAGE_ROWS = 2_000
const PAGE_MS = 3_000
/** Without a primary key, each page costs a scan of the table, so pages take longer. */
const KEYLESS_PAGE_MS = 20_000
const FIRST_KEYLESS_PAGE_ROWS = 200_000
const keysOf = (
  table: string,
): string => `SELECT 't.' || quote_ident(attname), format_type(atttypid, atttypmod)
  FROM pg_constraint, unnest(conkey) WITH ORDINALITY k (number, place), pg_attribute
  WHERE conrelid = ${quoteLiteral(table)}::regclass AND contype = 'p'
    AND attrelid = conrelid AND attnum = number ORDER BY place`

/** `query` returns the SQL for the rows of `t` that meet a condition. The table must not change meanwhile. */
export async function* targetPages(
  { task, target }: PostgresMigration,
  table: string,
  query: (condition: string) => string,
): AsyncGenerator<SqlTextRows> {
  const primaryKey = await target.rows(keysOf(table))
  const isKeyed = primaryKey.length > 0
  const keys = isKeyed ? primaryKey : [['t._seq', 'bigint']]
  const names = keys.map(([name]) => name)
  const bound = (operator: string, values: readonly SqlText[] | undefined): string => {
    const literals = values?.map((value, at) => `${quoteLiteral(value as string)}::${keys[at]?.[1]}`)
    return literals === undefined ? 'true' : `(${names}) ${operator} (${literals})`
  }
  let size = isKeyed ? FIRST_PAGE_ROWS : FIRST_KEYLESS_PAGE_ROWS
  let last: readonly SqlText[] | undefined
  for (;;) {
    if (task.stop.aborted) throw interruptedError()
    const after = bound('>', last)
    const [end] = await target.rows(
      `SELECT ${names.map((name, at) => `${name}::text AS "${at}"`)} FROM ${table} t
        WHERE ${after} ORDER BY ${names} OFFSET ${size - 1} LIMIT 1`,
    )
    const sinceMs = performance.now()
    const result = await target.query(query(`${after} AND ${bound('<=', end)}`))
    if (result.refusal !== null && /^(?:5[37]|72)/.test(result.refusal.state) && size > 1) {
      size = Math.ceil(size / 8)
      continue
    }
    yield rowsIn(result)
    if (end === undefined) return
    last = end
    const factor = (isKeyed ? PAGE_MS : KEYLESS_PAGE_MS) / (performance.now() - sinceMs)
    size = Math.ceil(size * Math.min(4, isKeyed ? factor : Math.max(1, factor)))
  }
}
