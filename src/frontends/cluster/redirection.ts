/** Redirection (M18): the errors with which a shard's port sends cluster clients elsewhere, or makes them retry. */

import { commandKeys } from '../../protocol/command-keys.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { errors } from '../../protocol/errors.ts'
import { errorReply } from '../../protocol/reply.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import type { RedisClient } from '../connection/client.ts'
import { addressFor, type ClusterTopology } from './topology.ts'

export const CROSS_SLOT = errorReply("CROSSSLOT Keys in request don't hash to the same slot")
const NOT_SERVED = errorReply('CLUSTERDOWN Hash slot not served')

/** All of these have had no effect. A detail may follow the part before the semicolon. */
const UNAVAILABLE = (['NO_LEADER', 'NO_QUORUM', 'NOT_READY', 'SHUTTING_DOWN', 'BEHIND'] as const).map(
  (code) => Buffer.from(`-${errors[code].resp.split(';')[0]}`),
)
const CLUSTER_DOWN = Buffer.from('-CLUSTERDOWN')

/** The slot of all keys and shard channels. It is undefined if there are none, and null if their slots differ. */
export function commonSlot(keys: readonly Buffer[]): number | null | undefined {
  let slot: number | undefined
  for (const key of keys) {
    const own = keySlot(key)
    if (slot !== undefined && own !== slot) return null
    slot = own
  }
  return slot
}

/** Null if the command goes to the client's shard. The node refuses keyless ones itself if it does not serve that. */
export function redirection(
  client: RedisClient,
  spec: CommandSpec,
  args: readonly Buffer[],
  topology: ClusterTopology,
): Buffer | null {
  const slot = commonSlot(commandKeys(spec, args))
  if (slot === undefined) return null
  if (slot === null) return CROSS_SLOT
  const shard = shardOfSlot(slot, topology.shardCount)
  const isServed = topology.serves(shard)
  if (isServed && shard === client.session.shard) return null
  const { master, replicas } = topology.shard(shard)
  const target = isServed ? master : [master, ...replicas].find(({ isSelf }) => !isSelf)
  return target === undefined ? NOT_SERVED : errorReply(`MOVED ${slot} ${addressFor(client, target)}`)
}

/** Cluster clients retry CLUSTERDOWN, and most of them first read the topology again. */
export function asClusterError(error: Buffer): Buffer {
  const isUnavailable = UNAVAILABLE.some((start) => start.equals(error.subarray(0, start.length)))
  return isUnavailable ? Buffer.concat([CLUSTER_DOWN, error.subarray(error.indexOf(' '))]) : error
}
