/** Sort operator: a full in-memory sort for ORDER BY. */

import type { Slice } from '../../lib/slice.ts'
import { StepSort } from '../../lib/step-sort.ts'
import type { EvalFrame, Evaluate } from '../expression/expression.ts'
import type { Tuple, Value } from '../types/value.ts'
import { ComputedRow, type Operator, type RunContext } from './operator.ts'
import { retainValue, sizeOfValues } from './retained-values.ts'
import type { CompareRows } from './row-order.ts'

/** A buffered row: its sort keys and its output values. */
interface SortedRow {
  readonly keys: readonly Value[]
  readonly values: readonly Value[]
}

export interface SortSpec {
  readonly keys: readonly Evaluate[]
  readonly order: CompareRows
  readonly values: readonly Evaluate[]
}

export class FullSort implements Operator {
  readonly #options: SortSpec
  readonly #context: RunContext
  readonly #next: Operator<ComputedRow>
  readonly #rows: StepSort<SortedRow>
  readonly #output = new ComputedRow()
  #sorted: readonly SortedRow[] | null = null
  #at = 0

  constructor(options: SortSpec, context: RunContext, next: Operator<ComputedRow>) {
    this.#options = options
    this.#context = context
    this.#next = next
    this.#rows = new StepSort((a, b) => options.order(a.keys, b.keys))
  }

  add(row: Tuple): boolean {
    const { keys, values } = this.#options
    const { frame, memory } = this.#context
    const sorted = {
      keys: evaluateAndRetain(keys, row, frame),
      values: evaluateAndRetain(values, row, frame),
    }
    memory.take(sizeOfValues(sorted.keys) + sizeOfValues(sorted.values), 'ORDER BY')
    this.#rows.add(sorted)
    return true
  }

  finish(slice: Slice): boolean {
    this.#sorted ??= this.#rows.finish(slice)
    if (this.#sorted === null) return false
    while (this.#at < this.#sorted.length) {
      if (!slice.shouldContinue()) return false
      this.#context.frame.context.beginRow?.()
      this.#output.values = (this.#sorted[this.#at++] as SortedRow).values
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
