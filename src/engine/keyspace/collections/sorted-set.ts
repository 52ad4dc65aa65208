/**
 * Sorted set storage. A small set is kept in its record, sorted by score and member. A large one uses an ordered
 * collection, and a dictionary that maps members to scores. C8: both always hold the same members.
 */
import { type ByteString, copyInto, toByteString } from '../../../lib/bytes.ts'
import type { CommandContext } from '../../context.ts'
import { FIXES_10_LEVEL } from '../../history/versions.ts'
import { PRICE } from '../../state/work.ts'
import { RecordType } from '../records.ts'
import { Collection, openCollection } from './collection.ts'
import {
  encodeEntry,
  findScored,
  nameIn,
  scoreBytes,
  scoredKey,
  scoreOf,
  textSize,
  writeText,
} from './entries.ts'
import type { CollectionHead } from './head.ts'
import type { OrderedCollection } from './ordered-collection.ts'

/** Returning false stops the iteration. */
export type VisitMember = (member: Buffer, score: number) => unknown

const SCORE_SIZE = 8
/** From this many lookups on, a small set is indexed instead of searched linearly. */
const INDEXED_FROM = 32
/** Fewer members may miss one by one, which costs less than a second tree descent for each. */
const LEAVES_FROM = 8
const ZERO_BYTE = Buffer.from([0])

/** The sorted set at `key`, null when there is none, or the error reply for a key of another type. */
export function openSortedSet(context: CommandContext, key: Buffer): SortedSet | null | Buffer {
  const found = openCollection(context, key, RecordType.sortedSet)
  return found === null || Buffer.isBuffer(found) ? found : new SortedSet(context, found)
}

/** A new, unsaved sorted set. Any existing value at `key` is ignored. */
export function newSortedSet(context: CommandContext, key: Buffer): SortedSet {
  return new SortedSet(context, new Collection(context, key, RecordType.sortedSet, null))
}

export class SortedSet {
  readonly collection: Collection
  readonly #context: CommandContext
  readonly #head: CollectionHead
  readonly #order: OrderedCollection
  /** The scores of a small set, indexed once there are many lookups. */
  #known: Map<ByteString, number> | null = null

  constructor(context: CommandContext, collection: Collection) {
    this.#context = context
    this.collection = collection
    this.#head = collection.head
    this.#order = collection.order
  }

  get length(): number {
    return this.#order.length
  }

