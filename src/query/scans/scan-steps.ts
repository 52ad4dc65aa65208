/** Scan steps: a sliced read that is written as a generator, which runs other reads one after another. */

import { NO_TIME, type Slice } from '../../lib/slice.ts'
import type { SlicedRead } from '../../storage/lsm/types.ts'

export type ScanSteps<Result = void> = Generator<'again' | 'waiting' | Error, Result, void>

export class ScanStepper {
  /** That of the current step. */
  slice = NO_TIME

  step(steps: ScanSteps, slice: Slice): 'again' | 'waiting' | 'done' | Error {
    this.slice = slice
    return steps.next().value ?? 'done'
  }

  /** Returns true when `work` is done, and false as soon as `isEnough` holds. No step follows an error. */
  *run(work: SlicedRead, isEnough?: () => boolean): ScanSteps<boolean> {
    const limited = isEnough && {
      shouldContinue: () => !isEnough() && this.slice.shouldContinue(),
      weigh: (bytes: number) => this.slice.weigh?.(bytes),
      keep: (bytes: number) => this.slice.keep?.(bytes),
    }
    for (;;) {
      const outcome = work.step(limited ?? this.slice)
      if (outcome === 'done') return true
      if (outcome === 'again' && isEnough?.() === true) return false
      yield outcome
    }
  }
}
