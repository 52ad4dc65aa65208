/**
 * Node inspection: reports what a data directory holds and everything that is wrong with it. It validates the parts as
 * startup does (node-storage.ts), and changes nothing.
 */

import { KvEngine } from '../../engine/engine.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { EngineStore } from '../../engine/state/store.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Member } from '../../protocol/members.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import {
  type ApplyFailure,
  decodeFailures,
  entryText,
  inShard,
  isCrashLoop,
  TRACE_FILE,
  worstFailure,
} from '../../replica/apply-trace.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import {
  type DirectoryIdentity,
  decodeIdentity,
  FORMAT_VERSION,
  groupFolder,
} from '../../storage/data-directory.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { MANIFEST_NAME } from '../../storage/lsm/file-names.ts'
import { EMPTY_MANIFEST, type Manifest, manifestSSTables, totalSize } from '../../storage/lsm/manifest.ts'
import type { FoundGroup } from '../../storage/wal/types.ts'
import {
  type BootstrapRecord,
  decodeBootstrapFile,
  NEWER_BOOTSTRAP_FILE,
} from '../bootstrap/bootstrap-record.ts'
import { ALL_GROUPS, missingPart } from '../missing-files.ts'
import {
  type DataDirectoryPart,
  type InspectedDisk,
  type Inspection,
  InspectionFindings,
} from './findings.ts'
import { inspectLog, type LogReport } from './log-inspection.ts'
import { inspectSSTables, readManifest, readWhole } from './store-inspection.ts'

/** The state in the store's manifest. The next start applies the later log entries on top of it. */
export interface StoreReport {
  /** The last entry in it. */
  readonly index: number
  readonly term: number
  readonly files: number
  readonly bytes: number
  readonly revision: number
  /** The number of the last catalog record; 0 without shards. */
  readonly catalogVersion: number
  readonly members: readonly Member[]
  readonly databases: readonly { readonly database: number; readonly keys: number }[]
  readonly tables: readonly { readonly name: string; readonly rows: number }[]
  /** The SQL databases, views, sequences and enums. */
  readonly objects: readonly { readonly kind: string; readonly name: string }[]
  /** The SQL lock table. */
  readonly locks: { readonly holders: number; readonly grants: number; readonly waiters: number }
}

/** A live replica of a shard. */
export interface InspectedShard {
  readonly group: number
  readonly log: FoundGroup
  readonly store: StoreReport | null
  readonly applyFailure: ApplyFailure | null
}

export interface NodeReport {
  readonly folder: string
  /** Null if it is missing or damaged, which a finding reports. */
  readonly identity: DirectoryIdentity | null
  readonly formation: BootstrapRecord | null
  readonly log: LogReport
  readonly store: StoreReport | null
  /** R21: an entry at which earlier processes ended. It is a finding only when that happened repeatedly. */
  readonly applyFailure: ApplyFailure | null
  readonly shards: readonly InspectedShard[]
  readonly findings: InspectionFindings
}

export function* inspectNode(disk: InspectedDisk, folder: string): Inspection<NodeReport> {
  const findings = new InspectionFindings(folder)
  const path = `${folder}/IDENTITY`
  const identity = inFile(disk, path, 'identity', findings, (bytes) => {
    const found = bytes === null ? null : decodeIdentity(bytes)
    if (bytes === null) return 'the file does not exist'
    if (found === null) return 'its checksum does not match'
    if (found.formatVersion <= FORMAT_VERSION) return found
    throw new CorruptError(path, 0, `unknown format version ${found.formatVersion}`, true)
  })
  const unfinished = identity?.unfinished ?? null
  if (unfinished !== null)
    findings.add('identity', 'unfinished', path, 0, `'kvorum ${unfinished.command}' did not finish`)
  // Any other problem of an unfinished directory is a consequence of that.
  const parts = yield* inspectParts(
    disk,
    folder,
    unfinished === null ? findings : new InspectionFindings(folder),
  )
  const failureOf = ({ group, log, store }: Omit<InspectedShard, 'applyFailure'>): ApplyFailure | null => {
    // A restore replays an archive, not the directory's log.
    const last = unfinished?.command === 'restore' ? Number.POSITIVE_INFINITY : log.lastIndex
    const failure = worstFailure(
      decodeFailures(readTrace(disk, groupFolder(folder, group)), store?.index ?? 0, last),
    )
    if (failure === null || !isCrashLoop(failure)) return failure
    const { command, count } = failure
    const entry = entryText(inShard(failure, group))
    const where = `${entry}${command === 0 ? '' : `, most recently at command ${command}`}`
    findings.add(
      'log',
      'crashing',
      `${folder}/log`,
      0,
      `crashed or hung ${count} times while applying ${where}`,
    )
    return failure
  }
  const applyFailure = failureOf({ ...parts, group: META_GROUP })
  const shards = parts.shards.map((shard) => ({ ...shard, applyFailure: failureOf(shard) }))
  return { folder, identity, findings, applyFailure, ...parts, shards }
}

/** A node starts without its trace, so one that cannot be read is no finding. */
function readTrace(disk: InspectedDisk, folder: string): Buffer | null {
  try {
    return readWhole(disk, `${folder}/${TRACE_FILE}`)
  } catch {
    return null
  }
}

