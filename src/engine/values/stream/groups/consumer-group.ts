/**
 * Consumer group: a position in a stream, a directory of consumers, and the list of pending entries. It is a nested
 * ordered collection. The layout of its fields is final, and little-endian:
 *
 *   last delivered id 16 BE, u64 entries read + 1, u48 stale entries, name
 *
 * Invariant: the group's list is the union of its consumers' lists. Deleting a consumer takes bounded work, so a large
 * one stays, marked as deleted, until the collection GC has purged its entries. They are stale meanwhile: no command
 * counts or returns them.
 */
import { assert } from '../../../../lib/assert.ts'
import { readU64, writeU64 } from '../../../../lib/bytes.ts'
import {
  innerScope,
  NestedCollection,
  type NestedHost,
  type NestedScope,
} from '../../../keyspace/collections/nested-collection.ts'
import { scheduleNestedRemoval } from '../../../keyspace/collections/removal-mark.ts'
import { RowKind } from '../../../keyspace/collections/row-keys.ts'
import { readU48, writeU48 } from '../../../keyspace/records.ts'
import { FIRST_ID, ID_SIZE } from '../ids.ts'
import { type EntryRange, EVERY_ENTRY } from '../reply.ts'
import { Consumer } from './consumer.ts'
import { NameDirectory, sortByName } from './directory.ts'
import { type PendingEntry, type PendingFilter, PendingList } from './pending-list.ts'

/** The value of `entriesRead` when it cannot be known. */
export const UNKNOWN_COUNT = -1
const READ_AT = ID_SIZE
const STALE_AT = READ_AT + 8
const NAME_AT = STALE_AT + 6

export class ConsumerGroup {
  readonly name: Buffer
  /** The last id that `>` has delivered. */
  lastId: Buffer = FIRST_ID
  /** How many of the entries ever added are at or before `lastId`. */
  entriesRead = UNKNOWN_COUNT
  /** It includes stale entries. Change it only with assign(), update() and release(). */
  readonly list: PendingList
  readonly #host: NestedHost
  readonly #nested: NestedCollection
  /** The consumers that this command has opened, by number. */
  readonly #consumers = new Map<number, Consumer>()
  #directory: NameDirectory | null = null
  #stale = 0

