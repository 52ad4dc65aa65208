/**
 * Helpers shared by the string commands: type-checked reads, replacement that keeps the TTL, the length limit, and
 * range resolution.
 */
import { WRONG_TYPE } from '../../../protocol/arguments.ts'
import type { Int64 } from '../../../protocol/integers.ts'
import { limits } from '../../../protocol/limits.ts'
import { errorReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import { type KeyRecord, RECORD_HEADER_SIZE, RecordType } from '../../keyspace/records.ts'

/** The longest string, in bytes: what a client may send as one value (R20). */
export const STRING_BYTES_MAX = limits.valueBytes
/** The result would be longer than STRING_BYTES_MAX. */
export const STRING_TOO_LONG = errorReply('ERR string exceeds maximum allowed size (proto-max-bulk-len)')

const EMPTY = Buffer.alloc(0)

/** The string at `key`, null when there is none, or the error reply for a key of another type. */
export function readString(context: CommandContext, key: Buffer): KeyRecord | null | Buffer {
  const record = context.read(key)
  return record === null || record.type === RecordType.string ? record : WRONG_TYPE
}

/** The bytes of a string; an absent one is empty. */
export function bytesOf(record: KeyRecord | null): Buffer {
  return record === null ? EMPTY : record.value
}

/** Replaces the string that readString() gave for `key`, or creates it; expiry and content type stay. */
export function replaceString(
  context: CommandContext,
  key: Buffer,
  before: KeyRecord | null,
  value: Buffer,
): void {
  if (before === null) context.put(key, RecordType.string, value, 0)
  else context.put(key, RecordType.string, value, before.expiresAt, before.contentType)
}

/** The same for a change of `part` at `start`, after zeros if the string is shorter. Returns the new length. */
export function overwriteString(
  context: CommandContext,
  key: Buffer,
  before: KeyRecord | null,
  start: number,
  part: Buffer,
): number {
  const bytes = bytesOf(before)
  const length = Math.max(bytes.length, start + part.length)
  // The price of a written byte covers one allocation, so the value is built inside its record.
  const record = Buffer.allocUnsafe(RECORD_HEADER_SIZE + length)
  const value = record.subarray(RECORD_HEADER_SIZE)
  value.set(bytes)
  if (start > bytes.length) value.fill(0, bytes.length, start)
  value.set(part, start)
  if (before?.contentType == null) context.putInPlace(key, RecordType.string, record, before?.expiresAt ?? 0)
  else replaceString(context, key, before, value)
  return length
}

/** `bytes` copied and, where shorter, filled with zeros up to `size`. */
export function grown(bytes: Buffer, size: number): Buffer {
  const out = Buffer.alloc(Math.max(bytes.length, size))
  bytes.copy(out)
  return out
}

/** A half-open range inside a sequence; empty when `from >= to`. */
export interface Span {
  readonly from: number
  readonly to: number
}

/**
 * Resolves the inclusive range `start` to `end` against `length` items. Negative positions count from the end, and
 * positions that are out of range are clamped.
 */
export function spanOf(start: Int64, end: Int64, length: number): Span {
  return { from: positionOf(start, length), to: Math.min(positionOf(end, length), length - 1) + 1 }
}

/** A range with two negative ends in reverse order is empty, even if both are clamped to item 0. */
export function isReversed(start: Int64, end: Int64): boolean {
  return start < 0 && end < 0 && start > end
}

function positionOf(position: Int64, length: number): number {
  const near = Number(position)
  return near < 0 ? Math.max(0, length + near) : near
}
