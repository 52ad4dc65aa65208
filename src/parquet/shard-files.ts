/** Shard file removal (M25): takes the files of a deleted replica out of a storage root that no node shares. */

import type { AppliedState } from '../api/group.ts'
import { groupOfJob } from '../engine/tables/maintenance/definitions.ts'
import { isPerOwner, mayCollide } from '../engine/tables/maintenance/directories.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Callback, Disk } from '../storage/disk.ts'
import { eachInSeries, steps } from '../storage/steps.ts'
import type { ExportDestination } from './destinations/destination.ts'
import { findOwnerDirectories, isOfGroup, removeOwnerDirectory } from './owners/owner-directories.ts'
import { ARCHIVES_FOLDER } from './paths.ts'
import type { StorageRoot } from './storage-root.ts'
import { parseArchiveName } from './user-exports/archive-names.ts'

export interface ShardFilesOptions {
  readonly disk: Disk
  readonly root: StorageRoot
  readonly destination: ExportDestination
  readonly shard: AppliedState
  /** It knows the tables that a lagging shard does not. */
  readonly meta: AppliedState
  /** False once the node stops, which must not wait for a million directories. */
  readonly isWanted: () => boolean
}

export function removeShardFiles(options: ShardFilesOptions, done: Callback): void {
  const { destination, shard, meta } = options
  const all = [shard, meta].flatMap(({ tables }) =>
    [...tables.maintenance.directories].map(({ folder }) => folder),
  )
  const folders = [...new Set(all)].filter((folder) => isPerOwner(folder) && destination.has(folder))
  steps(
    [
      (next) => removeArchives(options, next),
      (next) => eachInSeries(folders, (folder, after) => removeOwners(options, folder, after), next),
    ],
    done,
  )
}

function removeOwners(
  { destination, shard, meta, isWanted }: ShardFilesOptions,
  folder: string,
  done: Callback,
): void {
  const remove = (path: string, next: Callback): void => {
    if (!isWanted()) return next(new Error('the node is stopping'))
    const empty = { folder: path, next: Number.POSITIVE_INFINITY, writing: -1, files: [], manifest: null }
    destination.reconcile(empty, (error) =>
      error === null ? removeOwnerDirectory(destination, folder, path, next) : next(error),
    )
  }
  // Another table may have taken over a path of one that was dropped.
  const others = [...meta.tables.maintenance.directories].filter(
    (one) => one.tableId !== 0 && one.folder !== folder,
  )
  const isOwn = (path: string): boolean =>
    isOfGroup(folder, path, shard.sharding) && !others.some((one) => mayCollide(one.folder, path))
  findOwnerDirectories(destination, folder, (error, paths) =>
    error === null ? eachInSeries(paths.filter(isOwn), remove, done) : done(error),
  )
}

function removeArchives({ disk, root, shard: { sharding } }: ShardFilesOptions, done: Callback): void {
  const isOwn = (name: string): boolean =>
    groupOfJob(parseArchiveName(name)?.job ?? 0, sharding.count) === sharding.group
  disk.list(`${root.path}/${ARCHIVES_FOLDER}`, (error, names) => {
    if (error !== null) return done(errorCode(error) === 'ENOENT' ? null : error)
    root.folder(ARCHIVES_FOLDER, (refused, folder) => {
      if (refused !== null) return done(refused)
      eachInSeries(names.filter(isOwn), (name, next) => root.clear(`${folder}/${name}`, next), done)
    })
  })
}
