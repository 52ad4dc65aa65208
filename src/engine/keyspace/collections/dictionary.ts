/**
 * The names of a hash or set with what belongs to each: in the record while they are small, then in buckets that are
 * added and joined one by one (linear-hashing.ts). A command changes buckets in memory; flush() writes each once. The
 * numbers in the head are those of the entries, always (C8).
 *
 * Load is the sum of what the entries take, long ones counted for less. Entries stand in the order in which they came,
 * changed ones in their place. An empty bucket has no row.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import { varintSize } from '../../../lib/varint.ts'
import { PRICE, type Work } from '../../state/work.ts'
import type { CollectionIds } from './collection-ids.ts'
import type { CollectionRows } from './collection-rows.ts'
import {
  type EntryForm,
  eachEntry,
  encodeEntry,
  findEntry,
  nameIn,
  replaced,
  sizeOf,
  spliced,
  textSize,
  type VisitEntry,
  visitEntry,
  visitPlace,
} from './entries.ts'
import type { Head } from './head.ts'
import { bucketOf, endOfInterval, partnerOf, reverseBits } from './linear-hashing.ts'
import { RowKind } from './row-keys.ts'

interface Bucket {
  entries: Buffer
  readonly existed: boolean
  isChanged: boolean
}

export type IsBehind = (entries: Buffer, nameAt: number, nameEnd: number) => boolean

/** Buckets that a page of a scan may look into for each name that it wants: most may be empty after many deletions. */
const BUCKETS_PER_NAME = 10
/** Names whose buckets are read together. */
const DRAWN_TOGETHER = 4_096
/** So many names to look for are worth an index of small entries, each of which is gone through otherwise. */
const INDEXED_FROM = 32
/** What a bucket of short names takes. */
const BUCKET_BYTES = 384
const NOTHING = Buffer.alloc(0)

export class Dictionary {
  readonly #head: Head
  readonly #rows: CollectionRows
  readonly #form: EntryForm
  readonly #ids: CollectionIds
  readonly #work: Work
  readonly #buckets = new Map<number, Bucket>()
  /** Small entries for which #places tells where the names begin; changed ones are others. */
  #indexed: Buffer | null = null
  #places = new Map<ByteString, number>()

  constructor(head: Head, rows: CollectionRows, form: EntryForm, ids: CollectionIds, work: Work) {
    this.#head = head
    this.#rows = rows
    this.#form = form
    this.#ids = ids
    this.#work = work
  }

  /** C2: makes sure of what the names lead to, before any is looked at. Small ones get an index for many names. */
  need(names: readonly Buffer[]): void {
    const { entries } = this.#head
    this.#work.look(names.length)
    if (entries !== null && names.length >= INDEXED_FROM) this.#indexSmall(entries)
    if (entries !== null || names.length < 2) return
    this.#needBuckets(names.map((name) => this.#numberOf(name)))
  }

