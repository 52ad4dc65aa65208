/**
 * BackupAttempt: one run of a BACKUP DATABASE job on this node. It creates the directory below the backup root, and
 * takes an ordinary backup there. An attempt that does not complete removes the SSTables that no backup needs.
 */
import { type BackupParameters, type BackupRoot, namesBelow } from '../api/backup-root.ts'
import type { BackupApi } from '../api/execute.ts'
import type { Group } from '../api/group.ts'
import { jobId, type TableJob } from '../engine/tables/maintenance/definitions.ts'
import type { Clock } from '../lib/clock.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Logger } from '../lib/logger.ts'
import type { Random } from '../lib/random.ts'
import { applyRetention } from '../storage/backup/retention.ts'
import { takeBackup } from '../storage/backup/take-backup.ts'
import type { BackupSource, BackupTarget } from '../storage/backup/types.ts'
import type { Callback } from '../storage/disk.ts'
import { eachInSeries } from '../storage/steps.ts'
import { checkRoom, type DataDisk } from './free-space.ts'
import { LeaderDestination, notLeading } from './leader-destination.ts'

export interface BackupAttemptOptions extends DataDisk {
  readonly root: () => BackupRoot | null
  /** The directories that the node manages itself. No backup may be written to one of them or below it. */
  readonly reserved: () => readonly string[]
  readonly node: string
  readonly clusterId: string
  readonly group: Group
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly sources: BackupApi
}

export interface BackupOutcome {
  readonly state: 'completed' | 'failed'
  readonly message: string
}

export class BackupAttempt {
  /** Null until all of the attempt's I/O has ended. */
  outcome: BackupOutcome | null = null
  readonly #options: BackupAttemptOptions
  readonly #job: TableJob
  #source: BackupSource | null = null
  #progressMs: number
  #isStopped = false

  /** This node must have taken the job. */
  constructor(options: BackupAttemptOptions, job: TableJob) {
    this.#options = options
    this.#job = job
    this.#progressMs = options.clock.monotonicMs()
    this.#openTarget((error, target) => (error === null ? this.#take(target) : this.#fail(error)))
  }

  /** False once the job has ended, or this node has stopped leading. */
  get isWanted(): boolean {
    const job = this.#options.group.state.tables.maintenance.job(this.#job.number)
    return !this.#isStopped && job?.state === 'running' && job.file === this.#job.file
  }

  /** How long the attempt has waited without copying anything; 0 once it has an outcome. */
  get silentMs(): number {
    return this.outcome === null ? this.#options.clock.monotonicMs() - this.#progressMs : 0
  }

  /** Releases the node's files at once, whether or not the directory responds. */
  stop(): void {
    this.#isStopped = true
    this.#source?.release()
  }

  #openTarget(done: Callback<BackupTarget>): void {
    const fail = (error: Error): void => done(error, undefined)
    const { node, disk } = this.#options
    const root = this.#options.root()
    if (root === null) return fail(new Error(`${node} has no --backup-root`))
    const names = namesBelow(root.path, (JSON.parse(this.#job.parameters) as BackupParameters).backup_path)
    if (typeof names === 'string') return fail(new Error(names))
    disk.realPath(root.path, (error, realRoot) => {
      // If the backup disk is not mounted, a newly created root would be on the wrong disk.
      if (errorCode(error) === 'ENOENT') return fail(new Error(`the backup root ${root.path} does not exist`))
      if (error !== null) return fail(error)
      const folders = names.map((_, at) => [realRoot.replace(/\/$/, ''), ...names.slice(0, at + 1)].join('/'))
      const folder = folders.at(-1) ?? realRoot
      this.#checkUnreserved(folder, (refusal) => {
        if (refusal !== null) return fail(refusal)
        const enter = (path: string, next: Callback): void => this.#enter(path, next)
        eachInSeries(folders, enter, (failure) =>
          failure === null ? root.open(folder, done) : fail(failure),
        )
      })
    })
  }

  /** At the scheduled destination, for example, a backup would postpone the next one and count toward retention. */
  #checkUnreserved(folder: string, done: Callback): void {
    const { disk, reserved } = this.#options
    const check = (path: string, next: Callback): void =>
      disk.realPath(path, (error, real) => {
        const isInside = `${folder}/`.startsWith(`${error === null ? real : path}/`)
        next(
          isInside
            ? new Error(`${path} is reserved for the node's data, exports or scheduled backups`)
            : null,
        )
      })
    eachInSeries(reserved(), check, done)
  }

  /** Creates one directory if necessary. A symbolic link could lead out of the root. */
  #enter(path: string, done: Callback): void {
    const { disk } = this.#options
    disk.entry(path, (error, entry) => {
      if (errorCode(error) === 'ENOENT') disk.makeFolder(path, done)
      else if (error !== null || entry.kind === 'folder') done(error)
      else done(new Error(`${path} is a file or a symbolic link, not a directory`))
    })
  }

  #take(target: BackupTarget): void {
    const { group, clock, sources } = this.#options
    const destination = new LeaderDestination({
      target,
      clock,
      leads: () => this.isWanted,
      mayFinish: (done) => done(this.isWanted ? null : notLeading()),
      hasRoom: (done) => checkRoom(this.#options, target.location, done),
    })
    const onProgress = (): void => {
      this.#progressMs = clock.monotonicMs()
    }
    sources.open(group.ownReadOptions('linearizable'), (error, source) => {
      if (error !== null) return this.#fail(error)
      this.#source = source
      onProgress()
      takeBackup({ source, target: destination, clock, onProgress }, (failure, taken) => {
        source.release()
        if (failure === null) this.#complete(taken.id, target.location)
        else this.#removeLeftovers(target, () => this.#fail(failure))
      })
    })
  }

  /** No retention ever runs here otherwise. Failing to clean up wastes only space. */
  #removeLeftovers(target: BackupTarget, done: () => void): void {
    const { clock, random, clusterId } = this.#options
    applyRetention({ target, clock, random, clusterId, keep: Number.MAX_SAFE_INTEGER }, done)
  }

  #complete(id: string, location: string): void {
    const { logger, node } = this.#options
    const job = jobId(this.#job)
    logger.info('BACKUP DATABASE completed', { event: 'backup_database_completed', job, id, location })
    this.outcome = { state: 'completed', message: `Wrote backup ${id} to ${location} on ${node}` }
  }

  #fail({ message }: Error): void {
    const fields = { event: 'backup_database_failed', job: jobId(this.#job), error: message }
    if (this.isWanted) this.#options.logger.warn('BACKUP DATABASE failed', fields)
    this.outcome = { state: 'failed', message }
  }
}
