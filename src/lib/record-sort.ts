/**
 * Record sort: a stable radix sort of keys that lie in one buffer. It orders them by four bytes at a time, and goes on
 * to the next four only among those that are still tied. Bytes that all of them share cost no pass, and keys that are
 * in order already are only compared. A key is given by its offset, at which the buffer has:
 *
 *   key length u32, little-endian | key
 */

import { compareRanges } from './byte-ranges.ts'
import { atOnce, type LongWork } from './long-work.ts'

/** Records beyond this size no longer stay in the processor's cache. More are sorted as runs, and then merged. */
export const SORT_BYTES = 4 * 1024 * 1024
/** Fewer keys are sorted by insertion. */
const RADIX_KEYS = 24
/** Keys that tie for longer are compared by native code, which is faster than so many passes. */
const RADIX_BYTES = 1_024
/** A sort yields once its passes have visited this many keys. */
const STEP_KEYS = 32_768
/** To sort a key by comparisons takes about as long as this many visits. */
const COMPARISON_VISITS = 256

/** Reorders `offsets` by their keys. */
export function sortKeys(view: DataView, offsets: Int32Array): void {
  if (offsets.length < RADIX_KEYS) insertionSort(view, offsets, 0, offsets.length, 0)
  else atOnce(sortKeysInSteps(view, offsets))
}

/** Like sortKeys(), but it yields between its passes. */
export function* sortKeysInSteps(view: DataView, offsets: Int32Array): LongWork<void> {
  if (isAscending(view, offsets)) return
  const sort = new RadixSort(view, offsets)
  while (sort.step()) yield
}

/** Compares the keys at two offsets, whose first `depth` bytes are equal. */
function compareAt(view: DataView, a: number, b: number, depth: number): number {
  const endA = a + 4 + view.getInt32(a, true)
  const endB = b + 4 + view.getInt32(b, true)
  return compareRanges(view, a + 4 + depth, endA, view, b + 4 + depth, endB)
}

function isAscending(view: DataView, offsets: Int32Array): boolean {
  for (let i = 1; i < offsets.length; i++)
    if (compareAt(view, offsets[i - 1] as number, offsets[i] as number, 0) > 0) return false
  return true
}

function insertionSort(view: DataView, offsets: Int32Array, from: number, to: number, depth: number): void {
  for (let i = from + 1; i < to; i++) {
    const offset = offsets[i] as number
    let at = i
    for (; at > from && compareAt(view, offsets[at - 1] as number, offset, depth) > 0; at--)
      offsets[at] = offsets[at - 1] as number
    offsets[at] = offset
  }
}

/** No pass is interrupted, so all sorts can share these. */
const counts = new Int32Array(256)
/** The digit of a key that has more bytes, in a pass that sets apart those that have ended. */
const CONTINUES = 4

class RadixSort {
  readonly #view: DataView
  readonly #offsets: Int32Array
  /** For each offset, the number by which the current pass orders it. */
  readonly #digits: Int32Array
  readonly #spareOffsets: Int32Array
  readonly #spareDigits: Int32Array
  /** Three numbers for each range of tied keys: its start, its end, and the number of bytes that are known to tie. */
  readonly #tied: number[]

  constructor(view: DataView, offsets: Int32Array) {
    const { length } = offsets
    const memory = new Int32Array(3 * length)
    this.#view = view
    this.#offsets = offsets
    this.#digits = memory.subarray(0, length)
    this.#spareOffsets = memory.subarray(length, 2 * length)
    this.#spareDigits = memory.subarray(2 * length)
    this.#tied = [0, length, 0]
  }

