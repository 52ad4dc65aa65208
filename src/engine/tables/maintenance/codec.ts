/** Codec for the storages, jobs and export directories in the saved state. Fields follow their interfaces' order. */
import type { ByteReader } from '../../../lib/byte-reader.ts'
import type { ByteWriter } from '../../../lib/byte-writer.ts'
import {
  type ExportDirectory,
  isTask,
  isUnfinished,
  type StorageDefinition,
  type TableJob,
  type TableJobState,
} from './definitions.ts'

/** The positions in these lists are part of the format. */
const STATES: readonly TableJobState[] = ['queued', 'running', 'completed', 'failed', 'cancelled', 'skipped']
const KINDS = ['flush', 'cleanup', 'schema', 'compact', 'backup', 'user_export'] as const
/** Added to the state of a job whose cause follows it. */
const HAS_CAUSE = 0x80

export function writeStorage(writer: ByteWriter, storage: StorageDefinition): void {
  const { name, title, description, folder, sharedTemplate, userTemplate } = storage
  for (const text of [name, title, description, folder, sharedTemplate, userTemplate]) writer.text(text)
  writer.u64(storage.createdMs)
  writer.u64(storage.updatedMs)
}

export function readStorage(reader: ByteReader): StorageDefinition {
  return {
    name: reader.text(),
    title: reader.text(),
    description: reader.text(),
    folder: reader.text(),
    sharedTemplate: reader.text(),
    userTemplate: reader.text(),
    createdMs: reader.u64(),
    updatedMs: reader.u64(),
  }
}

export function writeJob(writer: ByteWriter, job: TableJob): void {
  writer.u64(job.number)
  writer.u8(KINDS.indexOf(job.kind))
  writer.u8(STATES.indexOf(job.state) + (job.cause === undefined ? 0 : HAS_CAUSE))
  if (job.cause !== undefined) writer.bytes(job.cause)
  writer.u32(job.tableId)
  for (const text of [job.namespace, job.table, job.folder]) writer.text(text)
  for (const count of [job.file + 1, job.files, job.rows]) writer.u64(count)
  writer.text(job.message)
  writer.text(job.node)
  writer.list(job.holders, (holder) => writer.text(holder))
  for (const ms of [job.createdMs, job.startedMs, job.updatedMs]) writer.u64(ms)
  // The two share one field, because only an unfinished job has a target count of changes.
  writer.u64(isUnfinished(job) ? job.changes : job.finishedMs)
  if (isTask(job)) writer.text(job.parameters)
  if (job.kind !== 'user_export') return
  writer.text(job.owner)
  writer.u64(job.archive?.bytes ?? 0)
  writer.u32(job.archive?.checksum ?? 0)
}

export function readJob(reader: ByteReader): TableJob {
  const job = {
    number: reader.u64(),
    kind: KINDS[reader.u8()] as TableJob['kind'],
    ...readState(reader),
    tableId: reader.u32(),
    namespace: reader.text(),
    table: reader.text(),
    folder: reader.text(),
    file: reader.u64() - 1,
    files: reader.u64(),
    rows: reader.u64(),
    message: reader.text(),
    node: reader.text(),
    holders: reader.list(() => reader.text()),
    createdMs: reader.u64(),
    startedMs: reader.u64(),
    updatedMs: reader.u64(),
  }
  const last = reader.u64()
  const parameters = isTask(job) ? reader.text() : ''
  const isExport = job.kind === 'user_export'
  const owner = isExport ? reader.text() : ''
  const [bytes, checksum] = isExport ? [reader.u64(), reader.u32()] : [0, 0]
  const task = { parameters, owner, archive: bytes === 0 ? null : { bytes, checksum } }
  return isUnfinished(job)
    ? { ...job, ...task, changes: last, finishedMs: 0 }
    : { ...job, ...task, changes: 0, finishedMs: last }
}

function readState(reader: ByteReader): Pick<TableJob, 'state' | 'cause'> {
  const byte = reader.u8()
  const state = STATES[byte % HAS_CAUSE] as TableJobState
  return byte < HAS_CAUSE ? { state } : { state, cause: Buffer.from(reader.bytes()) }
}

export function writeExportDirectory(writer: ByteWriter, directory: ExportDirectory): void {
  writer.text(directory.folder)
  writer.text(directory.storage)
  writer.u32(directory.tableId)
  const { version, first, next, files, rows, seq, changes, createdMs, updatedMs } = directory
  for (const number of [version, first, next, files, rows, seq, changes, createdMs, updatedMs])
    writer.u64(number)
}

export function readExportDirectory(reader: ByteReader): ExportDirectory {
  return {
    folder: reader.text(),
    storage: reader.text(),
    tableId: reader.u32(),
    version: reader.u64(),
    first: reader.u64(),
    next: reader.u64(),
    files: reader.u64(),
    rows: reader.u64(),
    seq: reader.u64(),
    changes: reader.u64(),
    createdMs: reader.u64(),
    updatedMs: reader.u64(),
  }
}
