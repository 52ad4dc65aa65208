/**
 * Batcher: splits rows into batches, so that no step blocks its node for long or exceeds a limit. The size follows the
 * measured cost of the last batch. One that proves too large has had no effect, and is tried again with fewer rows.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { StatementError } from '../../api/sql.ts'
import { CostLimitExceeded, type CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { tooExpensive } from '../../sql/write-format/row-limit.ts'
import { thrownError } from '../runtime/outcome.ts'
import { isResourceError, isSizeError } from './obstacles.ts'

/** What a local run should cost, in units of the meter. */
const RUN_COST = 25_000_000
/** The cost that ends a local run of several rows. */
export const RUN_COST_MAX = 80_000_000
/** The memory that a run should hold. */
const RUN_BYTES = 6 * 1024 * 1024
/** The size changes by at most this factor at a time, because the next rows may be different. */
const FACTOR = 4

/** Smaller batches would pause the node for less time, but each needs a command for its locks. */
export function rowsPerRun(): number {
  return Math.ceil(limits.sqlChangedRows / 5)
}

/** The memory up to which a batch is kept while it waits for its locks, instead of being computed again. */
export function keptBatchBytes(): number {
  return limits.queryBytes / 16
}

/** Runs `work` on `rows` rows. Throws a size error once it has cost too much, even for a single row. */
export function withinRunCost<T>(meter: CostMeter, rows: number, work: () => T): T {
  meter.begin(true, Math.min(RUN_COST_MAX, limits.commandCost))
  meter.reportCharges()
  try {
    return work()
  } catch (thrown) {
    if (!(thrown instanceof CostLimitExceeded)) throw thrown
    // Otherwise the engine would repeat the run with a higher limit.
    meter.begin(true)
    throw tooExpensive(rows)
  }
}

export function isTooMuchForRun(error: StatementError): boolean {
  return isSizeError(error) || isResourceError(error)
}

export interface BatchSteps<Item, Result> {
  readonly run: (batch: readonly Item[]) => Pauses<Result>
  /** Follows each batch that has succeeded. Its failures are final. */
  readonly after?: (result: Result, batch: readonly Item[], isLast: boolean) => Pauses
  /** The default is isTooMuchForRun(). */
  readonly isTooLarge?: (error: StatementError) => boolean
  /** The error of a row then has its position among all items. */
  readonly numbersRows?: boolean
}

export class Batcher {
  rows: number
  readonly #most: number

  constructor(most = rowsPerRun()) {
    this.rows = this.#most = most
  }

  /** For a statement whose rows may be too wide for a whole batch to be in memory. */
  beginSmall(): void {
    this.rows = Math.ceil(this.rows / FACTOR ** 3)
  }

  /** Runs `work` on `rows` rows, and adapts to its cost. A single row may cost as much as any command. */
  measure<T>(meter: CostMeter, rows: number, work: () => T): T {
    if (rows === 1 && this.rows > 1) return work()
    const value = rows === 1 ? work() : withinRunCost(meter, rows, work)
    const share = Math.max(meter.cost / RUN_COST, meter.heldBytes / RUN_BYTES)
    if (share > 1 || rows >= this.rows)
      this.rows = Math.max(1, Math.min(this.#most, FACTOR * rows, Math.floor(rows / share)))
    return value
  }

  /** Passes all items to `run`, in their order. */
  *each<Item, Result>(
    items: readonly Item[],
    { run, after, isTooLarge = isTooMuchForRun, numbersRows = false }: BatchSteps<Item, Result>,
  ): Pauses {
    for (let from = 0; from < items.length;) {
      const batch = items.slice(from, from + this.rows)
      let result: Result
      try {
        result = yield* run(batch)
      } catch (thrown) {
        if (batch.length === 1 || !(thrown instanceof StatementFailure && isTooLarge(thrown.error)))
          throw numbersRows && batch.length < items.length ? numbered(thrown, from, batch.length) : thrown
        this.rows = Math.ceil(batch.length / FACTOR)
        continue
      }
      from += batch.length
      if (after !== undefined) yield* after(result, batch, from === items.length)
    }
  }
}

/** `thrown` is the failure of the `count` items that begin at `from`. That of a single row has no number yet. */
export function numbered(thrown: unknown, from: number, count: number): unknown {
  const error = thrownError(thrown)
  if (error?.kind !== 'sql') return thrown
  const row = count === 1 ? 0 : error.failure.row
  return row < 0 ? thrown : new StatementFailure({ ...error, failure: error.failure.inRow(from + row) })
}
