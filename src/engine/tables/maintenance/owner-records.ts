/**
 * Per-owner export metadata of a USER table. The rows are stored under the empty owner, so that a scan of them does not
 * touch any user's rows.
 *
 *   file        owner, number u32 BE   ─► file metadata, as for a shared table (job-steps.ts)
 *   folder      owner                  ─► the totals of the owner's files (OwnerDirectory); absent without files
 *   counts      owner                  ─► u64 rows, u64 changes that may be unexported
 *   unwritten   owner                  ─► nothing: the owner has such changes
 *   due         owner                  ─► nothing: they have reached the threshold of the table's policy
 */

import { bigEndian32 } from '../../../lib/big-endian.ts'
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { type ByteString, readU64, writeU64 } from '../../../lib/bytes.ts'
import {
  keySuffix,
  kinds,
  ownerIn,
  type StorageKeyRange,
  stripTablePrefix,
  TableKeyspace,
} from '../../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { CommandContext } from '../../context.ts'
import type { Row } from '../../state/store.ts'

export interface OwnerDirectory {
  /** The owner's files are numbered from `first` on, with gaps, because all owners of a table share one counter. */
  readonly first: number
  readonly files: number
  readonly rows: number
  /** Everything up to this `_seq` is in the files. */
  readonly seq: number
  /** Increases with every change of the directory. */
  readonly version: number
  readonly createdMs: number
  readonly updatedMs: number
}

export interface OwnerCounts {
  readonly rows: number
  /** Changes that may not be exported yet. */
  readonly unwritten: number
}

const COUNTS_SIZE = 16
const NOTHING = Buffer.alloc(0)
const FORMAT = 1
/** Per owner and table. */
export const FILES_MAX = 1_000_000

/** The metadata keys of one table. `owner` parameters are in key encoding: ownerPart(). */
export class OwnerRecords {
  readonly #keyspace: TableKeyspace

  constructor(tableId: number) {
    this.#keyspace = TableKeyspace.ofRecord(tableId, '')
  }

  /** All records of a kind, in the order of their owners. */
  range(kind: 'file' | 'folder' | 'counts' | 'unwritten' | 'due'): StorageKeyRange {
    return this.#keyspace.range(kinds[kind])
  }

  folder(owner: ByteString): ByteString {
    return this.#keyspace.range(kinds.folder, owner).from
  }

  counts(owner: ByteString): ByteString {
    return this.#keyspace.range(kinds.counts, owner).from
  }

  unwritten(owner: ByteString): ByteString {
    return this.#keyspace.range(kinds.unwritten, owner).from
  }

  due(owner: ByteString): ByteString {
    return this.#keyspace.range(kinds.due, owner).from
  }

  file(owner: ByteString, number: number): ByteString {
    return this.#keyspace.range(kinds.file, owner + bigEndian32(number)).from
  }

  /** The files with numbers below `end`, or all files by default. */
  files(owner: ByteString, end = 2 ** 32 - 1): StorageKeyRange {
    return { from: this.file(owner, 0), to: this.file(owner, end) }
  }
}

export function ownerPart(owner: string): ByteString {
  return stripTablePrefix(TableKeyspace.ofRecord(0, owner).prefix)
}

/** The owner that a metadata row describes. */
export function ownerOfRecord(storageKey: ByteString): string {
  return ownerIn(keySuffix(storageKey))
}

/** Counts changes to an owner's rows. `rowsChange` is the net change in their number. */
export function countChanges(
  { rows }: Pick<CommandContext, 'rows'>,
  { id, options: { flushRows } }: TableDefinition,
  owner: ByteString,
  rowsChange: number,
  changes: number,
): void {
  const records = new OwnerRecords(id)
  const before = readCounts(rows.get(records.counts(owner)))
  const unwritten = before.unwritten + changes
  rows.putIndex(records.counts(owner), encodeCounts({ rows: before.rows + rowsChange, unwritten }))
  if (before.unwritten === 0) rows.putIndex(records.unwritten(owner), NOTHING)
  // Do this on every change, because the policy may have been different when the owner had fewer.
  if (flushRows > 0 && unwritten >= flushRows) rows.putIndex(records.due(owner), NOTHING)
}

