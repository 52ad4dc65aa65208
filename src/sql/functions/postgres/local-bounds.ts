/** Local bounds: the local times with which a column is compared instead of an instant (local-comparison.ts). */

import { secondsOf, timestampAt } from '../../types/postgres/time-values.ts'
import { changeBetween, sessionZone } from '../../types/postgres/time-zone.ts'
import { isFiniteTimestamp, SECOND, splitMicros } from '../../types/times.ts'
import type { Integer } from '../../types/value.ts'
import { type SqlFunction, strict } from '../function.ts'
import { defineZoned } from './zoned.ts'

/**
 * The instant with the offset `before` or `after` a nearby change, the `least` or `greatest` of those two, or the first
 * local time that has the offset after the `change`.
 */
export type LocalBound = 'before' | 'after' | 'least' | 'greatest' | 'change'

export const LOCAL_BOUND = 1590

/** In seconds. A change that is further away does not affect the order of the instant and any local time. */
const NEARBY = 36 * 3600

function localBound(instant: Integer, bound: LocalBound, zoneName: string): Integer {
  if (!isFiniteTimestamp(instant)) return instant
  const zone = sessionZone(zoneName)
  const seconds = secondsOf(instant)
  const { before, change, after } = changeBetween(
    (utc) => zone.offsetAt(utc),
    seconds - NEARBY,
    seconds + NEARBY,
  )
  const { days, micros } = splitMicros(instant)
  if (bound === 'change')
    return timestampAt(days, micros - (micros % SECOND) + (change - seconds + after) * SECOND)
  const offsets = { before, after, least: Math.min(before, after), greatest: Math.max(before, after) }
  return timestampAt(days, micros + offsets[bound] * SECOND)
}

export const localBounds: readonly SqlFunction[] = defineZoned(
  [LOCAL_BOUND, 1690],
  'local_bound',
  'datetime text -> timestamp',
  strict(localBound),
  { isSpecialForm: true, steps: { call: 2500 } },
)