  /** What belongs to the name, a view; null when it is not there. */
  get(name: Buffer): Buffer | null {
    const entries = this.#head.entries ?? this.#bucket(this.#numberOf(name)).entries
    const isIndexed = entries === this.#indexed
    const at = isIndexed ? (this.#places.get(this.#work.keyOf(name)) ?? -1) : this.#find(entries, name)
    return at < 0 ? null : this.#rest(entries, at, name)
  }

  has(name: Buffer): boolean {
    return this.get(name) !== null
  }

  /** Adds the name or changes what belongs to it; gives what did before, or null when it is new. */
  set(name: Buffer, rest: Buffer): Buffer | null {
    return this.update(name, () => rest)
  }

  /** The same with what `next` makes of what belonged to the name; it must leave names alone. */
  update(name: Buffer, next: (before: Buffer | null) => Buffer): Buffer | null {
    this.#work.entries(1)
    const bucket = this.#head.entries === null ? this.#bucket(this.#numberOf(name)) : null
    const entries = bucket?.entries ?? (this.#head.entries as Buffer)
    const at = this.#find(entries, name)
    const before = at < 0 ? null : this.#rest(entries, at, name)
    const rest = next(before)
    if (before?.equals(rest)) return before
    const entry = encodeEntry(name, rest)
    const changed = replaced(entries, at, name, before, entry)
    if (before === null) this.#head.members++
    if (bucket === null) {
      this.#setSmall(changed)
      return before
    }
    this.#change(bucket, changed)
    this.#head.load += this.#loadOf(entry.length) - (before === null ? 0 : this.#loadOf(sizeOf(name, before)))
    if (this.#head.load > this.#ids.shape.splitBytes * this.#head.buckets) this.#split()
    return before
  }

  /**
   * As set(), but while they are small the name comes to stand in front of the first that `isBehind` says to be behind
   * it, by where its name lies; else at the end.
   */
  place(name: Buffer, rest: Buffer, isBehind: IsBehind): void {
    if (this.#head.entries !== null) this.delete(name)
    const { entries } = this.#head
    if (entries === null) {
      this.set(name, rest)
      return
    }
    this.#work.charge(this.#head.members * PRICE.visitedEntry)
    let place = 0
    while (place < entries.length) {
      const { nameAt, nameEnd } = nameIn(entries, place)
      if (isBehind(entries, nameAt, nameEnd)) break
      place = this.#form.end(entries, nameEnd)
    }
    this.#head.members++
    this.#setSmall(spliced(entries, place, place, encodeEntry(name, rest)))
  }

  /** Gives a new collection all of its names, which differ, in one step. */
  fill(entries: Buffer, members: number): void {
    this.#work.entries(members)
    this.#head.members = members
    this.#setSmall(entries)
  }

  /** The same of one that is large, whatever its size. */
  fillBuckets(entries: Buffer, members: number): void {
    this.#work.entries(members)
    this.#head.members = members
    this.#toRows(entries)
  }

  /** What belonged to the name; null when it was not there. */
  delete(name: Buffer): Buffer | null {
    this.#work.entries(1)
    const { entries } = this.#head
    if (entries === null) return this.#deleteFromBucket(name)
    const at = this.#find(entries, name)
    if (at < 0) return null
    const before = this.#rest(entries, at, name)
    this.#head.entries = replaced(entries, at, name, before, NOTHING)
    this.#head.members--
    return before
  }

  /** Every name, in the order of buckets, and within one as they came. Nothing may change meanwhile. */
  each(visit: VisitEntry): void {
    const { entries, buckets, members } = this.#head
    this.#work.look(members)
    if (entries !== null) return eachEntry(entries, this.#form, visit)
    const numbers = Array.from({ length: buckets }, (_, number) => number)
    this.#needBuckets(numbers)
    for (const number of numbers) eachEntry(this.#bucket(number).entries, this.#form, visit)
  }

  /**
   * C6: about `count` names from `cursor` on (0 = the first), and the cursor that goes on, 0 = none. What is there from
   * the first page to the last is told exactly once, however the buckets change. Small ones come whole.
   */
  page(cursor: number, count: number, visit: VisitEntry): number {
    const { entries, buckets, members } = this.#head
    this.#work.look(Math.min(count, members))
    if (entries !== null) {
      this.#work.charge(members * PRICE.visitedEntry)
      eachEntry(entries, this.#form, visit)
      return 0
    }
    this.#needBuckets(this.#ahead(cursor, Math.ceil((count * buckets) / members) + 1))
    let at = cursor
    let found = 0
    for (let looked = 0; looked < count * BUCKETS_PER_NAME && found < count; looked++) {
      const bucket = this.#bucket(bucketOf(reverseBits(at), buckets))
      this.#work.scan(bucket.entries.length)
      const from = at
      eachEntry(bucket.entries, this.#form, (all, nameAt, nameEnd, end) => {
        // A bucket that was two: its first half was told.
        if (reverseBits(this.#ids.hash.hash(all, nameAt, nameEnd)) < from) return
        found++
        visit(all, nameAt, nameEnd, end)
      })
      at = endOfInterval(at, buckets)
      if (at === 0) break
    }
    return at
  }

  /** C7: `count` names by chance, perhaps the same again; `next` gives uniform integers in [0, 2^32). */
  draw(count: number, next: () => number, visit: VisitEntry): void {
    const { entries, buckets, members } = this.#head
    if (entries !== null) return this.#drawSmall(entries, count, next, visit)
    // A place below three times the average: what lies behind it in a crowded bucket comes up less often.
    const places = 3 * Math.ceil(members / buckets) + 3
    for (let left = count; left > 0; ) {
      // One in three or four holds a name: so most names cost one miss.
      this.#work.charge(3 * Math.min(left, DRAWN_TOGETHER) * PRICE.draw)
      const drawn = Array.from({ length: 3 * Math.min(left, DRAWN_TOGETHER) }, () => {
        return { number: next() % buckets, place: next() % places }
      })
      this.#needBuckets(drawn.map(({ number }) => number))
      for (const { number, place } of drawn) {
        if (left > 0 && visitPlace(this.#bucket(number).entries, place, this.#form, visit)) left--
      }
    }
  }

  /** Writes every bucket that the command changed. */
  flush(): void {
    for (const [number, bucket] of this.#buckets) {
      if (!bucket.isChanged) continue
      const value = bucket.entries.length === 0 ? null : bucket.entries
      this.#rows.put(RowKind.bucket, number, value, bucket.existed)
    }
    this.#buckets.clear()
  }

  #find(entries: Buffer, name: Buffer): number {
    this.#chargeSearch(entries)
    return findEntry(entries, name, this.#form)
  }

  /** Going through the entries of the record, or of one bucket. */
  #chargeSearch(entries: Buffer): void {
    const count =
      entries === this.#head.entries ? this.#head.members : Math.min(entries.length, BUCKET_BYTES) / 4
    this.#work.charge(PRICE.object + count * PRICE.skippedEntry + entries.length)
  }

  #indexSmall(entries: Buffer): void {
    if (entries === this.#indexed) return
    this.#work.look(this.#head.members)
    this.#work.objects(this.#head.members)
    this.#indexed = entries
    this.#places = new Map()
    let start = 0
    eachEntry(entries, this.#form, (_all, nameAt, nameEnd, end) => {
      this.#places.set(entries.toString('latin1', nameAt, nameEnd), start)
      start = end
    })
  }

  #setSmall(entries: Buffer): void {
    this.#head.entries = entries
    if (entries.length > this.#ids.shape.smallBytes) this.#toRows(entries)
  }

  #deleteFromBucket(name: Buffer): Buffer | null {
    const bucket = this.#bucket(this.#numberOf(name))
    const at = this.#find(bucket.entries, name)
    if (at < 0) return null
    const before = this.#rest(bucket.entries, at, name)
    this.#change(bucket, replaced(bucket.entries, at, name, before, NOTHING))
    this.#head.load -= this.#loadOf(sizeOf(name, before))
    this.#head.members--
    // Two at most: with one, a set of long names that shrinks would keep most of its buckets.
    this.#joinLast()
    this.#joinLast()
    return before
  }

  #split(): void {
    const number = this.#head.buckets++
    const from = this.#bucket(partnerOf(number))
    this.#work.charge(PRICE.splitBucket + from.entries.length * PRICE.scannedByte)
    const stay: Buffer[] = []
    const go: Buffer[] = []
    eachEntry(from.entries, this.#form, (all, nameAt, nameEnd, end) => {
      const isGoing = bucketOf(this.#ids.hash.hash(all, nameAt, nameEnd), number + 1) === number
      ;(isGoing ? go : stay).push(all.subarray(nameAt - varintSize(2 * (nameEnd - nameAt)), end))
    })
    if (go.length === 0) return
    this.#change(from, Buffer.concat(stay))
    this.#change(this.#addedBucket(number), Buffer.concat(go))
  }

  #joinLast(): void {
    const { load, buckets } = this.#head
    if (buckets === 1 || load >= this.#ids.shape.joinBytes * buckets) return
    const last = this.#bucket(buckets - 1)
    if (last.entries.length > 0) {
      const into = this.#bucket(partnerOf(buckets - 1))
      this.#change(into, Buffer.concat([into.entries, last.entries]))
      this.#change(last, NOTHING)
    }
    this.#head.buckets--
  }

  /** About two thirds full each. */
  #toRows(entries: Buffer): void {
    const head = this.#head
    this.#work.objects(head.members)
    this.#work.hold(2 * entries.length)
    this.#work.scan(entries.length)
    head.load = 0
    eachEntry(entries, this.#form, (_all, nameAt, _nameEnd, end) => {
      head.load += this.#loadOf(end - nameAt)
    })
    const { splitBytes } = this.#ids.shape
    head.entries = null
    head.buckets = Math.max(1, Math.ceil((1.5 * head.load) / splitBytes))
    const parts = Array.from({ length: head.buckets }, (): Buffer[] => [])
    eachEntry(entries, this.#form, (all, nameAt, nameEnd, end) => {
      const number = bucketOf(this.#ids.hash.hash(all, nameAt, nameEnd), head.buckets)
      parts[number]?.push(all.subarray(nameAt - varintSize(2 * (nameEnd - nameAt)), end))
    })
    // Of empty ones, too, it is known that there are no rows.
    for (const [number, part] of parts.entries()) {
      this.#buckets.set(number, { entries: Buffer.concat(part), existed: false, isChanged: part.length > 0 })
    }
  }

  #loadOf(size: number): number {
    return Math.min(size, this.#ids.shape.entryBytes)
  }

  #numberOf(name: Buffer): number {
    this.#work.charge(PRICE.visitedEntry + name.length * PRICE.scannedByte)
    return bucketOf(this.#ids.hash.hash(name), this.#head.buckets)
  }

  #bucket(number: number): Bucket {
    return this.#buckets.get(number) ?? this.#keep(number, this.#rows.get(RowKind.bucket, number))
  }

  /** It has no row to be looked for, unless this command took it away. */
  #addedBucket(number: number): Bucket {
    const known = this.#buckets.get(number)
    if (known !== undefined) return known
    this.#work.rows(1)
    return this.#keep(number, null)
  }

  #keep(number: number, row: Buffer | null): Bucket {
    this.#work.objects(1)
    const bucket = { entries: row ?? NOTHING, existed: row !== null, isChanged: false }
    this.#buckets.set(number, bucket)
    return bucket
  }

  #change(bucket: Bucket, entries: Buffer): void {
    this.#work.copy(entries.length)
    if (!bucket.isChanged) this.#work.hold(entries.length)
    bucket.entries = entries
    bucket.isChanged = true
  }