/** Records that `changes` of an owner's unexported changes are now exported. */
export function noteWritten(
  { rows }: Pick<CommandContext, 'rows'>,
  { id, options: { flushRows } }: TableDefinition,
  owner: ByteString,
  changes: number,
): void {
  const records = new OwnerRecords(id)
  const before = readCounts(rows.get(records.counts(owner)))
  const unwritten = before.unwritten - changes
  const isNothing = unwritten === 0 && before.rows === 0
  rows.putIndex(records.counts(owner), isNothing ? null : encodeCounts({ ...before, unwritten }))
  if (unwritten === 0) rows.putIndex(records.unwritten(owner), null)
  // Also for an owner listed under an earlier policy, who would otherwise trigger flushes forever.
  if (flushRows === 0 || unwritten < flushRows) rows.putIndex(records.due(owner), null)
}

/** The metadata rows of an owner none of whose rows is exported any more. `counts` is the previous counts row. */
export function allUnwritten(
  { id, options: { flushRows } }: TableDefinition,
  owner: string,
  counts: Buffer | null,
): readonly Row[] {
  const { rows } = readCounts(counts)
  if (rows === 0) return []
  const records = new OwnerRecords(id)
  const part = ownerPart(owner)
  const due = flushRows > 0 && rows >= flushRows ? [{ key: records.due(part), value: NOTHING }] : []
  return [
    { key: records.counts(part), value: encodeCounts({ rows, unwritten: rows }) },
    { key: records.unwritten(part), value: NOTHING },
    ...due,
  ]
}

/** Tombstones after this `_seq` must be kept, because existing files or a running flush may hold the deleted rows. */
export function writtenSeqOf(
  { rows, tables }: CommandContext,
  tableId: number,
  keyspace: TableKeyspace,
): number {
  const folder = readOwnerDirectory(
    rows.get(new OwnerRecords(tableId).folder(stripTablePrefix(keyspace.prefix))),
  )
  if (folder !== null) return folder.seq
  return tables.maintenance.flushOf(tableId)?.state === 'running' ? 0 : Number.MAX_SAFE_INTEGER
}

/**
 * Schedules the removal of an owner's files on every node, because the owner's rows in the table are being purged. Call
 * it in the command that removes the last of them, or later.
 */
export function dropOwnerExports({ rows, tables }: CommandContext, tableId: number, owner: string): void {
  const { maintenance } = tables
  const records = new OwnerRecords(tableId)
  const part = ownerPart(owner)
  rows.need([records.folder(part), records.counts(part)])
  const folder = readOwnerDirectory(rows.get(records.folder(part)))
  if (folder === null && rows.get(records.counts(part)) === null) return
  const { from, to } = records.files(part)
  for (const { key } of rows.range(from, to, FILES_MAX, 0)) rows.putIndex(key, null)
  for (const storageKey of [
    records.folder(part),
    records.counts(part),
    records.unwritten(part),
    records.due(part),
  ])
    rows.putIndex(storageKey, null)
  const directory = maintenance.directoryOf(tableId)
  if (directory === null) return
  const { files: count, rows: held } = folder ?? { files: 0, rows: 0 }
  const left = { files: directory.files - count, rows: directory.rows - held, version: directory.version + 1 }
  maintenance.putDirectory({ ...directory, ...left })
  maintenance.changedDirectories.add(directory.folder, owner)
}

export function readCounts(bytes: Buffer | null): OwnerCounts {
  return bytes === null
    ? { rows: 0, unwritten: 0 }
    : { rows: readU64(bytes, 0), unwritten: readU64(bytes, 8) }
}

export function encodeCounts({ rows, unwritten }: OwnerCounts): Buffer {
  const bytes = Buffer.allocUnsafe(COUNTS_SIZE)
  writeU64(bytes, 0, rows)
  writeU64(bytes, 8, unwritten)
  return bytes
}

export function readOwnerDirectory(bytes: Buffer | null): OwnerDirectory | null {
  if (bytes === null) return null
  const reader = new ByteReader(bytes)
  reader.u8()
  return {
    first: reader.u64(),
    files: reader.u64(),
    rows: reader.u64(),
    seq: reader.u64(),
    version: reader.u64(),
    createdMs: reader.u64(),
    updatedMs: reader.u64(),
  }
}

export function encodeOwnerDirectory(folder: OwnerDirectory): Buffer {
  const { first, files, rows, seq, version, createdMs, updatedMs } = folder
  const writer = new ByteWriter()
  writer.u8(FORMAT)
  for (const number of [first, files, rows, seq, version, createdMs, updatedMs]) writer.u64(number)
  return Buffer.from(writer.finish())
}
