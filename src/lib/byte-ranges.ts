/**
 * Byte ranges: copies and comparisons through a DataView, four bytes at a time. For the short keys and values of most
 * records, that is several times faster than a loop over bytes, or than a call into native code.
 */

/** Native code is faster for a longer range, although it needs views of it. */
const LOOP_BYTES = 384

export function dataViewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

function bufferOf(view: DataView, start: number, end: number): Buffer {
  if (end > view.byteLength) throw new RangeError(`Offset ${end} is outside of ${view.byteLength} bytes`)
  return Buffer.from(view.buffer, view.byteOffset + start, end - start)
}

/** Copies the bytes [start, end) of `from` to `at`. The two ranges must not overlap. */
export function copyBytes(to: DataView, at: number, from: DataView, start: number, end: number): void {
  const length = end - start
  if (length < 4) {
    for (let i = 0; i < length; i++) to.setUint8(at + i, from.getUint8(start + i))
  } else if (length <= LOOP_BYTES) {
    const last = length - 4
    for (let i = 0; i < last; i += 4) to.setInt32(at + i, from.getInt32(start + i, true), true)
    // The last word may overlap the one before it, so no buffer needs spare bytes at its end.
    to.setInt32(at + last, from.getInt32(start + last, true), true)
  } else {
    // V8's set() copies to and from shared memory byte by byte unless both sides are aligned, but fill() uses memcpy.
    bufferOf(to, at, at + length).fill(bufferOf(from, start, end))
  }
}

/** Compares two ranges as unsigned bytes. The result is negative, 0 or positive. */
export function compareRanges(
  a: DataView,
  startA: number,
  endA: number,
  b: DataView,
  startB: number,
  endB: number,
): number {
  const both = Math.min(endA - startA, endB - startB)
  let at = 0
  for (; at + 4 <= both; at += 4) {
    const wordA = a.getUint32(startA + at)
    const wordB = b.getUint32(startB + at)
    if (wordA !== wordB) return wordA < wordB ? -1 : 1
    if (at === LOOP_BYTES) return bufferOf(a, startA, endA).compare(bufferOf(b, startB, endB))
  }
  for (; at < both; at++) {
    const difference = a.getUint8(startA + at) - b.getUint8(startB + at)
    if (difference !== 0) return difference
  }
  return endA - startA - (endB - startB)
}
