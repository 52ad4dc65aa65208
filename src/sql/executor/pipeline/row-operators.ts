/** Streaming operators, which retain no rows: filter, project and limit. */

import type { Slice } from '../../../lib/slice.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { EvalFrame, Evaluate } from '../../expression/expression.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { ComputedRow, type Operator } from './operator.ts'

export class Filter implements Operator {
  readonly #condition: Evaluate
  readonly #frame: EvalFrame
  readonly #next: Operator

  constructor(condition: Evaluate, frame: EvalFrame, next: Operator) {
    this.#condition = condition
    this.#frame = frame
    this.#next = next
  }

  add(row: Tuple): boolean {
    return this.#condition(row, this.#frame) !== true || this.#next.add(row)
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}

export class Project implements Operator {
  readonly #items: readonly Evaluate[]
  readonly #frame: EvalFrame
  readonly #next: Operator<ComputedRow>
  readonly #values: Value[]
  readonly #row: ComputedRow

  constructor(items: readonly Evaluate[], frame: EvalFrame, next: Operator<ComputedRow>) {
    this.#items = items
    this.#frame = frame
    this.#next = next
    this.#values = items.map(() => null)
    this.#row = new ComputedRow(this.#values)
  }

  add(row: Tuple): boolean {
    const items = this.#items
    for (let i = 0; i < items.length; i++) this.#values[i] = (items[i] as Evaluate)(row, this.#frame)
    return this.#next.add(this.#row)
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}

/** Checks the value of LIMIT or OFFSET. NULL means that there is none. */
export function rowCountOf(value: Value, clause: string): number | null {
  if (value === null) return null
  if (Number(value) < 0) throw new SqlFailure('NEGATIVE_LIMIT', [clause])
  return Number(value)
}

/** LIMIT and OFFSET. */
export class Limit<Row extends Tuple> implements Operator<Row> {
  readonly #next: Operator<Row>
  #skip: number
  #left: number

  constructor(limit: number, offset: number, next: Operator<Row>) {
    this.#left = limit
    this.#skip = offset
    this.#next = next
  }

  add(row: Row): boolean {
    if (this.#left <= 0) return false
    if (this.#skip > 0) {
      this.#skip--
      return true
    }
    this.#left--
    return this.#next.add(row) && this.#left > 0
  }

  finish(slice: Slice): boolean {
    return this.#next.finish(slice)
  }
}
