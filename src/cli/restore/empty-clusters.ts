/**
 * Filter for backups of empty clusters. Nodes that start without their data bootstrap an empty cluster, which backs up
 * to the same destination at once. A restore ignores it if another cluster has data there.
 */
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import { readArchive } from '../../storage/backup/archive-reader.ts'
import type { BackupListing, StoredBackup } from '../../storage/backup/list-backups.ts'
import { clusterDigits, parseBackupId } from '../../storage/backup/names.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { fromCallback } from '../from-callback.ts'

export interface PartitionedBackups {
  /** Backups of the clusters that have data, or all backups if none has. */
  readonly meant: readonly StoredBackup[]
  /** Ids of the empty clusters. */
  readonly empty: readonly string[]
}

/** Partitions `subset` by whether each cluster has data anywhere in the whole list. */
export async function partitionByData(
  target: BackupTarget,
  list: BackupListing,
  subset: readonly StoredBackup[],
): Promise<PartitionedBackups> {
  const ids = [...new Set(subset.map(({ head }) => head.clusterId))]
  const empty: string[] = []
  for (const id of ids.length < 2 ? [] : ids) if (!(await hasData(target, list, id))) empty.push(id)
  if (empty.length === ids.length) return { meant: subset, empty: [] }
  return { meant: subset.filter(({ head }) => !empty.includes(head.clusterId)), empty }
}

/** Also true if the cluster once had data, or if that cannot be determined. */
async function hasData(
  target: BackupTarget,
  { backups, unreadable }: BackupListing,
  clusterId: string,
): Promise<boolean> {
  const own = backups.filter(({ head }) => head.clusterId === clusterId)
  const [first] = own
  const isUnknown = unreadable.some(({ id }) => parseBackupId(id)?.cluster === clusterDigits(clusterId))
  if (first === undefined || isUnknown || own.some(({ head }) => head.keys + head.rows > 0)) return true
  return hasWrites(target, first).catch(() => true)
}

/** Whether the archived log after the backup contains a command. */
async function hasWrites(target: BackupTarget, { head }: StoredBackup): Promise<boolean> {
  const log = readArchive({ target, head })
  for (;;) {
    const entries = await fromCallback<readonly Entry[]>((done) => log.next(done))
    if (entries.length === 0) return false
    if (entries.some(({ kind }) => kind === EntryKind.commands)) return true
  }
}
