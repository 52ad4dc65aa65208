/**
 * Codec for frame payloads that consist of a JSON header and optional bytes.
 *
 *   u32 length of JSON, JSON, then bytes
 */
import { readU32, writeU32 } from '../lib/bytes.ts'
import { parseJsonObject } from '../lib/json.ts'

export function encodeJsonFrame(header: { readonly kind: string }, bytes?: Buffer): Buffer[] {
  const json = Buffer.from(JSON.stringify(header))
  const length = Buffer.allocUnsafe(4)
  writeU32(length, 0, json.length)
  const head = Buffer.concat([length, json])
  return bytes === undefined ? [head] : [head, bytes]
}

/** Returns null if the payload is not a valid JSON frame. */
export function decodeJsonFrame<T extends { readonly kind: string }>(
  payload: Buffer,
): { header: T; bytes: Buffer } | null {
  if (payload.length < 4) return null
  const end = 4 + readU32(payload, 0)
  const header = parseJsonObject<T>(payload.toString('utf8', 4, end))
  return header?.kind === undefined ? null : { header: header as T, bytes: payload.subarray(end) }
}