  /** C2: loads the buckets of all members before any is looked up. */
  need(members: readonly Buffer[]): void {
    if (this.#head.entries === null) return this.collection.names.need(members)
    this.#context.work.look(members.length)
    if (members.length < INDEXED_FROM || this.#known !== null) return
    this.#context.work.objects(this.length)
    const known = new Map<ByteString, number>()
    this.each(0, this.length, (member, score) => known.set(toByteString(member), score))
    this.#known = known
  }

  /**
   * C2: loads the leaves that many members move from and to, with one miss per tree level instead of one per leaf.
   * `scoreAfter` returns the new score of the member at `index`, or null if it is removed or not added.
   */
  needLeaves(
    members: readonly Buffer[],
    scoreAfter: (before: number | null, index: number) => number | null,
  ): void {
    if (this.#head.root === 0 || members.length < LEAVES_FROM) return
    this.#context.work.objects(members.length)
    const keys = members.flatMap((member, index) => {
      const before = this.scoreOf(member)
      const after = scoreAfter(before, index)
      return before === after
        ? []
        : [before, after].flatMap((one) => (one === null ? [] : scoredKey(member, one)))
    })
    this.#context.rows.needEach(keys, (key) => this.#order.countBelow(key))
  }

  /** Null if the member is absent. */
  scoreOf(member: Buffer): number | null {
    if (this.#head.entries === null) {
      const rest = this.collection.names.get(member)
      return rest === null ? null : scoreOf(rest, 0)
    }
    const searched = this.#known === null ? this.length * PRICE.skippedEntry + this.#order.small.length : 0
    this.#context.work.charge(PRICE.object + member.length + searched)
    if (this.#known !== null) return this.#known.get(toByteString(member)) ?? null
    const at = findScored(this.#order.small, member)
    return at < 0 ? null : scoreOf(this.#order.small, at)
  }

  /** Adds or moves the member. Returns its previous score, or null if it is new. `score` must not be NaN. */
  set(member: Buffer, score: number): number | null {
    const before = this.scoreOf(member)
    if (before === score) return before
    if (before !== null) this.#order.remove(scoredKey(member, before))
    const bytes = scoreBytes(score)
    if (this.#head.entries === null) this.collection.names.set(member, bytes)
    else this.#context.work.entries(1)
    this.#known?.set(toByteString(member), scoreOf(bytes, 0))
    this.#order.add(entryOf(member, bytes))
    this.#spillToRows()
    return before
  }

  /** Fills a new set with all of its members at once. They must be distinct and in order. */
  fill(members: readonly { readonly member: Buffer; readonly score: number }[]): void {
    this.#context.work.objects(2 * members.length)
    this.#context.work.allocate(2 * members.reduce((sum, { member }) => sum + member.length, 0))
    const entries = members.map(({ member, score }) => entryOf(member, scoreBytes(score)))
    this.#order.fill(Buffer.concat(entries), members.length)
    this.#spillToRows()
  }

  /** Returns the member's score, or null if it was absent. */
  delete(member: Buffer): number | null {
    const score = this.scoreOf(member)
    if (score === null) return null
    if (this.#head.entries === null) this.collection.names.delete(member)
    else this.#context.work.entries(1)
    this.#known?.delete(toByteString(member))
    this.#order.remove(scoredKey(member, score))
    return score
  }

  /** -1 if the member is absent. */
  rankOf(member: Buffer): number {
    const score = this.scoreOf(member)
    return score === null ? -1 : this.#order.countBelow(scoredKey(member, score))
  }

  /** The number of members with a lower score or, with `isInclusive`, an equal one. */
  countBelow(score: number, isInclusive: boolean): number {
    const key = scoreBytes(score)
    // The successor of the score's bytes sorts after every member with this score.
    return this.#order.countBelow(isInclusive ? nextBytes(key) : key)
  }

  /** Whether BYLEX ranges need a scan. Members are in lexical order only while all have the same score. */
  get isMixedForLex(): boolean {
    if (this.length === 0 || this.#context.engineLevel < FIXES_10_LEVEL) return false
    return scoreOf(this.#order.entryAt(0), 0) !== scoreOf(this.#order.entryAt(this.length - 1), 0)
  }

  /** Like countBelow(), but by the member's bytes. All members must have the same score. */
  countBelowMember(member: Buffer, isInclusive: boolean): number {
    if (this.length === 0) return 0
    const score = this.#order.entryAt(0).subarray(0, SCORE_SIZE)
    return this.#order.countBelow(Buffer.concat([score, member, ...(isInclusive ? [ZERO_BYTE] : [])]))
  }

  /** Visits at most `count` members forwards from `rank`. Nothing may change meanwhile. */
  each(rank: number, count: number, visit: VisitMember): void {
    this.#order.each(rank, count, (entries, at) => visitMember(entries, at, visit))
  }

  eachBack(rank: number, count: number, visit: VisitMember): void {
    this.#order.eachBack(rank, count, (entries, at) => visitMember(entries, at, visit))
  }

  deleteRanks(rank: number, count: number): void {
    const to = Math.min(rank + count, this.length)
    if (to <= rank) return
    this.#known = null
    const { rebuildFrom } = this.#context.collections.shape
    if (to - rank >= rebuildFrom && to - rank >= this.length / 2) return this.#rebuildWithout(rank, to)
    if (this.#head.entries === null) {
      this.#context.work.objects(to - rank)
      const members: Buffer[] = []
      this.each(rank, to - rank, (member) => members.push(member))
      this.need(members)
      for (const member of members) this.collection.names.delete(member)
    } else {
      this.#context.work.entries(to - rank)
    }
    this.#order.delete(rank, to - rank)
  }

  save(expiresAt?: number): boolean {
    return this.collection.save(expiresAt)
  }

  saveAfterRemoval(event: string): void {
    this.collection.saveAfterRemoval(event)
  }

  /** Deletes ranks [from, to) by rebuilding the rest under a new id. */
  #rebuildWithout(from: number, to: number): void {
    this.#context.work.objects(this.length - (to - from))
    const stays: Buffer[] = []
    const keep = (entries: Buffer, at: number, end: number) => stays.push(entries.subarray(at, end))
    this.#order.each(0, from, keep)
    this.#order.each(to, this.length - to, keep)
    this.collection.clear()
    this.#order.fill(Buffer.concat(stays), stays.length)
    this.#spillToRows()
  }

  /** Moves a set that has outgrown its record into rows. */
  #spillToRows(): void {
    const { small } = this.#order
    if (this.#head.entries === null || small.length <= this.#context.collections.shape.smallBytes) return
    this.#context.work.charge(this.length * 3 * PRICE.object)
    this.#context.work.allocate(2 * small.length)
    const entries: Buffer[] = []
    this.#order.each(0, this.length, (all, at) => {
      const { nameAt, nameEnd } = nameIn(all, at + SCORE_SIZE)
      entries.push(encodeEntry(all.subarray(nameAt, nameEnd), all.subarray(at, at + SCORE_SIZE)))
    })
    this.#order.clear()
    this.collection.names.fillBuckets(Buffer.concat(entries), entries.length)
    this.#order.fill(small, entries.length)
  }
}

function visitMember(entries: Buffer, at: number, visit: VisitMember): unknown {
  const { nameAt, nameEnd } = nameIn(entries, at + SCORE_SIZE)
  return visit(entries.subarray(nameAt, nameEnd), scoreOf(entries, at))
}

/** Increments `bytes` in place. They must not all be 255. */
function nextBytes(bytes: Buffer): Buffer {
  for (let i = bytes.length - 1; i >= 0; i--) {
    bytes[i] = ((bytes[i] as number) + 1) & 0xff
    if (bytes[i] !== 0) break
  }
  return bytes
}

function entryOf(member: Buffer, score: Buffer): Buffer {
  const out = Buffer.allocUnsafe(SCORE_SIZE + textSize(member.length))
  copyInto(out, 0, score)
  writeText(out, SCORE_SIZE, member)
  return out
}
