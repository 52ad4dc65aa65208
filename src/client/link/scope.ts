/** Work that ends when any of several signals says so, and leaves no listener behind on those that live long. */

export type MaybeSignal = AbortSignal | undefined

/** One listener for each signal, however many calls share it: Node.js warns of more than ten. */
const listeners = new WeakMap<AbortSignal, Set<() => void>>()

/** Calls `listener` when the signal aborts, at once if it has; the result takes that back. */
export function onAbort(signal: MaybeSignal, listener: () => void): () => void {
  if (signal?.aborted) listener()
  if (signal === undefined || signal.aborted) return () => {}
  const known = listeners.get(signal) ?? new Set()
  if (!listeners.has(signal)) {
    listeners.set(signal, known)
    signal.addEventListener('abort', () => {
      for (const one of [...known]) one()
    })
  }
  known.add(listener)
  return () => known.delete(listener)
}

export class Scope {
  readonly #controller = new AbortController()
  readonly signal: AbortSignal = this.#controller.signal
  readonly #cleanups: (() => void)[]

  constructor(...parents: MaybeSignal[]) {
    this.#cleanups = parents.map((parent) => onAbort(parent, () => this.abort(parent?.reason)))
  }

  abort(reason?: unknown): void {
    this.#controller.abort(reason)
  }

  /** Aborts after `ms`; the result takes that back. */
  abortAfter(ms: number, reason: () => unknown): () => void {
    const timer = setTimeout(() => this.abort(reason()), Math.min(ms, TIMER_MS_MAX))
    return () => clearTimeout(timer)
  }

  /** The work is over. */
  close(): void {
    for (const cleanup of this.#cleanups) cleanup()
  }
}

/** A longer time would make a timer fire at once. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** Ends early, and without an error, when the signal aborts. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    let letGo = (): void => {}
    const end = (): void => {
      clearTimeout(timer)
      letGo()
      resolve()
    }
    const timer = setTimeout(end, Math.min(ms, TIMER_MS_MAX))
    letGo = onAbort(signal, end)
  })
}

/** What `promise` gives, or the reason of the signal if that comes first. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    promise.then(resolve, reject).finally(onAbort(signal, () => reject(signal.reason)))
  })
}

/** Leaving the loop of a generator ends its scope, and with that whatever it is waiting for. */
export function endingWith<T>(scope: Scope, items: AsyncGenerator<T>): AsyncGenerator<T> {
  const leave = items.return.bind(items)
  items.return = (value) => {
    scope.abort()
    scope.close()
    return leave(value)
  }
  return items
}
