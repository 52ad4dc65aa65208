/**
 * PartitionWriter (F23): locks and writes the rows of a partitioned table, as writes of its partitions. It routes a new
 * row by its values, and any other by the table id in its storage key. Callers see only the columns of the parent.
 */

import { type LockRequest, rowLock, tableLock } from '../../engine/locks/lock-request.ts'
import type { TableRows } from '../../engine/write-plans/table-rows.ts'
import { schemaOf, valueText } from '../../engine/write-plans/violations.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { dueExpressions } from '../../sql/binder/due-expressions.ts'
import { isBeforeRow } from '../../sql/binder/fired-triggers.ts'
import { type ColumnMapping, columnMapping, PartitionRow } from '../../sql/binder/partition-columns.ts'
import { partitionMapOf } from '../../sql/binder/partition-map.ts'
import type { RowOperation, WrittenCell } from '../../sql/binder/write-operation.ts'
import { hasSameDefault } from '../../sql/ddl/partition-inheritance.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import {
  isConflict,
  type NewRowValues,
  type RowCheck,
  type RowConflict,
  type RowWriter,
  type TargetRow,
} from '../../sql/executor/operators/row-writer.ts'
import type { Pauses, Waiter } from '../../sql/expression/suspension.ts'
import { printName } from '../../sql/names/print-name.ts'
import { columnOf } from '../../sql/rows/layout.ts'
import { tableAt } from '../../sql/rows/storage-keys.ts'
import {
  type Definitions,
  liveColumns,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
  withTriggers,
} from '../../sql/schema/definition.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { compareValues } from '../../sql/types/compare.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { ANY_CONSTRAINT, PRIMARY_KEY } from '../../sql/write-format/write-plan.ts'
import type { TransactionCall } from '../call.ts'
import { thrownError } from '../runtime/outcome.ts'
import { RowCompleter } from './row-completer.ts'
import type { LockTarget } from './row-locker.ts'
import type { TransactionWriter } from './writer.ts'
import { escalate } from './writer.ts'

/** The writer of ordinary tables. */
interface TableWriter extends RowWriter {
  readonly store: TransactionWriter
  current: readonly NewRowValues[]
}

/** The part of a write that goes to one partition. */
interface PartitionWrite {
  readonly write: RowOperation
  readonly isOneByOne: boolean
  readonly inPartition: (cells: readonly WrittenCell[]) => readonly WrittenCell[]
  readonly inParent: (row: Tuple) => Tuple
}

/** An update deletes each row whose new key is outside its partition, and inserts it through the parent. */
interface RowMoves {
  readonly removal: RowOperation
  readonly insertion: RowOperation
  /** By storage key, the new values of the rows that are to be deleted next, and of those that have been. */
  readonly leaving: Map<ByteString, readonly Value[]>
  readonly removed: Map<ByteString, readonly Value[]>
}

interface RoutedWrite {
  readonly waiter: Waiter
  /** Only an update has them. */
  readonly moves?: RowMoves
  /** It is the removal or the insertion of those. */
  readonly isOfMoves?: true
  /** By the id of the partition. Each begins with its first row. */
  readonly parts: Map<number, PartitionWrite>
}

/** As in PostgreSQL, a longer value in an error is cut off. */
const SHOWN_LENGTH = 64

export class PartitionWriter {
  readonly #call: TransactionCall
  readonly #writer: TableWriter
  readonly #writes = new Map<RowOperation, RoutedWrite>()
  /** The updates of partitions that can give a row another key, with the update of their parent. */
  readonly #movable = new Map<
    RowOperation,
    { readonly parent: TableDefinition; readonly idOf: ColumnMapping; readonly moves: RowMoves }
  >()

  constructor(call: TransactionCall, writer: TableWriter) {
    this.#call = call
    this.#writer = writer
  }

