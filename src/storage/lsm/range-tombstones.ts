/**
 * Range tombstones, also called drops: each deletes the records in [from, to) whose version is not above its own. The
 * set is immutable, so a sealed memtable can keep the set as it was at the seal.
 */
import type { ByteString } from '../../lib/bytes.ts'

export interface RangeTombstone {
  readonly from: ByteString
  readonly to: ByteString
  /** The log index of the entry that dropped the range. */
  readonly version: number
}

export class RangeTombstoneSet {
  /** In order of version. */
  readonly drops: readonly RangeTombstone[]
  /** Disjoint fragments, ascending. Fragment i is [bounds[i], bounds[i + 1]) at versions[i]; -1 if not dropped. */
  #bounds: ByteString[] = []
  #versions: number[] = []

  constructor(drops: readonly RangeTombstone[]) {
    this.drops = drops
  }

  /** Runs at the first lookup, because one command may add thousands of drops, each of which makes a new set. */
  #buildFragments(): void {
    const { drops } = this
    const bounds = new Set<ByteString>()
    for (const drop of drops) bounds.add(drop.from).add(drop.to)
    this.#bounds = [...bounds].sort()
    this.#versions = this.#bounds.map(() => -1)
    for (const drop of drops) {
      for (let i = this.#fragmentOf(drop.from); (this.#bounds[i] as ByteString) < drop.to; i++) {
        this.#versions[i] = drop.version
      }
    }
  }

  get size(): number {
    return this.drops.length
  }

  with(drop: RangeTombstone): RangeTombstoneSet {
    return new RangeTombstoneSet([...this.drops, drop])
  }

  /** Whether anything in [from, to) may be dropped. A null `to` means no upper bound. */
  touches(from: ByteString, to: ByteString | null): boolean {
    return this.drops.some((drop) => drop.to > from && (to === null || drop.from < to))
  }

  /** True when a record of `key` with `version` is dropped. */
  covers(key: ByteString, version: number): boolean {
    if (this.drops.length === 0) return false
    if (this.#bounds.length === 0) this.#buildFragments()
    const fragment = this.#fragmentOf(key)
    return fragment >= 0 && version <= (this.#versions[fragment] as number)
  }

  /** The version up to which the keys from `key` to `end` are dropped, or -1. A null `end` means no upper bound. */
  fragmentAt(key: ByteString): { readonly end: ByteString | null; readonly version: number } {
    if (this.#bounds.length === 0) this.#buildFragments()
    const fragment = this.#fragmentOf(key)
    return { end: this.#bounds[fragment + 1] ?? null, version: this.#versions[fragment] ?? -1 }
  }

  /** The last fragment that begins at or before `key`, or -1. */
  #fragmentOf(key: ByteString): number {
    let low = 0
    let high = this.#bounds.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#bounds[middle] as ByteString) <= key) low = middle + 1
      else high = middle
    }
    return low - 1
  }
}
