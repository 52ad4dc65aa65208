/**
 * Format and names of the log archive (version 1), which point-in-time recovery replays. An archive segment holds
 * consecutive committed entries of one cluster, each verbatim with its own checksum (protocol/entry.ts), followed by a
 * summary. Integers are little-endian, and checksums are CRC-32 (IEEE 802.3).
 *
 *   0    8  magic                  summary, the last 120 bytes
 *   8    4  format version            0   8  first index
 *  12    4  zero                      8   8  last index
 *  16    -  entries                  16   8  term of the last entry
 *                                    24   8  wall-clock time of the first entry, in ms
 *                                    32   8  wall-clock time of the last entry
 *                                    40   4  checksum of the last entry, as in its frame
 *                                    44   4  cluster version
 *                                    48   4  checksum of everything before the summary
 *                                    52  64  cluster id, padded with zeros
 *                                   116   4  checksum of bytes [0, 116)
 */
import { readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'

export const ARCHIVE_HEADER_SIZE = 16
export const SUMMARY_SIZE = 120
const MAGIC = Buffer.from('KVORUENT', 'latin1')
const FORMAT_VERSION = 1
const CHECKED = 116
const ID_AT = 52
const ID_SIZE = 64

/** The summary at the end of an archive segment. */
export interface ArchiveSummary {
  readonly clusterId: string
  readonly first: number
  readonly last: number
  readonly lastTerm: number
  /** The last entry's frame checksum. Together with index and term, it distinguishes histories. */
  readonly lastChecksum: number
  /** The wall-clock times of the first and the last entry. In a shard, those of the last catalog record by then. */
  readonly fromMs: number
  readonly toMs: number
  /**
   * A binary that lacks this cluster version cannot apply the entries, and refuses to restore before it copies data.
   */
  readonly engineLevel: number
}

export function encodeArchiveHeader(): Buffer {
  const bytes = Buffer.alloc(ARCHIVE_HEADER_SIZE)
  MAGIC.copy(bytes)
  writeU32(bytes, MAGIC.length, FORMAT_VERSION)
  return bytes
}

/** Returns what is wrong with the header, or null. */
export function checkArchiveHeader(bytes: Buffer): string | null {
  if (bytes.length < ARCHIVE_HEADER_SIZE || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) {
    return 'it is not a log archive segment'
  }
  const version = readU32(bytes, MAGIC.length)
  return version === FORMAT_VERSION ? null : `format version ${version} requires a newer version of Kvorum`
}

/** `crc` covers everything before the summary. */
export function encodeArchiveSummary(summary: ArchiveSummary, crc: number): Buffer {
  const bytes = Buffer.alloc(SUMMARY_SIZE)
  writeU64(bytes, 0, summary.first)
  writeU64(bytes, 8, summary.last)
  writeU64(bytes, 16, summary.lastTerm)
  writeU64(bytes, 24, summary.fromMs)
  writeU64(bytes, 32, summary.toMs)
  writeU32(bytes, 40, summary.lastChecksum)
  writeU32(bytes, 44, summary.engineLevel)
  writeU32(bytes, 48, crc)
  bytes.write(summary.clusterId, ID_AT, ID_SIZE, 'latin1')
  writeU32(bytes, CHECKED, crc32(bytes.subarray(0, CHECKED)))
  return bytes
}

/** Returns null if the bytes are not a valid summary, because the segment is truncated or damaged. */
export function decodeArchiveSummary(
  bytes: Buffer,
): { readonly summary: ArchiveSummary; readonly crc: number } | null {
  if (bytes.length !== SUMMARY_SIZE) return null
  if (readU32(bytes, CHECKED) !== crc32(bytes.subarray(0, CHECKED))) return null
  return {
    summary: {
      clusterId: bytes.toString('latin1', ID_AT, ID_AT + ID_SIZE).replace(/\0+$/, ''),
      first: readU64(bytes, 0),
      last: readU64(bytes, 8),
      lastTerm: readU64(bytes, 16),
      fromMs: readU64(bytes, 24),
      toMs: readU64(bytes, 32),
      lastChecksum: readU32(bytes, 40),
      engineLevel: readU32(bytes, 44),
    },
    crc: readU32(bytes, 48),
  }
}

const INDEX_DIGITS = 16
const CLUSTER_DIGITS = 16

/** The prefix of the cluster id that names use. The full id is in the summary. */
export function shortClusterId(clusterId: string): string {
  return clusterId.slice(0, CLUSTER_DIGITS)
}

/**
 * The prefix of the names of one log's segments. With shards each group has a directory (M21), whose contents match no
 * name that a binary without this feature reads or deletes.
 */
export function archivePrefix(clusterId: string, group?: number): string {
  return `log/${shortClusterId(clusterId)}/${group === undefined ? '' : `${group}/`}`
}

/** Names sort in log order. */
export function archiveSegmentName(clusterId: string, first: number, last: number, group?: number): string {
  const [from, to] = [first, last].map((index) => String(index).padStart(INDEX_DIGITS, '0'))
  return `${archivePrefix(clusterId, group)}${from}-${to}.log`
}

export interface ArchiveSegmentName {
  /** shortClusterId() of its cluster. */
  readonly cluster: string
  /** Absent without shards. */
  readonly group?: number
  readonly first: number
  readonly last: number
}

/** Returns null if `name` is not that of an archive segment. */
export function parseArchiveSegmentName(name: string): ArchiveSegmentName | null {
  const match = /^log\/([0-9a-f]{16})\/(?:(0|[1-9]\d?)\/)?(\d{16})-(\d{16})\.log$/.exec(name)
  if (match === null) return null
  const [, cluster = '', group, from, to] = match
  const [first, last] = [Number(from), Number(to)]
  if (first < 1 || first > last || !Number.isSafeInteger(last)) return null
  return { cluster, first, last, ...(group === undefined ? {} : { group: Number(group) }) }
}
