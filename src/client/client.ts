/** The client that connect() gives: keys, watches, transactions, leases, locks and SQL over the HTTP ports of a cluster. */
import { Election } from './coordination/election.ts'
import { Lease, type LeaseOptions } from './coordination/lease.ts'
import { Line } from './coordination/line.ts'
import { type Lock, type LockOptions, takeTurn, type Wish } from './coordination/lock.ts'
import { command, type Word } from './keys/command.ts'
import type { Entry } from './keys/entry.ts'
import type { Key } from './keys/key.ts'
import { type ListOptions, pagesOf } from './keys/list.ts'
import { durationOf, type Lifetime, transact } from './keys/operations.ts'
import { Transaction } from './keys/transaction.ts'
import { type Watch, type WatchOptions, watch } from './keys/watch.ts'
import { hasCode, KvorumError } from './link/error.ts'
import { Link } from './link/link.ts'
import { onAbort } from './link/scope.ts'
import { type CallOptions, type ClientOptions, type ReadOptions, settingsOf } from './link/settings.ts'
import { Subscriptions } from './link/subscriptions.ts'
import { type LiveEvent, type LiveOptions, live } from './sql/live.ts'
import { type QueryOptions, query, type Rows } from './sql/query.ts'
import { type Query, sql } from './sql/statement.ts'

/**
 * Resolves when one of the nodes has let the client in. `addresses` are those of their HTTP ports: a list, or one text
 * with commas.
 */
export async function connect(
  addresses: string | readonly string[],
  options: ClientOptions & Pick<CallOptions, 'signal'> = {},
): Promise<Client> {
  const link = new Link(settingsOf(addresses, options))
  try {
    await link.ask({ path: '/v1/command', body: '["PING"]', kind: 'read' }, { signal: options.signal })
  } catch (error) {
    // An account for SQL alone is let in, and may give no command.
    if (!hasCode(error, 'FORBIDDEN')) throw error
  }
  return new Client(link)
}

/** How often update() reads anew what others have changed. */
const UPDATE_TRIES = 100
/** Closing waits so long for leases to be released. */
const CLOSE_MS = 2_000

/** One for a whole program: it asks any node, goes on at another when that fails, and applies no write twice. */
export class Client {
  readonly #link: Link
  readonly #subscriptions: Subscriptions
  readonly #leases = new Set<Lease>()

  /** @internal */
  constructor(link: Link) {
    this.#link = link
    this.#subscriptions = new Subscriptions(link)
  }

  /** The value of a key, or undefined. What was set as text comes as text, bytes as bytes, all else through JSON. */
  async get<T = unknown>(key: Key, options?: ReadOptions): Promise<T | undefined> {
    const entry = await this.entry<T>(key, options)
    if (entry?.members === undefined) return entry?.value
    throw new KvorumError('WRONG_TYPE', `The key holds a ${entry.type}: read it with command()`)
  }

