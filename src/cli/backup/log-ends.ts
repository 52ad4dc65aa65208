/** Log ends: how far the archive continues a backup without a gap, in each of the cluster's groups. */

import { type ArchiveSummary, shortClusterId } from '../../storage/backup/archive-format.ts'
import { type ArchiveSegment, endOfLog, readSummary } from '../../storage/backup/archive-segments.ts'
import type { StoredBackup } from '../../storage/backup/list-backups.ts'
import { type OpenedBackup, readBackup } from '../../storage/backup/read-backup.ts'
import { lastEntries } from '../../storage/backup/sharded-manifest.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { fromCallback } from '../from-callback.ts'

export interface ArchivedLogEnd {
  /** Undefined without shards. */
  readonly group: number | undefined
  /** Null if no segment follows the backup. */
  readonly segment: ArchiveSegment | null
  readonly lastIndex: number
  /** There are later segments, which this backup cannot use. */
  readonly hasGap: boolean
}

/** The result is indexed by group. `segments` may include those of other clusters. */
export async function logEnds(
  target: BackupTarget,
  { id, head }: StoredBackup,
  segments: readonly ArchiveSegment[],
): Promise<ArchivedLogEnd[]> {
  const own = segments.filter(({ cluster }) => cluster === shortClusterId(head.clusterId))
  const hasShards = head.shards !== undefined
  const starts =
    hasShards && own.length > 0
      ? lastEntries(await fromCallback<OpenedBackup>((done) => readBackup(target, id, done)))
      : [head.index]
  return starts.map((index, at) => {
    const group = hasShards ? at : undefined
    const log = own.filter((segment) => segment.group === group)
    const segment = endOfLog(log, index)
    const lastIndex = segment?.last ?? index
    return { group, segment, lastIndex, hasGap: log.some(({ first }) => first > lastIndex + 1) }
  })
}

/** Returns none unless every group has log, because a restore point needs them all. */
export async function readSummaries(
  target: BackupTarget,
  ends: readonly ArchivedLogEnd[],
): Promise<ArchiveSummary[]> {
  const summaries: ArchiveSummary[] = []
  for (const { segment } of ends) {
    if (segment === null) return []
    summaries.push(await fromCallback<ArchiveSummary>((done) => readSummary(target, segment, done)))
  }
  return summaries
}
