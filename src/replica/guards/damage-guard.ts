/**
 * Damage guard: a node with damaged files keeps voting and serving intact data, but avoids leading. It campaigns only
 * after a while without a leader: then all healthy nodes are gone, and a damaged leader is better than none.
 */

/** Several elections long. */
const LAST_RESORT_MS = 5_000
/** Writes pause during a leadership transfer, so the attempts are spaced out. */
const TRANSFER_INTERVAL_MS = 5_000

export interface DamagedNode {
  /** There is a leader, as far as this node knows. */
  readonly hasLeader: boolean
  /** No other node could lead. */
  readonly isAlone: boolean
  /** It cannot apply committed entries, so it would be useless as a leader. */
  readonly isStuck: boolean
}

export class DamageGuard {
  #ledMs = Number.NEGATIVE_INFINITY
  #nextTransferMs = Number.NEGATIVE_INFINITY

  /** May the damaged node campaign? Asked at each tick. */
  mayCampaign({ hasLeader, isAlone, isStuck }: DamagedNode, nowMs: number): boolean {
    if (hasLeader || this.#ledMs === Number.NEGATIVE_INFINITY) this.#ledMs = nowMs
    return isAlone || (!isStuck && nowMs - this.#ledMs >= LAST_RESORT_MS)
  }

  /** True if the damaged leader should now try to transfer leadership. */
  shouldTransfer(nowMs: number): boolean {
    if (nowMs < this.#nextTransferMs) return false
    this.#nextTransferMs = nowMs + TRANSFER_INTERVAL_MS
    return true
  }
}
