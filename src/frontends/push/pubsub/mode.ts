/** Commands that a connection's state forbids: before authentication, or in RESP2 subscriber mode. */
import { errorReply } from '../../../protocol/reply.ts'
import type { RedisClient } from '../../connection/client.ts'
import type { CommandEntry } from '../../registry/commands.ts'
import { NOAUTH } from '../../resp/errors.ts'
import { UNAUTHENTICATED } from '../../security/unauthenticated.ts'

/** The commands allowed in RESP2 subscriber mode. Other replies could not be told from messages. */
const WHILE_SUBSCRIBED: ReadonlySet<string> = new Set([
  'subscribe',
  'unsubscribe',
  'psubscribe',
  'punsubscribe',
  'ssubscribe',
  'sunsubscribe',
  'ping',
  'quit',
  'reset',
])

/** The error reply for a command that the connection's state forbids; null when it may run. */
export function refusalFor(
  client: RedisClient,
  isSubscribed: boolean,
  { spec, local }: CommandEntry,
): Buffer | null {
  if (client.principal === UNAUTHENTICATED && local?.isOpen !== true) return NOAUTH
  if (!isSubscribed || client.protocol === 3 || WHILE_SUBSCRIBED.has(spec.name)) return null
  const why =
    `Can't execute '${spec.name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET ` +
    'are allowed in this context'
  return errorReply(
    spec.name === 'exec' ? `EXECABORT Transaction discarded because of: ${why}` : `ERR ${why}`,
  )
}
