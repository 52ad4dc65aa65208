/**
 * Message codec. The header has all that retention needs, so trimming never loads a payload.
 *
 *   size u32 | log time u64 | timestamp u64 | operation u8 | user | has key u8 | key | payload
 */

import { must } from '../../lib/assert.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { readU32, readU64, writeU32 } from '../../lib/bytes.ts'
import { TOPIC_OPERATIONS, type TopicOperation } from '../../sql/schema/objects.ts'
import type { Row } from '../state/store.ts'
import { offsetAt } from './topic-keys.ts'

export const MESSAGE_HEADER_BYTES = 12

export interface MessageContent {
  readonly op: TopicOperation
  /** The owner of the row. In a shared table, the user who changed it. */
  readonly user: string
  /** The primary key as text; null if the table has none. */
  readonly key: string | null
  /** A JSON object. */
  readonly payload: Buffer
}

export interface TopicMessage extends MessageContent {
  readonly offset: number
  /** Wall-clock time. */
  readonly timestampMs: number
}

export function encodeMessage(
  { op, user, key, payload }: MessageContent,
  logMs: number,
  timestampMs: number,
): Buffer {
  const writer = new ByteWriter()
  writer.u32(0)
  writer.u64(logMs)
  writer.u64(timestampMs)
  writer.u8(TOPIC_OPERATIONS.indexOf(op))
  writer.text(user)
  writer.u8(Number(key !== null))
  writer.text(key ?? '')
  const bytes = Buffer.concat([writer.finish(), payload])
  writeU32(bytes, 0, bytes.length)
  return bytes
}

export function decodeMessage(row: Row): TopicMessage {
  return { offset: offsetAt(row.key), ...decodeContent(row.value) }
}

export function decodeContent(value: Buffer): Omit<TopicMessage, 'offset'> {
  const reader = new ByteReader(value.subarray(MESSAGE_HEADER_BYTES))
  const timestampMs = reader.u64()
  const op = must(TOPIC_OPERATIONS[reader.u8()], 'operation of a message')
  const [user, hasKey, key] = [reader.text(), reader.u8() !== 0, reader.text()]
  return { timestampMs, op, user, key: hasKey ? key : null, payload: reader.rest() }
}

/** `value` may be only the header. */
export function readMessageHeader(value: Buffer): { readonly size: number; readonly logMs: number } {
  return { size: readU32(value, 0), logMs: readU64(value, 4) }
}
