/**
 * Prefetch of collection rows. Once a collection's record is in memory, the rows that a command will need follow from
 * its arguments: first buckets, then the nodes of a sorted set, level by level. Each level is fetched for many waiting
 * commands together, so the number of misses depends on the depth of the tree, not on the number of commands (C2).
 */
import type { ByteString } from '../../../lib/bytes.ts'
import { KeyRecord, RecordType } from '../records.ts'
import { childOfKey } from './btree-node.ts'
import type { CollectionHost } from './collection-rows.ts'
import { findEntry, rowOfText, SCORED_ENTRY, scoredKey, scoreOf, textSize } from './entries.ts'
import { type CollectionHead, decodeHead } from './head.ts'
import { bucketOf } from './linear-hashing.ts'
import { LIST_ORDER, skipEntries } from './ordered-entries.ts'
import { collectionPrefix, RowKind, rowKey } from './row-keys.ts'

const NONE: readonly ByteString[] = []

/** A member of a sorted set that a command adds, moves or removes. */
export interface ScoreChange {
  readonly member: Buffer
  /** Null if the member is removed. */
  readonly score: number | null
  readonly isIncrement: boolean
}

/** What a command's arguments say about its use of a collection. */
export interface CollectionAccess {
  /** The members or fields that it looks up. */
  readonly names: readonly Buffer[]
  readonly changes: readonly ScoreChange[]
  /** It may pop from the ends of a list. */
  readonly isTaking: boolean
}

type PrefetchHost = Pick<CollectionHost, 'rows' | 'collections'>

/** The rows that the command will read, as far as they follow from the rows in memory. Keys may repeat. */
export function rowsToPrefetch(
  host: PrefetchHost,
  physicalDatabase: number,
  physicalKey: ByteString,
  { names, changes, isTaking }: CollectionAccess,
): readonly ByteString[] {
  const bytes = names.length + changes.length === 0 && !isTaking ? null : host.rows.peek(physicalKey)
  const record = bytes === null ? null : new KeyRecord(bytes)
  if (record === null || record.type === RecordType.string) return NONE
  const head = decodeHead(record.type, record.value)
  if (head.entries !== null || head.id === 0) return NONE
  const found = new NeededRows(host, collectionPrefix(physicalDatabase, head.id), head)
  if (head.root !== 0) found.add(RowKind.node, head.root)
  if (record.type === RecordType.list) for (const row of valuesAtEnds(head)) found.add(RowKind.value, row)
  if (head.buckets === 0) return found.keys
  for (const name of names) found.addBucket(name)
  if (record.type === RecordType.sortedSet) for (const change of changes) found.addChange(change)
  return found.keys
}

/** Collects the keys of one collection's rows. Rows that are in memory are included, so that they stay pinned. */
class NeededRows {
  readonly keys: ByteString[] = []
  readonly #host: PrefetchHost
  readonly #prefix: ByteString
  readonly #head: CollectionHead

  constructor(host: PrefetchHost, prefix: ByteString, head: CollectionHead) {
    this.#host = host
    this.#prefix = prefix
    this.#head = head
  }

  add(kind: RowKind, number: number): ByteString {
    const key = rowKey(this.#prefix, kind, number)
    this.keys.push(key)
    return key
  }

  addBucket(name: Buffer): ByteString {
    return this.add(RowKind.bucket, bucketOf(this.#host.collections.hash.hash(name), this.#head.buckets))
  }

  /** The member's bucket, and the paths to the leaves that it moves from and to. */
  addChange({ member, score, isIncrement }: ScoreChange): void {
    const bucket = this.#host.rows.peekCached(this.addBucket(member))
    if (score !== null && !isIncrement) this.#addPath(member, score)
    if (bucket === undefined) return
    const at = bucket === null ? -1 : findEntry(bucket, member, SCORED_ENTRY)
    const before = at < 0 ? null : scoreOf(bucket as Buffer, at + textSize(member.length))
    if (before !== null) this.#addPath(member, before)
    if (score !== null && isIncrement) this.#addPath(member, (before ?? 0) + score)
  }

  /** Descends from the root to the leaf, or to the first node that is not in memory. */
  #addPath(member: Buffer, score: number): void {
    const { rows } = this.#host
    const { root } = this.#head
    if (root === 0) return
    const key = scoredKey(member, score)
    let node = rows.peekCached(rowKey(this.#prefix, RowKind.node, root))
    while (node && node[0] !== 0) {
      const child = this.add(RowKind.node, childOfKey(node, key).child.number)
      node = node[0] === 1 ? null : rows.peekCached(child)
    }
  }
}

/** The value rows of the first and last elements of a list, if those are stored out of line. */
function valuesAtEnds({ front, back }: CollectionHead): number[] {
  const found: number[] = []
  const ends = front.length === 0 ? back : front
  if (ends.length > 0) found.push(rowOfText(ends, 0))
  const last = back.length === 0 ? front : back
  let at = 0
  for (let next = at; next < last.length; next = skipEntries(LIST_ORDER, last, next, 1)) at = next
  if (last.length > 0) found.push(rowOfText(last, at))
  return found.filter((row) => row !== 0)
}
