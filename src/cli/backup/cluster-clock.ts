/** The clock for backup names: local time, clamped to the range that the cluster's log time allows. */
import { type Clock, withWallTime } from '../../lib/clock.ts'
import type { BackupHeader } from '../../storage/backup/types.ts'

/** A cluster writes at least one entry per hour. */
const HOUR_MS = 60 * 60 * 1000

/** Backups are ordered by name, so one dated in the future would count as the newest until then. */
export function clusterClock(clock: Clock, { timeMs }: Pick<BackupHeader, 'timeMs'>): Clock {
  return withWallTime(clock, Math.min(Math.max(clock.wallMs(), timeMs), timeMs + HOUR_MS))
}
