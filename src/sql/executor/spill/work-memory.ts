/**
 * Work memory (O13): the account of one sort or hash table, which says when that must spill. Each may fill a share of
 * what the rest of the query and the other queries leave, so there is always room for the next operator.
 */

import { limits } from '../../../protocol/limits.ts'
import type { OperatorRun } from '../operators/operator-run.ts'
import type { MemoryAccount } from '../pipeline/operator.ts'

export const SHARES = {
  /** An operator that may still get by without the disk. */
  whole: 3 / 4,
  /** Replaces `whole` in the last quarter of the memory, which a few more operators would otherwise exhaust. */
  scarce: 1 / 4,
  /** A hash table that serves many runs of a subquery, each of which would spill it again. */
  reused: 31 / 32,
  /** A sorted run, or the buffers of a merge. */
  run: 1 / 3,
  /** A part of the build side of a join that has spilled. */
  chunk: 1 / 8,
  /** Some of the spilled keys of a grouping. A larger table would save nothing. */
  segment: 1 / 256,
} as const

/** The limit moves as others take memory, so it is computed again after this much growth. */
const CHECK_BYTES = 64 * 1024

export class WorkMemory implements MemoryAccount {
  bytes = 0
  /** Once set, it stays so until release(). Memory can still be taken, up to the limit of the query. */
  isFull = false
  share: number
  readonly #operator: OperatorRun
  readonly #account: MemoryAccount
  #checksAt = 0

  constructor(operator: OperatorRun, share: number, account: MemoryAccount = operator) {
    this.share = share
    this.#operator = operator
    this.#account = account
  }

  get limit(): number {
    const { share } = this
    const available = this.#operator.execution.spill?.availableTo(this.bytes, share === SHARES.reused)
    if (available === undefined) return Number.POSITIVE_INFINITY
    return available * (share === SHARES.whole && available <= limits.queryBytes / 4 ? SHARES.scarce : share)
  }

  take(bytes: number, operator: string): void {
    this.#account.take(bytes, operator)
    this.bytes += bytes
    if (this.bytes <= this.#checksAt || this.isFull) return
    const { limit } = this
    this.isFull = this.bytes > limit
    this.#checksAt = Math.min(limit, this.bytes + CHECK_BYTES)
  }

  release(): void {
    this.take(-this.bytes, '')
    this.isFull = false
    this.#checksAt = 0
  }
}
