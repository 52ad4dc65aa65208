/** The internal command with which the leader keeps the keys within their limit (D11, D13, D15). */

import { integerReply } from '../../protocol/reply.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { EVICTION_LEVEL } from '../history/versions.ts'
import { type DueKey, decodeDueKey, encodeDueKey } from '../keyspace/expiry-index.ts'
import { countNextKeys } from './count.ts'
import { isVolatile } from './limit.ts'

export type Victim = Pick<DueKey, 'physicalDatabase' | 'key' | 'modRevision'>

/** Their names are stored in the log. */
const ACTIONS = {
  count: countNextKeys,
  keys(context, args) {
    const victims = args.map(decodeDueKey)
    const { databases, rows, usage } = context
    // C2: all records that are not in memory cause a single miss.
    rows.needEach(victims, ({ physicalDatabase, key }) => {
      const database = databases.logicalOf(physicalDatabase)
      if (database >= 0) context.within(database, () => context.stored(key))
    })
    for (const victim of victims) if (usage.excessBytes > 0) evictIfAllowed(context, victim)
  },
  exhausted({ usage }) {
    usage.setExhausted(usage.excessBytes > 0)
  },
} as const satisfies Record<string, (context: CommandContext, args: readonly Buffer[]) => void>

/** Replies with the bytes by which the limit is still exceeded. */
export const evict = internalCommand(19, 'internal|evict', {
  isNeverRefused: true,
  syntax: 'action:string [victim:string]...',
  does: 'write',
  level: EVICTION_LEVEL,
  summary: 'Counts or evicts keys.',
  execute: (context, [action, ...args]) => {
    ACTIONS[String(action) as keyof typeof ACTIONS](context, args)
    return integerReply(context.usage.excessBytes)
  },
})

/**
 * `count` counts the next keys, and any number of them may be in flight. `keys` evicts the victims in their order, as
 * far as that is needed. `exhausted` records that nothing can be evicted, until a key is or the limit is kept again.
 */
export function evictCommand(
  action: keyof typeof ACTIONS,
  victims: readonly Victim[] = [],
): { code: number; args: Buffer[] } {
  const encoded = victims.map((victim) => encodeDueKey({ ...victim, expiresAt: 0 }))
  return { code: evict.code, args: [Buffer.from(action), ...encoded] }
}

/** D13: the key or the settings may have changed since the leader chose it. */
function evictIfAllowed(context: CommandContext, { physicalDatabase, key, modRevision }: Victim): void {
  const { usage } = context
  const { policy, databases } = usage.limit
  const database = context.databases.logicalOf(physicalDatabase)
  if (policy === 'noeviction' || !databases.includes(database)) return
  context.within(database, () => {
    const { record } = context.stored(key)
    if (record?.modRevision !== modRevision || (isVolatile(policy) && record.expiresAt === 0)) return
    context.evict(key)
    usage.setExhausted(false)
  })
}
