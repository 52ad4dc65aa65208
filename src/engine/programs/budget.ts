/**
 * Q8: what one command may do to tables. It is counted while it is done, so that nothing much larger is ever made: what
 * ends one replica for want of memory would end all of them, and again when they read their logs.
 */

import type { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'

/** Charges for decoding and compiling a statement, whether or not this node has it in its cache. */
export function chargeStatement(meter: CostMeter, template: Buffer, inputs: Buffer): void {
  meter.charge(5_000 + 100 * template.length + 10 * inputs.length)
  meter.hold(2 * inputs.length)
}

export class Budget {
  #rows = 0
  #bytes = 0
  #found = 0
  #steps = 0

  /** Rows that will be changed. */
  takeRows(count: number): void {
    this.#rows += count
    if (this.#rows <= limits.sqlChangedRows) return
    throw new SqlFailure('TOO_MANY_ROWS', [`${this.#rows}`, `${limits.sqlChangedRows}`])
  }

  /** Of rows, with their keys, and of index rows. */
  takeBytes(count: number): void {
    this.#bytes += count
    if (this.#bytes <= limits.sqlChangedBytes) return
    throw new SqlFailure('TOO_MANY_BYTES', [`${this.#bytes}`, `${limits.sqlChangedBytes}`])
  }

  /** Of rows that statements mean, whatever becomes of them. */
  takeFound(bytes: number): void {
    this.#found += bytes
    if (this.#found <= limits.sqlFoundBytes) return
    throw new SqlFailure('TOO_MUCH_FOUND', [`${this.#found}`, `${limits.sqlFoundBytes}`])
  }

  /** What takeFound() has left. */
  get foundBytesLeft(): number {
    return limits.sqlFoundBytes - this.#found
  }

  /** Of functions and operators (costs.ts). */
  takeSteps(count: number): void {
    this.#steps += count
    if (this.#steps > limits.sqlSteps) throw new SqlFailure('TOO_MANY_STEPS', [`${limits.sqlSteps}`])
  }
}
