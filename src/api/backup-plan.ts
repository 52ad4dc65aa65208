/** The configuration of scheduled backups. */
import type { BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'

/** Each change of the configuration produces a new object. */
export interface BackupPlan {
  /** The backup destination without secrets, for messages. */
  readonly destination: string
  /** Retried if it fails: the encryption key or the bucket's credentials may be missing. */
  readonly open: (done: Callback<BackupTarget>) => void
  /** The destination if it is a local directory, which may share the data directory's disk; else null. */
  readonly folder: string | null
  readonly everyMs: number
  /** The number of this cluster's backups to retain. */
  readonly keep: number
  /** Whether to archive the log too, for point-in-time recovery. */
  readonly log: boolean
}
