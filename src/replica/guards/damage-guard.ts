/**
 * A node with damaged files goes on voting and serving what is whole, and leaves leading to others. It campaigns only
 * when nobody has led for a while: then every whole node is gone, and a damaged leader is better than none.
 */

/** Several elections long. */
const LAST_RESORT_MS = 5_000
/** While a successor is tried writes stand still: between two tries they do not. */
const HAND_OVER_INTERVAL_MS = 5_000

export interface DamagedNode {
  /** Somebody leads, as far as this node knows. */
  readonly hasLeader: boolean
  /** No other node could lead. */
  readonly isAlone: boolean
  /** It cannot apply what is committed: it would lead nobody anywhere. */
  readonly isStuck: boolean
}

export class DamageGuard {
  #ledMs = Number.NEGATIVE_INFINITY
  #nextHandOverMs = Number.NEGATIVE_INFINITY

  /** May the damaged node campaign? Asked at each tick. */
  mayCampaign({ hasLeader, isAlone, isStuck }: DamagedNode, nowMs: number): boolean {
    if (hasLeader || this.#ledMs === Number.NEGATIVE_INFINITY) this.#ledMs = nowMs
    return isAlone || (!isStuck && nowMs - this.#ledMs >= LAST_RESORT_MS)
  }

  /** True when the damaged node, which leads, should try to hand over. */
  handsOver(nowMs: number): boolean {
    if (nowMs < this.#nextHandOverMs) return false
    this.#nextHandOverMs = nowMs + HAND_OVER_INTERVAL_MS
    return true
  }
}
