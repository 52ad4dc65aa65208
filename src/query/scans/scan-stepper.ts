/** ScanStepper: lets a sliced read be written as a generator, which runs other reads one after another. */

import { NO_TIME, type Slice } from '../../lib/slice.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { SlicedRead } from '../../storage/lsm/types.ts'

export class ScanStepper {
  /** That of the current step. */
  slice = NO_TIME

  step(steps: Pauses, slice: Slice): 'again' | 'waiting' | 'done' {
    this.slice = slice
    return steps.next().value ?? 'done'
  }

  /** Returns true when `work` is done, and false as soon as `isEnough` holds. Throws the errors of the store. */
  *run(work: SlicedRead, isEnough?: () => boolean): Pauses<boolean> {
    const limited = isEnough && {
      shouldContinue: () => !isEnough() && this.slice.shouldContinue(),
      weigh: (bytes: number) => this.slice.weigh?.(bytes),
      keep: (bytes: number) => this.slice.keep?.(bytes),
    }
    for (;;) {
      const outcome = work.step(limited ?? this.slice)
      if (outcome === 'done') return true
      if (outcome === 'again' && isEnough?.() === true) return false
      if (outcome instanceof Error) throw outcome
      yield outcome
    }
  }
}
