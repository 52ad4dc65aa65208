/**
 * Balancer (M24): a pure function from the placement and the state of the cluster to the shards' next placement. It
 * ends finished moves, begins all repairs, begins a few other moves, and finally balances the preferred leaders.
 *
 * No move for balance puts more of a shard's replicas into one failure domain, or touches a shard with a silent
 * replica.
 */
import {
  isSwapped,
  movedReplicas,
  type PlacedReplica,
  type Placement,
  replicaId,
  type ShardMove,
  type ShardPlacement,
} from '../../engine/shards/placement.ts'
import type { ShardReport } from '../../engine/shards/sharding.ts'
import { must } from '../../lib/assert.ts'
import { lowest } from '../../lib/lowest.ts'
import type { PeerId } from '../../protocol/members.ts'
import { majority } from '../members/configuration.ts'
import { balanceLeaders, leaderCount } from './preferred-leaders.ts'

/** The balancer copies one replica at a time for every so many nodes. No node takes part in two such moves. */
const NODES_PER_COPY = 4

export interface BalancerInputs {
  /** Both lists have shard K at index K - 1. */
  readonly reports: readonly Pick<ShardReport, 'version' | 'configuration'>[]
  readonly stalled: readonly boolean[]
  /** The nodes that respond, and those of them that can take another replica. */
  readonly reachable: ReadonlySet<PeerId>
  readonly eligible: ReadonlySet<PeerId>
  readonly archiveNeeds?: ((shard: number) => boolean) | undefined
}

interface CandidateMove {
  readonly at: number
  readonly from: PlacedReplica | null
  readonly to: PeerId | null
}

export function wantedReplicas({ settings, nodes }: Placement): number {
  return Math.min(settings.replicas, nodes.length)
}

export function planShards(placement: Placement, inputs: BalancerInputs): readonly ShardPlacement[] {
  return new Balancer(placement, inputs).plan()
}

/** Whether nothing would move, even if balancing were resumed and every node could take replicas. */
export function isBalanced(placement: Placement, reports: BalancerInputs['reports']): boolean {
  const { settings, nodes, leaving, shards } = placement
  // The initial placement of a new or restored cluster has no domains.
  if (nodes.some(({ domain }) => domain === '')) return false
  if (leaving.length > 0 || shards.some(({ move }) => move !== null)) return false
  const all = new Set(nodes.map(({ node }) => node))
  const resumed = { ...placement, settings: { ...settings, isPaused: false } }
  const planned = planShards(resumed, { reports, stalled: [], reachable: all, eligible: all })
  return placement.version > 0 && planned.every((shard, at) => shard === shards[at])
}

class Balancer {
  readonly #placement: Placement
  readonly #inputs: BalancerInputs
  readonly #domains: ReadonlyMap<PeerId, string>
  readonly #shards: ShardPlacement[]
  /** The number of replicas that each node will have after the moves. */
  readonly #loads = new Map<PeerId, number>()

