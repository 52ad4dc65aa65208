/** NameMap: a copy-on-write set of definitions, which are found by name under the rules of name-match.ts. */

import { SharedMap } from '../../lib/shared-map.ts'
import type { Dialect } from '../environment.ts'
import { foldName, matchName, type Named, namesClash } from '../names/name-match.ts'

export class NameMap<T extends Named> {
  /** Keyed by folded name. */
  readonly #groups: SharedMap<string, readonly T[]>

  constructor(from: NameMap<T> | null = null) {
    this.#groups = new SharedMap(from === null ? null : from.#groups)
  }

  get isEmpty(): boolean {
    return this.#groups.size === 0
  }

  get(name: string, dialect: Dialect): T | null {
    return matchName(this.#groups.get(foldName(name)) ?? [], name, dialect)
  }

  /** The item that prevents adding one with this name. */
  clashWith(named: Named): T | null {
    return this.#groups.get(foldName(named.name))?.find((other) => namesClash(named, other)) ?? null
  }

  /** Replaces the item with exactly the same name, if there is one. */
  set(item: T): void {
    this.#groups.set(foldName(item.name), [...this.#others(item.name), item])
  }

  delete(name: string): void {
    const others = this.#others(name)
    if (others.length > 0) this.#groups.set(foldName(name), others)
    else this.#groups.delete(foldName(name))
  }

  /** In no particular order. */
  *values(): Generator<T> {
    for (const group of this.#groups.values()) yield* group
  }

  /** Ignores case, unless nothing else differs. */
  sorted(): T[] {
    const keyed = [...this.values()].map((item) => ({ item, key: foldName(item.name) }))
    keyed.sort((a, b) => ((a.key === b.key ? a.item.name < b.item.name : a.key < b.key) ? -1 : 1))
    return keyed.map(({ item }) => item)
  }

  /** The items of both maps under each exact name that may have changed, sorted by name. */
  changesSince(other: NameMap<T>): { name: string; before: T | undefined; after: T | undefined }[] {
    return this.#groups.keysChangedSince(other.#groups).flatMap((key) => {
      const [theirs, ours] = [other.#groups.get(key) ?? [], this.#groups.get(key) ?? []]
      return [...new Set([...theirs, ...ours].map(({ name }) => name))].sort().map((name) => ({
        name,
        before: theirs.find((item) => item.name === name),
        after: ours.find((item) => item.name === name),
      }))
    })
  }

  #others(name: string): readonly T[] {
    return this.#groups.get(foldName(name))?.filter((other) => other.name !== name) ?? []
  }
}
