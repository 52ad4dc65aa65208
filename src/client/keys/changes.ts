/** The change stream of a watch: every change to a key range, in order and exactly once, across failovers. */
import { queryOf, toHex } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import type { SubscriptionRequest } from '../link/subscription.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import type { ItemJson } from './entry.ts'
import {
  type Key,
  type KeyJson,
  type KeyRange,
  keyBytes,
  keyIn,
  keyJson,
  rangeQuery,
  wireKey,
} from './key.ts'
import { type KeyPage, pagesOf } from './list.ts'

/** Which keys to watch, and where to start. */
export interface WatchOptions extends KeyRange {
  /** Watches this single key instead of a range. */
  readonly key?: Key | undefined
  /** Starts after this revision, or after the event with this `id`, instead of at the time of the call. */
  readonly after?: number | string | undefined
  /** Starts with a `put` for each existing key. These share one `id`, which resumes after the last one. */
  readonly initial?: boolean | undefined
  /** Ends the loop without an error. */
  readonly signal?: AbortSignal | undefined
}

export interface ChangeJson extends KeyJson {
  readonly id: string
  readonly event: 'put' | 'delete' | 'expire' | 'flush' | 'swap' | 'progress'
  readonly revision: number
  readonly item?: ItemJson
}

/** The keys after `behind` were listed at `revision`. A failover during the listing adds another one. */
interface ListedSnapshot {
  /** A key as encoded by orderOf(); null sorts before all keys. */
  readonly behind: string | null
  readonly revision: number
}

/** The start of the watch is fixed between the call and the moment `ready` resolves. */
export function changesOf(
  link: Link,
  subscriptions: Subscriptions,
  options: WatchOptions,
): { readonly ready: Promise<void>; readonly changes: AsyncGenerator<ChangeJson> } {
  const { key, after, initial, signal } = options
  if (initial === true && after !== undefined)
    throw new TypeError("The watch options 'initial' and 'after' cannot be used together")
  const range = key === undefined ? rangeQuery(options) : { ...rangeQuery(options), key: wireKey(key) }
  const untimed = { ...options, timeoutMs: Number.POSITIVE_INFINITY }
  const pages = initial === true && key === undefined ? pagesOf(link, untimed) : onePage(link, untimed)
  const first = pages.next()
  const ready = first.then(() => {})
  // A caller that does not await `ready` gets the error from its loop.
  ready.catch(() => {})

  async function* changes(): AsyncGenerator<ChangeJson> {
    let snapshots = yield* listed(first, pages)
    let cursor = `${after ?? snapshots[0]?.revision}`
    const next = (): SubscriptionRequest =>
      subscriptionOf(queryOf({ ...range, after: cursor, db: link.settings.database }))
    for await (const change of subscriptions.follow<ChangeJson>(next, signal)) {
      // Progress reported in the middle of a revision's changes names an older one: never move back.
      if (change.revision >= Number.parseInt(cursor, 10)) cursor = change.id
      // A flush or swap invalidates the listing.
      if (change.event === 'flush' || change.event === 'swap') snapshots = []
      if (change.event !== 'progress' && !wasListed(snapshots, change)) yield change
    }
  }
  return { ready, changes: changes() }
}

/** Gets the start revision by a linearizable read of a watched key: a node's own revision may lag. */
async function* onePage(link: Link, options: WatchOptions & { timeoutMs: number }): AsyncGenerator<KeyPage> {
  if (options.after !== undefined) return
  const named = keyJson(options.key ?? options.prefix ?? options.start ?? '')
  const steps =
    options.initial === true ? { then: [{ op: 'get', ...named }] } : { compare: [{ ...named, exists: true }] }
  const path = `/v1/txn?${queryOf({ db: link.settings.database })}`
  type Reply = { revision: number; results: { item: ItemJson | null }[] }
  const { revision, results } = await link.ask<Reply>(
    { path, body: JSON.stringify(steps), kind: 'read' },
    options,
  )
  yield { revision, items: results.flatMap(({ item }) => (item === null ? [] : { ...named, ...item })) }
}

/** Yields a put for each key of the pages. */
async function* listed(
  first: Promise<IteratorResult<KeyPage>>,
  others: AsyncIterator<KeyPage>,
): AsyncGenerator<ChangeJson, ListedSnapshot[]> {
  const snapshots: ListedSnapshot[] = []
  let last: KeyJson | undefined
  for (let page = await first; page.done !== true; page = await others.next()) {
    const { items, revision } = page.value
    if (snapshots.at(-1)?.revision !== revision)
      snapshots.push({ behind: last ? orderOf(last) : null, revision })
    for (const { key, key_base64, ...item } of items) {
      last = key === undefined ? { key_base64: key_base64 as string } : { key }
      yield { id: `${snapshots[0]?.revision}`, event: 'put', revision: item.revision, ...last, item }
    }
  }
  return snapshots
}

function wasListed(snapshots: readonly ListedSnapshot[], change: ChangeJson): boolean {
  if (change.revision > (snapshots.at(-1)?.revision ?? 0)) return false
  const order = orderOf(change)
  return (
    change.revision <= (snapshots.findLast(({ behind }) => behind === null || order > behind)?.revision ?? 0)
  )
}

/** Returns a string that sorts in the byte order of the key. */
function orderOf(key: KeyJson): string {
  return toHex(keyBytes(keyIn(key)))
}

function subscriptionOf(query: string): SubscriptionRequest {
  return {
    path: `/v1/watch?${query}`,
    message: (id) => `{"type":"watch","subscription_id":${id},"query":${JSON.stringify(query)}}`,
  }
}
