/**
 * The cluster in Redis' replication terms: the leader is the master, and every other node a slave. INFO and ROLE must
 * be accurate on every node, because proxies and Sentinel clients route by them.
 */
import { createHash } from 'node:crypto'
import type { NodeStatus, PeerStatus } from '../api/execute.ts'
import { connectableAddress, isWildcardHost, plainHost, splitHostPort } from '../lib/host-port.ts'
import { atHost, isConnectable } from '../transport/address.ts'

/** The other members that are reachable. */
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
 * Returns `status` with this node's wildcard addresses replaced by `localAddress`, which the client connected to. A
 * node that listens on all addresses and advertises none knows no better one.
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

/** The same for a peer address, which may begin with http://. */
function peerAddressAt(address: string, host: string): string {
  return isConnectable(address) || isWildcardHost(host) ? address : atHost(address, host)
}

/** Derives an id of 40 hex digits, as tools expect, from `text`. */
export function runId(text: string): string {
  return createHash('sha1').update(text).digest('hex')
}
