/**
 * Finishes an interrupted restore of several initial members. All their directories are complete before the first is
 * marked as finished, so if the restore ended between the first and the last mark, only the marks are missing.
 */
import { summarizeGroups, summarizeState } from '../../engine/state-summary.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import { readFileIfPresent } from '../../storage/atomic-file.ts'
import {
  type DirectoryIdentity,
  finished,
  readIdentity,
  writeIdentity,
} from '../../storage/data-directory.ts'
import type { Callback, Disk } from '../../storage/disk.ts'
import { decodeManifest } from '../../storage/lsm/manifest.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { bootstrappedClusterId, clusterIdOf, decodeBootstrapFile } from '../bootstrap/bootstrap-record.ts'
import { readManifests } from '../missing-files.ts'

interface InitialMember {
  readonly folder: string
  readonly identity: DirectoryIdentity | null
  /** '' if the restore did not get that far. */
  readonly clusterId: string
}

/** If one member is finished and others are not, finishes them and gives true. Otherwise changes nothing. */
export function finishInitialMembers(disk: Disk, folders: readonly string[], done: Callback<boolean>): void {
  const members: InitialMember[] = []
  const read = (folder: string, next: Callback): void =>
    readProgress(disk, folder, (error, member) => {
      if (error === null) members.push(member)
      next(error)
    })
  eachInSeries(folders, read, (error) => {
    const whole = members.find(({ identity }) => identity?.unfinished === null)
    if (error !== null || whole === undefined || whole.clusterId === '') return done(error, false)
    const others = members.filter(({ identity }) => identity?.unfinished?.command === 'restore')
    if (others.length === 0 || others.some(({ clusterId }) => clusterId !== whole.clusterId))
      return done(null, false)
    const finish = ({ folder, identity }: InitialMember, next: Callback): void =>
      identity === null ? next(null) : writeIdentity(disk, folder, finished(identity), next)
    eachInSeries(others, finish, (failure) => done(failure, failure === null))
  })
}

function readProgress(disk: Disk, folder: string, done: Callback<InitialMember>): void {
  readIdentity(disk, folder, (error, identity) => {
    if (error !== null) return done(error, undefined)
    readFileIfPresent(disk, `${folder}/formation`, (failure, bytes) => {
      if (failure !== null) return done(failure, undefined)
      const record = bytes === null ? null : decodeBootstrapFile(bytes)
      const clusterId = typeof record === 'string' ? '' : bootstrappedClusterId(record)
      done(null, { folder, identity, clusterId })
    })
  })
}

/** The state of a restored cluster that has never run. */
export interface InitialState {
  readonly clusterId: string
  /** The last entry of the old cluster that the state includes. */
  readonly index: number
  readonly revision: number
  readonly keys: number
  readonly rows: number
  readonly names: readonly string[]
  readonly shards: number
}

export function readInitialState(disk: Disk, folders: readonly string[], done: Callback<InitialState>): void {
  const files = new Map<number, Buffer | null>()
  const read = (folder: string, next: Callback): void =>
    readManifests(disk, folder, (error, found) => {
      if (error === null) for (const [group, bytes] of found) files.set(group, bytes)
      next(error)
    })
  eachInSeries(folders, read, (error) => {
    const manifests = [...files.values()].flatMap((bytes) => (bytes === null ? [] : decodeManifest(bytes)))
    const [first] = manifests
    if (error !== null || first === undefined)
      return done(error ?? new Error(`${folders[0]} has no manifest`), undefined)
    const { members } = decodeMeta(first.meta)
    const { keys, rows, revision } = summarizeGroups(
      manifests.map(({ meta }) => summarizeState(decodeMeta(meta).engine)),
    )
    const names = members.map(({ name }) => name)
    done(null, {
      clusterId: clusterIdOf(members, manifests.length - 1),
      index: first.index - 1,
      revision,
      keys,
      rows,
      names,
      shards: manifests.length - 1,
    })
  })
}
