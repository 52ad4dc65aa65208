/**
 * CLIENT TRACKING on one node: records what its connections read, and sends invalidations when the log changes it. A
 * read is recorded as it executes, before anything else can be applied, so no change is missed in between. An
 * invalidation is sent after the replies that precede it (resp/reply-queue.ts).
 */
import type { ExecuteDone, Session } from '../../../api/execute.ts'
import type { Executor } from '../../../api/executor.ts'
import { commandRow, internalCommands } from '../../../engine/commands/command-table.ts'
import type { Effects, RecordChange } from '../../../engine/effects/effects.ts'
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import { lowerBound } from '../../../lib/lower-bound.ts'
import { commandKeys } from '../../../protocol/command-keys.ts'
import type { Command, DecodedCommand } from '../../../protocol/commands.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, bulkReply, integerReply, isErrorReply } from '../../../protocol/reply.ts'
import { decodeInner } from '../../../protocol/transaction.ts'
import type { RedisClient } from '../../connection/client.ts'
import { mayBeNotifiedOf } from '../../gate/authorization.ts'
import { KeyspaceListeners } from '../keyspace-listeners.ts'
import { PushFrame } from '../pubsub/frames.ts'
import type { SubscriptionRegistry } from '../pubsub/subscriptions.ts'
import { ClientTracking, type TrackingOptions } from './client-tracking.ts'
import { TrackingTable } from './table.ts'

interface KeysRead {
  /** The keys to track. */
  readonly keys: readonly Buffer[]
  /** The keys that the same transaction or script changed, to be invalidated at once. */
  readonly outdated: readonly Buffer[]
}

const NULL = 0x2d
const INVALIDATE = bulkReply(Buffer.from('invalidate'))
const REDIRECT_BROKEN = bulkReply(Buffer.from('tracking-redir-broken'))
/** RESP2 connections get invalidations as messages on this channel. */
const MESSAGE = bulkReply(Buffer.from('message'))
const CHANNEL = bulkReply(Buffer.from('__redis__:invalidate'))
const RESP3_NULL = Buffer.from('_\r\n')
const RESP2_NULL = Buffer.from('$-1\r\n')
/** Each client gets its own copy of a key, so this many bytes count as one more delivery. */
const DELIVERY_BYTES = 8

export class Tracking {
  readonly #executor: Executor
  readonly #listeners: KeyspaceListeners
  readonly #clients: ReadonlyMap<number, RedisClient>
  readonly #subscriptions: SubscriptionRegistry
  readonly #table: TrackingTable
  /** Every connection with tracking on. */
  readonly #tracking = new Map<RedisClient, ClientTracking>()
  /** The 'broadcast' clients, by prefix. */
  readonly #prefixes = new Map<ByteString, Set<RedisClient>>()
  /** The clients that redirect, by the id of their target. */
  readonly #redirected = new Map<number, Set<RedisClient>>()

