/**
 * Prefetch of collection rows. Once a collection's record is in memory, the rows that a command will need follow from
 * its arguments. They are fetched together for all commands of an entry, so that the entry stalls at most twice.
 */
import type { ByteString } from '../../../lib/bytes.ts'
import { KeyRecord, RecordType } from '../records.ts'
import type { CollectionHost } from './collection-rows.ts'
import { rowOfText } from './entries.ts'
import { type CollectionHead, decodeHead } from './head.ts'
import { bucketOf } from './linear-hashing.ts'
import { LIST_ORDER, skipEntries } from './ordered-entries.ts'
import { collectionPrefix, RowKind, rowKey } from './row-keys.ts'

const NONE: readonly ByteString[] = []

/** `names` are the members or fields that the command names. With `isTaking` it may pop from the ends of a list. */
export function rowsToPrefetch(
  { rows, collections }: Pick<CollectionHost, 'rows' | 'collections'>,
  physicalDatabase: number,
  physicalKey: ByteString,
  names: readonly Buffer[],
  isTaking: boolean,
): readonly ByteString[] {
  const bytes = names.length === 0 && !isTaking ? null : rows.peek(physicalKey)
  const record = bytes === null ? null : new KeyRecord(bytes)
  if (record === null || record.type === RecordType.string) return NONE
  const head = decodeHead(record.type, record.value)
  if (head.entries !== null || head.id === 0) return NONE
  const prefix = collectionPrefix(physicalDatabase, head.id)
  const keys: ByteString[] = []
  if (head.root !== 0) keys.push(rowKey(prefix, RowKind.node, head.root))
  if (record.type === RecordType.list) {
    for (const row of valuesAtEnds(head)) keys.push(rowKey(prefix, RowKind.value, row))
  }
  if (head.buckets === 0) return keys
  for (const name of names) {
    keys.push(rowKey(prefix, RowKind.bucket, bucketOf(collections.hash.hash(name), head.buckets)))
  }
  return keys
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
