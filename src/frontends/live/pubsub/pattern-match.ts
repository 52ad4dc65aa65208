/**
 * Matches subscribed patterns against channels. This runs while an entry is applied and cannot be rejected, so all
 * messages of one command share a cost budget. It is split equally, so an expensive pattern cannot starve another.
 */
import { CostLimitExceeded, CostMeter } from '../../../protocol/cost-meter.ts'
import { globMatches } from '../../../protocol/glob.ts'

/** About one second, in the units of the cost meter. */
const BUDGET = 1_000_000_000

export class PatternMatcher {
  readonly #meter = new CostMeter()
  #share = 0

  /** The next `channels` will each be matched against `patterns`. */
  begin(channels: number, patterns: number): void {
    this.#share = BUDGET / (channels * patterns)
  }

  /** Returns null if matching exceeds the pattern's share of the budget. */
  matches(pattern: Buffer, channel: Buffer): boolean | null {
    this.#meter.begin(true, this.#share)
    try {
      return globMatches(pattern, channel, this.#meter)
    } catch (error) {
      if (error instanceof CostLimitExceeded) return null
      throw error
    }
  }
}
