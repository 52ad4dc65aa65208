/** Which backups of this cluster lie in a place, and when they were made in log time: by their names alone. */
import type { WallTime } from '../engine/keyspace/wall-time.ts'
import { idOfBackup, parseBackupId } from '../storage/backup/names.ts'
import type { StoredObject } from '../storage/backup/types.ts'

/** Ids tell whole seconds: it was begun by the end of that one. */
const SECOND_MS = 1_000

export interface OwnBackup {
  readonly id: string
  /** The last entry in it. */
  readonly index: number
  /** When it was begun, in log time. */
  readonly logMs: number
  /** The same by the clocks of people, as its id has it. */
  readonly wallMs: number
}

export interface Present {
  readonly clusterId: string
  /** Of the leader. */
  readonly appliedIndex: number
  /** Log time. */
  readonly nowMs: number
  readonly wallTime: Pick<WallTime, 'whenShown'>
  /** What is known of some already, more exactly than their ids have it. */
  readonly known: readonly OwnBackup[]
}

/**
 * The newest is the last. Left out are those of entries that this cluster does not have, of a history that ended when
 * machines were put back to an earlier state, and those of a time to come, made by a clock that was wrong.
 */
export function ownBackups(objects: readonly StoredObject[], present: Present): OwnBackup[] {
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
