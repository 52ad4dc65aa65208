/**
 * Agreement among a cluster's wall clocks (R12), some of which may be wrong by any amount. A majority decides the
 * offset between log time and wall-clock time. No clock moves log time itself by more than the log clock's slew, except
 * when a leader starts and no member carries the time.
 */
import type { WallTime } from '../../engine/keyspace/wall-time.ts'
import { assert } from '../../lib/assert.ts'

/** A clock this far off is called wrong. */
export const WRONG_MS = 1_000
const SECOND_MS = 1_000
export const DAY_MS = 86_400_000
/** An idle leader stamps an entry at least this often: a stopped cluster remembers only its last stamp. */
export const STAMP_MS = 3_600_000
/** An outage of all nodes counts up to this length without confirmation. A longer one may be a wrong clock. */
export const OUTAGE_DAYS = 366
/** The last stamp may be older than the start of the outage. */
const OUTAGE_MS = OUTAGE_DAYS * DAY_MS + STAMP_MS
/** A date that is given without a time zone is over everywhere this long after it begins in UTC. */
const DATE_MS = 1.5 * DAY_MS
/** How long time that was not counted is reported. */
const REPORTED_MS = 30 * DAY_MS

export interface LogTimeStart {
  readonly atMs: number
  /** How far the earliest clock is after `atMs` (an outage that was not counted) or, if negative, before it. */
  readonly ignoredMs: number
}

/**
 * Where log time starts when no member carries it. All times are log times.
 * - `shownMs`: the known clocks, at least one. The earliest counts, so one correct clock prevents any early expiry.
 *   A minority that shows a time before the last entry is certainly wrong, and is left out.
 * - `stampMs`: the stamp of the last entry, 0 in a new cluster.
 * - `confirmedMs`: the start of a date that the operator says has come. Because it names a date, a confirmation that
 *   stays in the configuration cannot vouch for a later wrong clock.
 */
export function startWithoutCarrier(
  shownMs: readonly number[],
  stampMs: number,
  confirmedMs = Number.NEGATIVE_INFINITY,
): LogTimeStart {
  assert(shownMs.length > 0, "At least this node's own clock must be known")
  if (stampMs === 0) return { atMs: Math.max(0, middleOf(shownMs).low), ignoredMs: 0 }
  const plausible = shownMs.filter((ms) => ms >= stampMs - WRONG_MS)
  const earliest = Math.min(...(plausible.length * 2 > shownMs.length ? plausible : shownMs))
  const isCounted = earliest >= stampMs && earliest <= Math.max(stampMs + OUTAGE_MS, confirmedMs + DATE_MS)
  const atMs = isCounted ? earliest : stampMs
  return { atMs, ignoredMs: earliest - atMs }
}

/**
 * The length of a recent outage that was too long to be counted, or 0. It is derived from the replicated offsets, so
 * every node reports it, also after a restart. Clocks that were set forward by as much look the same.
 */
export function uncountedOutageMs(wallTime: WallTime, stampMs: number): number {
  const sinceMs = Math.max(1, stampMs - REPORTED_MS)
  const skippedMs = wallTime.toWall(sinceMs) - wallTime.pastToWall(sinceMs)
  return skippedMs > OUTAGE_DAYS * DAY_MS ? skippedMs : 0
}

/**
 * The whole seconds, in ms, by which log time is ahead of wall time. The current `offsetMs` stays unless more than half
 * of the known clocks disagree with it. `aheadMs` is log time minus each clock.
 */
export function majorityOffset(aheadMs: readonly number[], offsetMs: number): number {
  const wrong = aheadMs.filter((ahead) => Math.abs(ahead - offsetMs) > WRONG_MS)
  if (wrong.length * 2 <= aheadMs.length) return offsetMs
  // Log time never runs ahead of a correct clock. So if it lies between the two in the middle, the later clock is the
  // correct one. Following the other would make the next restart count the difference as an outage.
  const { low, high } = middleOf(aheadMs)
  const medianMs = high - offsetMs > WRONG_MS ? low : nearestMedian(aheadMs, offsetMs)
  // Adding 0 turns -0 into 0.
  return Math.round(medianMs / SECOND_MS) * SECOND_MS + 0
}

/** The median; of the two in the middle of an even number the one that is nearer to `to`. */
export function nearestMedian(values: readonly number[], to: number): number {
  const { low, high } = middleOf(values)
  return Math.abs(low - to) < Math.abs(high - to) ? low : high
}

/** The two values in the middle; they are the same when the number of values is odd. */
function middleOf(values: readonly number[]): { readonly low: number; readonly high: number } {
  assert(values.length > 0, 'Cannot take the median of no values')
  const sorted = [...values].sort((a, b) => a - b)
  const high = sorted[Math.floor(sorted.length / 2)] as number
  const low = sorted[Math.floor((sorted.length - 1) / 2)] as number
  return { low, high }
}
