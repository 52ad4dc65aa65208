/**
 * Pub/sub on one node: delivers each PUBLISH in the log and each keyspace notification to local subscribers while the
 * entry is applied. All nodes share one log, so all subscribers see the same order. It listens to effects only while
 * there are subscribers. Installing a snapshot skips messages, so subscribers are disconnected to let them know.
 */
import type { EffectsListener, Executor, Session } from '../../../api/execute.ts'
import type { Effects, KeyspaceNotification, PubSubMessage } from '../../../engine/effects/effects.ts'
import { toByteString } from '../../../lib/bytes.ts'
import { CostLimitExceeded, CostMeter } from '../../../protocol/cost-meter.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import { notificationClasses, parseNotificationClasses } from '../../../protocol/notification-classes.ts'
import { channelKey } from '../../../protocol/receivers.ts'
import type { RedisClient } from '../../connection/client.ts'
import type { LogFunction } from '../../settings/config.ts'
import { confirmation, messageFrame, type PushFrame, patternFrame } from './frames.ts'
import { type Audience, type SubscriptionKind, SubscriptionRegistry } from './subscriptions.ts'

/** The names in subscribe and unsubscribe confirmations. */
const COMMAND_NAMES = {
  channel: ['subscribe', 'unsubscribe'],
  pattern: ['psubscribe', 'punsubscribe'],
  shard: ['ssubscribe', 'sunsubscribe'],
} as const satisfies Record<SubscriptionKind, readonly [string, string]>

