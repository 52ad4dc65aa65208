/**
 * File records: the layout of the contents of FILE columns in the store. They are outside the keyspace of their table,
 * because a file is stored before its table is known, and stays in place when a rewrite gives the table a new id.
 *
 *   0 u32 | 0x30 | 'c' | file id | chunk u32 BE                       ─► the bytes of the chunk
 *                  'f' | file id                                      ─► FileRecord
 *                  'l' | table u32 BE | owner | file id | column u32 BE ─► u32 number of cells that refer to the file
 *                  'q' | due time u64 BE | file id                    ─► nothing
 *                  's' | table u32 BE                                 ─► the key of the next link to check
 *
 * Invariant: a file either has links, or has exactly one entry in the removal queue ('q').
 */

import { bigEndian32, bigEndian64, readBigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { ownerAt, type StorageKeyRange, type TableKeyspace, tableRange } from '../../sql/rows/storage-keys.ts'
import { FILE_ID_DIGITS } from '../../sql/types/file-ref.ts'
import type { Rows } from '../state/rows.ts'

/** The size of every chunk of a file except the last. It is part of the stored format. */
export const CHUNK_BYTES = 256 * 1024

const PREFIX = `${bigEndian32(0)}\x30`
const [CHUNK, RECORD, LINK, QUEUE, SWEEP] = [
  `${PREFIX}c`,
  `${PREFIX}f`,
  `${PREFIX}l`,
  `${PREFIX}q`,
  `${PREFIX}s`,
]
const COLUMN_SIZE = 4
const NOTHING = Buffer.alloc(0)

/** Everything that is stored about files. */
export const FILES_RANGE: StorageKeyRange = { from: PREFIX, to: `${bigEndian32(0)}\x31` }
/** The marks of the tables that may have links of dropped columns. */
export const SWEEPS_RANGE: StorageKeyRange = { from: SWEEP, to: `${PREFIX}t` }

export interface FileRecord {
  /** The value of the cells that refer to it; '' until the last chunk is stored. */
  readonly ref: string
  readonly chunks: number
  /** The OID of its table; 0 while it is staged. */
  readonly table: number
  /** The owner of its rows, as in storage keys. */
  readonly owner: ByteString
  readonly links: number
  /** Without links, it is removed after this log time. */
  readonly dueMs: number
}

export function chunkKey(id: string, chunk: number): ByteString {
  return CHUNK + id + bigEndian32(chunk)
}

export function fileOfChunk(key: ByteString): string {
  return key.slice(CHUNK.length, CHUNK.length + FILE_ID_DIGITS)
}

export function chunksOfFile(id: string): StorageKeyRange {
  return { from: chunkKey(id, 0), to: chunkKey(id, 0xffff_ffff) }
}

export function fileKey(id: string): ByteString {
  return RECORD + id
}

export function linkKey({ prefix }: TableKeyspace, id: string, column: number): ByteString {
  return LINK + prefix + id + bigEndian32(column)
}

export function parseLinkKey(key: ByteString): { readonly id: string; readonly column: number } {
  const columnAt = key.length - COLUMN_SIZE
  return { id: key.slice(columnAt - FILE_ID_DIGITS, columnAt), column: readBigEndian32(key, columnAt) }
}

export function ownerOfLink(key: ByteString): string {
  return ownerAt(key.slice(LINK.length))
}

export function linksOfFile(keyspace: TableKeyspace, id: string): StorageKeyRange {
  return { from: linkKey(keyspace, id, 0), to: linkKey(keyspace, id, 0xffff_ffff) }
}

export function linksOfOwner({ all }: TableKeyspace): StorageKeyRange {
  return { from: LINK + all.from, to: LINK + all.to }
}

export function linksOfTable(table: number): StorageKeyRange {
  const { from, to } = tableRange(table)
  return { from: LINK + from, to: LINK + to }
}

export function sweepKey(table: number): ByteString {
  return SWEEP + bigEndian32(table)
}

export function tableOfSweep(key: ByteString): number {
  return readBigEndian32(key, SWEEP.length)
}

/** The queue entries of the files that were due before `nowMs`. */
export function dueFilesRange(nowMs: number): StorageKeyRange {
  return { from: QUEUE, to: QUEUE + bigEndian64(Math.floor(nowMs)) }
}

export function fileOfQueueEntry(key: ByteString): string {
  return key.slice(-FILE_ID_DIGITS)
}

export function decodeFileRecord(bytes: Buffer): FileRecord {
  const reader = new ByteReader(bytes)
  return {
    ref: reader.text(),
    chunks: reader.u32(),
    table: reader.u32(),
    owner: reader.byteString(),
    links: reader.u32(),
    dueMs: reader.u64(),
  }
}

function encodeFileRecord({ ref, chunks, table, owner, links, dueMs }: FileRecord): Buffer {
  const writer = new ByteWriter()
  writer.text(ref)
  writer.u32(chunks)
  writer.u32(table)
  writer.byteString(owner)
  writer.u32(links)
  writer.u64(dueMs)
  return writer.finish()
}

export function readFileRecord(rows: Rows, id: string): FileRecord | null {
  const bytes = rows.get(fileKey(id))
  return bytes === null ? null : decodeFileRecord(bytes)
}

/** Replaces a record, and keeps the removal queue in step with it. */
export function writeFileRecord(
  rows: Rows,
  id: string,
  before: FileRecord | null,
  after: FileRecord | null,
): void {
  const [left, entered] = [queueEntry(id, before), queueEntry(id, after)]
  if (left !== null && left !== entered) rows.putIndex(left, null)
  if (entered !== null && left !== entered) rows.putIndex(entered, NOTHING)
  rows.put(fileKey(id), after && encodeFileRecord(after))
}

function queueEntry(id: string, file: FileRecord | null): ByteString | null {
  return file === null || file.links > 0 ? null : QUEUE + bigEndian64(file.dueMs) + id
}
