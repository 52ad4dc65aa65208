/**
 * SharedMap: a copy-on-write map for state that is replaced rather than mutated. Copies share unchanged buckets, so
 * changing one entry of ten thousand copies only its bucket.
 */

const BUCKETS = 64

export class SharedMap<Key extends string | number, Value> {
  readonly #buckets: Map<Key, Value>[]
  /** For each bucket, whether this map owns it exclusively. The buckets of a new map are one shared empty Map. */
  readonly #isOwn: boolean[]
  #size: number

  constructor(from: SharedMap<Key, Value> | null = null) {
    this.#buckets = from === null ? new Array(BUCKETS).fill(new Map()) : from.#buckets.slice()
    this.#isOwn = new Array(BUCKETS).fill(false)
    this.#size = from === null ? 0 : from.size
    if (from !== null) from.#isOwn.fill(false)
  }

  get size(): number {
    return this.#size
  }

  get(key: Key): Value | undefined {
    return this.#buckets[bucketOf(key)]?.get(key)
  }

  set(key: Key, value: Value): void {
    const bucket = this.#ownBucket(key)
    if (!bucket.has(key)) this.#size++
    bucket.set(key, value)
  }

  delete(key: Key): void {
    if (this.get(key) !== undefined && this.#ownBucket(key).delete(key)) this.#size--
  }

  /** In no particular order. */
  *values(): Generator<Value> {
    for (const bucket of this.#buckets) yield* bucket.values()
  }

  /** The keys whose values are not identical in both maps, sorted. Buckets that they share cost nothing. */
  keysChangedSince(other: SharedMap<Key, Value>): Key[] {
    const keys: Key[] = []
    for (const [index, ours] of this.#buckets.entries()) {
      const theirs = other.#buckets[index] as Map<Key, Value>
      if (ours === theirs) continue
      for (const [key, value] of ours) if (theirs.get(key) !== value) keys.push(key)
      for (const key of theirs.keys()) if (!ours.has(key)) keys.push(key)
    }
    return keys.sort((a, b) => (a < b ? -1 : 1))
  }

  #ownBucket(key: Key): Map<Key, Value> {
    const index = bucketOf(key)
    let bucket = this.#buckets[index] as Map<Key, Value>
    if (this.#isOwn[index] !== true) {
      bucket = new Map(bucket)
      this.#buckets[index] = bucket
      this.#isOwn[index] = true
    }
    return bucket
  }
}

function bucketOf(key: string | number): number {
  if (typeof key === 'number') return key % BUCKETS
  let hash = 0
  for (let i = 0; i < key.length; i++) hash = (hash * 31 + key.charCodeAt(i)) | 0
  return (hash >>> 0) % BUCKETS
}
