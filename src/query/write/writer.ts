/**
 * TransactionWriter: locks and writes the rows of one attempt of a query, through local runs of its transaction.
 * Operators reach it through a TriggerWriter, and RowWriter describes the shared methods.
 */

import type { StatementError } from '../../api/sql.ts'
import { keyspaceLock, type LockRequest, rowLock } from '../../engine/locks/lock-request.ts'
import { BatchWriter, type WrittenBatch } from '../../engine/write-plans/batch-writer.ts'
import type {
  CompiledAssignment,
  CompiledInsert,
  DeferredConflict,
} from '../../engine/write-plans/compiled.ts'
import { NewRow } from '../../engine/write-plans/new-row.ts'
import { hasProvisionalKey } from '../../engine/write-plans/private-context.ts'
import type { KeyedChange, ReturnedRow } from '../../engine/write-plans/returned-rows.ts'
import { changeRows } from '../../engine/write-plans/run.ts'
import type { StatementEffect, TableRows } from '../../engine/write-plans/table-rows.ts'
import type { WritePlanTables } from '../../engine/write-plans/targets.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { KeySet } from '../../lib/key-set.ts'
import { limits } from '../../protocol/limits.ts'
import type { RowMark } from '../../sql/binder/bound-query.ts'
import { actionsRunCode, eventsOfOperation, withTriggerAssignments } from '../../sql/binder/fired-triggers.ts'
import type { RowOperation, WrittenCell } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { NewRowValues, RowConflict, TargetRow } from '../../sql/executor/operators/row-writer.ts'
import { WRITE_OPERATOR } from '../../sql/executor/operators/write-rows.ts'
import { sizeOfValues } from '../../sql/executor/pipeline/retained-values.ts'
import { detached, NO_ROW } from '../../sql/expression/compile.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import { NO_PAUSE, type Pauses } from '../../sql/expression/pauses.ts'
import { type Definitions, ROW_KEY_COLUMN, type TableDefinition } from '../../sql/schema/definition.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { tooExpensive } from '../../sql/write-format/row-limit.ts'
import type { TransactionCall } from '../call.ts'
import { mayReadAllRows } from '../privileges/row-security.ts'
import { cached } from '../runtime/cached.ts'
import { thrownFailure } from '../runtime/outcome.ts'
import type { WaitingQuery } from '../runtime/query-requests.ts'
import type { RunningStatement } from '../runtime/running-statement.ts'
import { holderOf } from '../session/session-holder.ts'
import { Batcher, keptBatchBytes, rowsPerRun } from '../transaction/batcher.ts'
import { KEPT_BYTES } from '../transaction/local-run.ts'
import { isResourceError } from '../transaction/obstacles.ts'
import { lock } from '../waits.ts'
import { ChangedKeys } from './changed-keys.ts'
import {
  type PendingChanges,
  postponeKeys,
  ROW_BYTES,
  type StoredChange,
  storedChanges,
  tupleOf,
  WRITTEN_ROWS,
} from './pending-changes.ts'
import { proposalShape } from './row-completer.ts'
import { type LockTarget, RowLocker } from './row-locker.ts'
import { type PlanWork, StatementRuns } from './statement-runs.ts'

/** The violations of unique and exclusion constraints. */
const DUPLICATE_STATES = ['23505', '23P01']
/** The batch writer writes to the temporary file, which fewer rows than this share of a run do not repay. */
const SMALLEST_BATCH = 1 / 8
const NO_EFFECT: StatementEffect = { changed: [], returned: [] }
const NO_INPUTS = { values: [], rows: [], keys: [], found: null }

/** Offers the rows to the batch writer. Returns false if TableRows must write them. */
type Offer = (write: (writer: BatchWriter) => WrittenBatch | null) => boolean

interface WriteOutcome<T> {
  readonly value: T
  readonly batch: WrittenBatch | null
  /** Those whose keys have yet to be enforced. */
  readonly changes: readonly StoredChange[]
}

/** A row as it is, and as a write would leave it. */
interface RowVersions {
  readonly before: Tuple | null
  readonly after: Tuple | null
}

export function cascadesToTriggers(definitions: Definitions, write: RowOperation): boolean {
  return actionsRunCode(definitions, eventsOfOperation(write).map(withTriggerAssignments))
}

