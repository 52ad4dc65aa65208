/**
 * Judges at a start whether parts of the data folder are missing, by what the others say of them. A node that lost its
 * log would vote as if it were new, and a majority of such votes elects a leader without what was acknowledged. Pure.
 *
 * What must hold after a crash at any moment:
 * - a formed node has a log (bootstrap-driver.ts sees to it), and a node whose log has a term or an entry is formed;
 * - the log reaches back to what the store holds, and further on (R9; only durable entries are applied);
 * - the log's term is at least that of every entry it or the store holds.
 */
import type { FoundGroup } from '../storage/log/types.ts'
import { CorruptError } from '../storage/store/errors.ts'
import { MANIFEST_NAME } from '../storage/store/file-names.ts'
import { decodeManifest, EMPTY_MANIFEST } from '../storage/store/manifest.ts'
import { type FormationRecord, formedClusterId } from './bootstrap/bootstrap-record.ts'

export interface FolderParts {
  readonly formation: FormationRecord | null
  /** The newest entry that the store's manifest covers; 0, 0 without one. */
  readonly stored: { readonly index: number; readonly term: number }
  readonly log: FoundGroup
}

/** What is read of a data folder before its log: it is judged by that. */
export interface ReadParts {
  readonly formation: FormationRecord | null
  /** The bytes of the store's manifest; null: there is none. */
  readonly manifest: Buffer | null
}

/** What is missing in `folder`, as missingPart() says it, or the error of a damaged manifest; null: all is there. */
export function judgeFolder(
  folder: string,
  { formation, manifest }: ReadParts,
  log: FoundGroup,
): string | CorruptError | null {
  let stored = EMPTY_MANIFEST
  try {
    if (manifest !== null) stored = decodeManifest(manifest, `${folder}/store/${MANIFEST_NAME}`)
  } catch (error) {
    if (error instanceof CorruptError) return error
    throw error
  }
  return missingPart({ formation, stored, log })
}

/** What is missing, and how that is known: a path in the data folder, then a reason. Null: nothing. */
export function missingPart({ formation, stored, log }: FolderParts): string | null {
  const isFormed = formedClusterId(formation) !== ''
  const { hardState, install, firstIndex, lastIndex, lastTerm } = log
  // An unfinished install is redone from its record.
  const storedIndex = Math.max(stored.index, install?.index ?? 0)
  if (isFormed && !log.hasBegun) return 'log: this node is a member of a cluster, and its log is empty'
  if (storedIndex > lastIndex)
    return `log: it ends with entry ${lastIndex}, and the store holds entries up to ${storedIndex}`
  if (storedIndex < firstIndex - 1)
    return `store/manifest: the log begins with entry ${firstIndex}, and the store ends with ${storedIndex}`
  const term = Math.max(stored.term, lastTerm)
  if (hardState.term < term)
    return `log: it knows of term ${hardState.term}, and there are entries of ${term}`
  if (!isFormed && hardState.term > 0) return 'formation: the log is that of a member of a cluster'
  return null
}
