/** Redirection (M18): the errors with which a shard's port sends cluster clients elsewhere, or makes them retry. */

import { commandKeys } from '../../protocol/command-keys.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { errors } from '../../protocol/errors.ts'
import { errorReply } from '../../protocol/reply.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import type { RedisClient } from '../connection/client.ts'
import { addressFor, type ClusterTopology } from './topology.ts'

export const CROSS_SLOT = errorReply("CROSSSLOT Keys in request don't hash to the same slot")

/** All of these have had no effect. A detail may follow the part before the semicolon. */
const UNAVAILABLE = (['NO_LEADER', 'NO_QUORUM', 'SHUTTING_DOWN', 'BEHIND'] as const).map((code) =>
  Buffer.from(`-${errors[code].resp.split(';')[0]}`),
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

/** CROSSSLOT or MOVED, or null if the client's shard can run the command. */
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
  if (shard === client.session.shard) return null
  return errorReply(`MOVED ${slot} ${addressFor(client, topology.shard(shard).master)}`)
}

/** Cluster clients retry CLUSTERDOWN, and most of them first read the topology again. */
export function asClusterError(error: Buffer): Buffer {
  const isUnavailable = UNAVAILABLE.some((start) => start.equals(error.subarray(0, start.length)))
  return isUnavailable ? Buffer.concat([CLUSTER_DOWN, error.subarray(error.indexOf(' '))]) : error
}
