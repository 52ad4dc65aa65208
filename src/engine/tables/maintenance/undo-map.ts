/** Map with rollback to the last commit (R2). Its iteration order differs between replicas and must not matter. */
export class UndoMap<K, V> {
  readonly #values = new Map<K, V>()
  readonly #before = new Map<K, V | undefined>()

  get size(): number {
    return this.#values.size
  }

  /** The keys that were set or deleted since the last commit, in that order. */
  get changedKeys(): K[] {
    return this.#before.size === 0 ? [] : [...this.#before.keys()]
  }

  get(key: K): V | null {
    return this.#values.get(key) ?? null
  }

  values(): IterableIterator<V> {
    return this.#values.values()
  }

  set(key: K, value: V): void {
    this.#remember(key)
    this.#values.set(key, value)
  }

  delete(key: K): void {
    this.#remember(key)
    this.#values.delete(key)
  }

  /** Cannot be rolled back. */
  clear(): void {
    this.#values.clear()
    this.#before.clear()
  }

  commit(): void {
    if (this.#before.size > 0) this.#before.clear()
  }

  rollBack(): void {
    for (const [key, value] of this.#before) {
      if (value === undefined) this.#values.delete(key)
      else this.#values.set(key, value)
    }
    this.#before.clear()
  }

  #remember(key: K): void {
    if (!this.#before.has(key)) this.#before.set(key, this.#values.get(key))
  }
}
