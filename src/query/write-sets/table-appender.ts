/**
 * TableAppender (P23): adds many rows to a private table. They go from their values straight into `stage` commands,
 * because the write set would only keep them sorted until they are staged.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { type AppendedRows, encodeAppended } from '../../engine/write-plans/append.ts'
import { shapeForOldRows, shapeOf, type TableShape } from '../../engine/write-plans/table-shape.ts'
import type { CostMeter } from '../../protocol/cost-meter.ts'
import { mapRows } from '../../sql/errors/rows.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Tuple } from '../../sql/types/value.ts'
import { inBackground, resultOf } from '../runtime/driver.ts'
import { thrownFailure } from '../runtime/outcome.ts'
import { inHalves } from './halves.ts'
import { highestKeysOf, noteHighestKeys } from './highest-keys.ts'
import { type LocalWork, runLocally } from './local-run.ts'
import { isSizeError } from './size-errors.ts'
import { stageAll, stageNewRows } from './staging.ts'
import { type TransactionWork, withoutRestart } from './work.ts'

export type MakeRow<Item> = (shape: TableShape, item: Item, context: StatementContext) => Tuple

/** Runs `work` on so many rows. It may end it with a size error. */
type MeasureRun = (meter: CostMeter, rows: number, work: () => AppendedRows) => AppendedRows

export class TableAppender {
  readonly #areRowsNew: boolean
  /** Waits for the rows that are on their way through the log. */
  #staging: Pauses | null = null

  /** Rows that a table had before its rewrite are exempt from foreign keys and NOT VALID checks. */
  constructor(areRowsNew = true) {
    this.#areRowsNew = areRowsNew
  }

  /** `table` must be private. An error names the position of its item. */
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
    measure: MeasureRun = (_meter, _rows, work) => work(),
  ): Pauses {
    const shape = this.#areRowsNew ? shapeOf(table) : shapeForOldRows(shapeOf(table))
    const { call } = run
    const encode = (part: readonly Item[], from: number): Pauses<AppendedRows> => {
      const options = { highest: highestKeysOf(call.transaction, table), checksReferences: this.#areRowsNew }
      const work: LocalWork<AppendedRows> = (context, statement) =>
        measure(context.meter, part.length, () => {
          const rows = mapRows(part, (item) => make(shape, item, statement))
          return encodeAppended(context, statement, shape, rows, options)
        })
      return locatingRows(runLocally(call, work, true), from, part.length)
    }
    let left = items.length
    const stage = ({ highest, commands }: AppendedRows, part: readonly Item[]): Pauses => {
      this.#staging = inBackground(stageNewRows(run, table.id, part.length, commands))
      if (highest !== null) noteHighestKeys(call.transaction, table, highest)
      left -= part.length
      return left > 0 ? this.finish() : resultOf(undefined)
    }
    // New rows are checked against all earlier ones.
    yield* this.finish()
    yield* stageAll(run)
    yield* withoutRestart(inHalves(items, isSizeError, encode, stage))
  }

  *finish(): Pauses {
    const staging = this.#staging
    this.#staging = null
    if (staging !== null) yield* withoutRestart(staging)
  }
}

/** `work` handles `count` items, of which the first has the position `from`. */
function* locatingRows<Result>(work: Pauses<Result>, from: number, count: number): Pauses<Result> {
  try {
    return yield* work
  } catch (thrown) {
    const failure = thrownFailure(thrown)
    if (failure === null) throw thrown
    const row = count > 1 ? failure.row : 0
    throw row < 0 ? thrown : new StatementFailure(failure.inRow(from + row))
  }
}
