/**
 * Subscription registry of this node: channels, patterns and shard channels, indexed by name and by client. A
 * connection has at most limits.subscriptions, and all together use at most limits.subscriptionBytes (R20).
 */
import { AccountPool, type PoolClaim } from '../../../api/account-pool.ts'
import type { MemoryCeiling } from '../../../api/memory-ceiling.ts'
import { must } from '../../../lib/assert.ts'
import { type ByteString, fromByteString, toByteString } from '../../../lib/bytes.ts'
import { limits } from '../../../protocol/limits.ts'
import { META_GROUP } from '../../../protocol/shards.ts'
import type { RedisClient } from '../../connection/client.ts'

/** Each kind of subscription has its own namespace. */
export type SubscriptionKind = 'channel' | 'pattern' | 'shard'

/** The approximate cost of a subscription besides its name. */
const OVERHEAD_BYTES = 64
/** The memory of an Audience, of which each subscription may have its own. Only the ceiling counts it. */
const AUDIENCE_BYTES = 512

/** The subscriptions of one client. */
export class ClientSubscriptions {
  readonly channel = new Set<ByteString>()
  readonly pattern = new Set<ByteString>()
  readonly shard = new Set<ByteString>()
  readonly memory: PoolClaim

  constructor(memory: PoolClaim) {
    this.memory = memory
  }

  get size(): number {
    return this.channel.size + this.pattern.size + this.shard.size
  }

  /** The count in a confirmation. Shard channels are counted separately. */
  countFor(kind: SubscriptionKind): number {
    return kind === 'shard' ? this.shard.size : this.channel.size + this.pattern.size
  }
}

/** The subscribers of one name. */
export interface Audience {
  readonly name: Buffer
  readonly clients: Set<RedisClient>
  readonly kind: SubscriptionKind
  /** The number of clients on the port of each shard (M17), indexed by group. */
  readonly sizes: number[]
}

/** How many of them a message from the keyspace of `shard` reaches. */
export function receiversIn(audience: Audience | undefined, shard = META_GROUP): number {
  if (audience === undefined) return 0
  return audience.kind === 'shard' ? (audience.sizes[shard] ?? 0) : audience.clients.size
}

/** How many of them PUBSUB reports. Clients add up the counts of the shards' ports, so each has only its own. */
export function subscribersAt(audience: Audience | undefined, shard: number | undefined): number {
  return shard === undefined ? receiversIn(audience) : (audience?.sizes[shard] ?? 0)
}

function count({ sizes }: Audience, { session: { shard = META_GROUP } }: RedisClient, change: number): void {
  sizes[shard] = (sizes[shard] ?? 0) + change
}

export type Audiences = Map<ByteString, Audience>

export class SubscriptionRegistry {
  readonly channel: Audiences = new Map()
  readonly pattern: Audiences = new Map()
  readonly shard: Audiences = new Map()
  readonly #clients = new Map<RedisClient, ClientSubscriptions>()
  readonly #memory: AccountPool
  readonly #totals: Record<SubscriptionKind, number> = { channel: 0, pattern: 0, shard: 0 }

  constructor(ceiling?: MemoryCeiling) {
    this.#memory = new AccountPool({ node: limits.subscriptionBytes }, ceiling)
  }

  get isEmpty(): boolean {
    return this.channel.size === 0 && this.pattern.size === 0 && this.shard.size === 0
  }

  /** How many clients have a subscription. */
  get clientCount(): number {
    return this.#clients.size
  }

  /** How many subscriptions of this kind all clients have together. */
  totalOf(kind: SubscriptionKind): number {
    return this.#totals[kind]
  }

  /** Every client with a subscription. */
  clients(): RedisClient[] {
    return [...this.#clients.keys()]
  }

  /** What `client` subscribed to; null = nothing. */
  of(client: RedisClient): ClientSubscriptions | null {
    return this.#clients.get(client) ?? null
  }

  /** Whether subscribing to `names` would exceed a limit. */
  isTooMuch(client: RedisClient, names: readonly Buffer[]): boolean {
    let bytes = 0
    for (const name of names) bytes += name.length + OVERHEAD_BYTES
    const own = this.of(client)
    if ((own?.size ?? 0) + names.length > limits.subscriptions) return true
    const principal = own?.memory.principal ?? client.principal
    return !this.#memory.hasRoomFor(principal, bytes, names.length * AUDIENCE_BYTES)
  }

  /** Returns the count for the confirmation. Subscribing to the same name again changes nothing. */
  add(client: RedisClient, kind: SubscriptionKind, name: Buffer): number {
    let own = this.of(client)
    if (own === null) {
      own = new ClientSubscriptions(this.#memory.open(client.principal))
      this.#clients.set(client, own)
      client.review()
    }
    const text = toByteString(name)
    if (!own[kind].has(text)) {
      own[kind].add(text)
      this.#totals[kind]++
      own.memory.add(text.length + OVERHEAD_BYTES, AUDIENCE_BYTES)
      const audience = this[kind].get(text) ?? {
        name: Buffer.from(name),
        clients: new Set(),
        kind,
        sizes: [],
      }
      this[kind].set(text, audience)
      audience.clients.add(client)
      count(audience, client, 1)
    }
    return own.countFor(kind)
  }

  /** Returns the count for the confirmation. */
  remove(client: RedisClient, kind: SubscriptionKind, name: Buffer): number {
    const own = this.of(client)
    if (own === null) return 0
    const text = toByteString(name)
    if (own[kind].delete(text)) this.#forget(client, kind, text)
    if (own.size === 0) this.#drop(client)
    return own.countFor(kind)
  }

  /** The client's subscriptions, in the order in which they were made. */
  namesOf(client: RedisClient, kind: SubscriptionKind): Buffer[] {
    return [...(this.of(client)?.[kind] ?? [])].map(fromByteString)
  }

  /** Call this on disconnect or RESET. */
  removeAll(client: RedisClient): void {
    const own = this.of(client)
    if (own === null) return
    for (const kind of ['channel', 'pattern', 'shard'] as const) {
      for (const text of own[kind]) this.#forget(client, kind, text)
    }
    this.#drop(client)
  }

  #drop(client: RedisClient): void {
    this.#clients.delete(client)
    client.review()
  }

  #forget(client: RedisClient, kind: SubscriptionKind, text: ByteString): void {
    this.#totals[kind]--
    const own = this.of(client)
    own?.memory.add(-text.length - OVERHEAD_BYTES, -AUDIENCE_BYTES)
    const audience = must(this[kind].get(text), 'audience')
    audience.clients.delete(client)
    count(audience, client, -1)
    if (audience.clients.size === 0) this[kind].delete(text)
  }
}
