/** Query memory accounting (Q11): what statements keep is limited per query, per account and per node. */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'
import type { PausedQueries } from './paused-queries.ts'

/** With less memory than this, spilling would write tiny runs and free next to nothing. */
const MIN_WORK_BYTES = 512 * 1024

/** Called when `bytes` do not fit. It either frees some memory or throws SqlFailure. */
type OnFull = (principal: Principal, bytes: number) => void

export class SqlMemoryPool {
  readonly #pool: AccountPool
  readonly #onFull: OnFull

  constructor(pool: AccountPool, onFull: OnFull) {
    this.#pool = pool
    this.#onFull = onFull
  }

  get bytes(): number {
    return this.#pool.used
  }

  get maxBytes(): number {
    return this.#pool.limits.node
  }

  /** Opens the memory of one holder, which lasts until its release(). */
  open(principal: Principal, maxBytes: number = limits.queryBytes): QueryMemory {
    return new QueryMemory(this.#pool.open(principal), this.#onFull, maxBytes)
  }
}

/** A limit of `most` bytes that follows a small budget for clients down, but always has room for the largest query. */
export function scaledLimit(most: number, clientBytes: number): number {
  return Math.min(most, Math.max(limits.queryBytes, clientBytes))
}

/** The memory of all queries on a node. */
export function queryMemoryPool(
  clientBytes: number = limits.clientBytes,
  paused?: PausedQueries,
): SqlMemoryPool {
  // The batches of a query can take as much as its operators.
  const node = 2 * scaledLimit(limits.queriesBytes / 2, clientBytes)
  const pool = new AccountPool({ node })
  return new SqlMemoryPool(pool, (principal, bytes) => {
    if (paused?.freeMemory(pool, principal, bytes) !== true)
      throw new SqlFailure('QUERIES_TOO_LARGE', [`${node}`])
  })
}

export class QueryMemory implements MemoryAccount {
  /** The most that the query has held at one time. */
  peakBytes = 0
  readonly #claim: PoolClaim
  readonly #onFull: OnFull
  readonly #maxBytes: number

  constructor(claim: PoolClaim, onFull: OnFull, maxBytes: number) {
    this.#claim = claim
    this.#onFull = onFull
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#claim.amount
  }

  /** `bytes` is negative for a release. Throws SqlFailure if there is no room, and then changes nothing. */
  take(bytes: number, operator: string): void {
    const claim = this.#claim
    if (claim.amount + bytes > this.#maxBytes)
      throw new SqlFailure('QUERY_TOO_LARGE', [operator, `${this.#maxBytes}`])
    while (!claim.tryAdd(bytes)) this.#onFull(claim.principal, bytes)
    if (claim.amount > this.peakBytes) this.peakBytes = claim.amount
    assert(claim.amount >= 0, 'A query released more memory than it reserved')
  }

  /** O13: what an operator that holds `heldBytes` could have in all. It leaves half of the pool's room to others. */
  availableTo(heldBytes: number, ignoresOthers = false): number {
    const inQuery = heldBytes + this.#maxBytes - this.bytes
    const inPool = ignoresOthers ? inQuery : (heldBytes + this.#claim.room) / 2
    return Math.max(MIN_WORK_BYTES, Math.min(inQuery, inPool))
  }

  /** Like take(), for the new total. */
  resize(bytes: number, operator: string): void {
    this.take(bytes - this.bytes, operator)
  }

  release(): void {
    this.#claim.release()
  }
}
