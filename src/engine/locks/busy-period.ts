/**
 * The busy period (P18): the log time until which a slow node may be occupied by expensive commands. No node can renew
 * its lease meanwhile, so leases count from its end. Every node computes it from the cost meter. No result at apply
 * may depend on it, so that a charge which differs between replicas cannot make their locks or data differ.
 *
 * Invariant: later commands never make a lease end earlier. A node that lags or is cut off therefore never counts on
 * more time than the cluster grants.
 */

import type { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'

/** An entry counts in whole twentieths of the cost limit, so ordinary load never delays the release of locks. */
const STEPS = 20
/**
 * Five times the metered time of a step. A renewal that waits for a command is that much older, and has that much less
 * of the period left, so this covers a machine that takes two and a half times as long as the meter says.
 */
const STEP_MS = 1_250
/** O16: the rows of a large commit outgrow the CPU caches and the young generation. */
const LARGE_COMMIT_FACTOR = 3

export class BusyPeriod {
  untilMs = 0
  /** The cost of the current entry that is not counted yet. The state is saved only between entries. */
  #rest = 0

  beginEntry(): void {
    this.#rest = 0
  }

  /** Counts a command that has ended. Replicas agree that one exceeds a limit, but not on how far it got. */
  count({ cost, exceeded, isUndercharged }: CostMeter, stampMs: number): void {
    const stepCost = limits.commandCost / STEPS
    const counted = isUndercharged ? Math.min(LARGE_COMMIT_FACTOR * cost, limits.commandCost) : cost
    this.#rest += exceeded === null ? counted : limits.commandCost
    if (this.#rest < stepCost) return
    const untilMs = Math.max(this.untilMs, stampMs) + STEP_MS * Math.floor(this.#rest / stepCost)
    this.untilMs = Math.min(untilMs, stampMs + limits.sqlHolderExtensionMs)
    this.#rest %= stepCost
  }

  /** How much longer than usual a lease lasts that was renewed at `renewedMs`. */
  extensionMs(renewedMs: number): number {
    return Math.min(Math.max(this.untilMs - renewedMs, 0), limits.sqlHolderExtensionMs)
  }
}
