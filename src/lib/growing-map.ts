/**
 * GrowingMap: a map that can grow to millions of entries within time slices. Rehashing one large Map blocks the event
 * loop for tens of milliseconds, so above a certain size the entries are sharded over many Maps.
 */

import { HASHED_LENGTH_MAX, StringMap } from './string-map.ts'

type Key = null | boolean | number | bigint | string

/** The size up to which a single Map is used. Rehashing it takes a fraction of a millisecond. */
const SMALL = 4_096
const SHARDS = 256
/** The number of characters sampled from a string to choose its shard. */
const SAMPLES = 8
/** Comparing a long string with this many others takes about as long as hashing it. */
const MAX_COLLISIONS = 16

export class GrowingMap<K extends Key, V> {
  #all = new Map<Key, V>()
  /** Null until the map outgrows a single Map. */
  #shards: Map<Key, V>[] | null = null
  /** A Map hashes long strings by their length alone, so it gets only the first few of each length. */
  #long: { readonly counts: Map<number, number>; readonly others: StringMap<V> } | null = null
  size = 0

  get(given: K): V | undefined {
    const key = storedKey(given)
    const found = this.#shards === null ? this.#all.get(key) : this.#shardOf(this.#shards, key).get(key)
    if (this.#long === null || found !== undefined || !isLong(key)) return found
    return this.#long.counts.get(key.length) === MAX_COLLISIONS ? this.#long.others.get(key) : undefined
  }

  /** The key must not be in the map yet. */
  add(given: K, value: V): void {
    const key = storedKey(given)
    if (++this.size > SMALL && this.#shards === null) this.#spread()
    if (isLong(key)) {
      this.#long ??= { counts: new Map(), others: new StringMap() }
      const count = this.#long.counts.get(key.length) ?? 0
      if (count === MAX_COLLISIONS) return this.#long.others.set(key, value)
      this.#long.counts.set(key.length, count + 1)
    }
    const map = this.#shards === null ? this.#all : this.#shardOf(this.#shards, key)
    map.set(key, value)
  }

  #spread(): void {
    const shards = Array.from({ length: SHARDS }, () => new Map<Key, V>())
    for (const [key, value] of this.#all) this.#shardOf(shards, key).set(key, value)
    this.#shards = shards
    this.#all = new Map()
  }

  #shardOf(shards: readonly Map<Key, V>[], key: Key): Map<Key, V> {
    return shards[hashOf(key) & (SHARDS - 1)] as Map<Key, V>
  }
}

function isLong(key: Key): key is string {
  return typeof key === 'string' && key.length > HASHED_LENGTH_MAX
}

/**
 * A Map hashes only the lowest 64 bits of a bigint, so multiples of 2 ** 64 would all collide. Larger ones become
 * strings that no text can equal, because they are not well-formed.
 */
export function storedKey(key: Key): Key {
  return typeof key === 'bigint' && BigInt.asIntN(64, key) !== key ? `\udc00${key.toString(32)}` : key
}

/** Keys that a Map considers equal, such as 0 and -0, hash equally. */
function hashOf(key: Key): number {
  if (typeof key === 'string') return hashText(key)
  if (typeof key === 'bigint') return Number(BigInt.asUintN(32, key)) | 0
  return typeof key === 'number' ? mix(key) : 0
}

function mix(key: number): number {
  // Fractions and large numbers differ in bits that truncation to 32 bits would lose.
  const whole = Number.isInteger(key) ? key : Math.floor(key * 1_000_003)
  return Math.imul((whole % 2 ** 32) ^ (whole / 2 ** 32), 0x9e37_79b1) >>> 16
}

function hashText(text: string): number {
  const { length } = text
  const step = Math.max(1, Math.floor(length / SAMPLES))
  let hash = length
  // Sample from the end, where sequential strings differ.
  for (let at = length - 1, left = SAMPLES; at >= 0 && left > 0; at -= step, left--) {
    hash = Math.imul(hash, 31) + text.charCodeAt(at)
  }
  for (let at = length - 2; at >= 0 && at >= length - 4; at--)
    hash = Math.imul(hash, 31) + text.charCodeAt(at)
  return hash ^ (hash >>> 8) ^ (hash >>> 16)
}