  /** Reads all of them, together. */
  #needBuckets(numbers: readonly number[]): void {
    const unknown = [...new Set(numbers)].filter((number) => !this.#buckets.has(number))
    const rows = this.#rows.getAll(RowKind.bucket, unknown)
    for (const [i, row] of rows.entries()) this.#keep(unknown[i] as number, row)
  }

  /** The next `count` buckets of a scan. */
  #ahead(cursor: number, count: number): number[] {
    const { buckets } = this.#head
    const numbers: number[] = []
    let at = cursor
    do {
      numbers.push(bucketOf(reverseBits(at), buckets))
      at = endOfInterval(at, buckets)
    } while (at !== 0 && numbers.length < count)
    return numbers
  }

  #drawSmall(entries: Buffer, count: number, next: () => number, visit: VisitEntry): void {
    this.#chargeSearch(entries)
    const starts: number[] = []
    for (let at = 0; at < entries.length; at = visitEntry(entries, at, this.#form, null)) starts.push(at)
    for (let left = count; left > 0; left--) {
      visitEntry(entries, starts[next() % starts.length] as number, this.#form, visit)
    }
  }

  #rest(entries: Buffer, at: number, name: Buffer): Buffer {
    const nameEnd = at + textSize(name.length)
    return entries.subarray(nameEnd, this.#form.end(entries, nameEnd))
  }
}
