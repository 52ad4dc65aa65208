/**
 * Linear hashing: maps a hash h to a bucket while buckets are added one at a time. With n buckets and m the smallest
 * power of two not below n, the bucket is h mod m, or h mod m/2 if that one does not exist yet. Scans go in the order
 * of the bit-reversed hash, in which each bucket is one interval that splits into two halves.
 */

/** The smallest power of two that is not below `count`. */
function roundUp(count: number): number {
  return count <= 1 ? 1 : (1 << (32 - Math.clz32(count - 1))) >>> 0
}

export function bucketOf(hash: number, buckets: number): number {
  const size = roundUp(buckets)
  const number = hash % size
  return number < buckets ? number : number - size / 2
}

/** The bucket that `number`, the last of `number` + 1 buckets, was split from and merges back into. */
export function partnerOf(number: number): number {
  return number - roundUp(number + 1) / 2
}

export function reverseBits(value: number): number {
  let v = value
  v = ((v >>> 1) & 0x55555555) | ((v & 0x55555555) << 1)
  v = ((v >>> 2) & 0x33333333) | ((v & 0x33333333) << 2)
  v = ((v >>> 4) & 0x0f0f0f0f) | ((v & 0x0f0f0f0f) << 4)
  v = ((v >>> 8) & 0x00ff00ff) | ((v & 0x00ff00ff) << 8)
  return ((v >>> 16) | (v << 16)) >>> 0
}

/** The end of the bucket interval that contains `cursor`, a reversed hash; 0 after the last interval. */
export function endOfInterval(cursor: number, buckets: number): number {
  const size = roundUp(buckets)
  const number = bucketOf(reverseBits(cursor), buckets)
  const isSplit = number >= size / 2 || number < buckets - size / 2
  const width = 2 ** 32 / (isSplit ? size : size / 2)
  const end = (Math.floor(cursor / width) + 1) * width
  return end >= 2 ** 32 ? 0 : end
}
