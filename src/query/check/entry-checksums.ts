/**
 * EntryChecksums: compares the index entries that a table's rows require with those that are stored, in any order and
 * in constant memory. Entries are spread over buckets by their key, and only a bucket whose sum is not zero can differ.
 * Several differences in one bucket cancel out with a probability of about 1 in 2^31.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { hashKey } from '../../storage/lsm/hash.ts'

const BUCKETS = 2 ** 14

export class EntryChecksums {
  readonly #sums = new Int32Array(BUCKETS)

  get areEqual(): boolean {
    return this.#sums.every((sum) => sum === 0)
  }

  add(side: 'required' | 'stored', key: ByteString, value: ByteString): void {
    const bucket = bucketOf(key)
    // It is never zero, so a single difference always shows.
    const hash = hashKey(`${value}\0${key}`) | 1
    this.#sums[bucket] = (this.#sums[bucket] as number) + (side === 'stored' ? hash : -hash)
  }

  mayDiffer(key: ByteString): boolean {
    return this.#sums[bucketOf(key)] !== 0
  }
}

function bucketOf(key: ByteString): number {
  return hashKey(key) & (BUCKETS - 1)
}
