/**
 * Key sort for arena records, by abbreviated keys. Keys written together share a prefix and differ soon after it. The
 * bytes after that prefix become one number per key, and numbers sort several times faster than keys. Ties are broken
 * by the following bytes.
 */
import { assert } from '../../lib/assert.ts'
import { type Arena, MARK_BYTES } from './arena.ts'

/** Each number combines an abbreviated key with the key's position in the list, and must stay below 2^53. */
const KEYS_MAX = 4096
/** A common prefix is skipped at most this many bytes per round, which bounds the time for long prefixes. */
const SHARED_MAX = 64
/** Keys still tied after this many rounds are compared directly, since each may differ at another offset. */
const ROUNDS_MAX = 8

/** Sorts at most KEYS_MAX addresses by their keys, which must be distinct. */
export function sortKeys(arena: Arena, places: readonly number[]): Int32Array {
  assert(places.length <= KEYS_MAX, () => `Cannot sort ${places.length} keys at once`)
  const sorted = Int32Array.from(places)
  if (sorted.length > 1) sortFrom(arena, sorted, 0, 0)
  return sorted
}

/** Keys are equal in their first `known` bytes. */
function sortFrom(arena: Arena, places: Int32Array, known: number, round: number): void {
  if (round === ROUNDS_MAX) {
    places.sort((a, b) => arena.order(a, b))
    return
  }
  let shared = known + SHARED_MAX
  for (let i = 1; i < places.length; i++) {
    shared = arena.shared(places[0] as number, places[i] as number, known, shared)
  }
  const marks = new Float64Array(places.length)
  for (let i = 0; i < places.length; i++) marks[i] = arena.mark(places[i] as number, shared) * KEYS_MAX + i
  marks.sort()
  const before = places.slice()
  let start = 0
  let mark = -1
  for (let i = 0; i < places.length; i++) {
    const next = Math.floor((marks[i] as number) / KEYS_MAX)
    places[i] = before[(marks[i] as number) - next * KEYS_MAX] as number
    if (next === mark) continue
    if (i - start > 1) sortFrom(arena, places.subarray(start, i), shared + MARK_BYTES, round + 1)
    start = i
    mark = next
  }
  if (places.length - start > 1) sortFrom(arena, places.subarray(start), shared + MARK_BYTES, round + 1)
}
