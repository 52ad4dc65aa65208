/**
 * Pending entries list (PEL): the entries that were delivered and not yet acknowledged, ordered by id. A group has one
 * with all of its entries, and each consumer has one with copies of its own. The layout of an entry is final:
 *
 *   16-byte id BE, then a text of: varint number of the consumer, varint time of the last delivery, varint deliveries
 */
import { readVarint, varintSize, writeVarint } from '../../../../lib/varint.ts'
import { textStart } from '../../../keyspace/collections/entries.ts'
import type { NestedCollection, NestedHost } from '../../../keyspace/collections/nested-collection.ts'
import type { OrderedCollection } from '../../../keyspace/collections/ordered-collection.ts'
import { STREAM_ORDER } from '../../../keyspace/collections/ordered-entries.ts'
import { outerId, rankOf, ranksBetween } from '../entries.ts'
import { ID_SIZE } from '../ids.ts'
import type { EntryRange } from '../reply.ts'

export interface PendingEntry {
  readonly id: Buffer
  /** The number of its consumer. */
  readonly owner: number
  /** The last delivery, in log time (R12). */
  readonly deliveredAt: number
  readonly deliveries: number
}

/** Decides whether an entry is selected, before it is decoded. */
export type PendingFilter = (owner: number, deliveredAt: number) => boolean

export class PendingList {
  readonly #host: NestedHost
  readonly #order: OrderedCollection

  constructor(host: NestedHost, nested: NestedCollection) {
    this.#host = host
    this.#order = nested.openOrder(STREAM_ORDER)
  }

  get length(): number {
    return this.#order.length
  }

  /** The entry of each id, or null if it is not in the list. */
  find(ids: readonly Buffer[]): (PendingEntry | null)[] {
    this.#host.work.objects(2 * ids.length)
    return this.#ranksOf(ids).map((rank) =>
      rank === null ? null : decodePending(this.#order.entryAt(rank), 0),
    )
  }

  /** The entries in a range. Only those that `accepts` selects count towards its limit. */
  select({ from, to, count, isBackwards }: EntryRange, accepts: PendingFilter | null = null): PendingEntry[] {
    const found: PendingEntry[] = []
    if (count === 0) return found
    const { start, end } = ranksBetween(this.#order, from, to)
    const visited = accepts === null ? Math.min(count, end - start) : end - start
    const visit = (entries: Buffer, at: number): boolean => {
      if (accepts !== null && !isAccepted(entries, at, accepts)) return true
      this.#host.work.objects(2)
      return found.push(decodePending(entries, at)) < count
    }
    if (isBackwards) this.#order.eachBack(end - 1, visited, visit)
    else this.#order.each(start, visited, visit)
    return found
  }

  /** Adds entries, or replaces those with the same ids. They must be in ascending order of their ids. */
  put(entries: readonly PendingEntry[]): void {
    const order = this.#order
    this.#host.work.objects(entries.length)
    const last = outerId(order, 'last')
    const inside = last === null ? [] : entries.filter(({ id }) => id.compare(last) <= 0)
    const ranks = this.#ranksOf(inside.map(({ id }) => id))
    let added = 0
    for (const [i, entry] of inside.entries()) {
      const rank = ranks[i] ?? null
      if (rank === null) {
        order.add(encodePending(entry))
        added++
      } else order.replace(rank + added, encodePending(entry))
    }
    if (inside.length < entries.length)
      order.insert(order.length, entries.slice(inside.length).map(encodePending))
  }

  /** Removes the entries of these ids, which must be distinct. */
  remove(ids: readonly Buffer[]): void {
    const ranks = this.#ranksOf(ids).filter((rank) => rank !== null)
    this.#host.work.sort(ranks.length, 0)
    if (ranks.length > 0) this.#order.deleteEach(ranks.sort((a, b) => a - b))
  }

  flush(): void {
    this.#order.flush()
  }

  /** C2: the nodes of one level that are not in memory cause a single miss. */
  #ranksOf(ids: readonly Buffer[]): (number | null)[] {
    const last = ids.length === 0 ? null : outerId(this.#order, 'last')
    const ranks: (number | null)[] = []
    this.#host.rows.needEach(ids, (id) => {
      ranks.push(last === null || id.compare(last) > 0 ? null : rankOf(this.#order, id))
    })
    return ranks
  }
}

function encodePending({ id, owner, deliveredAt, deliveries }: PendingEntry): Buffer {
  const size = varintSize(owner) + varintSize(deliveredAt) + varintSize(deliveries)
  const out = Buffer.allocUnsafe(ID_SIZE + varintSize(2 * size) + size)
  id.copy(out)
  let at = writeVarint(out, ID_SIZE, 2 * size)
  at = writeVarint(out, at, owner)
  at = writeVarint(out, at, deliveredAt)
  writeVarint(out, at, deliveries)
  return out
}

export function decodePending(entries: Buffer, at: number): PendingEntry {
  const ownerAt = textStart(entries, at + ID_SIZE)
  const owner = readVarint(entries, ownerAt)
  const timeAt = ownerAt + varintSize(owner)
  const deliveredAt = readVarint(entries, timeAt)
  const deliveries = readVarint(entries, timeAt + varintSize(deliveredAt))
  return { id: entries.subarray(at, at + ID_SIZE), owner, deliveredAt, deliveries }
}

function isAccepted(entries: Buffer, at: number, accepts: PendingFilter): boolean {
  const ownerAt = textStart(entries, at + ID_SIZE)
  const owner = readVarint(entries, ownerAt)
  return accepts(owner, readVarint(entries, ownerAt + varintSize(owner)))
}
