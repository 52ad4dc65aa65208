/**
 * Backup workload: processes take backups from any node to one destination, several at once, and remove old ones. Each
 * process, its node and the destination's machine may be killed at any time. A backup reported as finished must exist.
 */
import { errorCode } from '../../lib/coded-error.ts'
import { errors } from '../../protocol/errors.ts'
import { compareIds } from '../../storage/backup/names.ts'
import { applyRetention } from '../../storage/backup/retention.ts'
import { type TakenBackup, takeBackup } from '../../storage/backup/take-backup.ts'
import type { BackupHeader } from '../../storage/backup/types.ts'
import type { SimProcess } from '../sim/process.ts'
import type { DestinationProcess, SimBackupDestination } from './backup-destination.ts'
import type { Invariants } from './invariants.ts'
import type { Machine } from './machine.ts'
import { openRemotely } from './remote-backup.ts'
import { check } from './violation.ts'

export interface BackupClientsOptions {
  readonly invariants: Invariants
  readonly destination: SimBackupDestination
  /** How many backups to retain after taking one; 0 = all. */
  readonly kept: number
}

/** Errors that a node's own faults may cause in a backup. */
const NODE_GONE = new Set(['ECONNRESET', 'GONE'])
const DISK_FAULTS = new Set(['EIO', 'ENOSPC'])

export class BackupClients {
  readonly #options: BackupClientsOptions
  /** The ids of the backups that were reported as finished. */
  readonly finished: string[] = []
  readonly counts = { backups: 0, backupsFailed: 0, backupsEnded: 0, backupsRemoved: 0 }
  /** The number of running backup processes. */
  pending = 0
  /** The destination's disk had faults that may still make a backup fail. */
  destinationFaults = false

  constructor(options: BackupClientsOptions) {
    this.#options = options
  }

  /** Takes a backup from the running `machine` in a new process, which exits afterwards. */
  take(machine: Machine): SimProcess {
    const { destination, invariants } = this.#options
    const user = destination.enter()
    const { process, clock } = user.seams
    const { committed } = invariants
    const end = (what: keyof BackupClients['counts']): void => {
      this.counts[what]++
      process.world.schedule(0, 'the program ends', () => process.kill())
    }
    this.pending++
    process.onExit(() => this.pending--)
    openRemotely(machine, process, (refusal, source) => {
      if (refusal !== null) {
        this.#checkFailure(refusal, machine)
        return end('backupsFailed')
      }
      const { head } = source
      check(
        head.index >= committed,
        () => `${machine.name} gave a backup of entry ${head.index}; ${committed} was committed before`,
      )
      takeBackup({ source, target: user.target, clock }, (error, taken) => {
        source.release()
        if (error !== null) {
          this.#checkFailure(error, machine)
          return end('backupsFailed')
        }
        this.#finish(taken, head, user, () => end('backups'))
      })
    })
    return process
  }

  /** Checks that every finished backup exists, unless retention allowed its removal. */
  verify(): void {
    const { kept, destination } = this.#options
    const present = destination.backups()
    for (const id of this.finished) {
      const newer = present.filter((other) => compareIds(id, other) < 0).length
      const isThere = present.includes(id)
      check(
        isThere || (kept > 0 && newer >= kept),
        () => `Backup ${id} is gone; ${newer} newer ones are there`,
      )
    }
  }

  #finish(
    { id }: TakenBackup,
    head: BackupHeader,
    { target, seams }: DestinationProcess,
    done: () => void,
  ): void {
    const { kept } = this.#options
    this.finished.push(id)
    if (kept === 0) return done()
    const { clock, random } = seams
    applyRetention({ target, clock, random, clusterId: head.clusterId, keep: kept }, (error, removed) => {
      if (error !== null) this.#checkDestinationFailure(error)
      else this.counts.backupsRemoved += removed.backups.length
      done()
    })
  }

  #checkFailure(error: Error, machine: Machine): void {
    const code = errorCode(error)
    if (code in errors || NODE_GONE.has(code)) return
    if (DISK_FAULTS.has(code) && machine.diskFaults) return
    if (machine.corrupted) return
    this.#checkDestinationFailure(error)
  }

  #checkDestinationFailure(error: Error): void {
    const isFault = this.destinationFaults && DISK_FAULTS.has(errorCode(error))
    check(isFault, () => `A backup failed without a reason: ${error.stack}`)
  }
}
