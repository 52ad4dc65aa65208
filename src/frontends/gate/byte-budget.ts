/**
 * Client memory budget (R20): accounts for commands in flight, input still arriving, and unsent output. Each kind has a
 * share with a limit, which tracks its holders. Part of each share is reserved, so that no kind starves another; the
 * rest comes from a common pool. Accounts divide each share by the rule of AccountPool.
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import { type Principal, ROOT } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'

/** Something that holds memory and releases it as a whole: a client's replies, a body or a response. */
export interface BudgetHolder {
  /** The bytes that it holds. Only its share writes this. */
  held: number
  /** The account that is charged; root by default. */
  readonly principal?: Principal
}

/** The fraction of a share's limit that is reserved for it, when the total is limits.clientBytes. */
const RESERVED_FRACTION = 1 / 4

export type ShareName = 'commands' | 'lines' | 'bodies' | 'replies' | 'answers' | 'small_answers'

/** What the budget knows of a share. */
export interface ShareUsage {
  readonly bytes: number
  readonly bytesMax: number
  /** The bytes that no other share may use. */
  readonly reservedBytes: number
  /** Called when there may be room again. */
  readonly onRoom?: () => void
}

export class ByteBudget {
  readonly #bytesMax: number
  readonly #shares = new Map<ShareName, ShareUsage>()
  /** The factor by which the default reservations are scaled. */
  readonly scale: number

  constructor(bytesMax: number = limits.clientBytes, scale = 1) {
    this.#bytesMax = bytesMax
    this.scale = scale
  }

  get shares(): ReadonlyMap<ShareName, ShareUsage> {
    return this.#shares
  }

  /**
   * The free bytes of the common pool, negative if overcommitted. A share's temporary excess over its own limit does
   * not count against the others.
   */
  get spare(): number {
    let spare = this.#bytesMax
    for (const { bytes, bytesMax, reservedBytes } of this.#shares.values()) {
      spare -= Math.min(Math.max(bytes, reservedBytes), bytesMax)
    }
    return spare
  }

  add(name: ShareName, share: ShareUsage): void {
    this.#shares.set(name, share)
  }

  open<H extends BudgetHolder>(name: ShareName, bytesMax: number): BudgetShare<H> {
    const share = new BudgetShare<H>(this, bytesMax)
    this.add(name, share)
    return share
  }

  /** Called by a share when memory was released. */
  freed(): void {
    for (const share of this.#shares.values()) share.onRoom?.()
  }
}

export class BudgetShare<H extends BudgetHolder> implements ShareUsage {
  readonly #budget: ByteBudget
  readonly bytesMax: number
  readonly reservedBytes: number
  readonly #holders = new Map<H, PoolClaim>()
  readonly #pool: AccountPool
  onRoom: () => void = () => {}

  constructor(budget: ByteBudget, bytesMax: number) {
    this.#budget = budget
    this.bytesMax = bytesMax
    this.#pool = new AccountPool({ node: bytesMax })
    this.reservedBytes = bytesMax * RESERVED_FRACTION * budget.scale
  }

  get bytes(): number {
    return this.#pool.used
  }

  /** The holders, in order of first use or last renewal. */
  get holders(): Iterable<H> {
    return this.#holders.keys()
  }

  /** The holders of the account that has the most, largest first. */
  largestHolders(): H[] {
    let largest: PoolClaim['share'] = null
    for (const { share } of this.#holders.values())
      if ((share?.used ?? 0) > (largest?.used ?? 0)) largest = share
    const holders: H[] = []
    for (const [holder, { share }] of this.#holders) if (share === largest) holders.push(holder)
    return holders.sort((a, b) => b.held - a.held)
  }

  /** How many more bytes may be held; negative if overcommitted. */
  get room(): number {
    const own = this.reservedBytes - this.bytes
    const { spare } = this.#budget
    return Math.min(this.bytesMax - this.bytes, own > 0 ? own + Math.max(spare, 0) : spare)
  }

  /** The same for one account, which may use the reserve of the pool if others hold more. */
  readonly roomFor = (principal: Principal): number => this.#pool.roomFor(principal, this.bytes + this.room)

  /** Sets the bytes of `holder`, whether there is room or not. */
  hold(holder: H, bytes: number): void {
    const added = bytes - holder.held
    if (added === 0) return
    holder.held = bytes
    const { principal = ROOT } = holder
    let claim = this.#holders.get(holder)
    // A connection can log in again.
    if (claim?.principal !== principal) {
      claim?.release()
      claim = this.#pool.open(principal)
    }
    claim.add(bytes - claim.amount)
    if (bytes === 0) this.#holders.delete(holder)
    else this.#holders.set(holder, claim)
    if (added < 0) this.#budget.freed()
  }

  /** Moves `holder` to the end of the order. */
  renew(holder: H): void {
    const claim = this.#holders.get(holder)
    this.#holders.delete(holder)
    if (claim !== undefined) this.#holders.set(holder, claim)
  }
}
