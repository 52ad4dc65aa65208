/** An observable value that several components share. */
import { useLayoutEffect, useState } from 'preact/hooks'

export class Observable<T> {
  #value: T
  readonly #listeners = new Set<() => void>()

  constructor(value: T) {
    this.#value = value
  }

  get value(): T {
    return this.#value
  }

  set(value: T): void {
    this.#value = value
    for (const listener of this.#listeners) listener()
  }

  /** Returns a function that removes the listener. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
}

export function useObservable<T>(store: Observable<T>): T {
  const [, render] = useState({})
  useLayoutEffect(() => store.listen(() => render({})), [store])
  return store.value
}
