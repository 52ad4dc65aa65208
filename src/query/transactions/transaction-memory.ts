/**
 * TransactionMemory (P11): the memory of a node's open transactions, lock waits, cursors and channels. A client can
 * keep these for as long as it likes, and they cannot be taken back, so they do not share the pool of the queries.
 */

import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { actorOf } from '../actor.ts'
import { QueryMemory } from '../reads/query-memory.ts'

/** Accounts with the role `user` can fill only this share, so that together they cannot lock the others out. */
const LIMITED_SHARE = 0.75

export class TransactionMemory {
  bytes = 0
  readonly #maxBytes: number
  /** Of the accounts with the role `user`. */
  readonly #bytesByOwner = new Map<string, number>()

  /** The pool follows the node's budget for clients, but always has room for the largest transaction. */
  constructor(clientBytes: number = limits.clientBytes) {
    this.#maxBytes = Math.min(limits.sqlTransactionsBytes, Math.max(limits.queryBytes, clientBytes))
  }

  open(principal: Principal, maxBytes: number = limits.queryBytes): QueryMemory {
    const actor = actorOf(principal)
    const owner = actor?.role === 'user' ? actor.owner : null
    return new QueryMemory({ add: (bytes) => this.#add(owner, bytes) }, maxBytes)
  }

  #add(owner: string | null, bytes: number): void {
    const most = this.#maxBytes * (owner === null ? 1 : LIMITED_SHARE)
    if (bytes > 0 && this.bytes + bytes > most)
      throw new SqlFailure('TRANSACTIONS_TOO_LARGE', ['this node', `${most}`, 'sqlTransactionsBytes'])
    if (owner !== null) {
      const owned = (this.#bytesByOwner.get(owner) ?? 0) + bytes
      if (owned > limits.sqlUserTransactionsBytes) {
        const limit = [`${limits.sqlUserTransactionsBytes}`, 'sqlUserTransactionsBytes']
        throw new SqlFailure('TRANSACTIONS_TOO_LARGE', ['the account', ...limit])
      }
      if (owned === 0) this.#bytesByOwner.delete(owner)
      else this.#bytesByOwner.set(owner, owned)
    }
    this.bytes += bytes
  }
}
