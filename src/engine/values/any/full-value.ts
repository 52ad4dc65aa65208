/** FullValue: a key's entire value in memory, of any type. DUMP, RESTORE, COPY and MOVE work with it. */
import type { CommandContext } from '../../context.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import type { Encoding } from '../../keyspace/collections/head.ts'
import { SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { fieldsOf, type HashField, makeHash } from '../hash/fields.ts'
import { allElements, makeList } from '../list/elements.ts'
import { makeSet, membersOf } from '../set/members.ts'
import { type FullStream, makeStream, readFullStream } from '../stream/full-stream.ts'
import { inOrder, makeSortedSet, membersOf as membersWithScores, type ScoredMember } from '../zset/members.ts'

/** Field expiry times are in log time; 0 = no TTL. */
export type FullValue =
  | { readonly type: 'string'; readonly value: Buffer }
  | { readonly type: 'hash'; readonly fields: readonly HashField[] }
  | { readonly type: 'set'; readonly members: readonly Buffer[] }
  | { readonly type: 'list'; readonly elements: readonly Buffer[] }
  | { readonly type: 'sortedSet'; readonly members: readonly ScoredMember[] }
  | FullStream

/** Loads the entire value of `key` in the current database. */
export function readFullValue(context: CommandContext, key: Buffer, record: KeyRecord): FullValue {
  switch (record.type) {
    case RecordType.string:
      return { type: 'string', value: record.value }
    case RecordType.hash:
      return { type: 'hash', fields: fieldsOf(new Collection(context, key, record.type, record)) }
    case RecordType.set:
      return { type: 'set', members: membersOf(new Collection(context, key, record.type, record)) }
    case RecordType.list:
      return { type: 'list', elements: allElements(new Collection(context, key, record.type, record)) }
    case RecordType.sortedSet: {
      const set = new SortedSet(context, new Collection(context, key, record.type, record))
      return { type: 'sortedSet', members: membersWithScores(set) }
    }
    case RecordType.stream:
      return readFullStream(context, new Collection(context, key, record.type, record))
  }
}

/** Replaces the value of `key` with a collection under a new id. A null `encoding` applies Redis' rules. */
export function putCollection(
  context: CommandContext,
  key: Buffer,
  fullValue: Exclude<FullValue, { type: 'string' }>,
  expiresAt: number,
  encoding: Encoding | null,
): void {
  collectionOf(context, key, fullValue, encoding).save(expiresAt)
}

function collectionOf(
  context: CommandContext,
  key: Buffer,
  fullValue: Exclude<FullValue, { type: 'string' }>,
  encoding: Encoding | null,
): Collection {
  switch (fullValue.type) {
    case 'hash':
      return makeHash(context, key, fullValue.fields, encoding)
    case 'set':
      return makeSet(context, key, fullValue.members, encoding)
    case 'list':
      return makeList(context, key, fullValue.elements, encoding)
    case 'sortedSet':
      return makeSortedSet(context, key, inOrder(context.work, [...fullValue.members]), encoding).collection
    case 'stream':
      return makeStream(context, key, fullValue)
  }
}
