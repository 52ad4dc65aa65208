/**
 * Restore of Redis Cluster keys (M17), through the port of each shard of the running cluster. That may have another
 * number of shards than the backup, so keys go by their slots.
 */

import { groupCount } from '../../api/group-summary.ts'
import { firstSlotOf, keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { fetchStatus } from '../../remote/probe.ts'
import {
  candidateOf,
  resolveAdvertised,
  type ServerCandidate,
  type TargetOptions,
  withConnection,
} from '../../remote/target.ts'
import { MissingKeys } from './missing-keys.ts'
import { copyMissingLibraries } from './missing-libraries.ts'
import type { OfflineNode } from './offline-node.ts'
import { RedisLink } from './redis-link.ts'
import type { KeyTask } from './tasks.ts'

export interface ClusterKeysTask extends Omit<KeyTask, 'node' | 'redis' | 'redisForLarge' | 'isInShard'> {
  readonly node: OfflineNode
  readonly target: TargetOptions
  readonly wantsLibraries: boolean
  readonly made: string[]
  readonly notes: string[]
}

export async function copyMissingClusterKeys(task: ClusterKeysTask): Promise<void> {
  const { node, target, notes } = task
  const shards = await shardPortsOf(target)
  if (shards.length === 0 && node.clusterKeys > 0)
    notes.push(
      `Left out the backup's ${node.clusterKeys} Redis Cluster keys and the function libraries of its shards, ` +
        'because the cluster has no Redis Cluster ports. To restore them, start a cluster that has shards with ' +
        '--redis-cluster-port',
    )
  for (const [at, ports] of shards.entries()) {
    const [redis, redisForLarge] = [new RedisLink(target, ports), new RedisLink(target, ports)]
    try {
      await copyToShard({ ...task, redis, redisForLarge }, at + 1, shards.length)
    } finally {
      await redis.close()
      await redisForLarge.close()
    }
  }
}

async function copyToShard(
  task: ClusterKeysTask & Pick<KeyTask, 'redis' | 'redisForLarge'>,
  shard: number,
  count: number,
): Promise<void> {
  const { node, wantsLibraries } = task
  const first = shardOfSlot(firstSlotOf(shard, count), node.shards)
  const last = shardOfSlot(firstSlotOf(shard + 1, count) - 1, node.shards)
  const isInShard = (key: Buffer): boolean => shardOfSlot(keySlot(key), count) === shard
  for (let from = first; from <= last; from++)
    await new MissingKeys({ ...task, node: node.shard(from), isInShard }, 0).run()
  if (wantsLibraries)
    await copyMissingLibraries({ ...task, node: node.shard(first), where: ` in shard ${shard}` })
}

/** For each shard, its port on every node. The list is empty if no node has such ports. */
function shardPortsOf(target: TargetOptions): Promise<ServerCandidate[][]> {
  return withConnection(target, async (connection) => {
    const status = await fetchStatus(connection)
    const { server, caFile } = candidateOf(connection, target)
    const firsts = status.peers
      .toSorted((a, b) => Number(b.reachable) - Number(a.reachable))
      .flatMap(({ redisClusterAddress = '' }) => resolveAdvertised(redisClusterAddress, server) ?? [])
    if (firsts.length === 0) return []
    return Array.from({ length: groupCount(status) - 1 }, (_, at) =>
      firsts.map(({ host, port }) => ({
        server: { ...server, host, port: port + at, database: 0 },
        caFile,
      })),
    )
  })
}
