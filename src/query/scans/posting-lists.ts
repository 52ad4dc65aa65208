/**
 * Posting lists (F20): the ascending primary keys of the rows that have a token of a GIN index, or a combination of
 * tokens. They are merged one window of keys at a time. In each window the sparsest lists supply the candidates, and
 * the others are only searched for those. The keys that a list is asked about must never decrease.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { lowerBound } from '../../lib/lower-bound.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { coveringCount } from '../../sql/planner/token-tree.ts'
import { KEY_BYTES } from './key-lookups.ts'

/** Sorts after every ByteString. */
export const END_OF_KEYS = '\u0100'
/** Lists are compared by how far this many entries reach. */
export const SAMPLE_ENTRIES = 16
/** Searching for this many keys is faster than starting to read a list. */
const FEW_KEYS = 16
/** A read of longer keys gets fewer of them. */
const USUAL_KEY_BYTES = 64

type Keys = readonly ByteString[]

export interface PostingList {
  /**
   * Reads about `count` entries of each token that it needs, and returns the key below which it then knows all rows.
   * That is `from` if it knows nothing yet.
   */
  reach(from: ByteString, count: number): Pauses<ByteString>
  /** The keys in [from, to), which the last call of reach() must have covered. */
  keysIn(from: ByteString, to: ByteString): Pauses<Keys>
  /** Those of `keys` that it has or may have. */
  filter(keys: Keys): Pauses<Keys>
}

export interface PostingSource {
  /**
   * Visits the keys that follow a token's `prefix` in its entries, starting at `from`, until `visit` returns false. It
   * may be offered that last key again. `wanted` is about how many it will take.
   */
  read(prefix: ByteString, from: ByteString, wanted: number, visit: (key: ByteString) => boolean): Pauses
  /** Appends the keys that have an entry to `found`. */
  search(prefix: ByteString, keys: Keys, found: ByteString[]): Pauses
  /** Like search(), but reads on while that passes enough of the keys. Returns how many it has decided. */
  merge(prefix: ByteString, keys: Keys, found: ByteString[]): Pauses<number>
  /** Counts memory, or with a negative number releases it. */
  hold(bytes: number): void
  /** Counts work on this many keys, and returns whether the time slice has ended. */
  mustPause(keys: number): boolean
}

/** The entries of one token, which are stored in key order. */
export class StoredList implements PostingList {
  readonly #source: PostingSource
  readonly #prefix: ByteString
  /** All keys from the last one that was asked about up to #end. */
  #keys: ByteString[] = []
  #end: ByteString = ''
  #bytes = 0

  constructor(source: PostingSource, prefix: ByteString) {
    this.#source = source
    this.#prefix = prefix
  }

  *reach(from: ByteString, count: number): Pauses<ByteString> {
    const left = this.#keys.length - lowerBound(this.#keys, from)
    if (this.#end !== END_OF_KEYS && left < Math.max(SAMPLE_ENTRIES, count / 2))
      yield* this.#load(from, count)
    return this.#keys[lowerBound(this.#keys, from) + count] ?? this.#end
  }

  *keysIn(from: ByteString, to: ByteString): Pauses<Keys> {
    const keys = this.#keys.slice(lowerBound(this.#keys, from), lowerBound(this.#keys, to))
    if (this.#source.mustPause(keys.length)) yield 'again'
    return keys
  }

  *filter(keys: Keys): Pauses<Keys> {
    const found: ByteString[] = []
    let at = this.#match(keys, found)
    if (keys.length - at > FEW_KEYS) at += yield* this.#source.merge(this.#prefix, keys.slice(at), found)
    if (at < keys.length) yield* this.#source.search(this.#prefix, keys.slice(at), found)
    return found
  }

  /** Decides the keys that lie below #end, and returns the position after them. */
  #match(keys: Keys, found: ByteString[]): number {
    const own = this.#keys
    const end = lowerBound(keys, this.#end)
    let ownAt = lowerBound(own, keys[0] ?? '')
    for (let at = 0; at < end; at++) {
      const key = keys[at] as ByteString
      while (ownAt < own.length && (own[ownAt] as ByteString) < key) ownAt++
      if (ownAt < own.length && own[ownAt] === key) found.push(key)
    }
    return end
  }

  *#load(from: ByteString, count: number): Pauses {
    const keys = this.#keys.slice(lowerBound(this.#keys, from))
    const start = from > this.#end ? from : this.#end
    let length = keys.reduce((sum, key) => sum + key.length, 0)
    this.#keys = keys
    this.#end = END_OF_KEYS
    yield* this.#source.read(this.#prefix, start, count, (key) => {
      if (keys.length >= count || (keys.length >= SAMPLE_ENTRIES && length > USUAL_KEY_BYTES * count)) {
        this.#end = key
        return false
      }
      keys.push(key)
      length += key.length
      return true
    })
    const bytes = length + KEY_BYTES * keys.length
    this.#source.hold(bytes - this.#bytes)
    this.#bytes = bytes
  }
}

/** The entries of many tokens, such as those with a prefix. It knows nothing until all have been read and sorted. */
export class SortedList implements PostingList {
  /** A row appears once for each of its tokens. */
  keys: Keys | null = null
  readonly #source: PostingSource

  constructor(source: PostingSource) {
    this.#source = source
  }