function* inspectParts(
  disk: InspectedDisk,
  folder: string,
  findings: InspectionFindings,
): Inspection<
  Pick<NodeReport, 'formation' | 'log' | 'store'> & { shards: Omit<InspectedShard, 'applyFailure'>[] }
> {
  const formation = inFile(disk, `${folder}/formation`, 'formation', findings, (bytes) =>
    bytes === null ? null : decodeBootstrapFile(bytes),
  )
  const log = yield* inspectLog(disk, `${folder}/log`, findings)
  if (log.engineLevel > ENGINE_LEVEL)
    findings.add(
      'log',
      'newer',
      `${folder}/log`,
      0,
      `cluster version ${log.engineLevel} requires a newer version of Kvorum`,
    )
  const store = yield* inspectStore(disk, { folder, formation, log, findings }, META_GROUP)
  const shards = []
  const isSharded =
    (formation?.shards ?? 0) > 0 || ALL_GROUPS.some((group) => log.found(group).replica !== null)
  for (const group of isSharded ? ALL_GROUPS.slice(1) : []) {
    const found = log.found(group)
    const exists = found.replica === null ? hasStore(disk, folder, group) : !found.replica.isDeleted
    if (exists)
      shards.push({
        group,
        log: found,
        store: yield* inspectStore(disk, { folder, formation, log, findings }, group),
      })
  }
  return { formation, log, store, shards }
}

function* inspectStore(
  disk: InspectedDisk,
  { folder, formation, log, findings }: Pick<NodeReport, 'folder' | 'formation' | 'log' | 'findings'>,
  group: number,
): Inspection<StoreReport | null> {
  const path = `${groupFolder(folder, group)}/store`
  const found = log.found(group)
  const before = findings.count
  const manifest = readManifest(disk, path, found.install?.manifest ?? null, findings)
  const isManifestRead = findings.count === before
  const store = manifest === null ? null : storeReport(manifest, `${path}/${MANIFEST_NAME}`, findings)
  if (manifest !== null) yield* inspectSSTables(disk, path, manifest, findings)
  // A damaged part is no evidence about the other parts.
  if (log.isWhole && isManifestRead) {
    const stored = hasStore(disk, folder, group) ? (manifest ?? EMPTY_MANIFEST) : null
    const missing = missingPart({ group, bootstrap: formation, stored, log: found })
    if (missing !== null) addMissing(folder, missing, findings)
  }
  return store
}

/** Any error other than a missing directory is reported when the manifest is read. */
function hasStore(disk: InspectedDisk, folder: string, group: number): boolean {
  try {
    disk.list(`${groupFolder(folder, group)}/store`)
    return true
  } catch (error) {
    return errorCode(error) !== 'ENOENT'
  }
}

/** `decode` returns a string to say what is wrong with the bytes. */
function inFile<T extends object>(
  disk: InspectedDisk,
  path: string,
  part: DataDirectoryPart,
  findings: InspectionFindings,
  decode: (bytes: Buffer | null) => T | string | null,
): T | null {
  try {
    const bytes = readWhole(disk, path)
    const found = decode(bytes)
    if (typeof found !== 'string') return found
    const kind = bytes === null ? 'missing' : found.startsWith(NEWER_BOOTSTRAP_FILE) ? 'newer' : 'damaged'
    findings.add(part, kind, path, 0, found)
  } catch (error) {
    findings.addError(part, path, 0, error)
  }
  return null
}

/** `missing` has the form 'PATH: evidence'. */
function addMissing(folder: string, missing: string, findings: InspectionFindings): void {
  const end = missing.indexOf(': ')
  const path = missing.slice(0, end)
  const part = path === 'log' || path === 'formation' ? path : 'manifest'
  // A file that was found damaged is not reported twice.
  if (findings.list.some((finding) => finding.part === part && finding.file.startsWith(path))) return
  findings.add(part, 'missing', `${folder}/${path}`, 0, missing.slice(end + 2))
}

const NO_ROWS: EngineStore = { get: () => null, range: () => [], put: () => {}, dropRange: () => {} }

function storeReport(manifest: Manifest, path: string, findings: InspectionFindings): StoreReport | null {
  const files = manifestSSTables(manifest)
  try {
    const { members, engine: state } = decodeMeta(manifest.meta)
    const engine = new KvEngine(NO_ROWS)
    engine.load(state)
    const { tables } = engine
    const { holders, grants, waiters } = engine.locks.stats
    return {
      index: manifest.index,
      term: manifest.term,
      files: files.length,
      bytes: totalSize(files),
      revision: engine.revision,
      catalogVersion: engine.sharding.version,
      members,
      databases: engine.keyspace().map(({ database, keys }) => ({ database, keys })),
      tables: tables.definitions.tables.map(({ id, namespace, name }) => ({
        name: `${namespace}.${name}`,
        rows: tables.rowsOf(id),
      })),
      objects: tables.definitions.objects.map(({ kind, namespace, name }) => ({
        kind,
        name: namespace === '' ? name : `${namespace}.${name}`,
      })),
      locks: { holders, grants, waiters },
    }
  } catch (error) {
    findings.addError('manifest', path, 0, error)
    return null
  }
}
