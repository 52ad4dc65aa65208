/** Keys as the HTTP API tells them: listed page by page, and shown as fields of a line. */
import type { ItemJson } from '../../client/keys/entry.ts'
import { type KeyJson, type KeyRange, rangeBeyond } from '../../client/keys/key.ts'
import { queryOf } from '../../client/link/bytes.ts'
import { KvorumError } from '../../client/link/error.ts'
import type { Link } from '../../client/link/link.ts'
import { bytesIn } from '../output/json.ts'
import { counted } from '../progress.ts'

export type Item = KeyJson & ItemJson

export interface Page {
  readonly items: readonly Item[]
  readonly revision: number
  readonly next_cursor: string | null
}

export interface Listing {
  readonly range: KeyRange
  readonly hasValues: boolean
  /** Of one page. */
  readonly keys?: number
}

export const PAGE_KEYS = 1_000

export function keyOf(json: KeyJson): Buffer {
  return bytesIn(json, 'key') ?? Buffer.alloc(0)
}

export function typeOf({ members, type }: ItemJson): string {
  return members === undefined ? 'string' : (type ?? '')
}

/** Of a collection what it is, in brackets. */
export function contentOf(item: ItemJson): Buffer {
  if (item.members !== undefined) return Buffer.from(`(${item.type}, ${counted(item.members, 'member')})`)
  return bytesIn(item, 'value') ?? Buffer.alloc(0)
}

/** One page at least. They are of one revision until their node is lost; another goes on behind the last key. */
export async function* pagesOf(
  link: Link,
  { range, hasValues, keys = PAGE_KEYS }: Listing,
): AsyncGenerator<Page> {
  for (let rest = range; ; ) {
    const query = queryOf({ ...rest, limit: keys, keys_only: !hasValues, db: link.settings.database })
    const { json, address } = await link.answer<Page>({ path: `/v1/kv?${query}`, kind: 'read' })
    for (let page: Page | null = json; page !== null; ) {
      yield page
      if (page.next_cursor === null) return
      const last = page.items.at(-1)
      if (last !== undefined) rest = rangeBeyond(range, keyOf(last), false)
      const path: string = `/v1/kv?${queryOf({ cursor: page.next_cursor, limit: keys })}`
      page = await link.ask<Page>({ path, kind: 'read', address }).catch(unlessGone)
    }
  }
}

function unlessGone(error: unknown): null {
  if (error instanceof KvorumError && (error.retryable || error.code === 'CURSOR_EXPIRED')) return null
  throw error
}