  *reach(from: ByteString, count: number): Pauses<ByteString> {
    if (this.#source.mustPause(1)) yield 'again'
    if (this.keys === null) return from
    const last = this.keys[lowerBound(this.keys, from) + count]
    return last === undefined ? END_OF_KEYS : `${last}\0`
  }

  *keysIn(from: ByteString, to: ByteString): Pauses<Keys> {
    const all = this.keys ?? []
    const keys = all.slice(lowerBound(all, from), lowerBound(all, to))
    if (this.#source.mustPause(keys.length)) yield 'again'
    return keys.filter((key, at) => key !== keys[at + 1])
  }

  *filter(keys: Keys): Pauses<Keys> {
    const all = this.keys
    if (this.#source.mustPause(keys.length)) yield 'again'
    return all === null ? keys : keys.filter((key) => all[lowerBound(all, key)] === key)
  }
}

/** The rows that are in at least `needed` of several lists. */
export class MergedList implements PostingList {
  readonly #source: PostingSource
  readonly #needed: number
  /** The sparsest come first. The first #covering of them supply the candidates. */
  #parts: readonly PostingList[]
  readonly #covering: number

  constructor(source: PostingSource, needed: number, parts: readonly PostingList[]) {
    this.#source = source
    this.#needed = needed
    this.#parts = parts
    this.#covering = coveringCount({ needed, parts })
  }

  *reach(from: ByteString, count: number): Pauses<ByteString> {
    if (this.#needed > 1) {
      const sampled = yield* this.#rank(from)
      if (count === SAMPLE_ENTRIES || sampled === END_OF_KEYS) return sampled
    }
    let least = END_OF_KEYS
    for (const part of this.#parts.slice(0, this.#covering)) {
      const reach = yield* part.reach(from, count)
      if (reach < least) least = reach
    }
    return least
  }

  *keysIn(from: ByteString, to: ByteString): Pauses<Keys> {
    const lists: Keys[] = []
    for (const part of this.#parts.slice(0, this.#covering)) lists.push(yield* part.keysIn(from, to))
    const all = mergeSorted(lists)
    if (this.#covering === 1) return yield* this.#intersect(all, 1)
    const keys: ByteString[] = []
    const counts: number[] = []
    for (let at = 0, first = 0; at < all.length; at++) {
      if (at + 1 < all.length && all[at] === all[at + 1]) continue
      keys.push(all[at] as ByteString)
      counts.push(at + 1 - first)
      first = at + 1
    }
    return yield* this.#narrow(keys, counts, this.#covering)
  }

  filter(keys: Keys): Pauses<Keys> {
    if (this.#covering === 1) return this.#intersect(keys, 0)
    return this.#narrow([...keys], new Array<number>(keys.length).fill(0), 0)
  }

  /** Orders the parts, and returns how far the samples of the covering ones reach. */
  *#rank(from: ByteString): Pauses<ByteString> {
    const ranked: { readonly part: PostingList; readonly reach: ByteString }[] = []
    let ended = 0
    for (const part of this.#parts) {
      const reach = ended < this.#covering ? yield* part.reach(from, SAMPLE_ENTRIES) : from
      if (reach === END_OF_KEYS) ended++
      ranked.push({ part, reach })
    }
    ranked.sort((a, b) => (a.reach > b.reach ? -1 : a.reach < b.reach ? 1 : 0))
    this.#parts = ranked.map(({ part }) => part)
    return ranked[this.#covering - 1]?.reach ?? from
  }

  /** Like #narrow() if all parts are needed, which requires no counts. */
  *#intersect(candidates: Keys, asked: number): Pauses<Keys> {
    let keys = candidates
    for (let next = asked; next < this.#parts.length && keys.length > 0; next++) {
      if (this.#source.mustPause(keys.length)) yield 'again'
      keys = yield* (this.#parts[next] as PostingList).filter(keys)
    }
    return keys
  }

  /** Discards keys as soon as too many parts lack them. `counts` says how many of the first `asked` parts have each. */
  *#narrow(keys: ByteString[], counts: number[], asked: number): Pauses<Keys> {
    for (let next = asked; next < this.#parts.length && keys.length > 0; next++) {
      if (this.#source.mustPause(keys.length)) yield 'again'
      const found = yield* (this.#parts[next] as PostingList).filter(keys)
      const least = this.#needed - (this.#parts.length - next - 1)
      let kept = 0
      for (let at = 0, foundAt = 0; at < keys.length; at++) {
        const hit = Number(foundAt < found.length && found[foundAt] === keys[at])
        const count = (counts[at] as number) + hit
        foundAt += hit
        if (count < least) continue
        keys[kept] = keys[at] as ByteString
        counts[kept++] = count
      }
      keys.length = kept
    }
    return keys
  }
}

/** Keeps duplicates. */
function mergeSorted(lists: readonly Keys[]): Keys {
  if (lists.length <= 1) return lists[0] ?? []
  const left = mergeSorted(lists.slice(0, lists.length >> 1))
  const right = mergeSorted(lists.slice(lists.length >> 1))
  const all: ByteString[] = []
  let at = 0
  for (const key of left) {
    while (at < right.length && (right[at] as ByteString) < key) all.push(right[at++] as ByteString)
    all.push(key)
  }
  while (at < right.length) all.push(right[at++] as ByteString)
  return all
}
