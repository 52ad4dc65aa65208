/** Surviving directory: the locked and validated data directory of a stopped node, for an unsafe recovery. */
import { ENGINE_LEVEL } from '../../engine/level.ts'
import { must } from '../../lib/assert.ts'
import { codedError, errorCode } from '../../lib/coded-error.ts'
import { lowest } from '../../lib/lowest.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import { type DirectoryIdentity, readIdentity, unfinishedError } from '../../storage/data-directory.ts'
import type { Callback, DirectoryLock } from '../../storage/disk.ts'
import { steps } from '../../storage/steps.ts'
import type { FoundGroup, Log } from '../../storage/wal/types.ts'
import { openLog } from '../../storage/wal/write-ahead-log.ts'
import { bootstrappedClusterId, decodeBootstrapFile } from '../bootstrap/bootstrap-record.ts'
import { checkDirectory, type PartsBeforeLog, readManifests } from '../missing-files.ts'
import type { AbortableSteps } from './abortable-steps.ts'
import { closeAll } from './member-directory.ts'
import type { RestoreSeams } from './offline-state.ts'

export class SurvivingDirectory {
  readonly folder: string
  parts: PartsBeforeLog = { bootstrap: null, manifests: new Map() }
  readonly #seams: RestoreSeams
  readonly #attempt: AbortableSteps
  #lock: DirectoryLock | null = null
  #identity: DirectoryIdentity | null = null
  #log: Log | null = null

  constructor(folder: string, seams: RestoreSeams, attempt: AbortableSteps) {
    this.folder = folder
    this.#seams = seams
    this.#attempt = attempt
  }

  /** As it was found. */
  get identity(): DirectoryIdentity {
    return must(this.#identity, 'identity')
  }

  get log(): Log {
    return must(this.#log, 'log')
  }

  get clusterId(): string {
    return bootstrappedClusterId(this.parts.bootstrap)
  }

  /** An earlier recovery has begun. The old identity is gone, but everything that is needed remains. */
  get isResuming(): boolean {
    return this.identity.unfinished?.command === 'recover'
  }

  /** False for a replica that was deleted, or has received nothing. */
  has(group: number): boolean {
    return this.log.group(group).lastIndex() > 0
  }

  /** The manifests that a start could use: the stored and the pending one. */
  manifestsOf(group: number): Buffer[] {
    if (!this.has(group)) return []
    return [this.parts.manifests.get(group), this.log.recovered(group).install?.manifest].filter(
      (bytes) => bytes != null,
    )
  }

  open(mayResume: boolean, done: Callback): void {
    steps(
      [
        (next) => this.#lockDirectory(next),
        (next) => next(mayResume && this.isResuming ? null : unfinishedError(this.identity, this.folder)),
        (next) => this.#readParts(next),
        (next) => this.#openLog(next),
      ],
      done,
    )
  }

  close(done: Callback): void {
    closeAll([{ states: [], log: this.#log, lock: this.#lock }], () => done(null))
  }

  #lockDirectory(done: Callback): void {
    const { folder } = this
    const { disk } = this.#seams
    const nobody = codedError('NO_NODE', `${folder} is not the data directory of a node`)
    disk.lock(folder, (error, lock) => {
      if (error !== null) return done(errorCode(error) === 'ENOENT' ? nobody : error)
      this.#lock = lock
      readIdentity(disk, folder, (failure, identity) => {
        if (failure !== null || identity === null) return done(failure ?? nobody)
        this.#identity = identity
        done(null)
      })
    })
  }

  #readParts(done: Callback): void {
    const { folder } = this
    const path = `${folder}/formation`
    readFileIfPresent(this.#seams.disk, path, (error, bytes) => {
      if (error !== null) return done(error)
      const formation = bytes === null ? null : decodeBootstrapFile(bytes)
      if (typeof formation === 'string')
        return done(codedError('CORRUPT', `Cannot use ${path}: ${formation}`))
      readManifests(this.#seams.disk, folder, (failure, manifests) => {
        if (failure === null) this.parts = { bootstrap: formation, manifests }
        done(failure)
      })
    })
  }

  #openLog(done: Callback): void {
    const { folder } = this
    const logOptions = {
      ...this.#seams,
      folder: `${folder}/log`,
      onFatal: this.#attempt.fail,
      // The replay reports damage too, because applying stops there.
      onDamage: () => {},
      engineLevelMax: ENGINE_LEVEL,
      validate: (found: (group: number) => FoundGroup) => (this.isResuming ? null : this.#checkParts(found)),
    }
    openLog(logOptions, (error, log) => {
      if (error === null) this.#log = log
      done(error)
    })
  }

  #checkParts(found: (group: number) => FoundGroup): Error | null {
    const { folder } = this
    const missing = checkDirectory(folder, this.parts, found)
    if (missing instanceof Error) return missing
    if (missing !== null)
      return codedError(
        'INCOMPLETE',
        `part of the data directory is missing: ${folder}/${missing}. Restore the missing files`,
      )
    const isFormed = bootstrappedClusterId(this.parts.bootstrap) !== ''
    if (isFormed && found(META_GROUP).lastIndex > 0) return null
    const what = isFormed
      ? 'has not received any data from its cluster'
      : 'has never been a member of a cluster'
    return codedError('NO_DATA', `the node in ${folder} ${what}, so there is nothing to recover`)
  }
}

/** The directory whose replica Raft would elect; the first of equal ones. */
export function bestSurvivor(
  directories: readonly SurvivingDirectory[],
  group: number,
): SurvivingDirectory | undefined {
  return lowest(
    directories.filter((directory) => directory.has(group)),
    (directory) => {
      const log = directory.log.group(group)
      return [-(log.term(log.lastIndex()) ?? 0), -log.lastIndex(), directories.indexOf(directory)]
    },
  )
}
