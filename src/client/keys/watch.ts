/** Every change of some keys, in order, each once, through any number of failovers. */
import { queryOf } from '../link/bytes.ts'
import { hasCode } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import type { Subscription } from '../link/subscription.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type Entry, entryOf, type ItemJson } from './entry.ts'
import {
  type Key,
  type KeyJson,
  type KeyRange,
  keyBytes,
  keyIn,
  keyJson,
  rangeQuery,
  sentKey,
} from './key.ts'
import { pagesOf } from './list.ts'

/** Which keys, and from when on. */
export interface WatchOptions extends KeyRange {
  /** This one alone, instead of a range. */
  readonly key?: Key | undefined
  /** Begins behind this revision, or behind the event with this `id`, and not with the call. */
  readonly after?: number | string | undefined
  /** Begins with a `put` for each key that is there; the `id` of all these stands for the last of them. */
  readonly initial?: boolean | undefined
  /** Ends the loop, without an error. */
  readonly signal?: AbortSignal | undefined
}

/** A change. `flush` and `swap` say that all keys of the database are gone, or are others. */
export type WatchEvent<T> = { readonly id: string; readonly revision: number } & (
  | { readonly type: 'put'; readonly key: string; readonly entry: Entry<T> }
  | { readonly type: 'delete' | 'expire'; readonly key: string }
  | { readonly type: 'flush' | 'swap' }
)

/** For one `for await`. Throws `COMPACTED` when it is further behind than any node remembers. */
export interface Watch<T> extends AsyncIterable<WatchEvent<T>> {
  /** Whatever is written once this has resolved is told, also when the loop begins later. */
  readonly ready: Promise<void>
}

interface EventJson extends KeyJson {
  readonly id: string
  readonly event: WatchEvent<unknown>['type'] | 'progress'
  readonly revision: number
  readonly item: ItemJson
}

export function watch<T>(link: Link, subscriptions: Subscriptions, options: WatchOptions): Watch<T> {
  const { key, after, initial, signal } = options
  if (initial === true && after !== undefined) throw new TypeError('Cannot watch with both initial and after')
  const start = after !== undefined || initial === true ? Promise.resolve(after) : revisionNow(link, options)
  const ready = start.then(() => {})
  // Who does not wait for it hears of a failure in his loop.
  ready.catch(() => {})
  const range = key === undefined ? rangeQuery(options) : { ...rangeQuery(options), key: sentKey(key) }

  async function* events(): AsyncGenerator<WatchEvent<T>> {
    try {
      let place = (await start) ?? (yield* present<T>(link, options))
      const next = (): Subscription =>
        subscriptionOf(queryOf({ ...range, after: place, db: link.settings.database }))
      for await (const json of subscriptions.follow<EventJson>(next, signal)) {
        // Amid the changes of one revision a node has not passed that one yet.
        if (json.revision >= Number.parseInt(`${place}`, 10)) place = json.id
        if (json.event !== 'progress') yield eventOf<T>(json)
      }
    } catch (error) {
      if (!hasCode(error, 'ABORTED') && !hasCode(error, 'CLOSED')) throw error
    }
  }
  const iterator = events()
  return { ready, [Symbol.asyncIterator]: () => iterator }
}

/** By a linearizable read of a key that the watcher may read: a node's own revision may be behind. */
async function revisionNow(link: Link, { key, prefix, start, signal }: WatchOptions): Promise<number> {
  const body = JSON.stringify({ compare: [{ ...keyJson(key ?? prefix ?? start ?? ''), exists: true }] })
  const path = `/v1/txn?${queryOf({ db: link.settings.database })}`
  return (await link.ask<{ revision: number }>({ path, body, kind: 'read' }, { signal })).revision
}

/** Returns the revision of the first page: what later ones show of a later moment is told once more. */
async function* present<T>(link: Link, options: WatchOptions): AsyncGenerator<WatchEvent<T>, number> {
  const { key } = options
  const range = key === undefined ? {} : { start: key, end: Uint8Array.of(...keyBytes(key), 0) }
  let first: number | undefined
  for await (const { entries, revision } of pagesOf<T>(link, { ...options, ...range })) {
    first ??= revision
    for (const entry of entries)
      yield { type: 'put', id: `${first}`, revision: entry.revision, key: entry.key, entry }
  }
  return first as number
}

function subscriptionOf(query: string): Subscription {
  return {
    path: `/v1/watch?${query}`,
    message: (id) => `{"type":"watch","subscription_id":${id},"query":${JSON.stringify(query)}}`,
  }
}

function eventOf<T>(json: EventJson): WatchEvent<T> {
  const { id, revision, event: type } = json
  if (type === 'put') return { type, id, revision, key: keyIn(json), entry: entryOf(json, json.item) }
  if (type === 'delete' || type === 'expire') return { type, id, revision, key: keyIn(json) }
  return { type: type as 'flush' | 'swap', id, revision }
}