  /** `clients` holds all clients of the node by id. */
  constructor(
    executor: Executor,
    clients: ReadonlyMap<number, RedisClient>,
    subscriptions: SubscriptionRegistry,
    clientBytes: number,
  ) {
    this.#executor = executor
    this.#table = new TrackingTable(clientBytes)
    this.#listeners = new KeyspaceListeners(executor, (shard) => ({
      effects: (effects, author) => this.#applied(effects, author, shard),
      reset: () => this.#everythingChanged(),
    }))
    this.#clients = clients
    this.#subscriptions = subscriptions
  }

  get clientCount(): number {
    return this.#tracking.size
  }

  get keyCount(): number {
    return this.#table.size
  }

  /** tracking-table-max-keys. */
  get keysMax(): number {
    return this.#table.keysMax
  }

  set keysMax(count: number) {
    this.#table.keysMax = count
    this.#trim()
  }

  get prefixCount(): number {
    return this.#prefixes.size
  }

  /** The client's tracking state, or null if tracking is off. */
  of(client: RedisClient): ClientTracking | null {
    return this.#tracking.get(client) ?? null
  }

  turnOn(client: RedisClient, options: TrackingOptions): void {
    this.#forgetOptions(client)
    this.#tracking.set(client, new ClientTracking(options))
    client.review()
    for (const prefix of options.prefixes) add(this.#prefixes, toByteString(prefix), client)
    if (options.redirect !== 0) add(this.#redirected, options.redirect, client)
    this.#listeners.start()
  }

  /** Also called on disconnect and RESET. The client's table entries are removed as their keys change. */
  turnOff(client: RedisClient): void {
    if (!this.#clients.has(client.id)) this.loseTarget(client)
    if (!this.#tracking.has(client)) return
    this.#forgetOptions(client)
    this.#tracking.delete(client)
    client.review()
    if (this.#tracking.size > 0) return
    this.#listeners.stop()
    this.#table.clear()
  }

  /**
   * Notifies the clients that redirect to a closing connection. Redis waits for the next key change, and until then
   * they would trust a cache that is never invalidated.
   */
  loseTarget({ id }: RedisClient): void {
    for (const client of this.#redirected.get(id) ?? []) {
      const tracking = this.of(client)
      if (tracking !== null) this.#reportBrokenRedirect(client, tracking)
    }
  }

  /** Wraps a command's `done` so that the keys it read are recorded when it has executed. */
  trackReads(client: RedisClient, command: Command, done: ExecuteDone): ExecuteDone {
    if (this.of(client)?.isTracked !== true) return done
    const { spec, database, args } = command
    const sent = isTransaction(spec.code) ? decodeInner(args) : [{ code: spec.code, database, args }]
    // A script may read other keys than those that it declares, so they are known only after it has run.
    const known = sent.some(runsScript) ? null : keysRead(sent)
    if (known?.keys.length === 0 && known.outdated.length === 0) return done
    return (result) => {
      if (!this.#tracking.has(client) || result.error !== null || !wasExecuted(command, result.reply))
        return done(result)
      const read = known ?? this.#readWithScripts(client, sent, result.reply)
      if (read !== null) this.#remember(client, read.keys)
      done(result)
      if (read === null) return this.#invalidate(client, null)
      if (read.outdated.length === 0) return
      if (this.of(client)?.options.noLoop === true) this.#remember(client, read.outdated)
      else this.#invalidate(client, read.outdated)
    }
  }

  /** Null if the keys are not known. A client caches no error, and one may be from before the engine ran anything. */
  #readWithScripts(client: RedisClient, sent: readonly DecodedCommand[], reply: Buffer): KeysRead | null {
    if (isErrorReply(reply)) return keysRead([])
    const called = this.#executor.takeScriptCommands(client.session.shard)
    return called && keysRead([...sent.filter((command) => !runsScript(command)), ...called])
  }

  /** As in Redis, a read key is known only by name, so its namesake in any database or shard invalidates it too. */
  #applied({ changes }: Effects, author: Session | null, shard: number | undefined): void {
    if (changes.length === 0) return
    if (changes.some((change) => 'other' in change)) return this.#everythingChanged()
    const records = changes as readonly RecordChange[]
    for (const { key } of records) this.#changed(toByteString(key), author)
    if (this.#prefixes.size > 0) this.#broadcast(records, author, shard)
  }

  #remember(client: RedisClient, keys: readonly Buffer[]): void {
    for (const key of keys) this.#table.add(toByteString(key), client.id)
    this.#trim()
  }

  #trim(): void {
    while (this.#table.isTooLarge) this.#changed(this.#table.oldest() ?? '', null)
  }

  #changed(key: ByteString, author: Session | null): void {
    const ids = this.#table.take(key)
    if (ids.length === 0) return
    const invalidated = [fromByteString(key)]
    for (const id of ids) {
      const client = this.#clients.get(id)
      if (client === undefined) continue
      const options = this.of(client)?.options
      if (options === undefined || options.mode === 'broadcast') continue
      // The client knows its own change but not the next one, so it stays a reader.
      if (options.noLoop && client.session === author) this.#table.add(key, id)
      else this.#invalidate(client, invalidated)
    }
  }

  #broadcast(changes: readonly RecordChange[], author: Session | null, shard: number | undefined): void {
    // Sorted, so that the work is not the product of prefixes and keys.
    const changed = changes.map(({ key }) => toByteString(key)).sort()
    let deliveriesLeft: number = limits.commandDeliveries
    for (const [prefix, clients] of this.#prefixes) {
      const keys: Buffer[] = []
      for (let at = lowerBound(changed, prefix); changed[at]?.startsWith(prefix); at++) {
        const key = changed[at] as ByteString
        deliveriesLeft -= clients.size * (1 + key.length / DELIVERY_BYTES)
        // C13: it is always correct, and much cheaper, to invalidate everything.
        if (deliveriesLeft < 0) return this.#everythingChanged()
        keys.push(fromByteString(key))
      }
      if (keys.length === 0) continue
      for (const client of clients) {
        if (client.session.shard !== shard) continue
        if (client.session === author && this.of(client)?.options.noLoop === true) continue
        // These keys were never authorized for this client, and may belong to other users.
        const readable = keys.filter((key) => mayBeNotifiedOf(client, key))
        if (readable.length > 0) this.#invalidate(client, readable)
      }
    }
  }

  /** Called when databases were flushed, swapped or replaced. */
  #everythingChanged(): void {
    this.#table.clear()
    for (const client of this.#tracking.keys()) this.#invalidate(client, null)
  }

  /** Null `keys` invalidates everything. */
  #invalidate(client: RedisClient, keys: readonly Buffer[] | null): void {
    const tracking = this.of(client)
    if (tracking === null) return
    const { redirect } = tracking.options
    const target = redirect === 0 ? client : this.#clients.get(redirect)
    if (target === undefined || tracking.isRedirectBroken) return this.#reportBrokenRedirect(client, tracking)
    const list = keys === null ? null : arrayReply(keys.map(bulkReply))
    if (target.protocol === 3) {
      target.push(new PushFrame([INVALIDATE, list ?? RESP3_NULL]).in(3))
    } else if (redirect !== 0 && this.#subscriptions.of(target) !== null) {
      target.push(new PushFrame([MESSAGE, CHANNEL, list ?? RESP2_NULL]).in(2))
    }
  }

  #reportBrokenRedirect(client: RedisClient, tracking: ClientTracking): void {
    tracking.isRedirectBroken = true
    if (client.protocol !== 3 || tracking.isBreakReported) return
    tracking.isBreakReported = true
    client.push(new PushFrame([REDIRECT_BROKEN, integerReply(tracking.options.redirect)]).in(3))
  }

  #forgetOptions(client: RedisClient): void {
    const options = this.of(client)?.options
    if (options === undefined) return
    const { prefixes, redirect } = options
    for (const prefix of prefixes) remove(this.#prefixes, toByteString(prefix), client)
    remove(this.#redirected, redirect, client)
  }
}

