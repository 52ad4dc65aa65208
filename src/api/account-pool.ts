/**
 * AccountPool (R20): a resource of a node, such as bytes or open handles, with a share for each account.
 *
 * Shares are dynamic thresholds. A pool consists of its limit and a reserve of a quarter of that, and an account may
 * hold at most four times what it leaves free. An account that is alone therefore gets exactly the limit, and leaves
 * the whole reserve to the others. For the role `user` the numbers are an eighth and eight times, so any number of such
 * accounts leave half of the reserve to the other roles.
 */

import type { Principal } from './execute.ts'

const FACTOR = 4
const USER_FACTOR = 8
/** Shares that hold nothing are kept for reuse until there are this many more than at the last sweep. */
const IDLE_SHARES = 1_000

export interface PoolLimits {
  readonly node: number
  /** A lower limit for all accounts with the role `user`, which share it by the same rule. */
  readonly users?: number
  /** A fixed limit for each of them. */
  readonly user?: number
}

/** A pool that several pools share. Every claim counts there too, and needs room in both. */
export interface OuterPool {
  open(principal: Principal): PoolClaim
  roomFor(principal: Principal): number
}

interface Usage {
  used: number
}

export class AccountPool {
  readonly limits: Required<PoolLimits>
  readonly outer: OuterPool | undefined
  /** Only claims change these two. */
  used = 0
  usedByUsers = 0
  readonly #shares = new Map<string, Usage>()
  #sweepAt = IDLE_SHARES

  constructor({ node, users = node, user = Number.POSITIVE_INFINITY }: PoolLimits, outer?: OuterPool) {
    this.outer = outer
    this.limits = { node, users, user }
  }

  /** Opens an empty claim. */
  open(principal: Principal): PoolClaim {
    return new PoolClaim(this, principal)
  }

  /** Returns null if the account has no room for `amount`. */
  claim(principal: Principal, amount: number): PoolClaim | null {
    const claim = this.open(principal)
    return claim.tryAdd(amount) ? claim : null
  }

  /** The result is the same object for all principals of an account, for as long as the account holds anything. */
  shareOf(principal: Principal): Usage {
    const name = accountNameOf(principal)
    const shares = this.#shares
    const known = shares.get(name)
    if (known !== undefined) return known
    if (shares.size >= this.#sweepAt) {
      for (const [other, { used }] of shares) if (used === 0) shares.delete(other)
      this.#sweepAt = shares.size + IDLE_SHARES
    }
    const share = { used: 0 }
    shares.set(name, share)
    return share
  }

  /** How much more the account may take; negative if it holds more than its share. `node` may lower the limit. */
  roomFor(principal: Principal, node = this.limits.node): number {
    const room = this.#ownRoomFor(principal, node)
    return this.outer === undefined ? room : Math.min(room, this.outer.roomFor(principal))
  }

  /** Whether the account may take `amount`, with an `overhead` that only the outer pool counts. */
  hasRoomFor(principal: Principal, amount: number, overhead = 0): boolean {
    if (amount > 0 && amount > this.#ownRoomFor(principal, this.limits.node)) return false
    const total = amount + overhead
    return total <= 0 || this.outer === undefined || total <= this.outer.roomFor(principal)
  }

  #ownRoomFor(principal: Principal, node: number): number {
    const { users, user } = this.limits
    const own = this.shareOf(principal).used
    if (!hasUserRole(principal)) return roomIn(node, this.used, own, FACTOR)
    const amongUsers = roomIn(users, this.usedByUsers, own, USER_FACTOR)
    return Math.min(roomIn(node, this.used, own, USER_FACTOR), amongUsers, user - own)
  }

  /** The narrowest limit that `amount` exceeds, given that it does not fit. */
  exceededBy(principal: Principal, amount: number): keyof PoolLimits {
    if (!hasUserRole(principal)) return 'node'
    const own = this.shareOf(principal).used
    if (own + amount > this.limits.user) return 'user'
    return amount > roomIn(this.limits.users, this.usedByUsers, own, USER_FACTOR) ? 'users' : 'node'
  }
}

/** The largest x with own + x <= factor * (limit + limit / factor - used - x). */
function roomIn(limit: number, used: number, own: number, factor: number): number {
  return Math.floor(limit - (own + factor * used) / (factor + 1))
}

/** What one holder, such as a query or a connection, has taken from a pool. */
export class PoolClaim {
  readonly principal: Principal
  readonly #pool: AccountPool
  readonly #outer: PoolClaim | undefined
  #amount = 0
  /** These are fixed while it holds anything, because the account may be altered or dropped meanwhile. */
  #share: Usage | null = null
  #isUser = false

  constructor(pool: AccountPool, principal: Principal) {
    this.#pool = pool
    this.#outer = pool.outer?.open(principal)
    this.principal = principal
  }

  get amount(): number {
    return this.#amount
  }

  /** How much more it may take. */
  get room(): number {
    return this.#pool.roomFor(this.principal)
  }

  /** What its account holds in all; null while the claim is empty. */
  get share(): Readonly<Usage> | null {
    return this.#share
  }

  /** Returns false, and changes nothing, if there is no room. A negative amount is a release, and always succeeds. */
  tryAdd(amount: number, overhead = 0): boolean {
    if (!this.#pool.hasRoomFor(this.principal, amount, overhead)) return false
    this.add(amount, overhead)
    return true
  }

  /**
   * Adds whether there is room or not. `overhead` is the memory of the objects around what the pool limits. Only the
   * outer pool counts it, so a node with free memory never refuses a claim because of its overhead.
   */
  add(amount: number, overhead = 0): void {
    this.#outer?.add(amount + overhead)
    if (amount === 0) return
    const pool = this.#pool
    if (this.#share === null) {
      this.#share = pool.shareOf(this.principal)
      this.#isUser = hasUserRole(this.principal)
    }
    this.#amount += amount
    this.#share.used += amount
    pool.used += amount
    if (this.#isUser) pool.usedByUsers += amount
    if (this.#amount === 0) this.#share = null
  }

  release(): void {
    this.add(-this.#amount)
    this.#outer?.release()
  }
}

export function accountNameOf({ account }: Principal): string {
  return account?.name ?? ''
}

/** A dropped account has the lowest role. */
export function hasUserRole({ account }: Principal): boolean {
  return account !== null && (account.now?.role ?? 'user') === 'user'
}

/** For a pool that evicts instead of refusing: the holders of the account that has the most, in their order. */
export function ofLargestAccount<Holder>(
  holders: Iterable<Holder>,
  accountOf: (holder: Holder) => string,
  amountOf: (holder: Holder) => number = () => 1,
): Holder[] {
  const shares = new Map<string, Usage & { readonly holders: Holder[] }>()
  let largest = { used: -1, holders: [] as Holder[] }
  for (const holder of holders) {
    const account = accountOf(holder)
    const share = shares.get(account) ?? { used: 0, holders: [] }
    shares.set(account, share)
    share.used += amountOf(holder)
    share.holders.push(holder)
    if (share.used > largest.used) largest = share
  }
  return largest.holders
}
