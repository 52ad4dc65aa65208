/**
 * Idempotency key table (R13): recently executed requests and their first replies. Replicated state. Each key is a row
 * in the store, so that a million of them cost no memory and no time at a flush, and a second row per position finds
 * the oldest. The table is bounded in count, bytes and age. Each new key evicts at most EVICTIONS old ones, which
 * bounds the work of a command.
 *
 * A key whose fingerprint is a sequence number is a slot, as in NFSv4.1: a client sends one request at a time through
 * it, so each reply replaces the one before. A busy slot overwrites its key row and keeps its position in the eviction
 * order, so a write adds no row.
 *
 *   key row        0 u32 | 0x02 | idempotency key   ->  u64 stamp, u64 position, u32 length, fingerprint, reply
 *   position row   0 u32 | 0x03 | position u64 BE   ->  u64 stamp, u32 cost, idempotency key
 */

import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import {
  type ByteString,
  copyInto,
  readU32,
  readU64,
  toByteString,
  writeU32,
  writeU64,
} from '../../lib/bytes.ts'
import { type KvIdempotency, slotSequenceOf } from '../../protocol/kv.ts'
import { limits } from '../../protocol/limits.ts'
import { SLOTS_LEVEL } from '../history/versions.ts'
import { recordKey } from '../keyspace/keys.ts'
import type { Rows } from '../state/rows.ts'

const SYSTEM_DATABASE = 0
const KEY_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x02`
const POSITION_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x03`
/** Two, so that the table shrinks when its limits are lowered or its keys have grown old. */
const EVICTIONS = 2
/** The size charged per key, in addition to the key, fingerprint and reply. */
const ROW_COST = 64
/** The most that the next key can take. */
const HEADROOM = ROW_COST + 3 * limits.idempotencyKeyBytes + limits.keptReplyBytes
/** The offset of the fingerprint in a key row. */
const FINGERPRINT_AT = 20
/** A slot is charged for a reply of at least this size, so that small replies can replace each other. */
const SLOT_REPLY_BYTES = 256
/**
 * A slot keeps its position only while that is this recent and among this many newest. So a reply that was just stored
 * is retained almost as long as under a new key.
 */
const SLOT_POSITION_MS = 60_000
const SLOT_POSITIONS = 4096

/** The result of a lookup: the key is new, has a first reply, or belongs to a different request. */
export type IdempotencyLookup =
  | { readonly kind: 'fresh' }
  | { readonly kind: 'executed'; readonly reply: Buffer }
  | { readonly kind: 'conflict' }

/** What the table requires of the running command. */
interface IdempotencyHost {
  readonly rows: Rows
  readonly nowMs: number
  readonly engineLevel: number
}

/** A slot whose key row the request may overwrite. */
interface ReusableSlot {
  readonly request: KvIdempotency
  readonly rowKey: ByteString
  readonly stampMs: number
  readonly position: number
}

const FRESH: IdempotencyLookup = { kind: 'fresh' }
const CONFLICT: IdempotencyLookup = { kind: 'conflict' }

/** The counters of the table; the rows are in the store. Changes since commit() can be rolled back (R2). */
export class IdempotencyTable {
  /** Positions in [first, next) may have rows. */
  #first = 0
  #next = 0
  #bytes = 0
  #committedFirst = 0
  #committedNext = 0
  #committedBytes = 0
  /** What the last recall() found, which saves remember() a second lookup. */
  #reusable: ReusableSlot | null = null

  /** Looks the request up as of the command's time. */
  recall(context: IdempotencyHost, request: KvIdempotency): IdempotencyLookup {
    this.#reusable = null
    const rowKey = keyRow(request.key)
    const row = context.rows.get(rowKey)
    if (row === null) return FRESH
    const stampMs = readU64(row, 0)
    if (isOld(context, stampMs)) return FRESH
    const end = FINGERPRINT_AT + readU32(row, 16)
    const last = slotSequenceOf(row, FINGERPRINT_AT, end)
    if (last >= 0 && sequenceOf(context, request) > last) {
      const position = readU64(row, 8)
      const isRecent = context.nowMs - stampMs < SLOT_POSITION_MS && this.#next - position <= SLOT_POSITIONS
      if (isRecent && row.length - end <= SLOT_REPLY_BYTES)
        this.#reusable = { request, rowKey, stampMs, position }
      return FRESH
    }
    // In a slot, a conflict is a late copy of a request that the client no longer waits for.
    if (!row.subarray(FINGERPRINT_AT, end).equals(request.fingerprint)) return CONFLICT
    return { kind: 'executed', reply: row.subarray(end) }
  }

