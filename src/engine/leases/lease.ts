/**
 * Leases: one TTL for many keys, which the holder renews without touching them. Records do not reference their lease. A
 * key belongs to a lease as long as it has the revision at which it was attached. Any later write detaches it, so no
 * other command pays for leases.
 *
 *   lease   0 u32 | 0x0b | id u64 BE                  ->  u64 ttlMs, u64 endsAt, u32 keys, u32 their bytes, text owner,
 *                                                         and for a lock, its physical key
 *   key     0 u32 | 0x0c | id u64 BE | physical key   ->  u64 modRevision
 *   end     0 u32 | 0x0d | endsAt u64 BE | id u64 BE  ->  nothing
 */
import { bigEndian32, bigEndian64, readBigEndian64 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { StorageKeyRange } from '../../sql/rows/storage-keys.ts'
import type { CommandContext } from '../context.ts'

const LEASE = `${bigEndian32(0)}\x0b`
const END = `${bigEndian32(0)}\x0d`
const NOTHING = Buffer.alloc(0)

/** Also returned for another user's lease, so that nobody can learn which ids exist. */
export const LEASE_GONE = errorCodeReply('LEASE_GONE')

export interface StoredLease {
  /** The revision at which it was granted. */
  readonly id: number
  readonly ttlMs: number
  /** In log time. */
  readonly endsAt: number
  /** The number of its key rows, and the bytes of those keys. Some of the keys may be detached by now. */
  readonly keys: number
  readonly keyBytes: number
  /** The account that it was granted to; '' is root. */
  readonly owner: string
  /** The physical key that it was created with, or ''. This spares the release of a lock a range read. */
  readonly firstKey: ByteString
}

/** The stored lease, expired or not. */
export function storedLease({ rows }: CommandContext, id: number): StoredLease | null {
  const bytes = rows.get(leaseRow(id))
  return bytes === null ? null : decodeLease(id, bytes)
}

export function leaseRow(id: number): ByteString {
  return LEASE + bigEndian64(id)
}

export function decodeLease(id: number, bytes: Buffer): StoredLease {
  const reader = new ByteReader(bytes)
  return {
    id,
    ttlMs: reader.u64(),
    endsAt: reader.u64(),
    keys: reader.u32(),
    keyBytes: reader.u32(),
    owner: reader.text(),
    firstKey: toByteString(reader.rest()),
  }
}

/** The lease if it has not expired (R12) and `caller` may use it. Users may use their own leases, and root any. */
export function activeLease(context: CommandContext, id: number, caller: string): StoredLease | null {
  const lease = storedLease(context, id)
  if (lease === null || (caller !== '' && caller !== lease.owner)) return null
  return context.hides(lease.endsAt) ? null : lease
}

/** `before` is the lease as it was stored until now. */
export function saveLease({ rows }: CommandContext, lease: StoredLease, before: StoredLease | null): void {
  const writer = new ByteWriter()
  writer.u64(lease.ttlMs)
  writer.u64(lease.endsAt)
  writer.u32(lease.keys)
  writer.u32(lease.keyBytes)
  writer.text(lease.owner)
  writer.raw(fromByteString(lease.firstKey))
  rows.put(leaseRow(lease.id), writer.finish())
  if (before?.endsAt === lease.endsAt) return
  if (before !== null) rows.putIndex(endRow(before), null)
  rows.putIndex(endRow(lease), NOTHING)
}

export function removeLease({ rows }: CommandContext, lease: StoredLease): void {
  rows.put(leaseRow(lease.id), null)
  rows.putIndex(endRow(lease), null)
}

function endRow({ endsAt, id }: StoredLease): ByteString {
  return END + bigEndian64(endsAt) + bigEndian64(id)
}

/** The index rows of the leases that have expired by `nowMs`. */
export function leaseEndsUntil(nowMs: number): StorageKeyRange {
  return { from: END, to: END + bigEndian64(Math.floor(nowMs) + 1) }
}

/** The lease id in such a row. */
export function leaseOfEnd(row: ByteString): number {
  const at = row.length - 8
  return readBigEndian64(row, at)
}
