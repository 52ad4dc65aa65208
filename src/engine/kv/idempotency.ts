/**
 * Idempotency key table (R13): recently executed requests and their first replies. Replicated state. Each key is a row
 * in the store, so that a million of them cost no memory and no time at a flush, and a second row per sequence finds
 * the oldest. The table is bounded in count, bytes and age. Each new key evicts at most EVICTIONS old ones, which
 * bounds the work of a command.
 *
 *   key row        0 u32 | 0x02 | idempotency key   ->  u64 stamp, u64 sequence, u32 length, fingerprint, reply
 *   sequence row   0 u32 | 0x03 | sequence u64 BE   ->  u64 stamp, u32 cost, idempotency key
 */

import { bigEndian32, bigEndian64 } from '../../lib/big-endian.ts'
import type { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, readU32, readU64, toByteString } from '../../lib/bytes.ts'
import type { KvIdempotency } from '../../protocol/kv.ts'
import { limits } from '../../protocol/limits.ts'
import type { Rows } from '../state/rows.ts'

const SYSTEM_DATABASE = 0
const KEY_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x02`
const SEQUENCE_PREFIX = `${bigEndian32(SYSTEM_DATABASE)}\x03`
/** Two, so that the table shrinks when its limits are lowered or its keys have grown old. */
const EVICTIONS = 2
/** The size charged per key, in addition to the key, fingerprint and reply. */
const ROW_COST = 64
/** The most that the next key can take. */
const HEADROOM = ROW_COST + 3 * limits.idempotencyKeyBytes + limits.keptReplyBytes

/** The result of a lookup: the key is new, has a first reply, or belongs to a different request. */
export type IdempotencyLookup =
  | { readonly kind: 'fresh' }
  | { readonly kind: 'executed'; readonly reply: Buffer }
  | { readonly kind: 'conflict' }

/** What the table requires of the running command. */
interface IdempotencyHost {
  readonly rows: Rows
  readonly nowMs: number
}

const FRESH: IdempotencyLookup = { kind: 'fresh' }
const CONFLICT: IdempotencyLookup = { kind: 'conflict' }

/** The counters of the table; the rows are in the store. Changes since commit() can be rolled back (R2). */
export class IdempotencyTable {
  /** Sequences in [first, next) may have rows. */
  #first = 0
  #next = 0
  #bytes = 0
  #committedFirst = 0
  #committedNext = 0
  #committedBytes = 0

  /** Looks the request up as of the command's time. */
  recall(context: IdempotencyHost, { key, fingerprint }: KvIdempotency): IdempotencyLookup {
    const row = context.rows.get(keyRow(key))
    if (row === null || isOld(context, readU64(row, 0))) return FRESH
    const end = 20 + readU32(row, 16)
    if (!row.subarray(20, end).equals(fingerprint)) return CONFLICT
    return { kind: 'executed', reply: row.subarray(end) }
  }

  /**
   * Stores the reply of a request that recall() found fresh. `shortReply` is stored instead if the reply is too large,
   * or if there is no room for it even after this command's evictions.
   */
  remember(
    context: IdempotencyHost,
    { key, fingerprint }: KvIdempotency,
    reply: Buffer,
    shortReply: Buffer,
  ): void {
    this.#forgetKey(context, key)
    for (let i = 0; i < EVICTIONS && this.#needsEviction(context); i++) this.#evictOldest(context)
    const costWithout = ROW_COST + 2 * key.length + fingerprint.length
    const fits = this.#bytes + costWithout + reply.length <= limits.idempotencyBytes
    const kept = fits && reply.length <= limits.keptReplyBytes ? reply : shortReply
    const cost = costWithout + kept.length
    const sequence = this.#next++
    context.rows.put(keyRow(key), encodeKeyRow(context.nowMs, sequence, fingerprint, kept))
    context.rows.put(sequenceRow(sequence), encodeSequenceRow(context.nowMs, cost, key))
    this.#bytes += cost
  }

  /** The rows that remember() may read, for prefetching. */
  declared({ key }: KvIdempotency): ByteString[] {
    return [keyRow(key), sequenceRow(this.#first), sequenceRow(this.#first + 1)]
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
    const row = context.rows.get(sequenceRow(this.#first))
    return row === null || isOld(context, readU64(row, 0))
  }

  #evictOldest(context: IdempotencyHost): void {
    const sequence = this.#first++
    const row = context.rows.get(sequenceRow(sequence))
    // The key was reused after it had expired.
    if (row === null) return
    this.#bytes -= readU32(row, 8)
    context.rows.put(sequenceRow(sequence), null)
    context.rows.put(KEY_PREFIX + toByteString(row.subarray(12)), null)
  }

  /** Releases an expired entry for the same key, which the new one replaces. */
  #forgetKey(context: IdempotencyHost, key: Buffer): void {
    const row = context.rows.get(keyRow(key))
    if (row === null) return
    const old = sequenceRow(readU64(row, 8))
    const found = context.rows.get(old)
    if (found !== null) this.#bytes -= readU32(found, 8)
    context.rows.put(old, null)
  }
}

function isOld(context: IdempotencyHost, stampMs: number): boolean {
  return stampMs + limits.idempotencyMs <= context.nowMs
}

function keyRow(key: Buffer): ByteString {
  return KEY_PREFIX + toByteString(key)
}

function sequenceRow(sequence: number): ByteString {
  return SEQUENCE_PREFIX + bigEndian64(sequence)
}

function encodeKeyRow(stampMs: number, sequence: number, fingerprint: Buffer, reply: Buffer): Buffer {
  const writer = new ByteWriter()
  writer.u64(stampMs)
  writer.u64(sequence)
  writer.bytes(fingerprint)
  writer.raw(reply)
  return writer.finish()
}

function encodeSequenceRow(stampMs: number, cost: number, key: Buffer): Buffer {
  const writer = new ByteWriter()
  writer.u64(stampMs)
  writer.u32(cost)
  writer.raw(key)
  return writer.finish()
}
