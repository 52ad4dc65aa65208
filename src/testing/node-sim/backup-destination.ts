/**
 * Simulated backup destination: a machine that stores backups. Each backup or cleanup runs there as its own process,
 * which may be killed at any time. A restore reads its disk from another machine.
 */
import { must } from '../../lib/assert.ts'
import { parseArchiveSegmentName } from '../../storage/backup/archive-format.ts'
import { decodeBackup, decodeSummary } from '../../storage/backup/backup-file.ts'
import { directoryTarget } from '../../storage/backup/directory-target.ts'
import { backupName, compareIds, idOfBackup } from '../../storage/backup/names.ts'
import { shardedManifestOf } from '../../storage/backup/sharded-manifest.ts'
import type { BackupHeader, BackupTarget } from '../../storage/backup/types.ts'
import type { SimNetwork } from '../sim/network.ts'
import { SimNode, type SimSeams } from '../sim/node.ts'

const FOLDER = '/backups'

export interface DestinationProcess {
  readonly seams: SimSeams
  readonly target: BackupTarget
}

export class SimBackupDestination {
  readonly sim: SimNode

  constructor(network: SimNetwork) {
    this.sim = new SimNode(network, 'place')
  }

  /** Starts a new process on the machine. */
  enter(): DestinationProcess {
    const seams = this.sim.startSecondProcess()
    const { disk, clock, random } = seams
    return { seams, target: directoryTarget({ disk, folder: FOLDER, clock, random }) }
  }

  /** The destination as seen by a process on another machine. */
  targetOf({ process, clock, random }: SimSeams): BackupTarget {
    return directoryTarget({ disk: this.sim.disk.mount(process), folder: FOLDER, clock, random })
  }

  /** The ids of all backups, the newest last. */
  backups(): string[] {
    return this.#names()
      .flatMap((name) => idOfBackup(name) ?? [])
      .toSorted(compareIds)
  }

  headOf(id: string): BackupHeader {
    const name = backupName(id)
    return decodeSummary(must(this.sim.disk.peek(`${FOLDER}/${name}`), name), name).head
  }

  /** The catalog record of a backup's restore point; undefined without shards. */
  recordOf(id: string): number | undefined {
    const name = backupName(id)
    return shardedManifestOf(decodeBackup(must(this.sim.disk.peek(`${FOLDER}/${name}`), name), name))
      ?.restorePoint
  }

  /** The last index up to which the log after entry `index` is archived without a gap. */
  archivedFrom(index: number): number {
    const segments = this.#names()
      .flatMap((name) => parseArchiveSegmentName(name) ?? [])
      .toSorted((a, b) => a.first - b.first || a.last - b.last)
    return segments.reduce((end, { first, last }) => (first <= end + 1 ? Math.max(end, last) : end), index)
  }

  #names(): string[] {
    const prefix = `${FOLDER}/`
    return this.sim.disk.folders
      .paths()
      .filter((path) => path.startsWith(prefix))
      .map((path) => path.slice(prefix.length))
  }
}
