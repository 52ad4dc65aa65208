/** Authorizes a client's subscriptions and MONITOR again when its privileges change. */

import { must } from '../../lib/assert.ts'
import { fromByteString } from '../../lib/bytes.ts'
import type { Client } from '../connection/client.ts'
import type { Door } from '../door.ts'
import { denialOf } from '../gate/judge.ts'

/** Returns false if the client listens to something that it is no longer allowed to. */
export function mayListenOn(client: Client, { live, commands }: Door): boolean {
  const mayGive = (name: string, args: readonly Buffer[]): boolean =>
    denialOf(client.principal, must(commands.find(name), name).spec, args) === null
  if (live.monitors.has(client) && !mayGive('monitor', [])) return false
  const subscriptions = live.pubsub.subscriptions.of(client)
  if (subscriptions === null) return true
  const { channel, pattern, shard } = subscriptions
  return Object.entries({ subscribe: channel, psubscribe: pattern, ssubscribe: shard }).every(
    ([name, names]) => names.size === 0 || mayGive(name, [...names].map(fromByteString)),
  )
}