  /**
   * Stores the reply of a request that recall() found fresh. `shortReply` is stored instead if the reply is too large,
   * or if there is no room for it even after this command's evictions.
   */
  remember(context: IdempotencyHost, request: KvIdempotency, reply: Buffer, shortReply: Buffer): void {
    const { key, fingerprint } = request
    const slot = this.#reusable
    this.#reusable = null
    if (slot?.request === request && reply.length <= SLOT_REPLY_BYTES) {
      context.rows.put(slot.rowKey, encodeKeyRow(slot.stampMs, slot.position, fingerprint, reply))
      return
    }
    this.#forgetKey(context, key)
    for (let i = 0; i < EVICTIONS && this.#needsEviction(context); i++) this.#evictOldest(context)
    const costWithout = ROW_COST + 2 * key.length + fingerprint.length
    const reserved = sequenceOf(context, request) < 0 ? -1 : SLOT_REPLY_BYTES
    const fits =
      reply.length <= reserved || this.#bytes + costWithout + reply.length <= limits.idempotencyBytes
    const kept = fits && reply.length <= limits.keptReplyBytes ? reply : shortReply
    const cost = costWithout + Math.max(kept.length, reserved)
    const position = this.#next++
    context.rows.put(keyRow(key), encodeKeyRow(context.nowMs, position, fingerprint, kept))
    context.rows.put(positionRow(position), encodePositionRow(context.nowMs, cost, key))
    this.#bytes += cost
  }

  /** The rows that remember() may read, for prefetching. */
  declared({ key }: KvIdempotency): ByteString[] {
    return [keyRow(key), positionRow(this.#first), positionRow(this.#first + 1)]
  }

  commit(): void {
    this.#committedFirst = this.#first
    this.#committedNext = this.#next
    this.#committedBytes = this.#bytes
  }

  rollBack(): void {
    this.#first = this.#committedFirst
    this.#next = this.#committedNext
    this.#bytes = this.#committedBytes
  }

  save(writer: ByteWriter): void {
    writer.u64(this.#first)
    writer.u64(this.#next)
    writer.u64(this.#bytes)
  }

  /** `reader` is null if the saved state predates this table. */
  load(reader: ByteReader | null): void {
    this.#first = reader?.u64() ?? 0
    this.#next = reader?.u64() ?? 0
    this.#bytes = reader?.u64() ?? 0
    this.commit()
  }

  /** Whether there are too many keys or bytes, or the oldest key has expired. */
  #needsEviction(context: IdempotencyHost): boolean {
    if (this.#first === this.#next) return false
    if (this.#next - this.#first >= limits.idempotencyKeys) return true
    if (this.#bytes + HEADROOM > limits.idempotencyBytes) return true
    const row = context.rows.get(positionRow(this.#first))
    return row === null || isOld(context, readU64(row, 0))
  }

  #evictOldest(context: IdempotencyHost): void {
    const position = this.#first++
    const row = context.rows.get(positionRow(position))
    // The key was reused after it had expired.
    if (row === null) return
    this.#bytes -= readU32(row, 8)
    context.rows.put(positionRow(position), null)
    context.rows.put(KEY_PREFIX + toByteString(row.subarray(12)), null)
  }

  /** Releases an expired entry for the same key, which the new one replaces. */
  #forgetKey(context: IdempotencyHost, key: Buffer): void {
    const row = context.rows.get(keyRow(key))
    if (row === null) return
    const old = positionRow(readU64(row, 8))
    const found = context.rows.get(old)
    if (found !== null) this.#bytes -= readU32(found, 8)
    context.rows.put(old, null)
  }
}

/** The request's sequence number in its slot, or -1 if its key is not a slot. */
function sequenceOf(context: IdempotencyHost, { fingerprint }: KvIdempotency): number {
  return context.engineLevel < SLOTS_LEVEL ? -1 : slotSequenceOf(fingerprint)
}

function isOld(context: IdempotencyHost, stampMs: number): boolean {
  return stampMs + limits.idempotencyMs <= context.nowMs
}

function keyRow(key: Buffer): ByteString {
  return recordKey(KEY_PREFIX, key)
}

function positionRow(position: number): ByteString {
  return POSITION_PREFIX + bigEndian64(position)
}

function encodeKeyRow(stampMs: number, position: number, fingerprint: Buffer, reply: Buffer): Buffer {
  const row = Buffer.allocUnsafe(FINGERPRINT_AT + fingerprint.length + reply.length)
  writeU64(row, 0, stampMs)
  writeU64(row, 8, position)
  writeU32(row, 16, fingerprint.length)
  copyInto(row, FINGERPRINT_AT, fingerprint)
  row.set(reply, FINGERPRINT_AT + fingerprint.length)
  return row
}

function encodePositionRow(stampMs: number, cost: number, key: Buffer): Buffer {
  const writer = new ByteWriter()
  writer.u64(stampMs)
  writer.u32(cost)
  writer.raw(key)
  return writer.finish()
}
