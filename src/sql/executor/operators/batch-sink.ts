/** BatchSink: the adapter that turns what a row operator emits into batches. */

import type { Slice } from '../../../lib/slice.ts'
import type { Value } from '../../types/value.ts'
import type { ComputedRow, Operator } from '../pipeline/operator.ts'
import { BatchBuilder } from './batch.ts'
import type { OperatorRun, Steps } from './operator-run.ts'
import { batchesOf } from './scan.ts'

export class BatchSink implements Operator<ComputedRow> {
  readonly #operator: OperatorRun
  readonly #out: BatchBuilder

  constructor(operator: OperatorRun, width: number) {
    this.#operator = operator
    this.#out = new BatchBuilder(width, operator.wanted)
  }

  add({ values }: ComputedRow): boolean {
    for (let i = 0; i < values.length; i++) this.#out.set(i, values[i] as Value)
    this.#out.endRow()
    return true
  }

  finish(): boolean {
    return true
  }

  /** Calls `emit` until it returns true, and yields the rows that it adds. */
  batches(emit: (slice: Slice) => boolean): Steps {
    return batchesOf(this.#operator, this.#out, { step: (slice) => (emit(slice) ? 'done' : 'again') })
  }
}
