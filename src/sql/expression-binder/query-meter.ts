/**
 * The cost meter of the gateway node. A query may run for as long as its client waits, but each uninterrupted step has
 * the limits of a command: planning a statement or transaction and computing its constants, or processing one row
 * (Q11).
 */

import type { Slice } from '../../lib/slice.ts'
import { CostMeter, type Meter } from '../../protocol/cost-meter.ts'
import { asSqlFailure } from '../errors/cost-limit.ts'

/** The cost that weighs as much in a time slice as one byte of a row. */
const BYTE_COST = 30

/** Throws SqlFailure instead of CostLimitExceeded. */
export class QueryMeter implements Meter {
  readonly #meter = new CostMeter()
  /** The time slice is charged for all work, so that it checks the clock after an expensive row. */
  slice: Slice | null = null

  /** `onProgress` is called during long work that cannot pause, such as binding a long statement. */
  constructor(onProgress: (() => void) | null = null) {
    this.#meter.onProgress = onProgress
    this.begin()
  }

  /** Starts another step, which may cost as much as a command unless `costLimit` is given. */
  begin(costLimit?: number): void {
    this.#meter.begin(true, costLimit)
  }

  /** The units charged in this step. */
  get cost(): number {
    return this.#meter.cost
  }

  get heldBytes(): number {
    return this.#meter.heldBytes
  }

  progress(tokens: number): void {
    this.#meter.progress(tokens)
  }

  release(bytes: number): void {
    this.#meter.release(bytes)
  }

  charge(units: number): void {
    this.slice?.weigh?.(units / BYTE_COST)
    try {
      this.#meter.charge(units)
    } catch (error) {
      throw asSqlFailure(error)
    }
  }

  hold(bytes: number): void {
    try {
      this.#meter.hold(bytes)
    } catch (error) {
      throw asSqlFailure(error)
    }
  }
}
