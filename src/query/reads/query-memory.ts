/** Query memory accounting (Q11): the memory of operators and results is limited per query and per node. */

import { assert } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { MemoryAccount } from '../../sql/executor/pipeline/operator.ts'

interface SharedMemory {
  /** `bytes` is negative for a release. Throws SqlFailure if there is no room, and then changes nothing. */
  add(bytes: number): void
}

/** The memory of all queries on a node. */
export class QueryMemoryPool implements SharedMemory {
  bytes = 0
  /** Ends a query that can give up its memory. Returns false if there is none. */
  readonly #makeRoom: () => boolean

  constructor(makeRoom = (): boolean => false) {
    this.#makeRoom = makeRoom
  }

  /** Opens the account of one query, which lasts until its release(). */
  open(maxBytes: number = limits.queryBytes): QueryMemory {
    return new QueryMemory(this, maxBytes)
  }

  add(bytes: number): void {
    while (this.bytes + bytes > limits.queriesBytes)
      if (!this.#makeRoom()) throw new SqlFailure('QUERIES_TOO_LARGE', [`${limits.queriesBytes}`])
    this.bytes += bytes
  }
}

export class QueryMemory implements MemoryAccount {
  /** The most that the query has held at one time. */
  peakBytes = 0
  readonly #node: SharedMemory
  readonly #maxBytes: number
  #bytes = 0

  constructor(node: SharedMemory, maxBytes: number) {
    this.#maxBytes = maxBytes
    this.#node = node
  }

  get bytes(): number {
    return this.#bytes
  }

  take(bytes: number, operator: string): void {
    if (this.#bytes + bytes > this.#maxBytes)
      throw new SqlFailure('QUERY_TOO_LARGE', [operator, `${this.#maxBytes}`])
    this.#node.add(bytes)
    this.#bytes += bytes
    if (this.#bytes > this.peakBytes) this.peakBytes = this.#bytes
    assert(this.#bytes >= 0, 'A query released more memory than it reserved')
  }

  release(): void {
    this.#node.add(-this.#bytes)
    this.#bytes = 0
  }
}
