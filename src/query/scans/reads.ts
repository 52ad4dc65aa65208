/**
 * SqlReads: the resources that SQL reads on one node share, and the snapshots that serve them. A state is pinned after
 * an ordinary read barrier, so it is at least as new as the one that a read would have seen.
 */

import type { Actor } from '../../api/actor.ts'
import { StatementFailure } from '../../api/command-error.ts'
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
import type { Pauses } from '../../sql/expression/pauses.ts'
import { conjunctsOf } from '../../sql/expression-binder/conditions.ts'
import { searchPath } from '../../sql/planner/search-path.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type Definitions, isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { PinnedState, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { type CatalogView, estimatesFor, isSerializable, type QueryHost } from '../host.ts'
import { hasOutdatedGrants } from '../privileges/holders.ts'
import { fromCallback, outcomeOf, thrownOf } from '../runtime/bridges.ts'
import { SchemaIdPool } from '../runtime/id-pool.ts'
import { SMALL_VALUES_BYTES } from '../runtime/kept-values.ts'
import { NodeIds } from '../runtime/node-ids.ts'
import {
  absentShard,
  type FailedOutcome,
  failed,
  NeedsTransaction,
  Restart,
  refusedWith,
} from '../runtime/outcome.ts'
import { PausedQueries } from '../runtime/paused-queries.ts'
import { queryMemoryPool, type SqlMemoryPool } from '../runtime/query-memory.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { readBarrier } from '../waits.ts'
import { expiredSeqs, pinGroups, type QuerySnapshots } from './group-snapshots.ts'
import type { ReadableState } from './keyspace-guard.ts'
import { finished, metered, type QueryCaller, type QueryExecution, QueryTask } from './query-task.ts'
import type { SharedSnapshot } from './shared-snapshot.ts'
import { scanByAccess } from './table-scan.ts'
import { withoutExpiredRows } from './unexpired-rows.ts'

/** 'again' means that the read is incomplete, and that its statement must be planned again. */
export type SqlReadOutcome =
  | { readonly kind: 'done' }
  | { readonly kind: 'again' }
  | { readonly kind: 'error'; readonly error: StatementError }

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

export class SqlReads {
  readonly memory: SqlMemoryPool
  readonly paused: PausedQueries
  /** For queries that generate ids. */
  readonly ids: NodeIds
  readonly schemaIds: SchemaIdPool
  readonly #host: QueryHost
  /** By group. They differ only in their host and their ids. */
  readonly #ofGroups: WeakMap<QueryHost, SqlReads>

  constructor(host: QueryHost, sibling?: SqlReads) {
    this.#host = host
    this.#ofGroups = (sibling === undefined ? new WeakMap() : sibling.#ofGroups).set(host, this)
    this.paused = sibling?.paused ?? new PausedQueries(host.clock, host.scheduler)
    this.memory = sibling?.memory ?? queryMemoryPool(host.clientBytes, this.paused)
    this.ids = new NodeIds(host.group)
    this.schemaIds = sibling?.schemaIds ?? new SchemaIdPool(host.group)
  }

  /** The reads of another group. */
  of(host: QueryHost): SqlReads {
    return this.#ofGroups.get(host) ?? new SqlReads(host, this)
  }

  /** Throws Restart if `table` is no longer the planned definition. */
  *pinned(caller: ReadCaller, table: TableDefinition | null, begin: BeginRead): Pauses {
    yield* fromCallback((done) => this.pinnedCallback(caller, table, begin, done))
  }

  *pinnedStep(caller: ReadCaller, begin: BeginRead): Pauses {
    yield* fromCallback((done) => this.pinnedStepCallback(caller, begin, done))
  }

  *run(caller: QueryCaller, begin: (ready: () => void) => QueryExecution): Pauses {
    yield* fromCallback((done) => this.runCallback(caller, begin, done))
  }

