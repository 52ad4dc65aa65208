/** Merge source over one sorted run of a memtable's keys. */
import type { ByteString } from '../../lib/bytes.ts'
import type { RowSpan } from '../../lib/row-span.ts'
import { hashKey } from './hash.ts'
import type { Memtable } from './memtable.ts'
import type { MergeSource } from './merge-iterator.ts'
import type { KeyRun } from './ordered-keys.ts'
import type { RowView } from './row-view.ts'

export class MemtableSource implements MergeSource {
  readonly age: number
  key: ByteString
  readonly #memtable: Memtable
  readonly #keys: KeyRun
  #at: number

  /** Starts at key number `at`, which must exist. */
  constructor(age: number, memtable: Memtable, keys: KeyRun, at: number) {
    this.age = age
    this.#memtable = memtable
    this.#keys = keys
    this.#at = at
    this.key = keys.key(at)
  }

  version(): number {
    return this.#memtable.version(this.#address())
  }

  value(): Buffer | null {
    return this.#memtable.value(this.#address())
  }

  next(): boolean {
    if (++this.#at >= this.#keys.length) return false
    this.key = this.#keys.key(this.#at)
    return true
  }

  #address(): number {
    return this.#memtable.find(this.key, hashKey(this.key)) as number
  }
}

/** Cursor over the same keys as of a log entry. Later keys and values are invisible. */
export class PinnedMemtableSource {
  readonly age: number
  key: ByteString = ''
  readonly #memtable: Memtable
  readonly #keys: KeyRun
  readonly #index: number
  readonly #step: 1 | -1
  #at = 0

  /** `index` is the entry's index. A `step` of -1 scans in reverse. */
  constructor(age: number, memtable: Memtable, keys: KeyRun, index: number, step: 1 | -1) {
    this.age = age
    this.#memtable = memtable
    this.#keys = keys
    this.#index = index
    this.#step = step
  }

  /**
   * Seeks to the first key >= `bound`, or in reverse to the last key below it (null means no bound). Returns false if
   * there is none in a range that ends at `to`.
   */
  seek(bound: ByteString | null, to: ByteString | null): boolean {
    const keys = this.#keys
    const at = bound === null ? keys.length : keys.seek(bound)
    if (this.#step === -1) return this.moveTo(at - 1)
    return at < keys.length && (to === null || keys.compareKey(at, to, 0) < 0) && this.moveTo(at)
  }

  next(): boolean {
    return this.moveTo(this.#at + this.#step)
  }

  get position(): number {
    return this.#at
  }

  /** Returns false if there is no such position. */
  moveTo(position: number): boolean {
    this.#at = position
    if (position < 0 || position >= this.#keys.length) return false
    this.key = this.#keys.key(position)
    return true
  }

  /** The address of a key's record as of the entry; undefined if the key was not in the memtable then. */
  address(position = this.#at): number | undefined {
    return this.#memtable.resolveAt(this.#keys.addresses[position] as number, this.#index)
  }

  get count(): number {
    return this.#keys.length
  }

  keyAt(position: number): ByteString {
    return this.#keys.key(position)
  }

  compareKey(position: number, key: ByteString, shared: number): number {
    return this.#keys.compareKey(position, key, shared)
  }

  /** Points `view` at a record. Returns false if it is a tombstone, and null if the key was put after the entry. */
  view(position: number, view: RowView): boolean | null {
    const address = this.address(position)
    return address === undefined ? null : this.#memtable.view(address, view)
  }

  /** Fills `span` with the first rows in [from, to). It stops at a key that has no row. */
  fill(span: RowSpan, from: number, to: number): void {
    span.reset()
    for (let position = from; position < to; position++) {
      const address = this.address(position)
      if (address === undefined || !this.#memtable.addTo(address, span)) return
    }
  }

  version(address: number): number {
    return this.#memtable.version(address)
  }

  value(address: number): Buffer | null {
    return this.#memtable.value(address)
  }
}