function add<K>(lists: Map<K, Set<RedisClient>>, key: K, client: RedisClient): void {
  const clients = lists.get(key)
  if (clients === undefined) lists.set(key, new Set([client]))
  else clients.add(client)
}

function remove<K>(lists: Map<K, Set<RedisClient>>, key: K, client: RedisClient): void {
  const clients = lists.get(key)
  clients?.delete(client)
  if (clients?.size === 0) lists.delete(key)
}

/** False for a transaction that did not happen, because a watched key had changed. */
function wasExecuted({ spec }: Command, reply: Buffer): boolean {
  return !isTransaction(spec.code) || reply[1] !== NULL
}

function isTransaction(code: number): boolean {
  return code === internalCommands.exec.code || code === internalCommands.execRead.code
}

function runsScript({ code }: DecodedCommand): boolean {
  const row = commandRow(code)
  return row.group === 'scripting' && row.runsCommands
}

/** A key that the commands both read and change is already stale when the reply is sent. */
function keysRead(commands: readonly DecodedCommand[]): KeysRead {
  const read = new Map<string, Buffer>()
  const changed = new Set<string>()
  let isAllChanged = false
  for (const command of commands) {
    const row = commandRow(command.code)
    const keys = commandKeys(row, command.args)
    if (row.flags.includes('readonly')) for (const key of keys) read.set(toByteString(key), Buffer.from(key))
    else if (!row.flags.includes('write')) continue
    else if (keys.length === 0) isAllChanged = true
    else for (const key of keys) changed.add(toByteString(key))
  }
  const isOutdated = (id: string): boolean => isAllChanged || changed.has(id)
  const found = [...read]
  return {
    keys: found.filter(([id]) => !isOutdated(id)).map(([, key]) => key),
    outdated: found.filter(([id]) => isOutdated(id)).map(([, key]) => key),
  }
}