/** The most bytes of channel names that are logged with each publishing script. */
const FEW_BYTES = 1024
/** The channels of keyspace notifications begin with `__key`, and a pattern may have a wildcard within that. */
const MAY_MATCH_NOTIFICATIONS = /^(__key|[_key]*[*?[\\])/

/** About one second, in the units of the cost meter. */
const MATCH_BUDGET = 1_000_000_000

export interface PubSubOptions {
  readonly executor: Executor
  readonly log: LogFunction
  /** This node's configured notify-keyspace-events, which applies until clients set it for the cluster. */
  readonly notices: string
}

export class PubSub implements EffectsListener {
  readonly #options: PubSubOptions
  readonly subscriptions = new SubscriptionRegistry()
  readonly #matcher = new PatternMatcher()
  #stopListening: (() => void) | null = null
  #classes = 0
  /** How many more frames the current command may send to subscribers. */
  #deliveriesLeft = 0
  /** Local receiver counts for the messages of the last applied command. Unread counts are discarded. */
  #receivers: number[] = []
  /** Callbacks of transactions that change subscriptions, by session. They run before each command's messages. */
  readonly #interleavings = new Map<Session, (commandIndex: number) => void>()

  constructor(options: PubSubOptions) {
    this.#options = options
  }

  /** The effective notify-keyspace-events on this node. */
  get notificationSetting(): string {
    return this.#options.executor.setting('notify-keyspace-events') ?? this.#options.notices
  }

  /** Subscribes at once; the caller must have passed a read barrier. Returns the canonical confirmations. */
  subscribe(client: RedisClient, kind: SubscriptionKind, names: readonly Buffer[]): Buffer {
    const replies = names.map((name) =>
      confirmation(COMMAND_NAMES[kind][0], name, this.subscriptions.add(client, kind, name)),
    )
    this.#listen()
    return Buffer.concat(replies)
  }

  /** Ends the given subscriptions, or all of the kind when none is given. */
  unsubscribe(client: RedisClient, kind: SubscriptionKind, names: readonly Buffer[]): Buffer {
    const ended = names.length > 0 ? names : this.subscriptions.namesOf(client, kind)
    if (ended.length === 0) {
      return confirmation(COMMAND_NAMES[kind][1], null, this.subscriptions.of(client)?.countFor(kind) ?? 0)
    }
    const replies = ended.map((name) =>
      confirmation(COMMAND_NAMES[kind][1], name, this.subscriptions.remove(client, kind, name)),
    )
    this.#listen()
    return Buffer.concat(replies)
  }

  /** Call this on disconnect or RESET. */
  forget(client: RedisClient): void {
    this.endInterleaving(client.session)
    if (this.subscriptions.of(client) === null) return
    this.subscriptions.removeAll(client)
    this.#listen()
  }

  /** Counts the local subscriptions that a message would reach. `channels` such calls share one cost budget. */
  countReceivers(channel: Buffer, isSharded: boolean, channels: number): number {
    const { subscriptions } = this
    const audience = subscriptions[isSharded ? 'shard' : 'channel'].get(toByteString(channel))
    let count = audience?.clients.size ?? 0
    if (isSharded) return count
    this.#matcher.begin(channels, subscriptions.pattern.size)
    for (const { name, clients } of subscriptions.pattern.values()) {
      if (this.#matcher.matches(name, channel) === true) count += clients.size
    }
    return count
  }

  /** The counts of all subscribed channels, by channelKey(). Null if there are many, or any patterns. */
  countAll(): Map<string, number> | null {
    const { channel, pattern, shard } = this.subscriptions
    if (pattern.size > 0) return null
    const counts = new Map<string, number>()
    let bytes = 0
    for (const audiences of [channel, shard]) {
      for (const { name, clients } of audiences.values()) {
        bytes += name.length + 1
        if (bytes > FEW_BYTES) return null
        counts.set(channelKey(name, audiences === shard), clients.size)
      }
    }
    return counts
  }

  /** How many of this node's subscribers got the next message of the command that was applied just now. */
  takeReceivers(): number {
    return this.#receivers.shift() ?? 0
  }

  /**
   * Announces that the next command of `session` is a transaction whose subscription changes interleave with its
   * messages. `runBefore` applies the changes queued before a given command.
   */
  order(session: Session, runBefore: (commandIndex: number) => void): void {
    this.#interleavings.set(session, runBefore)
    this.#listen()
  }

  endInterleaving(session: Session): void {
    if (this.#interleavings.delete(session)) this.#listen()
  }

  effects(
    { notifications, hasLostNotifications, messages, settingsChanged }: Effects,
    author: Session | null,
  ): void {
    this.#receivers.length = 0
    this.#deliveriesLeft = limits.commandDeliveries
    if (settingsChanged) this.#selectNotifications()
    const runBefore = author === null ? undefined : this.#interleavings.get(author)
    // A keyspace notification has two channels.
    this.#matcher.begin(messages.length + 2 * notifications.length, this.subscriptions.pattern.size)
    let next = 0
    const notifyUntil = (order: number): void => {
      for (
        ;
        next < notifications.length && (notifications[next] as KeyspaceNotification).order < order;
        next++
      ) {
        const notification = notifications[next] as KeyspaceNotification
        runBefore?.(notification.commandIndex)
        this.#notify(notification)
      }
    }
    for (const message of messages) {
      notifyUntil(message.order)
      runBefore?.(message.commandIndex)
      const count = this.#deliver(message)
      if (!message.isScripted) this.#receivers.push(count)
    }
    notifyUntil(Number.POSITIVE_INFINITY)
    if (hasLostNotifications) this.#disconnectFromNotifications()
  }

  reset(): void {
    this.#receivers.length = 0
    this.#selectNotifications()
    const clients = this.subscriptions.clients()
    if (clients.length === 0) return
    this.#options.log(
      'warn',
      'Subscribers disconnected: this node installed a snapshot and may have skipped messages',
      { event: 'subscribers_reset', clients: clients.length },
    )
    for (const client of clients) client.destroy()
  }

  /** Call this whenever subscriptions change, so that notifications without receivers are not built. */
  #listen(): void {
    const { executor } = this.#options
    if (this.subscriptions.isEmpty && this.#interleavings.size === 0) {
      this.#stopListening?.()
      this.#stopListening = null
      this.#receivers.length = 0
    } else {
      this.#stopListening ??= executor.listen(this)
    }
    this.#selectNotifications()
  }

  #selectNotifications(): void {
    const { channel, pattern } = this.subscriptions
    const isHeard = channel.size > 0 || pattern.size > 0 || this.#interleavings.size > 0
    const classes = isHeard ? (parseNotificationClasses(this.notificationSetting) ?? 0) : 0
    const channels = classes & (notificationClasses.K | notificationClasses.E)
    this.#classes = classes
    this.#options.executor.wantNotifications(channels === 0 ? 0 : classes & ~channels)
  }

  #notify({ event, database, key }: KeyspaceNotification): void {
    if ((this.#classes & notificationClasses.K) !== 0) {
      const channel = Buffer.concat([Buffer.from(`__keyspace@${database}__:`), key])
      this.#send(channel, Buffer.from(event))
    }
    if ((this.#classes & notificationClasses.E) !== 0) {
      this.#send(Buffer.from(`__keyevent@${database}__:${event}`), key)
    }
  }

  #deliver({ channel, payload, sharded }: PubSubMessage): number {
    if (!sharded) return this.#send(channel, payload)
    const audience = this.subscriptions.shard.get(toByteString(channel))
    return audience === undefined ? 0 : this.#pushAll(audience, messageFrame('smessage', channel, payload))
  }

  /** Sends to the channel's subscribers, then to pattern subscribers. Returns the number of receivers. */
  #send(channel: Buffer, payload: Buffer): number {
    const audience = this.subscriptions.channel.get(toByteString(channel))
    let count =
      audience === undefined ? 0 : this.#pushAll(audience, messageFrame('message', channel, payload))
    for (const followers of this.subscriptions.pattern.values()) {
      const matches = this.#matcher.matches(followers.name, channel)
      if (matches === null) this.#disconnect(followers, 'their pattern took too long to match')
      else if (matches) count += this.#pushAll(followers, patternFrame(followers.name, channel, payload))
    }
    return count
  }

  /** A client that exceeds its output limit is removed from the set during the loop. */
  #pushAll(audience: Audience, frame: PushFrame): number {
    if (audience.clients.size > this.#deliveriesLeft) {
      this.#disconnect(audience, 'one command sent too many messages to too many subscribers')
      return 0
    }
    let count = 0
    for (const client of audience.clients) {
      client.push(frame.in(client.protocol))
      count++
    }
    this.#deliveriesLeft -= count
    return count
  }

  /** Disconnects the subscribers of all channels and patterns that a keyspace notification might have reached. */
  #disconnectFromNotifications(): void {
    const { channel, pattern } = this.subscriptions
    for (const audience of [...channel.values(), ...pattern.values()]) {
      if (
        audience.clients.size > 0 &&
        MAY_MATCH_NOTIFICATIONS.test(audience.name.toString('latin1', 0, '__key'.length))
      )
        this.#disconnect(audience, 'one command caused too many keyspace notifications')
    }
  }

  /** They may miss a message, and a closed connection is how subscribers learn of that. */
  #disconnect({ clients }: Audience, reason: string): void {
    this.#options.log('warn', `Subscribers disconnected: ${reason}`, {
      event: 'subscribers_disconnected',
      clients: clients.size,
    })
    for (const client of [...clients]) {
      this.subscriptions.removeAll(client)
      client.destroy()
    }
  }
}

/**
 * Matches subscribed patterns against channels. This runs while an entry is applied and cannot be rejected, so all
 * messages of one command share a cost budget. It is split equally, so an expensive pattern cannot starve another.
 */
class PatternMatcher {
  readonly #meter = new CostMeter()
  #share = 0

  /** The next `channels` will each be matched against `patterns`. */
  begin(channels: number, patterns: number): void {
    this.#share = MATCH_BUDGET / (channels * patterns)
  }

  /** Returns null if matching exceeds the pattern's share of the budget. */
  matches(pattern: Buffer, channel: Buffer): boolean | null {
    this.#meter.begin(true, this.#share)
    try {
      return globMatches(pattern, channel, this.#meter)
    } catch (error) {
      if (error instanceof CostLimitExceeded) return null
      throw error
    }
  }
}
