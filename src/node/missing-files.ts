/**
 * Startup check for missing parts of the data directory, using what the other parts imply. A node that lost its log
 * would vote as if it were new, and a majority of such votes could elect a leader that lacks acknowledged writes. There
 * is no I/O here.
 *
 * These invariants hold after a crash at any moment:
 * - a bootstrapped node has a log (bootstrap-driver.ts), and a node whose log has a term or an entry is bootstrapped;
 * - the log starts no later, and ends no earlier, than the store's state (R9; only durable entries are applied);
 * - the log's term is at least that of every entry in the log or the store.
 */

import { CorruptError } from '../storage/lsm/errors.ts'
import { MANIFEST_NAME } from '../storage/lsm/file-names.ts'
import { decodeManifest, EMPTY_MANIFEST } from '../storage/lsm/manifest.ts'
import type { FoundGroup } from '../storage/wal/types.ts'
import { type BootstrapRecord, bootstrappedClusterId } from './bootstrap/bootstrap-record.ts'

export interface DirectoryParts {
  readonly bootstrap: BootstrapRecord | null
  /** The newest entry that the store's manifest covers; 0, 0 without one. */
  readonly stored: { readonly index: number; readonly term: number }
  readonly log: FoundGroup
}

/** The parts of a data directory that are read before the log, and against which the log is checked. */
export interface PartsBeforeLog {
  readonly bootstrap: BootstrapRecord | null
  /** The bytes of the store's manifest; null: there is none. */
  readonly manifest: Buffer | null
}

/** Returns the result of missingPart(), or the error of a damaged manifest. Null if nothing is missing. */
export function checkDirectory(
  folder: string,
  { bootstrap, manifest }: PartsBeforeLog,
  log: FoundGroup,
): string | CorruptError | null {
  let stored = EMPTY_MANIFEST
  try {
    if (manifest !== null) stored = decodeManifest(manifest, `${folder}/store/${MANIFEST_NAME}`)
  } catch (error) {
    if (error instanceof CorruptError) return error
    throw error
  }
  return missingPart({ bootstrap, stored, log })
}

/** The missing path within the data directory, followed by the evidence; null if nothing is missing. */
export function missingPart({ bootstrap, stored, log }: DirectoryParts): string | null {
  const isFormed = bootstrappedClusterId(bootstrap) !== ''
  const { hardState, install, firstIndex, lastIndex, lastTerm } = log
  // An unfinished install is redone from its record.
  const storedIndex = Math.max(stored.index, install?.index ?? 0)
  if (isFormed && !log.hasBegun) return 'log: this node is a cluster member, but its log is empty'
  if (storedIndex > lastIndex)
    return `log: the log ends at entry ${lastIndex}, but the store contains entries up to ${storedIndex}`
  if (storedIndex < firstIndex - 1)
    return `store/manifest: the log starts at entry ${firstIndex}, but the store ends at entry ${storedIndex}`
  const term = Math.max(stored.term, lastTerm)
  if (hardState.term < term)
    return `log: the log records term ${hardState.term}, but there are entries from term ${term}`
  if (!isFormed && hardState.term > 0)
    return 'formation: the log belongs to a cluster member, but the bootstrap state is missing'
  return null
}
