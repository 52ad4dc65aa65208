/** The options and the result of a restore (restore.ts). */
import type { ArchivedEntries } from '../../storage/backup/archive-reader.ts'
import type { BackupSource, BackupTarget } from '../../storage/backup/types.ts'
import type { StoreSizes } from '../../storage/lsm/types.ts'
import type { StateSource } from './copy-state.ts'
import type { MemberRestore } from './member-restore.ts'
import type { CollectionShapeOptions, RestoreSeams } from './offline-state.ts'
import type { SkipOptions } from './replay.ts'
import type { SkippedCommand } from './skipped-commands.ts'

export interface RestoredNode {
  /** '' uses the name of the node that the backup was taken from. */
  readonly name: string
  readonly folder: string
  /** Where the other nodes reach it. '' uses the address in the backup. */
  readonly peerAddress: string
}

export interface RestoreProgress {
  readonly what: 'points' | 'tables' | 'log' | 'shards' | 'copies'
  /** In bytes, or in entries for points and the log, or in stored rows for shards. `total` is 0 if unknown. */
  readonly done: number
  readonly total: number
}

export interface RestoreOptions extends CollectionShapeOptions, SkipOptions {
  readonly backup: BackupSource & StateSource
  /** The archived log after the backup, for point-in-time recovery; null restores the backup alone. */
  readonly entries: ArchivedEntries | null
  /** M21: for a backup with shards, the destination that has the archived logs. It takes the place of `entries`. */
  readonly archive?: BackupTarget | null
  /** The target wall-clock time. Infinity replays everything up to the first gap. */
  readonly untilMs: number
  /** The initial members of the new cluster. Each directory must be empty or absent. */
  readonly nodes: readonly RestoredNode[]
  /** Present if `nodes` has only one of the initial members. */
  readonly asMember?: MemberRestore | undefined
  /** The number of shards of the new cluster. Default: that of the backup. */
  readonly shards?: number | undefined
  /** Is told, as early as possible, what may stop working with these shards, or will not be restored. */
  readonly onWarning?: (text: string) => void
  readonly seams: RestoreSeams
  readonly storeSizes?: StoreSizes
  readonly onProgress?: (progress: RestoreProgress) => void
}

export interface RestoreResult {
  readonly clusterId: string
  /** The last restored entry and its wall-clock time, which is NaN if an earlier call restored it. */
  readonly index: number
  readonly timeMs: number
  readonly revision: number
  /** In all databases, and in all SQL tables. */
  readonly keys: number
  readonly rows: number
  /** The names of the nodes, in order. */
  readonly names: readonly string[]
  readonly shards: number
  readonly skipped: readonly SkippedCommand[]
}
