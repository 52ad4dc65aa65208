/** An adapter from promises to callbacks. */
import type { Callback } from '../../storage/disk.ts'

/** Calls `done` outside the promise chain, so that an exception from it does not become a rejection. */
export function toCallback<T>(promise: Promise<T>, done: Callback<T>): void {
  promise.then(
    (value) => setImmediate(done, null, value),
    (error: Error) => setImmediate(done, error, undefined),
  )
}
