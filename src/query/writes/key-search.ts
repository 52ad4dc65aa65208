/**
 * Key search (Q6): finds the keys of the rows that a statement matches when it does not name them. After a long
 * scan it repeatedly reads what has changed meanwhile, until so few changes remain that apply can evaluate the rest.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { EvalFrame, Evaluate } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { SearchSnapshot } from '../../sql/write-format/write-plan.ts'
import type { TargetAccess } from '../../sql/write-plan/prepared-write.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { StatementCall } from '../call.ts'
import { guardKeyspace } from '../scans/keyspace-guard.ts'
import { metered, type QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { allowsLayers } from '../write-sets/private-tables.ts'
import type { FoundInputs, InputFinder, WriteDeps } from './statement-part.ts'

/** The most catch-up rounds. A table that needs more changes faster than it can be read. */
const ROUNDS = 20

interface KeySearch {
  readonly deps: WriteDeps
  readonly call: StatementCall
  readonly access: TargetAccess
  /** It has the values of the plan. */
  readonly frame: EvalFrame
  readonly limit: RowLimitName | 'read'
  readonly keys: Set<ByteString>
  /** The state in which `keys` match; null before the scan. */
  found: SearchSnapshot | null
  rounds: number
}

export function keyFinder(
  deps: WriteDeps,
  call: StatementCall,
  access: TargetAccess,
  frame: EvalFrame,
  limit: KeySearch['limit'],
): InputFinder {
  const search: KeySearch = { deps, call, access, frame, limit, keys: new Set(), found: null, rounds: 0 }
  return () => findKeys(search)
}

function* findKeys(search: KeySearch): Pauses<FoundInputs> {
  const { table } = search.access
  let found = search.found ?? (yield* scan(search))
  const { tables } = search.deps.host.group.state
  const changesSince = (): number => tables.changesOf(table.id) - found.changes
  let changes = changesSince()
  // P15: in a transaction, rows that have come to match since the search are not targets.
  while (changes >= limits.sqlChangesSince / 2 && search.call.transaction === null) {
    if (++search.rounds > ROUNDS) throw new StatementFailure(new SqlFailure('SEARCH_OVERTAKEN', [table.name]))
    const round = yield* readChanges(search, found.seq)
    found = round.found
    // The table's counter includes other owners, so this round's number of changes is the estimate.
    changes = isOwned(table) ? round.count : changesSince()
  }
  search.found = found
  return { rows: [], keys: [...search.keys].sort(), found }
}

function* scan({
  deps,
  call,
  access: { table, condition },
  frame,
  limit,
  keys,
}: KeySearch): Pauses<SearchSnapshot> {
  // Matches beyond the limit of one statement are counted but not kept.
  let count = 0
  let bytes = 0
  // L2: a query write takes over, and needs to know only whether it can lock the rows.
  const counted =
    limit === 'sqlChangedRows' && allowsLayers(call) ? limits.sqlCommitRows : Number.POSITIVE_INFINITY
  const found = yield* deps.reads.searchRows({
    call,
    table,
    condition,
    from: '',
    frame,
    begin: () => {
      keys.clear()
      count = 0
      bytes = 0
    },
    visit: (storageKey, { size }) => {
      bytes += size
      if (++count <= mostRows(limit)) keys.add(keySuffix(storageKey))
      return count <= counted
    },
  })
  if (count > counted) throw new StatementFailure(tooManyRows('sqlCommitRows'))
  checkCount(limit, count)
  // Every node holds all these rows in memory at once when it applies the write plan.
  if (bytes > limits.sqlFoundBytes)
    throw new StatementFailure(new SqlFailure('TOO_MUCH_FOUND', [`${bytes}`, `${limits.sqlFoundBytes}`]))
  return found
}

/** One round: brings the keys up to date with the changes after `seq`, and counts those. */
function* readChanges(search: KeySearch, seq: number): Pauses<{ found: SearchSnapshot; count: number }> {
  const { deps, call, access, frame, keys } = search
  const { table, condition } = access
  const { context } = frame
  const { tables } = deps.host.group.state
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, table)
  const matches: Evaluate = condition === null ? () => true : compile(condition)
  const row = new StoredRow(context.meter)
  let found = { seq, changes: 0 }
  let changed: ReturnType<typeof readChange>[] = []
  let matching: ByteString[] = []
  const visitChange: VisitBorrowedRow = ({ value }) => {
    if (changed.push(readChange(value)) <= limits.sqlFollowedChanges) return true
    throw new SqlFailure('SEARCH_OVERTAKEN', [table.name])
  }
  const visitRow: VisitBorrowedRow = ({ key, value }) => {
    context.beginRow?.()
    if (matches(row.set(table, key, value), frame) === true) matching.push(keySuffix(key))
    return true
  }
  yield* deps.reads.pinned(call, table, (pinned, ready) => {
    found = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
    changed = []
    matching = []
    const state = guardKeyspace(keyspace, pinned)
    const changes = new RangeScan(state, [{ ...keyspace.changes(seq), reverse: false }], visitChange, ready)
    let rows: QueryExecution | null = null
    const step: QueryExecution['step'] = (slice) => {
      if (rows === null) {
        const outcome = changes.step(slice)
        if (outcome !== 'done') return outcome
        const live = changed.flatMap(({ isDeletion, key }) => (isDeletion ? [] : keyspace.row(key)))
        const ranges = live.map((from) => ({ from, to: `${from}\0`, reverse: false }))
        rows = new RangeScan(state, ranges, visitRow, ready)
      }
      return rows.step(slice)
    }
    return metered({ step }, context)
  })
  for (const { key } of changed) keys.delete(key)
  for (const key of matching) keys.add(key)
  checkCount(search.limit, keys.size)
  return { found, count: changed.length }
}

function mostRows(limit: KeySearch['limit']): number {
  return limits[limit === 'read' ? 'sqlChangedRows' : limit]
}

function checkCount(limit: KeySearch['limit'], count: number): void {
  const most = mostRows(limit)
  if (count <= most) return
  throw new StatementFailure(
    limit === 'read' ? new SqlFailure('TOO_MANY_READ', [`${count}`, `${most}`]) : tooManyRows(limit, count),
  )
}
