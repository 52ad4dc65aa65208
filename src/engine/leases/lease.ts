/**
 * Leases: one lifetime for many keys, which its holder renews without touching them. The records of those keys know
 * nothing of it. A key is under a lease for as long as it has the revision with which it was put there: whatever writes
 * it afterwards takes it out, and no other command pays for leases.
 *
 *   lease   0 u32 | 0x0b | id u64 BE                  ->  u64 ttlMs, u64 endsAt, u32 keys, u32 their bytes, text owner
 *   key     0 u32 | 0x0c | id u64 BE | physical key   ->  u64 modRevision
 *   end     0 u32 | 0x0d | endsAt u64 BE | id u64 BE  ->  nothing
 */
import { bigEndian32, bigEndian64, readBigEndian32 } from '../../lib/big-endian.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import type { KeyRange } from '../keyspace/keys.ts'

const LEASE = `${bigEndian32(0)}\x0b`
const END = `${bigEndian32(0)}\x0d`
const NOTHING = Buffer.alloc(0)

/** Also for that of somebody else: nobody learns which ids there are. */
export const LEASE_GONE = errorCodeReply('LEASE_GONE')

export interface Lease {
  /** The revision at which it was granted. */
  readonly id: number
  readonly ttlMs: number
  /** In log time. */
  readonly endsAt: number
  /** Its rows of keys, and the bytes of those keys; some may have left it. */
  readonly keys: number
  readonly keyBytes: number
  /** The account that it was granted to; '' is root. */
  readonly owner: string
}

/** As it is stored, due or not. */
export function storedLease({ rows }: CommandContext, id: number): Lease | null {
  const bytes = rows.get(LEASE + bigEndian64(id))
  if (bytes === null) return null
  const reader = new ByteReader(bytes)
  return {
    id,
    ttlMs: reader.u64(),
    endsAt: reader.u64(),
    keys: reader.u32(),
    keyBytes: reader.u32(),
    owner: reader.bytes().toString(),
  }
}

/** One that is not due (R12), and that `asker` may use: his own, or any for root. */
export function livingLease(context: CommandContext, id: number, asker: string): Lease | null {
  const lease = storedLease(context, id)
  if (lease === null || (asker !== '' && asker !== lease.owner)) return null
  return context.hides(lease.endsAt) ? null : lease
}

/** `before`: as it was stored until now. */
export function saveLease({ rows }: CommandContext, lease: Lease, before: Lease | null): void {
  const writer = new ByteWriter()
  writer.u64(lease.ttlMs)
  writer.u64(lease.endsAt)
  writer.u32(lease.keys)
  writer.u32(lease.keyBytes)
  writer.bytes(Buffer.from(lease.owner))
  rows.put(LEASE + bigEndian64(lease.id), writer.finish())
  if (before?.endsAt === lease.endsAt) return
  if (before !== null) rows.putIndex(endRow(before), null)
  rows.putIndex(endRow(lease), NOTHING)
}

export function removeLease({ rows }: CommandContext, lease: Lease): void {
  rows.put(LEASE + bigEndian64(lease.id), null)
  rows.putIndex(endRow(lease), null)
}

function endRow({ endsAt, id }: Lease): ByteString {
  return END + bigEndian64(endsAt) + bigEndian64(id)
}

/** The rows of those that are due at `nowMs`. */
export function leaseEndsUntil(nowMs: number): KeyRange {
  return { from: END, to: END + bigEndian64(Math.floor(nowMs) + 1) }
}

/** Whose end one of those rows is. */
export function leaseOfEnd(row: ByteString): number {
  const at = row.length - 8
  return readBigEndian32(row, at) * 2 ** 32 + readBigEndian32(row, at + 4)
}
