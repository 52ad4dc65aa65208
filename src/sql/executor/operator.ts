/**
 * What queries are made of: operators that give rows on to the next one. Whoever gives them rows takes turns with
 * others, so no operator works for long at once.
 */

import type { Slice } from '../../lib/slice.ts'
import type { Frame } from '../expression/expression.ts'
import type { Tuple, Value } from '../types/value.ts'

export interface Operator<Row extends Tuple = Tuple> {
  /** Takes a row, which is used again for the next one. False: it wants no more. */
  add(row: Row): boolean
  /** There are no more rows: gives on what it kept. False when the slice is over: call it again. */
  finish(slice: Slice): boolean
}

/** What operators keep is counted by one query and by its node. */
export interface Memory {
  /** `bytes` < 0 gives back. Throws SqlFailure, which names the operator, beyond a limit. */
  take(bytes: number, operator: string): void
}

export interface RunContext {
  readonly frame: Frame
  readonly memory: Memory
}

/** A row that an operator made: its values by their places. */
export class Places implements Tuple {
  values: readonly Value[]

  constructor(values: readonly Value[] = []) {
    this.values = values
  }

  at(place: number): Value {
    return this.values[place] as Value
  }
}
