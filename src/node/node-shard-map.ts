/** The ShardMap of a node. It combines the placement, the shards' reported voters and the nodes' reports. */

import type { Groups } from '../api/groups.ts'
import type { NodeReports } from '../api/node-reports.ts'
import type { LocalShardState, ShardMap } from '../api/shard-map.ts'
import {
  allReplicas,
  isSwapped,
  movedReplicas,
  type PlacedReplica,
  replicaId,
  type ShardPlacement,
} from '../engine/shards/placement.ts'
import { lowest } from '../lib/lowest.ts'
import type { PeerId } from '../protocol/members.ts'
import type {
  PlacementReport,
  PlacementStatus,
  ShardMoveStatus,
  ShardPlacementStatus,
} from '../protocol/placement-status.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { RaftGroup } from '../replica/raft-group.ts'

/** Even an idle node is heard from twice in this time. */
const RESPONSIVE_MS = 300

export class NodeShardMap implements ShardMap {
  readonly #self: PeerId
  readonly #groups: Groups<RaftGroup>
  readonly #reports: NodeReports
  readonly #listeners = new Set<Parameters<ShardMap['onChange']>[0]>()
  /** By shard: the state that the listeners know. */
  readonly #announced: LocalShardState[] = []

  constructor(self: PeerId, groups: Groups<RaftGroup>, reports: NodeReports) {
    this.#self = self
    this.#groups = groups
    this.#reports = reports
  }

  /** After a restart a replica replays its earlier roles, so the placement decides unless it is just moving. */
  localState(id: number): LocalShardState {
    if (id === META_GROUP) return 'serving'
    const group = this.#groups.get(id)
    const shard = this.#groups.meta.placement.shards[id - 1]
    if (group === undefined || shard === undefined) return 'absent'
    const { replicas, move } = shard
    if (!replicas.some((replica) => replicaId(replica) === group.self.peerId))
      return group.isVoter ? 'serving' : 'absent'
    if (move?.from?.node !== this.#self) return 'serving'
    return group.isVoter && !isSwapped(move, this.#reportedVoters(id)) ? 'serving' : 'departing'
  }

  /** The leader saves a hop. A node that is losing its replica or has just fallen silent comes last. */
  gateways(id: number): readonly PeerId[] {
    const shard = this.#groups.meta.placement.shards[id - 1]
    if (shard === undefined) return []
    const rank = (one: PlacedReplica): number => {
      if (!this.#reports.isReachable(one.node, RESPONSIVE_MS)) return -2
      return one.node === shard.move?.from?.node ? -1 : this.#leaderTerm(id, one)
    }
    return this.#votersOf(shard, id)
      .filter(({ node }) => node !== this.#self && this.#reports.isReachable(node, Number.POSITIVE_INFINITY))
      .sort((a, b) => rank(b) - rank(a))
      .map(({ node }) => node)
  }

  onChange(listener: Parameters<ShardMap['onChange']>[0]): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Notifies the listeners of the local states that have changed. */
  announce(): void {
    for (let shard = 1; shard <= this.#groups.shardCount; shard++) {
      const state = this.localState(shard)
      if (state === (this.#announced[shard] ?? 'absent')) continue
      this.#announced[shard] = state
      for (const listener of this.#listeners) listener(shard, state)
    }
  }

  status(): PlacementStatus | null {
    const { meta } = this.#groups
    const { shards, nodes, leaving } = meta.placement
    if (shards.length === 0) return null
    const { members, voters } = meta.cluster
    return {
      nodes: members.map(({ name, peerId }) => ({
        name,
        domain: this.#reports.of(peerId)?.domain ?? nodes.find(({ node }) => node === peerId)?.domain ?? '',
        isMetaVoter: voters.includes(peerId),
        isReachable: this.#reports.isReachable(peerId),
        isEligible: this.#reports.of(peerId)?.isEligible ?? true,
        isLeaving: leaving.includes(peerId),
      })),
      shards: shards.map((shard, at) => this.#shardStatus(shard, at + 1)),
    }
  }

  report(): PlacementReport | null {
    const { meta } = this.#groups
    const status = this.status()
    return status && { isBalanced: meta.isBalanced, settings: meta.placement.settings, ...status }
  }

  #shardStatus(shard: ShardPlacement, id: number): ShardPlacementStatus {
    const voters = this.#votersOf(shard, id)
    const leaders = allReplicas(shard).filter(
      (one) => this.#leaderTerm(id, one) > 0 && this.#reports.isReachable(one.node),
    )
    return {
      id,
      leader: this.#nameOf(lowest(leaders, (one) => [-this.#leaderTerm(id, one)])?.node ?? 0),
      preferredLeader: this.#nameOf(shard.preferredLeader),
      replicas: allReplicas(shard).map((replica) => ({
        node: this.#nameOf(replica.node),
        isVoter: voters.includes(replica),
        bytes: this.#reports.replicaOf(id, replica)?.storeBytes ?? 0,
      })),
      move: this.#moveStatus(shard, id),
    }
  }

  #moveStatus({ replicas, move }: ShardPlacement, id: number): ShardMoveStatus | null {
    if (move === null) return null
    const { kind, from, to } = move
    const copy = to === null ? undefined : this.#reports.replicaOf(id, to)
    const totalBytes = Math.max(...replicas.map((one) => this.#reports.replicaOf(id, one)?.storeBytes ?? 0))
    return {
      kind,
      from: from && this.#nameOf(from.node),
      to: to && this.#nameOf(to.node),
      isSwapped: isSwapped(move, this.#reportedVoters(id)),
      copiedBytes: Math.min(totalBytes, Math.max(copy?.receivedBytes ?? 0, copy?.storeBytes ?? 0)),
      totalBytes,
    }
  }

  #votersOf(shard: ShardPlacement, id: number): readonly PlacedReplica[] {
    const { replicas, move } = shard
    return move !== null && isSwapped(move, this.#reportedVoters(id)) ? movedReplicas(shard) : replicas
  }

  #reportedVoters(id: number): readonly PeerId[] {
    return this.#groups.meta.state.sharding.reportOf(id).configuration.voters
  }

  #leaderTerm(id: number, replica: PlacedReplica): number {
    return this.#reports.replicaOf(id, replica)?.leaderTerm ?? 0
  }

  #nameOf(node: PeerId): string {
    return this.#groups.meta.member(node)?.name ?? ''
  }
}
