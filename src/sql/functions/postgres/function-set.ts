/** Function sets: the functions that the `postgres` dialect adds for one topic. */

import type { AggregateFunction } from '../aggregate.ts'
import type { SqlFunction } from '../function.ts'
import type { SetFunction } from '../set-function.ts'

export interface FunctionSet {
  readonly title: string
  /** They take precedence over classic overloads that fit equally well. */
  readonly functions: readonly SqlFunction[]
  /** The numbers of the classic functions that `postgres` must not resolve to, because PostgreSQL's differ. */
  readonly hides: readonly number[]
  /** They replace all classic aggregates of the same name. */
  readonly aggregates?: readonly AggregateFunction[]
  /** They replace all classic set-returning functions of the same name. */
  readonly setFunctions?: readonly SetFunction[]
}