  /** Returns whether work is left. */
  step(): boolean {
    const tied = this.#tied
    for (let visited = 0; tied.length > 0 && visited < STEP_KEYS;) {
      const depth = tied.pop() as number
      const to = tied.pop() as number
      const from = tied.pop() as number
      visited += depth > RADIX_BYTES ? COMPARISON_VISITS * (to - from) : to - from
      // A key may have ended within the last word, whose missing bytes were taken as zeros.
      if (to - from < RADIX_KEYS) insertionSort(this.#view, this.#offsets, from, to, Math.max(depth - 4, 0))
      else if (depth > RADIX_BYTES) this.#compareAll(from, to, depth - 4)
      else if (this.#readWords(from, to, depth)) this.#splitByWords(from, to, depth)
      else this.#splitByLengths(from, to, depth)
    }
    return tied.length > 0
  }

  #compareAll(from: number, to: number, depth: number): void {
    this.#offsets.subarray(from, to).sort((a, b) => compareAt(this.#view, a, b, depth))
  }

  /** Makes the four bytes at `depth` the digits. Returns false if a key has ended before them. */
  #readWords(from: number, to: number, depth: number): boolean {
    const view = this.#view
    const offsets = this.#offsets
    const digits = this.#digits
    for (let i = from; i < to; i++) {
      const offset = offsets[i] as number
      const left = view.getInt32(offset, true) - depth
      if (left <= 0) return false
      // A key may end with the buffer, but at least its length precedes it.
      digits[i] =
        left >= 4
          ? view.getInt32(offset + 4 + depth)
          : view.getInt32(offset + depth + left) << (32 - 8 * left)
    }
    return true
  }

  #splitByWords(from: number, to: number, depth: number): void {
    const digits = this.#digits
    this.#sortByDigits(from, to)
    for (let start = from, i = from + 1; i <= to; i++) {
      if (i < to && digits[i] === digits[start]) continue
      if (i - start > 1) this.#tied.push(start, i, depth + 4)
      start = i
    }
  }

  /** The keys that have ended differ only in their lengths, and precede the others. */
  #splitByLengths(from: number, to: number, depth: number): void {
    const digits = this.#digits
    let continuing = 0
    for (let i = from; i < to; i++) {
      const left = this.#view.getInt32(this.#offsets[i] as number, true) - depth
      digits[i] = Math.min(left + 3, CONTINUES)
      if (left > 0) continuing++
    }
    this.#sortByDigits(from, to)
    if (continuing > 1) this.#tied.push(to - continuing, to, depth)
  }

  /** A counting sort for each byte in which the digits differ, from the lowest one up. */
  #sortByDigits(from: number, to: number): void {
    const offsets = this.#offsets
    const digits = this.#digits
    const spareOffsets = this.#spareOffsets
    const spareDigits = this.#spareDigits
    const differing = differingBits(digits, from, to)
    let isInSpare = false
    for (let shift = 0; shift < 32; shift += 8) {
      if (((differing >>> shift) & 0xff) === 0) continue
      if (isInSpare) distribute(spareDigits, spareOffsets, digits, offsets, from, to, shift)
      else distribute(digits, offsets, spareDigits, spareOffsets, from, to, shift)
      isInSpare = !isInSpare
    }
    if (!isInSpare) return
    for (let i = from; i < to; i++) {
      digits[i] = spareDigits[i] as number
      offsets[i] = spareOffsets[i] as number
    }
  }
}

/** It is 0 if the digits ascend, because they then need no pass. */
function differingBits(digits: Int32Array, from: number, to: number): number {
  let bits = 0
  let descends = false
  for (let i = from + 1; i < to; i++) {
    const before = digits[i - 1] as number
    const digit = digits[i] as number
    bits |= before ^ digit
    descends ||= digit >>> 0 < before >>> 0
  }
  return descends ? bits : 0
}

function distribute(
  digits: Int32Array,
  offsets: Int32Array,
  toDigits: Int32Array,
  toOffsets: Int32Array,
  from: number,
  to: number,
  shift: number,
): void {
  counts.fill(0)
  for (let i = from; i < to; i++) (counts[((digits[i] as number) >>> shift) & 0xff] as number)++
  for (let byte = 0, at = from; byte < counts.length; byte++) {
    const count = counts[byte] as number
    counts[byte] = at
    at += count
  }
  for (let i = from; i < to; i++) {
    const digit = digits[i] as number
    const at = (counts[(digit >>> shift) & 0xff] as number)++
    toDigits[at] = digit
    toOffsets[at] = offsets[i] as number
  }
}
