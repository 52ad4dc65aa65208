/**
 * Typed expressions: what the binder makes of syntax, what programs in the log hold (codec.ts), and what compile.ts
 * turns into closures. One evaluator for WHERE in a SELECT, in a program and over a file.
 */

import type { Slice } from '../../lib/slice.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { SqlType } from '../types/sql-type.ts'
import type { Integer, Tuple, Value } from '../types/value.ts'

export type Expression =
  /** A value that is given for each execution: a literal, a parameter, or what was computed once before the rows. */
  | { readonly kind: 'value'; readonly type: SqlType; readonly index: number; readonly at?: number }
  /** What the binder puts in by itself: INTERVAL '1 day', the field of EXTRACT. */
  | { readonly kind: 'constant'; readonly type: SqlType; readonly value: Value }
  /** What Tuple.at() gives. */
  | { readonly kind: 'column'; readonly type: SqlType; readonly column: number }
  /** `function` is a number of the table of functions; operators, casts, CASE, AND and OR are functions, too. */
  | CallExpression

/** `at`: where in the statement's text it stands, for errors. Programs and definitions do not hold it. */
export interface CallExpression {
  readonly kind: 'call'
  readonly type: SqlType
  readonly function: number
  readonly args: readonly Expression[]
  readonly at?: number
}

/** What NOW(), SNOWFLAKE_ID() and their like take: one for a statement or transaction. */
export interface Moment {
  /** Microseconds since 1970. */
  readonly nowMicros: number
  /** Who acts: CURRENT_USER. */
  readonly user: string
  /** Of the program, for VERSION(): asked where statements are planned only. */
  readonly version: string
  /** The next of the ids that SNOWFLAKE_ID() gives. */
  snowflakeId(): Integer
  /**
   * 10 bytes for UUID_V7(), ULID() and RANDOM(). No other call of the same millisecond gives the same last 74 bits, and
   * later calls give greater ones.
   */
  uniqueBytes(): Buffer
  /** Hears what calls are about to cost, in steps (functions/costs.ts), and may refuse it. */
  spend?(steps: number): void
  /** Is charged for work that has no steps, and for the memory of long values. */
  readonly meter?: Meter
  /** A query is about to process another row, which may cost as much as a command. */
  beginRow?(): void
  /** Rows are gone through in this slice from now on: it hears what functions take. */
  beginSlice?(slice: Slice): void
}

export interface Frame {
  /** By the index of `value` expressions. */
  readonly values: readonly Value[]
  readonly moment: Moment
}

export type Evaluate = (row: Tuple, frame: Frame) => Value
