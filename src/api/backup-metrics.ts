/** Metrics of scheduled backups. */
import { UNKNOWN_BACKUPS } from '../protocol/backup-status.ts'

/** What this node knows about scheduled backups. Times are wall-clock times in ms. */
export interface BackupMetrics {
  /** 0 if none are scheduled. */
  readonly everyMs: number
  readonly isRunning: boolean
  /** The last attempt failed. */
  readonly isFailing: boolean
  /** The start time of the newest backup that this node knows of; 0 if there is none. */
  readonly lastMs: number
  /** The duration of the last backup that this node made. */
  readonly durationMs: number
  /** Failed attempts to make a backup or to archive the log. */
  readonly failures: number
  /** Files at the destination that the scrub has found damaged while this node leads. */
  readonly damaged: number
  /** All writes up to this time are in the log archive. 0 if unknown; null if archiving is off. */
  readonly logMs: number | null
}

export const NO_BACKUPS: BackupMetrics = {
  everyMs: 0,
  isRunning: false,
  isFailing: false,
  lastMs: 0,
  durationMs: 0,
  failures: 0,
  damaged: 0,
  logMs: null,
}

/** The measurements of a node that has not joined a cluster yet. */
export const NO_SCHEDULE = { backups: NO_BACKUPS, backupStatus: UNKNOWN_BACKUPS }
