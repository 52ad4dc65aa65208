/** Metrics of the leader's scheduled backups. A node that was never leader has seen none. */
import { counter, gauge, type MetricFamily } from './family.ts'

export const backupFamilies: readonly MetricFamily[] = [
  gauge(
    'kvorum_backup_interval_seconds',
    'How often the leader makes a backup by itself (--backup-every); 0: none are made.',
    ({ measured }) => measured.backups.everyMs / 1000,
  ),
  gauge(
    'kvorum_backup_last_success_timestamp_seconds',
    'When the newest backup was begun that this node knows of; absent while it knows of none.',
    ({ measured }) => secondsOf(measured.backups.lastMs),
  ),
  gauge(
    'kvorum_backup_duration_seconds',
    'How long the last backup took that this node made; absent before.',
    ({ measured }) => secondsOf(measured.backups.durationMs),
  ),
  counter(
    'kvorum_backup_failures_total',
    'Attempts that failed: to make a backup, to archive log, to remove what is old. Each is tried again.',
    ({ measured }) => measured.backups.failures,
  ),
  gauge(
    'kvorum_backup_damaged_files',
    'Files in the place for backups that the leader found damaged and that are still there.',
    ({ measured }) => measured.backups.damaged,
  ),
  gauge(
    'kvorum_backup_log_timestamp_seconds',
    'All writes before then are in the archive of the log; 0 where this node has archived none, absent without --backup-log.',
    ({ measured: { backups } }) => (backups.logMs === null ? Number.NaN : backups.logMs / 1000),
  ),
]

/** 0 = not known. */
function secondsOf(ms: number): number {
  return ms === 0 ? Number.NaN : ms / 1000
}
