/**
 * Reply budget: bounds the unsent replies and pushes of all clients together (R20). When it is tight, clients with
 * unsent output are not read. When it is exceeded, the account with the most loses its client with the most.
 */

import type { Socket } from 'node:net'
import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import type { BudgetHolder, BudgetShare, ByteBudget } from './byte-budget.ts'

/** The unsent output of one client. */
export interface UnsentOutput extends BudgetHolder {
  readonly principal: Principal
  /** Drops all output and closes the connection after the current callback. Calls count(this, 0). */
  giveUp(): void
  /** Checks the output again, because some limits depend on time. */
  review(): void
}

export class ReplyBudget {
  readonly #share: BudgetShare<UnsentOutput>
  /** giveUp() calls count(), which must not recurse: one large reply can displace thousands of clients. */
  #isDropping = false

  constructor(budget: ByteBudget) {
    this.#share = budget.open('replies', limits.unsentBytes)
  }

  /** The unsent bytes of all clients. */
  get bytes(): number {
    return this.#share.bytes
  }

  /** If true, clients with unsent output must not be read. */
  get isTight(): boolean {
    return this.#share.bytes > this.#share.room
  }

  /**
   * Records a client's unsent `bytes`, including those in the socket. Amounts below the high-water mark count as zero,
   * because no 'drain' event would come to release them.
   */
  update(unsent: UnsentOutput, bytes: number, socket: Socket): void {
    if (socket.destroyed) return
    const counted = bytes < socket.writableHighWaterMark ? 0 : bytes
    if (counted !== unsent.held) this.count(unsent, counted)
  }

  /** Charges `bytes` to this client. If the budget is exceeded, clients are dropped. */
  count(unsent: UnsentOutput, bytes: number): void {
    this.#share.hold(unsent, bytes)
    if (this.#share.room < 0 && !this.#isDropping) this.#drop()
  }

  /** Call this periodically. */
  review(): void {
    for (const unsent of [...this.#share.holders]) unsent.review()
  }

  #drop(): void {
    this.#isDropping = true
    while (this.#share.room < 0 && this.#share.bytes > 0) {
      for (const unsent of this.#share.largestHolders()) {
        unsent.giveUp()
        if (this.#share.room >= 0) break
      }
    }
    this.#isDropping = false
  }
}
