/**
 * The cardinality estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches", as in Redis.
 * Scripts can store its result, so it uses only operations that IEEE 754 rounds exactly: no logarithm and no power.
 */
import type { Int64 } from '../../../protocol/integers.ts'
import { RANK_MAX, REGISTERS } from './format.ts'

/** 1 / (2 ln 2). */
const ALPHA = 0.7213475204444817
/** What Redis answers if the estimate does not fit 63 bits. Only a fabricated value gets there. */
const OVERFLOW = -(2n ** 63n)

/** `histogram` has the number of registers of each rank. */
export function estimate(histogram: Int32Array): Int64 {
  const count = (rank: number): number => histogram[rank] as number
  let sum = REGISTERS * tau((REGISTERS - count(RANK_MAX)) / REGISTERS)
  for (let rank = RANK_MAX - 1; rank >= 1; rank--) sum = (sum + count(rank)) / 2
  sum += REGISTERS * sigma(count(0) / REGISTERS)
  const result = Math.round((ALPHA * REGISTERS * REGISTERS) / sum)
  if (Number.isSafeInteger(result)) return result
  return result < -OVERFLOW ? BigInt(result) : OVERFLOW
}

/** The correction for the share of registers that are still 0. */
function sigma(share: number): number {
  if (share === 1) return Number.POSITIVE_INFINITY
  for (let sum = share, power = share, weight = 1; ; weight *= 2) {
    power *= power
    const next = sum + power * weight
    if (next === sum) return sum
    sum = next
  }
}

/** The correction for saturated registers. `share` is that of all others. */
function tau(share: number): number {
  if (share === 0 || share === 1) return 0
  for (let sum = 1 - share, root = share, weight = 0.5; ; weight /= 2) {
    root = Math.sqrt(root)
    const next = sum - (1 - root) * (1 - root) * weight
    if (next === sum) return sum / 3
    sum = next
  }
}
