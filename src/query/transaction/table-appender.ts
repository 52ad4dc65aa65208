/**
 * TableAppender: adds many rows to a private table. They go from their values straight into `stage` commands, because
 * the write set would only keep them sorted until they are staged.
 */

import { type AppendedRows, encodeAppended, type HighestKeys } from '../../engine/write-plans/append.ts'
import { shapeForOldRows, shapeOf, type TableShape } from '../../engine/write-plans/table-shape.ts'
import type { TableWrites } from '../../engine/write-plans/write-set.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { NO_PAUSE, type Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { inBackground } from '../runtime/driver.ts'
import { Batcher, rowsPerRun } from './batcher.ts'
import { type LocalWork, runLocally } from './local-run.ts'
import { sendStages, stageWrites } from './private-tables.ts'
import { withWrittenRows } from './state/rewrites.ts'
import type { Transaction } from './state/transaction.ts'
import { type TransactionWork, withoutRestart } from './work.ts'

export type MakeRow<Item> = (shape: TableShape, item: Item, context: StatementContext) => Tuple

/** An append costs less than an ordinary run, and each waits for the log. */
const BATCH_FACTOR = 2.5

/**
 * For each unique index of a private table, a key that no stored one exceeds, so that a higher key needs no lookup.
 * They belong to one version of the table's writes and indexes, and any other change drops them.
 */
const highestKeys = new WeakMap<TableWrites, Pick<TableDefinition, 'indexes'> & { highest: HighestKeys }>()

export class TableAppender {
  readonly batcher = new Batcher(Math.ceil(BATCH_FACTOR * rowsPerRun()))
  readonly #areRowsNew: boolean
  readonly #nowMicros: number | undefined
  /** Waits for the rows that are on their way through the log. */
  #staging: Pauses | null = null

  /** Rows that a table had before its rewrite are exempt from foreign keys and NOT VALID checks. */
  constructor(areRowsNew = true, nowMicros?: number) {
    this.#nowMicros = nowMicros
    this.#areRowsNew = areRowsNew
  }

  /** `table` must be private, and in no savepoint. An error names the position of its item. */
  *append<Item>(
    run: TransactionWork,
    table: TableDefinition,
    items: readonly Item[],
    make: MakeRow<Item>,
  ): Pauses {
    yield* this.send(run, table, items, make)
    yield* this.finish()
  }

  /** Like append(), but the last rows are still on their way. Nothing else may use the table before finish(). */
  *send<Item>(
    run: TransactionWork,
    table: TableDefinition,
    items: readonly Item[],
    make: MakeRow<Item>,
  ): Pauses {
    const shape = this.#areRowsNew ? shapeOf(table) : shapeForOldRows(shapeOf(table))
    const { call } = run
    const encode = (batch: readonly Item[]): Pauses<AppendedRows> => {
      const options = { highest: highestKeysOf(call.transaction, table), checksReferences: this.#areRowsNew }
      const work: LocalWork<AppendedRows> = (context, statement) =>
        this.batcher.measure(context.meter, batch.length, () => {
          const rows = mapRows(batch, (item) => make(shape, item, statement))
          return encodeAppended(context, statement, shape, rows, options)
        })
      return runLocally(call, work, { isFresh: true, nowMicros: this.#nowMicros })
    }
    const stage = ({ highest, commands }: AppendedRows, batch: readonly Item[], isLast: boolean): Pauses => {
      countRows(call.transaction, table, batch.length, highest)
      this.#staging = inBackground(sendStages(run, commands))
      return isLast ? NO_PAUSE : this.finish()
    }
    // New rows are checked against all earlier ones.
    yield* this.finish()
    yield* stageWrites(run, table)
    yield* withoutRestart(this.batcher.each(items, { run: encode, after: stage, numbersRows: true }))
  }

  *finish(): Pauses {
    const staging = this.#staging
    this.#staging = null
    if (staging !== null) yield* withoutRestart(staging)
  }
}

/** Returns null if they are unknown. */
function highestKeysOf(transaction: Transaction, { id, indexes }: TableDefinition): HighestKeys | null {
  if (transaction.newestTables.rowsOf(id) === 0) return new Map()
  const found = highestKeys.get(transaction.state.writeSet.writesOf(id))
  return found?.indexes === indexes ? found.highest : null
}

function countRows(
  transaction: Transaction,
  { id, indexes }: TableDefinition,
  rows: number,
  highest: HighestKeys | null,
): void {
  const { state } = transaction
  const writes = { ...state.writeSet.writesOf(id), addedRows: state.writeSet.addedRows(id) + rows }
  const rewrites = withWrittenRows(state.rewrites, transaction.schema.newest, [id])
  transaction.restore({ ...state, rewrites, writeSet: state.writeSet.withWrites(id, writes) })
  if (highest !== null) highestKeys.set(writes, { indexes, highest })
}
