/** Node status: builds the NodeStatus for frontends, the CLI and readiness probes from a running node's parts. */

import { NO_CACHE } from '../api/cache-status.ts'
import type { GroupStatus, HealthCheck, NodePosition, NodeStatus, PeerStatus } from '../api/execute.ts'
import type { MachineMetrics } from '../api/machine-metrics.ts'
import type { ShardMap } from '../api/shard-map.ts'
import type { Engine } from '../engine/types.ts'
import { connectableAddress, isWildcardHost } from '../lib/host-port.ts'
import { MINIMUM_LEVEL } from '../protocol/cluster-versions.ts'
import type { Member, PeerId } from '../protocol/members.ts'
import type { RaftCore } from '../raft/core.ts'
import { EMPTY_CONF } from '../raft/membership.ts'
import type { DamageRegistry } from '../storage/damage.ts'
import { hostOf } from '../transport/address.ts'
import type { ConnectedPeer, GroupTransport } from '../transport/types.ts'
import { type CounterSources, nodeCounters } from './counters.ts'
import { cacheStatus, READY_LAG_MS, shardChecks } from './group-status.ts'
import type { Configuration } from './members/configuration.ts'
import type { Replica } from './replica.ts'
import type { Timing } from './timing.ts'

/** What is known of a node before it has a replica. */
export interface NodeIdentity {
  readonly self: Member
  readonly clusterId: string
  readonly bootId: string
  readonly version: string
  readonly machine: (() => MachineMetrics) | null
  readonly redisAddress: string
  readonly httpAddress: string
  readonly redisClusterAddress?: string
}

export interface StatusSources extends CounterSources {
  readonly group: number
  readonly identity: NodeIdentity
  readonly transport: GroupTransport
  readonly timing: Timing
  readonly nowMs: number
  readonly leaving: boolean
  /** A member has refused this node as removed. */
  readonly isRefused: boolean
  readonly shardMap: ShardMap
  readonly groups: readonly GroupStatus[]
}

/** The status of a node that waits for bootstrap or to be added. `reasons` say what is missing. */
export function bootstrappingStatus(identity: NodeIdentity, reasons: readonly string[]): NodeStatus {
  const own = selfPeer(identity, identity.self, { voter: false, learner: false, matchIndex: 0 })
  return {
    ...identityFields(identity, own),
    role: 'forming',
    term: 0,
    leader: '',
    leaderRedisAddress: '',
    leaderHttpAddress: '',
    commitIndex: 0,
    appliedIndex: 0,
    lastIndex: 0,
    firstIndex: 0,
    revision: 0,
    engineLevel: 0,
    confState: EMPTY_CONF,
    peers: [own],
    quorum: false,
    quorumLost: true,
    keyspace: [],
    cache: NO_CACHE,
    libraryTotals: { libraries: 0, functions: 0 },
    space: 'ok',
    ready: false,
    reasons,
    checks: [{ name: 'formation', failure: reasons.join('; ') || 'the cluster is not bootstrapped yet' }],
    counters: {},
    groups: [],
  }
}

/** `replica` is null before bootstrap. */
export function positionOf(node: string, engine: Engine, replica: Replica | null): NodePosition {
  return {
    revision: engine.revision,
    engineLevel: engine.engineLevel,
    appliedIndex: replica?.applier.index ?? 0,
    term: replica?.core.term ?? 0,
    node,
    leader: replica === null ? '' : (replica.configuration.member(replica.core.leader)?.name ?? ''),
    // The entry that opens this process's session follows all writes that were acknowledged before its start.
    hasCaughtUp: replica !== null && replica.clients.forwarder.session !== 0,
    sinceLedMs: replica?.elections.sinceLedMs ?? Infinity,
  }
}

export function nodeStatus(sources: StatusSources): NodeStatus {
  const { identity, replica, engine, space } = sources
  const { core, configuration, applier } = replica
  const leader = configuration.member(core.leader)
  const checks = healthChecks(sources)
  const reasons = checks.flatMap(({ failure }) => (failure === null ? [] : [failure]))
  const own = ownStatus(sources)
  const peers = [own, ...otherStatuses(sources)]
  const leading = peers.find(({ member }) => member.peerId === core.leader)
  return {
    ...identityFields(identity, own),
    role: configuration.isLearner(identity.self.peerId) ? 'learner' : core.role,
    term: core.term,
    leader: leader?.name ?? '',
    leaderRedisAddress: leading?.redisAddress ?? '',
    leaderHttpAddress: leading?.httpAddress ?? '',
    commitIndex: core.commitIndex,
    appliedIndex: applier.index,
    lastIndex: core.lastIndex,
    firstIndex: sources.log.group(sources.group).firstIndex(),
    engineLevel: engine.engineLevel,
    revision: engine.revision,
    confState: configuration.confState,
    peers,
    quorum: replica.reachability.isHeard(),
    quorumLost: !replica.reachability.hasQuorum(),
    keyspace: engine.keyspace(),
    cache: cacheStatus(engine),
    libraryTotals: engine.libraryTotals,
    space: space.state,
    ready: checks.every(({ failure, isWarning }) => failure === null || isWarning === true),
    reasons,
    checks,
    counters: nodeCounters(sources),
    groups: sources.groups,
  }
}

