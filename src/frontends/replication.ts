/**
 * The cluster in Redis' words: a leader is a master, everything else a slave. What INFO and ROLE say must be
 * true on every node, since proxies and Sentinel clients route by it.
 */
import type { NodeStatus, PeerStatus } from '../api/execute.ts'
import { connectableAddress, isWildcardHost, plainHost, splitHostPort } from '../lib/host-port.ts'
import { atHost, isConnectable } from '../transport/address.ts'

/** The other members that answer. */
export function followersOf(status: NodeStatus): PeerStatus[] {
  return status.peers.filter((peer) => peer.member.peerId !== status.peerId && peer.reachable)
}

export function redisRole(status: NodeStatus): 'master' | 'slave' {
  return status.role === 'leader' ? 'master' : 'slave'
}

/** The port of 'host:port', 0 when there is none. */
export function portOf(address: string): number {
  const port = Number(splitHostPort(address).port)
  return Number.isInteger(port) && port > 0 ? port : 0
}

/**
 * `status` for a client whose connection ended at `localAddress` of this machine. A node that listens at all addresses
 * and was never told how others reach it does not know a better one.
 */
export function asSeenFrom(localAddress: string | undefined, status: NodeStatus): NodeStatus {
  const host = localAddress === undefined ? '' : plainHost(localAddress)
  const seen = (address: string): string => connectableAddress(address, host)
  const clientAddresses = ({
    redisAddress,
    httpAddress,
  }: Pick<PeerStatus, 'redisAddress' | 'httpAddress'>) => ({
    redisAddress: seen(redisAddress),
    httpAddress: seen(httpAddress),
  })
  const leads = status.leader === status.name
  return {
    ...status,
    ...clientAddresses(status),
    leaderRedisAddress: leads ? seen(status.leaderRedisAddress) : status.leaderRedisAddress,
    leaderHttpAddress: leads ? seen(status.leaderHttpAddress) : status.leaderHttpAddress,
    peers: status.peers.map((peer) => {
      if (peer.member.peerId !== status.peerId) return peer
      const member = { ...peer.member, peerAddress: peerAddressAt(peer.member.peerAddress, host) }
      return { ...peer, ...clientAddresses(peer), member }
    }),
  }
}

/** The same of a peer address, which may begin with http://. */
function peerAddressAt(address: string, host: string): string {
  return isConnectable(address) || isWildcardHost(host) ? address : atHost(address, host)
}
