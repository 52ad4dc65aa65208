/**
 * Sequential execution of callback steps, which storage code uses instead of `await`. Each step costs a closure, so
 * this is not for the hot path.
 */
import type { Callback, ValueCallback } from './disk.ts'

export type CallbackStep = (next: Callback) => void

/** Returns a callback that passes an error on to `done` as it is, and a value through `map`. */
export function mapValue<From, To>(done: ValueCallback<To>, map: (value: From) => To): ValueCallback<From> {
  return (error, value) => (error === null ? done(null, map(value)) : done(error, undefined))
}

/** Runs the steps in order until one fails; then, or at the end, calls `done` once. */
export function steps(list: readonly CallbackStep[], done: (error: Error | null) => void): void {
  eachInSeries(list, (step, next) => step(next), done)
}

/** Runs `step` for each item in order, like steps(). Synchronous callbacks do not grow the stack. */
export function eachInSeries<T>(
  items: readonly T[],
  step: (item: T, next: Callback) => void,
  done: (error: Error | null) => void,
): void {
  let at = 0
  let failure: Error | null = null
  /** The previous step has called back. */
  let isFree = true
  let isLooping = false
  const loop = (): void => {
    isLooping = true
    while (isFree && failure === null && at < items.length) {
      isFree = false
      step(items[at++] as T, next)
    }
    isLooping = false
    if (isFree) done(failure)
  }
  const next = (error: Error | null): void => {
    failure = error
    isFree = true
    if (!isLooping) loop()
  }
  loop()
}
