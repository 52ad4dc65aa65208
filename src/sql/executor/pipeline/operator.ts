/**
 * Row operators: the push-based interface through which each operator passes rows to the next. The source of the rows
 * runs in time slices, so no operator may work for long in one call.
 */

import type { Slice } from '../../../lib/slice.ts'
import type { EvalFrame } from '../../expression/expression.ts'
import type { Tuple, Value } from '../../types/value.ts'

export interface Operator<Row extends Tuple = Tuple> {
  /** Consumes a row, which the caller reuses. Returns false if the operator needs no more rows. */
  add(row: Row): boolean
  /** Ends the input and emits any buffered rows. Returns false if the time slice ran out: call it again. */
  finish(slice: Slice): boolean
}

/** Charges the memory that operators retain to both the query and the node. */
export interface MemoryAccount {
  /** Negative `bytes` release memory. Over a limit, it throws a SqlFailure that names the operator. */
  take(bytes: number, operator: string): void
}

export interface RunContext {
  readonly frame: EvalFrame
  readonly memory: MemoryAccount
}

/** A row that an operator computed, with its values indexed by column position. */
export class ComputedRow implements Tuple {
  values: readonly Value[]

  constructor(values: readonly Value[] = []) {
    this.values = values
  }

  at(column: number): Value {
    return this.values[column] as Value
  }
}
