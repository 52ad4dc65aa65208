/** Metrics of the leader's scheduled backups. Only the time of the last success is known to the other nodes too. */
import { counter, gauge, type MetricFamily } from './family.ts'

export const backupFamilies: readonly MetricFamily[] = [
  gauge(
    'kvorum_backup_interval_seconds',
    'Interval between scheduled backups (--backup-every). 0 if they are disabled.',
    ({ measured }) => measured.backups.everyMs / 1000,
  ),
  gauge(
    'kvorum_backup_last_success_timestamp_seconds',
    'Start time of the latest backup known to this node. Absent if there is none.',
    ({ measured }) => secondsOf(measured.backups.lastMs),
  ),
  gauge(
    'kvorum_backup_duration_seconds',
    'Duration of the last backup that this node took. Absent until it has taken one.',
    ({ measured }) => secondsOf(measured.backups.durationMs),
  ),
  counter(
    'kvorum_backup_failures_total',
    'Failed attempts to take a backup, archive the log or delete old backups. Each is retried.',
    ({ measured }) => measured.backups.failures,
  ),
  gauge(
    'kvorum_backup_damaged_files',
    'Corrupt files that the leader found in the backup destination and that are still there.',
    ({ measured }) => measured.backups.damaged,
  ),
  gauge(
    'kvorum_backup_log_timestamp_seconds',
    'Time up to which all writes are in the log archive. 0 if this node has archived nothing. Absent without --backup-log.',
    ({ measured: { backups } }) => (backups.logMs === null ? Number.NaN : backups.logMs / 1000),
  ),
]

/** 0 = not known. */
function secondsOf(ms: number): number {
  return ms === 0 ? Number.NaN : ms / 1000
}