  /** Like run(), for a generator. It finds its slice in the scheduler, and its `ready` in currentDriver(). */
  *inSlices<Result>(caller: QueryCaller, work: Pauses<Result>, context?: StatementContext): Pauses<Result> {
    let last: ReturnType<typeof work.next> | undefined
    const step: QueryExecution['step'] = (slice) => {
      context?.beginSlice?.(slice)
      last = work.next()
      return last.done ? 'done' : last.value
    }
    yield* this.run(caller, () => ({ step }))
    return last?.value as Result
  }

  /** Throws StatementFailure. */
  runNow(caller: QueryCaller, work: () => QueryExecution): void {
    const outcome = this.runNowCallback(caller, work)
    if (outcome.kind !== 'done') throw thrownOf(outcome)
  }

  confirm(options: ExecuteOptions): Pauses {
    return readBarrier(this.#host.group, options)
  }

  *searchRows(search: RowSearch): Pauses<SearchedState> {
    type Found = { readonly kind: 'found'; readonly state: SearchedState }
    const found = yield* fromCallback<Found>((done) =>
      this.searchRowsCallback(search, (outcome, state) =>
        done(outcome.kind === 'done' ? { kind: 'found', state } : outcome),
      ),
    )
    return found.state
  }

  #outcomeOf(thrown: unknown): SqlReadOutcome {
    if (thrown instanceof Restart || thrown instanceof NeedsTransaction) return outcomeOf(this.#host, thrown)
    return { kind: 'error', error: this.errorOf(thrown as Error) }
  }

  /**
   * Runs on a pinned state of this group in which `table`, if given, is still the planned definition. If the pin is
   * evicted, the read is retried once.
   */
  pinnedCallback(
    caller: ReadCaller,
    table: TableDefinition | null,
    begin: BeginRead,
    done: (outcome: SqlReadOutcome) => void,
  ): void {
    const { count, isShard } = this.#host.group.state.sharding
    if (table !== null && count > 0 && isOwned(table) !== isShard) return done(this.#wrongGroup())
    const tables = table === null ? [] : [table]
    this.#attempt(
      { caller, tables, meta: null, begin: (stateOf, ready) => begin(stateOf(table), ready), done },
      false,
    )
  }

  /**
   * Like pinned(), for a step that copies or checks records in the middle of a statement. That statement has been
   * authorized and cannot start again, so the read either completes or fails. It must call no routine.
   */
  pinnedStepCallback(
    caller: ReadCaller,
    begin: BeginRead,
    done: (failure: FailedOutcome | null) => void,
  ): void {
    const end = (outcome: SqlReadOutcome): void => {
      assert(outcome.kind !== 'again', 'A step of a statement cannot start it again')
      done(outcome.kind === 'done' ? null : outcome)
    }
    const start: PinnedRead['begin'] = (stateOf, ready) => begin(stateOf(null), ready)
    this.#attempt({ caller, tables: [], meta: null, isStep: true, begin: start, done: end }, false)
  }

  /**
   * Like pinned(), for any number of tables, each of which is read in the group that has the caller's rows. `stateOf`
   * must be called at once.
   */
  pinnedTables(
    caller: ReadCaller,
    tables: readonly TableDefinition[],
    begin: PinnedRead['begin'],
    done: (outcome: SqlReadOutcome) => void,
    shared: SharedSnapshot | null = null,
  ): void {
    const { hosts } = this.#host
    const id = tables.some(isOwned) ? hosts.idOfOwner(caller.actor.owner) : META_GROUP
    const first = hosts.serving(id)
    if (first === undefined) return done(absentShard(id))
    const meta = first === hosts.meta || tables.every(isOwned) ? null : hosts.meta.group
    this.of(first).#attempt({ caller, tables, meta, begin, done, shared }, false)
  }

  /** Runs in time slices on data that is already in memory. */
  runCallback(
    caller: QueryCaller,
    begin: (ready: () => void) => QueryExecution,
    done: (outcome: SqlReadOutcome) => void,
  ): void {
    new QueryTask(this.#host, this.paused, caller, false, (error) =>
      done(error === null ? { kind: 'done' } : this.#outcomeOf(error)),
    ).start(begin)
  }

  /** Like run(), but starts synchronously. Most executions on a few rows also finish within the call. */
  runAtOnce(caller: QueryCaller, begin: () => QueryExecution, done: (outcome: SqlReadOutcome) => void): void {
    const { clock } = this.#host
    const beganMs = clock.monotonicMs()
    let work: QueryExecution
    let outcome: ReturnType<QueryExecution['step']>
    try {
      if (caller.control?.failure != null) throw caller.control.failure
      work = begin()
      outcome = work.step(new WeighedSlice(AT_ONCE_BYTES))
    } catch (error) {
      outcome = error as Error
    }
    caller.worked(clock.monotonicMs() - beganMs)
    if (outcome instanceof Error) done({ kind: 'error', error: this.errorOf(outcome) })
    else if (outcome !== 'done') this.runCallback(caller, () => work, done)
    else if ((caller.control?.sleepMs ?? 0) > 0) this.runCallback(caller, () => finished(work), done)
    else done({ kind: 'done' })
  }

  /** Runs synchronously to the end. Only for work that takes no longer than a command. */
  runNowCallback({ worked }: QueryCaller, work: () => QueryExecution): SqlReadOutcome {
    const { clock } = this.#host
    const beganMs = clock.monotonicMs()
    try {
      const outcome = work().step(UNLIMITED)
      assert(outcome === 'done', 'A query on rows in memory must not wait')
      return { kind: 'done' }
    } catch (error) {
      return { kind: 'error', error: this.errorOf(error as Error) }
    } finally {
      worked(clock.monotonicMs() - beganMs)
    }
  }

  /** Q11: counts at least `bytes` until the statement ends, unless they are few. Throws SqlFailure. */
  hold({ control, options }: QueryCaller & { readonly control: RunControl }, bytes: number): void {
    if (bytes <= SMALL_VALUES_BYTES) return
    control.memory ??= this.memory.open(options.principal, Number.POSITIVE_INFINITY)
    if (bytes > control.memory.bytes) control.memory.resize(bytes, 'The statement')
  }

  /** Read barrier: waits until this node's applied state is as fresh as `options` require. */
  confirmCallback(options: ExecuteOptions, done: (error: StatementError | null) => void): void {
    this.#host.group.readBarrier(options, (error) => done(error === null ? null : clusterError(error)))
  }

  /**
   * F5: the options with which the caller reads `tables`. The barrier of an enclosing statement covers only one group,
   * and does not settle the expiry of STREAM rows.
   */
  optionsOf({ options, control }: QueryCaller, tables: readonly TableDefinition[]): ExecuteOptions {
    if (control?.outer?.isFresh !== true) return options
    const { hasShards } = this.#host.hosts
    const needsBarrier = tables.some((table) => table.kind === 'stream' || (hasShards && isOwned(table)))
    return needsBarrier ? options : { ...options, consistency: 'stale' }
  }

  /** Visits the matching rows of a table, all from one snapshot. */
  searchRowsCallback(
    { call, table, condition, from, frame, begin, visit }: RowSearch,
    done: (outcome: SqlReadOutcome, state: SearchedState) => void,
  ): void {
    const host = this.#host
    if (host.hosts.idOfTable(table, call.actor.owner) !== host.group.id)
      return done(this.#wrongGroup(), { seq: 0, changes: 0 })
    const { tables } = host.group.state
    const memory = this.memory.open(call.options.principal)
    const conjuncts = condition === null ? [] : conjunctsOf(condition)
    const filters = conjuncts.map((one) => ({ expression: one, holds: compileRowList(one) ?? compile(one) }))
    const row = new StoredRow(frame.context.meter)
    const visitRecord: VisitBorrowedRow = (record) => {
      frame.context.beginRow?.()
      row.read(table, record)
      for (const { holds } of filters) if (holds(row, frame) !== true) return true
      return visit(record.key, row)
    }
    let state: SearchedState = { seq: 0, changes: 0 }
    this.pinnedCallback(
      call,
      table,
      (pinned, ready) => {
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
      },
      (outcome) => {
        memory.release()
        done(outcome, state)
      },
    )
  }

  errorOf(error: Error): StatementError {
    if (error instanceof SqlFailure) return { kind: 'sql', failure: error }
    if (error instanceof StatementFailure) return error.error
    const code = errorCode(error)
    if (code === 'GONE') return { kind: 'sql', failure: new SqlFailure('STATE_GONE') }
    if (code === 'CLOSED') return clusterError('SHUTTING_DOWN')
    if (code === 'CORRUPT') return clusterError(code)
    this.#host.onBug(error)
    return clusterError('INTERNAL')
  }

  /** The read would find no rows there, which must never pass for an answer. */
  #wrongGroup(): SqlReadOutcome {
    return { kind: 'error', error: this.errorOf(new Error('A table was read outside its group')) }
  }

  #attempt(read: PinnedRead, wasEvicted: boolean): void {
    const { caller, tables, meta, done } = read
    const { transaction, actor } = caller
    const { group } = this.#host
    // V8 is slow to add properties to the result of a spread.
    const options = {
      isProtected: true,
      makeRoom: this.paused.freeSnapshot,
      // F5: the room that it would wait for may be that of its caller.
      hasRoom: caller.control?.isInside(hasSnapshot) === true,
      ...this.optionsOf(caller, tables),
    }
    if (transaction?.snapshot == null) {
      if (read.shared) return this.#pinShared(read, read.shared, options)
      return pinGroups(group, meta, { tables, owner: actor.owner, options }, (snapshots) =>
        typeof snapshots === 'string'
          ? done(refusedWith(snapshots))
          : this.#start(read, snapshots, wasEvicted),
      )
    }
    if (transaction.host.holders.isRemoved) return done(absentShard(transaction.host.group.id))
    if (transaction.host !== this.#host || meta !== null) return done(this.#wrongGroup())
    const kept = transaction.snapshot
    const state = wasEvicted ? null : kept.open()
    if (state === null) return done(failed(new SqlFailure('SNAPSHOT_TOO_OLD')))
    const isPrivate = (table: TableDefinition | null): boolean =>
      table !== null && table.kind !== 'system' && transaction.state.writeSet.isPrivate(table.id)
    const start = (newest: PinnedState | null): void => {
      const release = (): void => {
        kept.close()
        newest?.release()
      }
      const stateOf: QuerySnapshots['stateOf'] = (table) =>
        newest !== null && isPrivate(table) ? newest : state
      this.#start(read, { stateOf, expired: expiredSeqs(group, tables, options), release }, false)
    }
    if (!tables.some(isPrivate)) return start(null)
    // P23: the rows that the transaction has staged are newer than its snapshot.
    group.snapshot(options, (newest) => {
      if (typeof newest !== 'string') return start(newest)
      kept.close()
      done(refusedWith(newest))
    })
  }

  #pinShared(read: PinnedRead, shared: SharedSnapshot, options: SnapshotOptions): void {
    const { caller, tables, meta, done } = read
    const { group } = this.#host
    const { pins } = shared
    if (shared.isReleased) return done(failed(new SqlFailure('SNAPSHOT_TOO_OLD')))
    const groupOf = (table: TableDefinition | null): Group =>
      meta === null || (table !== null && isOwned(table)) ? group : meta
    const missing = [group, meta ?? group].find((each) => !pins.has(each))
    if (missing === undefined) {
      const stateOf: QuerySnapshots['stateOf'] = (table) =>
        must(pins.get(groupOf(table)), 'pin').stateOf(table)
      return this.#start(
        read,
        { stateOf, expired: expiredSeqs(group, tables, options), release: () => {} },
        false,
      )
    }
    const request = {
      tables: tables.filter((table) => groupOf(table) === missing),
      owner: caller.actor.owner,
      options: pins.size > 0 ? { ...options, hasRoom: true } : options,
    }
    pinGroups(missing, null, request, (pin) => {
      if (typeof pin === 'string') return done(refusedWith(pin))
      pins.set(missing, pin)
      // The rows of a group that is pinned later must still have the layout that the statement knows.
      const { definitions } = caller.transaction?.tables ?? this.#host.hosts.tables
      if (shared.isReleased || (shared.tables?.definitions ?? definitions) !== definitions) shared.release()
      this.#pinShared(read, shared, options)
    })
  }