  /** The same with its revision and lifetime. */
  async entry<T = unknown>(key: Key, options?: ReadOptions): Promise<Entry<T> | undefined> {
    return (await transact<T>(this.#link, { then: [{ get: key }] }, options)).results[0]?.entry
  }

  /** Resolves with the revision of the write, when a majority has it on disk. */
  async set<T = unknown>(key: Key, value: T, options: Lifetime & CallOptions = {}): Promise<number> {
    return (await transact(this.#link, { then: [{ ...options, set: key, value }] }, options)).revision
  }

  /** Resolves with whether the key was there. */
  async delete(key: Key, options?: CallOptions): Promise<boolean> {
    return (await transact(this.#link, { then: [{ delete: key }] }, options)).results[0]?.found === true
  }

  /** Sets what `change` makes of the value, and asks it again when another write came between. Keeps the lifetime. */
  async update<T>(
    key: Key,
    change: (value: T | undefined) => T | Promise<T>,
    options: Lifetime & CallOptions = {},
  ): Promise<T> {
    const keepTtl = options.ttlMs === undefined && options.lease === undefined
    for (let tries = 0; tries < UPDATE_TRIES; tries++) {
      const entry = await this.entry<T>(key, options)
      if (entry?.members !== undefined) throw new KvorumError('WRONG_TYPE', `The key holds a ${entry.type}`)
      const value = await change(entry?.value)
      const conditions = [{ key, revision: entry?.revision ?? 0 }]
      const then = [{ keepTtl, ...options, set: key, value }]
      if ((await transact(this.#link, { conditions, then }, options)).succeeded) return value
      await this.#link.nodes.pause(tries, this.#link.closed)
    }
    throw new KvorumError('CONTENDED', 'Others changed the key each time', { retryable: true })
  }

  /** Gives a key a lifetime, or with null takes it away. Resolves with whether that changed anything. */
  async expire(key: Key, ttlMs: number | null, options?: CallOptions): Promise<boolean> {
    const words = ttlMs === null ? ['PERSIST', key] : ['PEXPIRE', key, Number.parseInt(durationOf(ttlMs), 10)]
    return (await this.command(words, options)) === 1
  }

  /** Keys in byte order, each once, as they were at one moment. */
  async *list<T = unknown>(options: ListOptions = {}): AsyncGenerator<Entry<T>> {
    for await (const { entries } of pagesOf<T>(this.#link, options)) yield* entries
  }

  /** Every change of some keys, in order and each once, until the loop is left. It outlasts any outage. */
  watch<T = unknown>(options: WatchOptions = {}): Watch<T> {
    return watch(this.#link, this.#subscriptions, options)
  }

  /** Begins a transaction: `await client.transaction().if(…).then(…).else(…)`. */
  transaction<T = unknown>(options: ReadOptions = {}): Transaction<T> {
    return new Transaction(this.#link, options)
  }

  /** Any command of Redis that needs no connection of its own: `['HSET', 'user:1', 'name', 'Ada']`. */
  command<T = unknown>(words: readonly Word[], options?: ReadOptions): Promise<T> {
    return command(this.#link, words, options)
  }

  /** A new lease, which is renewed until it is released or this process ends. */
  async lease(options: LeaseOptions = {}): Promise<Lease> {
    const lease = await Lease.grant(this.#link, options)
    this.#leases.add(lease)
    onAbort(lease.signal, () => this.#leases.delete(lease))
    return lease
  }

  /** Waits for a lock; those who wait get it in the order in which they came. */
  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    return (await this.#take(name, { ...options, value: '', waits: true })) as Lock
  }

  /** A lock that nobody holds or waits for; else undefined. */
  tryLock(name: string, options: LockOptions = {}): Promise<Lock | undefined> {
    return this.#take(name, { ...options, value: '', waits: false })
  }

  /** The election of this name; nothing is asked yet. */
  election<T = string>(name: string): Election<T> {
    const take = async (value: T, options: LockOptions): Promise<Lock> =>
      (await this.#take(name, { ...options, value, waits: true })) as Lock
    return new Election(new Line<T>(this.#link, this.#subscriptions, name), take)
  }

  /** Runs a template: its values travel as parameters. */
  readonly sql = async <Row = Record<string, unknown>>(
    template: TemplateStringsArray,
    ...values: readonly unknown[]
  ): Promise<Rows<Row>> => this.query<Row>(sql(template, ...values))

  /** The same with options, or for a text of one or many statements. */
  query<Row = Record<string, unknown>>(statement: Query, options?: QueryOptions): Promise<Rows<Row>> {
    return query(this.#link, statement, options)
  }

  /** The rows of `SELECT … FROM namespace.table [WHERE …]`, then every change of them. It outlasts any outage. */
  live<Row = Record<string, unknown>>(
    statement: Query,
    options?: LiveOptions,
  ): AsyncGenerator<LiveEvent<Row>> {
    return live(this.#subscriptions, statement, options)
  }

  /** Releases leases and locks, and ends watches and live queries. Calls that are under way get their answers. */
  async close(): Promise<void> {
    const released = [...this.#leases].map((lease) => lease.release({ timeoutMs: CLOSE_MS }))
    this.#link.close()
    await Promise.allSettled(released)
  }

  /** `await using` closes it. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #take<T>(name: string, wish: Wish<T>): Promise<Lock | undefined> {
    const line = new Line<T>(this.#link, this.#subscriptions, name)
    return takeTurn(this.#link, line, await this.lease(wish), wish)
  }
}
