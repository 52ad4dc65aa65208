/** Scheduled reads: the methods of a pinned state that run its sliced reads as tasks of the scheduler. */

import type { Priority, Scheduler, Task } from '../../lib/scheduler.ts'
import type { Callback } from '../disk.ts'
import type { PinnedState, SlicedRead, VisitBorrowedRow } from './types.ts'

export function scanWith(
  scheduler: Scheduler,
  state: Pick<PinnedState, 'walk'>,
  ...[range, visit, done, priority]: Parameters<PinnedState['scan']>
): void {
  const visitRow: VisitBorrowedRow = ({ key, value }) => visit({ key, value })
  schedule(scheduler, (ready) => state.walk(range, visitRow, ready), done, priority)
}

export function lookUpWith(
  scheduler: Scheduler,
  state: Pick<PinnedState, 'get'>,
  ...[keys, visit, done, priority]: Parameters<PinnedState['lookUp']>
): void {
  schedule(scheduler, (ready) => state.get(keys, visit, ready), done, priority)
}

function schedule(
  scheduler: Scheduler,
  begin: (ready: () => void) => SlicedRead,
  done: Callback,
  priority?: Priority,
): void {
  const task: Task = {
    step: (slice) => {
      const outcome = read.step(slice)
      if (outcome === 'again' || outcome === 'waiting') return outcome
      done(outcome === 'done' ? null : outcome)
      return 'done'
    },
  }
  const wake = (): void => scheduler.wake(task, priority)
  const read = begin(wake)
  wake()
}
