/**
 * Searches for the inputs of a write plan: the keys of the rows that it matches, or the rows of its INSERT … SELECT.
 * A point read finds a few keys, and a scan all others. After a long scan, the search repeatedly reads what has
 * changed, until apply can evaluate the little that remains.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { RowSink } from '../../api/sql.ts'
import type { Row } from '../../engine/state/store.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { InMemoryRows } from '../../sql/executor/operators/row-source.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { evaluateHoisted } from '../../sql/expression-binder/hoist.ts'
import { type AccessPath, chooseAccessPath, isNarrowed } from '../../sql/planner/access-path.ts'
import { estimatorOfValues } from '../../sql/planner/table-estimator.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { sizeOfValue } from '../../sql/types/value-codec.ts'
import { type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { InsertedRow, SearchSnapshot, WriteInputs } from '../../sql/write-format/write-plan.ts'
import { type ComputedRows, evaluateAll, type TargetAccess } from '../../sql/write-plan/prepared-write.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import type { StatementCall } from '../call.ts'
import { estimatesFor } from '../host.ts'
import { ENTRIES_MAX, pointRead, targetOfPath } from '../reads/point-read.ts'
import { type QueryDeps, runSelect } from '../reads/select.ts'
import { cached } from '../runtime/cached.ts'
import { guardKeyspace } from '../scans/keyspace-guard.ts'
import { metered, type QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import { filtersOf } from '../scans/reads.ts'

/** The most rounds of a search. A table that needs more changes faster than it can be read. */
const ROUNDS = 20

/** After so many executions of a plan that has no lookup, it is considered again. */
const SKIPPED_LOOKUPS = 64
/** A lookup is planned for at least so many rows, because it is cheaper than a scan even in a small table. */
const ASSUMED_ROWS = 10_000

export interface FoundInputs extends Omit<WriteInputs, 'values'> {
  /** No read barrier has preceded the search. Its one row has a unique value, so no other can match while it does. */
  readonly isStale?: boolean
}

/**
 * Finds the inputs that a statement does not contain itself: its target keys, or the rows to insert. It is called again
 * if apply has found that too much had changed.
 */
export type InputFinder = () => Pauses<FoundInputs>

interface KeySearch {
  readonly deps: QueryDeps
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
  deps: QueryDeps,
  call: StatementCall,
  access: TargetAccess,
  frame: EvalFrame,
  limit: KeySearch['limit'],
): InputFinder {
  const search: KeySearch = { deps, call, access, frame, limit, keys: new Set(), found: null, rounds: 0 }
  return () => (search.found === null ? lookUp(search) : findKeys(search))
}

/** A point read has a bounded cost, so one path serves the executions of a plan until it has too many rows. */
const lookupOf = cached((_access: TargetAccess) => ({ path: null as AccessPath | null, skipped: 0 }))

/** Unlike in searchPath(), the values affect only the estimates, so the path is right for any others. */
function lookupPath({ deps, call, access: { table, condition }, frame }: KeySearch): AccessPath | null {
  const rows = call.tables.rowsOf(table.id)
  const tableRows = Math.max(rows, ASSUMED_ROWS)
  const estimator = estimatorOfValues(table, estimatesFor(deps.host, call), frame.values)
  const path = chooseAccessPath(table, {
    where: condition,
    order: null,
    take: Number.POSITIVE_INFINITY,
    tableRows,
    estimator,
    holds: (part, test) => part.kind === 'constant' && test(part.value),
  })
  const isWide = estimator.hasStatistics && (path.rows * rows) / tableRows > ENTRIES_MAX
  return isNarrowed(path) && path.union.length === 0 && !isWide ? path : null
}

function* lookUp(search: KeySearch): Pauses<FoundInputs> {
  const { deps, call, access, frame } = search
  const { table } = access
  if (table.kind === 'stream' || call.transaction?.allowsFastPath(table.id) === false)
    return yield* findKeys(search)
  const lookup = lookupOf(access)
  if (lookup.path === null && lookup.skipped++ % SKIPPED_LOOKUPS === 0) lookup.path = lookupPath(search)
  if (lookup.path === null) return yield* findKeys(search)
  const { tables } = deps.host.group.state
  const target = targetOfPath(table, lookup.path, call.actor.owner, frame)
  const options = deps.reads.optionsOf(call, [table])
  const isUnique = target !== null && 'indexed' in target && !('from' in target.indexed)
  const mayBeStale = isUnique && !call.hints.needsFreshSearch && options.consistency !== 'stale'
  // A stale state serves only to find a row. That there is none, or an error, needs a barrier.
  for (let isStale = mayBeStale; ; isStale = false) {
    const rows =
      target &&
      (yield* pointRead(table, target, call, isStale ? { ...options, consistency: 'stale' } : options))
    if (rows === null) {
      lookup.path = null
      return yield* findKeys(search)
    }
    const found = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
    const keys: ByteString[] = []
    const matches = matcherOf(search)
    const filter = new InMemoryRows(rows, (row) => matches(row) && keys.push(keySuffix(row.key)))
    try {
      if (rows.length > 0) yield* deps.reads.runAtOnce(call, () => metered(filter, frame.context))
    } catch (thrown) {
      if (!isStale) throw thrown
    }
    checkCount(search.limit, keys.length)
    if (!isStale || keys.length > 0) return { rows: [], keys, found, isStale }
  }
}

