/** Every change of some keys, in order, each once, through any number of failovers. */
import { queryOf } from '../link/bytes.ts'
import type { Link } from '../link/link.ts'
import { endingWith, Scope } from '../link/scope.ts'
import type { CallOptions } from '../link/settings.ts'
import type { Subscription } from '../link/subscription.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type Entry, entryOf, type ItemJson } from './entry.ts'
import { type Key, type KeyJson, type KeyRange, keyIn, rangeQuery, sentKey } from './key.ts'
import { type Page, pagesOf } from './list.ts'
import { transact } from './operations.ts'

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
  const { key, after, initial } = options
  if (initial === true && after !== undefined) throw new TypeError('Cannot watch with both initial and after')
  const range = key === undefined ? rangeQuery(options) : { ...rangeQuery(options), key: sentKey(key) }
  const scope = new Scope(options.signal, link.closed)
  const patient = { ...options, signal: scope.signal, timeoutMs: Number.POSITIVE_INFINITY }
  const pages = key === undefined && initial === true ? pagesOf<T>(link, patient) : null
  const start =
    after === undefined
      ? (pages?.next().then(({ value }) => value as Page<T>) ?? present<T>(link, patient))
      : null
  const ready = Promise.resolve(start).then(() => {})
  // Who does not wait for it hears of a failure in his loop.
  ready.catch(() => {})

  async function* events(): AsyncGenerator<WatchEvent<T>> {
    try {
      const first = await start
      // What later pages show of a later moment is told once more.
      let place = `${first?.revision ?? after}`
      yield* putsOf(first?.entries ?? [], place)
      for await (const { entries } of pages ?? []) yield* putsOf(entries, place)
      const next = (): Subscription =>
        subscriptionOf(queryOf({ ...range, after: place, db: link.settings.database }))
      for await (const json of subscriptions.follow<EventJson>(next, scope.signal)) {
        // Amid the changes of one revision a node has not passed that one yet.
        if (json.revision >= Number.parseInt(place, 10)) place = json.id
        if (json.event !== 'progress') yield eventOf<T>(json)
      }
    } catch (error) {
      if (!scope.signal.aborted) throw error
    } finally {
      scope.close()
    }
  }
  const iterator = endingWith(scope, events())
  return { ready, [Symbol.asyncIterator]: () => iterator }
}

/** By a linearizable read of a key that the watcher may read: a node's own revision may be behind. */
async function present<T>(link: Link, options: WatchOptions & CallOptions): Promise<Page<T>> {
  const key = options.key ?? options.prefix ?? options.start ?? ''
  const steps = options.initial === true ? { then: [{ get: key }] } : { conditions: [{ key, exists: true }] }
  const { revision, results } = await transact<T>(link, steps, options)
  return { revision, entries: results.flatMap(({ entry }) => entry ?? []) }
}

function putsOf<T>(entries: readonly Entry<T>[], id: string): WatchEvent<T>[] {
  return entries.map((entry) => ({ type: 'put', id, revision: entry.revision, key: entry.key, entry }))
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
