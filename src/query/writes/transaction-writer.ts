/**
 * TransactionWriter: locks and writes the rows of one attempt of a query, through local runs of its transaction. The
 * query's task waits meanwhile. Operators reach it through a TriggerWriter, and RowWriter describes the shared methods.
 */

import type { StatementError } from '../../api/sql.ts'
import { type LockRequest, modeCovers, rowLock } from '../../engine/locks/lock-request.ts'
import { WriteBudget } from '../../engine/write-plans/budget.ts'
import type { CompiledInsert, DeferredConflict } from '../../engine/write-plans/compiled.ts'
import { NewRow } from '../../engine/write-plans/new-row.ts'
import { hasProvisionalKey } from '../../engine/write-plans/private-context.ts'
import type { ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { changeRows } from '../../engine/write-plans/run.ts'
import type { KeyedChange } from '../../engine/write-plans/table-rows.ts'
import { isSameVersion, type WriteSet } from '../../engine/write-plans/write-set.ts'
import { type ByteString, copyToKeep } from '../../lib/bytes.ts'
import type { RowMark } from '../../sql/binder/bound-query.ts'
import { actionsRunCode, eventsOfOperation, withTriggerAssignments } from '../../sql/binder/fired-triggers.ts'
import type { RowOperation } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues, RowConflict, TargetRow } from '../../sql/executor/operators/row-writer.ts'
import { WRITE_OPERATOR } from '../../sql/executor/operators/write-rows.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import { detached, NO_ROW } from '../../sql/expression/compile.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import {
  type Definitions,
  ROW_KEY_COLUMN,
  SEQ_COLUMN,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { isLargeCommit, rowLimitOf, tooExpensive } from '../../sql/write-format/row-limit.ts'
import type { TransactionCall } from '../call.ts'
import { mayReadAllRows } from '../privileges/row-security.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import { QueryRequests, type WaitingQuery } from '../runtime/query-requests.ts'
import type { RunningStatement } from '../runtime/running-statement.ts'
import { holderOf } from '../session/session-holder.ts'
import { lock } from '../waits.ts'
import { inHalves } from '../write-sets/halves.ts'
import type { LocalWork } from '../write-sets/local-run.ts'
import { runLocally } from '../write-sets/local-run.ts'
import { isResourceError, isSizeError } from '../write-sets/size-errors.ts'
import { stageIfDue } from '../write-sets/staging.ts'
import { planTables, workOf } from '../write-sets/work.ts'
import { assignmentsOf } from './cell-assignments.ts'
import { postponeKeys, writeInBatches } from './in-place-batches.ts'
import { endLargeWrite } from './large-write.ts'
import type { LateTableLocks } from './late-table-locks.ts'
import type { PlanWork } from './plan-batches.ts'
import { proposalShape } from './row-completer.ts'

const OPERATOR = 'The locked and written rows'
/** The memory of a row that is kept, apart from its key and bytes. */
const ROW_BYTES = 200
const NO_INPUTS = { values: [], rows: [], keys: [], found: null }

type LockTarget = Pick<RowMark, 'table' | 'strength' | 'wait'>

/** The newest versions of locked rows, by storage key, as they are with `writeSet`. */
interface LockedRows {
  readonly strength: RowMark['strength']
  readonly writeSet: WriteSet
  readonly newest: ReadonlyMap<ByteString, Tuple>
}

export interface UncheckedChanges {
  readonly write: RowOperation
  readonly changes: KeyedChange[]
}

/** A row as it is, and as a write would leave it. */
interface RowVersions {
  readonly before: Tuple | null
  readonly after: Tuple | null
}

export function cascadesToTriggers(definitions: Definitions, write: RowOperation): boolean {
  return actionsRunCode(definitions, eventsOfOperation(write).map(withTriggerAssignments))
}

/** Runs `work` locally, with the clock of the statement, which has passed a read barrier or is about to. */
export function runOnTables<T>(call: TransactionCall, nowMicros: number, work: PlanWork<T>): Pauses<T> {
  const run: LocalWork<T> = (context, statement) => {
    const tables = planTables(context, call, new WriteBudget(rowLimitOf(call.environment)))
    return work(tables, { values: [], context: { ...statement, nowMicros } })
  }
  return runLocally(call, run, true)
}

export class TransactionWriter {
  /** The table locks that the statement has yet to take. They go with its first request. */
  tableLocks: LateTableLocks | null = null
  /** The query has looked for rows with SKIP LOCKED. */
  isPoll = false
  /** The id of the table that a large statement writes; otherwise null. */
  readonly #largeTable: number | null
  /** P23: a large statement begins with all rows of its table staged, so a higher `_seq` marks one that it wrote. */
  readonly #lastSeq: number
  readonly #call: TransactionCall
  readonly #context: StatementContext
  readonly #requests: QueryRequests
  readonly #memory: QueryMemory
  readonly #relations: RunningStatement['relations']
  readonly #counts = new Map<RowOperation, number>()
  /** By storage key. As in PostgreSQL, one statement writes a row only once. */
  readonly #written = new Set<ByteString>()
  /** P12: foreign keys must hold only after all writes of the statement. */
  readonly unchecked: UncheckedChanges[] = []
  /** As the statement or action found it. A row that differs from it and is not in #written has a nested change. */
  #foundWrites: WriteSet
  /** The updates and deletes that have begun, by table id. */
  readonly #changing = new Map<number, RowOperation>()
  /** The rows that lock() has last read, and their memory. */
  #locked: LockedRows | null = null
  #lockedBytes = 0
  /** The most rows that one step was to write. */
  #offeredRows = 0

  constructor(
    call: TransactionCall,
    context: StatementContext,
    query: WaitingQuery,
    largeTable: number | null,
  ) {
    const { host, reads } = call.transaction
    this.#largeTable = largeTable
    this.#lastSeq = this.isLarge ? host.group.state.tables.lastSeq : Number.POSITIVE_INFINITY
    this.#foundWrites = call.transaction.state.writeSet
    this.#call = call
    this.#relations = call.control.statement.relations
    this.#context = context
    this.#requests = new QueryRequests(reads.paused, call, query)
    this.#memory = reads.memory.open(call.options.principal)
  }

  get isLarge(): boolean {
    return this.#largeTable !== null
  }

  /** The newest schema, which local runs use. */
  get definitions(): Definitions {
    return this.#call.transaction.schema.newest
  }

  get hasRivals(): boolean {
    const own = (this.#call.session.holder?.lockCount ?? 0) > 0 ? 1 : 0
    return this.#call.transaction.host.group.state.locks.stats.holders > own
  }

  countOf(write: RowOperation): number {
    return this.#counts.get(write) ?? 0
  }

  beginWrite(write: RowOperation): void {
    const { statement } = this.#call.control
    const { relations } = statement
    // F5: no query names the table of an action, but nested statements must not change its definition either.
    if (!relations.some(({ relation, use }) => relation.oid === write.table.oid && use === 'write to'))
      statement.relations = [...relations, { relation: write.table, use: 'write to', at: -1 }]
    if (write.verb !== 'insert') this.#changing.set(write.table.id, write)
    if (write.table.id === this.#largeTable) this.#call.transaction.batchedTable = write.table
  }

  mayReadAllRows(table: TableDefinition): boolean {
    return mayReadAllRows(this.#call.actor, this.#call.definitions, table)
  }

  /** F8: an action is a statement of its own, and may write the same rows again. */
  beginAction(): void {
    this.#written.clear()
    this.#foundWrites = this.#call.transaction.state.writeSet
  }

  /** Must follow the last write. */
  *finish(): Pauses {
    if (!this.isLarge) return
    this.#call.transaction.batchedTable = null
    yield* this.#request(endLargeWrite(workOf(this.#call)))
  }

  *endBatch(): Pauses {
    this.#written.clear()
    this.#memory.take(this.#lockedBytes - this.#memory.bytes, OPERATOR)
    // Cascades may have filled tables that are not private.
    const { excess } = this.#call.transaction
    if (excess !== null) throw excess
    yield* this.#request(stageIfDue(workOf(this.#call)))
  }

  close(): void {
    this.#memory.release()
    this.#call.control.statement.relations = this.#relations
    if (this.isLarge) this.#call.transaction.batchedTable = null
  }

  /** The statement is planned again if the table has changed. */
  lockTable({ id, version }: TableDefinition): Pauses {
    return this.run((tables) => tables.open(id, version).lockTable())
  }

  needsLocks({ table, wait }: RowMark): boolean {
    this.isPoll ||= wait === 'skip locked'
    return !this.#isBatched(table)
  }

  hasWritten(key: ByteString): boolean {
    return this.#written.has(key)
  }

  *lock(mark: LockTarget, keys: readonly ByteString[], most: number): Pauses<readonly (Tuple | null)[]> {
    const { table, strength, wait } = mark
    const tried = wait === 'wait' ? keys : yield* this.#tryLocks(mark, keys, most)
    const wanted = tried.filter((key): key is ByteString => key !== null && this.#isUnwritten(table, key))
    if (wanted.length === 0) return tried.map(() => null)
    const known = wanted.length === tried.length ? this.#stillLocked(wanted, strength) : null
    const newest = known ?? (yield* this.#lockAndRead(mark, wanted))
    return tried.map((key) => newest.get(key ?? '') ?? null)
  }

  /** The update of a job queue locks the rows that its subquery has just locked. Only KEY SHARE lets them change. */
  #stillLocked(keys: readonly ByteString[], strength: RowMark['strength']): LockedRows['newest'] | null {
    const last = this.#locked
    if (last?.writeSet !== this.#call.transaction.state.writeSet || last.strength === 'key share') return null
    return modeCovers(last.strength, strength) && keys.every((key) => last.newest.has(key))
      ? last.newest
      : null
  }

  *#lockAndRead(
    { table, strength }: LockTarget,
    wanted: readonly ByteString[],
  ): Pauses<LockedRows['newest']> {
    if (this.tableLocks !== null)
      yield* this.#lockTables(
        wanted.filter((key) => !hasProvisionalKey(table, key)).map((key) => rowLock(key, strength)),
      )
    const keyspace = this.#keyspaceOf(table)
    const prefix = keyspace.row('')
    const own = wanted.map((key) => key.slice(prefix.length))
    const found = yield* this.run((tables) => {
      const rows = tables.open(table.id, table.version)
      for (const key of own) rows.lock(key, strength)
      rows.needSome(own)
      const found: ReturnedRow[] = []
      for (const key of own) {
        rows.observe(key)
        const bytes = rows.get(key)
        if (bytes !== null) found.push({ key, bytes })
      }
      return found
    })
    this.#memory.take(-this.#lockedBytes, OPERATOR)
    const before = this.#memory.bytes
    const newest = new Map(found.map((row) => [keyspace.row(row.key), this.#kept(table, row)]))
    this.#lockedBytes = this.#memory.bytes - before
    this.#locked = { strength, writeSet: this.#call.transaction.state.writeSet, newest }
    return newest
  }

  /** F7: as in PostgreSQL, a locking clause skips a row that a nested statement has changed, and a write fails. */
  #isUnwritten(table: TableDefinition, key: ByteString, write = this.#changing.get(table.id)): boolean {
    if (this.#written.has(key)) return false
    if (!this.#hasNestedChange(table, key)) return true
    if (write === undefined) return false
    throw new SqlFailure('TRIGGERED_CHANGE', [write.verb === 'delete' ? 'deleted' : 'updated'])
  }

  #hasNestedChange(table: TableDefinition, key: ByteString): boolean {
    const { writeSet } = this.#call.transaction.state
    if (writeSet === this.#foundWrites || this.#isBatched(table)) return false
    const record = writeSet.get(key)
    return record !== undefined && !isSameVersion(record, this.#foundWrites.get(key))
  }

  /** NOWAIT and SKIP LOCKED. Returns the keys up to the last one that was tried, with null for each that is skipped. */
  *#tryLocks(
    { table, strength, wait }: LockTarget,
    keys: readonly ByteString[],
    most: number,
  ): Pauses<readonly (ByteString | null)[]> {
    const call = this.#call
    const holder = holderOf(call.transaction.host, call.session)
    const isSkipping = wait === 'skip locked'
    // A row that is locked now may be finished by the time the request is applied, and locking it would be in vain.
    const isWorthTrying = (request: LockRequest): boolean => !isSkipping || !holder.isBlocked(request)
    let requests = keys
      .filter((key) => !hasProvisionalKey(table, key))
      .map((key) => rowLock(key, strength))
      .filter(isWorthTrying)
    if (this.tableLocks !== null && requests.length > 0) {
      yield* this.#lockTables(requests.slice(0, most))
      requests = requests.filter(isWorthTrying)
    }
    const wanted = isSkipping ? Math.min(most, requests.length) : requests.length
    if (!requests.slice(0, wanted).every((request) => holder.holds(request)))
      yield* this.#request(lock(holder, call, requests, isSkipping ? { skip: wanted } : 'nowait'))
    const tried: (ByteString | null)[] = []
    let left = isSkipping ? most : keys.length
    for (const key of keys) {
      const isHeld = hasProvisionalKey(table, key) || holder.holds(rowLock(key, strength))
      tried.push(isHeld ? key : null)
      if (isHeld && --left === 0) break
    }
    return tried
  }

  insert(write: RowOperation, rows: readonly NewRowValues[]): Pauses<readonly (Tuple | RowConflict)[]> {
    return this.#inParts(rows, (part) => this.#insert(write, part))
  }

  /** `oldRows` receives the previous version of each written row. */
  change(
    write: RowOperation,
    rows: readonly TargetRow[],
    oldRows?: Map<ByteString, Tuple>,
  ): Pauses<readonly (Tuple | null)[]> {
    return this.#inParts(rows, (part) => this.#change(write, part, oldRows), write.verb !== 'delete')
  }

  /**
   * What BEFORE triggers see: the rows with their defaults, but without generated columns or checks. Unless they are
   * new, they must be TargetRows, and the result is null for one that is gone or already written.
   */
  propose(
    write: RowOperation,
    rows: readonly NewRowValues[],
    areNew: boolean,
  ): Pauses<readonly (RowVersions | null)[]> {
    return this.#inParts(rows, (part) => this.#propose(write, part, areNew))
  }

  *#propose(
    write: RowOperation,
    given: readonly NewRowValues[],
    areNew: boolean,
  ): Pauses<readonly (RowVersions | null)[]> {
    const { table, verb } = write
    const { length } = this.#keyspaceOf(table).row('')
    const keys = areNew
      ? []
      : (given as readonly TargetRow[]).map(({ key }) =>
          this.#isUnwritten(table, key, write) ? key.slice(length) : null,
        )
    const { proposed, bytes } = yield* this.run((tables, frame) => {
      const rows = tables.open(table.id, table.version)
      const shape = proposalShape(rows.shape)
      rows.lockTable()
      rows.needSome(keys.filter((key) => key !== null))
      const held = rows.meter.heldBytes
      const proposed = given.map(({ cells, values }, i): RowVersions | null => {
        const assignments = assignmentsOf(cells, () => values)
        if (areNew) return { before: null, after: NewRow.inserted(shape, assignments, NO_ROW, frame) }
        const key = keys[i] ?? null
        const bytes = key === null ? null : rows.get(key)
        if (key === null || bytes === null || this.#isFromEarlierBatch(table, seqOf(bytes))) return null
        rows.meter.hold(ROW_BYTES + 2 * bytes.length)
        const before = this.#copied(table, { key, bytes })
        return {
          before,
          after: verb === 'delete' ? null : NewRow.updated(shape, before, assignments, before, frame),
        }
      })
      return { proposed, bytes: rows.meter.heldBytes - held }
    })
    this.#memory.take(bytes, WRITE_OPERATOR)
    return proposed
  }

  /** Counts values that no operator holds, until the batch ends. Throws SqlFailure. */
  held(values: readonly Value[]): readonly Value[] {
    this.#memory.take(sizeOfValues(values), WRITE_OPERATOR)
    return values.map(detached)
  }

  /** Whether it is the table of a large statement, or one of its partitions. */
  #isBatched(table: TableDefinition): boolean {
    if (this.#largeTable === null) return false
    return table.id === this.#largeTable || parentOf(this.definitions, table)?.id === this.#largeTable
  }

  #isFromEarlierBatch(table: TableDefinition, seq: number): boolean {
    return this.#isBatched(table) && seq > this.#lastSeq
  }

  /** O16: reports a lack of CPU time or memory as a size error, if there are so many rows that batches may help. */
  blameSize(error: StatementError): StatementError {
    const rows = [...this.#counts.values()].reduce((most, count) => Math.max(most, count), this.#offeredRows)
    const isToBlame =
      !this.isLarge && isResourceError(error) && isLargeCommit(rowLimitOf(this.#call.environment), rows)
    return isToBlame ? { kind: 'sql', failure: tooExpensive(rows) } : error
  }

  /** Whether a large statement can try again with half as many rows. */
  readonly isTooLarge = (error: StatementError): boolean => this.isLarge && isSizeError(error);

  /** A batch of a large statement is halved if its rows, or those of its cascades, are too much for one local run. */
  *#inParts<Row, Outcome>(
    rows: readonly Row[],
    write: (part: readonly Row[]) => Pauses<readonly Outcome[]>,
    isUpdate = false,
  ): Pauses<readonly Outcome[]> {
    this.#offeredRows = Math.max(this.#offeredRows, rows.length)
    const { transaction, environment } = this.#call
    if (this.isLarge) return (yield* inHalves(rows, this.isTooLarge, write)).flat()
    if (!isLargeCommit(rowLimitOf(environment), rows.length)) return yield* write(rows)
    const batch = (from: number, to: number): Pauses<readonly Outcome[]> => write(rows.slice(from, to))
    return (yield* writeInBatches(transaction, rows.length, isUpdate, batch)).flat()
  }

  *#insert(write: RowOperation, given: readonly NewRowValues[]): Pauses<readonly (Tuple | RowConflict)[]> {
    if (given.length === 0) return []
    const { table, conflict } = write
    const forms = [...new Set(given.map(({ cells }) => cells))]
    const numbers = new Map(forms.map((cells, form) => [cells, form]))
    const rows = given.map(({ cells, values }) => ({ form: numbers.get(cells) as number, values }))
    const plan: CompiledInsert = {
      kind: 'insert',
      table: table.id,
      version: table.version,
      forms: forms.map((cells) => assignmentsOf(cells, (_row, { values }) => values)),
      conflict: conflict && {
        arbiter: conflict.arbiter,
        assignments: conflict.update && [],
        condition: null,
      },
      source: null,
      basis: null,
    }
    const { returned, conflicts } = yield* this.#write(write, (tables, frame) => {
      const conflicts: DeferredConflict[] = []
      const defer = (found: DeferredConflict): void => void conflicts.push(found)
      const deferring = { ...plan, conflict: plan.conflict && { ...plan.conflict, defer } }
      return { ...changeRows(tables, deferring, { ...NO_INPUTS, rows }, frame), conflicts }
    })
    this.count(write, returned.length)
    const outcomes: (Tuple | RowConflict)[] = returned.map((row) => this.#noteWritten(table, row))
    for (const { existing, excluded, position } of conflicts.toReversed()) {
      const key = this.#keyspaceOf(table).row(existing.key)
      if (
        this.#written.has(key) ||
        this.#hasNestedChange(table, key) ||
        this.#isFromEarlierBatch(table, seqOf(existing.bytes))
      )
        throw new SqlFailure('SECOND_CHANGE')
      outcomes.splice(position, 0, { existing: this.#kept(table, existing), excluded })
    }
    return outcomes
  }

  *#change(
    write: RowOperation,
    given: readonly TargetRow[],
    oldRows?: Map<ByteString, Tuple>,
  ): Pauses<readonly (Tuple | null)[]> {
    const { table } = write
    const targets = new Map(
      given.filter(({ key }) => this.#isUnwritten(table, key, write)).map((row) => [row.key, row]),
    )
    if (targets.size === 0) return given.map(() => null)
    const keyOf = (row: Tuple): ByteString => row.at(ROW_KEY_COLUMN) as ByteString
    const { cells } = given[0] as TargetRow
    const assignments = assignmentsOf(cells, (row) => (targets.get(keyOf(row)) as TargetRow).values)
    const prefix = this.#keyspaceOf(table).row('')
    const keys = [...targets.keys()].map((key) => key.slice(prefix.length))
    const { changed, returned, found, replaced } = yield* this.#write(write, (tables, frame) => {
      // A locked row can still be gone, because it may have expired.
      const found: ByteString[] = []
      const replaced: ReturnedRow[] = []
      const condition = (row: Tuple): boolean => {
        if (this.#isFromEarlierBatch(table, Number(row.at(SEQ_COLUMN)))) return false
        found.push(keyOf(row))
        if (oldRows === undefined) return true
        const key = keyOf(row).slice(prefix.length)
        replaced.push({ key, bytes: tables.open(table.id, table.version).get(key) as Buffer })
        return true
      }
      const target = { table: table.id, version: table.version, condition }
      const plan =
        write.verb === 'delete'
          ? ({ kind: 'delete', target } as const)
          : ({ kind: 'update', target, assignments, rowCost: 0 } as const)
      return { ...changeRows(tables, plan, { ...NO_INPUTS, keys }, frame), found, replaced }
    })
    this.count(write, changed.length)
    for (const row of replaced) oldRows?.set(prefix + row.key, this.#kept(table, row))
    const written = new Map(
      found.map((key, i) => [key, this.#noteWritten(table, returned[i] as ReturnedRow)]),
    )
    for (const key of found) this.#written.add(key)
    return given.map(({ key }) => written.get(key) ?? null)
  }

  count(write: RowOperation, rows: number): void {
    this.#counts.set(write, this.countOf(write) + rows)
  }

  #keyspaceOf(table: TableDefinition): TableKeyspace {
    return TableKeyspace.visibleTo(this.#call.actor.owner, table)
  }

  #noteWritten(table: TableDefinition, row: ReturnedRow): Tuple {
    const kept = this.#kept(table, row)
    this.#written.add(kept.at(ROW_KEY_COLUMN) as ByteString)
    return kept
  }

  #kept(table: TableDefinition, row: ReturnedRow): Tuple {
    this.#memory.take(ROW_BYTES + row.key.length + row.bytes.length, OPERATOR)
    return this.#copied(table, row)
  }

  #copied(table: TableDefinition, { key, bytes }: ReturnedRow): Tuple {
    return new StoredRow().set(table, this.#keyspaceOf(table).row(key), copyToKeep(bytes, 0, bytes.length))
  }

  /** Leaves the foreign keys for later. A large statement enforces them at once, unless that could fire a trigger. */
  *#write<T>(write: RowOperation, work: PlanWork<T>): Pauses<T> {
    const { table } = write
    const { value, changes } = yield* this.run((tables, frame) => {
      const rows = tables.open(table.id, table.version)
      const isImmediate = this.#isBatched(table) && !cascadesToTriggers(tables.definitions, write)
      const changes = isImmediate ? [] : postponeKeys(rows)
      const value = work(tables, frame)
      if (isImmediate) tables.keys?.endStatement(frame.context)
      return { value, changes }
    })
    if (changes.length === 0) return value
    this.#memory.take(
      changes.reduce((sum, { before }) => sum + ROW_BYTES + (before?.bytes.length ?? 0), 0),
      OPERATOR,
    )
    const last = this.unchecked.at(-1)
    if (last?.write === write) last.changes.push(...changes)
    else this.unchecked.push({ write, changes })
    return value
  }

  *#lockTables(rows: readonly LockRequest[]): Pauses {
    if (this.tableLocks === null) return
    yield* this.#request(this.tableLocks.take(this.#call, rows))
    this.tableLocks = null
  }

  *run<T>(work: PlanWork<T>): Pauses<T> {
    yield* this.#lockTables([])
    const { transaction } = this.#call
    const { batchedTable } = transaction
    if (this.isLarge) transaction.batchedTable = null
    try {
      return yield* this.#request(runOnTables(this.#call, this.#context.nowMicros, work))
    } finally {
      transaction.batchedTable = batchedTable
    }
  }

  #request<T>(request: Pauses<T>): Pauses<T> {
    return this.#requests.perform(request, this.#memory.bytes)
  }
}
