/** FullValue: a key's entire value in memory, of any type. DUMP, RESTORE, COPY and MOVE work with it. */
import type { CommandContext } from '../../context.ts'
import { Collection } from '../../keyspace/collections/collection.ts'
import type { Encoding } from '../../keyspace/collections/head.ts'
import { SortedSet } from '../../keyspace/collections/sorted-set.ts'
import { type KeyRecord, RecordType } from '../../keyspace/records.ts'
import { type Field, fieldsOf, makeHash } from '../hash/fields.ts'
import { allElements, makeList } from '../list/elements.ts'
import { makeSet, membersOf } from '../set/members.ts'
import { makeStream, type WholeStream, wholeStream } from '../stream/whole-stream.ts'
import { inOrder, makeSortedSet, membersOf as membersWithScores, type Scored } from '../zset/members.ts'

/** Field expiry times are in log time; 0 = no TTL. */
export type Whole =
  | { readonly type: 'string'; readonly value: Buffer }
  | { readonly type: 'hash'; readonly fields: readonly Field[] }
  | { readonly type: 'set'; readonly members: readonly Buffer[] }
  | { readonly type: 'list'; readonly elements: readonly Buffer[] }
  | { readonly type: 'sortedSet'; readonly members: readonly Scored[] }
  | WholeStream

/** Loads the entire value of `key` in the current database. */
export function readWhole(context: CommandContext, key: Buffer, record: KeyRecord): Whole {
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
      return wholeStream(new Collection(context, key, record.type, record))
  }
}

/** Replaces the value of `key` with a collection under a new id. A null `encoding` applies Redis' rules. */
export function putCollection(
  context: CommandContext,
  key: Buffer,
  whole: Exclude<Whole, { type: 'string' }>,
  expiresAt: number,
  encoding: Encoding | null,
): void {
  collectionOf(context, key, whole, encoding).save(expiresAt)
}

function collectionOf(
  context: CommandContext,
  key: Buffer,
  whole: Exclude<Whole, { type: 'string' }>,
  encoding: Encoding | null,
): Collection {
  switch (whole.type) {
    case 'hash':
      return makeHash(context, key, whole.fields, encoding)
    case 'set':
      return makeSet(context, key, whole.members, encoding)
    case 'list':
      return makeList(context, key, whole.elements, encoding)
    case 'sortedSet':
      return makeSortedSet(context, key, inOrder(context.work, [...whole.members]), encoding).collection
    case 'stream':
      return makeStream(context, key, whole)
  }
}
