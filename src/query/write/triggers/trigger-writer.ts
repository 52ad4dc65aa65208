/**
 * TriggerWriter (F7, F8): the RowWriter of a transaction. It fires triggers and evaluates gateway expressions (F15)
 * around the writes of a TransactionWriter, and runs the foreign key actions that need either as writes of their own.
 */

import { must } from '../../../lib/assert.ts'
import type { ByteString } from '../../../lib/bytes.ts'
import { limits } from '../../../protocol/limits.ts'
import type { RowMark } from '../../../sql/binder/bound-query.ts'
import { dueExpressions } from '../../../sql/binder/due-expressions.ts'
import {
  asEventOfParent,
  eventsOfOperation,
  firedTriggers,
  isBeforeRow,
  withTriggerAssignments,
} from '../../../sql/binder/fired-triggers.ts'
import { columnMapping, PartitionRow } from '../../../sql/binder/partition-columns.ts'
import type { StatementUses } from '../../../sql/binder/uses.ts'
import type { BlockWrite, RowOperation } from '../../../sql/binder/write-operation.ts'
import {
  isConflict,
  type NewRowValues,
  type RowCheck,
  type RowConflict,
  type RowWriter,
  type TargetRow,
} from '../../../sql/executor/operators/row-writer.ts'
import { NO_PAUSE } from '../../../sql/expression/pauses.ts'
import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import { mayUseTables } from '../../../sql/plpgsql/table-use.ts'
import { ROW_KEY_COLUMN, type TableDefinition } from '../../../sql/schema/definition.ts'
import { gatewayExpressionsOf, routinesUsedBy } from '../../../sql/schema/gateway-expressions.ts'
import { isViewTable } from '../../../sql/schema/view-table.ts'
import type { Tuple, Value } from '../../../sql/types/value.ts'
import { tooManyRows } from '../../../sql/write-format/row-limit.ts'
import type { TransactionCall } from '../../call.ts'
import { numbered } from '../../transaction/batcher.ts'
import { mayBeLarge } from '../../transaction/obstacles.ts'
import type { InsertLoad } from '../load.ts'
import { PartitionWriter } from '../partition-writer.ts'
import { RowCompleter, rowTuple } from '../row-completer.ts'
import type { TransactionWriter } from '../writer.ts'
import type { EventTriggers } from './event-triggers.ts'
import { enforceKeys } from './key-actions.ts'
import type { QueuedEvent } from './trigger-queue.ts'
import { TriggerRun } from './trigger-run.ts'

interface EventCode extends EventTriggers {
  /** Null if no gateway expression or policy is due, and no domain must be tested before a trigger. */
  readonly completer: RowCompleter | null
}

export class TriggerWriter implements RowWriter {
  isRowByRow: boolean
  readonly store: TransactionWriter
  readonly #call: TransactionCall
  readonly #drawsValues: boolean
  /** F23: it takes the rows of partitioned tables, and passes them back as those of their partitions. */
  readonly #partitions: PartitionWriter
  /** Null until the statement reaches a table with triggers or gateway expressions. */
  #triggers: TriggerRun | null = null
  /** Those of the writes that are in progress on such tables. The last one of an upsert is its update. */
  readonly #events = new Map<RowOperation, readonly EventCode[]>()
  /** F40: those of the partitioned table that a write is on, or that a foreign key action on a partition stands for. */
  readonly #parentEvents = new Map<RowOperation, readonly EventTriggers[]>()
  /** An upsert updates its conflicts after its inserts, but their events must be in the order of the input. */
  readonly #reserved = new Map<ByteString, QueuedEvent>()
  /** It takes the statement's rows, unless they need triggers or gateway expressions. */
  load: InsertLoad | null = null
  /** The insert whose errors name a row by its position in the whole statement, and the rows of its earlier batches. */
  numbered: BlockWrite | null = null
  #earlierRows = 0
  /** The row whose BEFORE triggers are running, or else those that are being inserted. It locates an error. */
  current: readonly NewRowValues[] = []

