/**
 * Topology: the cluster in Sentinel's terms, as one node sees it. The leader is the master, the other members are its
 * replicas, and every member with a Sentinel port is also a Sentinel. Events describe how two topologies differ. Pure.
 */
import type { NodeStatus } from '../../api/execute.ts'
import { formatHostPort, type HostPort, parseHostPort } from '../../lib/host-port.ts'
import type { PeerId } from '../../protocol/members.ts'
import { runId } from '../replication.ts'

/** The Redis port or the Sentinel port of a member. */
export interface SentinelInstance extends HostPort {
  readonly kind: 'master' | 'slave' | 'sentinel'
  readonly peerId: PeerId
  readonly isDown: boolean
  readonly isVoter: boolean
  readonly lastHeardMs: number
  /** Its position in the log, or 0 if this node does not know it. */
  readonly offset: number
}

export interface SentinelTopology {
  readonly name: string
  readonly self: PeerId
  readonly term: number
  /** The number of voters that elect a leader, and the number that this node reaches. */
  readonly quorum: number
  readonly reachableVoters: number
  /** The last leader, which is down while no live one is known. Null if there was none, or it has been removed. */
  readonly master: SentinelInstance | null
  readonly replicas: readonly SentinelInstance[]
  /** All but this node's own. */
  readonly sentinels: readonly SentinelInstance[]
}

export type SentinelEvent = readonly [channel: string, message: string]

export function emptyTopology(name: string): SentinelTopology {
  return { name, self: 0, term: 0, quorum: 1, reachableVoters: 0, master: null, replicas: [], sentinels: [] }
}

/** A status has no addresses for members that are disconnected, so those are taken from `previous`. */
export function topologyOf(status: NodeStatus, previous: SentinelTopology): SentinelTopology {
  const nodes: SentinelInstance[] = []
  const sentinels: SentinelInstance[] = []
  const knownNodes = previous.master === null ? previous.replicas : [previous.master, ...previous.replicas]
  let leader: SentinelInstance | undefined
  for (const peer of status.peers) {
    const { peerId, name } = peer.member
    const isSelf = peerId === status.peerId
    const addressOf = (address: string, known: readonly SentinelInstance[]): HostPort | null | undefined =>
      peer.redisAddress === '' ? known.find((one) => one.peerId === peerId) : parseHostPort(address)
    const state = {
      peerId,
      // A node without a quorum serves no client, even if it still counts as the leader.
      isDown: isSelf ? !status.quorum : !peer.reachable || peer.redisAddress === '',
      isVoter: peer.voter,
      lastHeardMs: peer.lastHeardMs,
      offset: isSelf ? status.appliedIndex : peer.matchIndex,
    }
    const redis = addressOf(peer.redisAddress, knownNodes)
    if (!redis) continue
    nodes.push({ ...redis, ...state, kind: 'slave' })
    if (name === status.leader && !state.isDown) leader = nodes.at(-1)
    const sentinel = addressOf(peer.sentinelAddress ?? '', previous.sentinels)
    if (sentinel && !isSelf) sentinels.push({ ...sentinel, ...state, kind: 'sentinel' })
  }
  const master = leader ?? nodes.find(({ peerId }) => peerId === previous.master?.peerId)
  const voters = status.peers.filter(({ voter }) => voter)
  return {
    name: previous.name,
    self: status.peerId,
    term: leader === undefined ? previous.term : status.term,
    quorum: Math.floor(voters.length / 2) + 1,
    reachableVoters: voters.filter(({ reachable }) => reachable).length,
    master: master === undefined ? null : { ...master, kind: 'master', isDown: leader === undefined },
    replicas: nodes.filter((node) => node !== master),
    sentinels,
  }
}

/** Null while this node knows no live leader. */
export function liveMaster({ master }: SentinelTopology): SentinelInstance | null {
  return master?.isDown === false ? master : null
}

/** A member keeps its id when it restarts, as a Sentinel does. */
export function memberId(peerId: PeerId): string {
  return runId(`member ${peerId}`)
}

/** The name by which replies and events refer to an instance. */
export function instanceName({ kind, host, port, peerId }: SentinelInstance, masterName: string): string {
  if (kind === 'master') return masterName
  return kind === 'slave' ? formatHostPort(host, port) : memberId(peerId)
}

/** The events that lead from `before` to `after`, as Redis words them. `before` is the last one that had a master. */
export function eventsBetween(before: SentinelTopology, after: SentinelTopology): SentinelEvent[] {
  const { name, master } = after
  if (master === null) return []
  const events: SentinelEvent[] = []
  const at = ({ host, port }: HostPort): string => `${host} ${port}`
  const isSwitch = before.master !== null && at(before.master) !== at(master)
  if (isSwitch) events.push(['+switch-master', `${name} ${at(before.master)} ${at(master)}`])
  // After a switch, Redis announces every replica again. Some clients notice a switch only by that.
  const known = [...(isSwitch ? [] : [before.master, ...before.replicas]), ...before.sentinels]
  for (const instance of [master, ...after.replicas, ...after.sentinels]) {
    const { kind, isDown } = instance
    const old = known.find((one) => one?.kind === kind && at(one) === at(instance))
    const ofMaster = kind === 'master' ? '' : ` @ ${name} ${at(master)}`
    const message = `${kind} ${instanceName(instance, name)} ${at(instance)}${ofMaster}`
    if (old === undefined && kind !== 'master') events.push([`+${kind}`, message])
    if (isDown !== (old?.isDown ?? false)) events.push([isDown ? '+sdown' : '-sdown', message])
  }
  return events
}
