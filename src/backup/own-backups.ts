/** Finds this cluster's backups at a destination, and their log times, from their names alone. */
import type { WallTime } from '../engine/keyspace/wall-time.ts'
import { idOfBackup, parseBackupId } from '../storage/backup/names.ts'
import type { StoredObject } from '../storage/backup/types.ts'

/** Ids have whole seconds, so a backup started by the end of the second in its id. */
const SECOND_MS = 1_000

export interface OwnBackup {
  readonly id: string
  /** The last entry in it. */
  readonly index: number
  /** Each group's last entry, if the descriptor need not be read for that. */
  readonly lastEntries?: readonly number[]
  /** Its start, in log time. */
  readonly logMs: number
  /** Its start in wall-clock time, as in its id. */
  readonly wallMs: number
}

export interface BackupListContext {
  readonly clusterId: string
  /** The leader's applied index. */
  readonly appliedIndex: number
  /** Log time. */
  readonly nowMs: number
  readonly wallTime: Pick<WallTime, 'whenShown'>
  /** Backups whose times are already known more exactly than their ids say. */
  readonly known: readonly OwnBackup[]
}

/**
 * Newest last. Omits backups of entries that this cluster lacks (from a history that ended when machines were rolled
 * back), and backups that a wrong clock dated in the future.
 */
export function ownBackups(objects: readonly StoredObject[], present: BackupListContext): OwnBackup[] {
  const { clusterId, appliedIndex, nowMs, wallTime, known } = present
  const exactly = new Map(known.map((backup) => [backup.id, backup]))
  const found = objects.flatMap(({ name }): OwnBackup[] => {
    const id = idOfBackup(name) ?? ''
    const parsed = parseBackupId(id)
    if (parsed === null || !clusterId.startsWith(parsed.cluster) || parsed.index > appliedIndex) return []
    const exact = exactly.get(id)
    if (exact !== undefined) return [exact]
    const shownMs = wallTime.whenShown(parsed.timeMs, nowMs)
    if (shownMs === null) return []
    const { index, timeMs: wallMs } = parsed
    return [{ id, index, logMs: Math.min(nowMs, shownMs + SECOND_MS), wallMs }]
  })
  return found.sort((a, b) => a.logMs - b.logMs || a.index - b.index)
}
