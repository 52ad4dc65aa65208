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

/** An AbortController costs more than a whole call should, so a scope creates one only if its signal is used. */
export class Scope {
  aborted = false
  reason: unknown
  #controller: AbortController | undefined
  readonly #listeners: (() => void)[] = []
  readonly #cleanups: (() => void)[] = []

  constructor(...parents: MaybeSignal[]) {
    for (const parent of parents)
      if (parent) this.#cleanups.push(onAbort(parent, () => this.abort(parent.reason)))
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      this.whenAborted(() => this.#controller?.abort(this.reason))
    }
    return this.#controller.signal
  }

  /** Calls `listener` when the scope aborts, or at once if it has. It cannot be removed. */
  whenAborted(listener: () => void): void {
    if (this.aborted) listener()
    else this.#listeners.push(listener)
  }

  abort(reason?: unknown): void {
    if (this.aborted) return
    this.aborted = true
    this.reason = reason
    for (const listener of this.#listeners) listener()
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
