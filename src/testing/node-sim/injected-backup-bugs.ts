/** Injected bugs of backups and restores (see injected-bugs.ts). */

import { KvEngine } from '../../engine/engine.ts'
import { EntryReplay } from '../../node/restore/replay.ts'
import { Replica } from '../../replica/replica.ts'
import { idOfBackup } from '../../storage/backup/names.ts'
import type { BackupTarget } from '../../storage/backup/types.ts'
import { decodeIdentity, encodeIdentity, finished } from '../../storage/data-directory.ts'
import { intercept, patch } from '../patch.ts'
import { SimDirectoryTree } from '../sim/directory-tree.ts'
import { SimBackupDestination } from './backup-destination.ts'

export const backupBugs = {
  /** A backup holds the newest SSTables but not the memtable. */
  memtableLeftOut: () => intercept(Replica.prototype, 'isPersisted', ({ original }) => original(1)),
  /** Retention considers only the newest backup, so it removes SSTables that others need. */
  tablesOfOthersRemoved: () =>
    intercept(SimBackupDestination.prototype, 'enter', ({ original }) => {
      const user = original()
      return { ...user, target: showingNewest(user.target) }
    }),
  /** The new cluster reuses revisions of the old one. */
  revisionNotRaised: () => patch(KvEngine.prototype, 'beginAfterRestore', () => () => {}),
  /** A data directory is not marked while its restore is unfinished. */
  unfinishedNotTold: () =>
    intercept(SimDirectoryTree.prototype, 'rename', ({ self, original }, from, to) => {
      original(from, to)
      const file = to.endsWith('/IDENTITY') ? self.find(to) : null
      const identity = file === null ? null : decodeIdentity(file.read(0, file.size))
      if (file === null || identity === null || identity.unfinished === null) return
      const bytes = encodeIdentity(finished(identity))
      file.write(0, bytes)
      file.truncate(bytes.length)
      file.sync()
    }),
  /** The replay of the log after a backup, or after a survivor's applied index, omits the last entry. */
  replayStopsShort: () =>
    intercept(EntryReplay.prototype, 'advance', ({ original }, index, done) => original(index - 1, done)),
} satisfies Record<string, () => () => void>

function showingNewest(target: BackupTarget): BackupTarget {
  return {
    location: target.location,
    list: (prefix, done) =>
      target.list(prefix, (error, objects) => {
        if (error !== null) return done(error, undefined)
        const backups = objects.map(({ name }) => name).filter((name) => idOfBackup(name) !== null)
        const newest = backups.toSorted().at(-1)
        done(
          null,
          objects.filter(({ name }) => name === newest || !backups.includes(name)),
        )
      }),
    read: (name, offset, length, done) => target.read(name, offset, length, done),
    write: (name, done) => target.write(name, done),
    remove: (name, done) => target.remove(name, done),
    removeUnfinished: (beforeMs, done) => target.removeUnfinished(beforeMs, done),
  }
}
