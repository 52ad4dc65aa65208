/**
 * Group progress: the `entries-read` and `lag` of a consumer group. Both are derived from counters by the rules of
 * Redis 7.4, so they are unknown where they are unknown in Redis: mostly after XDEL ahead of the group.
 */
import type { Collection } from '../../../keyspace/collections/collection.ts'
import { outerId } from '../entries.ts'
import { FIRST_ID } from '../ids.ts'
import { type ConsumerGroup, UNKNOWN_COUNT } from './consumer-group.ts'

/** The largest count that a group stores. No real stream reaches it. */
export const ENTRIES_READ_MAX = Number.MAX_SAFE_INTEGER - 1

export class StreamProgress {
  readonly #head: Collection['head']
  readonly #firstId: Buffer

  constructor({ head, order }: Collection) {
    this.#head = head
    this.#firstId = outerId(order, 'first') ?? FIRST_ID
  }

  /** Moves the group past the entry that it delivers next. */
  advance(group: ConsumerGroup, id: Buffer): void {
    if (this.#isCounted(group) && group.lastId.compare(this.#firstId) >= 0) group.entriesRead++
    else if (this.#head.added > 0) group.entriesRead = this.#addedUntil(id)
    group.entriesRead = Math.min(group.entriesRead, ENTRIES_READ_MAX)
    group.lastId = id
  }

  /** The number of entries that the group has yet to deliver, or null if it is unknown. */
  lagOf(group: ConsumerGroup): number | null {
    const { added, members } = this.#head
    if (added === 0 || members === 0) return 0
    if (group.lastId.compare(this.#firstId) < 0 && this.#isGapless) return members
    const read = this.#isCounted(group) ? group.entriesRead : this.#addedUntil(group.lastId)
    return read === UNKNOWN_COUNT ? null : added - read
  }

  /** No entry was deleted from among those that remain. */
  get #isGapless(): boolean {
    return this.#head.highestDeletedId.compare(this.#firstId) < 0
  }

  /** The group's counter is known, and no entry ahead of the group was deleted. */
  #isCounted({ entriesRead, lastId }: ConsumerGroup): boolean {
    const { highestDeletedId } = this.#head
    if (entriesRead === UNKNOWN_COUNT) return false
    return highestDeletedId.equals(FIRST_ID) || highestDeletedId.compare(lastId) < 0
  }

  /** How many of the entries ever added are at or before `id`. That is known only at the ends of the stream. */
  #addedUntil(id: Buffer): number {
    const { added, members, lastId, highestDeletedId } = this.#head
    if (!id.equals(FIRST_ID) && id.compare(highestDeletedId) < 0) return UNKNOWN_COUNT
    if (id.equals(lastId)) return added
    const toFirst = id.compare(this.#firstId)
    if (toFirst > 0 || !this.#isGapless) return UNKNOWN_COUNT
    return Math.max(UNKNOWN_COUNT, added - members + (toFirst === 0 ? 1 : 0))
  }
}
