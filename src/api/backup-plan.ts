/** What a node is told of backups that it shall make by itself. */
import type { BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'

/** Another object after each change. */
export interface BackupPlan {
  /** For messages: where backups go, without secrets. */
  readonly place: string
  /** May fail, and is asked again then: the key may be missing, or what reaches a bucket. */
  readonly open: (done: Callback<BackupTarget>) => void
  /** The place when it is a folder of this machine, else null: it may lie on the disk of the data folder. */
  readonly folder: string | null
  readonly everyMs: number
  /** How many backups of this cluster stay there. */
  readonly keep: number
  /** The log between them is kept, too. */
  readonly log: boolean
}
