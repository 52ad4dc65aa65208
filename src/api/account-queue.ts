/** AccountQueue (R20): a FIFO queue for each account, so that the items of one do not stand before those of another. */

import { must } from '../lib/assert.ts'
import { accountNameOf } from './account-pool.ts'
import type { Principal } from './execute.ts'

/** The account with the highest rank goes first. `count` is the number of its items. */
type Rank = (principal: Principal, count: number) => number

interface Queued<Item> {
  readonly item: Item
  readonly principal: Principal
}

export class AccountQueue<Item> {
  readonly #rank: Rank
  readonly #byAccount = new Map<string, Set<Queued<Item>>>()
  readonly #byItem = new Map<Item, Queued<Item>>()

  constructor(rank: Rank) {
    this.#rank = rank
  }

  get size(): number {
    return this.#byItem.size
  }

  countOf(principal: Principal): number {
    return this.#byAccount.get(accountNameOf(principal))?.size ?? 0
  }

  /** An item that is already queued keeps its position. */
  add(item: Item, principal: Principal): void {
    if (this.#byItem.has(item)) return
    const name = accountNameOf(principal)
    const queued = { item, principal }
    this.#byAccount.set(name, (this.#byAccount.get(name) ?? new Set<Queued<Item>>()).add(queued))
    this.#byItem.set(item, queued)
  }

  delete(item: Item): boolean {
    const queued = this.#byItem.get(item)
    if (queued === undefined) return false
    const name = accountNameOf(queued.principal)
    const own = must(this.#byAccount.get(name), 'queue of an account')
    own.delete(queued)
    // Accounts of equal rank take turns.
    this.#byAccount.delete(name)
    if (own.size > 0) this.#byAccount.set(name, own)
    return this.#byItem.delete(item)
  }

  /** The oldest item of the account with the highest rank. */
  first(): Queued<Item> | null {
    let best: Queued<Item> | null = null
    let bestRank = Number.NEGATIVE_INFINITY
    for (const own of this.#byAccount.values()) {
      const oldest = own.values().next().value as Queued<Item>
      const rank = this.#rank(oldest.principal, own.size)
      if (rank > bestRank) [best, bestRank] = [oldest, rank]
    }
    return best
  }

  /** Whether a new item of this account would be the first. */
  isNext(principal: Principal): boolean {
    if (this.size === 0) return true
    if (this.countOf(principal) > 0) return false
    const other = must(this.first(), 'first item').principal
    return this.#rank(principal, 1) > this.#rank(other, this.countOf(other))
  }
}
