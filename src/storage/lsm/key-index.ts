/**
 * Hash index of a memtable: maps each key to the address of its newest record, by open addressing in typed arrays. Keys
 * are compared inside the arena, so an entry needs no object or string, and a lookup touches two memory locations.
 *
 * The index is sharded by hash, because growing one large table would block the event loop for many milliseconds.
 *
 * Slot:  hash of the key, then the address with its bits inverted (0 = the slot is free)
 */
import type { ByteString } from '../../lib/bytes.ts'
import type { Arena } from './arena.ts'

const SHARD_BITS = 6
const SHARDS = 2 ** SHARD_BITS
const SLOTS_MIN = 16
/** An empty shard with one free slot. It is never written, because a shard grows before its first key. */
const NONE = new Int32Array(2)
/** The most slots probed for a key. With random hashes, even a full memtable stays below this. */
const STEPS_MAX = 128
/** Comparing another key with the same hash counts as this many probes: keys may be long and end alike. */
const COMPARISON_STEPS = 32

/** Reads whose result is not stored would be optimized away. */
const touched = new Int32Array(1)

/** A key, or the address of a record that has it. */
type SoughtKey = ByteString | number

export class KeyIndex {
  readonly #arena: Arena
  readonly #shards: Int32Array[] = new Array(SHARDS).fill(NONE)
  readonly #counts: number[] = new Array(SHARDS).fill(0)
  /**
   * The addresses of keys that STEPS_MAX probes do not reach. An attacker can choose keys with colliding hashes, which
   * are the same on all replicas; the hash function of a Map is secret.
   */
  readonly #overflow = new Map<ByteString, number>()

  constructor(arena: Arena) {
    this.#arena = arena
  }

  /** The address of `key`, whose hashKey() is `hash`, or -1 if it is absent. */
  find(key: ByteString, hash: number): number {
    const overflow = this.#overflowAddress(key)
    if (overflow !== -1) return overflow
    const slots = this.#shards[hash & (SHARDS - 1)] as Int32Array
    const found = this.#seek(slots, key, hash)
    return found === -1 ? -1 : ~(slots[found + 1] as number)
  }

  /** Makes the record at `address` the newest of its key, and returns the previous one or -1. */
  set(hash: number, address: number): number {
    const overflow = this.#overflowAddress(address)
    const shard = hash & (SHARDS - 1)
    let slots = this.#shards[shard] as Int32Array
    const count = this.#counts[shard] as number
    // At most two thirds of the slots are taken.
    if (3 * (count + 1) > slots.length) slots = this.#grow(shard)
    const found = overflow === -1 ? this.#seek(slots, address, hash) : -1
    if (found === -1) {
      this.#overflow.set(this.#arena.key(address), address)
      return overflow
    }
    const before = ~(slots[found + 1] as number)
    if (before === -1) {
      slots[found] = hash
      this.#counts[shard] = count + 1
    }
    slots[found + 1] = ~address
    return before
  }

  /** Reads the first slot of each hash. The processor overlaps these cache misses, which it cannot do within set(). */
  touch(hashes: Int32Array, count: number): void {
    let bits = 0
    for (let i = 0; i < count; i++) {
      const hash = hashes[i] as number
      const slots = this.#shards[hash & (SHARDS - 1)] as Int32Array
      bits |= slots[firstSlot(hash, slots.length - 1)] as number
    }
    touched[0] = bits
  }

  #overflowAddress(key: SoughtKey): number {
    return this.#overflow.size === 0
      ? -1
      : (this.#overflow.get(typeof key === 'string' ? key : this.#arena.key(key)) ?? -1)
  }

  /** The slot of `key`, or the free slot for it; -1 if neither is found within STEPS_MAX probes. */
  #seek(slots: Int32Array, key: SoughtKey, hash: number): number {
    const mask = slots.length - 1
    let at = firstSlot(hash, mask)
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      const address = slots[at + 1] as number
      if (address === 0) return at
      if (slots[at] === hash) {
        const arena = this.#arena
        if (typeof key === 'string' ? arena.isKey(~address, key) : arena.order(~address, key) === 0) return at
        steps += COMPARISON_STEPS
      }
      at = (at + 2) & mask
    }
    return -1
  }

  #grow(shard: number): Int32Array {
    const old = this.#shards[shard] as Int32Array
    const slots = new Int32Array(Math.max(2 * SLOTS_MIN, 2 * old.length))
    const mask = slots.length - 1
    // Starting at a free slot splits no probe chain, so no key ends up farther from its first slot than before.
    let start = 0
    while (old[start + 1] !== 0) start += 2
    for (let i = 0; i < old.length; i += 2) {
      const from = (start + i) & (old.length - 1)
      if (old[from + 1] === 0) continue
      const hash = old[from] as number
      let at = firstSlot(hash, mask)
      while (slots[at + 1] !== 0) at = (at + 2) & mask
      slots[at] = hash
      slots[at + 1] = old[from + 1] as number
    }
    this.#shards[shard] = slots
    return slots
  }
}

/** Uses the bits above those that chose the shard. */
function firstSlot(hash: number, mask: number): number {
  return ((hash >>> SHARD_BITS) << 1) & mask
}
