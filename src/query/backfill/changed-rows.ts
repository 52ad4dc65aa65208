/**
 * ChangedRows (Q22): follows a table's change log, to tell which rows may differ from what a scan has seen. It keeps
 * one bit for the hash of each key, so its memory is fixed, and some unchanged rows count as changed.
 */

import { StatementFailure } from '../../api/command-error.ts'
import type { Row } from '../../engine/state/store.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { type StorageKeyRange, seqOfChange, type TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { Completion } from '../../storage/disk.ts'
import { hashKey, hashKeyBytes } from '../../storage/lsm/hash.ts'
import { wait } from '../runtime/driver.ts'
import type { ReadDeps } from '../scans/reads.ts'

const HASH_BITS = 25
const PAGE_CHANGES = 2_000

export class ChangedRows {
  /** It has every row whose latest change is not after this `_seq`. */
  seq: number
  readonly #deps: ReadDeps
  readonly #keyspace: TableKeyspace
  #bits: Uint8Array | null = null

  /** It must be created before the scan's first snapshot. */
  constructor(deps: ReadDeps, keyspace: TableKeyspace) {
    this.#deps = deps
    this.#keyspace = keyspace
    this.seq = deps.host.group.state.tables.lastSeq
  }

  /** The row's primary key is the bytes [start, end). */
  mayHave(bytes: Buffer, start: number, end: number): boolean {
    if (this.#bits === null) return false
    const bit = bitOf(hashKeyBytes(bytes, start, end))
    return ((this.#bits[bit >>> 3] as number) & (1 << (bit & 7))) !== 0
  }

  /**
   * Adds the changes that this node has applied. A row that changes again moves to the end of the log, so only a read
   * that reaches the end finds them all. It returns false if writers have kept it from getting there.
   */
  *catchUp(): Pauses<boolean> {
    const { lastSeq } = this.#deps.host.group.state.tables
    let isAtEnd = this.seq >= lastSeq
    while (this.seq < lastSeq) {
      const range = this.#keyspace.changes(this.seq)
      const page = yield* readRange(this.#deps, range, PAGE_CHANGES, 1 + limits.sqlKeyBytes)
      for (const { value } of page) {
        const bit = bitOf(hashKey(readChange(value).key))
        this.#bits ??= new Uint8Array(2 ** (HASH_BITS - 3))
        this.#bits[bit >>> 3] = (this.#bits[bit >>> 3] as number) | (1 << (bit & 7))
      }
      isAtEnd = page.length < PAGE_CHANGES
      const last = page.at(-1)
      this.seq = Math.max(isAtEnd ? lastSeq : 0, last === undefined ? 0 : seqOfChange(last.key))
    }
    return isAtEnd
  }
}

function bitOf(hash: number): number {
  return hash >>> (32 - HASH_BITS)
}

/** Like Group.readRange(). Other clients get their turn before it returns. */
export function* readRange(
  { host, reads }: ReadDeps,
  range: StorageKeyRange,
  limit: number,
  valueBytes: number,
): Pauses<Row[]> {
  const [error, rows] = yield* wait<Completion<Row[]>>((done) =>
    host.group.readRange(range, limit, (...answer) => host.clock.defer(() => done(answer)), valueBytes),
  )
  if (error) throw new StatementFailure({ ...reads.errorOf(error), effect: 'none' })
  return rows
}
