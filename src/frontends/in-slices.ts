/** The runner of a frontend's long work, in the time slices of the node's scheduler. */
import type { LongWork } from '../lib/long-work.ts'
import type { Scheduler } from '../lib/scheduler.ts'

/** Work that never pauses does not wait for the scheduler. */
export function inSlices<Result>(scheduler: Scheduler, work: LongWork<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    const advance = (hasTime: () => boolean): 'again' | 'done' => {
      try {
        let step = work.next()
        while (step.done !== true && hasTime()) step = work.next()
        if (step.done !== true) return 'again'
        resolve(step.value)
      } catch (error) {
        reject(error)
      }
      return 'done'
    }
    if (advance(() => false) === 'again') scheduler.wake({ step: (slice) => advance(() => slice.hasTime()) })
  })
}
