/**
 * The newest records of the store, in memory: an index from key to the place of its newest record in the arena,
 * and the keys in order for ranges. An overwritten record stays in the arena until the memtable goes; a flush
 * leaves it out.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { Arena, type ArenaChunk } from './arena.ts'
import { hashKey } from './hash.ts'
import { KeyIndex } from './key-index.ts'
import { type KeyRun, OrderedKeys } from './ordered-keys.ts'

/** What a key counts for beside its record: its slots in index and order, and what the flush makes of it. */
const KEY_OVERHEAD = 96
/**
 * Keys below this one are kept in order apart from the others. The node's duties read ranges there many times a second
 * (what is due, what is to be removed), and the keys of clients need not be merged for that.
 */
const LOW_END = '\0\0\0\x01'

export class Memtable {
  readonly #arena = new Arena()
  readonly #index = new KeyIndex(this.#arena)
  readonly #low = new OrderedKeys(this.#arena)
  readonly #high = new OrderedKeys(this.#arena)
  #keys = 0
  #charged = 0
  /** Tombstones that may hide a record in an older memtable or a table. */
  deletions = 0
  /** While pinned: places of records up to #pinnedIndex that were overwritten since, oldest first. */
  #older: Map<ByteString, number[]> | null = null
  #pinnedIndex = -1
  #pins = 0

  /** Memory held, in bytes, key overhead included. */
  get bytes(): number {
    return this.#arena.bytes + this.#keys * KEY_OVERHEAD + this.#charged
  }

  /** Counts memory, or other cost, that goes away with this memtable's flush. */
  charge(bytes: number): void {
    this.#charged += bytes
  }

  get keys(): number {
    return this.#keys
  }

  /** `hash` is hashKey(key). Returns the place of the new record. */
  put(key: ByteString, hash: number, version: number, value: Buffer | null): number {
    const place = this.#arena.append(version, key, value)
    const before = this.#index.set(key, hash, place)
    if (before === -1) {
      this.#keys++
      if (value === null) this.deletions++
      const ordered = key < LOW_END ? this.#low : this.#high
      ordered.add(place)
    } else if (this.#older !== null) {
      this.#keepOlder(key, before)
    }
    return place
  }

  /** Place of the newest record of `key`, or undefined. */
  find(key: ByteString, hash: number): number | undefined {
    const place = this.#index.find(key, hash)
    return place === -1 ? undefined : place
  }

  /** From now on the records of entry `index`, the newest one, can be found by findAt(); until unpin(). */
  pin(index: number): void {
    this.#pins++
    this.#pinnedIndex = index
    this.#older ??= new Map()
  }

  unpin(): void {
    if (--this.#pins === 0) this.#older = null
  }

  /** Place of the record of `key` as it was at a pinned entry, or undefined. */
  findAt(key: ByteString, index: number): number | undefined {
    const newest = this.find(key, hashKey(key))
    if (newest === undefined || this.#arena.version(newest) <= index) return newest
    return this.#older?.get(key)?.findLast((place) => this.#arena.version(place) <= index)
  }

  version(place: number): number {
    return this.#arena.version(place)
  }

  /** A view of the value; null when the record marks its key deleted. */
  value(place: number): Buffer | null {
    return this.#arena.value(place)
  }

  /** Sorted, disjoint runs that together hold every key of [from, to), and others; bounded work per call. */
  orderedRuns(from: ByteString, to: ByteString | null): readonly KeyRun[] {
    if (from >= LOW_END) return this.#high.runs()
    const low = this.#low.runs()
    return to !== null && to <= LOW_END ? low : [...low, ...this.#high.runs()]
  }

  /** A record that a pin may see was overwritten. */
  #keepOlder(key: ByteString, place: number): void {
    if (this.#arena.version(place) > this.#pinnedIndex) return
    const places = this.#older?.get(key)
    if (places === undefined) this.#older?.set(key, [place])
    else places.push(place)
  }

  /** All records in order of writing, for the flush job; nothing may be put afterwards. */
  chunks(): ArenaChunk[] {
    return this.#arena.chunks()
  }
}