  /** Opens a stored group, or with `newName` creates one. */
  constructor(host: NestedHost, scope: NestedScope, newName: Buffer | null) {
    this.#host = host
    this.#nested = new NestedCollection(host, scope, 'ordered', newName !== null)
    this.list = new PendingList(host, this.#nested)
    const { fields } = this.#nested
    this.name = newName ?? fields.subarray(NAME_AT)
    if (newName !== null) return
    assert(this.#nested.exists, 'There is no such consumer group')
    this.lastId = fields.subarray(0, ID_SIZE)
    this.entriesRead = readU64(fields, READ_AT) - 1
    this.#stale = readU48(fields, STALE_AT)
  }

  get scope(): NestedScope {
    return this.#nested.scope
  }

  get pendingCount(): number {
    return this.list.length - this.#stale
  }

  get consumerCount(): number {
    return this.#names.size
  }

  consumer(name: Buffer): Consumer | null {
    const number = this.#names.numberOf(name)
    return number === null ? null : this.consumerAt(number)
  }

  /** The consumer that a pending entry names as its owner. It is deleted if the entry is stale. */
  consumerAt(number: number): Consumer {
    return this.#consumers.get(number) ?? this.#open(number, null)
  }

  /** All consumers, by name. */
  consumers(): Consumer[] {
    return this.#sorted(this.#names.numbers())
  }

  /** The consumers that have pending entries, by name. */
  busyConsumers(): Consumer[] {
    return this.#sorted(this.#openBusy().numbers())
  }

  /** The group must not have a consumer of that name. */
  addConsumer(name: Buffer, seenAt: number): Consumer {
    const consumer = this.#open(this.#names.add(name), name)
    consumer.seenAt = seenAt
    return consumer
  }

  /** Deletes a consumer with its pending entries. */
  deleteConsumer(consumer: Consumer): void {
    this.#names.delete(consumer.name)
    consumer.isDeleted = true
    this.#stale += consumer.pending.length
    if (!this.purge(consumer)) scheduleNestedRemoval(this.#host.rows, consumer.scope, 'purge')
  }

  /** Removes one batch of a deleted consumer's entries. Returns true if none is left. */
  purge({ pending }: Consumer): boolean {
    this.release(pending.select({ ...EVERY_ENTRY, count: this.#host.collections.shape.purgedEntries }))
    return pending.length === 0
  }

  /** The entry of each id, or null if it is not pending. */
  find(ids: readonly Buffer[]): (PendingEntry | null)[] {
    return this.#withOwners(this.list.find(ids)).map((entry) => {
      return entry === null || this.consumerAt(entry.owner).isDeleted ? null : entry
    })
  }

  /** The pending entries in a range that `accepts` selects, with their consumers loaded. Save any changes first. */
  select(range: EntryRange, accepts: PendingFilter | null = null): PendingEntry[] {
    if (this.#stale === 0) return this.#withOwners(this.list.select(range, accepts))
    const busy = new Set(this.#openBusy().numbers())
    const isLive: PendingFilter = (owner, at) => busy.has(owner) && accepts?.(owner, at) !== false
    return this.#withOwners(this.list.select(range, isLive))
  }

  /** Makes entries pending for their owners, and takes them from any former owner. Their ids must be ascending. */
  assign(entries: readonly PendingEntry[]): void {
    const former = this.list.find(entries.map(({ id }) => id))
    this.#takeFromOwners(
      former.filter((entry, i): entry is PendingEntry => entry !== null && entry.owner !== entries[i]?.owner),
    )
    this.update(entries)
  }

  /** The same for entries that no other consumer owns. */
  update(entries: readonly PendingEntry[]): void {
    this.list.put(entries)
    this.#host.rows.needEach(byOwner(entries), ([owner, own]) => this.consumerAt(owner).pending.put(own))
  }

  /** Removes entries that are in the list. They must be distinct. */
  release(entries: readonly PendingEntry[]): void {
    this.#takeFromOwners(entries)
    this.list.remove(entries.map(({ id }) => id))
  }

  /** Writes what has changed in the group and in its consumers. */
  save(): void {
    this.#saveBusy()
    for (const consumer of this.#consumers.values()) consumer.save()
    this.#directory?.save()
    this.list.flush()
    const fields = Buffer.allocUnsafe(NAME_AT + this.name.length)
    this.lastId.copy(fields)
    writeU64(fields, READ_AT, this.entriesRead + 1)
    writeU48(fields, STALE_AT, this.#stale)
    this.name.copy(fields, NAME_AT)
    this.#nested.save(fields)
  }

  get #names(): NameDirectory {
    this.#directory ??= new NameDirectory(this.#host, innerScope(this.scope, RowKind.directory, 0))
    return this.#directory
  }

  /** Lists the busy consumers, so that XPENDING need not visit idle ones. It names them by their numbers. */
  #openBusy(): NameDirectory {
    return new NameDirectory(this.#host, innerScope(this.scope, RowKind.directory, 1))
  }

  #saveBusy(): void {
    const changed = [...this.#consumers.values()].filter(({ isBusy, wasBusy }) => isBusy !== wasBusy)
    if (changed.length === 0) return
    const busy = this.#openBusy()
    this.#host.rows.needEach(changed, ({ number, isBusy }) => {
      const name = Buffer.from(String(number))
      if (isBusy) busy.set(name, number)
      else busy.delete(name)
    })
    busy.save()
  }

  #open(number: number, newName: Buffer | null): Consumer {
    const consumer = new Consumer(this.#host, innerScope(this.scope, RowKind.member, number), number, newName)
    this.#consumers.set(number, consumer)
    return consumer
  }

  #sorted(numbers: readonly number[]): Consumer[] {
    const consumers: Consumer[] = []
    this.#host.rows.needEach(numbers, (number) => consumers.push(this.consumerAt(number)))
    return sortByName(this.#host.work, consumers)
  }

  /** C2: the consumers that are not in memory cause a single miss. */
  #withOwners<T extends readonly (PendingEntry | null)[]>(entries: T): T {
    this.#host.rows.needEach(entries, (entry) => entry !== null && this.consumerAt(entry.owner))
    return entries
  }

  #takeFromOwners(entries: readonly PendingEntry[]): void {
    this.#host.rows.needEach(byOwner(entries), ([owner, own]) => {
      const consumer = this.consumerAt(owner)
      consumer.pending.remove(own.map(({ id }) => id))
      if (consumer.isDeleted) this.#stale -= own.length
    })
  }
}

function byOwner(entries: readonly PendingEntry[]): [owner: number, own: PendingEntry[]][] {
  const owned = new Map<number, PendingEntry[]>()
  for (const entry of entries) {
    const own = owned.get(entry.owner)
    if (own === undefined) owned.set(entry.owner, [entry])
    else own.push(entry)
  }
  return [...owned]
}
