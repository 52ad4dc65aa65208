/**
 * Matching of subscribed patterns against channels. It happens while an entry is applied and cannot be refused, so all
 * messages of one command share a budget, in equal parts for each pattern: an expensive pattern cannot use up the part
 * of another.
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

  /** Null: finding out costs more than the pattern's part. */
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