function isDuplicate(thrown: unknown): boolean {
  return DUPLICATE_STATES.includes(thrownFailure(thrown)?.form.state ?? '')
}

/**
 * L2: precedes a write that has too many row locks for memory. If they cannot be stored, or rows move between
 * partitions, it takes the lock that replaces them all. An insert takes none without a unique key.
 */
export function* escalate(call: TransactionCall, table: TableDefinition, verb: string): Pauses {
  if (verb === 'insert' && table.primaryKey.length === 0 && !table.indexes.some(({ isUnique }) => isUnique))
    return
  const holder = holderOf(call.transaction.host, call.session)
  call.control.statement.storesLocks ||= verb !== 'move'
  if (verb !== 'move' && holder.canStore && !call.transaction.escalates) return
  const requests = holder.escalation.requestsFor(call.actor, table, verb === 'move')
  if (requests.length > 0) yield* lock(holder, call, requests)
}

export class TransactionWriter {
  readonly runs: StatementRuns
  /** Its operators pass their rows on batch by batch, instead of collecting them. */
  isLarge = false
  /** The query has looked for rows with SKIP LOCKED. */
  isPoll = false
  /** If false, change() reports that it has written a row, but not with which values. */
  returnsRows = true
  /** F7: the statement's code may read its tables between two rows, so none may be missing. */
  isObserved = false
  /** P12: foreign keys must hold only after all writes of the statement. */
  readonly unchecked: PendingChanges[] = []
  readonly #call: TransactionCall
  readonly #locker: RowLocker
  readonly #batcher = new Batcher()
  readonly #relations: RunningStatement['relations']
  readonly #counts = new Map<RowOperation, number>()
  /** The updates and deletes that have begun, by table id. */
  readonly #changing = new Map<number, RowOperation>()
  /** L2: for each update that has found a key taken, the rows that await its second pass. */
  readonly #takenOut = new Map<RowOperation, PendingChanges>()
  /** L2: by the id of each table that has too many rows to lock, the verb of its write. Null once it is locked. */
  readonly #escalated = new Map<number, string | null>()
  /** By the id of each table that the statement writes. Above read committed, a changed row is an error instead. */
  readonly #changedKeys = new Map<number, ChangedKeys>()
  /** The writes whose rows the batch writer has given up on. It would probably do so again. */
  readonly #unbatched = new Set<RowOperation>()
  /** The most rows that one step was to write. */
  #offeredRows = 0

  constructor(call: TransactionCall, context: StatementContext, query: WaitingQuery) {
    this.runs = new StatementRuns(call, context, query)
    this.#call = call
    this.#locker = new RowLocker(this.runs)
    this.#relations = call.control.statement.relations
  }

  get batchRows(): number {
    return this.#batcher.rows
  }

  /** The newest schema, which local runs use. */
  get definitions(): Definitions {
    return this.#call.transaction.schema.newest
  }

