/**
 * Memory estimates for a listing page before it is read (R20), and the shorter page size that is used while clients
 * leave many responses unread.
 */
import type { ListingEntry, PageOptions } from '../../../api/listing.ts'
import type { PageMemory } from './response-budget.ts'

/** What an entry takes besides its key and value. */
const ENTRY_BYTES = 400
const SHORT_BYTES = 64 * 1024
const SHORT_KEYS = 100

export type PageSize = Pick<PageOptions, 'limit' | 'maxBytes'>

/** An upper bound, unless the page's last value is larger than a page. */
export function pageMemoryOf(size: PageSize): PageMemory {
  return { bytes: bound(size), shortBytes: bound(shortened(size)) }
}

export function shortened({ limit, maxBytes }: PageSize): PageSize {
  return { limit: Math.min(limit, SHORT_KEYS), maxBytes: Math.min(maxBytes, SHORT_BYTES) }
}

/** The memory that `entries` use. */
export function sizeOf(entries: readonly ListingEntry[]): number {
  let bytes = entries.length * ENTRY_BYTES
  for (const { key, item } of entries) bytes += key.length + (item.value?.length ?? 0)
  return bytes
}

function bound({ limit, maxBytes }: PageSize): number {
  return maxBytes + limit * ENTRY_BYTES
}
