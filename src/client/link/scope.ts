/** Cancellation scopes: work that stops when any of several signals aborts, without leaking listeners. */

export type MaybeSignal = AbortSignal | undefined

/** One listener per signal, however many calls share it: Node.js warns about more than ten. */
const listeners = new WeakMap<AbortSignal, Set<() => void>>()

/** Calls `listener` when the signal aborts, or at once if it has. Returns a function that removes it. */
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

  /** Aborts after `ms`. Returns a function that cancels the timer. */
  abortAfter(ms: number, reason: () => unknown): () => void {
    const timer = setTimeout(() => this.abort(reason()), Math.min(ms, TIMER_MS_MAX))
    return () => clearTimeout(timer)
  }

  /** Detaches the scope from its parents when the work is done. */
  close(): void {
    for (const cleanup of this.#cleanups) cleanup()
  }
}

/** A longer delay would make a timer fire immediately. */
const TIMER_MS_MAX = 2 ** 31 - 1

/** Resolves early, without an error, when the signal aborts. */
export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    let unsubscribe = (): void => {}
    const end = (): void => {
      clearTimeout(timer)
      unsubscribe()
      resolve()
    }
    const timer = setTimeout(end, Math.min(ms, TIMER_MS_MAX))
    unsubscribe = onAbort(signal, end)
  })
}

/** Settles like `promise`, or rejects with the signal's reason if it aborts first. */
export function unlessAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    promise.then(resolve, reject).finally(onAbort(signal, () => reject(signal.reason)))
  })
}

/** Aborts `scope` when the consumer leaves the loop, which cancels whatever the generator is awaiting. */
export function endingWith<T>(scope: Scope, items: AsyncGenerator<T>): AsyncGenerator<T> {
  const leave = items.return.bind(items)
  items.return = (value) => {
    scope.abort()
    scope.close()
    return leave(value)
  }
  return items
}
