/** A paged listing of one database. The pages come from one snapshot, for as long as the node keeps it. */
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { type KeyspaceLink, refusalIn } from '../cluster-link.ts'
import { bytesOf, type TextOrBytes } from './key-record.ts'

const PAGE_KEYS = 5_000
/** The most key bytes put in a URL, where each byte may take three characters. */
const URL_KEY_BYTES = 4_000
const [BAD_REQUEST, GONE] = [400, 410]
const LEASE_TTL = 'lease_ttl'

/** An item of GET /v1/kv. */
export interface ListedKeyJson {
  readonly key?: string
  readonly key_base64?: string
  readonly value?: string
  readonly value_base64?: string
  /** The media type or, if `members` is set, the collection type. */
  readonly type: string | null
  readonly members?: number
  readonly expires_at: string | null
}

export interface KeyListingOptions {
  readonly database: number
  /** Only keys with this prefix are listed. */
  readonly prefix: Buffer
  readonly isKeysOnly: boolean
  /** Called when the snapshot is lost. The remaining pages come from a later one. */
  readonly onBreak: () => void
}

export async function* listingPages(
  link: KeyspaceLink,
  options: KeyListingOptions,
): AsyncGenerator<ListedKeyJson[]> {
  const { database, isKeysOnly, onBreak } = options
  const prefix = options.prefix.subarray(0, URL_KEY_BYTES)
  const isWithin = (item: ListedKeyJson): boolean =>
    prefix.equals(bytesOf(keyOf(item)).subarray(0, prefix.length))
  // A copy has no lease, so a lock would be held for good unless it expires with its lease.
  let flag = isKeysOnly ? '&keys_only' : `&${LEASE_TTL}`
  let last: Buffer | null = null
  let cursor: string | null = null
  for (let isRestarted = false; ;) {
    const start = (last ?? prefix).toString('hex', 0, URL_KEY_BYTES).replace(/../g, '%$&')
    const range = last === null ? `prefix=${start}` : `start=${start}`
    const first = `db=${database}&${range}${flag}`
    const query: string = cursor === null ? first : `cursor=${encodeURIComponent(cursor)}`
    const { status, text } = await link.get(`/v1/kv?${query}&limit=${PAGE_KEYS}`)
    if (status === GONE) {
      onBreak()
      cursor = null
      isRestarted = last !== null
      continue
    }
    // A node before cluster version 19 does not know the parameter.
    if (status === BAD_REQUEST && flag !== '' && text.includes(LEASE_TTL)) {
      flag = ''
      continue
    }
    if (status !== 200) throw new CliError(exitCodes.failed, `Cannot list keys: ${refusalIn(text).reason}`)
    const page = JSON.parse(text) as { items: ListedKeyJson[]; next_cursor: string | null }
    const after = last ?? prefix
    const fresh: ListedKeyJson[] = isRestarted
      ? page.items.filter((item) => after.compare(bytesOf(keyOf(item))) < 0)
      : page.items
    const items = isRestarted ? fresh.filter(isWithin) : fresh
    const newest = items.at(-1)
    if (newest !== undefined) last = bytesOf(keyOf(newest))
    yield items
    if (page.next_cursor === null || items.length < fresh.length) return
    cursor = page.next_cursor
  }
}

export function keyOf({ key, key_base64 = '' }: ListedKeyJson): TextOrBytes {
  return key ?? Buffer.from(key_base64, 'base64')
}

export function expiryOf({ expires_at }: ListedKeyJson): number {
  return expires_at === null ? 0 : Date.parse(expires_at)
}
