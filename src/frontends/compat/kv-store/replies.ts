/** Response formats of the Django store: compact JSON, with errors worded as in Django REST Framework. */
import { isUtf8 } from 'node:buffer'
import type { FastifyReply } from 'fastify'
import type { ListingEntry } from '../../../api/listing.ts'
import type { KvItem } from '../../../protocol/kv-reply.ts'
import { jsonText, type LongText } from '../../http/responses/json-chunks.ts'
import { sendJson } from '../http.ts'

/** Thrown by a route; `body` goes to the client as JSON. */
export class KvStoreError extends Error {
  override readonly name = 'Refusal'
  readonly status: number
  readonly body: unknown

  constructor(status: number, body: unknown) {
    super(JSON.stringify(body))
    this.status = status
    this.body = body
  }
}

export function detail(status: number, text: string): KvStoreError {
  return new KvStoreError(status, { detail: text })
}

export function notFound(): KvStoreError {
  return detail(404, 'Not found.')
}

export function send(reply: FastifyReply, status: number, body: unknown): void {
  sendJson(reply, status, JSON.stringify(body))
}

/**
 * Formats an entry. Other frontends can store bytes that are not UTF-8, which become U+FFFD, and hashes and sets, whose
 * value is null.
 */
export function entryJson(
  key: string,
  value: string | LongText | null,
  item: KvItem,
): Record<string, unknown> {
  return {
    key,
    value,
    version: item.version,
    updated_at: new Date(item.updatedAt).toISOString(),
    created_at: new Date(item.createdAt).toISOString(),
  }
}

export function listedJson({ key, item }: ListingEntry): Record<string, unknown> {
  return entryJson(key.toString(), valueText(item), item)
}

/** Long values are converted to text while they are sent. */
export function valueText({ value }: KvItem): string | LongText | null {
  if (value === null) return null
  return isUtf8(value) ? jsonText(value, 'utf8') : value.toString()
}
