/**
 * Records that fetch() made certain (R2, G8). A pinned key carries what the tables say of it, so that get() needs
 * no block; memtables stand before it. When a memtable retires into a table, its records of pinned keys
 * replace what was pinned: a memtable sealed after the pin still stands before it. Compactions change no
 * content, so pins do not mind them.
 *
 * A value is held whole only while some pin wants it whole; otherwise only its prefix is held (G11).
 */
import { PREFIX_BYTES, prefixOf, ValuePrefix } from '../../engine/state/value-prefix.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { StringMap } from '../../lib/string-map.ts'
import type { Memtable } from './memtable.ts'
import { PASSING_BYTES } from './warm-blocks.ts'

export class PinnedKey {
  readonly key: ByteString
  /** Undefined while the tables were not asked, or need not be since a memtable holds the key. */
  value: Buffer | ValuePrefix | null | undefined = undefined
  pins = 0
  /** How many of the pins want the whole value. */
  wholePins = 0

  constructor(key: ByteString) {
    this.key = key
  }

  /** Whether the tables need not be asked for a reader of the whole value, or of its prefix. */
  has(isWhole: boolean): boolean {
    return this.value !== undefined && !(isWhole && this.value instanceof ValuePrefix)
  }

  /**
   * Smaller values are copied out: the pin does not hold their whole block, and none lies in a buffer that the next
   * read overwrites (G2).
   */
  keep(value: Buffer | null): void {
    if (value === null) this.value = null
    else if (this.wholePins === 0) this.value = prefixOf(value)
    else this.value = value.length < PASSING_BYTES ? Buffer.from(value) : value
  }

  /** One pin no longer wants the whole value. */
  wantPrefix(): void {
    const { value } = this
    if (--this.wholePins === 0 && Buffer.isBuffer(value) && value.length > PREFIX_BYTES) this.keep(value)
  }
}

/** The part of the store's state that pins read. */
interface MemtableReader {
  valueIn(memtable: Memtable, key: ByteString): Buffer | null | undefined
}

export class Pins {
  readonly #state: MemtableReader
  #keys = new StringMap<PinnedKey>()

  constructor(state: MemtableReader) {
    this.#state = state
  }

  get(key: ByteString): PinnedKey | undefined {
    return this.#keys.isEmpty ? undefined : this.#keys.get(key)
  }

  pin(key: ByteString, isWhole: boolean): PinnedKey {
    let pinned = this.#keys.get(key)
    if (pinned === undefined) {
      pinned = new PinnedKey(key)
      this.#keys.set(key, pinned)
    }
    pinned.pins++
    if (isWhole) pinned.wholePins++
    return pinned
  }

  unpin(pinned: PinnedKey, isWhole: boolean): void {
    if (--pinned.pins > 0) {
      if (isWhole) pinned.wantPrefix()
    } else if (this.#keys.get(pinned.key) === pinned) {
      // After clear(), the key may belong to a newer pin.
      this.#keys.delete(pinned.key)
    }
  }

  /** Before `memtable` leaves the state: its records are in tables from now on. */
  retire(memtable: Memtable): void {
    for (const pinned of this.#keys.values()) {
      const value = this.#state.valueIn(memtable, pinned.key)
      if (value !== undefined) pinned.keep(value)
    }
  }

  /** Everything in [from, to) is dropped now. */
  drop(from: ByteString, to: ByteString): void {
    for (const pinned of this.#keys.values()) if (pinned.key >= from && pinned.key < to) pinned.keep(null)
  }

  /** The whole state was replaced: nothing is pinned any more. */
  clear(): void {
    this.#keys = new StringMap()
  }
}
