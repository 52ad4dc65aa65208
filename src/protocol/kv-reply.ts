/**
 * The reply format of the KV command (kv.ts): one bulk string with these little-endian contents.
 *
 *   u8 format (1), u8 flags (1 succeeded, 2 replayed), u32 failed compare (0xffffffff = none), u64 revision,
 *   u64 timeMs, u32 count, then per result u8 flags (1 found, 2 has an item, 4 has a previous item) and those items
 *   item: u64 createRevision, modRevision, version, createdAt, updatedAt, expiresAt;
 *   u8 flags (1 content type, 2 value, 4 collection), u8 content type's length, content type, u32 length, value;
 *   the value of a collection is u64 members and the name of its type
 *
 * Replies are stored as replicated state, so the bytes of a reply about strings must never change.
 */
import { assert } from '../lib/assert.ts'
import { ByteReader } from '../lib/byte-reader.ts'
import { ByteWriter } from '../lib/byte-writer.ts'
import { readU64 } from '../lib/bytes.ts'
import { type ErrorCode, errors } from './errors.ts'
import { bulkReply, isErrorReply } from './reply.ts'

/** A summary of a hash, set, sorted set, list or stream. Only its own commands return its contents. */
export interface KvCollection {
  /** As TYPE names it. */
  readonly type: string
  readonly members: number
}

/** A key's metadata and value. Times are Unix milliseconds by the cluster's wall clock. */
export interface KvItem {
  /** Null if it was not requested, or if the key holds a collection. */
  readonly value: Buffer | null
  /** Null = the key holds a string. */
  readonly collection: KvCollection | null
  /** Null when it has none. */
  readonly contentType: string | null
  readonly createRevision: number
  /** The revision of its last change: its ETag. */
  readonly modRevision: number
  /** Changes since its creation; 1 = created. */
  readonly version: number
  readonly createdAt: number
  readonly updatedAt: number
  /** 0 = never. */
  readonly expiresAt: number
}

/** The result of one operation. Results are in the order of the branch that ran. */
export interface KvResult {
  /** Whether the key existed when the operation ran. */
  readonly found: boolean
  /** get: the item. put, update: the item as it is now, without its value. Null when there is none. */
  readonly item: KvItem | null
  /** put, delete with `previous`: the previous item, including its value. */
  readonly previous: KvItem | null
}

export interface KvReply {
  /** Every compare held, and `then` ran; else `otherwise` did. */
  readonly succeeded: boolean
  /** This is the stored reply to an earlier request with the same idempotency key. */
  readonly replayed: boolean
  /** Position of the first compare that did not hold; -1 when all did. */
  readonly failedCompare: number
  /** The revision that this command created or, if it changed nothing, the revision that it read. */
  readonly revision: number
  /** The time at which the command ran. Remaining TTLs are relative to it. */
  readonly timeMs: number
  readonly results: readonly KvResult[]
}

/** The command was refused and changed nothing (or its reply is gone: REPLY_NOT_KEPT, UNKNOWN_OUTCOME). */
export interface KvFailure {
  readonly error: ErrorCode
  /** The error line without its '-'. */
  readonly text: string
}

const FORMAT = 1
const SUCCEEDED = 1
const REPLAYED = 2
const NO_COMPARE = 0xffffffff
const FOUND = 1
const HAS_ITEM = 2
const HAS_PREVIOUS = 4
const HAS_CONTENT_TYPE = 1
const HAS_VALUE = 2
const IS_COLLECTION = 4
const NOTHING = Buffer.alloc(0)
/** Where a reply is built before it is copied into its bulk string. */
const SCRATCH = Buffer.alloc(1024)
/** The offset of the flags after the bulk string's header. */
const FLAGS_AT = 1

/** The RESP bytes of a reply. */
export function encodeKvReply(reply: KvReply): Buffer {
  const writer = new ByteWriter(SCRATCH)
  writer.u8(FORMAT)
  writer.u8((reply.succeeded ? SUCCEEDED : 0) | (reply.replayed ? REPLAYED : 0))
  writer.u32(reply.failedCompare < 0 ? NO_COMPARE : reply.failedCompare)
  writer.u64(reply.revision)
  writer.u64(reply.timeMs)
  writer.u32(reply.results.length)
  for (const { found, item, previous } of reply.results) {
    writer.u8((found ? FOUND : 0) | (item === null ? 0 : HAS_ITEM) | (previous === null ? 0 : HAS_PREVIOUS))
    if (item !== null) encodeItem(writer, item)
    if (previous !== null) encodeItem(writer, previous)
  }
  return bulkReply(writer.finish())
}