  /** A statement has the meta group's definitions, whereas a reader of one shard may have that shard's copies. */
  #isCurrent(table: TableDefinition, seen: CatalogView | undefined): boolean {
    const { group, hosts } = this.#host
    if (table.kind === 'system' || isCurrent(table, (seen ?? hosts.tables).definitions)) return true
    return group.state.sharding.isShard && isCurrent(table, group.state.tables.definitions)
  }

  #start(read: PinnedRead, snapshots: QuerySnapshots, wasEvicted: boolean): void {
    const { caller, tables, begin, done, shared, isStep } = read
    const { transaction, control } = caller
    const { release, expired } = snapshots
    shared?.fix(transaction?.tables ?? this.#host.hosts.tables, transaction?.state.writeSet)
    const seen = shared?.tables ?? transaction?.tables
    const isOutdated = !isStep && hasOutdatedGrants(caller.actor, this.#host.hosts.tables.definitions)
    if (isOutdated || !tables.every((table) => this.#isCurrent(table, seen))) {
      release()
      return done({ kind: 'again' })
    }
    const stateOf = (table: TableDefinition | null): ReadableState => {
      const stored = snapshots.stateOf(table)
      if (table === null || table.kind === 'system') return stored
      const state = transaction?.viewOf(table.id, stored, shared?.writeSet) ?? stored
      const expiredSeq = expired.get(table)
      return expiredSeq === undefined ? state : withoutExpiredRows(state, expiredSeq)
    }
    const releaseOuter = control?.releaseSnapshot ?? null
    const giveUp = shared?.release ?? release
    if (control !== undefined && transaction?.snapshot == null) {
      control.releaseSnapshot = giveUp
      control.isFresh ||=
        caller.options.consistency === 'linearizable' && this.#host === this.#host.hosts.meta
    }
    new QueryTask(this.#host, this.paused, caller, true, (failure) => {
      release()
      // A step can run inside the statement's query, which may have been canceled meanwhile.
      if (control?.releaseSnapshot) control.releaseSnapshot = releaseOuter
      if (failure === null) return done({ kind: 'done' })
      if (errorCode(failure) !== 'GONE' || wasEvicted || control?.wasEvicted)
        return done(this.#outcomeOf(failure))
      if (isStep || control === undefined || (!control.hasCalledRoutine && !shared))
        return this.#attempt(read, true)
      // F6: only the statement as a whole can undo what its routines have done.
      control.wasEvicted = true
      done({ kind: 'again' })
    }).start((ready) => begin(stateOf, ready, giveUp))
  }
}

function hasSnapshot({ releaseSnapshot }: RunControl): boolean {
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
  readonly snapshot: { readonly isSerializable: boolean; open(): ReadableState | null; close(): void } | null
  viewOf(table: number, state: ReadableState, writeSet?: WriteSet): ReadableState
}

export interface ReadCaller extends QueryCaller {
  readonly transaction?: ReadingTransaction | null
  /** Determines whose rows are read. */
  readonly actor: Pick<Actor, 'owner' | 'holders'>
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
  readonly done: (outcome: SqlReadOutcome) => void
}

/** Whether `table` is still the definition that a statement was planned with (Q5). */
export function isCurrent(table: TableDefinition, definitions: Definitions): boolean {
  return definitions.tableById(table.id) === table
}
