/** Cursor over one sorted run of a memtable's keys as of a log entry. Later keys and values are invisible. */
import type { ByteString } from '../../lib/bytes.ts'
import type { Memtable } from './memtable.ts'
import type { KeyRun } from './ordered-keys.ts'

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

  /** Seeks to the first key >= `bound`, or in reverse to the last key below it (null means no bound). */
  seek(bound: ByteString | null): boolean {
    const at = bound === null ? this.#keys.length : this.#keys.seek(bound)
    this.#at = this.#step === 1 ? at - 1 : at
    return this.next()
  }

  next(): boolean {
    this.#at += this.#step
    if (this.#at < 0 || this.#at >= this.#keys.length) return false
    this.key = this.#keys.key(this.#at)
    return true
  }

  /** The address of the record as of the entry; undefined if the key was not in the memtable then. */
  address(): number | undefined {
    return this.#memtable.findAt(this.key, this.#index)
  }

  version(address: number): number {
    return this.#memtable.version(address)
  }

  value(address: number): Buffer | null {
    return this.#memtable.value(address)
  }
}
