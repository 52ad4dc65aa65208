/**
 * Startup check for missing parts of the data directory, using what the other parts imply. A node that lost its log
 * would vote as if it were new, and a majority of such votes could elect a leader that lacks acknowledged writes.
 *
 * These invariants hold after a crash at any moment:
 * - a bootstrapped node has a log (bootstrap-driver.ts), and a node whose log has a term or an entry is bootstrapped;
 * - the log starts no later, and ends no earlier, than the store's state (R9; only durable entries are applied);
 * - the log's term is at least that of every entry in the log or the store;
 * - a live replica of a shard has a directory, and a shard that has a manifest has a record in the log (M25).
 */

import { errorCode } from '../lib/coded-error.ts'
import { META_GROUP, SHARDS_MAX } from '../protocol/shards.ts'
import { groupFolder } from '../storage/data-directory.ts'
import type { Callback, Disk } from '../storage/disk.ts'
import { orCorrupt } from '../storage/lsm/errors.ts'
import { MANIFEST_NAME } from '../storage/lsm/file-names.ts'
import { decodeManifest, EMPTY_MANIFEST } from '../storage/lsm/manifest.ts'
import { readManifestFile } from '../storage/lsm/manifest-file.ts'
import { eachInSeries } from '../storage/steps.ts'
import type { FoundGroup } from '../storage/wal/types.ts'
import { type BootstrapRecord, bootstrappedClusterId } from './bootstrap/bootstrap-record.ts'

/** The meta group and every possible shard. */
export const ALL_GROUPS: readonly number[] = Array.from({ length: SHARDS_MAX + 1 }, (_, group) => group)

export interface DirectoryParts {
  /** Default: the meta group. */
  readonly group?: number
  readonly bootstrap: BootstrapRecord | null
  /** The newest entry that the store's manifest covers; 0, 0 without one; null without the store's directory. */
  readonly stored: { readonly index: number; readonly term: number } | null
  readonly log: FoundGroup
}

/** The parts of a data directory that are read before the log, and against which the log is checked. */
export interface PartsBeforeLog {
  readonly bootstrap: BootstrapRecord | null
  /** The manifest of each group whose store has a directory; null if that has none. */
  readonly manifests: ReadonlyMap<number, Buffer | null>
}

export function readManifests(disk: Disk, folder: string, done: Callback<PartsBeforeLog['manifests']>): void {
  const manifests = new Map<number, Buffer | null>()
  const read = (group: number, next: Callback): void => {
    const store = `${groupFolder(folder, group)}/store`
    disk.entry(store, (error, _) => {
      if (error !== null) return next(errorCode(error) === 'ENOENT' ? null : error)
      readManifestFile(disk, store, (failure, bytes) => {
        if (failure === null) manifests.set(group, bytes)
        next(failure)
      })
    })
  }
  disk.list(`${folder}/shards`, (error, names) => {
    if (error !== null && errorCode(error) !== 'ENOENT') return done(error, manifests)
    const groups = ALL_GROUPS.filter(
      (group) => group === META_GROUP || (error === null && names.includes(`${group}`)),
    )
    eachInSeries(groups, read, (failure) => done(failure, manifests))
  })
}

/** Returns the first result of missingPart(), or the error of a damaged manifest. Null if nothing is missing. */
export function checkDirectory(
  folder: string,
  { bootstrap, manifests }: PartsBeforeLog,
  found: (group: number) => FoundGroup,
): string | Error | null {
  for (const group of ALL_GROUPS) {
    const log = found(group)
    // Startup finishes an interrupted deletion.
    if (log.replica?.isDeleted) continue
    const bytes = manifests.get(group)
    const path = `${groupFolder(folder, group)}/store/${MANIFEST_NAME}`
    const stored = bytes == null ? EMPTY_MANIFEST : orCorrupt(() => decodeManifest(bytes, path))
    if (stored instanceof Error) return stored
    const missing = missingPart({ group, bootstrap, stored: bytes === undefined ? null : stored, log })
    if (missing !== null) return missing
  }
  return null
}

/** The missing path within the data directory, followed by the evidence; null if nothing is missing. */
export function missingPart({ group = META_GROUP, bootstrap, stored, log }: DirectoryParts): string | null {
  const isFormed = bootstrappedClusterId(bootstrap) !== ''
  const { hardState, install, firstIndex, lastIndex, lastTerm, replica } = log
  const [store, theLog] =
    group === META_GROUP ? ['store', 'the log'] : [`shards/${group}/store`, `the log of shard ${group}`]
  // An unfinished install is redone from its record.
  const storedIndex = Math.max(stored?.index ?? 0, install?.index ?? 0)
  if (isFormed && !log.hasBegun) return 'log: this node is a cluster member, but its log is empty'
  if (replica !== null && stored === null) return `${store}: the log records a replica of shard ${group}`
  if (storedIndex > lastIndex)
    return `log: ${theLog} ends at entry ${lastIndex}, but the store contains entries up to ${storedIndex}`
  if (storedIndex < firstIndex - 1)
    return `${store}/manifest: ${theLog} starts at entry ${firstIndex}, but the store ends at entry ${storedIndex}`
  const term = Math.max(stored?.term ?? 0, lastTerm)
  if (hardState.term < term)
    return `log: ${theLog} records term ${hardState.term}, but there are entries from term ${term}`
  if (!isFormed && hardState.term > 0)
    return 'formation: the log belongs to a cluster member, but the bootstrap state is missing'
  return null
}