/** Tells whether the stored row matches. */
function matcherOf({ access: { table, condition }, frame }: KeySearch): (stored: Row) => boolean {
  const filters = condition === null ? [] : filtersOf(condition)
  const row = new StoredRow(frame.context.meter)
  return ({ key, value }) => {
    frame.context.beginRow?.()
    row.set(table, key, value)
    return filters.every(({ holds }) => holds(row, frame) === true)
  }
}

function* findKeys(search: KeySearch): Pauses<FoundInputs> {
  const { table } = search.access
  let found = search.found ?? (yield* scan(search))
  const { tables } = search.deps.host.group.state
  const changesSince = (): number => tables.changesOf(table.id) - found.changes
  // Apply may have asked for another round because of a layer with few rows (L7).
  let changes = search.found === null ? changesSince() : Number.POSITIVE_INFINITY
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
  // Operators may take over, and need to know only whether they can lock the rows.
  const counted = limit === 'read' ? Number.POSITIVE_INFINITY : limits.sqlCommitRows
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
  const { table } = access
  const { context } = frame
  const { tables } = deps.host.group.state
  const keyspace = TableKeyspace.visibleTo(call.actor.owner, table)
  const matches = matcherOf(search)
  let found = { seq, changes: 0 }
  let changed: ReturnType<typeof readChange>[] = []
  let matching: ByteString[] = []
  const visitChange: VisitBorrowedRow = ({ value }) => {
    if (changed.push(readChange(value)) <= limits.sqlFollowedChanges) return true
    throw new SqlFailure('SEARCH_OVERTAKEN', [table.name])
  }
  const visitRow: VisitBorrowedRow = (row) => {
    if (matches(row)) matching.push(keySuffix(row.key))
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

interface InsertSelect {
  readonly deps: QueryDeps
  readonly call: StatementCall
  readonly computed: ComputedRows
  readonly context: StatementContext
  readonly limit: RowLimitName
}

/**
 * INSERT … SELECT whose query must run on the gateway first. Its rows are sent with the write plan, which applies only
 * if the source table has not changed meanwhile (Q10).
 */
export function insertSelectFinder(insert: InsertSelect): InputFinder {
  const rounds = { left: ROUNDS }
  return () => findRows(insert, rounds)
}

function* findRows(insert: InsertSelect, rounds: { left: number }): Pauses<FoundInputs> {
  const { table } = insert.computed
  const { group } = insert.deps.host
  const changes = (): number => (table === null ? 0 : group.state.tables.changesOf(table.id))
  // In a table with owners, most changes are to other owners' rows, so the check is left to apply.
  const isCheckedHere = !(table !== null && isOwned(table)) && insert.call.transaction === null
  while (rounds.left-- > 0) {
    // The last `_seq` of a state that is no newer than the one that will be read.
    const found = { seq: group.state.tables.lastSeq, changes: changes() }
    const rows = yield* selectRows(insert)
    if (!isCheckedHere || changes() === found.changes) return { rows, keys: [], found }
  }
  throw new StatementFailure(new SqlFailure('SEARCH_OVERTAKEN', [table?.name ?? '']))
}

/** Runs the query, which may be endless, as far as its rows fit a write plan. */
function* selectRows({ deps, call: given, computed, context, limit }: InsertSelect): Pauses<InsertedRow[]> {
  let rows: InsertedRow[] = []
  let bytes = 0
  const tooManyBytes = (): SqlFailure =>
    new SqlFailure('TOO_MANY_BYTES', [`${bytes}`, `${limits.sqlChangedBytes}`])
  const add: RowSink['add'] = (row) => {
    if (rows.length === limits[limit]) throw tooManyRows(limit)
    // A few thousand wide rows would otherwise exhaust the query's memory before the batches take over.
    if (bytes > limits.sqlChangedBytes) throw tooManyBytes()
    const values = evaluateAll(computed.columns, { values: row, context })
    rows.push({ form: 0, values })
    const size = values.reduce<number>((sum, value) => sum + sizeOfValue(value), 0)
    bytes += size
    return size
  }
  const openSink = (): RowSink => {
    rows = []
    bytes = 0
    return { isInternal: true, add }
  }
  const call = { ...given, parsed: { ...given.parsed, statement: computed.select }, rows: openSink }
  const { plan: prepared, inputs } = deps.selects.get(call)
  context.beginRow?.()
  const values = evaluateHoisted(prepared.plan.taken, { values: inputs.values, context })
  yield* runSelect(deps.host, deps.reads, call, prepared, { values, context })
  if (bytes > limits.sqlChangedBytes) throw new StatementFailure(tooManyBytes())
  return rows
}