function healthChecks(sources: StatusSources): HealthCheck[] {
  const { replica, identity, damage, leaving, nowMs, shardMap } = sources
  const { core, configuration, applier } = replica
  const lag = replica.lag.commitIndex - applier.index
  const lagMs = replica.lag.ms(nowMs)
  // No other node has the data that is still intact here.
  const isNeeded = configuration.confState.voters.length === 1 && !applier.isStuck
  const { engineLevel } = sources.engine
  const { placement } = sources.engine.sharding
  const serving = sources.groups.slice(1).filter(({ id }) => shardMap.localState(id) === 'serving')
  // A leaving node serves until all shards have dropped it. Until then it may have the only replica.
  const isRemoved = placement.leaving.includes(identity.self.peerId) && serving.length === 0
  return [
    check(
      'node',
      leaving || isRemoved,
      leaving ? 'this node is shutting down' : 'this node is being removed',
    ),
    check(
      'member',
      sources.isRefused || !configuration.contains(identity.self.peerId),
      'this node is not a member of the cluster',
    ),
    check('leader', core.leader === 0, 'no leader is known'),
    check('quorum', !replica.reachability.isHeard(), 'a majority of the voters is not reachable'),
    check(
      'term',
      core.role === 'leader' && !replica.leading,
      'the leader has not yet committed an entry in its term',
    ),
    check(
      'session',
      replica.clients.forwarder.session === 0,
      'this node has not yet opened its write session with the leader',
    ),
    // Only a leader of the previous release opens a session below the minimum, while a member holds the version back.
    check(
      'version',
      replica.clients.forwarder.session !== 0 && engineLevel < MINIMUM_LEVEL,
      `the cluster is at version ${engineLevel}, but this node requires ${MINIMUM_LEVEL}; upgrade the leader too`,
    ),
    check(
      'applied',
      lagMs > READY_LAG_MS,
      `this node has ${lag} committed entries left to apply and is ${Math.round(lagMs / 1000)} s behind`,
    ),
    // The stall guard withholds them (R4). Unlike the age of a sync, it discounts time in which this node was blocked.
    check('log', core.heartbeatsWithheld, 'the log disk is not responding'),
    { ...check('data', damage.count > 0, damageOf(damage)), isWarning: isNeeded },
    ...shardChecks(serving, identity.self.name, replica.reachability.isStarting),
  ]
}

function damageOf({ first, count, advice }: DamageRegistry): string {
  const others = count > 1 ? ` and ${count - 1} more locations` : ''
  return `stored data is damaged: ${first}${others}; ${advice}`
}

function check(name: string, fails: boolean, failure: string): HealthCheck {
  return { name, failure: fails ? failure : null }
}

function ownStatus({ identity, replica: { configuration, core } }: StatusSources): PeerStatus {
  const { peerId } = identity.self
  // The cluster may know this node under another address than its own setting.
  const member = configuration.member(peerId) ?? identity.self
  return selfPeer(identity, member, rolesOf(peerId, configuration, matchesOf(core)))
}

function otherStatuses({ identity, replica, transport, nowMs, timing }: StatusSources): PeerStatus[] {
  const { core, configuration } = replica
  const connected = new Map(transport.peers().map((peer) => [peer.info.peerId, peer]))
  const matches = matchesOf(core)
  return configuration.members
    .filter((member) => member.peerId !== identity.self.peerId)
    .map((member) => {
      const lastHeardMs = nowMs - transport.lastHeardMs(member.peerId)
      const peer = connected.get(member.peerId)
      return {
        member,
        ...rolesOf(member.peerId, configuration, matches),
        reachable: peer !== undefined && lastHeardMs <= timing.silenceMs,
        lastHeardMs,
        ...clientAddresses(member, peer),
      }
    })
}

/** The durable log index of each member. Only the leader knows them. */
function matchesOf(core: RaftCore): ReadonlyMap<PeerId, number> {
  if (core.role !== 'leader') return new Map()
  return new Map(core.status().progress.map((progress) => [progress.peer, progress.match]))
}

function rolesOf(peer: PeerId, configuration: Configuration, matches: ReadonlyMap<PeerId, number>) {
  return {
    voter: configuration.isVoter(peer),
    learner: configuration.isLearner(peer),
    matchIndex: matches.get(peer) ?? 0,
  }
}

/** For a node that listens on all interfaces, uses the host at which the other nodes reach it. */
function clientAddresses(
  member: Member,
  peer: ConnectedPeer | undefined,
): Pick<PeerStatus, 'redisAddress' | 'httpAddress' | 'sentinelAddress' | 'redisClusterAddress'> {
  const hosts = [hostOf(member.peerAddress), peer?.cameFrom ?? '']
  if (peer === undefined || hosts.every(isWildcardHost)) return { redisAddress: '', httpAddress: '' }
  const { redisAddress, httpAddress, sentinelAddress, redisClusterAddress } = peer.info
  return {
    redisAddress: connectableAddress(redisAddress, ...hosts),
    httpAddress: connectableAddress(httpAddress, ...hosts),
    ...(sentinelAddress ? { sentinelAddress: connectableAddress(sentinelAddress, ...hosts) } : {}),
    ...(redisClusterAddress
      ? { redisClusterAddress: connectableAddress(redisClusterAddress, ...hosts) }
      : {}),
  }
}

function selfPeer(
  identity: NodeIdentity,
  member: Member,
  roles: { voter: boolean; learner: boolean; matchIndex: number },
): PeerStatus {
  const host = hostOf(member.peerAddress)
  const redisAddress = connectableAddress(identity.redisAddress, host)
  const httpAddress = connectableAddress(identity.httpAddress, host)
  const cluster = identity.redisClusterAddress && {
    redisClusterAddress: connectableAddress(identity.redisClusterAddress, host),
  }
  return { member, ...roles, reachable: true, lastHeardMs: 0, redisAddress, httpAddress, ...cluster }
}

function identityFields(identity: NodeIdentity, { redisAddress, httpAddress }: PeerStatus) {
  const { self, clusterId, bootId, version, machine } = identity
  const { name, peerId } = self
  return { name, peerId, clusterId, bootId, version, machine, redisAddress, httpAddress }
}
