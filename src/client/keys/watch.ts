/** The public watch API: the change stream of changes.ts with decoded values, as a cancellable iterator. */
import type { Link } from '../link/link.ts'
import { endingWith, Scope } from '../link/scope.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import { type ChangeJson, changesOf, type WatchOptions } from './changes.ts'
import { type Entry, entryOf, type ItemJson } from './entry.ts'
import { keyIn } from './key.ts'

/** A change. `flush` means that all keys of the database were deleted, and `swap` that they were replaced. */
export type WatchEvent<T> = { readonly id: string; readonly revision: number } & (
  | { readonly type: 'put'; readonly key: string; readonly entry: Entry<T> }
  | { readonly type: 'delete' | 'expire'; readonly key: string }
  | { readonly type: 'flush' | 'swap' }
)

/** A watch, for one `for await` loop. Throws `COMPACTED` if no node still has the history that it needs. */
export interface Watch<T> extends AsyncIterable<WatchEvent<T>> {
  /** Every write made after this resolves is delivered, even if the loop starts later. */
  readonly ready: Promise<void>
}

export function watch<T>(link: Link, subscriptions: Subscriptions, options: WatchOptions): Watch<T> {
  const scope = new Scope(options.signal, link.closed)
  const { ready, changes } = changesOf(link, subscriptions, { ...options, signal: scope.signal })
  async function* events(): AsyncGenerator<WatchEvent<T>> {
    try {
      for await (const change of changes) yield eventOf<T>(change, link)
    } catch (error) {
      if (!scope.signal.aborted) throw error
    } finally {
      scope.close()
    }
  }
  const iterator = endingWith(scope, events())
  return { ready, [Symbol.asyncIterator]: () => iterator }
}

function eventOf<T>(json: ChangeJson, link: Link): WatchEvent<T> {
  const { id, revision, event: type } = json
  if (type === 'put')
    return {
      type,
      id,
      revision,
      key: keyIn(json),
      entry: entryOf(json, json.item as ItemJson, link.settings),
    }
  if (type === 'delete' || type === 'expire') return { type, id, revision, key: keyIn(json) }
  return { type: type as 'flush' | 'swap', id, revision }
}
