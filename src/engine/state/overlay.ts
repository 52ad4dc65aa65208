/**
 * Overlay: the staged changes of one command before they reach the store (R2). It maps each physical key to its new
 * value, or to null for a deletion. Most commands change one to three keys, for which a linear search beats hashing; a
 * long list gets an index.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import { StringMap } from '../../lib/string-map.ts'
import type { EngineStore } from './store.ts'
import type { Unpool } from './unpool.ts'

const INDEXED_FROM = 8
/** If more than one key in this many is new, all keys are sorted again. Otherwise the new ones are inserted. */
const SORTED_SHARE = 8
/** The cost of sorting, per key. */
const SORT_COST = 1_500

/** A small ordered map of staged changes, reused by every command. */
export class Overlay {
  readonly #keys: ByteString[] = []
  readonly #values: (Buffer | null)[] = []
  #size = 0
  /** Position of each key, once there are INDEXED_FROM. */
  readonly #index = new StringMap<number>()
  /** The keys that were staged at the last call of keysInOrder(), sorted. */
  #ordered: ByteString[] = []
  /** The positions that were set since unpool() last ran; null before its first run. */
  #recent: Set<number> | null = null

  get size(): number {
    return this.#size
  }

  /** The staged value, null = staged as deleted, undefined = not staged. */
  get(key: ByteString): Buffer | null | undefined {
    const at = this.#find(key)
    return at < 0 ? undefined : this.#values[at]
  }

  /** Returns what get() returned before. */
  set(key: ByteString, value: Buffer | null): Buffer | null | undefined {
    let at = this.#find(key)
    const replaced = at < 0 ? undefined : this.#values[at]
    if (at < 0) {
      at = this.#size++
      this.#keys[at] = key
      if (this.#size > INDEXED_FROM) this.#index.set(key, at)
      else if (this.#size === INDEXED_FROM) this.#indexAll()
    }
    this.#values[at] = value
    this.#recent?.add(at)
    return replaced
  }

  /** The staged keys that start with `prefix`, in the order in which they were first changed. */
  keysUnder(prefix: ByteString): ByteString[] {
    const found: ByteString[] = []
    for (let at = 0; at < this.#size; at++) {
      const key = this.#keys[at] as ByteString
      if (key.startsWith(prefix)) found.push(key)
    }
    return found
  }

  /** Replaces the values that were staged since the last call with copies. */
  unpool(copy: Unpool): void {
    for (const at of this.#recent ?? this.#values.keys()) {
      const value = this.#values[at] ?? null
      if (value !== null) this.#values[at] = copy(value)
    }
    this.#recent = new Set()
  }

  /** What the next keysInOrder() costs, in units of the cost meter. */
  get sortCost(): number {
    const known = this.#ordered.length
    const added = this.#size - known
    return SORTED_SHARE * added > known ? SORT_COST * this.#size : added * (SORT_COST + (known >> 2))
  }

  /** Every staged key in order, valid until the next change. A command may call this after each of many changes. */
  keysInOrder(): readonly ByteString[] {
    const ordered = this.#ordered
    const known = ordered.length
    if (SORTED_SHARE * (this.#size - known) > known) {
      this.#ordered = this.#keys.slice(0, this.#size).sort()
    } else {
      for (let at = known; at < this.#size; at++) {
        const key = this.#keys[at] as ByteString
        ordered.splice(lowerBound(ordered, key), 0, key)
      }
    }
    return this.#ordered
  }

  /** Puts every change into the store, in the order the keys were first changed, and forgets them. */
  moveTo(store: Pick<EngineStore, 'put'>): void {
    for (let at = 0; at < this.#size; at++) {
      store.put(this.#keys[at] as ByteString, this.#values[at] as Buffer | null)
    }
    this.clear()
  }

  clear(): void {
    this.#recent = null
    if (this.#ordered.length > 0) this.#ordered = []
    if (this.#size >= INDEXED_FROM) {
      this.#index.clear()
      this.#keys.length = 0
      this.#values.length = 0
    } else {
      // The arrays are reused, but must not keep the values alive.
      for (let at = 0; at < this.#size; at++) this.#values[at] = null
    }
    this.#size = 0
  }

  #find(key: ByteString): number {
    if (this.#size >= INDEXED_FROM) return this.#index.get(key) ?? -1
    for (let at = 0; at < this.#size; at++) if (this.#keys[at] === key) return at
    return -1
  }

  #indexAll(): void {
    for (let at = 0; at < this.#size; at++) this.#index.set(this.#keys[at] as ByteString, at)
  }
}
