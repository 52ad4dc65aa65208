/**
 * Point reads: the fast path for queries that are certain or likely to read few rows. Like GET, they run as one read
 * command on the applied state, without a pin. If there turn out to be more rows, the query restarts on a pinned state.
 */

import type { ExecuteOptions } from '../../api/execute.ts'
import type { Row } from '../../engine/state/store.ts'
import { type PointReadTarget, RowRead } from '../../engine/tables/read-rows.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { isPointLookup, keyRanges } from '../../sql/executor/key-ranges.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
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

/** Where the query finds `owner`'s rows, in key order; null if there may be too many. */
export function pointReadTarget(
  source: TableQuery,
  owner: string,
  tableRows: number,
  frame: EvalFrame,
): PointReadTarget | null {
  const { table, access, isDeleted } = source
  if (isDeleted || access.index !== null || access.union.length > 0) return null
  const isKeyLookup = isPointLookup(table, access)
  // Most of the table's rows belong to other owners, and this owner's count is not known here.
  const isSmall = isKeyLookup || isOwned(table)
  if (!isSmall && Math.min(access.rows, tableRows, spanOf(source, frame)) > ROWS_MAX) return null
  const ranges = keyRanges(table, access, frame)
  const keyspace = TableKeyspace.visibleTo(owner, table)
  if (isKeyLookup) return ranges.length > ROWS_MAX ? null : ranges.map(({ from }) => keyspace.row(from))
  const [range] = ranges
  if (range === undefined) return []
  if (ranges.length > 1) return null
  return keyspace.range(kinds.row, range.from, range.to)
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
  const writeSet = transaction?.state.writeSet
  if (writeSet?.has(table.id) === true) {
    if ('from' in target || table.kind === 'stream') return null
    if (target.some((key) => writeSet.get(key) !== undefined)) return writtenRows(writeSet, target)
  }
  const read = new RowRead(target, ROWS_MAX)
  const home = host.hosts.require(host.hosts.idOfTable(table, actor.owner))
  yield* execute(home.group, read.command, options)
  if (!isCurrent(table, tables.definitions)) throw new Restart('schema')
  if (hasOutdatedGrants(actor, host.hosts.tables.definitions)) throw new Restart('privileges')
  return read.rows
}

/** P11: a transaction has locked its own rows and their table, so it needs no read barrier for them. */
function writtenRows(writeSet: WriteSet, keys: readonly ByteString[]): Row[] | null {
  const rows: Row[] = []
  for (const key of keys) {
    const written = writeSet.get(key)
    if (written === undefined) return null
    if (written.bytes !== null) rows.push({ key, value: written.bytes })
  }
  return rows
}
