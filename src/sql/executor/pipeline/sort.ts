/** Sort operator: a full in-memory sort for ORDER BY. */

import type { Slice } from '../../../lib/slice.ts'
import { StepSort } from '../../../lib/step-sort.ts'
import type { EvalFrame, Evaluate } from '../../expression/expression.ts'
import type { Tuple, Value } from '../../types/value.ts'
import { AbbreviatedKeys } from './abbreviated-keys.ts'
import { ComputedRow, type Operator, type RunContext } from './operator.ts'
import { retainValue, sizeOfValues } from './retained-values.ts'
import type { CompareRows, SortDirection } from './row-order.ts'

export interface SortSpec {
  readonly keys: readonly Evaluate[]
  readonly directions: readonly SortDirection[]
  readonly order: CompareRows
  readonly values: readonly Evaluate[]
}

export class FullSort implements Operator {
  readonly #options: SortSpec
  readonly #context: RunContext
  readonly #next: Operator<ComputedRow>
  readonly #keys: AbbreviatedKeys
  readonly #values: (readonly Value[])[] = []
  /** Sorts the numbers of the rows. */
  readonly #rows: StepSort<number>
  readonly #output = new ComputedRow()
  #sorted: readonly number[] | null = null
  #at = 0

  constructor(options: SortSpec, context: RunContext, next: Operator<ComputedRow>) {
    this.#options = options
    this.#context = context
    this.#next = next
    this.#keys = new AbbreviatedKeys(options.directions, options.order)
    this.#rows = new StepSort((a, b) => this.#keys.compare(a, b))
  }

  add(row: Tuple): boolean {
    const { keys, values } = this.#options
    const { frame, memory } = this.#context
    const sortedBy = evaluateAndRetain(keys, row, frame)
    const output = evaluateAndRetain(values, row, frame)
    memory.take(sizeOfValues(sortedBy) + sizeOfValues(output), 'ORDER BY')
    this.#keys.add(sortedBy)
    this.#rows.add(this.#values.push(output) - 1)
    return true
  }

  finish(slice: Slice): boolean {
    this.#sorted ??= this.#rows.finish(slice)
    if (this.#sorted === null) return false
    while (this.#at < this.#sorted.length) {
      if (!slice.shouldContinue()) return false
      this.#context.frame.context.beginRow?.()
      this.#output.values = this.#values[this.#sorted[this.#at++] as number] as readonly Value[]
      if (!this.#next.add(this.#output)) this.#at = this.#sorted.length
    }
    return this.#next.finish(slice)
  }
}

export function evaluateAndRetain(items: readonly Evaluate[], row: Tuple, frame: EvalFrame): Value[] {
  const values: Value[] = new Array(items.length)
  for (let i = 0; i < items.length; i++) values[i] = retainValue((items[i] as Evaluate)(row, frame))
  return values
}
