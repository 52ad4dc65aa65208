/**
 * The payload of an `invite` frame: the cluster that a new node is to join, and its initial members (the configuration
 * at index 0, which no log entry carries). It is JSON because it is rare. The receiver checks it against the cluster
 * id.
 */
import type { Member } from '../../protocol/members.ts'
import { peerIdOf } from '../../protocol/members.ts'
import { isShardCount, type ShardCount, shardCount } from './bootstrap-record.ts'

export interface Invitation extends ShardCount {
  readonly clusterId: string
  readonly founders: readonly Member[]
}

export function encodeInvitation(invitation: Invitation): Buffer {
  return Buffer.from(JSON.stringify(invitation))
}

/** Null if the payload is malformed. Peer ids are recomputed rather than trusted. */
export function decodeInvitation(payload: Buffer): Invitation | null {
  try {
    const { clusterId, founders, shards = 0 } = JSON.parse(payload.toString('utf8')) as Invitation
    if (typeof clusterId !== 'string' || clusterId === '' || !isShardCount(shards)) return null
    return {
      clusterId,
      ...shardCount(shards),
      founders: founders.map((one) => ({ ...one, peerId: peerIdOf(one.name, one.incarnation) })),
    }
  } catch {
    return null
  }
}
