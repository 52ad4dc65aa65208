/**
 * Ordered collection: a sequence of entries. It stores a list, a stream (by entry id) or a sorted set (by score and
 * member). The two ends are in the record, and everything between them is in a counted B-tree (counted-btree.ts). While
 * there is a tree, neither end is empty, so the ends determine where an entry belongs. A small sorted set uses only one
 * end. Ranks start at 0. flush() writes the changes.
 */

import { assert } from '../../../lib/assert.ts'
import { viewOf } from '../../../lib/bytes.ts'
import { LEGACY_LIMITS } from '../../history/limits.ts'
import { PRICE, type Work } from '../../state/work.ts'
import { CONTENT_AT } from './btree-node.ts'
import type { CollectionShape } from './collection-ids.ts'
import type { CollectionRows } from './collection-rows.ts'
import { CountedBTree } from './counted-btree.ts'
import { longText, rowOfText, spliced, textsOf } from './entries.ts'
import type { CollectionHead } from './head.ts'
import {
  bytesOfEntry,
  compareEntry,
  countEntries,
  cutEntries,
  type EntryRun,
  entriesBelow,
  entryEnd,
  keyOfEntry,
  type OrderedForm,
  removeEntries,
  skipEntries,
  splitKeepingFirst,
  splitKeepingLast,
  type VisitOrdered,
  visitEntries,
  visitEntriesBack,
} from './ordered-entries.ts'
import { RowKind } from './row-keys.ts'

type End = { -readonly [Part in keyof EntryRun]: EntryRun[Part] }

/** The size of an iteration's first batch of entries. It may stop early, so batches start small and grow fourfold. */
const FIRST_READ_BATCH = 256
const NOTHING = Buffer.alloc(0)

export class OrderedCollection {
  readonly #head: CollectionHead
  readonly #rows: CollectionRows
  readonly #form: OrderedForm
  readonly #shape: CollectionShape
  readonly #work: Work
  readonly #front: End
  readonly #back: End
  #tree: CountedBTree

