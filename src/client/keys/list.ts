/**
 * Paginated key listing. The pages from one node share a snapshot. If it is lost, the listing continues after the last
 * key in a new snapshot.
 */
import { queryOf } from '../link/bytes.ts'
import { KvorumError } from '../link/error.ts'
import type { Link, LinkResponse } from '../link/link.ts'
import type { ReadOptions } from '../link/settings.ts'
import type { ItemJson } from './entry.ts'
import { type KeyJson, type KeyRange, keyIn, rangeBeyond, rangeQuery } from './key.ts'

/** Which keys to list, and how. `timeoutMs` applies to each page. */
export interface ListOptions extends KeyRange, ReadOptions {
  /** The maximum number of keys. */
  readonly limit?: number | undefined
  /** Lists in descending key order. */
  readonly reverse?: boolean | undefined
  /** Omits the values. */
  readonly keysOnly?: boolean | undefined
  /**
   * Throws if the snapshot is lost (its node fails, or no page is requested for a minute). By default the listing
   * continues in a newer snapshot.
   */
  readonly oneMoment?: boolean | undefined
}

export type ListedItem = KeyJson & ItemJson

/** A page as a node returns it. */
export interface KeyPage {
  readonly items: readonly ListedItem[]
  readonly revision: number
}

interface PageJson extends KeyPage {
  readonly next_cursor: string | null
}

const PAGE_KEYS = 1_000

/** Yields at least one page. */
export async function* pagesOf(link: Link, options: ListOptions): AsyncGenerator<KeyPage> {
  let range: KeyRange = options
  let left = options.limit ?? Number.POSITIVE_INFINITY
  let last: LinkResponse<PageJson> | null = null
  while (left > 0 && last?.json.next_cursor !== null) {
    const limit = Math.min(left, PAGE_KEYS)
    last =
      (last && (await nextPage(link, last, limit, options))) ?? (await firstPage(link, range, limit, options))
    const { items } = last.json
    const item = items.at(-1)
    if (item !== undefined) range = rangeBeyond(options, keyIn(item), options.reverse === true)
    left -= items.length
    yield last.json
  }
}

function firstPage(
  link: Link,
  range: KeyRange,
  limit: number,
  options: ListOptions,
): Promise<LinkResponse<PageJson>> {
  const { reverse, keysOnly, consistency } = options
  const rest = { limit, reverse, keys_only: keysOnly, consistency, db: link.settings.database }
  return link.answer({ path: `/v1/kv?${queryOf({ ...rangeQuery(range), ...rest })}`, kind: 'read' }, options)
}

/** Returns null if the cursor's snapshot is lost. */
async function nextPage(
  link: Link,
  { json, address }: LinkResponse<PageJson>,
  limit: number,
  options: ListOptions,
): Promise<LinkResponse<PageJson> | null> {
  const path = `/v1/kv?${queryOf({ cursor: json.next_cursor ?? '', limit })}`
  try {
    return await link.answer({ path, kind: 'read', address }, options)
  } catch (error) {
    const isGone = error instanceof KvorumError && (error.retryable || error.code === 'CURSOR_EXPIRED')
    if (isGone && options.oneMoment !== true) return null
    throw error
  }
}
