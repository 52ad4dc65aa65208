/** OpenTransactions: the bound on the number of transactions that are open on a node. */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'

export class OpenTransactions {
  readonly #pool = new AccountPool({
    node: limits.sqlOpenTransactions,
    user: limits.sqlOpenTransactions / 10,
  })

  /** Throws SqlFailure. */
  add(principal: Principal): PoolClaim {
    const pool = this.#pool
    const claim = pool.claim(principal, 1)
    if (claim !== null) return claim
    throw new SqlFailure(
      'TOO_MANY_TRANSACTIONS',
      pool.exceededBy(principal, 1) === 'user'
        ? ['on this node, the account', `${pool.limits.user}`]
        : ['this node', `${pool.used}`],
    )
  }
}
