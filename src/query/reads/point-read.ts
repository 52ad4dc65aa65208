/**
 * Point reads: the fast path for queries that are certain or likely to read few rows. Like GET, they run as one read
 * command on the applied state, without a pin. If there turn out to be more rows, the query restarts on a pinned state.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Row } from '../../engine/state/store.ts'
import { type PointReadTarget, RowRead } from '../../engine/tables/read-rows.ts'
import { EntryRow } from '../../sql/executor/entry-row.ts'
import { isPointLookup, keyRanges } from '../../sql/executor/key-ranges.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { type IndexRanges, isUniqueRanges, rangeCount } from '../../sql/planner/index-ranges.ts'
import type { TableQuery } from '../../sql/planner/plan.ts'
import { kinds, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { Restart } from '../runtime/outcome.ts'
import { isCurrent } from '../scans/reads.ts'
import { execute } from '../waits.ts'

/** The most rows that one command reads. */
const ROWS_MAX = 256
/** The most entries that it reads from a range of an index. */
export const ENTRIES_MAX = 32

/** Where the query finds `owner`'s rows; null if there may be too many, or if they must come in an index's order. */
export function pointReadTarget(
  source: TableQuery,
  owner: string,
  tableRows: number,
  frame: EvalFrame,
): PointReadTarget | null {
  const { table, access, isDeleted } = source
  if (isDeleted || access.union.length > 0) return null
  if (access.index !== null)
    return isUniqueRanges(table, access) && rangeCount(access.points) === 1
      ? targetOfPath(table, access, owner, frame)
      : null
  // Most of the table's rows belong to other owners, and this owner's count is not known here.
  const isSmall = isPointLookup(table, access) || isOwned(table)
  if (!isSmall && Math.min(access.rows, tableRows, spanOf(source, frame)) > ROWS_MAX) return null
  return targetOfPath(table, access, owner, frame)
}

/** Null if the path has too many ranges. It must not be a union. */
export function targetOfPath(
  table: TableDefinition,
  path: IndexRanges,
  owner: string,
  frame: EvalFrame,
): PointReadTarget | null {
  const { index } = path
  const ranges = keyRanges(table, path, frame)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  const [range] = ranges
  if (range === undefined) return []
  if (index === null) {
    if (isPointLookup(table, path))
      return ranges.length > ROWS_MAX ? null : ranges.map(({ from }) => keyspace.row(from))
    return ranges.length > 1 ? null : keyspace.range(kinds.row, range.from, range.to)
  }
  if (ranges.length > 1) return null
  const prefix = keyspace.index(index.id)
  const entry = new EntryRow(table, index, prefix.length)
  const [from, to] = [
    prefix + range.from,
    range.to === null ? keyspace.index(index.id + 1) : prefix + range.to,
  ]
  return {
    indexed: isUniqueRanges(table, path) ? [from] : { from, to },
    rowKeyOf: ({ key, value }) =>
      keyspace.row(entry.read({ key, bytes: value, start: 0, end: value.length }).primaryKey),
  }
}

/** The number of values between the bounds on the last key column, if that column is an integer. */
function spanOf({ table, access }: TableQuery, frame: EvalFrame): number {
  const { points, low, high } = access
  const last = table.columns.find(({ id }) => id === table.primaryKey.at(-1))
  const isLast = points.length === table.primaryKey.length - 1 && points.every(({ length }) => length === 1)
  if (!isLast || low === null || high === null || last === undefined) return Number.POSITIVE_INFINITY
  if (!['smallint', 'int', 'bigint'].includes(last.type.kind)) return Number.POSITIVE_INFINITY
  const [from, to] = [low, high].map(({ value }) =>
    value.kind === 'value' ? frame.values[value.index] : null,
  )
  return from === null || to === null ? Number.POSITIVE_INFINITY : Number(to) - Number(from) + 1
}

/** Returns the rows in key order, or null if there are too many. */
export function* pointRead(
  table: TableDefinition,
  target: PointReadTarget,
  { host, tables, transaction, actor }: StatementCall,
  options: ExecuteOptions,
): Pauses<readonly Row[] | null> {
  const writeSet = transaction?.state.writeSet.has(table.id) ? transaction.state.writeSet : undefined
  let isOwn = false
  if (writeSet !== undefined) {
    // P11: a transaction has locked its own rows and their table, so it needs no read barrier for them.
    isOwn = Array.isArray(target) && target.length > 0 && target.every((key) => writeSet.get(key))
    // A range would pass over all rows that the transaction has deleted there.
    const { changedRows, discardedRows } = writeSet.writesOf(table.id)
    const isRange = 'from' in ('indexed' in target ? target.indexed : target)
    if (table.kind === 'stream' || (isRange && changedRows + discardedRows > ROWS_MAX)) return null
  }
  const read = new RowRead(target, 'indexed' in target ? ENTRIES_MAX : ROWS_MAX, writeSet)
  const home = host.hosts.require(host.hosts.idOfTable(table, actor.owner))
  yield* execute(home.group, read.command, isOwn ? { ...options, consistency: 'stale' } : options)
  if (!isCurrent(table, tables.definitions)) throw new Restart('schema')
  if (hasOutdatedGrants(actor, host.hosts.tables.definitions)) throw new Restart('privileges')
  return read.rows
}