  get hasRivals(): boolean {
    const own = (this.#call.session.holder?.lockCount ?? 0) > 0 ? 1 : 0
    return this.#call.transaction.host.group.state.locks.stats.holders > own
  }

  /** The applied state must be that of the snapshot. */
  noteSnapshot(tables: readonly TableDefinition[]): void {
    if (this.#call.transaction.snapshot === null)
      for (const table of tables) this.#changedKeys.set(table.id, new ChangedKeys(this.runs, table))
  }

  /** Makes it large before its first row. `writes` have too many rows to lock. */
  beginLarge(writes: readonly RowOperation[]): void {
    this.isLarge = true
    this.#batcher.beginSmall()
    for (const write of writes) this.escalateLater(write)
  }

  /** The table, or each of its partitions, is locked when its next row is. */
  escalateLater({ table, verb }: RowOperation): void {
    if (!this.#escalated.has(table.id)) this.#escalated.set(table.id, verb)
  }

  *#escalateIfDue(table: TableDefinition): Pauses {
    const own = this.#escalated.get(table.id)
    const verb = own === undefined ? this.#escalated.get(parentOf(this.definitions, table)?.id ?? -1) : own
    if (!verb || table.partitioning !== undefined) return
    yield* this.lockTable(table)
    yield* this.runs.request(escalate(this.#call, table, verb))
    this.#escalated.set(table.id, null)
  }

  countOf(write: RowOperation): number {
    return this.#counts.get(write) ?? 0
  }

  count(write: RowOperation, rows: number): void {
    this.#counts.set(write, this.countOf(write) + rows)
  }

  beginWrite(write: RowOperation): void {
    const { statement } = this.#call.control
    const { relations } = statement
    // F5: no query names the table of an action, but nested statements must not change its definition either.
    if (!relations.some(({ relation, use }) => relation.oid === write.table.oid && use === 'write to'))
      statement.relations = [...relations, { relation: write.table, use: 'write to', at: -1 }]
    if (write.verb !== 'insert') this.#changing.set(write.table.id, write)
    this.runs.written.watch(write.table.id)
  }

  mayReadAllRows(table: TableDefinition): boolean {
    return mayReadAllRows(this.#call.actor, this.#call.definitions, table)
  }

  /** F8: an action is a statement of its own, and may write the same rows again. */
  beginAction(): void {
    this.runs.written.beginAction()
    this.#releaseRows()
  }

  /** A deep cascade has any number of actions. */
  endAction(write: RowOperation): void {
    this.#counts.delete(write)
  }

  *endBatch(): Pauses {
    this.runs.written.endBatch()
    this.#releaseRows()
    // The role `user` and streams must fit one commit, also with their cascades.
    const { excess } = this.#call.transaction
    if (excess !== null) throw excess
    yield* this.runs.pause()
  }

  #releaseRows(): void {
    const { memory, written } = this.runs
    const changed = this.#changedKeys.values().reduce((sum, { heldBytes }) => sum + heldBytes, 0)
    memory.resize(this.#locker.heldBytes + written.heldBytes + changed, WRITTEN_ROWS)
  }

  close(): void {
    this.runs.close()
    this.#call.control.statement.relations = this.#relations
  }

  /** The statement is planned again if the table has changed. */
  lockTable({ id, version }: TableDefinition): Pauses {
    return this.runs.run((tables) => tables.open(id, version).lockTable())
  }

  needsLocks({ table, wait, isWritten }: RowMark): boolean {
    this.isPoll ||= wait === 'skip locked'
    return !(this.isLarge && isWritten && this.#isUnchanged(table))
  }

  /** L2: whether only the statement itself has changed the table since its snapshot, and only it can. */
  #isUnchanged(table: TableDefinition): boolean {
    const { transaction, session, actor } = this.#call
    if (table.partitioning !== undefined || this.runs.written.hasNested) return false
    if (transaction.state.writeSet.isPrivate(table.id)) return true
    return (
      this.#changedKeys.get(table.id)?.isEmpty === true &&
      session.holder?.holds(keyspaceLock(table, actor.owner)) === true
    )
  }

  *lockBatch(
    { table, strength, wait, isWritten }: RowMark,
    keys: readonly ByteString[],
  ): Pauses<ReadonlySet<ByteString> | null> {
    const { runs } = this
    const changed = this.#changedKeys.get(table.id)
    const isPlain =
      isWritten && wait === 'wait' && table.partitioning === undefined && !runs.written.hasNested
    if (!isPlain || !changed?.isKnown || runs.tableLocks !== null) return null
    yield* this.#escalateIfDue(table)
    const locked = table.primaryKey.length > 0 ? keys : keys.filter((key) => !hasProvisionalKey(table, key))
    yield* runs.lockRows(
      table,
      locked.map((key) => rowLock(key, strength)),
    )
    return yield* changed.read()
  }

  hasWritten(key: ByteString): boolean {
    return this.runs.written.keys.has(key)
  }

  lock(mark: LockTarget, keys: readonly ByteString[], most: number): Pauses<readonly (Tuple | null)[]> {
    const locking = this.#locker.lock(mark, keys, most, this.#isUnwritten)
    return this.#escalated.size === 0 ? locking : this.#afterEscalation(mark.table, locking)
  }

  *#afterEscalation<T>(table: TableDefinition, work: Pauses<T>): Pauses<T> {
    yield* this.#escalateIfDue(table)
    return yield* work
  }

  /** F7: as in PostgreSQL, a locking clause skips a row that a nested statement has changed, and a write fails. */
  readonly #isUnwritten = (table: TableDefinition, key: ByteString, given?: RowOperation): boolean => {
    if (this.runs.written.keys.has(key) || this.runs.written.isUnchanged(key)) return false
    if (!this.runs.written.hasNestedChange(key)) return true
    const write = given ?? this.#changing.get(table.id)
    if (write === undefined) return false
    throw new SqlFailure('TRIGGERED_CHANGE', [write.verb === 'delete' ? 'deleted' : 'updated'])
  }

  insert(write: RowOperation, rows: readonly NewRowValues[]): Pauses<readonly (Tuple | RowConflict)[]> {
    return this.#inParts(write, rows, (part) => this.#insert(write, part, part.length < rows.length))
  }

  /** `oldRows` receives the previous version of each written row. */
  change(
    write: RowOperation,
    rows: readonly TargetRow[],
    oldRows?: Map<ByteString, Tuple>,
  ): Pauses<readonly (Tuple | null)[]> {
    const change = (part: readonly TargetRow[]): Pauses<readonly (Tuple | null)[]> =>
      this.#change(write, part, part.length < rows.length, oldRows)
    return this.#inParts(write, rows, change, write.verb !== 'delete')
  }

  /**
   * What BEFORE triggers see: the rows with their defaults, but without generated columns or checks. Unless they are
   * new, they must be TargetRows, and the result is null for one that is gone or already written. `locksOf` names
   * the locks that a new row is going to need, which can then share a command with its sequence values.
   */
  propose(
    write: RowOperation,
    rows: readonly NewRowValues[],
    areNew: boolean,
    locksOf?: (parent: TableRows, row: Tuple) => readonly LockRequest[],
  ): Pauses<readonly (RowVersions | null)[]> {
    return this.#inParts(write, rows, (part) => this.#propose(write, part, areNew, locksOf))
  }

  *#propose(
    write: RowOperation,
    given: readonly NewRowValues[],
    areNew: boolean,
    locksOf?: (parent: TableRows, row: Tuple) => readonly LockRequest[],
  ): Pauses<readonly (RowVersions | null)[]> {
    const { table, verb } = write
    const { runs } = this
    const { length } = runs.keyspaceOf(table).row('')
    const keys = areNew
      ? []
      : (given as readonly TargetRow[]).map(({ key }) =>
          this.#isUnwritten(table, key, write) ? key.slice(length) : null,
        )
    const propose: PlanWork<{ proposed: (RowVersions | null)[]; bytes: number }> = (tables, frame) => {
      const rows = tables.open(table.id, table.version)
      const shape = proposalShape(rows.shape)
      rows.lockTable()
      rows.needSome(keys.filter((key) => key !== null))
      const held = rows.meter.heldBytes
      const proposed = given.map(({ cells, values }, i): RowVersions | null => {
        const assignments = assignmentsOf(cells, () => values)
        if (areNew) {
          const after = NewRow.inserted(shape, assignments, NO_ROW, frame)
          if (locksOf !== undefined) tables.locks.requireIfFree?.(locksOf(rows, after))
          return { before: null, after }
        }
        const key = keys[i] ?? null
        const bytes = key === null ? null : rows.get(key)
        if (key === null || bytes === null || runs.written.isEarlier(bytes)) return null
        rows.meter.hold(ROW_BYTES + 2 * bytes.length)
        const before = runs.copied(table, { key, bytes })
        return {
          before,
          after: verb === 'delete' ? null : NewRow.updated(shape, before, assignments, before, frame),
        }
      })
      return { proposed, bytes: rows.meter.heldBytes - held }
    }
    const { proposed, bytes } = yield* runs.run(propose, KEPT_BYTES)
    runs.memory.take(bytes, WRITE_OPERATOR)
    return proposed
  }

  /** Counts values that no operator holds, until the batch ends. Throws SqlFailure. */
  held(values: readonly Value[]): readonly Value[] {
    this.runs.memory.take(sizeOfValues(values), WRITE_OPERATOR)
    return values.map(detached)
  }

  /** O16: reports a lack of CPU time or memory as a size error, if there are so many rows that batches may help. */
  blameSize(error: StatementError): StatementError {
    if (this.isLarge || !isResourceError(error)) return error
    const rows = [...this.#counts.values()].reduce((most, count) => Math.max(most, count), this.#offeredRows)
    const isToBlame =
      rows > limits.sqlChangedRows || (error.kind === 'sql' && error.failure.values[0] === WRITTEN_ROWS)
    return isToBlame ? { kind: 'sql', failure: tooExpensive(rows) } : error
  }

  /** Splits the rows so that each part fits into one local run. */
  *#inParts<Row, Outcome>(
    write: RowOperation,
    rows: readonly Row[],
    run: (part: readonly Row[]) => Pauses<readonly Outcome[]>,
    isUpdate = false,
  ): Pauses<readonly Outcome[]> {
    this.#offeredRows = Math.max(this.#offeredRows, rows.length)
    if (this.#escalated.size > 0 && rows.length > 0) yield* this.#escalateIfDue(write.table)
    // The rows of an upsert must be back before its next insert looks for a conflict.
    const hasLaterRows = this.isLarge && write.verb === 'update' && !this.isObserved
    const outcomes: Outcome[] = []
    let done = 0
    yield* this.#batcher.each(rows, {
      run: (part) =>
        isUpdate && (hasLaterRows || done + part.length < rows.length)
          ? this.#takingOut(write, part, run)
          : run(part),
      after: (results, part, isLast) => {
        for (const outcome of results) outcomes.push(outcome)
        done += part.length
        return isLast ? NO_PAUSE : this.runs.pause()
      },
      numbersRows: true,
    })
    if (isUpdate && !hasLaterRows && this.#takenOut.size > 0) yield* this.endWrite(write)
    return outcomes
  }

  /** A later row may give up a key that is taken, as in SET id = id + 1. From then on, old rows are only taken out. */
  *#takingOut<Part, Result>(
    write: RowOperation,
    part: Part,
    run: (part: Part) => Pauses<Result>,
  ): Pauses<Result> {
    try {
      return yield* run(part)
    } catch (thrown) {
      if (!isDuplicate(thrown) || this.#takenOut.has(write)) throw thrown
      this.#takenOut.set(write, { write, chunks: [] })
      return yield* run(part)
    }
  }

  /** L2: the second pass of an update that has found a key taken. */
  *endWrite(write: RowOperation): Pauses {
    const takenOut = this.#takenOut.get(write)
    if (takenOut === undefined) return
    this.#takenOut.delete(write)
    const { runs } = this
    for (const chunk of takenOut.chunks) {
      yield* this.#inParts(write, yield* runs.changes.read(chunk), (part) => this.#putBack(write, part))
      yield* this.isLarge ? this.endBatch() : runs.pause()
    }
    runs.changes.free(takenOut)
  }

  *#putBack(write: RowOperation, changes: readonly StoredChange[]): Pauses<readonly never[]> {
    const { table } = write
    const { runs } = this
    const updated = changes.map(({ after }) => must(after, 'updated row'))
    const hasKeys = yield* runs.run((tables) =>
      this.#batcher.measure(tables.meter, changes.length, () => {
        const rows = tables.open(table.id, table.version)
        const hasKeys = rows.onChange !== null
        rows.onChange = null
        rows.change(updated.map((row) => ({ before: null, after: tupleOf(rows, row), hiddenKey: row.key })))
        return hasKeys
      }),
    )
    if (hasKeys) this.#postpone(write, changes)
    const keyspace = runs.keyspaceOf(table)
    for (const { key } of updated) runs.written.keys.add(keyspace.row(key))
    return []
  }

  *#insert(
    write: RowOperation,
    given: readonly NewRowValues[],
    isPart: boolean,
  ): Pauses<readonly (Tuple | RowConflict)[]> {
    if (given.length === 0) return []
    const { table, conflict } = write
    const { runs } = this
    const forms = [...new Set(given.map(({ cells }) => cells))]
    const numbers = new Map(forms.map((cells, form) => [cells, form]))
    const rows = given.map(({ cells, values }) => ({ form: numbers.get(cells) as number, values }))
    const plan: CompiledInsert = {
      kind: 'insert',
      table: table.id,
      version: table.version,
      forms: forms.map((cells) => formOf(cells)),
      conflict: conflict && {
        arbiter: conflict.arbiter,
        assignments: conflict.update && [],
        condition: null,
      },
      source: null,
      basis: null,
    }
    const outcome = yield* this.#write(write, rows.length, isPart, (tables, frame, offer) => {
      const conflicts: DeferredConflict[] = []
      const defer = (found: DeferredConflict): void => void conflicts.push(found)
      const takes = (made: readonly Tuple[]): boolean => offer((writer) => writer.insert(made))
      const deferring = { ...plan, takes, conflict: plan.conflict && { ...plan.conflict, defer } }
      return { ...changeRows(tables, deferring, { ...NO_INPUTS, rows }, frame), conflicts }
    })
    if ('records' in outcome) return given.map(() => NO_ROW)
    const { returned, conflicts } = outcome
    this.count(write, returned.length)
    const prefix = runs.keyspaceOf(table).row('')
    const outcomes: (Tuple | RowConflict)[] = returned.map((row) => runs.kept(table, row))
    for (const row of returned) runs.written.keys.add(prefix + row.key)
    for (const { existing, excluded, position } of conflicts.toReversed()) {
      const key = prefix + existing.key
      if (this.hasWritten(key) || runs.written.hasNestedChange(key) || runs.written.isEarlier(existing.bytes))
        throw new SqlFailure('SECOND_CHANGE')
      outcomes.splice(position, 0, { existing: runs.kept(table, existing), excluded })
    }
    return outcomes
  }

  *#change(
    write: RowOperation,
    given: readonly TargetRow[],
    isPart: boolean,
    oldRows?: Map<ByteString, Tuple>,
  ): Pauses<readonly (Tuple | null)[]> {
    const { table } = write
    const { runs } = this
    const distinct = new KeySet()
    const targets = given.filter(({ key }) => this.#isUnwritten(table, key, write) && distinct.add(key))
    if (targets.length === 0) return given.map(() => null)
    const { cells } = given[0] as TargetRow
    const prefix = runs.keyspaceOf(table).row('')
    const takenOut = this.#takenOut.get(write)
    const effect = yield* this.#write(write, targets.length, isPart, (tables, frame, offer) => {
      // A locked row can still be gone, because it may have expired.
      const accepts = (bytes: Buffer): boolean => !runs.written.isEarlier(bytes)
      const change = (writer: BatchWriter): WrittenBatch | null =>
        write.verb === 'delete'
          ? writer.delete(targets, accepts)
          : writer.update(targets, formOf(cells), accepts)
      if (offer(change)) return NO_EFFECT
      const keys = targets.map(({ key }) => key.slice(prefix.length))
      const byKey = new Map(targets.map(({ key, values }) => [key, values]))
      const assignments = assignmentsOf(cells, (row) => byKey.get(row.at(ROW_KEY_COLUMN) as ByteString) ?? [])
      const target = { table: table.id, version: table.version, condition: null, accepts }
      const plan =
        write.verb === 'delete'
          ? ({ kind: 'delete', target } as const)
          : ({ kind: 'update', target, assignments, rowCost: 0, takesOut: takenOut !== undefined } as const)
      return changeRows(tables, plan, { ...NO_INPUTS, keys }, frame)
    })
    if ('records' in effect) {
      const met = effect.keys.length === given.length ? null : new Set(effect.keys)
      return given.map(({ key }) => (met === null || met.has(key) ? NO_ROW : null))
    }
    const { changed, returned, replaced = returned } = effect
    this.count(write, changed.length)
    if (takenOut !== undefined) {
      // `classic` leaves a row in place if its values stay the same.
      const moved = replaced
        .map((before, i) => ({ before, after: returned[i] as ReturnedRow }))
        .filter(({ before, after }) => after !== before)
      if (moved.length > 0) runs.changes.add(takenOut, moved)
    }
    const written = new Map<ByteString, Tuple>()
    const isNeeded = this.returnsRows || oldRows !== undefined
    // Only RETURNING and triggers would show that a join has repeated a row that stays the same.
    const showsRepeats = write.verb === 'update' && write.isJoined && (isNeeded || table.triggers?.length)
    for (const [i, row] of replaced.entries()) {
      const key = prefix + row.key
      oldRows?.set(key, runs.kept(table, row))
      const after = returned[i] as ReturnedRow
      if (!isNeeded) runs.memory.take(ROW_BYTES + key.length, WRITTEN_ROWS)
      written.set(key, isNeeded ? runs.kept(table, after) : NO_ROW)
      runs.written.keys.add(key)
      if (showsRepeats && after === row) runs.written.addUnchanged(key)
      // The new key of a row that is taken out may still be that of a later one.
      if (after.key !== row.key && takenOut === undefined) runs.written.keys.add(prefix + after.key)
    }
    return given.map(({ key }) => written.get(key) ?? null)
  }

  /**
   * Leaves the foreign keys for later. A statement of several runs first checks what it can, which is usually all. If
   * the batch writer takes the rows, its batch replaces the result of `work`.
   */
  *#write<T>(
    write: RowOperation,
    count: number,
    isPart: boolean,
    work: (tables: WritePlanTables, frame: EvalFrame, offer: Offer) => T,
  ): Pauses<T | WrittenBatch> {
    const { table } = write
    const isBatch = isPart || this.isLarge
    const mayBatch = this.#mayBatch(write, count)
    const attempt: PlanWork<WriteOutcome<T>> = (tables, frame, local) => {
      const rows = tables.open(table.id, table.version)
      let batch: WrittenBatch | null = null
      const offer: Offer = (use) => {
        const writer = mayBatch ? BatchWriter.open(local, rows, frame.context) : null
        batch = writer && use(writer)
        return batch !== null
      }
      const { onChange } = rows
      if (isBatch && onChange !== null) {
        const all: (readonly KeyedChange[])[] = []
        rows.onChange = (changes) => void all.push(changes)
        const value = work(tables, frame, offer)
        const changes = all.flat()
        const isReferenced = tables.definitions.tablesReferencing(table.oid ?? 0).length > 0
        if (write.verb === 'delete')
          return { value, batch, changes: isReferenced ? storedChanges(rows, changes) : [] }
        onChange(changes)
        return { value, batch, changes: tables.keys?.areSettled() ? [] : storedChanges(rows, changes) }
      }
      const changes = postponeKeys(rows)
      return { value: work(tables, frame, offer), batch, changes }
    }
    const measured: typeof attempt = (tables, frame, local) =>
      this.#batcher.measure(tables.meter, count, () => attempt(tables, frame, local))
    const { value, batch, changes } = yield* this.runs.run(measured, isBatch ? keptBatchBytes() : KEPT_BYTES)
    const isKept = batch !== null && (yield* this.runs.keep(table, batch))
    if (mayBatch && !isKept) this.#unbatched.add(write)
    if (batch !== null && !isKept) return yield* this.#write(write, count, isPart, work)
    if (changes.length > 0) this.#postpone(write, changes)
    if (batch !== null) this.count(write, batch.changedRows)
    return batch ?? value
  }

  /** L2: the batch writer returns no rows, and the transaction's code sees them only after the whole batch. */
  #mayBatch(write: RowOperation, count: number): boolean {
    const { mayUseLayer, batchedTable } = this.#call.transaction
    if (!this.isLarge || !mayUseLayer || batchedTable !== null || count < SMALLEST_BATCH * rowsPerRun())
      return false
    if (this.returnsRows || this.isObserved || write.conflict !== null || write.table.triggers?.length)
      return false
    return !this.#unbatched.has(write) && !this.#takenOut.has(write)
  }

  /** A large statement may alternate between its writes any number of times. */
  #postpone(write: RowOperation, changes: readonly StoredChange[]): void {
    const { unchecked } = this
    let pending = this.isLarge ? unchecked.findLast((each) => each.write === write) : unchecked.at(-1)
    if (pending?.write !== write) {
      pending = { write, chunks: [] }
      unchecked.push(pending)
    }
    this.runs.changes.add(pending, changes)
  }
}

/** The assignments of cells whose values are those of the frame. */
export const formOf = cached((cells: readonly WrittenCell[]) =>
  assignmentsOf(cells, (_row, { values }) => values),
)

/** `valuesOf` finds the values that the query has computed for the row that is being written. */
export function assignmentsOf(
  cells: readonly WrittenCell[],
  valuesOf: (row: Tuple, frame: EvalFrame) => readonly Value[],
): readonly CompiledAssignment[] {
  return cells.map(({ column, index, field }) => ({
    column,
    value:
      index === null
        ? null
        : (row, frame) => {
            const value = valuesOf(row, frame)[index] as Value
            return field === undefined ? value : ((value as readonly Value[] | null)?.[field] ?? null)
          },
  }))
}
