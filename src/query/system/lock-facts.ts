/** Copies of a group's locks and waits, for pg_locks and pg_stat_activity. The records themselves change in place. */

import type { HolderRecord } from '../../engine/locks/lock-view.ts'
import type { QueryHost } from '../host.ts'
import { shardFact } from '../shards/shard-facts.ts'

/** Each waiter may be blocked by all before it, so only this many of a group come with their blockers. */
export const EXPLAINED_WAITS = 200

export const HELD_LOCKS = shardFact('locks', (host, account) => {
  const { id, state } = host.group
  return holdersOf(host, account).map((holder) => ({
    client: clientOf(holder),
    transaction: `${state.sharding.isShard ? `${id}:` : ''}${holder.session}/${holder.number}`,
    grants: holder.grants.map(({ name, mode }) => ({ name, mode })),
    waiting: holder.waiting && { name: holder.waiting.name, mode: holder.waiting.mode },
    waitingSinceMs: state.wallTime.toWall(holder.waitingSinceMs),
  }))
})

export const LOCK_WAITS = shardFact('lock waits', (host, account) =>
  holdersOf(host, account)
    .filter(({ waiting, client }) => waiting !== null && client.processId !== 0)
    .map((holder, at) => ({
      client: clientOf(holder),
      lockKind: holder.waiting?.name[0] ?? '',
      blockers:
        at < EXPLAINED_WAITS
          ? host.group.state.locks.blockers(holder).map((one) => ({ client: clientOf(one) }))
          : null,
    })),
)

function holdersOf({ group }: QueryHost, account: string | null): readonly HolderRecord[] {
  return group.state.locks.holders().filter(({ client }) => account === null || client.account === account)
}

function clientOf({ client: { account, processId } }: HolderRecord) {
  return { account, processId }
}
