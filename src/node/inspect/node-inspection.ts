/**
 * Node inspection: reports what a data directory holds and everything that is wrong with it. It validates the parts as
 * startup does (node-storage.ts), and changes nothing.
 */
import { KvEngine } from '../../engine/engine.ts'
import { ENGINE_LEVEL } from '../../engine/level.ts'
import type { EngineStore } from '../../engine/state/store.ts'
import type { Member } from '../../protocol/members.ts'
import {
  type ApplyFailure,
  decodeFailures,
  isCrashLoop,
  TRACE_FILE,
  worstFailure,
} from '../../replica/apply-trace.ts'
import { decodeMeta } from '../../replica/durable/meta.ts'
import { type DirectoryIdentity, decodeIdentity, FORMAT_VERSION } from '../../storage/data-directory.ts'
import { CorruptError } from '../../storage/lsm/errors.ts'
import { MANIFEST_NAME } from '../../storage/lsm/file-names.ts'
import { EMPTY_MANIFEST, type Manifest, manifestSSTables, totalSize } from '../../storage/lsm/manifest.ts'
import {
  type BootstrapRecord,
  decodeBootstrapFile,
  NEWER_BOOTSTRAP_FILE,
} from '../bootstrap/bootstrap-record.ts'
import { missingPart } from '../missing-files.ts'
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
  readonly members: readonly Member[]
  readonly databases: readonly { readonly database: number; readonly keys: number }[]
  readonly tables: readonly { readonly name: string; readonly rows: number }[]
  /** The SQL databases, views, sequences and enums. */
  readonly objects: readonly { readonly kind: string; readonly name: string }[]
  /** The SQL lock table. */
  readonly locks: { readonly holders: number; readonly grants: number; readonly waiters: number }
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
  // A restore replays an archive, not the directory's log.
  const last = unfinished?.command === 'restore' ? Number.POSITIVE_INFINITY : parts.log.lastIndex
  const applyFailure = worstFailure(decodeFailures(readTrace(disk, folder), parts.store?.index ?? 0, last))
  if (applyFailure !== null && isCrashLoop(applyFailure)) {
    const { index, command, count } = applyFailure
    const where = `entry ${index}${command === 0 ? '' : `, most recently at command ${command}`}`
    findings.add(
      'log',
      'crashing',
      `${folder}/log`,
      0,
      `crashed or hung ${count} times while applying ${where}`,
    )
  }
  return { folder, identity, findings, applyFailure, ...parts }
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
): Inspection<Pick<NodeReport, 'formation' | 'log' | 'store'>> {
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
  const before = findings.count
  const manifest = readManifest(disk, `${folder}/store`, log.install?.manifest ?? null, findings)
  const isManifestRead = findings.count === before
  const store = manifest === null ? null : storeReport(manifest, `${folder}/store/${MANIFEST_NAME}`, findings)
  if (manifest !== null) yield* inspectSSTables(disk, `${folder}/store`, manifest, findings)
  // A damaged part is no evidence about the other parts.
  if (log.isWhole && isManifestRead) {
    const missing = missingPart({ bootstrap: formation, stored: manifest ?? EMPTY_MANIFEST, log })
    if (missing !== null) addMissing(folder, missing, findings)
  }
  return { formation, log, store }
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
  if (findings.list.some((finding) => finding.part === part)) return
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
