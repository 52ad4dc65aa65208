/**
 * ChannelListener: the channels that one connection listens on, and the notifications that wait for it (P19). LISTEN
 * and UNLISTEN take effect at the commit.
 */

import type { ChannelNotification, SqlConnectionOptions } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { QueryMemory } from '../runtime/query-memory.ts'
import type { HubListener, NotificationHub, QueuedCommit } from './notification-hub.ts'

const NO_CHANNELS: ReadonlySet<string> = new Set()
/** The memory of a channel, here and in the hub. */
const CHANNEL_BYTES = 400

export class ChannelListener implements HubListener {
  /** The sets are never changed. `wanted` is what the open transaction has made of `channels`. */
  channels = NO_CHANNELS
  wanted = NO_CHANNELS
  queuedBytes = 0
  readonly #hub: NotificationHub
  readonly #client: SqlConnectionOptions
  readonly #scopeNow: () => string
  readonly #memory: QueryMemory
  /** The channels for which the hub knows this listener, and their scope. */
  #registered = NO_CHANNELS
  #scope = ''
  /** Two stacks make the queue: commits arrive in `#incoming`, and are taken from the end of `#outgoing`. */
  #incoming: QueuedCommit[] = []
  #outgoing: QueuedCommit[] = []
  /** How many notifications of the first commit have been looked at. */
  #taken = 0

  /** `scopeNow` returns the scopeOf() of the session. */
  constructor(
    hub: NotificationHub,
    client: SqlConnectionOptions,
    scopeNow: () => string,
    memory: QueryMemory,
  ) {
    this.#memory = memory
    this.#scopeNow = scopeNow
    this.#hub = hub
    this.#client = client
  }

  /** Throws SqlFailure. */
  listen(channel: string): void {
    if (this.wanted.has(channel)) return
    if (this.wanted.size >= limits.sqlChannels)
      throw new SqlFailure('CONNECTION_LIMIT', [`${limits.sqlChannels} channels`, 'sqlChannels'])
    this.#memory.take(CHANNEL_BYTES, 'LISTEN')
    // A substring would keep its whole message in memory.
    this.wanted = new Set([...this.wanted, detachedText(channel)])
  }

  /** Null stands for all channels. */
  unlisten(channel: string | null): void {
    this.wanted = channel === null ? NO_CHANNELS : new Set([...this.wanted].filter((own) => own !== channel))
  }

  /** A transaction gets its own notifications on the channels that it has added. */
  beforeCommit(): void {
    if (this.wanted !== this.channels) this.#register(new Set([...this.channels, ...this.wanted]))
  }

  endTransaction(isCommitted: boolean): void {
    if (isCommitted) this.channels = this.wanted
    this.wanted = this.channels
    const unused = this.#memory.bytes - CHANNEL_BYTES * this.channels.size
    if (unused > 0) this.#memory.take(-unused, 'LISTEN')
    if (this.#registered !== this.channels) this.#register(this.channels)
  }

  enqueue(commit: QueuedCommit): void {
    if (this.queuedBytes === 0) this.#hub.later(this.#client.onNotification)
    this.#incoming.push(commit)
    this.queuedBytes += commit.bytes
  }

  take(): ChannelNotification | null {
    if (this.queuedBytes === 0) return null
    if (this.#scopeNow() !== this.#scope) this.lose('the role of the account has changed')
    while (this.queuedBytes > 0) {
      if (this.#outgoing.length === 0) this.#outgoing = this.#incoming.splice(0).reverse()
      const commit = this.#outgoing.at(-1) as QueuedCommit
      const notification = commit.notifications[this.#taken++]
      if (notification === undefined) {
        this.#outgoing.pop()
        this.#taken = 0
        this.queuedBytes -= commit.bytes
        this.#hub.release(commit)
      } else if (this.channels.has(notification.channel)) return notification
    }
    return null
  }

  lose(reason: string): void {
    this.close()
    this.#hub.later(() => this.#client.terminate(`because it may have missed a notification: ${reason}`))
  }

  close(): void {
    this.wanted = NO_CHANNELS
    this.endTransaction(true)
  }

  #register(channels: ReadonlySet<string>): void {
    const known = this.#registered
    if (known.size === 0) this.#scope = this.#scopeNow()
    for (const channel of channels) if (!known.has(channel)) this.#hub.add(this.#scope, channel, this)
    for (const channel of known) if (!channels.has(channel)) this.#hub.remove(this.#scope, channel, this)
    this.#registered = channels
    if (channels.size > 0) return
    for (const commit of [...this.#incoming.splice(0), ...this.#outgoing.splice(0)]) this.#hub.release(commit)
    this.queuedBytes = 0
    this.#taken = 0
  }
}
