/**
 * Transaction memory (P11): the memory of a node's open transactions, lock waits, cursors and channels. A client can
 * keep these for as long as it likes, and they cannot be taken back, so they do not share the pool of the queries.
 */

import { AccountPool } from '../../api/account-pool.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { SqlMemoryPool, scaledLimit } from './query-memory.ts'

export function transactionMemoryPool(clientBytes: number = limits.clientBytes): SqlMemoryPool {
  const node = scaledLimit(limits.sqlTransactionsBytes, clientBytes)
  const pool = new AccountPool({ node, users: 0.75 * node, user: limits.sqlUserTransactionsBytes })
  return new SqlMemoryPool(pool, (principal, bytes) => {
    const scope = pool.exceededBy(principal, bytes)
    const [whose, limit] =
      scope === 'user' ? ['the account', 'sqlUserTransactionsBytes'] : ['this node', 'sqlTransactionsBytes']
    throw new SqlFailure('TRANSACTIONS_TOO_LARGE', [whose, `${pool.limits[scope]}`, limit])
  })
}
