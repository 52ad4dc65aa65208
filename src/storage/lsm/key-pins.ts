/**
 * Key pins: records that fetch() loaded and keeps in memory (R2, G8). A pinned key holds its value from the SSTables,
 * so get() needs no block; memtables take precedence over it. When a memtable is flushed, its records replace the
 * pinned values, so a memtable sealed after the pin still takes precedence. Compactions change no content and so do not
 * affect pins.
 *
 * A whole value is held only while some pin needs it; otherwise only its prefix is held (G11).
 */
import { PREFIX_BYTES, prefixOf, ValuePrefix } from '../../engine/state/value-prefix.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { StringMap } from '../../lib/string-map.ts'
import type { Memtable } from './memtable.ts'
import { TRANSIENT_BYTES_MAX } from './page-cache-reader.ts'

export class PinnedKey {
  readonly key: ByteString
  /** Undefined until the SSTables are searched, which is unnecessary while a memtable holds the key. */
  value: Buffer | ValuePrefix | null | undefined = undefined
  pins = 0
  /** How many of the pins need the whole value. */
  wholePins = 0

  constructor(key: ByteString) {
    this.key = key
  }

  /** Whether the pin can answer a read of the whole value (or of its prefix) without the SSTables. */
  has(isWhole: boolean): boolean {
    return this.value !== undefined && !(isWhole && this.value instanceof ValuePrefix)
  }

  /**
   * Small values are copied, so that the pin does not retain their whole block or point into a buffer that the next
   * read overwrites (G2).
   */
  keep(value: Buffer | null): void {
    if (value === null) this.value = null
    else if (this.wholePins === 0) this.value = prefixOf(value)
    else this.value = value.length < TRANSIENT_BYTES_MAX ? Buffer.from(value) : value
  }

  /** Records that one pin no longer needs the whole value. */
  wantPrefix(): void {
    const { value } = this
    if (--this.wholePins === 0 && Buffer.isBuffer(value) && value.length > PREFIX_BYTES) this.keep(value)
  }
}

/** The part of the store's state that pins read. */
interface MemtableReader {
  valueIn(memtable: Memtable, key: ByteString): Buffer | null | undefined
}

export class KeyPins {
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

  /** Copies the pinned keys' values from `memtable`, which was flushed and is about to leave the state. */
  retire(memtable: Memtable): void {
    for (const pinned of this.#keys.values()) {
      const value = this.#state.valueIn(memtable, pinned.key)
      if (value !== undefined) pinned.keep(value)
    }
  }

  /** Applies a range tombstone for [from, to). */
  drop(from: ByteString, to: ByteString): void {
    for (const pinned of this.#keys.values()) if (pinned.key >= from && pinned.key < to) pinned.keep(null)
  }

  /** Unpins everything after the whole state was replaced. */
  clear(): void {
    this.#keys = new StringMap()
  }
}
