/** Leased keys: attaching keys to a lease, finding those still attached, and deleting them. lease.ts has the layout. */
import { bigEndian32, bigEndian64, readBigEndian32, readBigEndian64 } from '../../lib/big-endian.ts'
import { type ByteString, readU64, writeU64 } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import { RECORD_PREFIX_SIZE, recordKey, userKeyOf } from '../keyspace/keys.ts'
import { CommandAborted } from '../state/abort.ts'
import type { Row } from '../state/store.ts'
import { activeLease, LEASE_GONE, removeLease, type StoredLease, saveLease } from './lease.ts'

const KEYS = `${bigEndian32(0)}\x0c`
const REVISION_SIZE = 8
/** A longer key is not copied into the lease's row, which every renewal rewrites. */
const FIRST_KEY_BYTES = 256
const TOO_MANY = errorCodeReply(
  'TOO_LARGE',
  `a lease may have at most ${limits.leaseKeys} keys, whose names total at most ${limits.leaseKeyBytes} bytes; use another lease`,
)

export interface LeasedKey {
  readonly row: ByteString
  /** -1 if the key is no longer attached. */
  readonly database: number
  readonly key: Buffer
}

function prefixOf(id: number): ByteString {
  return KEYS + bigEndian64(id)
}

/** The key rows of all leases. */
export const LEASED_KEY_ROWS = { from: KEYS, to: `${bigEndian32(0)}\x0d` } as const

/** The key is leased for as long as it has this revision. */
export function parseLeasedKeyRow({ key, value }: Row): {
  lease: number
  physicalKey: ByteString
  modRevision: number
} {
  const lease = readBigEndian64(key, KEYS.length)
  return { lease, physicalKey: key.slice(KEYS.length + 8), modRevision: readU64(value, 0) }
}

/** Every key that has a row under the lease, in row order. */
export function keysOf(context: CommandContext, lease: StoredLease): LeasedKey[] {
  if (lease.keys === 0) return []
  const prefix = prefixOf(lease.id)
  const rows = keyRowsOf(context, lease, prefix)
  const found: LeasedKey[] = []
  // C2: all records that are not in memory cause a single miss.
  context.rows.needEach(rows, ({ key: row, value }) => {
    const physicalKey = row.slice(prefix.length)
    const database = context.databases.logicalOf(readBigEndian32(physicalKey, 0))
    const key = userKeyOf(physicalKey)
    const record = database < 0 ? null : context.within(database, () => context.stored(key).record)
    found.push({ row, key, database: record?.modRevision === readU64(value, 0) ? database : -1 })
  })
  return found
}

function keyRowsOf({ rows }: CommandContext, lease: StoredLease, prefix: ByteString): readonly Row[] {
  const key = prefix + lease.firstKey
  const value = lease.keys === 1 && lease.firstKey !== '' ? rows.get(key) : null
  return value === null
    ? rows.range(prefix, prefixOf(lease.id + 1), lease.keys, REVISION_SIZE)
    : [{ key, value }]
}

/** Attaches keys that this command wrote in the current database. Aborts the command if the lease is gone or full. */
export function attachKeys(
  context: CommandContext,
  id: number,
  caller: string,
  keys: readonly Buffer[],
): void {
  const before = activeLease(context, id, caller)
  if (before === null) throw new CommandAborted(LEASE_GONE)
  const rows = keys.map((key) => prefixOf(id) + context.stored(key).physicalKey)
  context.rows.need(rows)
  const revision = revisionOf(context)
  let lease = before
  for (const row of rows) {
    if (context.rows.get(row) === null) lease = counted(lease, row, 1)
    context.rows.put(row, revision)
  }
  if (isOverfull(lease)) lease = withoutDetached(context, lease)
  if (isOverfull(lease)) throw new CommandAborted(TOO_MANY)
  saveLease(context, lease, before)
}

/** Creates a lease whose only key is one that this command wrote. Its id is the revision of the command. */
export function grantWithKey(context: CommandContext, ttlMs: number, owner: string, key: Buffer): void {
  const id = context.revision
  const physicalKey = recordKey(context.databases.prefixOf(context.database), key)
  context.rows.put(prefixOf(id) + physicalKey, revisionOf(context))
  const firstKey = key.length <= FIRST_KEY_BYTES ? physicalKey : ''
  const endsAt = context.stampMs + ttlMs
  saveLease(context, { id, ttlMs, endsAt, keys: 1, keyBytes: key.length, owner, firstKey }, null)
}

function revisionOf(context: CommandContext): Buffer {
  const revision = Buffer.allocUnsafe(REVISION_SIZE)
  writeU64(revision, 0, context.revision)
  return revision
}

/** The rows of detached keys are removed only when their space is needed. */
function withoutDetached(context: CommandContext, lease: StoredLease): StoredLease {
  const left = keysOf(context, lease).filter(({ database }) => database < 0)
  for (const { row } of left) context.rows.put(row, null)
  return left.reduce((rest, { row }) => counted(rest, row, -1), lease)
}

function counted(lease: StoredLease, row: ByteString, sign: number): StoredLease {
  const bytes = row.length - prefixOf(lease.id).length - RECORD_PREFIX_SIZE
  return { ...lease, keys: lease.keys + sign, keyBytes: lease.keyBytes + sign * bytes }
}

function isOverfull({ keys, keyBytes }: StoredLease): boolean {
  return keys > limits.leaseKeys || keyBytes > limits.leaseKeyBytes
}

/** Atomically deletes the lease and all keys attached to it. */
export function endLease(context: CommandContext, lease: StoredLease): void {
  for (const { row, database, key } of keysOf(context, lease)) {
    context.rows.put(row, null)
    if (database < 0) continue
    context.within(database, () => {
      if (context.remove(key)) context.notify('g', 'del', key)
    })
  }
  removeLease(context, lease)
}
