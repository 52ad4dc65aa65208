/**
 * Block cache (R20): holds up to `capacity` bytes of verified SSTable blocks. Eviction is second chance (CLOCK): blocks
 * leave in insertion order, but one that was used since then is requeued. Each SSTable has its own slot array, so a hit
 * needs no hashing.
 */
import { must } from '../../lib/assert.ts'
import type { SSTableBlock } from './block.ts'

/** A cached block, linked into a circular list. */
interface Entry {
  readonly slots: CacheSlots
  readonly index: number
  readonly block: SSTableBlock
  used: boolean
  /** The list's head sits between the newest entry (next) and the oldest (previous). */
  next: Entry
  previous: Entry
}

/** The cached blocks of one SSTable, by block number. */
export type CacheSlots = (Entry | undefined)[]

/** A block larger than capacity / SHARE_MAX is not cached, because it would evict too much. */
const SHARE_MAX = 8

export class BlockCache {
  readonly #capacity: number
  readonly #head: Entry
  #bytes = 0
  /** Lookup counters. */
  hits = 0
  misses = 0

  constructor(capacity: number) {
    this.#capacity = capacity
    const head = { slots: [], index: -1, used: false } as unknown as Entry
    head.next = head
    head.previous = head
    this.#head = head
  }

  get bytes(): number {
    return this.#bytes
  }

  get(slots: CacheSlots, index: number): SSTableBlock | null {
    const entry = slots[index]
    if (entry === undefined) {
      this.misses++
      return null
    }
    this.hits++
    entry.used = true
    return entry.block
  }

  add(slots: CacheSlots, index: number, block: SSTableBlock): void {
    const size = block.bytes.length
    if (slots[index] !== undefined || this.#isTooLarge(size)) return
    while (this.#bytes + size > this.#capacity) this.#evictOne()
    const entry: Entry = { slots, index, block, used: false, next: this.#head, previous: this.#head }
    this.#link(entry)
    slots[index] = entry
    this.#bytes += size
  }

  /** Whether a block of `size` bytes can be added without an eviction. */
  hasRoom(size: number): boolean {
    return this.#bytes + size <= this.#capacity && !this.#isTooLarge(size)
  }

  /** Evicts every block of an SSTable. */
  drop(slots: CacheSlots): void {
    for (const entry of slots) if (entry !== undefined) this.#remove(entry)
    slots.length = 0
  }

  #isTooLarge(size: number): boolean {
    return size > this.#capacity / SHARE_MAX
  }

  #evictOne(): void {
    for (;;) {
      const oldest = this.#head.previous
      if (!oldest.used) {
        this.#remove(oldest)
        return
      }
      oldest.used = false
      this.#unlink(oldest)
      this.#link(oldest)
    }
  }

  #remove(entry: Entry): void {
    must(entry.slots[entry.index], 'cached block')
    this.#unlink(entry)
    entry.slots[entry.index] = undefined
    this.#bytes -= entry.block.bytes.length
  }

  /** Makes `entry` the newest. */
  #link(entry: Entry): void {
    const head = this.#head
    entry.next = head.next
    entry.previous = head
    head.next.previous = entry
    head.next = entry
  }

  #unlink(entry: Entry): void {
    entry.next.previous = entry.previous
    entry.previous.next = entry.next
  }
}
