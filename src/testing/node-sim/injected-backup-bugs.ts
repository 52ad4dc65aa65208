/** Injected bugs of backups and restores (see injected-bugs.ts). */

import { KvEngine } from '../../engine/engine.ts'
import { EntryReplay } from '../../node/restore/replay.ts'
import { Replica } from '../../replica/replica.ts'
import { idOfBackup } from '../../storage/backup/names.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { decodeIdentity, encodeIdentity, finished } from '../../storage/data-directory.ts'
import { patch } from '../patch.ts'
import { SimDirectoryTree } from '../sim/directory-tree.ts'
import { SimBackupDestination } from './backup-destination.ts'

export const backupBugs = {
  /** A backup holds the newest SSTables but not the memtable. */
  memtableLeftOut: () =>
    patch(
      Replica.prototype,
      'isPersisted',
      (isPersisted) =>
        function (this: Replica) {
          return isPersisted.call(this, 1)
        },
    ),
  /** Retention considers only the newest backup, so it removes SSTables that others need. */
  tablesOfOthersRemoved: () =>
    patch(
      SimBackupDestination.prototype,
      'enter',
      (enter) =>
        function (this: SimBackupDestination) {
          const user = enter.call(this)
          return { ...user, target: showingNewest(user.target) }
        },
    ),
  /** The new cluster reuses revisions of the old one. */
  revisionNotRaised: () => patch(KvEngine.prototype, 'beginAfterRestore', () => () => {}),
  /** A data directory is not marked while its restore is unfinished. */
  unfinishedNotTold: () =>
    patch(
      SimDirectoryTree.prototype,
      'rename',
      (rename) =>
        function (this: SimDirectoryTree, from, to) {
          rename.call(this, from, to)
          const file = to.endsWith('/IDENTITY') ? this.find(to) : null
          const identity = file === null ? null : decodeIdentity(file.read(0, file.size))
          if (file === null || identity === null || identity.unfinished === null) return
          const bytes = encodeIdentity(finished(identity))
          file.write(0, bytes)
          file.truncate(bytes.length)
          file.sync()
        },
    ),
  /** The replay of the log after a backup, or after a survivor's applied index, omits the last entry. */
  replayStopsShort: () =>
    patch(
      EntryReplay.prototype,
      'advance',
      (advance) =>
        function (this: EntryReplay, index, done) {
          advance.call(this, index - 1, done)
        },
    ),
} satisfies Record<string, () => () => void>

function showingNewest(target: BackupTarget): BackupTarget {
  return {
    place: target.place,
    list: (prefix, done) =>
      target.list(prefix, (error, objects) => {
        const backups = objects.map(({ name }) => name).filter((name) => idOfBackup(name) !== null)
        const newest = backups.toSorted().at(-1)
        done(
          error,
          objects.filter(({ name }) => name === newest || !backups.includes(name)),
        )
      }),
    read: (name, offset, length, done) => target.read(name, offset, length, done),
    write: (name, done) => target.write(name, done),
    remove: (name, done) => target.remove(name, done),
    removeUnfinished: (beforeMs, done) => target.removeUnfinished(beforeMs, done),
  }
}
