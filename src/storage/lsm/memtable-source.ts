/** Merge source over one sorted run of a memtable's keys. */
import type { ByteString } from '../../lib/bytes.ts'
import { hashKey } from './hash.ts'
import type { Memtable } from './memtable.ts'
import type { MergeSource } from './merge-iterator.ts'
import type { KeyRun } from './ordered-keys.ts'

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