  /** The schema of the plan. The parent's version stands for its partitions, and is checked when it is locked. */
  get #definitions(): Definitions {
    return this.#call.definitions
  }

  /** Triggers must fire in the order of the rows, so those cannot be grouped by partition then. */
  beginWrite(write: RowOperation, waiter: Waiter): boolean {
    this.#writes.set(write, {
      waiter,
      parts: new Map(),
      ...(write.verb === 'update' && { moves: this.#beginMoves(write, waiter) }),
    })
    return partitionsOf(this.#definitions, write.table).some(({ triggers }) => triggers !== undefined)
  }

  #beginMoves({ table, checks }: RowOperation, waiter: Waiter): RowMoves {
    const cells = liveColumns(table).flatMap(({ id, generated }) =>
      generated ? [] : { column: id, index: id },
    )
    const removal = { verb: 'delete', table, forms: [[]], conflict: null } as const
    const insertion = { verb: 'insert', table, forms: [cells], conflict: null, checks } as const
    for (const write of [removal, insertion])
      this.#writes.set(write, { waiter, parts: new Map(), isOfMoves: true })
    return { removal, insertion, leaving: new Map(), removed: new Map() }
  }

  /** Whether the writer must pass each row of this write to takeIfLeaving(). */
  mayMoveRows(write: RowOperation): boolean {
    return this.#movable.has(write)
  }

  /** `values` are those after the BEFORE triggers, by column id. If it returns true, the row must not be stored. */
  takeIfLeaving(write: RowOperation, { key }: TargetRow, values: readonly Value[]): boolean {
    const movable = this.#movable.get(write)
    if (movable === undefined) return false
    const { parent, idOf, moves } = movable
    const partitionKey = must(parent.partitioning, 'partition key').columns.map(
      (id) => values[idOf(id)] as Value,
    )
    if (partitionMapOf(this.#definitions, parent).route(partitionKey)?.id === write.table.id) return false
    const inParent = new Array<Value>(parent.columns.length + 1).fill(null)
    for (const { id } of liveColumns(parent)) inParent[id] = values[idOf(id)] as Value
    moves.leaving.set(key, this.#writer.store.held(inParent))
    return true
  }

  /** Precedes the update of the rows that stay, since those may take the unique values of the others. */
  *removeLeaving(write: RowOperation): Pauses {
    const moves = this.#movable.get(write)?.moves
    if (moves === undefined || moves.leaving.size === 0) return
    const leaving = [...moves.leaving]
    moves.leaving.clear()
    // A writer that waited for one of these rows would take it for deleted. This makes it wait before its snapshot.
    const { runs } = this.#writer.store
    yield* runs.request(escalate(runs.call, moves.removal.table, 'move'))
    const deleted = yield* this.change(
      moves.removal,
      leaving.map(([key]) => ({ key, cells: [], values: [] })),
    )
    for (const [at, [key, values]] of leaving.entries())
      if (deleted[at] !== null) moves.removed.set(key, values)
  }

  /** Returns the new rows by their old keys. A trigger can skip a row, but with triggers there is only one. */
  *#insertRemoved(
    { insertion, removed }: RowMoves,
    check: RowCheck | undefined,
  ): Pauses<ReadonlyMap<ByteString, Tuple>> {
    const moved = [...removed]
    removed.clear()
    const [cells = []] = insertion.forms
    const inserted = yield* this.insert(
      insertion,
      moved.map(([, values]) => ({ cells, values })),
      check,
    )
    return new Map(inserted.map((row, at) => [moved[at]?.[0] as ByteString, row as Tuple]))
  }

  *endWrite(write: RowOperation): Pauses {
    for (const part of this.#writes.get(write)?.parts.values() ?? []) {
      yield* this.#writer.endWrite(part.write)
      this.#writer.store.count(write, this.#writer.store.countOf(part.write))
      this.#movable.delete(part.write)
    }
    const moves = this.#writes.get(write)?.moves
    if (moves !== undefined) {
      yield* this.endWrite(moves.removal)
      yield* this.endWrite(moves.insertion)
      this.#writer.store.count(write, this.#writer.store.countOf(moves.insertion))
    }
    this.#writes.delete(write)
  }

  *lock(mark: LockTarget, keys: readonly ByteString[], most: number): Pauses<readonly (Tuple | null)[]> {
    const isSkipping = mark.wait === 'skip locked'
    const found: (Tuple | null)[] = []
    let left = most
    for (const positions of isSkipping ? runsOf(keys.map(tableAt)) : groupsOf(keys.map(tableAt)).values()) {
      const own = positions.map((at) => keys[at] as ByteString)
      const table = this.#partitionAt(own[0] as ByteString)
      const idOf = columnMapping(mark.table, table)
      // F7: a write must fail on a row that a nested statement has changed, so it has to begin first.
      for (const [write, { isOfMoves }] of this.#writes)
        if (write.table === mark.table && write.verb !== 'insert' && !isOfMoves)
          yield* this.#partOf(write, table)
      const rows = yield* this.#writer.store.lock({ ...mark, table }, own, isSkipping ? left : own.length)
      for (const [i, row] of rows.entries())
        found[positions[i] as number] = row && new PartitionRow(table, idOf, row)
      left -= rows.filter((row) => row !== null).length
      if (isSkipping && (left <= 0 || rows.length < own.length)) break
    }
    return found
  }

  *insert(
    write: RowOperation,
    given: readonly NewRowValues[],
    check?: RowCheck,
  ): Pauses<readonly (Tuple | RowConflict)[]> {
    const { rows, tables } = yield* this.#routed(write, given)
    const outcomes: (Tuple | RowConflict)[] = []
    for (const [table, positions] of groupsOf(tables)) {
      const part = yield* this.#partOf(write, table)
      const { inParent } = part
      const [cells = []] = part.write.forms
      for (const batch of batchesOf(positions, part)) {
        const own = batch.map((at) => ({ ...(rows[at] as NewRowValues), cells }))
        this.#writer.current = own
        const written = yield* this.#writer.insert(part.write, own, check && ((row) => check(inParent(row))))
        let next = 0
        for (const [i, outcome] of written.entries()) {
          const row = isConflict(outcome) ? outcome.excluded : outcome
          // DO NOTHING leaves no outcome, so the others are recognized by their values.
          while (next - i < own.length - written.length && !hasValues(row, own[next] as NewRowValues)) next++
          outcomes[batch[next++] as number] = isConflict(outcome)
            ? { existing: inParent(outcome.existing), excluded: inParent(row) }
            : inParent(row)
        }
      }
    }
    this.#writer.current = []
    return outcomes.filter((outcome) => outcome !== undefined)
  }

  *change(
    write: RowOperation,
    rows: readonly TargetRow[],
    check?: RowCheck,
  ): Pauses<readonly (Tuple | null)[]> {
    const outcomes: (Tuple | null)[] = rows.map(() => null)
    for (const [table, positions] of groupsOf(rows.map(({ key }) => this.#partitionAt(key)))) {
      const part = yield* this.#partOf(write, table)
      for (const batch of batchesOf(positions, part)) {
        const own = batch.map((at) => rows[at] as TargetRow)
        const changing = this.#writer.change(
          part.write,
          own.map((row) => ({ ...row, cells: part.inPartition(row.cells) })),
          check && ((row) => check(part.inParent(row))),
        )
        const written = yield* write.verb === 'insert' ? this.#refusingMoves(changing) : changing
        for (const [i, row] of written.entries()) outcomes[batch[i] as number] = row && part.inParent(row)
      }
    }
    const moves = this.#writes.get(write)?.moves
    if (moves === undefined || moves.removed.size === 0) return outcomes
    const moved = yield* this.#insertRemoved(moves, check)
    return rows.map(({ key }, at) => moved.get(key) ?? outcomes[at] ?? null)
  }

  /** Gives new rows the defaults of the parent, and finds their partitions. The values are by column id. */
  *#routed(
    write: RowOperation,
    given: readonly NewRowValues[],
  ): Pauses<{ readonly rows: readonly NewRowValues[]; readonly tables: readonly TableDefinition[] }> {
    const { table } = write
    const { store } = this.#writer
    const { waiter } = must(this.#writes.get(write), 'write that has begun')
    const { columns } = must(table.partitioning, 'partition key')
    const map = partitionMapOf(this.#definitions, table)
    const due = dueExpressions({ table, event: 'insert', assigned: [] })
    const completer = new RowCompleter(this.#call, waiter, table, due)
    const rows: NewRowValues[] = []
    const tables: TableDefinition[] = []
    this.#writer.current = given
    const locksOf = (parent: TableRows, row: Tuple): readonly LockRequest[] => {
      const partition = map.route(columns.map((id) => row.at(id)))
      // A trigger may change the key.
      if (!partition || triggersOf(partition).some(isBeforeRow)) return []
      if (!parent.shape.hasKey || table.primaryKey.some((id) => row.at(id) === null))
        return [tableLock(partition, 'shared')]
      const key = store.runs.keyspaceOf(partition).row(parent.keyOf(row))
      return [tableLock(partition, 'shared'), rowLock(key, 'update')]
    }
    const isFinal = given.length === 1 && due.size === 0 && write.conflict === null && !store.isLarge
    const proposals =
      given.length === 0 ? [] : yield* store.propose(write, given, true, isFinal ? locksOf : undefined)
    for (const [i, proposed] of proposals.entries()) {
      if (!waiter.slice.shouldContinue()) yield 'again'
      const row = given[i] as NewRowValues
      this.#writer.current = [row]
      const values = yield* completer.withDefaults(
        must(proposed?.after, 'proposed row'),
        (id) => (row.cells.find(({ column }) => column === id)?.index ?? null) === null,
      )
      const key = columns.map((id) => values[id] as Value)
      tables.push(map.route(key) ?? refuseKey(table, key))
      rows.push({ ...row, values: due.size === 0 ? values : store.held(values) })
    }
    return { rows, tables }
  }

  #partitionAt(key: ByteString): TableDefinition {
    return must(this.#definitions.tableById(tableAt(key)), 'partition of a row')
  }

  *#partOf(write: RowOperation, partition: TableDefinition): Pauses<PartitionWrite> {
    const { waiter, parts, moves } = must(this.#writes.get(write), 'write that has begun')
    const known = parts.get(partition.id)
    if (known !== undefined) return known
    const idOf = columnMapping(write.table, partition)
    // Rows that share their cells must still share them afterward.
    const mapped = new WeakMap<readonly WrittenCell[], readonly WrittenCell[]>()
    const inPartition: PartitionWrite['inPartition'] = (cells) => {
      const own = mapped.get(cells) ?? cells.map((cell) => assignedCell(cell, write.table, partition, idOf))
      mapped.set(cells, own)
      return own
    }
    const { conflict } = write
    const own: RowOperation = {
      verb: write.verb,
      isJoined: write.isJoined === true,
      table: withoutStatementTriggers(partition),
      forms:
        write.verb === 'insert' ? [wholeRow(write.table, partition, idOf)] : write.forms.map(inPartition),
      conflict: conflict && {
        arbiter: arbiterIn(partition, conflict.arbiter),
        update: conflict.update && { ...conflict.update, forms: conflict.update.forms.map(inPartition) },
      },
      checks: write.checks,
    }
    if (moves !== undefined && mayChangeKey(write, partition))
      this.#movable.set(own, { parent: write.table, idOf, moves })
    const isOneByOne = yield* this.#writer.beginWrite(own, waiter)
    const inParent = (row: Tuple): Tuple => new PartitionRow(partition, idOf, row)
    const part = { write: own, isOneByOne, inPartition, inParent }
    parts.set(partition.id, part)
    return part
  }

  /** As in PostgreSQL, an upsert cannot take a row out of its partition. */
  *#refusingMoves<T>(work: Pauses<T>): Pauses<T> {
    try {
      return yield* work
    } catch (thrown) {
      const error = thrownError(thrown)
      // An error with a report comes from a trigger.
      const isMove = error?.kind === 'sql' && error.failure.code === 'ROW_OUTSIDE_PARTITION' && !error.report
      const hint = 'delete the row, and insert it with its new key'
      throw isMove
        ? new SqlFailure('NOT_SUPPORTED', ['an upsert that moves a row to another partition', hint])
        : thrown
    }
  }
}

function mayChangeKey({ table, forms }: RowOperation, partition: TableDefinition): boolean {
  const isKey = ({ column }: WrittenCell): boolean => table.partitioning?.columns.includes(column) === true
  const isAssigning = (trigger: TriggerDefinition): boolean =>
    isBeforeRow(trigger) && trigger.events.includes('update')
  return forms.some((cells) => cells.some(isKey)) || triggersOf(partition).some(isAssigning)
}

/** The positions of the items that are equal, for each distinct one. */
function groupsOf<Item>(items: readonly Item[]): ReadonlyMap<Item, readonly number[]> {
  const groups = new Map<Item, number[]>()
  for (const [at, item] of items.entries())
    if (groups.get(item)?.push(at) === undefined) groups.set(item, [at])
  return groups
}

/** The same for neighbors only, which keeps the order. */
function runsOf(ids: readonly number[]): Iterable<readonly number[]> {
  let run = 0
  return groupsOf(ids.map((id, at) => (id === ids[at - 1] ? run : ++run))).values()
}

function batchesOf(
  positions: readonly number[],
  { isOneByOne }: PartitionWrite,
): readonly (readonly number[])[] {
  return isOneByOne ? positions.map((at) => [at]) : [positions]
}

function hasValues(row: Tuple, { cells, values }: NewRowValues): boolean {
  return cells.every(({ column, index }) => {
    const [stored, given] = [row.at(column), values[index as number] ?? null]
    return stored === null || given === null ? stored === given : compareValues(stored, given) === 0
  })
}

function refuseKey(table: TableDefinition, key: readonly Value[]): never {
  const columns = (table.partitioning?.columns ?? []).map((id) => columnOf(table, id))
  throw new SqlFailure('NO_PARTITION_FOR_ROW', [
    schemaOf(table.namespace),
    table.name,
    columns.map(({ name }) => printName(name)).join(', '),
    columns.map(({ type }, at) => valueText(key[at] as Value, type, SHOWN_LENGTH)).join(', '),
  ])
}

/** Only a statement that names a partition fires them. */
export function withoutStatementTriggers(table: TableDefinition): TableDefinition {
  const kept = triggersOf(table).filter(({ level }) => level === 'row')
  return kept.length === triggersOf(table).length ? table : withTriggers(table, kept)
}

/** Assigns values that are indexed by the column ids of the parent. */
function wholeRow(parent: TableDefinition, partition: TableDefinition, idOf: ColumnMapping): WrittenCell[] {
  return liveColumns(parent)
    .map(({ id }) => ({ column: idOf(id), index: id }))
    .filter(({ column }) => columnOf(partition, column).generated === undefined)
}

function assignedCell(
  cell: WrittenCell,
  parent: TableDefinition,
  partition: TableDefinition,
  idOf: ColumnMapping,
): WrittenCell {
  const column = idOf(cell.column)
  if (cell.index !== null || hasSameDefault(columnOf(parent, cell.column), columnOf(partition, column)))
    return { ...cell, column }
  throw new SqlFailure('NOT_SUPPORTED', [
    `SET … = DEFAULT through a table whose partition "${partition.name}" has another default`,
    'give the value',
  ])
}

function arbiterIn({ indexes }: TableDefinition, arbiter: number): number {
  if (arbiter === ANY_CONSTRAINT || arbiter === PRIMARY_KEY) return arbiter
  const index = indexes.find(({ parentIndex }) => parentIndex === arbiter)
  // F23: a transaction that has changed the parent sees its newest indexes, but the partitions of its snapshot.
  if (index === undefined) throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
  return index.id
}