  constructor(placement: Placement, inputs: BalancerInputs) {
    this.#placement = placement
    this.#inputs = inputs
    this.#domains = new Map(placement.nodes.map(({ node, domain }) => [node, domain]))
    this.#shards = placement.shards.map((shard, at) => this.#advance(shard, at))
    for (const { node } of this.#shards.flatMap(expectedReplicas)) this.#addLoad(node, 1)
  }

  plan(): readonly ShardPlacement[] {
    const shards = this.#shards
    for (const [at, shard] of shards.entries())
      if (shard.move === null) this.#begin('repair', this.#repairOf(shard, at))
    const { isPaused } = this.#placement.settings
    if (!isPaused) this.#beginBalancing()
    for (const [at, shard] of shards.entries()) shards[at] = this.#withLeader(shard)
    return isPaused || shards.some(({ move }) => move !== null) ? shards : balanceLeaders(shards)
  }

  /** M25: a replica leaves the placement, and its node deletes it, only when the shard has reported that it is out. */
  #advance(shard: ShardPlacement, at: number): ShardPlacement {
    const { move } = shard
    if (move === null) return shard
    const { version, configuration } = must(this.#inputs.reports[at], 'report of a shard')
    const members = [...configuration.voters, ...configuration.learners]
    const isOut = (end: PlacedReplica | null): boolean => end === null || !members.includes(replicaId(end))
    if (isSwapped(move, configuration.voters))
      return isOut(move.from) && !this.#awaitsArchive(move, at)
        ? { ...shard, replicas: movedReplicas(shard), move: null }
        : shard
    // Until the shard has applied the cancellation, it may still add and promote the replica.
    if (move.kind === 'cancelled')
      return version >= this.#placement.version && isOut(move.to) ? { ...shard, move: null } : shard
    if (this.#hasFailed(shard, move, at)) return { ...shard, move: { ...move, kind: 'cancelled' } }
    // A new replica takes the place of a dead one that is being removed, or the quorum would grow to depend on it.
    const dead = shard.replicas.find(
      ({ node }) => !this.#domains.has(node) && !this.#inputs.reachable.has(node),
    )
    return move.from === null && dead !== undefined ? { ...shard, move: { ...move, from: dead } } : shard
  }

  /** M21: a replica is deleted with its log. */
  #awaitsArchive({ from }: ShardMove, at: number): boolean {
    const { reachable, archiveNeeds } = this.#inputs
    return from !== null && reachable.has(from.node) && archiveNeeds?.(at + 1) === true
  }

  /** A repair does not wait for a silent node if another can take the replica, or if that node's move is optional. */
  #hasFailed(shard: ShardPlacement, { kind, to }: ShardMove, at: number): boolean {
    if (to === null) return false
    const { stalled, reachable, eligible } = this.#inputs
    if (!this.#domains.has(to.node) || stalled[at]) return true
    if (reachable.has(to.node)) return false
    if (kind === 'repair') return this.#nodesWithout(shard).some((node) => eligible.has(node))
    const staying = shard.replicas.filter(({ node }) => this.#domains.has(node))
    return staying.length < Math.max(shard.replicas.length, wantedReplicas(this.#placement))
  }

  #beginBalancing(): void {
    const copies = this.#shards.filter((shard, at) => this.#isCopying(shard, at))
    const busy = new Set(copies.flatMap(({ move }) => [move?.from?.node ?? 0, move?.to?.node ?? 0]))
    const most = Math.max(1, Math.floor(this.#domains.size / NODES_PER_COPY))
    for (let count = copies.length; count < most; count++) {
      const move = this.#bestMove(busy)
      if (move === undefined) return
      this.#begin('balance', move)
      busy.add(move.from?.node ?? 0).add(move.to ?? 0)
    }
  }

  #isCopying({ move }: ShardPlacement, at: number): boolean {
    const { voters } = must(this.#inputs.reports[at], 'report of a shard').configuration
    return move?.to != null && move.kind !== 'cancelled' && !isSwapped(move, voters)
  }

  #repairOf(shard: ShardPlacement, at: number): CandidateMove | undefined {
    const { reachable, eligible } = this.#inputs
    const surplus = shard.replicas.length - wantedReplicas(this.#placement)
    // Silent replicas go first, because removing a running one before them could cost the quorum.
    const leaving = shard.replicas.filter(({ node }) => !this.#domains.has(node))
    const from = lowest(leaving, ({ node }) => [Number(reachable.has(node))]) ?? null
    if (from === null && surplus >= 0) return undefined
    if (surplus > 0) {
      const rest = shard.replicas.filter((replica) => replica !== from).map(({ node }) => node)
      return majority(rest, (node) => reachable.has(node)) ? { at, from, to: null } : undefined
    }
    // A running replica waits for a node in the best domain, even if only other nodes are eligible now.
    const canWait = from !== null && reachable.has(from.node)
    const to = lowest(
      this.#nodesWithout(shard).filter((node) => canWait || eligible.has(node)),
      (node) => [this.#neighbors(shard, from, node), Number(!eligible.has(node)), this.#load(node)],
    )
    return to !== undefined && eligible.has(to) ? { at, from, to } : undefined
  }

  /** Removing a surplus replica comes first, then spreading over domains, and then evening out the counts. */
  #bestMove(busy: ReadonlySet<PeerId>): CandidateMove | undefined {
    const { reachable, eligible } = this.#inputs
    const moves: (CandidateMove & { readonly rank: readonly number[] })[] = []
    for (const [at, shard] of this.#shards.entries()) {
      const isHealthy = shard.replicas.every(({ node }) => reachable.has(node) && this.#domains.has(node))
      if (shard.move !== null || !isHealthy) continue
      const targets = this.#nodesWithout(shard).filter((node) => eligible.has(node) && !busy.has(node))
      for (const from of shard.replicas) {
        const [neighbors, load] = [this.#neighbors(shard, from, from.node), this.#load(from.node)]
        const leads = Number(from.node === shard.preferredLeader)
        if (shard.replicas.length > wantedReplicas(this.#placement))
          moves.push({ at, from, to: null, rank: [0, -neighbors, -load, leads] })
        for (const to of busy.has(from.node) ? [] : targets) {
          const [crowding, gap] = [this.#neighbors(shard, from, to) - neighbors, load - this.#load(to)]
          if (crowding < 0 || (crowding === 0 && gap > 1))
            moves.push({ at, from, to, rank: [1, crowding, -gap, leads] })
        }
      }
    }
    return lowest(moves, ({ rank }) => rank)
  }

  #begin(kind: ShardMove['kind'], candidate: CandidateMove | undefined): void {
    if (candidate === undefined) return
    const { at, from, to: node } = candidate
    const shard = must(this.#shards[at], 'shard')
    const generation = shard.generation + 1
    const to = node === null ? null : { node, generation }
    this.#shards[at] = { ...shard, generation, move: { kind, from, to } }
    if (from !== null) this.#addLoad(from.node, -1)
    if (to !== null) this.#addLoad(to.node, 1)
  }

  /** The preferred leader must be a replica that stays. */
  #withLeader(shard: ShardPlacement): ShardPlacement {
    const nodes = expectedReplicas(shard).map(({ node }) => node)
    if (nodes.includes(shard.preferredLeader)) return shard
    const best = lowest(nodes, (node) => [
      Number(node === shard.move?.to?.node),
      leaderCount(this.#shards, node),
    ])
    return { ...shard, preferredLeader: must(best, 'replica of a shard') }
  }

  #nodesWithout({ replicas }: ShardPlacement): PeerId[] {
    return [...this.#domains.keys()].filter((other) => !replicas.some(({ node }) => node === other))
  }

  /** The number of the shard's replicas, other than `except`, in the failure domain of `node`. */
  #neighbors({ replicas }: ShardPlacement, except: PlacedReplica | null, node: PeerId): number {
    const domain = this.#domains.get(node)
    return replicas.filter((other) => other !== except && this.#domains.get(other.node) === domain).length
  }

  #load(node: PeerId): number {
    return this.#loads.get(node) ?? 0
  }

  #addLoad(node: PeerId, change: number): void {
    this.#loads.set(node, this.#load(node) + change)
  }
}

function expectedReplicas(shard: ShardPlacement): readonly PlacedReplica[] {
  return shard.move?.kind === 'cancelled' ? shard.replicas : movedReplicas(shard)
}
