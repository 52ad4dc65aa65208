/**
 * A cheaper queueMicrotask(): runs a function between the current callback and the next, without the async context that
 * Node.js creates for each call.
 */
const done = Promise.resolve()

/** `run` must not throw: that ends the process. */
export function runAsMicrotask(run: () => void): void {
  void done.then(run)
}
