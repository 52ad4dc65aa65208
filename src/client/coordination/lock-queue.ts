/**
 * The wait queue of a lock or an election. Each waiter has a key `name#random` under its lease, and the key that was
 * created first holds the lock. So the lock is granted in order of arrival, and each holder has a higher revision than
 * all earlier ones.
 */
import { type Entry, entryOf } from '../keys/entry.ts'
import { pagesOf } from '../keys/list.ts'
import { watch } from '../keys/watch.ts'
import { hasCode, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import type { CallOptions } from '../link/settings.ts'
import type { Subscriptions } from '../link/subscriptions.ts'

const WAITER_ID = /^[0-9a-f]{32}$/

export class LockQueue<T> {
  readonly #link: Link
  readonly #subscriptions: Subscriptions
  readonly prefix: string

  constructor(link: Link, subscriptions: Subscriptions, name: string) {
    if (typeof name !== 'string') throw new TypeError(`Invalid name: expected a string, got ${typeof name}`)
    this.#link = link
    this.#subscriptions = subscriptions
    this.prefix = `${name}#`
  }

  /** Reads the waiters, oldest first, and the revision of that read. */
  async read(options: CallOptions): Promise<{ entries: Entry<T>[]; revision: number }> {
    const entries: Entry<T>[] = []
    let revision = 0
    for await (const page of pagesOf(this.#link, { ...options, prefix: this.prefix, oneMoment: true })) {
      entries.push(
        ...page.items
          .map((item) => entryOf<T>(item, item, this.#link.settings))
          .filter(({ key }) => this.#isQueueKey(key)),
      )
      revision = page.revision
    }
    return { entries: entries.sort((a, b) => a.createRevision - b.createRevision), revision }
  }

  /** Yields the ordered queue, by key, now and after each change. Survives outages until `signal` aborts. */
  async *follow(signal: AbortSignal | undefined): AsyncGenerator<ReadonlyMap<string, Entry<T>>> {
    while (signal?.aborted !== true && !this.#link.closed.aborted) {
      try {
        yield* this.#changes(signal)
      } catch (error) {
        const isTransient = ['COMPACTED', 'CURSOR_EXPIRED', 'ABORTED', 'CLOSED'].some((code) =>
          hasCode(error, code),
        )
        if (!isTransient && !(error instanceof KvorumError && error.retryable)) throw error
        await this.#link.nodes.pause(Number.MAX_SAFE_INTEGER, signal ?? this.#link.closed)
      }
    }
  }

  /** Returns when the queue has to be read again. */
  async *#changes(signal: AbortSignal | undefined): AsyncGenerator<ReadonlyMap<string, Entry<T>>> {
    const { entries, revision } = await this.read({ signal })
    const line = new Map(entries.map((entry) => [entry.key, entry]))
    yield line
    const range = { prefix: this.prefix, after: revision, signal }
    for await (const event of watch<T>(this.#link, this.#subscriptions, range)) {
      if (!('key' in event)) return
      if (!this.#isQueueKey(event.key)) continue
      if (event.type === 'put') line.set(event.key, event.entry)
      else line.delete(event.key)
      yield line
    }
  }

  /** Excludes the keys of another queue whose name starts with this queue's prefix. */
  #isQueueKey(key: string): boolean {
    return WAITER_ID.test(key.slice(this.prefix.length))
  }
}
