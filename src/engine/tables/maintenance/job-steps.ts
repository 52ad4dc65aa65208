/**
 * Job steps: the state transitions of a job, and their encoding in the log. The leader, which does the work, and KILL
 * JOB propose them. A step applies only if the job is unchanged, so a deposed leader changes nothing (Q17).
 */
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import type { TableJobState } from './definitions.ts'

/** The metadata of a committed file. Its row in the store has the same encoding. */
export interface ExportFileInfo {
  readonly number: number
  readonly bytes: number
  /** CRC-32 of the whole file. */
  readonly checksum: number
  readonly rows: number
  readonly lowestSeq: number
  readonly highestSeq: number
  readonly schemaVersion: number
  readonly createdMs: number
  /** Column statistics by column id, as JSON for manifest.json. */
  readonly stats: string
}

/** Which of the previously committed files remain after a step. */
export interface RemainingFiles {
  /** Files below this number are removed, since newer ones hold all live rows; 0 = none are removed. */
  readonly first: number
  /** The number of remaining files, and of their rows. */
  readonly files: number
  readonly rows: number
}

export const ALL_REMAIN: RemainingFiles = { first: 0, files: 0, rows: 0 }

/** The change to the files of one owner in a USER table. */
export interface OwnerStep {
  readonly owner: string
  /** The owner's state when the step was made: the exported `_seq` (0: no files), and the unexported changes. */
  readonly before: number
  readonly unwritten: number
  /** Null: there was nothing to write. */
  readonly file: ExportFileInfo | null
  /** The `_seq` up to which the owner's changes are now exported. */
  readonly seq: number
  /** All of those unexported changes were written. */
  readonly isAll: boolean
  readonly left: RemainingFiles
}

export type JobStep =
  /** `node` takes over the job and gets the number of the first file. `folder` applies if the table has none yet. */
  | { readonly kind: 'take'; readonly job: number; readonly node: string; readonly folder: string }
  /** Commits a file that is on a majority of the nodes, namely `holders`. */
  | {
      readonly kind: 'enter'
      readonly job: number
      readonly file: ExportFileInfo
      /** The `_seq` up to which all changes are now exported. */
      readonly seq: number
      /** The table's change count if this file completes the flush; otherwise -1. */
      readonly changes: number
      readonly holders: readonly string[]
      readonly left: RemainingFiles
    }
  /** Completes the flush without another file. */
  | {
      readonly kind: 'none'
      readonly job: number
      readonly file: number
      readonly seq: number
      readonly changes: number
      readonly left: RemainingFiles
    }
  /** `file` is the file that the job was writing, or -1 for any. An empty `message` keeps the job's message. */
  | {
      readonly kind: 'end'
      readonly job: number
      readonly file: number
      readonly state: EndState
      readonly message: string
      /** As in TableJob. */
      readonly cause?: Buffer
    }
  /** Commits the files of several owners, which share one number. They are on `holders`, as in `enter`. */
  | {
      readonly kind: 'owners'
      readonly job: number
      readonly file: number
      /** As in `enter`: the change count if this is the last such step; otherwise -1. */
      readonly changes: number
      readonly holders: readonly string[]
      readonly owners: readonly OwnerStep[]
    }
  /** Q22: how far the build of an index has got. */
  | {
      readonly kind: 'progress'
      readonly job: number
      readonly phase: string
      readonly done: number
      readonly total: number
    }

export type EndState = Extract<TableJobState, 'completed' | 'failed' | 'cancelled' | 'skipped'>

/** The positions in these lists are part of the log format. */
const KINDS = ['take', 'enter', 'none', 'end', 'owners', 'progress'] as const
export const END_STATES: readonly EndState[] = ['completed', 'failed', 'cancelled', 'skipped']

