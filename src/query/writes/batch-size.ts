/**
 * Batch sizes (L2): how many rows a local run takes, so that it blocks its node only briefly. The size follows the
 * measured cost of the last run. A run that costs far more than that has predicted is ended, and tried with fewer rows.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { CostLimitExceeded, type CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { tooExpensive } from '../../sql/write-format/row-limit.ts'
import { isResourceError, isSizeError } from '../write-sets/size-errors.ts'

/** The most rows of a batch that goes into a write set. */
export const BATCH_ROWS = 1_000
/** What a run should cost, in units of the meter, and what ends it. */
const [RUN_COST, RUN_COST_MAX] = [25_000_000, 80_000_000]
/** The memory that a run should hold. */
const RUN_BYTES = 6 * 1024 * 1024
/** The size changes by at most this factor at a time, because the next rows may be different. */
const FACTOR = 4

/** Smaller batches would pause the node for less time, but each needs a command for its locks. */
export function rowsPerRun(): number {
  return Math.ceil(limits.sqlChangedRows / 5)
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

export function isTooMuchForRun(thrown: unknown): boolean {
  return thrown instanceof StatementFailure && (isSizeError(thrown.error) || isResourceError(thrown.error))
}

export class BatchSize {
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

  /** Whether a run of `rows` rows that has thrown this should be tried again, with the size that it now has. */
  shrinksAfter(thrown: unknown, rows: number): boolean {
    if (rows < 2 || !isTooMuchForRun(thrown)) return false
    this.rows = Math.ceil(rows / FACTOR)
    return true
  }
}
