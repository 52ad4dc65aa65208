/** PendingMessages: the logical messages that a transaction will commit (D1). It is immutable, for savepoints. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { LogicalMessage } from '../../sql/write-format/commit-request.ts'

const ENTRY_BYTES = 32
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
  const bytes = (earlier?.bytes ?? 0) + ENTRY_BYTES + size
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
