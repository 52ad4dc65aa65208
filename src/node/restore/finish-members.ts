/**
 * Finishes an interrupted restore of several initial members. All their directories are complete before the first is
 * marked as finished, so if the restore ended between the first and the last mark, only the marks are missing.
 */
import { stateFigures } from '../../engine/state-figures.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import { finished, type Identity, readIdentity, writeIdentity } from '../../storage/data-folder.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import { inTurn } from '../../storage/steps.ts'
import { decodeManifest } from '../../storage/store/manifest.ts'
import { readManifestFile } from '../../storage/store/manifest-file.ts'
import { clusterIdOf, decodeFormationFile, formedClusterId } from '../bootstrap/bootstrap-record.ts'

interface Founder {
  readonly folder: string
  readonly identity: Identity | null
  /** '' if the restore did not get that far. */
  readonly clusterId: string
}

/** If one member is finished and others are not, finishes them and gives true. Otherwise changes nothing. */
export function finishFounders(disk: Disk, folders: readonly string[], done: Callback<boolean>): void {
  const founders: Founder[] = []
  const read = (folder: string, next: Callback): void =>
    readProgress(disk, folder, (error, founder) => {
      founders.push(founder)
      next(error)
    })
  inTurn(folders, read, (error) => {
    const whole = founders.find(({ identity }) => identity?.unfinished === null)
    if (error !== null || whole === undefined || whole.clusterId === '') return done(error, false)
    const others = founders.filter(({ identity }) => identity?.unfinished?.command === 'restore')
    if (others.length === 0 || others.some(({ clusterId }) => clusterId !== whole.clusterId))
      return done(null, false)
    const finish = ({ folder, identity }: Founder, next: Callback): void =>
      identity === null ? next(null) : writeIdentity(disk, folder, finished(identity), next)
    inTurn(others, finish, (failure) => done(failure, failure === null))
  })
}

function readProgress(disk: Disk, folder: string, done: Callback<Founder>): void {
  readIdentity(disk, folder, (error, identity) => {
    if (error !== null) return done(error, { folder, identity: null, clusterId: '' })
    readFileIfPresent(disk, `${folder}/formation`, (failure, bytes) => {
      const record = bytes === null ? null : decodeFormationFile(bytes)
      const clusterId = typeof record === 'string' ? '' : formedClusterId(record)
      done(failure, { folder, identity, clusterId })
    })
  })
}

/** The state of a restored member that has never run. */
export interface FoundState {
  readonly clusterId: string
  /** The last entry of the old cluster that the state includes. */
  readonly index: number
  readonly revision: number
  readonly keys: number
  readonly rows: number
  readonly names: readonly string[]
}

export function readFounder(disk: Disk, folder: string, done: Callback<FoundState>): void {
  readManifestFile(disk, `${folder}/store`, (error, bytes) => {
    if (error !== null || bytes === null)
      return done(error ?? new Error(`${folder} has no manifest`), undefined as never)
    const { index, meta } = decodeManifest(bytes)
    const { members, engine } = decodeMeta(meta)
    const { keys, rows, revision } = stateFigures(engine)
    const names = members.map(({ name }) => name)
    done(null, { clusterId: clusterIdOf(members), index: index - 1, revision, keys, rows, names })
  })
}
