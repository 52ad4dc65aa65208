/** Key search: binary search over sorted keys that are compared in place, in a block, an index or an arena. */
import type { ByteString } from '../../lib/bytes.ts'

/** Distinct keys in ascending order. */
export interface SortedKeys {
  /** Compares the key at `position` with `key`, as compareBytes() does. */
  compareKey(position: number, key: ByteString, shared: number): number
}

/**
 * Compares the bytes [start, end) with `key`, whose first `shared` bytes are known to be the same. The result is 0 if
 * they are equal. Otherwise its sign is their order, and its size is the length of their common prefix plus one.
 */
export function compareBytes(
  bytes: Buffer,
  start: number,
  end: number,
  key: ByteString,
  shared: number,
): number {
  const length = end - start
  const both = Math.min(length, key.length)
  for (let i = shared; i < both; i++) {
    const difference = (bytes[start + i] as number) - key.charCodeAt(i)
    if (difference !== 0) return difference < 0 ? ~i : i + 1
  }
  if (length === key.length) return 0
  return length < key.length ? ~both : both + 1
}

/**
 * The position of `key` in [from, to). If it is absent, the result is ~(position of the first key above it), which is
 * negative. A prefix that `key` shares with both bounds of the search is shared by all keys between them, and is not
 * compared again.
 */
export function searchKeys(keys: SortedKeys, from: number, to: number, key: ByteString): number {
  let low = from
  let high = to
  let sharedBelow = 0
  let sharedAbove = 0
  while (low < high) {
    const middle = (low + high) >>> 1
    const order = keys.compareKey(middle, key, Math.min(sharedBelow, sharedAbove))
    if (order === 0) return middle
    if (order < 0) {
      low = middle + 1
      sharedBelow = ~order
    } else {
      high = middle
      sharedAbove = order - 1
    }
  }
  return ~low
}

/** The first position in [from, to) whose key is >= `key`, or `to`. It is fastest if that is close to `from`. */
export function seekNear(keys: SortedKeys, from: number, to: number, key: ByteString): number {
  let low = from
  let probe = from
  for (let step = 1; probe < to && keys.compareKey(probe, key, 0) < 0; step *= 8) {
    low = probe + 1
    probe += step
  }
  const position = searchKeys(keys, low, Math.min(probe, to), key)
  return position >= 0 ? position : ~position
}
