/** Input budget (R20): bounds the long lines, messages and portals that connections keep, with shares by account. */
import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import type { BudgetHolder, BudgetShare, ByteBudget } from './byte-budget.ts'

interface InputHolder extends BudgetHolder {
  readonly principal: Principal
}

export class InputBudget {
  readonly #share: BudgetShare<InputHolder>
  readonly #pool = new AccountPool({ node: limits.textUnfinishedBytes })
  readonly #claims = new Map<InputHolder, PoolClaim>()

  constructor(budget: ByteBudget) {
    this.#share = budget.open('lines', limits.textUnfinishedBytes)
  }

  get bytes(): number {
    return this.#share.bytes
  }

  roomFor({ principal }: InputHolder): number {
    const { bytesMax, bytes, room } = this.#share
    // A small or busy byte budget leaves less than the pool's limit.
    return this.#pool.roomFor(principal) - (bytesMax - bytes - room)
  }

  /** Sets the bytes of `holder`, whether there is room or not. */
  hold(holder: InputHolder, bytes: number): void {
    if (bytes === holder.held) return
    const claim = this.#claims.get(holder) ?? this.#pool.open(holder.principal)
    claim.add(bytes - claim.amount)
    if (bytes === 0) this.#claims.delete(holder)
    else this.#claims.set(holder, claim)
    this.#share.hold(holder, bytes)
  }
}
