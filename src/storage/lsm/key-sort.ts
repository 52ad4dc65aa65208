/**
 * Key sort for arena records, by abbreviated keys. Keys written together share a prefix and differ soon after it. The
 * bytes after that prefix become one number per key, and numbers sort several times faster than keys. Ties are broken
 * by the following bytes. Keys that are in order already, as those of a bulk load, are only compared.
 */
import { assert } from '../../lib/assert.ts'
import { ABBREVIATION_BYTES, type Arena } from './arena.ts'

/** Each number combines an abbreviated key with the key's position in the list, and must stay below 2^53. */
const KEYS_MAX = 4096
/** A common prefix is skipped at most this many bytes per round, which bounds the time for long prefixes. */
const SHARED_MAX = 64
/** Keys still tied after this many rounds are compared directly, since each may differ at another offset. */
const ROUNDS_MAX = 8

/** Sorts at most KEYS_MAX addresses by their keys, which must be distinct. */
export function sortKeys(arena: Arena, addresses: readonly number[]): Int32Array {
  assert(addresses.length <= KEYS_MAX, () => `Cannot sort ${addresses.length} keys at once`)
  const sorted = Int32Array.from(addresses)
  if (sorted.length > 1) sortFrom(arena, sorted, 0, 0)
  return sorted
}

/** Keys are equal in their first `known` bytes. */
function sortFrom(arena: Arena, addresses: Int32Array, known: number, round: number): void {
  if (isAscending(arena, addresses)) return
  if (round === ROUNDS_MAX) {
    addresses.sort((a, b) => arena.order(a, b))
    return
  }
  let shared = known + SHARED_MAX
  for (let i = 1; i < addresses.length; i++) {
    shared = arena.shared(addresses[0] as number, addresses[i] as number, known, shared)
  }
  const abbreviations = new Float64Array(addresses.length)
  for (let i = 0; i < addresses.length; i++)
    abbreviations[i] = arena.abbreviation(addresses[i] as number, shared) * KEYS_MAX + i
  abbreviations.sort()
  const before = addresses.slice()
  let start = 0
  let abbreviation = -1
  for (let i = 0; i < addresses.length; i++) {
    const next = Math.floor((abbreviations[i] as number) / KEYS_MAX)
    addresses[i] = before[(abbreviations[i] as number) - next * KEYS_MAX] as number
    if (next === abbreviation) continue
    if (i - start > 1) sortFrom(arena, addresses.subarray(start, i), shared + ABBREVIATION_BYTES, round + 1)
    start = i
    abbreviation = next
  }
  if (addresses.length - start > 1)
    sortFrom(arena, addresses.subarray(start), shared + ABBREVIATION_BYTES, round + 1)
}

function isAscending(arena: Arena, addresses: Int32Array): boolean {
  for (let i = 1; i < addresses.length; i++)
    if (arena.order(addresses[i - 1] as number, addresses[i] as number) > 0) return false
  return true
}
