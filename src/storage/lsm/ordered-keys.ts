/**
 * Sorted key lists of one memtable, for range reads. They hold arena addresses, so a key needs no string. New keys
 * accumulate unsorted, and every RUN_KEYS of them are sorted into a run. Each range read does a bounded part of a
 * pairwise merge of runs, so a write-only workload pays only for small sorts and no call takes long. A run never
 * changes once it has been returned.
 */
import type { ByteString } from '../../lib/bytes.ts'
import { type Arena, areInOneChunk, keyStart } from './arena.ts'
import { compareBytes, type SortedKeys, searchKeys, seekNear } from './key-search.ts'

/** The keys sorted at a time, which takes well below a millisecond. */
const RUN_KEYS = 2048
/** Runs are merged while there are more than this many. */
const RUNS_TARGET = 4
/** If fewer than one key in this many is new, a binary search for each compares less than a merge. */
const FEW_SHARE = 16
/** Keys moved by merging per call of runs(). */
const MERGE_SLICE = 8192
/** Runs often cover separate ranges, so a merge tries to move this many keys with one comparison. */
const STRIDE = 32

/** Keys in order. */
export class KeyRun implements SortedKeys {
  readonly #arena: Arena
  readonly addresses: Int32Array
  /** A hint: scans resume, and joins read their ranges, in ascending order. */
  #lastSeek = 0

  constructor(arena: Arena, addresses: Int32Array) {
    this.#arena = arena
    this.addresses = addresses
  }

  get length(): number {
    return this.addresses.length
  }

  /** The key at an index below `length`. */
  key(at: number): ByteString {
    return this.#arena.key(this.addresses[at] as number)
  }

  /** Index of the first key >= `key`. */
  seek(key: ByteString): number {
    const last = this.#lastSeek
    if (last > 0 && this.compareKey(last - 1, key, 0) >= 0) {
      const at = searchKeys(this, 0, last, key)
      this.#lastSeek = at >= 0 ? at : ~at
    } else {
      this.#lastSeek = seekNear(this, last, this.addresses.length, key)
    }
    return this.#lastSeek
  }

  compareKey(at: number, key: ByteString, shared: number): number {
    const address = this.addresses[at] as number
    return compareBytes(
      this.#arena.chunkOf(address),
      keyStart(address),
      this.#arena.keyEnd(address),
      key,
      shared,
    )
  }
}

interface Merge {
  readonly left: KeyRun
  readonly right: KeyRun
  readonly merged: Int32Array
  leftAt: number
  rightAt: number
}

export class OrderedKeys {
  readonly #arena: Arena
  /** The keys added since the last sort. They are all in one chunk of the arena. */
  #fresh: number[] = []
  /** The already sorted part of the newest run. */
  #sorted: KeyRun | null = null
  #runs: KeyRun[] = []
  #merge: Merge | null = null

  constructor(arena: Arena) {
    this.#arena = arena
  }

  /** Adds the key of the record at `address`. The key must be new. */
  add(address: number): void {
    if (this.#fresh.length > 0 && !areInOneChunk(address, this.#fresh[0] as number)) this.#sortFresh()
    this.#fresh.push(address)
    if (this.#fresh.length + (this.#sorted?.length ?? 0) < RUN_KEYS) return
    this.#runs.push(this.#sortFresh() as KeyRun)
    this.#sorted = null
  }

  /** Sorted, disjoint runs that together hold every key. */
  runs(): readonly KeyRun[] {
    const sorted = this.#sortFresh()
    this.#mergeSlice()
    return sorted === null ? this.#runs : [...this.#runs, sorted]
  }

  #sortFresh(): KeyRun | null {
    if (this.#fresh.length === 0) return this.#sorted
    const fresh = new KeyRun(this.#arena, this.#arena.sorted(this.#fresh))
    this.#fresh = []
    if (this.#sorted === null) {
      this.#sorted = fresh
    } else if (fresh.length * FEW_SHARE < this.#sorted.length) {
      this.#sorted = new KeyRun(
        this.#arena,
        withInserted(this.#arena, this.#sorted.addresses, fresh.addresses),
      )
    } else {
      const merge = startMerge(this.#sorted, fresh)
      this.#advance(merge, Number.POSITIVE_INFINITY)
      this.#sorted = new KeyRun(this.#arena, merge.merged)
    }
    return this.#sorted
  }

  #mergeSlice(): void {
    if (this.#merge === null) {
      if (this.#runs.length <= RUNS_TARGET) return
      const [left, right] = [...this.#runs].sort((a, b) => a.length - b.length)
      if (left === undefined || right === undefined) return
      this.#merge = startMerge(left, right)
    }
    const merge = this.#merge
    if (!this.#advance(merge, MERGE_SLICE)) return
    this.#runs = this.#runs.filter((run) => run !== merge.left && run !== merge.right)
    this.#runs.push(new KeyRun(this.#arena, merge.merged))
    this.#merge = null
  }

  /** Moves about `count` keys; true when the merge is complete. */
  #advance(merge: Merge, count: number): boolean {
    const { merged } = merge
    const left = merge.left.addresses
    const right = merge.right.addresses
    let l = merge.leftAt
    let r = merge.rightAt
    const end = Math.min(merged.length, l + r + count)
    while (l + r < end) {
      const at = l + r
      if (this.#isStrideFirst(left, l, right, r)) {
        for (let i = 0; i < STRIDE; i++) merged[at + i] = left[l++] as number
      } else if (this.#isStrideFirst(right, r, left, l)) {
        for (let i = 0; i < STRIDE; i++) merged[at + i] = right[r++] as number
      } else {
        for (let to = at; to < Math.min(at + STRIDE, merged.length); to++) {
          const fromLeft =
            r === right.length ||
            (l < left.length && this.#arena.order(left[l] as number, right[r] as number) < 0)
          merged[to] = (fromLeft ? left[l++] : right[r++]) as number
        }
      }
    }
    merge.leftAt = l
    merge.rightAt = r
    return l + r === merged.length
  }

  /** Whether the STRIDE keys of `run` from `at` on precede the rest of `other`. */
  #isStrideFirst(run: Int32Array, at: number, other: Int32Array, otherAt: number): boolean {
    if (at + STRIDE > run.length) return false
    if (otherAt === other.length) return true
    return this.#arena.order(run[at + STRIDE - 1] as number, other[otherAt] as number) < 0
  }
}

function withInserted(arena: Arena, sorted: Int32Array, few: Int32Array): Int32Array {
  const merged = new Int32Array(sorted.length + few.length)
  let from = 0
  for (const [at, address] of few.entries()) {
    let low = from
    for (let high = sorted.length; low < high;) {
      const middle = (low + high) >>> 1
      if (arena.order(sorted[middle] as number, address) < 0) low = middle + 1
      else high = middle
    }
    merged.set(sorted.subarray(from, low), from + at)
    merged[low + at] = address
    from = low
  }
  merged.set(sorted.subarray(from), from + few.length)
  return merged
}

function startMerge(left: KeyRun, right: KeyRun): Merge {
  return { left, right, merged: new Int32Array(left.length + right.length), leftAt: 0, rightAt: 0 }
}
