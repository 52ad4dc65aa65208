/** The notifications and logical messages that a transaction will commit. They are immutable, for savepoints. */

import type { Actor } from '../../../api/actor.ts'
import { PersistentMap } from '../../../lib/persistent-map.ts'
import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { canonicalDatabase } from '../../../sql/schema/namespace-names.ts'
import type { LogicalMessage } from '../../../sql/write-format/commit-request.ts'
import type { ChannelMessage } from '../../../sql/write-format/committed-notifications.ts'
import { sharesDatabase } from '../../privileges/holders.ts'

/** PostgreSQL's limits. */
const CHANNEL_BYTES = 63
const PAYLOAD_BYTES = 7_999
const ENTRY_BYTES = 32

/** P13: channels are separate for each database, and for each account below `service` that lacks CONNECT (F27). */
export function scopeOf(database: string, actor: Actor): string {
  return `${database}\0${sharesDatabase(actor, canonicalDatabase(database)) ? '' : actor.owner}\0`
}

export class PendingNotifications {
  static readonly NONE = new PendingNotifications(new PersistentMap(), 0)
  readonly bytes: number
  /** By channel and payload: the value of `bytes` before it was added, which gives their order. */
  readonly #offsets: PersistentMap<number>

  private constructor(offsets: PersistentMap<number>, bytes: number) {
    this.#offsets = offsets
    this.bytes = bytes
  }

  get messages(): ChannelMessage[] {
    return [...this.#offsets.range()]
      .sort((a, b) => a.value - b.value)
      .map(({ key }) => {
        const at = key.indexOf('\0')
        return { channel: key.slice(0, at), payload: key.slice(at + 1) }
      })
  }

  /** A repeated notification is sent once. Throws SqlFailure. */
  with(channel: string, payload: string): PendingNotifications {
    if (channel === '') throw invalid('channel name cannot be empty')
    if (Buffer.byteLength(channel) > CHANNEL_BYTES) throw invalid('channel name too long')
    if (Buffer.byteLength(payload) > PAYLOAD_BYTES) throw invalid('payload string too long')
    // Text from the other dialect can have one, and it would end a string of the protocol.
    if (channel.includes('\0') || payload.includes('\0')) throw invalid('a notification cannot contain NUL')
    // The copy keeps no larger text alive that the payload may be a part of.
    const encoded = Buffer.from(`${channel}\0${payload}`)
    const key = encoded.toString()
    if (this.#offsets.get(key) !== undefined) return this
    const bytes = this.bytes + ENTRY_BYTES + encoded.length - 1
    if (bytes > limits.sqlNotifyBytes)
      throw new SqlFailure('NOTIFICATIONS_TOO_LARGE', [`${limits.sqlNotifyBytes}`])
    return new PendingNotifications(this.#offsets.with(key, this.bytes), bytes)
  }
}

function invalid(message: string): SqlFailure {
  return new SqlFailure('INVALID_NOTIFICATION', [message])
}

const MESSAGE_ENTRY_BYTES = 32
/** The objects of one message. */
const ENTRY_MEMORY = 256

export interface PendingMessages {
  readonly last: LogicalMessage
  readonly earlier: PendingMessages | null
  /** These two cover the earlier messages too. */
  readonly bytes: number
  readonly heldBytes: number
}

/** Throws SqlFailure. */
export function withMessage(earlier: PendingMessages | null, message: LogicalMessage): PendingMessages {
  const size = Buffer.byteLength(message.prefix) + message.content.length
  const bytes = (earlier?.bytes ?? 0) + MESSAGE_ENTRY_BYTES + size
  if (bytes > limits.replicationMessageBytes)
    throw new SqlFailure('MESSAGES_TOO_LARGE', [`${limits.replicationMessageBytes}`])
  // The copies keep no larger text or pooled buffer alive.
  const prefix = Buffer.from(message.prefix).toString()
  const content = Buffer.alloc(message.content.length, message.content)
  const heldBytes = (earlier?.heldBytes ?? 0) + ENTRY_MEMORY + 2 * size
  return { last: { ...message, prefix, content }, earlier, bytes, heldBytes }
}

/** In the order of their calls. */
export function listMessages(pending: PendingMessages): LogicalMessage[] {
  const messages: LogicalMessage[] = []
  for (let rest: PendingMessages | null = pending; rest !== null; rest = rest.earlier)
    messages.push(rest.last)
  return messages.reverse()
}
