/**
 * Machines that start without their data form an empty cluster, which is saved to the same place at once. While another
 * cluster has data there, nobody means such a one.
 */
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import type { BackupList, StoredBackup } from '../../storage/backup/list-backups.ts'
import { entriesOf } from '../../storage/backup/log-reader.ts'
import { clusterDigits, parseBackupId } from '../../storage/backup/names.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { called } from '../called.ts'

export interface Sorted {
  /** Backups of clusters that have data, or of all when none has. */
  readonly meant: readonly StoredBackup[]
  /** Ids of the others. */
  readonly empty: readonly string[]
}

/** `some` of the list, sorted by what all of it says of their clusters. */
export async function sortByData(
  target: BackupTarget,
  list: BackupList,
  some: readonly StoredBackup[],
): Promise<Sorted> {
  const ids = [...new Set(some.map(({ head }) => head.clusterId))]
  const empty: string[] = []
  for (const id of ids.length < 2 ? [] : ids) if (!(await hasData(target, list, id))) empty.push(id)
  if (empty.length === ids.length) return { meant: some, empty: [] }
  return { meant: some.filter(({ head }) => !empty.includes(head.clusterId)), empty }
}

/** Also when it once had some, or when that cannot be known. */
async function hasData(
  target: BackupTarget,
  { backups, unreadable }: BackupList,
  clusterId: string,
): Promise<boolean> {
  const own = backups.filter(({ head }) => head.clusterId === clusterId)
  const [first] = own
  const isUnknown = unreadable.some(({ id }) => parseBackupId(id)?.cluster === clusterDigits(clusterId))
  if (first === undefined || isUnknown || own.some(({ head }) => head.keys + head.rows > 0)) return true
  return hasWrites(target, first).catch(() => true)
}

/** Whether a command was logged behind the backup. */
async function hasWrites(target: BackupTarget, { head }: StoredBackup): Promise<boolean> {
  const log = entriesOf({ target, head })
  for (;;) {
    const entries = await called<readonly Entry[]>((done) => log.next(done))
    if (entries.length === 0) return false
    if (entries.some(({ kind }) => kind === EntryKind.commands)) return true
  }
}
