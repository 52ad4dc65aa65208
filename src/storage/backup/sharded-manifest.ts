/**
 * Sharded manifest (M21): takes the place of the store's manifest in a backup of a cluster with shards. Little-endian.
 *
 *   magic 'KVORUMSH', varint restore point, varint number of groups
 *   for each group: varint length and bytes of its manifest; varint last entry, varint size and u32 CRC-32 of its tail
 *   u32 CRC-32 of the preceding bytes
 */
import { readU32 } from '../../lib/bytes.ts'
import { crc32 } from '../../lib/crc32.ts'
import { CorruptError } from '../lsm/errors.ts'
import { decodeManifest, manifestSSTables } from '../lsm/manifest.ts'
import { VarintReader, VarintWriter } from '../lsm/varint.ts'
import { logTailName } from './names.ts'
import type { BackupPart, BackupSource } from './types.ts'

const MAGIC = Buffer.from('KVORUMSH', 'latin1')
/** How often a cluster that archives its logs marks a restore point. */
export const RESTORE_POINT_INTERVAL_MS = 10_000
/** A restore point that is older than this at the requested time means that some log is missing. */
export const RESTORE_POINT_AGE_MAX_MS = 2 * RESTORE_POINT_INTERVAL_MS

/** The frames of a group's entries after its manifest, back to back, up to the one with the restore point. */
export interface LogTail extends BackupPart {
  readonly lastIndex: number
}

export interface ShardedManifest {
  /** The number of the catalog record at which every group's replay ends (M20). */
  readonly restorePoint: number
  /** Indexed by group. */
  readonly groups: readonly { readonly manifest: Buffer; readonly tail: LogTail }[]
}

type Described = Pick<BackupSource, 'head' | 'manifest'>

export function encodeShardedManifest({ restorePoint, groups }: ShardedManifest): Buffer {
  const writer = new VarintWriter()
  writer.bytes(MAGIC)
  writer.varint(restorePoint)
  writer.varint(groups.length)
  for (const { manifest, tail } of groups) {
    writer.varint(manifest.length)
    writer.bytes(manifest)
    writer.varint(tail.lastIndex)
    writer.varint(tail.size)
    writer.u32(tail.crc)
  }
  writer.u32(crc32(writer.view()))
  return writer.view()
}

/** Null for a backup without shards. Throws CORRUPT, naming `file`. */
export function shardedManifestOf(
  { head, manifest: bytes }: Described,
  file = 'manifest',
): ShardedManifest | null {
  if (head.shards === undefined) return null
  const end = bytes.length - 4
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC) || crc32(bytes.subarray(0, end)) !== readU32(bytes, end))
    throw new CorruptError(file, 0, 'not the manifest of a backup with shards')
  const reader = new VarintReader(bytes, MAGIC.length, end)
  const restorePoint = reader.varint()
  const length = reader.varint()
  if (length !== head.shards + 1)
    throw new CorruptError(file, 0, `it has ${length} groups for ${head.shards} shards`)
  const groups = Array.from({ length }, (_, group) => {
    const manifest = reader.bytes(reader.varint())
    const name = logTailName(head.clusterId, restorePoint, group)
    return { manifest, tail: { name, lastIndex: reader.varint(), size: reader.varint(), crc: reader.u32() } }
  })
  return { restorePoint, groups }
}

/** The manifest of each group's store. */
export function storeManifests(backup: Described, file = 'manifest'): readonly Buffer[] {
  return shardedManifestOf(backup, file)?.groups.map(({ manifest }) => manifest) ?? [backup.manifest]
}

/** Each group's last entry in the backup, after which its archived log continues. */
export function lastEntries(backup: Described): readonly number[] {
  return shardedManifestOf(backup)?.groups.map(({ tail }) => tail.lastIndex) ?? [backup.head.index]
}

/** Everything that a backup needs. Log tails come first, because the node retains its log until they are copied. */
export function backupParts(backup: Described, file = 'manifest'): readonly BackupPart[] {
  const tails = shardedManifestOf(backup, file)?.groups.map(({ tail }) => tail) ?? []
  return [
    ...tails,
    ...storeManifests(backup, file).flatMap((bytes) => manifestSSTables(decodeManifest(bytes, file))),
  ]
}
