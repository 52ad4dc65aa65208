/**
 * Harness of the conformance suites: lets time pass until a condition holds, by waiting in the real world and by
 * running events in the simulated one.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { asCallback, type Callback, type Completion } from '../../storage/disk.ts'
import type { SimWorld } from '../sim/world.ts'

export interface ConditionWaiter {
  /** Resolves when `condition` holds; rejects when it does not in reasonable time. */
  wait(condition: () => boolean, what?: string): Promise<void>
}

const REAL_TIMEOUT_MS = 120_000

export const realWaiter: ConditionWaiter = {
  async wait(condition, what = 'condition') {
    const deadlineMs = performance.now() + REAL_TIMEOUT_MS
    while (!condition()) {
      if (performance.now() > deadlineMs) throw new Error(`${what}: not reached in ${REAL_TIMEOUT_MS} ms`)
      await nextTurn()
    }
  },
}

export function simWaiter(world: SimWorld): ConditionWaiter {
  return {
    async wait(condition, what) {
      world.runUntil(condition, what)
    },
  }
}

/** Starts an operation and waits for its callback. Returns the value or throws the error. */
export async function settle<T = void>(
  waiter: ConditionWaiter,
  start: (done: Callback<T>) => void,
): Promise<T> {
  const answers: Completion<T>[] = []
  start(asCallback<T>((...completion) => answers.push(completion)))
  if (answers.length > 0) throw new Error('A callback ran inside the call')
  await waiter.wait(() => answers.length > 0, 'callback')
  const answer = answers[0]
  if (answer === undefined || answers.length !== 1) throw new Error('A callback ran more than once')
  const [error, value] = answer
  if (error !== null) throw error
  return value
}
