/**
 * NotificationHub: passes the notifications of applied commits to the listeners of this node, in log order (P19). A
 * listener that would miss one is disconnected, so a connection that is open has seen them all.
 */

import type { EffectsListener } from '../../api/execute.ts'
import type { ChannelNotification } from '../../api/sql-connection.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { limits } from '../../protocol/limits.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import type { CommittedNotifications } from '../../sql/write-format/committed-notifications.ts'
import type { QueryHost } from '../host.ts'

/** The notifications of one commit, which all their listeners share. */
export interface QueuedCommit {
  readonly notifications: readonly ChannelNotification[]
  readonly bytes: number
  /** The number of listeners that have yet to take them. */
  listeners: number
}

export interface HubListener {
  readonly queuedBytes: number
  /** It must release() the commit in the end. */
  enqueue(commit: QueuedCommit): void
  /** Removes the listener, releases its commits, and ends its connection. */
  lose(reason: string): void
}

const NODE_BYTES = 4 * limits.sqlNotifyQueueBytes
/** Estimates of memory: an entry in a queue, and a notification without its texts. */
const ENTRY_BYTES = 8
const NOTIFICATION_BYTES = 128

export class NotificationHub implements EffectsListener {
  readonly #host: QueryHost
  /** By scope and channel. */
  readonly #listeners = new Map<string, Set<HubListener>>()
  #bytes = 0
  #stopListening: (() => void) | null = null

  constructor(host: QueryHost) {
    this.#host = host
  }

  add(scope: string, channel: string, listener: HubListener): void {
    const key = keyOf(scope, channel)
    this.#listeners.set(key, (this.#listeners.get(key) ?? new Set<HubListener>()).add(listener))
    this.#stopListening ??= this.#host.group.listen(this)
  }

  remove(scope: string, channel: string, listener: HubListener): void {
    const listeners = this.#listeners.get(keyOf(scope, channel))
    listeners?.delete(listener)
    if (listeners?.size === 0) this.#listeners.delete(keyOf(scope, channel))
  }

  release(commit: QueuedCommit): void {
    this.#bytes -= ENTRY_BYTES + (--commit.listeners === 0 ? commit.bytes : 0)
  }

  /** For what must not happen while entries are applied. */
  later(work: () => void): void {
    this.#host.clock.defer(work)
  }

  effects({ notified }: Effects): void {
    for (const commit of notified) this.#enqueue(commit)
  }

  #enqueue({ scope, processId, messages }: CommittedNotifications): void {
    const listeners = new Set<HubListener>()
    for (const channel of new Set(messages.map(({ channel }) => channel)))
      for (const listener of this.#listeners.get(keyOf(scope, channel)) ?? []) listeners.add(listener)
    if (listeners.size === 0) return
    const notifications = messages.map((message) => ({ processId, ...message }))
    let bytes = 0
    for (const { channel, payload } of messages) bytes += NOTIFICATION_BYTES + channel.length + payload.length
    const commit = { notifications, bytes, listeners: listeners.size }
    this.#bytes += bytes + ENTRY_BYTES * listeners.size
    for (const listener of listeners) {
      listener.enqueue(commit)
      if (listener.queuedBytes > limits.sqlNotifyQueueBytes) listener.lose('too many were waiting for it')
    }
    if (this.#bytes <= NODE_BYTES) return
    for (const listener of this.#all().sort((a, b) => b.queuedBytes - a.queuedBytes))
      if (this.#bytes > NODE_BYTES / 2) listener.lose('too many were waiting on this node')
  }

  reset(): void {
    for (const listener of this.#all()) listener.lose('this node has installed a snapshot')
  }

  #all(): HubListener[] {
    return [...new Set([...this.#listeners.values()].flatMap((listeners) => [...listeners]))]
  }
}

/** A scope begins with the database as its session has named it, and the default one has two names. */
function keyOf(scope: string, channel: string): string {
  return scope.replace(/^[^\0]*/, canonicalDatabase) + channel
}