export function encodeStep(step: JobStep): Buffer {
  const writer = new ByteWriter()
  writer.u8(KINDS.indexOf(step.kind))
  writer.u64(step.job)
  switch (step.kind) {
    case 'take':
      writer.text(step.node)
      writer.text(step.folder)
      break
    case 'enter':
      writer.raw(encodeFile(step.file))
      writer.u64(step.seq)
      writer.u64(step.changes + 1)
      writer.list(step.holders, (holder) => writer.text(holder))
      writeLeft(writer, step.left)
      break
    case 'none':
      for (const number of [step.file, step.seq, step.changes]) writer.u64(number)
      writeLeft(writer, step.left)
      break
    case 'end':
      writer.u64(step.file + 1)
      writer.u8(END_STATES.indexOf(step.state))
      writer.text(step.message)
      if (step.cause !== undefined) writer.raw(step.cause)
      break
    case 'owners':
      writer.u64(step.file)
      writer.u64(step.changes + 1)
      writer.list(step.holders, (holder) => writer.text(holder))
      writer.list(step.owners, (owner) => writeOwner(writer, owner))
      break
    case 'progress':
      writer.text(step.phase)
      writer.u64(step.done)
      writer.u64(step.total)
  }
  return writer.finish()
}

export function decodeStep(bytes: Buffer): JobStep {
  const reader = new ByteReader(bytes)
  const kind = KINDS[reader.u8()] as JobStep['kind']
  const job = reader.u64()
  switch (kind) {
    case 'take':
      return { kind, job, node: reader.text(), folder: reader.text() }
    case 'enter': {
      const file = readFile(reader)
      const seq = reader.u64()
      const changes = reader.u64() - 1
      return {
        kind,
        job,
        file,
        seq,
        changes,
        holders: reader.list(() => reader.text()),
        left: readLeft(reader),
      }
    }
    case 'none': {
      const [file, seq, changes] = [reader.u64(), reader.u64(), reader.u64()]
      return { kind, job, file, seq, changes, left: readLeft(reader) }
    }
    case 'end': {
      const file = reader.u64() - 1
      const step = { kind, job, file, state: END_STATES[reader.u8()] as EndState, message: reader.text() }
      const cause = reader.rest()
      return cause.length === 0 ? step : { ...step, cause: Buffer.from(cause) }
    }
    case 'owners': {
      const [file, changes] = [reader.u64(), reader.u64() - 1]
      const holders = reader.list(() => reader.text())
      return { kind, job, file, changes, holders, owners: reader.list(() => readOwner(reader)) }
    }
    case 'progress':
      return { kind, job, phase: reader.text(), done: reader.u64(), total: reader.u64() }
  }
}

function writeOwner(writer: ByteWriter, { owner, file, isAll, left, ...numbers }: OwnerStep): void {
  writer.text(owner)
  for (const number of [numbers.before, numbers.unwritten, numbers.seq]) writer.u64(number)
  writer.u8(isAll ? 1 : 0)
  writeLeft(writer, left)
  writer.u8(file === null ? 0 : 1)
  if (file !== null) writer.raw(encodeFile(file))
}

function readOwner(reader: ByteReader): OwnerStep {
  return {
    owner: reader.text(),
    before: reader.u64(),
    unwritten: reader.u64(),
    seq: reader.u64(),
    isAll: reader.u8() === 1,
    left: readLeft(reader),
    file: reader.u8() === 0 ? null : readFile(reader),
  }
}

function writeLeft(writer: ByteWriter, { first, files, rows }: RemainingFiles): void {
  for (const number of [first, files, rows]) writer.u64(number)
}

function readLeft(reader: ByteReader): RemainingFiles {
  return { first: reader.u64(), files: reader.u64(), rows: reader.u64() }
}

/** Format 1 of a file's row. */
export function encodeFile(file: ExportFileInfo): Buffer {
  const writer = new ByteWriter()
  writer.u8(1)
  const { number, bytes, checksum, rows, lowestSeq, highestSeq, schemaVersion, createdMs } = file
  for (const value of [number, bytes, checksum, rows, lowestSeq, highestSeq, schemaVersion, createdMs])
    writer.u64(value)
  writer.text(file.stats)
  return Buffer.from(writer.finish())
}

export function decodeFile(bytes: Buffer): ExportFileInfo {
  return readFile(new ByteReader(bytes))
}

function readFile(reader: ByteReader): ExportFileInfo {
  reader.u8()
  return {
    number: reader.u64(),
    bytes: reader.u64(),
    checksum: reader.u64(),
    rows: reader.u64(),
    lowestSeq: reader.u64(),
    highestSeq: reader.u64(),
    schemaVersion: reader.u64(),
    createdMs: reader.u64(),
    stats: reader.text(),
  }
}
