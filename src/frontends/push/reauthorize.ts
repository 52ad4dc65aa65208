/** Authorizes a client's subscriptions and MONITOR again when its privileges change. */

import { must } from '../../lib/assert.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { RedisClient } from '../connection/client.ts'
import type { FrontendContext } from '../context.ts'
import { authorizeCommand } from '../gate/authorization.ts'

/** Returns false if the client listens to something that it is no longer allowed to. */
export function mayKeepListening(client: RedisClient, { pushes, commands }: FrontendContext): boolean {
  const mayRun = (name: string, args: readonly Buffer[]): boolean =>
    authorizeCommand(client.principal, must(commands.find(name), name).spec, args) === null
  if (pushes.monitors.has(client) && !mayRun('monitor', [])) return false
  const subscriptions = pushes.pubsub.subscriptions.of(client)
  if (subscriptions === null) return true
  const { channel, pattern, shard } = subscriptions
  return Object.entries({ subscribe: channel, psubscribe: pattern, ssubscribe: shard }).every(
    ([name, names]) => names.size === 0 || mayRun(name, [...names].map(fromByteString)),
  )
}
