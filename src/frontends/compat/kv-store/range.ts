/**
 * GET /kv-store/v1/kv/?start=&end=: a paged range read with both ends inclusive. The cursor is the last key of the
 * previous page, so concurrent writes cannot make a row between two pages get lost.
 */
import { isUtf8 } from 'node:buffer'
import type { Listing, ListingEntry, ListingPage } from '../../../api/listing.ts'
import { limits } from '../../../protocol/limits.ts'
import { readPage } from '../../http/call.ts'
import { JsonList } from '../../http/responses/json-chunks.ts'
import { type PageSize, sizeOf } from '../../http/responses/page-memory.ts'
import { detail, listedJson } from './replies.ts'

export const PAGE_MAX = 10_000
/** Limit on the keys and values of one page. Beyond it the page ends early and reports that there is more. */
const PAGE_BYTES_MAX = 16 * 1024 * 1024

const NEXT_BYTE = Buffer.from([0])
/** Prefix of a base64 cursor, used for keys that are not UTF-8 or that start with this prefix. */
const ENCODED = '\0base64:'

export interface RangePage {
  readonly body: Record<string, unknown>
  readonly bytes: number
}

export interface RangeQuery {
  readonly start: Buffer
  readonly end: Buffer
  readonly limit: number
  /** The last key that the client has, or null. */
  readonly after: Buffer | null
}

export function rangeQuery(params: URLSearchParams): RangeQuery {
  const start = params.get('start') ?? ''
  const end = params.get('end') ?? ''
  if (start === '' || end === '') throw detail(400, 'start and end query parameters are required')
  const bounds = { start: Buffer.from(start), end: Buffer.from(end) }
  if (bounds.start.compare(bounds.end) > 0) {
    throw detail(400, 'start key must be lexicographically <= end key')
  }
  return { ...bounds, limit: limitOf(params.get('limit')), after: cursorOf(params.get('cursor')) }
}

function limitOf(text: string | null): number {
  if (text === null || text === '') return PAGE_MAX
  if (!/^\d{1,9}$/.test(text) || Number(text) === 0) throw detail(400, 'limit must be a positive integer')
  return Math.min(Number(text), PAGE_MAX)
}

function cursorOf(text: string | null): Buffer | null {
  if (text === null || text === '') return null
  return text.startsWith(ENCODED) ? Buffer.from(text.slice(ENCODED.length), 'base64') : Buffer.from(text)
}

function cursorFor(key: Buffer): string {
  const text = key.toString()
  return isUtf8(key) && !text.startsWith(ENCODED) ? text : ENCODED + key.toString('base64')
}

/** The size of a full page. */
export function pageSize({ limit }: RangeQuery): PageSize {
  return { limit, maxBytes: PAGE_BYTES_MAX }
}

/** Returns the body of one page and its size in bytes. Throws on failure, and leaves the snapshot open. */
export async function rangePage(
  snapshot: Listing,
  query: RangeQuery,
  { limit, maxBytes }: PageSize,
): Promise<RangePage> {
  const { start, end, after } = query
  const resumeAt = after === null ? start : keyAfter(after)
  let from: Buffer | null = resumeAt.compare(start) < 0 ? start : resumeAt
  const to = keyAfter(end)
  const results: ListingEntry[] = []
  let last: Buffer | null = null
  let bytes = 0
  while (from !== null && results.length < limit && bytes < maxBytes && from.compare(to) < 0) {
    const size = { limit: limit - results.length, maxBytes: Math.min(limits.pageBytes, maxBytes - bytes) }
    const page = await pageOf(snapshot, from, to, size)
    for (const entry of page.entries) {
      results.push(entry)
      last = Buffer.from(entry.key)
    }
    bytes += sizeOf(page.entries)
    from = page.next === null ? null : Buffer.from(page.next)
  }
  const hasMore =
    from !== null &&
    from.compare(to) < 0 &&
    (await pageOf(snapshot, from, to, { limit: 1, maxBytes: 1 }, true)).entries.length > 0
  const body = {
    count: results.length,
    results: new JsonList(listed(results)),
    has_more: hasMore,
    next_cursor: hasMore && last !== null ? cursorFor(last) : undefined,
  }
  return { body, bytes }
}

function* listed(entries: readonly ListingEntry[]): Generator<unknown> {
  for (const entry of entries) yield listedJson(entry)
}

/** The smallest key greater than `key`. */
export function keyAfter(key: Buffer): Buffer {
  return Buffer.concat([key, NEXT_BYTE])
}

async function pageOf(
  snapshot: Listing,
  from: Buffer,
  to: Buffer,
  size: PageSize,
  keysOnly = false,
): Promise<ListingPage> {
  const page = await readPage(snapshot, { from, to, reverse: false, ...size, keysOnly })
  if (page === 'gone') throw detail(503, 'The state of this node was replaced; try again')
  if (page === 'damaged') throw detail(500, 'The stored data is corrupt and cannot be read')
  return page
}
