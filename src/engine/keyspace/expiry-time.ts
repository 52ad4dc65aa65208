/**
 * Conversion of the TTLs and absolute expiry times that clients send into log time (R12). Redis accepts times up to
 * 2^63-1 ms. Here the limit is 2^53-1 ms (in 285 000 years), and later times are rejected as invalid.
 */
import type { Int64 } from '../../protocol/integers.ts'

/** Units of the amounts that clients send. */
export const SECOND_MS = 1000
export const MILLISECOND_MS = 1
const EXPIRES_AT_MAX = Number.MAX_SAFE_INTEGER
/** Seconds below this overflow 64 bits as milliseconds. */
const SECONDS_MIN = -(2n ** 63n / 1000n)
/** A time before all others. */
const LONG_AGO = -Number.MAX_SAFE_INTEGER

/**
 * For options such as EX and PXAT: the time `amount` units after `fromMs`, which is now or the log time of the Unix
 * epoch. Null unless the amount is positive and the result is in range.
 */
export function positiveExpiry(amount: Int64, unitMs: number, fromMs: number): number | null {
  const at = amount > 0 ? anyExpiry(amount, unitMs, fromMs) : null
  return at === null ? null : Math.max(1, at)
}

/** For EXPIRE, which also accepts a time in the past. Null if the result is out of range. */
export function anyExpiry(amount: Int64, unitMs: number, fromMs: number): number | null {
  if (typeof amount === 'bigint') {
    if (amount > 0 || (unitMs === SECOND_MS && amount < SECONDS_MIN)) return null
    return LONG_AGO
  }
  const at = amount * unitMs + fromMs
  if (at > EXPIRES_AT_MAX) return null
  // 0 stands for no expiry.
  return at === 0 ? LONG_AGO : at
}
