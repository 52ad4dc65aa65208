/**
 * Loads (L13): a large INSERT or COPY into an empty table makes that table private and appends its rows, which takes a
 * quarter of the CPU time of a layer. A load is only an optimization. Where it would have to wait for a lock, or would
 * change what the statement, a savepoint or a live query does, the rows take the ordinary path.
 */

import { tableLock } from '../../engine/locks/lock-request.ts'
import { NewRow } from '../../engine/write-plans/new-row.ts'
import { insertRunsCode } from '../../sql/binder/fired-triggers.ts'
import type { RowOperation } from '../../sql/binder/write-operation.ts'
import type { NewRowValues, RowWriter } from '../../sql/executor/operators/row-writer.ts'
import { NO_ROW } from '../../sql/expression/compile.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { holderOf } from '../session/session-holder.ts'
import { mayBeLarge } from '../transaction/obstacles.ts'
import {
  isLogged,
  linkedTables,
  makePrivate,
  mayBePrivate,
  sourceRefusal,
} from '../transaction/private-tables.ts'
import { type MakeRow, TableAppender } from '../transaction/table-appender.ts'
import { currentTable, type TransactionWork, workOf } from '../transaction/work.ts'
import { lock, releaseLocks, unlessBusy } from '../waits.ts'
import { formOf, type TransactionWriter } from './writer.ts'

/** Code may read the table, and some keys must hold only at the statement's end: a row may come before its parent. */
function takesAppends(table: TableDefinition): boolean {
  return (
    table.partitioning === undefined &&
    !insertRunsCode(table) &&
    !table.indexes.some(isCheckedAfterWrites) &&
    foreignKeysOf(table).every(({ parent }) => parent !== table.oid)
  )
}

/** Whether an earlier statement has made the table private, and no savepoint could take more rows back. */
export function continuesLoad({ call }: TransactionWork, table: TableDefinition): boolean {
  return call.transaction.mayStage(table.id) && takesAppends(table) && mayBeLarge(call)
}

export function mayBeginLoad(run: TransactionWork, table: TableDefinition): boolean {
  const { host, call } = run
  const { snapshot, state, schema } = call.transaction
  const { tables, replication } = host.group.state
  if (snapshot !== null || tables.rowsOf(table.id) > 0 || state.writeSet.has(table.id)) return false
  // A live query that has ever been sent a row could not follow the table to a new id.
  if (tables.changesOf(table.id) > 0) return false
  if (schema.newest.tableById(table.id)?.version !== table.version || !takesAppends(table)) return false
  if (!mayBePrivate(run, table) || fileColumnsOf(table).length > 0 || sourceRefusal(run, table)) return false
  // The transaction may have unpublished the table, and publish it again.
  const committed = tables.definitions.tableByOid(table.oid ?? 0)
  if (isLogged(run, table) || (committed && replication.logged(tables.definitions, committed))) return false
  const holder = holderOf(host, call.session)
  return linkedTables(schema.newest, table).every(
    (each) => !isBeingChanged(each) && !holder.isBlocked(tableLock(each, 'exclusive')),
  )
}

/** Makes the table private if it can, and returns whether it has. */
export function* beginLoad(run: TransactionWork, table: TableDefinition): Pauses<boolean> {
  if (!mayBeginLoad(run, table)) return false
  const { host, call } = run
  const holder = holderOf(host, call.session)
  const { lastCommand } = holder
  const requests = linkedTables(call.transaction.schema.newest, table).map((each) =>
    tableLock(each, 'exclusive'),
  )
  // Only with the locks is this node certain to know the table's newest state.
  const isPossible = (yield* unlessBusy(lock(holder, call, requests, 'nowait'))) && mayBeginLoad(run, table)
  yield* isPossible ? makePrivate(run, table) : releaseLocks(holder, lastCommand)
  return isPossible
}

/** An INSERT that needs none of its rows again. Once it is large, it tries to begin a load with its first batch. */
export class InsertLoad {
  readonly #store: TransactionWriter
  readonly #nowMicros: number
  #hasWritten = false
  #appender: TableAppender | null = null

  constructor(store: TransactionWriter, nowMicros: number) {
    this.#store = store
    this.#nowMicros = nowMicros
  }

  get batchRows(): number {
    return this.#appender?.batcher.rows ?? this.#store.batchRows
  }

  isPossible({ table }: RowOperation): boolean {
    return mayBeginLoad(workOf(this.#store.runs.call), table)
  }

  *insert(write: RowOperation, rows: readonly NewRowValues[]): ReturnType<RowWriter['insert']> {
    const store = this.#store
    const { runs } = store
    if (
      store.isLarge &&
      !this.#hasWritten &&
      (yield* runs.request(beginLoad(workOf(runs.call), write.table)))
    )
      this.#appender = new TableAppender(true, this.#nowMicros)
    this.#hasWritten = true
    if (this.#appender === null) return yield* store.insert(write, rows)
    const run = workOf(runs.call)
    const make: MakeRow<NewRowValues> = (shape, { cells, values }, context) =>
      NewRow.inserted(shape, formOf(cells), NO_ROW, { values, context })
    yield* runs.request(this.#appender.send(run, currentTable(run, write.table), rows, make))
    store.count(write, rows.length)
    return []
  }

  /** The query computes each batch while the previous one is stored, so this must follow it, also after a failure. */
  *finish(): Pauses {
    if (this.#appender !== null) yield* this.#appender.finish()
  }
}
