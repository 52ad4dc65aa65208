/** Group status (M6): the state of one replica, and what the shards' replicas mean for the node's readiness. */

import type { CacheStatus } from '../api/cache-status.ts'
import type { GroupStatus, HealthCheck } from '../api/execute.ts'
import type { Engine } from '../engine/types.ts'
import { MINIMUM_LEVEL } from '../protocol/cluster-versions.ts'
import type { PeerId } from '../protocol/members.ts'
import type { GroupOptions } from './replica-options.ts'
import { shardList } from './shards/shard-list.ts'
import type { Supervisor } from './supervisor.ts'

/** A node is not ready while a committed entry has waited longer than this to be applied. */
export const READY_LAG_MS = 5_000

export function groupStatus(options: GroupOptions, { replica, preferredLeader }: Supervisor): GroupStatus {
  const { group, self, clock, log, store, engine } = options
  const { core, configuration, applier, lag } = replica
  const nameOf = (peer: PeerId): string => configuration.member(peer)?.name ?? ''
  const { tableBytes, memtableBytes } = store.status()
  const firstIndex = log.group(group).firstIndex()
  const lagMs = lag.ms(clock.monotonicMs())
  const hasCatalog =
    replica.order === null || (engine.engineLevel >= MINIMUM_LEVEL && !replica.order.isStalled)
  return {
    id: group,
    role: configuration.isLearner(self.peerId) ? 'learner' : core.role,
    term: core.term,
    leader: nameOf(core.leader),
    preferredLeader,
    voters: configuration.confState.voters.map(nameOf).sort(),
    learners: configuration.confState.learners.map(nameOf).sort(),
    quorum: replica.reachability.isHeard(),
    firstIndex,
    lastIndex: core.lastIndex,
    commitIndex: core.commitIndex,
    appliedIndex: applier.index,
    lagEntries: lag.commitIndex - applier.index,
    lagMs,
    catalogVersion: engine.sharding.version,
    keyspace: engine.keyspace(),
    cache: cacheStatus(engine),
    libraryTotals: engine.libraryTotals,
    storeBytes: tableBytes + memtableBytes,
    logBytes: log.bytesSince(group, firstIndex),
    isCaughtUp:
      configuration.contains(self.peerId) &&
      replica.clients.forwarder.session !== 0 &&
      lagMs <= READY_LAG_MS &&
      hasCatalog,
  }
}

export function cacheStatus({ usage, keyspaceStats }: Engine): CacheStatus {
  const { limit, usedBytes, isCounting } = usage
  const { hits, misses, expiredKeys, evictedKeys } = keyspaceStats
  const isFull = limit.databases.some((database) => usage.refusesGrowthIn(database))
  return {
    ...{ limitBytes: limit.bytes, policy: limit.policy, usedBytes, isCounting, isFull },
    ...{ hits, misses, expiredKeys, evictedKeys },
  }
}

/**
 * A shard without a leader is only a warning: no node can serve it, and this one can serve the others. That excuses
 * neither a node that has just started, nor one that is not a voter of the shard and may not be told its leader.
 * `shards` are those that this node serves.
 */
export function shardChecks(
  shards: readonly GroupStatus[],
  node: string,
  isStarting: boolean,
): HealthCheck[] {
  if (shards.length === 0) return []
  const down = shards.filter(({ leader, quorum }) => leader === '' || !quorum)
  const isExcused = (shard: GroupStatus): boolean =>
    !isStarting && down.includes(shard) && shard.voters.includes(node)
  const behind = shards.filter((shard) => !shard.isCaughtUp && !isExcused(shard))
  const failure = (what: string, failed: readonly GroupStatus[]): string | null =>
    failed.length === 0 ? null : `${what} ${shardList(failed.map(({ id }) => id).sort((a, b) => a - b))}`
  return [
    { name: 'replicas', failure: failure('this node has not caught up with', behind) },
    { name: 'shards', failure: failure('no leader with a quorum is known for', down), isWarning: true },
  ]
}
