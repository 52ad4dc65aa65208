/**
 * TableAppender (P23): adds many rows to a private table. They go from their values straight into `stage` commands,
 * because the write set would only keep them sorted until they are staged.
 */

import { type AppendedRows, encodeAppended, type HighestKeys } from '../../engine/write-plans/append.ts'
import { shapeForOldRows, shapeOf, type TableShape } from '../../engine/write-plans/table-shape.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { fromCallback } from '../runtime/bridges.ts'
import { failed } from '../runtime/outcome.ts'
import { runLocallyCallback } from './local-run.ts'
import { isSizeError } from './size-errors.ts'
import { stageAllCallback, stageNewRows } from './staging.ts'
import { inSequence, type TransactionWork, type WorkStep } from './work.ts'

export type MakeRow<Item> = (shape: TableShape, item: Item, context: StatementContext) => Tuple

export class TableAppender {
  readonly #areRowsNew: boolean
  /** Null unless all rows of the table came from here. Nothing else may write the table between two batches. */
  #highest: HighestKeys | null = null

  /** Rows that a table had before its rewrite are exempt from foreign keys and NOT VALID checks. */
  constructor(areRowsNew = true) {
    this.#areRowsNew = areRowsNew
  }

  /** `table` must be private. An error names the position of its item. */
  append<Item>(
    run: TransactionWork,
    table: TableDefinition,
    items: readonly Item[],
    make: MakeRow<Item>,
  ): Pauses<unknown> {
    return fromCallback<null>(this.appendCallback(run, table, items, make))
  }

  appendCallback<Item>(
    run: TransactionWork,
    table: TableDefinition,
    items: readonly Item[],
    make: MakeRow<Item>,
  ): WorkStep {
    const { transaction } = run.call
    const shape = this.#areRowsNew ? shapeOf(table) : shapeForOldRows(shapeOf(table))
    const appendPart =
      (from: number, to: number): WorkStep =>
      (done) => {
        if (transaction.newestTables.rowsOf(table.id) === 0) this.#highest = new Map()
        runLocallyCallback<AppendedRows>(
          run.call,
          (context, statement) => {
            const rows = mapRows(items.slice(from, to), (item) => make(shape, item, statement))
            const options = { highest: this.#highest, checksReferences: this.#areRowsNew }
            return encodeAppended(context, statement, shape, rows, options)
          },
          (outcome) => {
            if (outcome.kind === 'again') return done(failed(new SqlFailure('SCHEMA_CONFLICT')))
            if (outcome.kind === 'done') {
              this.#highest = outcome.value.highest
              return stageNewRows(run, table.id, to - from, outcome.value.commands)(done)
            }
            const { error } = outcome
            const half = (from + to) >> 1
            if (half > from && isSizeError(error))
              return inSequence([appendPart(from, half), appendPart(half, to)])(done)
            const row = error.kind !== 'sql' ? -1 : half === from ? 0 : error.failure.row
            done(error.kind === 'sql' && row >= 0 ? failed(error.failure.inRow(from + row)) : outcome)
          },
          true,
        )
      }
    return inSequence([stageAllCallback(run), appendPart(0, items.length)])
  }
}
