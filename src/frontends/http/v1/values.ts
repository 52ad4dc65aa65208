/**
 * JSON encoding of keys and values: a string for UTF-8, otherwise base64 under a separate name. Bytes round-trip
 * unchanged.
 */
import { isUtf8 } from 'node:buffer'
import type { KvItem } from '../../../protocol/kv-reply.ts'
import { jsonText } from '../responses/json-chunks.ts'

/** A key's value and metadata, as the API shows them. */
export type ApiItemJson = Record<string, unknown>

/** `{[name]: text}` or `{[name]_base64: …}`. */
export function bytesJson(name: string, bytes: Buffer): ApiItemJson {
  return withBytes({}, name, bytes)
}

/** `nowMs` is the log time at which the item was read. */
export function itemJson(key: Buffer, item: KvItem, nowMs: number): ApiItemJson {
  return detailsJson(item, nowMs, withBytes({}, 'key', key))
}

/** The same without the key. It fills `json` in place, because spreading objects makes listings slow. */
export function detailsJson(item: KvItem, nowMs: number, json: ApiItemJson = {}): ApiItemJson {
  if (item.value !== null) withBytes(json, 'value', item.value)
  json.type = item.collection?.type ?? item.contentType
  if (item.collection !== null) json.members = item.collection.members
  json.revision = item.modRevision
  json.create_revision = item.createRevision
  json.version = item.version
  json.created_at = isoTime(item.createdAt)
  json.updated_at = item.updatedAt === item.createdAt ? json.created_at : isoTime(item.updatedAt)
  json.expires_at = item.expiresAt === 0 ? null : isoTime(item.expiresAt)
  json.ttl_ms = item.expiresAt === 0 ? null : Math.max(0, item.expiresAt - nowMs)
  return json
}

function withBytes(json: ApiItemJson, name: string, bytes: Buffer): ApiItemJson {
  if (isUtf8(bytes)) json[name] = jsonText(bytes, 'utf8')
  else json[`${name}_base64`] = jsonText(bytes, 'base64')
  return json
}

/** The latest time that a Date can represent (ECMA-262, 21.4.1.1). */
const LAST_DATE_MS = 8.64e15

function isoTime(ms: number): string {
  return new Date(Math.min(ms, LAST_DATE_MS)).toISOString()
}

/** Decodes base64 or base64url. Returns null unless the text is an exact encoding. */
export function fromBase64(text: string): Buffer | null {
  const bytes = Buffer.from(text, 'base64')
  const bare = text.replace(/=+$/, '')
  const again = /[-_]/.test(bare) ? bytes.toString('base64url') : bytes.toString('base64').replace(/=+$/, '')
  return again === bare ? bytes : null
}