/** The same reply, marked as replayed. */
export function markReplayed(reply: Buffer): Buffer {
  const marked = Buffer.from(reply)
  const at = marked.indexOf(0x0a) + 1 + FLAGS_AT
  marked[at] = (marked[at] as number) | REPLAYED
  return marked
}

export function encodeItem(writer: ByteWriter, item: KvItem): void {
  writer.u64(item.createRevision)
  writer.u64(item.modRevision)
  writer.u64(item.version)
  writer.u64(item.createdAt)
  writer.u64(item.updatedAt)
  writer.u64(item.expiresAt)
  const { value, collection } = item
  const hasContentType = item.contentType === null ? 0 : HAS_CONTENT_TYPE
  writer.u8(hasContentType | (value === null ? 0 : HAS_VALUE) | (collection === null ? 0 : IS_COLLECTION))
  writer.shortText(item.contentType ?? '')
  writer.bytes(collection === null ? (value ?? NOTHING) : encodeCollection(collection))
}

function encodeCollection({ type, members }: KvCollection): Buffer {
  const writer = new ByteWriter()
  writer.u64(members)
  writer.raw(Buffer.from(type))
  return writer.finish()
}

/** Decodes a reply of the KV command, which may be an error. Values are views of `reply`. */
export function decodeKvReply(reply: Buffer): KvReply | KvFailure {
  if (isErrorReply(reply)) {
    const text = reply.toString('utf8', 1, reply.length - 2)
    return { error: errorCodeOf(text) ?? 'BAD_REQUEST', text }
  }
  const reader = new ByteReader(reply.subarray(reply.indexOf(0x0a) + 1, reply.length - 2))
  assert(reader.u8() === FORMAT, 'KV reply has an unknown format')
  const flags = reader.u8()
  const failed = reader.u32()
  const decoded = {
    succeeded: (flags & SUCCEEDED) !== 0,
    replayed: (flags & REPLAYED) !== 0,
    failedCompare: failed === NO_COMPARE ? -1 : failed,
    revision: reader.u64(),
    timeMs: reader.u64(),
    results: reader.list(() => decodeResult(reader)),
  }
  return decoded
}

/** True for a refusal. */
export function isKvFailure(reply: KvReply | KvFailure): reply is KvFailure {
  return 'error' in reply
}

function decodeResult(reader: ByteReader): KvResult {
  const flags = reader.u8()
  const item = (flags & HAS_ITEM) === 0 ? null : decodeItem(reader)
  const previous = (flags & HAS_PREVIOUS) === 0 ? null : decodeItem(reader)
  return { found: (flags & FOUND) !== 0, item, previous }
}

export function decodeItem(reader: ByteReader): KvItem {
  const createRevision = reader.u64()
  const modRevision = reader.u64()
  const version = reader.u64()
  const createdAt = reader.u64()
  const updatedAt = reader.u64()
  const expiresAt = reader.u64()
  const flags = reader.u8()
  const text = reader.shortText()
  const value = reader.bytes()
  return {
    createRevision,
    modRevision,
    version,
    createdAt,
    updatedAt,
    expiresAt,
    contentType: (flags & HAS_CONTENT_TYPE) === 0 ? null : text,
    value: (flags & HAS_VALUE) === 0 ? null : value,
    collection: (flags & IS_COLLECTION) === 0 ? null : decodeCollection(value),
  }
}

function decodeCollection(bytes: Buffer): KvCollection {
  return { type: bytes.toString('latin1', 8), members: readU64(bytes, 0) }
}

/** The wording up to cluster version 9. The retry of a request can still get such a reply from the dedupe table. */
export const FORMER_TEXTS = {
  LEASE_GONE: 'ERR the lease has ended, or is not one of this user',
  IDEMPOTENCY_REUSED: 'ERR this idempotency key came with another request before',
} as const

/** Each text of the error table, and the former ones; the longest first. */
const BEGINNINGS = [
  ...Object.entries(errors).map(([code, { resp }]) => [code, resp] as const),
  ...Object.entries(FORMER_TEXTS),
]
  .map(([code, start]) => ({ code: code as ErrorCode, start }))
  .sort((a, b) => b.start.length - a.start.length)

/** The error code of an error line (without '-'): that of the longest text in the error table that is its prefix. */
export function errorCodeOf(text: string): ErrorCode | null {
  // Redis has several texts for it.
  if (text.startsWith('NOPERM ')) return 'FORBIDDEN'
  return BEGINNINGS.find(({ start }) => text.startsWith(start))?.code ?? null
}
