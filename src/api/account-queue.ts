/** AccountQueue (R20): a FIFO queue for each account, so that the items of one do not stand before those of another. */

import { must } from '../lib/assert.ts'
import { accountNameOf } from './account-pool.ts'
import type { Principal } from './execute.ts'

/** Ranks change without notice, so they cannot be kept sorted. Each call of first() compares this many accounts. */
const COMPARED = 16

/** The account with the highest rank goes first. `count` is the number of its items. */
type Rank = (principal: Principal, count: number) => number

interface Queued<Item> {
  readonly item: Item
  readonly principal: Principal
}

interface OwnQueue<Item> {
  /** That of its latest item, because the account may have been dropped and created again. */
  principal: Principal
  readonly items: Set<Queued<Item>>
  /** Among accounts of equal rank, the lowest goes first. */
  turn: number
}

export class AccountQueue<Item> {
  readonly #rank: Rank
  /** In the order of their turns. */
  readonly #byAccount = new Map<string, OwnQueue<Item>>()
  readonly #byItem = new Map<Item, Queued<Item>>()
  #cursor = this.#byAccount.values()
  /** The account with the highest rank found so far. */
  #best: OwnQueue<Item> | null = null
  #turns = 0

  constructor(rank: Rank) {
    this.#rank = rank
  }

  get size(): number {
    return this.#byItem.size
  }

  countOf(principal: Principal): number {
    return this.#byAccount.get(accountNameOf(principal))?.items.size ?? 0
  }

  /** An item that is already queued keeps its position. */
  add(item: Item, principal: Principal): void {
    if (this.#byItem.has(item)) return
    const name = accountNameOf(principal)
    const queued = { item, principal }
    const own = this.#byAccount.get(name) ?? { principal, items: new Set(), turn: this.#turns++ }
    own.principal = principal
    own.items.add(queued)
    this.#byAccount.set(name, own)
    this.#byItem.set(item, queued)
    this.#compare(own)
  }

  delete(item: Item): boolean {
    const queued = this.#byItem.get(item)
    if (queued === undefined) return false
    const name = accountNameOf(queued.principal)
    const own = must(this.#byAccount.get(name), 'queue of an account')
    own.items.delete(queued)
    own.turn = this.#turns++
    this.#byAccount.delete(name)
    if (own.items.size > 0) this.#byAccount.set(name, own)
    else if (own === this.#best) this.#best = null
    return this.#byItem.delete(item)
  }

  /** The oldest item of the account with the highest rank. Among many accounts, finding it can take several calls. */
  first(): Queued<Item> | null {
    if (this.size === 0) return null
    this.#compare(firstOf(this.#byAccount))
    for (let left = Math.min(this.#byAccount.size, COMPARED); left > 0; left--)
      this.#compare(this.#nextAccount())
    return firstOf(must(this.#best, 'best account').items)
  }

  #nextAccount(): OwnQueue<Item> {
    const next = this.#cursor.next()
    if (next.done !== true) return next.value
    this.#cursor = this.#byAccount.values()
    return this.#nextAccount()
  }

  #compare(own: OwnQueue<Item>): void {
    this.#best ??= own
    if (own === this.#best) return
    const lead = this.#rankOf(own) - this.#rankOf(this.#best)
    if (lead > 0 || (lead === 0 && own.turn < this.#best.turn)) this.#best = own
  }

  #rankOf({ items, principal }: OwnQueue<Item>): number {
    return this.#rank(principal, items.size)
  }

  /** Whether a new item of this account would be the first. */
  isNext(principal: Principal): boolean {
    if (this.size === 0) return true
    if (this.countOf(principal) > 0) return false
    const other = must(this.first(), 'first item').principal
    return this.#rank(principal, 1) > this.#rank(other, this.countOf(other))
  }
}

function firstOf<Value>(collection: { values(): Iterator<Value> }): Value {
  return collection.values().next().value
}
