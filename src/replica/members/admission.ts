/** Peer admission: which peers a member refuses, with a reason that both sides log. */

import type { PeerInfo } from '../../transport/types.ts'
import { olderBinaryError } from '../leader/cluster-version.ts'
import type { Configuration } from './configuration.ts'

/**
 * Null admits the peer. Former members and older binaries (R7) get a reason instead of waiting for a leader. A joining
 * node is validated by the leader, which answers the operator.
 */
export function peerRefusal(
  peer: PeerInfo,
  configuration: Configuration,
  engineLevel: number,
): string | null {
  if (configuration.removed.includes(peer.peerId))
    return `${peer.name} was removed from the cluster; to return it needs an empty data folder`
  return configuration.contains(peer.peerId) ? olderBinaryError(peer, engineLevel) : null
}
