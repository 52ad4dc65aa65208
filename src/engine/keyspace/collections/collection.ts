/**
 * A collection opened by a command: its head, its dictionary or ordered entries, and its rows. save() writes the
 * changes to the record. An empty collection is deleted, unless it is a stream.
 */
import { assert, must } from '../../../lib/assert.ts'
import { WRONG_TYPE } from '../../../protocol/arguments.ts'
import type { NotificationClass } from '../../../protocol/notification-classes.ts'
import type { CommandContext } from '../../context.ts'
import { FIXES_15_LEVEL } from '../../history/versions.ts'
import type { Work } from '../../state/work.ts'
import { type KeyRecord, RECORD_HEADER_SIZE, RecordType } from '../records.ts'
import { CollectionRows } from './collection-rows.ts'
import { Dictionary } from './dictionary.ts'
import { type EntryForm, HASH_ENTRY, SCORED_ENTRY, SET_ENTRY } from './entries.ts'
import { type CollectionHead, decodeHead, encodeHead, idOf, newHead } from './head.ts'
import { OrderedCollection } from './ordered-collection.ts'
import { LIST_ORDER, type OrderedForm, SORTED_SET_ORDER, STREAM_ORDER } from './ordered-entries.ts'
import { RowKind } from './row-keys.ts'

export type CollectionType = Exclude<RecordType, typeof RecordType.string>

const NAMES: Readonly<Partial<Record<CollectionType, EntryForm>>> = {
  [RecordType.hash]: HASH_ENTRY,
  [RecordType.set]: SET_ENTRY,
  [RecordType.sortedSet]: SCORED_ENTRY,
}

const ORDERS: Readonly<Partial<Record<CollectionType, OrderedForm>>> = {
  [RecordType.list]: LIST_ORDER,
  [RecordType.sortedSet]: SORTED_SET_ORDER,
  [RecordType.stream]: STREAM_ORDER,
}

const NOTIFICATION_CLASSES: Readonly<Record<CollectionType, NotificationClass>> = {
  [RecordType.hash]: 'h',
  [RecordType.list]: 'l',
  [RecordType.set]: 's',
  [RecordType.sortedSet]: 'z',
  [RecordType.stream]: 't',
}

/** Its head, rows, dictionary or order, and their maps. */
const OBJECTS_PER_COLLECTION = 6
const NOTHING = Buffer.alloc(0)

export class Collection {
  readonly key: Buffer
  readonly type: CollectionType
  readonly head: CollectionHead
  readonly rows: CollectionRows
  readonly #context: CommandContext
  readonly #record: KeyRecord | null
  #names: Dictionary | null = null
  #order: OrderedCollection | null = null

  /** Opens a collection in the current database. `record` is the key's record, or null for a new collection. */
  constructor(context: CommandContext, key: Buffer, type: CollectionType, record: KeyRecord | null) {
    context.work.objects(OBJECTS_PER_COLLECTION)
    this.#context = context
    this.key = key
    this.type = type
    this.#record = record
    this.head = record === null ? newHead(type) : decodeHead(type, record.bytes, record.valueAt)
    const { elementBytes, streamEntryBytes } = context.collections.shape
    const inlineBytes = type === RecordType.stream ? streamEntryBytes : elementBytes
    this.rows = new CollectionRows(context, context.databases.idOf(context.database), this.head, inlineBytes)
  }

  get work(): Work {
    return this.#context.work
  }

  /** For hashes, sets, and sorted sets that are stored as rows. */
  get names(): Dictionary {
    this.#names ??= this.#openNames()
    return this.#names
  }

  /** For lists, streams and sorted sets. */
  get order(): OrderedCollection {
    this.#order ??= this.#openOrder()
    return this.#order
  }

  /** Writes the changes, keeping the TTL unless one is given. Deletes the key and returns false if it is empty. */
  save(expiresAt = this.#record?.expiresAt ?? 0): boolean {
    this.#names?.flush()
    this.#order?.flush()
    const { head, key, type } = this
    if (head.members > 0 || type === RecordType.stream) {
      this.#context.putInPlace(key, type, encodeHead(type, head, RECORD_HEADER_SIZE), expiresAt)
      return true
    }
    assert(head.rows === 0, () => `An empty collection has ${head.rows} rows`)
    if (this.#record === null) return false
    if (idOf(this.#record) === head.id) this.#context.removeEmptied(key)
    else this.#context.remove(key)
    return false
  }

  /** Removes all members at once. Existing rows stay under the old id until save() releases them (C10). */
  clear(): void {
    this.order.clear()
    if (this.type !== RecordType.sortedSet) return
    this.head.entries = NOTHING
    this.#names = null
  }

  /** Saves after members were removed. Emits the notification `event`, and 'del' if no member is left. */
  saveAfterRemoval(event: string): void {
    const exists = this.save()
    this.#context.notify(NOTIFICATION_CLASSES[this.type], event, this.key)
    if (!exists) this.#context.notify('g', 'del', this.key)
  }

  #openNames(): Dictionary {
    const { collections, work } = this.#context
    return new Dictionary(this.head, this.rows, must(NAMES[this.type], 'names'), collections, work)
  }

  #openOrder(): OrderedCollection {
    const { collections, work, engineLevel } = this.#context
    const isWide = this.type === RecordType.stream && engineLevel >= FIXES_15_LEVEL
    const shape = isWide ? collections.streamShape : collections.shape
    return new OrderedCollection(this.head, this.rows, must(ORDERS[this.type], 'order'), shape, work)
  }
}

/** The collection at `key`, null when there is none, or the error reply for a key of another type. */
export function openCollection(
  context: CommandContext,
  key: Buffer,
  type: CollectionType,
): Collection | null | Buffer {
  const record = context.read(key)
  if (record === null) return null
  return record.type === type ? new Collection(context, key, type, record) : WRONG_TYPE
}

/** Transfers the rows of the collection in `record` to `key` in the same database. One row stores the key (C9). */
export function giveRowsTo(context: CommandContext, record: KeyRecord, key: Buffer): void {
  if (record.type === RecordType.string) return
  const head = decodeHead(record.type, record.value)
  if (head.expiring === 0) return
  const rows = new CollectionRows(context, context.databases.idOf(context.database), head)
  rows.put(RowKind.userKey, 0, Buffer.from(key), true)
}
