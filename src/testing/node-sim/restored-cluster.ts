/**
 * Restore in the simulation: makes a cluster on its own machines from a backup and the archived log after it. The
 * restore is interrupted at random.
 */
import { restoreInto } from '../../node/restore/restore.ts'
import { readArchive } from '../../storage/backup/archive-reader.ts'
import { readBackup } from '../../storage/backup/read-backup.ts'
import type { Callback } from '../../storage/disk.ts'
import type { SimDisk } from '../sim/disk.ts'
import type { SimSeams } from '../sim/node.ts'
import type { SimBackupDestination } from './backup-destination.ts'
import { DerivedCluster, type DerivedClusterOptions } from './derived-cluster.ts'
import { InterruptedRestore, type InterruptedRestoreOptions } from './interrupted-restore.ts'
import { addressOf, DATA_DIRECTORY, type Machine, SMALL_COLLECTIONS } from './machine.ts'

export interface RestoredOptions
  extends DerivedClusterOptions,
    Pick<InterruptedRestoreOptions, 'random' | 'onEnded'> {
  readonly destination: SimBackupDestination
  readonly id: string
  /** Replays archived log up to this wall time; null restores only the backup. */
  readonly untilMs: number | null
  /** The last entry that the restored cluster must have. */
  readonly index: number
}

export function restoreCluster(options: RestoredOptions): DerivedCluster {
  const { names, random, onEnded, old, index } = options
  const record = options.destination.recordOf(options.id)
  const cluster = new DerivedCluster(options)
  const home = cluster.machines[0] as Machine
  const folderOf = (name: string): string => (names.length === 1 ? DATA_DIRECTORY : `/restored/${name}`)
  const done = (): void => {
    if (names.length > 1)
      for (const { name, sim } of cluster.machines) copyFolder(home.sim.disk, folderOf(name), sim.disk)
    cluster.begin(
      index,
      old.map((group) => (record === undefined ? group.at(index) : group.atRecord(record))),
    )
  }
  const run = (seams: SimSeams, answer: Callback<unknown>): void => restore(options, folderOf, seams, answer)
  const folders = names.length
  new InterruptedRestore({ machine: home, run, folders, doneCode: 'NOT_EMPTY', random, onEnded, done })
  return cluster
}

function restore(
  { destination, id, names, untilMs }: RestoredOptions,
  folderOf: (name: string) => string,
  seams: SimSeams,
  done: Callback<unknown>,
): void {
  const target = destination.targetOf(seams)
  readBackup(target, id, (error, backup) => {
    if (error !== null) return done(error, null)
    const nodes = names.map((name) => ({ name, folder: folderOf(name), peerAddress: addressOf(name) }))
    const entries = untilMs === null ? null : readArchive({ target, head: backup.head })
    const settings = { collectionShape: SMALL_COLLECTIONS, untilMs: untilMs ?? Number.POSITIVE_INFINITY }
    restoreInto({ backup, entries, nodes, seams, ...settings }, done)
  })
}

/** Copies a directory durably to the data directory of another machine. */
function copyFolder(from: SimDisk, folder: string, to: SimDisk): void {
  for (const path of from.folders.paths().filter((name) => name.startsWith(`${folder}/`)))
    to.store(`${DATA_DIRECTORY}${path.slice(folder.length)}`, from.peek(path) ?? Buffer.alloc(0))
}
