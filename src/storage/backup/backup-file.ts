/**
 * Format of a backup's descriptor file. It is written last, so the SSTables that it lists exist. Little-endian.
 *
 *    0  8  magic 'KVORUMBK'
 *    8  4  format version: 1, or 2 with shards
 *   12  4  length of the header
 *   16  -  header: JSON; unknown fields are ignored, for later versions
 *    -  4  CRC-32 of the preceding bytes; a listing reads no further
 *    -  -  the store's manifest (storage/lsm/manifest.ts), or in version 2 a sharded manifest (sharded-manifest.ts)
 *    -  4  CRC-32 of the preceding bytes
 */

import { readU32 } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { parseJsonObject } from '../../lib/json.ts'
import { SHARDS_MAX } from '../../protocol/shards.ts'
import { CorruptError } from '../lsm/errors.ts'
import { totalSize } from '../lsm/manifest.ts'
import { VarintWriter } from '../lsm/varint.ts'
import { DestinationError } from './destination-error.ts'
import { isEncrypted } from './encryption.ts'
import { backupParts } from './sharded-manifest.ts'
import type { BackupHeader, BackupPart } from './types.ts'

const UNSHARDED_VERSION = 1
const SHARDED_VERSION = 2
const MAGIC = Buffer.from('KVORUMBK', 'latin1')
const HEAD_OFFSET = 16
const HEAD_LENGTH_MAX = 16 * 1024 - HEAD_OFFSET - 4
/** This many bytes of a file always include its whole header. */
export const HEAD_BYTES = HEAD_OFFSET + HEAD_LENGTH_MAX + 4

const TEXTS = ['clusterId', 'node', 'version'] as const
const NUMBERS = ['revision', 'index', 'term', 'timeMs', 'engineLevel', 'keys', 'rows'] as const

/** What a listing shows without reading the manifest. */
export interface BackupSummary {
  readonly head: BackupHeader
  readonly tables: number
  /** The total size of its SSTables. */
  readonly bytes: number
}

export interface BackupContents {
  readonly head: BackupHeader
  /** Verbatim. */
  readonly manifest: Buffer
  readonly tables: readonly BackupPart[]
}

/** `tables` are the SSTables of the manifest. */
export function encodeBackup(head: BackupHeader, manifest: Buffer, tables: readonly BackupPart[]): Buffer {
  const fields = { ...head, tables: tables.length, bytes: totalSize(tables) }
  const json = Buffer.from(JSON.stringify(fields))
  const writer = new VarintWriter(json.length + manifest.length + HEAD_OFFSET + 8)
  writer.bytes(MAGIC)
  writer.u32(versionOf(head))
  writer.u32(json.length)
  writer.bytes(json)
  writer.u32(crc32(writer.view()))
  writer.bytes(manifest)
  writer.u32(crc32(writer.view()))
  return writer.view()
}

/** `bytes` is the whole file or at least its first HEAD_BYTES. Throws CORRUPT or WRONG_KEY, naming `file`. */
export function decodeSummary(bytes: Buffer, file: string): BackupSummary {
  if (isEncrypted(bytes))
    throw new DestinationError('WRONG_KEY', `${file} is encrypted: specify its key file`)
  if (!isBackupFile(bytes)) throw new CorruptError(file, 0, 'not a backup file')
  const length = bytes.length < HEAD_OFFSET ? Number.POSITIVE_INFINITY : readU32(bytes, 12)
  const end = HEAD_OFFSET + length
  if (length > HEAD_LENGTH_MAX || bytes.length < end + 4)
    throw new CorruptError(file, Math.min(bytes.length, 12), 'the header is truncated')
  if (crc32(bytes.subarray(0, end)) !== readU32(bytes, end))
    throw new CorruptError(file, 0, 'header checksum mismatch')
  const version = readU32(bytes, 8)
  if (version !== UNSHARDED_VERSION && version !== SHARDED_VERSION)
    throw new CorruptError(file, 8, `format version ${version} requires a newer version of Kvorum`)
  const fields = parseJsonObject<BackupSummary & BackupHeader>(bytes.toString('utf8', HEAD_OFFSET, end))
  const head = headOf(fields)
  if (head === null || versionOf(head) !== version)
    throw new CorruptError(file, HEAD_OFFSET, 'the header is malformed')
  const { tables, bytes: size } = fields as BackupSummary
  return { head, tables: countOr0(tables), bytes: countOr0(size) }
}

export function isBackupFile(bytes: Buffer): boolean {
  return bytes.subarray(0, MAGIC.length).equals(MAGIC)
}

/** Decodes a whole file. Throws CORRUPT or WRONG_KEY, naming `file`. */
export function decodeBackup(bytes: Buffer, file: string): BackupContents {
  const { head } = decodeSummary(bytes, file)
  const start = HEAD_OFFSET + readU32(bytes, 12) + 4
  const end = bytes.length - 4
  if (end < start) throw new CorruptError(file, bytes.length, 'the file is truncated')
  if (crc32(bytes.subarray(0, end)) !== readU32(bytes, end))
    throw new CorruptError(file, start, 'the manifest is damaged or truncated')
  const manifest = bytes.subarray(start, end)
  return { head, manifest, tables: decodedParts(head, manifest, `${file}, manifest`) }
}

/** Validates an untrusted header. Returns null if a field is missing or invalid. */
export function headOf(fields: Partial<BackupHeader> | null): BackupHeader | null {
  if (fields === null || !/^[0-9a-f]{8,64}$/.test(fields.clusterId ?? '')) return null
  if (!TEXTS.every((name) => typeof fields[name] === 'string')) return null
  if (!NUMBERS.every((name) => isCount(fields[name]))) return null
  if (fields.lastChecksum !== null && !isCount(fields.lastChecksum)) return null
  const { clusterId, node, revision, index, term, lastChecksum, timeMs, engineLevel, version, keys, rows } =
    fields as BackupHeader
  const head = {
    clusterId,
    node,
    revision,
    index,
    term,
    lastChecksum,
    timeMs,
    engineLevel,
    version,
    keys,
    rows,
  }
  const { shards } = fields
  if (shards === undefined) return head
  return isCount(shards) && shards >= 1 && shards <= SHARDS_MAX ? { ...head, shards } : null
}

function versionOf({ shards }: BackupHeader): number {
  return shards === undefined ? UNSHARDED_VERSION : SHARDED_VERSION
}

/** A crafted file can have a valid checksum, so any decoding failure counts as corruption. */
function decodedParts(head: BackupHeader, manifest: Buffer, file: string): readonly BackupPart[] {
  try {
    return backupParts({ head, manifest }, file)
  } catch (error) {
    if (error instanceof CorruptError) throw error
    throw new CorruptError(file, 0, error instanceof Error ? error.message : String(error))
  }
}

function isCount(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function countOr0(value: unknown): number {
  return isCount(value) ? (value as number) : 0
}