  constructor(
    call: TransactionCall,
    store: TransactionWriter,
    { routines, sequences, needsRowOrder }: Partial<StatementUses> = {},
  ) {
    this.#call = call
    this.store = store
    this.#partitions = new PartitionWriter(call, this)
    this.isRowByRow =
      needsRowOrder ?? (routines !== undefined && mayUseTables(call.transaction.schema.newest, routines))
    store.isObserved = this.isRowByRow
    this.#drawsValues = sequences === true
  }

  get isLarge(): boolean {
    return this.store.isLarge
  }

  get batchRows(): number {
    return (this.load ?? this.store).batchRows
  }

  admit(write: RowOperation, count: number, bytes: number): void {
    const isWide = bytes > limits.sqlChangedBytes
    if ((count <= limits.sqlChangedRows && !isWide) || isViewTable(write.table)) return
    const { store } = this
    const isOver = count > limits.sqlCommitRows
    if (isOver && !mayBeLarge(this.#call, write.table)) throw tooManyRows('sqlCommitRows')
    if (isOver) store.escalateLater(write)
    store.isLarge ||=
      isOver || isWide || (count === limits.sqlChangedRows + 1 && this.load?.isPossible(write) === true)
  }

  get hasRivals(): boolean {
    return this.store.hasRivals
  }

  get #run(): TriggerRun {
    return must(this.#triggers, 'triggers of a statement')
  }

  needsLocks(mark: RowMark): boolean {
    return this.store.needsLocks(mark)
  }

  lockBatch(mark: RowMark, keys: readonly ByteString[]): Pauses<ReadonlySet<ByteString> | null> {
    return this.store.lockBatch(mark, keys)
  }

  mayReadAllRows(table: TableDefinition): boolean {
    return this.store.mayReadAllRows(table)
  }

  hasWritten(key: ByteString): boolean {
    return this.store.hasWritten(key)
  }

  lock(mark: RowMark, keys: readonly ByteString[], most: number): Pauses<readonly (Tuple | null)[]> {
    return (mark.table.partitioning ? this.#partitions : this.store).lock(mark, keys, most)
  }

  *beginWrite(write: RowOperation, waiter: Waiter): Pauses<boolean> {
    if (isViewTable(write.table)) return yield* this.#beginView(write, waiter)
    this.store.beginWrite(write)
    const parent = write.table.partitioning ? write.table : write.parent
    if (parent?.triggers?.some(({ level }) => level === 'statement'))
      yield* this.#beginParent(write, parent, waiter)
    if (write.table.partitioning) {
      if (this.#drawsValues && write.verb === 'insert')
        this.isRowByRow ||= this.#mayDrawInRoutine(write.table)
      return this.#partitions.beginWrite(write, waiter)
    }
    const { triggers = [] } = write.table
    const hasChecks =
      (write.checks !== undefined && write.verb !== 'delete') || this.#partitions.mayMoveRows(write)
    if (triggers.length + gatewayExpressionsOf(write.table).length === 0 && !hasChecks) return false
    this.load = null
    // No trigger may fire before its table is locked. For a row trigger, reading or writing the row does that.
    if (triggers.some(({ level }) => level === 'statement')) yield* this.store.lockTable(write.table)
    this.#triggers ??= new TriggerRun(this.#call, waiter)
    const events: EventCode[] = []
    for (const change of eventsOfOperation(write)) {
      const due = dueExpressions(withTriggerAssignments(change))
      const testsDomains =
        change.event !== 'delete' &&
        write.table.checks.some(({ copyOf }) => copyOf) &&
        firedTriggers(change).some(isBeforeRow)
      const completer =
        due.size > 0 || hasChecks || testsDomains
          ? new RowCompleter(this.#call, waiter, write.table, due)
          : null
      events.push({ ...(yield* this.#run.begin(change)), completer })
    }
    this.#events.set(write, events)
    // The BEFORE triggers of an upsert's two operations alternate.
    const alternates = events.length > 1 && events.every(({ beforeRow }) => beforeRow.length > 0)
    const usesTables = events.some(
      ({ beforeRow, completer }) =>
        completer?.mayUseTables || beforeRow.some((trigger) => trigger.mayUseTables),
    )
    // Such a trigger may ask for the last value of a sequence.
    this.isRowByRow ||= usesTables && this.#drawsValues
    this.store.isObserved ||= usesTables
    return alternates || usesTables
  }

  /** The defaults of a partitioned table are computed before its partitions' writes begin. */
  #mayDrawInRoutine(table: TableDefinition): boolean {
    const definitions = this.#call.transaction.schema.newest
    return mayUseTables(
      definitions,
      gatewayExpressionsOf(table).flatMap((stored) => routinesUsedBy(stored, definitions)),
    )
  }

  *#beginView(write: RowOperation, waiter: Waiter): Pauses<boolean> {
    this.isRowByRow = true
    this.store.isObserved = true
    this.#triggers ??= new TriggerRun(this.#call, waiter)
    const event = yield* this.#run.begin(must(eventsOfOperation(write)[0], 'event of a write'))
    this.#events.set(write, [{ ...event, completer: null }])
    return true
  }

  *#writeView(write: RowOperation, rows: readonly NewRowValues[]): Pauses<readonly (Tuple | null)[]> {
    const outcomes = yield* fireInstead(
      this.#run,
      must(this.#events.get(write)?.[0], 'triggers of a view'),
      write,
      rows,
    )
    this.store.count(write, outcomes.filter((row) => row !== null).length)
    return outcomes
  }

  *#insertIntoView(write: RowOperation, rows: readonly NewRowValues[]): Pauses<readonly Tuple[]> {
    return (yield* this.#writeView(write, rows)).filter((row) => row !== null)
  }

  *#beginParent(write: RowOperation, parent: TableDefinition, waiter: Waiter): Pauses {
    this.load = null
    yield* this.store.lockTable(parent)
    this.#triggers ??= new TriggerRun(this.#call, waiter)
    const events: EventTriggers[] = []
    for (const change of eventsOfOperation(write))
      events.push(yield* this.#run.begin(asEventOfParent(change, parent)))
    this.#parentEvents.set(write, events)
    this.store.returnsRows ||= events.some(({ needsRows }) => needsRows)
  }

  *endWrite(write: RowOperation): Pauses {
    // Only a poll that finds no rows may end without its table lock.
    const needsLock = this.store.runs.tableLocks !== null && !this.store.isPoll && !isViewTable(write.table)
    if (needsLock) yield* this.store.lockTable(write.table)
    if (write.table.partitioning) yield* this.#partitions.endWrite(write)
    else if (this.store.isLarge) yield* this.store.endWrite(write)
    for (const event of this.#events.get(write)?.toReversed() ?? []) yield* this.#run.end(event)
    this.#events.delete(write)
    for (const event of this.#parentEvents.get(write)?.toReversed() ?? []) yield* this.#run.end(event)
    this.#parentEvents.delete(write)
  }

  insert(
    write: RowOperation,
    rows: readonly NewRowValues[],
    check?: RowCheck,
  ): Pauses<readonly (Tuple | RowConflict)[]> {
    if (isViewTable(write.table)) return this.#insertIntoView(write, rows)
    if (write.table.partitioning) {
      const [own] = this.#parentEvents.get(write) ?? []
      const inserting = this.#partitions.insert(write, rows, check)
      return own?.needsRows ? this.#keepInserted(own, inserting) : inserting
    }
    const [event, update] = this.#events.get(write) ?? []
    if (event !== undefined) return this.#insert(write, rows, event, update, check)
    const inserting = (this.load ?? this.store).insert(write, rows)
    return write === this.numbered && this.isLarge ? this.#numbering(inserting, rows.length) : inserting
  }

  *#numbering<T>(inserting: Pauses<T>, count: number): Pauses<T> {
    try {
      return yield* inserting
    } catch (thrown) {
      throw numbered(thrown, this.#earlierRows, count)
    } finally {
      this.#earlierRows += count
    }
  }

  change(
    write: RowOperation,
    rows: readonly TargetRow[],
    check?: RowCheck,
  ): Pauses<readonly (Tuple | null)[]> {
    if (isViewTable(write.table)) return this.#writeView(write, rows)
    const event = this.#parentEvents.get(write)?.at(-1)
    return event?.needsRows
      ? this.#keepChanged(write, rows, event, check)
      : this.#changeRows(write, rows, check)
  }

  *#keepInserted(
    event: EventTriggers,
    inserting: ReturnType<RowWriter['insert']>,
  ): ReturnType<RowWriter['insert']> {
    const outcomes = yield* inserting
    for (const outcome of outcomes) if (!isConflict(outcome)) yield* this.#run.afterRow(event, null, outcome)
    return outcomes
  }

  /** Fills the transition tables of a partitioned table, whichever partitions its rows leave or enter. */
  *#keepChanged(
    write: RowOperation,
    rows: readonly TargetRow[],
    event: EventTriggers,
    check: RowCheck | undefined,
  ): Pauses<readonly (Tuple | null)[]> {
    const { table, verb } = write
    const idOf = table.partitioning ? null : columnMapping(event.table, table)
    const inParent = (row: Tuple | null | undefined): Tuple | null =>
      row && idOf ? new PartitionRow(table, idOf, row) : (row ?? null)
    const keys = verb === 'delete' || !event.keepsOld ? [] : [...new Set(rows.map(({ key }) => key))]
    const locker = table.partitioning ? this.#partitions : this.store
    const locked =
      keys.length === 0
        ? []
        : yield* locker.lock({ table, strength: 'no key update', wait: 'wait' }, keys, keys.length)
    const oldRows = new Map(keys.map((key, at) => [key, locked[at]]))
    const outcomes = yield* this.#changeRows(write, rows, check)
    for (const [at, { key }] of rows.entries()) {
      const row = inParent(outcomes[at])
      if (row === null) continue
      yield* verb === 'delete'
        ? this.#run.afterRow(event, row, null)
        : this.#run.afterRow(event, inParent(oldRows.get(key)), row)
    }
    return outcomes
  }

  #changeRows(
    write: RowOperation,
    rows: readonly TargetRow[],
    check: RowCheck | undefined,
  ): Pauses<readonly (Tuple | null)[]> {
    if (write.table.partitioning) return this.#partitions.change(write, rows, check)
    const event = this.#events.get(write)?.at(-1)
    return event === undefined ? this.store.change(write, rows) : this.#change(write, rows, event, check)
  }

  fireBeforeActions(): Pauses {
    return this.#triggers?.fireBeforeActions() ?? NO_PAUSE
  }

  endBatch(): Pauses {
    return this.store.endBatch()
  }

  *finish(waiter: Waiter): Pauses {
    yield* enforceKeys(this.store, this, waiter, this.#call.control)
    if (this.#triggers !== null) yield* this.#triggers.fireQueued()
  }

  close(): void {
    this.#triggers?.close()
    this.store.close()
  }

  *#insert(
    write: RowOperation,
    given: readonly NewRowValues[],
    event: EventCode,
    update: EventTriggers | undefined,
    check: RowCheck | undefined,
  ): Pauses<readonly (Tuple | RowConflict)[]> {
    const rows = yield* this.#beforeRows(write, given, event, check)
    this.current = rows
    const outcomes = yield* this.store.insert(write, rows)
    this.current = []
    for (const outcome of outcomes) {
      if (!isConflict(outcome)) {
        if (event.needsRows) yield* this.#run.afterRow(event, null, outcome)
      } else if (update !== undefined && update.afterRow.length > 0)
        this.#reserved.set(outcome.existing.at(ROW_KEY_COLUMN) as ByteString, this.#run.reserve(update))
    }
    return outcomes
  }

  *#change(
    write: RowOperation,
    given: readonly TargetRow[],
    event: EventCode,
    check: RowCheck | undefined,
  ): Pauses<readonly (Tuple | null)[]> {
    const rows = yield* this.#beforeRows(write, given, event, check)
    yield* this.#partitions.removeLeaving(write)
    const oldRows = event.needsRows ? new Map<ByteString, Tuple>() : undefined
    const outcomes = yield* this.store.change(write, rows, oldRows)
    const written = new Map(rows.map(({ key }, i) => [key, outcomes[i] ?? null]))
    for (const [key, before] of oldRows ?? []) {
      const after = write.verb === 'delete' ? null : must(written.get(key), 'updated row')
      yield* this.#run.afterRow(event, before, after, this.#reserved.get(key))
    }
    this.#reserved.clear()
    yield* this.#run.endReservations()
    return given.map(({ key }) => written.get(key) ?? null)
  }

  /** Returns the rows that the triggers have not skipped, with the values that they have given them. */
  *#beforeRows<Row extends NewRowValues>(
    write: RowOperation,
    given: readonly Row[],
    event: EventCode,
    check: RowCheck | undefined,
  ): Pauses<readonly Row[]> {
    const { completer } = event
    if ((event.beforeRow.length === 0 && completer === null) || given.length === 0) return given
    this.current = given
    const proposed = yield* this.store.propose(write, given, event.operation === 'INSERT')
    const rows: Row[] = []
    for (const [i, versions] of proposed.entries()) {
      if (versions === null) continue
      const row = given[i] as Row
      this.current = [row]
      const { before, after } = versions
      const values = yield* completer && after
        ? this.#completed(write, row, { before, after }, event, completer, check)
        : this.#run.beforeRow(event, before, after)
      if (values === null) continue
      rows.push(
        after === null ? row : { ...row, cells: (completer ?? event).cells, values: this.store.held(values) },
      )
    }
    return rows
  }

  /** F7: the triggers see the defaults, and all other expressions see what the triggers have assigned. */
  *#completed(
    write: RowOperation,
    row: NewRowValues,
    { before, after }: { readonly before: Tuple | null; readonly after: Tuple },
    event: EventCode,
    completer: RowCompleter,
    check: RowCheck | undefined,
  ): Pauses<readonly Value[] | null> {
    const { cells } = row
    const values = yield* completer.withDefaults(after, (id) => {
      const cell = cells.find(({ column }) => column === id)
      return cell === undefined ? before === null : cell.index === null
    })
    if (event.beforeRow.length > 0) {
      yield* completer.checkDomains(rowTuple(values), cells)
      const fields = yield* this.#run.beforeRow(event, before, rowTuple(values))
      if (fields === null) return null
      for (const { column, index } of event.cells) values[column] = fields[index as number] ?? null
    }
    if (this.#partitions.takeIfLeaving(write, row as TargetRow, values)) return null
    yield* completer.complete(values, check)
    return values
  }
}

/** Returns the row that the triggers have returned for each, or null if one of them has skipped it. */
function* fireInstead(
  run: TriggerRun,
  event: EventTriggers,
  { verb, table: { columns } }: RowOperation,
  rows: readonly NewRowValues[],
): Pauses<readonly (Tuple | null)[]> {
  const outcomes: (Tuple | null)[] = []
  for (const { cells, values } of rows) {
    // The values of an update or delete end with the old row.
    const oldRow = verb === 'insert' ? null : values.slice(values.length - columns.length)
    const newRow = [...(oldRow ?? [])]
    for (const { column, index, field } of cells) {
      const value = values[index ?? -1] ?? null
      newRow[column - 1] = field === undefined ? value : ((value as readonly Value[] | null)?.[field] ?? null)
    }
    const returned = yield* run.beforeRow(
      event,
      oldRow && tupleOf(oldRow),
      verb === 'delete' ? null : tupleOf(newRow),
    )
    outcomes.push(returned && tupleOf(returned))
  }
  return outcomes
}

function tupleOf(fields: readonly Value[]): Tuple {
  return { at: (column) => fields[column - 1] ?? null }
}
