/** Aggregate interfaces: the definition of an aggregate function, a bound call, and the state of one group. */

import type { Slice } from '../../lib/slice.ts'
import type { EvalFrame, Expression } from '../expression/expression.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Tuple, Value } from '../types/value.ts'
import type { NamedFunction } from './function.ts'

export interface AggregateOrder {
  readonly expression: Expression
  readonly isDescending: boolean
  readonly nullsFirst: boolean
}

/** A bound call: COUNT(DISTINCT x) FILTER (WHERE y). */
export interface Aggregate {
  readonly aggregate: AggregateFunction
  readonly type: SqlType
  readonly args: readonly Expression[]
  readonly isDistinct: boolean
  readonly filter: Expression | null
  readonly order: readonly AggregateOrder[]
}

/** Feeds rows to an aggregate. All groups share it, and each has a state of its own. */
export interface Accumulator<State extends Collector = Collector> {
  start(): State
  add(state: State, row: Tuple, frame: EvalFrame): void
  /** Ends the input. Returns false if the time slice ran out: call it again. Once true, the state has its result. */
  finish(state: State, slice: Slice): boolean
}

/** The transition state of an aggregate. It receives the argument values of each qualifying row. */
export interface Collector {
  /** `value` is NULL only if the aggregate sets `takesNulls`. */
  add(value: Value, second: Value): void
  /** Adds all rows that `other` has received. It lets a sliding window frame reuse the states of blocks of rows. */
  merge?(other: this): void
  result(): Value
  /** The approximate memory that it retains, beyond the object itself. */
  readonly heldBytes: number
}

export interface AggregateFunction extends NamedFunction {
  /** Whether rows whose first argument is NULL are included. */
  readonly takesNulls: boolean
  /** Whether the result depends on the order of the rows. */
  readonly dependsOnOrder: boolean
  /** An ordered-set aggregate: its first argument arrives sorted, as WITHIN GROUP (ORDER BY …) specifies. */
  readonly isOrderedSet: boolean
  /** False if only the gateway node may evaluate it. */
  readonly isFrozen?: boolean
  /** Returns a factory that creates one collector per group. */
  readonly collectors: (call: Pick<Aggregate, 'type' | 'args'>) => () => Collector
}