  constructor(
    head: CollectionHead,
    rows: CollectionRows,
    form: OrderedForm,
    shape: CollectionShape,
    work: Work,
  ) {
    this.#head = head
    this.#rows = rows
    this.#form = form
    this.#shape = shape
    this.#work = work
    const { entries, front, back, members, root } = head
    this.#back = { bytes: back, count: countEntries(form, back, 0) }
    this.#front =
      entries === null
        ? { bytes: front, count: root === 0 ? members - this.#back.count : countEntries(form, front, 0) }
        : { bytes: entries, count: members }
    this.#tree = this.#openTree(members - this.#front.count - this.#back.count)
  }

  get length(): number {
    return this.#front.count + this.#tree.length + this.#back.count
  }

  /** All entries of a small sorted set. */
  get small(): Buffer {
    return this.#front.bytes
  }

  /** A view of the whole entry. */
  entryAt(rank: number): Buffer {
    assert(rank >= 0 && rank < this.length, () => `There is no rank ${rank} of ${this.length}`)
    let found: Buffer = NOTHING
    this.each(rank, 1, (entries, at, end) => {
      found = viewOf(entries, at, end)
    })
    return found
  }

  /** Visits at most `count` entries forwards from `rank`. Nothing may change meanwhile. */
  each(rank: number, count: number, visit: VisitOrdered): void {
    const to = Math.min(rank + count, this.length)
    if (to <= rank) return
    const form = this.#form
    const treeAt = this.#front.count
    const backAt = treeAt + this.#tree.length
    this.#chargeVisits(rank, to)
    if (rank < treeAt && !visitEntries(form, this.#front.bytes, 0, rank, to, visit)) return
    let from = Math.max(rank, treeAt)
    for (let size = FIRST_READ_BATCH; from < Math.min(to, backAt); size *= 4) {
      const until = Math.min(from + size, to, backAt)
      this.#work.look(until - from)
      for (const { bytes, start } of this.#tree.leavesWithin(from - treeAt, until - treeAt)) {
        const first = start + treeAt
        if (!visitEntries(form, bytes, CONTENT_AT, Math.max(from, first) - first, until - first, visit))
          return
      }
      from = until
    }
    if (to > backAt) visitEntries(form, this.#back.bytes, 0, from - backAt, to - backAt, visit)
  }

  /** The same backwards. */
  eachBack(rank: number, count: number, visit: VisitOrdered): void {
    const from = Math.max(rank - count + 1, 0)
    let to = Math.min(rank + 1, this.length)
    if (to <= from) return
    const form = this.#form
    const treeAt = this.#front.count
    const backAt = treeAt + this.#tree.length
    this.#chargeVisits(from, to)
    if (to > backAt) {
      if (!visitEntriesBack(form, this.#back.bytes, 0, Math.max(from, backAt) - backAt, to - backAt, visit))
        return
      to = backAt
    }
    for (let size = FIRST_READ_BATCH; to > Math.max(from, treeAt); size *= 4) {
      const since = Math.max(to - size, from, treeAt)
      this.#work.look(to - since)
      for (const { bytes, start } of this.#tree.leavesWithin(since - treeAt, to - treeAt).reverse()) {
        const first = start + treeAt
        if (!visitEntriesBack(form, bytes, CONTENT_AT, Math.max(since, first) - first, to - first, visit))
          return
      }
      to = since
    }
    if (from < treeAt) visitEntriesBack(form, this.#front.bytes, 0, from, to, visit)
  }

  /** Inserts encoded entries before the one with that rank, or at the end. */
  insert(rank: number, entries: readonly Buffer[]): void {
    const run = {
      bytes: entries.length === 1 ? (entries[0] as Buffer) : Buffer.concat(entries),
      count: entries.length,
    }
    this.#countAdded(run)
    const treeEnd = this.#front.count + this.#tree.length
    if (this.#tree.length > 0 && rank > this.#front.count && rank < treeEnd) {
      this.#tree.insert(rank - this.#front.count, run)
    } else if (this.#isInFront(rank)) {
      this.#insertInto(this.#front, skipEntries(this.#form, this.#front.bytes, 0, rank), run)
    } else {
      this.#insertInto(this.#back, skipEntries(this.#form, this.#back.bytes, 0, rank - treeEnd), run)
    }
    this.#head.members = this.length
  }

  replace(rank: number, entry: Buffer): void {
    const treeEnd = this.#front.count + this.#tree.length
    this.#countAdded({ bytes: entry, count: 1 })
    if (rank >= this.#front.count && rank < treeEnd) {
      this.#countRemoved({ bytes: this.#tree.replace(rank - this.#front.count, entry), count: 1 })
      return
    }
    const end = rank < treeEnd ? this.#front : this.#back
    const at = skipEntries(this.#form, end.bytes, 0, rank < treeEnd ? rank : rank - treeEnd)
    this.#cut(end, at, 1)
    this.#insertInto(end, at, { bytes: entry, count: 1 })
  }

  /** Deletes entries, along with the rows of their long texts. */
  delete(rank: number, count: number): void {
    const to = Math.min(rank + count, this.length)
    if (to <= rank || this.#rebuildKeeping([0, rank], [to, this.length])) return
    if (!this.#form.isByText) this.#work.entries(to - rank)
    const treeAt = this.#front.count
    const treeEnd = treeAt + this.#tree.length
    if (to > treeEnd) {
      const from = Math.max(rank, treeEnd)
      this.#cut(this.#back, skipEntries(this.#form, this.#back.bytes, 0, from - treeEnd), to - from)
    }
    const from = Math.max(rank, treeAt) - treeAt
    const until = Math.min(to, treeEnd) - treeAt
    if (from < until) for (const run of this.#tree.delete(from, until - from)) this.#countRemoved(run)
    if (rank < treeAt) {
      this.#cut(this.#front, skipEntries(this.#form, this.#front.bytes, 0, rank), Math.min(to, treeAt) - rank)
    }
    this.#refill()
  }

  /** Deletes everything except `count` entries from `rank` on. */
  keep(rank: number, count: number): void {
    if (this.#rebuildKeeping([rank, rank + count])) return
    this.delete(rank + count, this.length)
    this.delete(0, rank)
  }

  /** Deletes single entries by ascending `ranks`. */
  deleteEach(ranks: readonly number[]): void {
    const treeAt = this.#front.count
    const treeEnd = treeAt + this.#tree.length
    if (!this.#form.isByText) this.#work.entries(ranks.length)
    this.#cutEach(
      this.#front,
      ranks.filter((rank) => rank < treeAt),
    )
    this.#cutEach(
      this.#back,
      ranks.filter((rank) => rank >= treeEnd).map((rank) => rank - treeEnd),
    )
    const inside = ranks.filter((rank) => rank >= treeAt && rank < treeEnd).map((rank) => rank - treeAt)
    for (const run of this.#tree.deleteEach(inside)) this.#countRemoved(run)
    this.#refill()
  }

  /** The number of entries whose key is below `key`, which may be a key prefix. */
  countBelow(key: Buffer): number {
    this.#chargeEnds()
    const { count } = entriesBelow(this.#form, this.#front.bytes, 0, key)
    if (count < this.#front.count) return count
    const inBack = entriesBelow(this.#form, this.#back.bytes, 0, key).count
    if (inBack > 0 || this.#tree.length === 0) return count + this.#tree.length + inBack
    return count + this.#tree.countBelow(key)
  }

  /** Inserts an encoded entry by its key. */
  add(entry: Buffer): void {
    const run = { bytes: entry, count: 1 }
    const key = keyOfEntry(this.#form, entry, 0)
    this.#chargeEnds()
    this.#countAdded(run)
    const front = entriesBelow(this.#form, this.#front.bytes, 0, key)
    const back = entriesBelow(this.#form, this.#back.bytes, 0, key)
    if (front.count === this.#front.count && back.count === 0 && this.#tree.length > 0) {
      this.#tree.add(key, entry)
    } else if (back.count === 0 && this.#isInFront(front.count)) {
      this.#insertInto(this.#front, front.at, run)
    } else {
      this.#insertInto(this.#back, back.at, run)
    }
    this.#head.members = this.length
  }

  /** Deletes the entry of exactly this key; false when there is none. */
  remove(key: Buffer): boolean {
    const rank = this.countBelow(key)
    if (rank === this.length || compareEntry(this.#form, this.entryAt(rank), 0, key) !== 0) return false
    this.delete(rank, 1)
    return true
  }

  /** Fills an empty collection with all of its entries at once. They must be in order. */
  fill(entries: Buffer, count: number): void {
    this.#countAdded({ bytes: entries, count })
    if (this.#head.entries === null) {
      const { fullBytes, nodeBytes } = this.#shape
      const runs = cutEntries(this.#form, entries, fullBytes, nodeBytes)
      setEnd(this.#front, runs.shift())
      setEnd(this.#back, runs.pop())
      if (runs.length > 0) this.#tree.give(true, runs)
    } else {
      setEnd(this.#front, { bytes: entries, count })
    }
    this.#head.members = this.length
  }

  /** Removes all entries at once. Existing rows are left under the old id. */
  clear(): void {
    this.#rows.renew()
    this.#head.root = 0
    this.#head.members = 0
    this.#head.bytes = 0
    setEnd(this.#front, { bytes: NOTHING, count: 0 })
    setEnd(this.#back, { bytes: NOTHING, count: 0 })
    this.#tree = this.#openTree(0)
  }

  flush(): void {
    this.#tree.flush()
    if (this.#head.entries !== null) this.#head.entries = this.#front.bytes
    this.#head.front = this.#front.bytes
    this.#head.back = this.#back.bytes
  }

  #openTree(length: number): CountedBTree {
    return new CountedBTree(this.#head, this.#rows, this.#form, this.#shape, length)
  }

  /** A search by key scans both ends. */
  #chargeEnds(): void {
    const entries = this.#front.count + this.#back.count
    const bytes = this.#front.bytes.length + this.#back.bytes.length
    this.#work.charge(PRICE.object + entries * PRICE.skippedEntry + bytes)
  }

  #isInFront(rank: number): boolean {
    return this.#back.count === 0 || (this.#front.count > 0 && rank <= this.#front.count)
  }

  /** An end that overflows sheds all but its outermost entry after an outer insert, and otherwise its inner half. */
  #insertInto(end: End, at: number, { bytes, count }: EntryRun): void {
    const isOuter = at === (end === this.#front ? 0 : end.bytes.length)
    end.bytes = spliced(end.bytes, at, at, bytes)
    end.count += count
    const { endBytes } = this.#shape
    if (this.#head.entries !== null || end.bytes.length <= endBytes || end.count === 1) return
    if (end === this.#front) this.#shedFront(isOuter ? 0 : endBytes / 2)
    else this.#shedBack(isOuter ? 0 : endBytes / 2)
  }

  #shedFront(stays: number): void {
    const [kept, given] = splitKeepingFirst(this.#form, this.#front, stays)
    setEnd(this.#front, kept)
    const runs = this.#cutGiven(given)
    if (this.#back.count === 0) setEnd(this.#back, runs.pop())
    if (runs.length > 0) this.#tree.give(true, runs)
  }

  #shedBack(stays: number): void {
    const [given, kept] = splitKeepingLast(this.#form, this.#back, stays)
    setEnd(this.#back, kept)
    const runs = this.#cutGiven(given)
    if (this.#front.count === 0) setEnd(this.#front, runs.shift())
    if (runs.length > 0) this.#tree.give(false, runs)
  }

  #cutGiven(run: EntryRun): EntryRun[] {
    const { fullBytes, nodeBytes } = this.#shape
    return run.bytes.length <= nodeBytes ? [run] : cutEntries(this.#form, run.bytes, fullBytes, nodeBytes)
  }

  /** Takes `count` entries out of an end. */
  #cut(end: End, at: number, count: number): void {
    const until = skipEntries(this.#form, end.bytes, at, count)
    this.#countRemoved({ bytes: viewOf(end.bytes, at, until), count })
    end.bytes = spliced(end.bytes, at, until, NOTHING)
    end.count -= count
  }

  #cutEach(end: End, positions: readonly number[]): void {
    if (positions.length === 0) return
    if (positions.length === 1)
      return this.#cut(end, skipEntries(this.#form, end.bytes, 0, positions[0] as number), 1)
    const { left, gone } = removeEntries(this.#form, end.bytes, 0, positions)
    this.#countRemoved(gone)
    setEnd(end, { bytes: left, count: end.count - gone.count })
  }

  /** Refills an empty end from the nearest leaf. */
  #refill(): void {
    if (this.#front.count === 0 && this.#tree.length > 0) setEnd(this.#front, this.#tree.take(true))
    if (this.#back.count === 0 && this.#tree.length > 0) setEnd(this.#back, this.#tree.take(false))
    this.#head.members = this.length
  }

  #countAdded({ bytes, count }: EntryRun): void {
    if (!this.#form.isByText) this.#work.entries(count)
    this.#work.copy(bytes.length)
    for (let at = 0; at < bytes.length; at = entryEnd(this.#form, bytes, at)) {
      this.#head.bytes += bytesOfEntry(this.#form, bytes, at)
    }
  }

  #countRemoved({ bytes }: EntryRun): void {
    for (let at = 0; at < bytes.length; at = entryEnd(this.#form, bytes, at)) {
      this.#head.bytes -= bytesOfEntry(this.#form, bytes, at)
      const row = this.#form.isByText ? 0 : rowOfText(bytes, at + this.#form.prefix)
      if (row !== 0) this.#rows.put(RowKind.value, row, null, true)
    }
  }

  /**
   * C13: charges for ranks [from, to) in the ends. The tree is charged as it is read, since a visitor may stop early.
   */
  #chargeVisits(from: number, to: number): void {
    this.#work.charge(Math.min(from, this.#front.count) * PRICE.skippedEntry)
    const treeAt = this.#front.count
    const inTree = Math.min(to, treeAt + this.#tree.length) - Math.max(from, treeAt)
    this.#work.look(to - from - Math.max(0, inTree))
  }

  /** Deletes all but these parts by rebuilding them under a new id. Returns false if that would not be less work. */
  #rebuildKeeping(...parts: (readonly [from: number, to: number])[]): boolean {
    const { rebuildFrom, rebuildBytes } = this.#shape
    const { prefix, isByText } = this.#form
    const gone = parts.reduce((left, [from, to]) => left - (to - from), this.length)
    if (isByText || gone < rebuildFrom || gone < this.length / 2) return false
    this.#work.objects(this.length - gone)
    const stays: Buffer[] = []
    const keep = (entries: Buffer, at: number, end: number) => stays.push(viewOf(entries, at, end))
    for (const [from, to] of parts) this.each(from, to - from, keep)
    const long = stays.filter((entry) => rowOfText(entry, prefix) !== 0)
    // Rebuilding is the only way to delete more entries than one command may change.
    const bytesMax = gone > LEGACY_LIMITS.changedEntries ? 64 * rebuildBytes : rebuildBytes
    if (long.reduce((sum, entry) => sum + bytesOfEntry(this.#form, entry, 0), 0) > bytesMax) return false
    const values = textsOf(this.#rows, long, prefix)
    this.clear()
    let next = 0
    const entries = stays.map((entry) => {
      if (rowOfText(entry, prefix) === 0) return entry
      return Buffer.concat([viewOf(entry, 0, prefix), longText(this.#rows, values[next++] as Buffer)])
    })
    this.fill(Buffer.concat(entries), entries.length)
    return true
  }
}

function setEnd(end: End, run: EntryRun | undefined): void {
  if (run === undefined) return
  end.bytes = run.bytes
  end.count = run.count
}
