/**
 * Nested collection: a dictionary or an ordered collection whose head is a row instead of a key's record. Many of them
 * share one collection id, each under its own path (row-keys.ts), so one removal mark covers a collection together with
 * everything that is nested in it. The layout of the head row is final:
 *
 *   text   the fields of its owner
 *   head   that of a set for a dictionary, and that of a list for an ordered collection (head.ts)
 */
import type { ByteString } from '../../../lib/bytes.ts'
import { RecordType } from '../records.ts'
import { type CollectionHost, CollectionRows } from './collection-rows.ts'
import { Dictionary } from './dictionary.ts'
import { type EntryForm, encodeEntry, nameIn } from './entries.ts'
import { type CollectionHead, decodeHead, encodeHead, newHead } from './head.ts'
import { OrderedCollection } from './ordered-collection.ts'
import type { OrderedForm } from './ordered-entries.ts'
import { collectionPrefix, RowKind, rowKey } from './row-keys.ts'

/** Where the rows of a nested collection are stored. */
export interface NestedScope {
  readonly physicalDatabase: number
  readonly id: number
  readonly path: ByteString
}

/** What nested collections need from the engine. Their changes take a revision, although no record changes (R11). */
export interface NestedHost extends CollectionHost {
  touch(): void
}

/** Its head, rows, dictionary or order, their maps, and its owner. */
const OBJECTS_PER_COLLECTION = 10
const NOTHING = Buffer.alloc(0)

export function innerScope(
  { physicalDatabase, id, path }: NestedScope,
  kind: RowKind,
  number: number,
): NestedScope {
  return { physicalDatabase, id, path: rowKey(path, kind, number) }
}

export function headRowKey({ physicalDatabase, id, path }: NestedScope): ByteString {
  return rowKey(collectionPrefix(physicalDatabase, id) + path, RowKind.head, 0)
}

export class NestedCollection {
  readonly scope: NestedScope
  readonly head: CollectionHead
  readonly rows: CollectionRows
  /** The fields of the owner as they were read; empty for a new collection. */
  readonly fields: Buffer = NOTHING
  readonly #host: NestedHost
  readonly #type: RecordType
  #stored: Buffer | null

  /** Reads the head row, unless the collection `isNew`. */
  constructor(host: NestedHost, scope: NestedScope, form: 'dictionary' | 'ordered', isNew: boolean) {
    host.work.objects(OBJECTS_PER_COLLECTION)
    this.#host = host
    this.scope = scope
    this.#type = form === 'dictionary' ? RecordType.set : RecordType.list
    this.#stored = isNew ? null : host.rows.get(headRowKey(scope))
    if (this.#stored === null) {
      this.head = newHead(this.#type)
      this.head.id = scope.id
    } else {
      const { nameAt, nameEnd } = nameIn(this.#stored, 0)
      this.fields = this.#stored.subarray(nameAt, nameEnd)
      this.head = decodeHead(this.#type, this.#stored.subarray(nameEnd))
    }
    this.rows = new CollectionRows(host, scope.physicalDatabase, this.head, 0, scope.path)
  }

  get exists(): boolean {
    return this.#stored !== null
  }

  openDictionary(form: EntryForm): Dictionary {
    return new Dictionary(this.head, this.rows, form, this.#host.collections, this.#host.work)
  }

  /** Delete from it only with deleteEach(): the other ways may move the collection to a new id. */
  openOrder(form: OrderedForm): OrderedCollection {
    return new OrderedCollection(this.head, this.rows, form, this.#host.collections.shape, this.#host.work)
  }

  /** Writes the head row if it has changed. The dictionary or order must have been flushed. */
  save(fields: Buffer = NOTHING): void {
    const row = encodeEntry(fields, encodeHead(this.#type, this.head))
    this.#host.work.allocate(2 * row.length)
    if (this.#stored?.equals(row) !== true) this.#put(row)
  }

  /** Removes the head row of a collection that has no other rows. */
  remove(): void {
    if (this.#stored !== null) this.#put(null)
  }

  #put(row: Buffer | null): void {
    this.#host.rows.put(headRowKey(this.scope), row)
    this.#host.touch()
    this.#stored = row
  }
}
