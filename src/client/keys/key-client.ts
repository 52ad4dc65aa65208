/** The client's key-value API, which is all of `kvorum/keys`. */
import { KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import type { CallOptions, ReadOptions } from '../link/settings.ts'
import type { Subscriptions } from '../link/subscriptions.ts'
import type { WatchOptions } from './changes.ts'
import { command, type Word } from './command.ts'
import { type Entry, entryOf } from './entry.ts'
import type { Key } from './key.ts'
import { type ListOptions, pagesOf } from './list.ts'
import { type Lifetime, transact, wholeMs } from './operations.ts'
import { Transaction } from './transaction.ts'
import { getValue, refuseCollection, setValue } from './value.ts'
import { type Watch, watch } from './watch.ts'

declare global {
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol
  }
}

/** Keys, watches, transactions and commands. */
export interface KeyClient {
  /** Returns a key's value, or undefined. Strings and bytes are returned as stored, other values as parsed JSON. */
  get<T = unknown>(key: Key, options?: ReadOptions): Promise<T | undefined>
  /** Like get(), but also returns the key's revision and TTL. */
  entry<T = unknown>(key: Key, options?: ReadOptions): Promise<Entry<T> | undefined>
  /** Sets a key. Resolves with the revision of the write once a majority of nodes has it on disk. */
  set<T = unknown>(key: Key, value: T, options?: Lifetime & CallOptions): Promise<number>
  /** Deletes a key. Resolves with whether it existed. */
  delete(key: Key, options?: CallOptions): Promise<boolean>
  /**
   * Sets a key to `change(value)`, and retries if another write intervenes. Keeps the TTL, but not the lease
   * unless it is passed again.
   */
  update<T>(key: Key, change: Change<T>, options?: Lifetime & CallOptions): Promise<T>
  /** Sets a key's TTL, or removes it if `ttlMs` is null. Resolves with whether anything changed. */
  expire(key: Key, ttlMs: number | null, options?: CallOptions): Promise<boolean>
  /** Lists keys in byte order, each once, from one snapshot. */
  list<T = unknown>(options?: ListOptions): AsyncGenerator<Entry<T>>
  /** Yields every change to the watched keys, in order and exactly once, until the loop ends. Resumes after outages. */
  watch<T = unknown>(options?: WatchOptions): Watch<T>
  /** Begins a transaction: `await client.transaction().if(…).then(…).else(…).commit()`. */
  transaction<T = unknown>(options?: ReadOptions): Transaction<T>
  /** Runs any Redis command that needs no dedicated connection: `['HSET', 'user:1', 'name', 'Ada']`. */
  command<T = unknown>(words: readonly Word[], options?: ReadOptions): Promise<T>
  /** Releases leases and locks, and ends watches and live queries. Calls in flight still complete. */
  close(): Promise<void>
  /** Closes the client at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void>
}

/** Computes a new value from the current one, which is undefined if the key does not exist. */
export type Change<T> = (value: T | undefined) => T | Promise<T>

/** How many times update() tries when it conflicts with other writes. */
const UPDATE_TRIES = 100

export function keyClient(link: Link, subscriptions: Subscriptions): KeyClient {
  return {
    get: (key, options) => getValue(link, key, options),
    entry: (key, options) => entryAt(link, key, options),
    set: (key, value, options) => setValue(link, key, value, options),
    delete: async (key, options) =>
      (await transact(link, { then: [{ delete: key }] }, options)).results[0]?.found === true,
    update: (key, change, options = {}) => update(link, key, change, options),
    expire: async (key, ttlMs, options) =>
      (await command(link, ttlMs === null ? ['PERSIST', key] : ['PEXPIRE', key, wholeMs(ttlMs)], options)) ===
      1,
    async *list<T>(options: ListOptions = {}) {
      for await (const { items } of pagesOf(link, options))
        for (const item of items) yield entryOf<T>(item, item, link.settings)
    },
    watch: (options = {}) => watch(link, subscriptions, options),
    transaction: (options = {}) => {
      if (typeof options === 'function') throw new TypeError('For a SQL transaction, use sqlTransaction()')
      return new Transaction(link, options)
    },
    command: (words, options) => command(link, words, options),
    close: () => link.close(),
    [Symbol.asyncDispose]: () => link.close(),
  }
}

async function entryAt<T>(link: Link, key: Key, options?: ReadOptions): Promise<Entry<T> | undefined> {
  return (await transact<T>(link, { then: [{ get: key }] }, options)).results[0]?.entry
}

async function update<T>(
  link: Link,
  key: Key,
  change: Change<T>,
  options: Lifetime & CallOptions,
): Promise<T> {
  const keepTtl = options.ttlMs === undefined && options.lease === undefined
  for (let tries = 0; tries < UPDATE_TRIES; tries++) {
    const entry = await entryAt<T>(link, key, options)
    refuseCollection(entry)
    const value = await change(entry?.value)
    const conditions = [{ key, revision: entry?.revision ?? 0 }]
    const then = [{ keepTtl, ...options, set: key, value }]
    if ((await transact(link, { conditions, then }, options)).succeeded) return value
    await link.nodes.pause(tries, link.closed)
  }
  throw new KvorumError(
    'CONTENDED',
    'The update gave up because other clients changed the key on every attempt',
    { retryable: true },
  )
}
