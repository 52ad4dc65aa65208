/** Sort operator: a full in-memory sort for ORDER BY. */

import type { Slice } from '../../lib/slice.ts'
import { StepSort } from '../../lib/step-sort.ts'
import type { Evaluate, Frame } from '../expression/expression.ts'
import type { Tuple, Value } from '../types/value.ts'
import { kept, sizeOfValues } from './kept-values.ts'
import { type Operator, Places, type RunContext } from './operator.ts'
import type { CompareRows } from './row-order.ts'

/** A buffered row: its sort keys and its output values. */
interface SortedRow {
  readonly keys: readonly Value[]
  readonly values: readonly Value[]
}

export interface SortOptions {
  readonly keys: readonly Evaluate[]
  readonly order: CompareRows
  readonly values: readonly Evaluate[]
}

export class Sort implements Operator {
  readonly #options: SortOptions
  readonly #context: RunContext
  readonly #next: Operator<Places>
  readonly #rows: StepSort<SortedRow>
  readonly #output = new Places()
  #sorted: readonly SortedRow[] | null = null
  #at = 0

  constructor(options: SortOptions, context: RunContext, next: Operator<Places>) {
    this.#options = options
    this.#context = context
    this.#next = next
    this.#rows = new StepSort((a, b) => options.order(a.keys, b.keys))
  }

  add(row: Tuple): boolean {
    const { keys, values } = this.#options
    const { frame, memory } = this.#context
    const sorted = { keys: evaluated(keys, row, frame), values: evaluated(values, row, frame) }
    memory.take(sizeOfValues(sorted.keys) + sizeOfValues(sorted.values), 'ORDER BY')
    this.#rows.add(sorted)
    return true
  }

  finish(slice: Slice): boolean {
    this.#sorted ??= this.#rows.finish(slice)
    if (this.#sorted === null) return false
    while (this.#at < this.#sorted.length) {
      if (!slice.goesOn()) return false
      this.#context.frame.moment.beginRow?.()
      this.#output.values = (this.#sorted[this.#at++] as SortedRow).values
      if (!this.#next.add(this.#output)) this.#at = this.#sorted.length
    }
    return this.#next.finish(slice)
  }
}

export function evaluated(items: readonly Evaluate[], row: Tuple, frame: Frame): Value[] {
  const values: Value[] = new Array(items.length)
  for (let i = 0; i < items.length; i++) values[i] = kept((items[i] as Evaluate)(row, frame))
  return values
}
