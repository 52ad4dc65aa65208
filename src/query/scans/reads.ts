/**
 * SqlReads: the resources that SQL reads on one node share, and the snapshots that serve them. A state is pinned after
 * an ordinary read barrier, so it is at least as new as the one that a read would have seen.
 */

import type { Actor } from '../../api/actor.ts'
import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group, SnapshotOptions } from '../../api/group.ts'
import { clusterError, type StatementError } from '../../api/sql.ts'
import type { WriteSet } from '../../engine/write-plans/write-set.ts'
import { assert, must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { type Slice, WeighedSlice } from '../../lib/slice.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { compileRowList } from '../../sql/executor/operators/row-lists.ts'
import { entryFilter, spanSkipper } from '../../sql/executor/operators/search-filters.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { EvalFrame, Expression, StatementContext } from '../../sql/expression/expression.ts'
import { NO_PAUSE, type PauseReason, type Pauses } from '../../sql/expression/pauses.ts'
import { conjunctsOf } from '../../sql/expression-binder/conditions.ts'
import { searchPath } from '../../sql/planner/search-path.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type Definitions, isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { type CatalogView, estimatesFor, isSerializable, type QueryHost } from '../host.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { cached } from '../runtime/cached.ts'
import { currentDriver } from '../runtime/driver.ts'
import { SchemaIdPool } from '../runtime/id-pool.ts'
import { SMALL_VALUES_BYTES } from '../runtime/kept-values.ts'
import { NodeIds } from '../runtime/node-ids.ts'
import { absentShard, NeedsTransaction, Restart } from '../runtime/outcome.ts'
import { PausedQueries } from '../runtime/paused-queries.ts'
import { queryMemoryPool, type SqlMemoryPool } from '../runtime/query-memory.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { RunningStatement } from '../runtime/running-statement.ts'
import { readBarrier } from '../waits.ts'
import { ExportedSnapshots } from './exported-snapshots.ts'
import { expiredSeqs, pin, pinGroups, type QuerySnapshots } from './group-snapshots.ts'
import type { ReadableState } from './keyspace-guard.ts'
import { finished, metered, type QueryCaller, type QueryExecution, QueryTask } from './query-task.ts'
import type { SharedSnapshot } from './shared-snapshot.ts'
import { scanByAccess } from './table-scan.ts'
import { withoutExpiredRows } from './unexpired-rows.ts'

/** Creates the execution for a pinned state. `ready` resumes it after 'waiting'. May throw SqlFailure. */
export type BeginRead = (state: ReadableState, ready: () => void) => QueryExecution

export interface RowSearch {
  readonly call: ReadCaller & { readonly tables: CatalogView }
  readonly table: TableDefinition
  /** Refers to columns by id; null matches every row. */
  readonly condition: Expression | null
  /** Rows with lower primary keys are skipped. */
  readonly from: ByteString
  readonly frame: EvalFrame
  /** Called at the start and on every restart. Rows that `visit` got earlier must be discarded. */
  readonly begin: () => void
  /** Gets each match in key order, and returns false to stop. `row` is reused for the next match. */
  readonly visit: (storageKey: ByteString, row: StoredRow) => boolean
}

/** Identifies the state that a search has read. */
export interface SearchedState {
  /** The last `_seq` assigned, and the table's change count. */
  readonly seq: number
  readonly changes: number
}

export interface ReadDeps {
  readonly host: QueryHost
  readonly reads: SqlReads
}

/** The compiled conjuncts of a search's condition. */
export const filtersOf = cached((condition: Expression) =>
  conjunctsOf(condition).map((one) => ({ expression: one, holds: compileRowList(one) ?? compile(one) })),
)

export class SqlReads {
  readonly memory: SqlMemoryPool
  readonly paused: PausedQueries
  readonly exported: ExportedSnapshots
  /** For queries that generate ids. */
  readonly ids: NodeIds
  readonly schemaIds: SchemaIdPool
  readonly #host: QueryHost
  /** By group. They differ only in their host and their ids. */
  readonly #ofGroups: WeakMap<QueryHost, SqlReads>

  constructor(host: QueryHost, sibling?: SqlReads) {
    this.#host = host
    this.#ofGroups = sibling === undefined ? new WeakMap() : sibling.#ofGroups
    this.#ofGroups.set(host, this)
    this.paused = sibling?.paused ?? new PausedQueries(host.clock)
    this.exported = sibling?.exported ?? new ExportedSnapshots(host)
    this.memory = sibling?.memory ?? queryMemoryPool(host.clientBytes, this.paused)
    this.ids = new NodeIds(host.group)
    this.schemaIds = sibling?.schemaIds ?? new SchemaIdPool(host.group)
  }

  /** The reads of another group. */
  of(host: QueryHost): SqlReads {
    return this.#ofGroups.get(host) ?? new SqlReads(host, this)
  }

  /**
   * Runs on a pinned state of this group. Throws Restart if `table` is no longer the planned definition there. If the
   * pin is evicted, the read is retried once.
   */
  *pinned(caller: ReadCaller, table: TableDefinition | null, begin: BeginRead): Pauses {
    const { count, isShard } = this.#host.group.state.sharding
    if (table !== null && count > 0 && isOwned(table) !== isShard) throw this.#wrongGroup()
    const tables = table === null ? [] : [table]
    yield* this.#read({ caller, tables, meta: null, begin: (stateOf, ready) => begin(stateOf(table), ready) })
  }

  /**
   * Like pinned(), for a step that copies or checks records in the middle of a statement. That statement has been
   * authorized and cannot start again, so the read either completes or fails. It must call no routine.
   */
  pinnedStep(caller: ReadCaller, begin: BeginRead): Pauses {
    const start: PinnedRead['begin'] = (stateOf, ready) => begin(stateOf(null), ready)
    return this.#read({ caller, tables: [], meta: null, isStep: true, begin: start })
  }

  /**
   * Like pinned(), for any number of tables, each of which is read in the group that has the caller's rows. `stateOf`
   * must be called at once.
   */
  pinnedTables(
    caller: ReadCaller,
    tables: readonly TableDefinition[],
    begin: PinnedRead['begin'],
    shared: SharedSnapshot | null = null,
  ): Pauses {
    const { hosts } = this.#host
    const id = tables.some(isOwned) ? hosts.idOfOwner(caller.actor.owner) : META_GROUP
    const first = hosts.require(id)
    const meta = first === hosts.meta || tables.every(isOwned) ? null : hosts.meta.group
    return this.of(first).#read({ caller, tables, meta, begin, shared })
  }

  /** Runs in time slices on data that is already in memory. */
  *run(caller: QueryCaller, begin: (ready: () => void) => QueryExecution): Pauses {
    try {
      yield* new QueryTask(this.#host, this.paused, caller, false).run(begin)
    } catch (thrown) {
      throw this.#failureOf(thrown)
    }
  }

  /** Like run(), for a generator. It finds its slice in the scheduler, and its `ready` in currentDriver(). */
  *inSlices<Result>(caller: QueryCaller, work: Pauses<Result>, context?: StatementContext): Pauses<Result> {
    let last: IteratorResult<PauseReason, Result> | undefined
    const step: QueryExecution['step'] = (slice) => {
      context?.beginSlice?.(slice)
      last = work.next()
      return last.done ? 'done' : last.value
    }
    yield* this.run(caller, () => ({ step, close: () => work.return(undefined as Result) }))
    return last?.value as Result
  }

  /** Like run(), but starts synchronously. Most executions on a few rows also finish without a pause. */
  runAtOnce(caller: QueryCaller, begin: (ready: () => void) => QueryExecution): Pauses {
    const { control } = caller
    if (control?.failure != null) throw new StatementFailure(control.failure)
    const rest = this.#start(caller, begin, currentDriver().ready, new WeighedSlice(AT_ONCE_BYTES))
    return rest === null ? NO_PAUSE : this.run(caller, () => rest)
  }

  /** Runs synchronously to the end. Only for work that takes no longer than a command. Throws StatementFailure. */
  runNow({ options, worked }: QueryCaller, begin: () => QueryExecution): void {
    const rest = this.#start({ options, worked }, begin, () => {}, UNLIMITED)
    assert(rest === null, 'A query on rows in memory must not wait')
  }

  /** Runs one step without a task. Returns what is left to do, or null. */
  #start(
    { control, worked }: QueryCaller,
    begin: (ready: () => void) => QueryExecution,
    ready: () => void,
    slice: Slice,
  ): QueryExecution | null {
    const { clock } = this.#host
    const beganMs = clock.monotonicMs()
    try {
      const work = begin(ready)
      const outcome = work.step(slice)
      if (outcome instanceof Error) throw outcome
      if (outcome !== 'done') return work
      return (control?.sleepMs ?? 0) > 0 ? finished(work) : null
    } catch (thrown) {
      throw this.#failureOf(thrown)
    } finally {
      worked(clock.monotonicMs() - beganMs)
    }
  }

  /** Q11: counts at least `bytes` until the statement ends, unless they are few. Throws SqlFailure. */
  hold({ control, options }: QueryCaller & { readonly control: RunControl }, bytes: number): void {
    if (bytes <= SMALL_VALUES_BYTES) return
    control.statement.memory ??= this.memory.open(options.principal, Number.POSITIVE_INFINITY)
    if (bytes > control.statement.memory.bytes) control.statement.memory.resize(bytes, 'The statement')
  }

  /** Read barrier: waits until this node's applied state is as fresh as `options` require. */
  confirm(options: ExecuteOptions): Pauses {
    return readBarrier(this.#host.group, options)
  }

  /**
   * F5: the options with which the caller reads `tables`. The barrier of an enclosing statement covers only one group,
   * and does not settle the expiry of STREAM rows.
   */
  optionsOf({ options, control }: QueryCaller, tables: readonly TableDefinition[]): ExecuteOptions {
    if (control?.statement.outer?.isFresh !== true) return options
    const { hasShards } = this.#host.hosts
    const needsBarrier = tables.some((table) => table.kind === 'stream' || (hasShards && isOwned(table)))
    return needsBarrier ? options : { ...options, consistency: 'stale' }
  }

  /** Visits the matching rows of a table, all from one snapshot. */
  *searchRows({ call, table, condition, from, frame, begin, visit }: RowSearch): Pauses<SearchedState> {
    const host = this.#host
    if (host.hosts.idOfTable(table, call.actor.owner) !== host.group.id) throw this.#wrongGroup()
    const { tables } = host.group.state
    const memory = this.memory.open(call.options.principal)
    const filters = condition === null ? [] : filtersOf(condition)
    const conjuncts = filters.map(({ expression }) => expression)
    const row = new StoredRow(frame.context.meter)
    const visitRecord: VisitBorrowedRow = (record) => {
      frame.context.beginRow?.()
      row.read(table, record)
      for (const { holds } of filters) if (holds(row, frame) !== true) return true
      return visit(record.key, row)
    }
    let state: SearchedState = { seq: 0, changes: 0 }
    const scan: BeginRead = (pinned, ready) => {
      begin()
      memory.release()
      state = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
      const tableRows = call.tables.rowsOf(table.id)
      const access = searchPath(table, condition, frame.values, {
        ...estimatesFor(host, call),
        rowsOf: () => tableRows,
      })
      const entries = entryFilter(table, access, filters, frame)
      visitRecord.span = spanSkipper(table, conjuncts, frame)
      const keyspace = TableKeyspace.visibleTo(call.actor.owner, table)
      const read = {
        table,
        keyspace,
        access,
        from,
        tableRows,
        frame,
        memory,
        entries,
        isLogged: isSerializable(call),
        visit: visitRecord,
      }
      return metered(scanByAccess(read, pinned, ready), frame.context)
    }
    try {
      yield* this.pinned(call, table, scan)
      return state
    } finally {
      memory.release()
    }
  }

  errorOf(error: Error): StatementError {
    const code = errorCode(error)
    if (code === 'GONE') return { kind: 'sql', failure: new SqlFailure('STATE_GONE') }
    if (code === 'CLOSED') return clusterError('SHUTTING_DOWN')
    if (code === 'CORRUPT') return clusterError(code)
    return errorOf(this.#host, error)
  }

  /** Whatever an execution throws is final, because no SQL text may crash a node. */
  #failureOf(thrown: unknown): unknown {
    if (thrown instanceof Restart || thrown instanceof NeedsTransaction) return thrown
    return thrown instanceof StatementFailure ? thrown : new StatementFailure(this.errorOf(thrown as Error))
  }

  /** The read would find no rows there, which must never pass for an answer. */
  #wrongGroup(): unknown {
    return this.#failureOf(new Error('A table was read outside its group'))
  }

  *#read(read: PinnedRead): Pauses {
    const { control, transaction, options } = read.caller
    if (transaction?.snapshot && control && !read.isStep && needsRecentGrants(read.caller)) {
      yield* readBarrier(this.#host.hosts.meta.group, options)
      control.statement.isFresh = options.consistency === 'linearizable'
    }
    for (let wasEvicted = false; ; wasEvicted = true) {
      const snapshots = yield* this.#pin(read, wasEvicted)
      const releaseOuter = control?.statement.releaseSnapshot ?? null
      const file = transaction?.retainFile()
      try {
        const isExported = transaction?.snapshot?.exportedName !== undefined
        const task = new QueryTask(this.#host, this.paused, read.caller, true, isExported)
        return yield* task.run((ready) => this.#begin(read, snapshots, ready))
      } catch (thrown) {
        if (errorCode(thrown) !== 'GONE' || wasEvicted || control?.statement.wasEvicted)
          throw this.#failureOf(thrown)
      } finally {
        snapshots.release()
        file?.release()
        // A step can run inside the statement's query.
        if (control?.statement.releaseSnapshot) control.statement.releaseSnapshot = releaseOuter
      }
      if (read.isStep || control === undefined || (!control.statement.hasCalledRoutine && !read.shared))
        continue
      // F6: only the statement as a whole can undo what its routines have done.
      control.statement.wasEvicted = true
      throw new Restart('snapshot')
    }
  }

  #pin(read: PinnedRead, wasEvicted: boolean): Pauses<QuerySnapshots> {
    const { caller, tables, meta, shared } = read
    const { transaction, actor } = caller
    // V8 is slow to add properties to the result of a spread.
    const options = {
      isProtected: true,
      makeRoom: this.paused.freeSnapshot,
      // F5: the room that it would wait for may be that of its caller.
      hasRoom: caller.control?.statement.isInside(hasSnapshot) === true,
      ...this.optionsOf(caller, tables),
    }
    if (transaction?.snapshot == null) {
      if (shared) return this.#pinShared(read, shared, options)
      return pinGroups(this.#host.group, meta, { tables, owner: actor.owner, options })
    }
    if (transaction.host.holders.isRemoved) throw new StatementFailure(absentShard(transaction.host.group.id))
    if (transaction.host !== this.#host || meta !== null) throw this.#wrongGroup()
    if (wasEvicted) throw snapshotTooOld()
    return pinTransaction(transaction, transaction.snapshot, tables, options)
  }

  *#pinShared(
    { caller, tables, meta }: PinnedRead,
    shared: SharedSnapshot,
    options: SnapshotOptions,
  ): Pauses<QuerySnapshots> {
    const { group, hosts } = this.#host
    const { pins } = shared
    const groupOf = (table: TableDefinition | null): Group =>
      meta === null || (table !== null && isOwned(table)) ? group : meta
    for (const each of [group, meta ?? group]) {
      if (shared.isReleased || pins.has(each)) continue
      const request = {
        tables: tables.filter((table) => groupOf(table) === each),
        owner: caller.actor.owner,
        options: pins.size > 0 ? { ...options, hasRoom: true } : options,
      }
      pins.set(each, yield* pinGroups(each, null, request))
      // The rows of a group that is pinned later must still have the layout that the statement knows.
      const { definitions } = caller.transaction?.tables ?? hosts.tables
      if (shared.isReleased || (shared.tables?.definitions ?? definitions) !== definitions) shared.release()
    }
    if (shared.isReleased) throw snapshotTooOld()
    return {
      stateOf: (table) => must(pins.get(groupOf(table)), 'pin').stateOf(table),
      expired: expiredSeqs(group, tables, options),
      release: () => {},
    }
  }

  /** A statement has the meta group's definitions, whereas a reader of one shard may have that shard's copies. */
  #isCurrent(table: TableDefinition, seen: CatalogView | undefined): boolean {
    const { group, hosts } = this.#host
    if (table.kind === 'system' || isCurrent(table, (seen ?? hosts.tables).definitions)) return true
    return group.state.sharding.isShard && isCurrent(table, group.state.tables.definitions)
  }

  #begin(read: PinnedRead, snapshots: QuerySnapshots, ready: () => void): QueryExecution {
    const { caller, tables, shared, isStep } = read
    const { transaction, control } = caller
    shared?.fix(this.#host, transaction?.tables ?? this.#host.hosts.tables, transaction?.state.writeSet)
    const seen = shared?.tables ?? transaction?.tables
    if (!isStep && hasOutdatedGrants(caller.actor, this.#host.hosts.tables.definitions))
      throw new Restart('privileges')
    if (!tables.every((table) => this.#isCurrent(table, seen))) throw new Restart('schema')
    const stateOf = (table: TableDefinition | null): ReadableState => {
      const stored = snapshots.stateOf(table)
      if (table === null || table.kind === 'system') return stored
      const state = transaction?.viewOf(table.id, stored, shared?.writeSet) ?? stored
      const expiredSeq = snapshots.expired.get(table)
      return expiredSeq === undefined ? state : withoutExpiredRows(state, expiredSeq)
    }
    const giveUp = shared?.release ?? snapshots.release
    if (control !== undefined && transaction?.snapshot == null) {
      control.statement.releaseSnapshot = giveUp
      control.statement.isFresh ||=
        caller.options.consistency === 'linearizable' && this.#host === this.#host.hosts.meta
    }
    return read.begin(stateOf, ready, giveUp)
  }
}

function* pinTransaction(
  { host: { group }, state: { writeSet } }: ReadingTransaction,
  kept: NonNullable<ReadingTransaction['snapshot']>,
  tables: readonly TableDefinition[],
  options: SnapshotOptions,
): Pauses<QuerySnapshots> {
  const state = kept.open()
  if (state === null) throw snapshotTooOld()
  const isPrivate = (table: TableDefinition | null): boolean =>
    table !== null && table.kind !== 'system' && writeSet.isPrivate(table.id)
  try {
    // P23: the rows that the transaction has staged are newer than its snapshot.
    const newest = tables.some(isPrivate) ? yield* pin(group, options) : null
    return {
      stateOf: (table) => (newest !== null && isPrivate(table) ? newest : state),
      expired: expiredSeqs(group, tables, options),
      release: () => {
        kept.close()
        newest?.release()
      },
    }
  } catch (thrown) {
    kept.close()
    throw thrown
  }
}

function snapshotTooOld(): StatementFailure {
  return new StatementFailure(new SqlFailure('SNAPSHOT_TOO_OLD'))
}

function hasSnapshot({ releaseSnapshot }: RunningStatement): boolean {
  return releaseSnapshot !== null
}

/** The weight of the work that does not wait for a time slice: about two milliseconds. */
const AT_ONCE_BYTES = 128 * 1024
const UNLIMITED: Slice = { shouldContinue: () => true }

/** What a read needs of the transaction that it runs in. */
export interface ReadingTransaction {
  readonly host: QueryHost
  readonly tables: CatalogView
  readonly state: { readonly writeSet: WriteSet }
  readonly snapshot: {
    readonly isSerializable: boolean
    readonly exportedName: string | undefined
    open(): ReadableState | null
    close(): void
  } | null
  viewOf(table: number, state: ReadableState, writeSet?: WriteSet): ReadableState
  /** L1: keeps the spilled records readable until release(), also after the commit. Null if there are none. */
  retainFile(): { release(): void } | null
}

export interface ReadCaller extends QueryCaller {
  readonly transaction?: ReadingTransaction | null
  /** Determines whose rows are read. */
  readonly actor: Pick<Actor, 'owner' | 'holders'>
  readonly isRequest?: boolean
}

/**
 * F24: whether a statement must hear from the cluster although its transaction's snapshot or locks could answer it. A
 * request is one operation, so its first barrier is enough.
 */
export function needsRecentGrants({ actor, control, isRequest }: ReadCaller): boolean {
  return actor.holders !== undefined && isRequest === false && control?.statement.isFresh === false
}

interface PinnedRead {
  readonly caller: ReadCaller
  readonly tables: readonly TableDefinition[]
  /** Set if a read in a shard also has tables of the meta group. */
  readonly meta: Group | null
  readonly shared?: SharedSnapshot | null
  readonly isStep?: true
  readonly begin: (
    stateOf: (table: TableDefinition | null) => ReadableState,
    ready: () => void,
    releaseSnapshot: () => void,
  ) => QueryExecution
}

/** Whether `table` is still the definition that a statement was planned with (Q5). */
export function isCurrent(table: TableDefinition, definitions: Definitions): boolean {
  return definitions.tableById(table.id) === table
}
