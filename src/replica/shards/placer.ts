/**
 * Placer (M5, M24): maintains the placement, on the leader of the meta group. It admits and evicts nodes for
 * membership changes, and proposes what the balancer plans. The meta group removes a node last, so that none is
 * disconnected while a shard needs its vote. Every step follows from replicated state, so any later leader continues.
 */
import { isDeepStrictEqual } from 'node:util'
import type { OwnCommand } from '../../api/group.ts'
import {
  allReplicas,
  type Placement,
  type PlacementSettings,
  replicaId,
  type ShardPlacement,
} from '../../engine/shards/placement.ts'
import { placementCommand } from '../../engine/shards/set-placement.ts'
import { lowest } from '../../lib/lowest.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import { LEADS_NO_MORE } from '../../protocol/membership-answers.ts'
import type { ConfChangeStep } from '../../raft/types.ts'
import { type Configuration, majority } from '../members/configuration.ts'
import type { ReplicaOptions } from '../replica-options.ts'
import { planShards, wantedReplicas } from './balancer.ts'
import { chooseMetaVoters } from './meta-voters.ts'
import { MoveWatchdog } from './move-watchdog.ts'
import { shardList } from './shard-list.ts'
import { type PlacementSource, placementIn } from './shard-placement.ts'

/** How often the balancer runs while nothing changes. */
const IDLE_MS = 1_000
/** Every shard applies and reports each placement, so the balancer pauses after one for this long per shard. */
const PAUSE_MS_PER_SHARD = 10

export interface PlacerOptions
  extends PlacementSource,
    Pick<ReplicaOptions, 'self' | 'nodeReports' | 'replicas' | 'archiveNeeds'> {
  readonly configuration: Configuration
  readonly submit: (command: OwnCommand, done: () => void) => void
}

interface SettingsRequest {
  readonly settings: Partial<PlacementSettings>
  readonly done: (error: string | null) => void
}

export class Placer {
  readonly #options: PlacerOptions
  readonly #placement: () => Placement
  readonly #watchdog: MoveWatchdog
  readonly #requests: SettingsRequest[] = []
  #isProposing = false
  #nextMs = 0
  #pauseEndMs = 0

  constructor(options: PlacerOptions) {
    this.#options = options
    this.#placement = placementIn(options)
    this.#watchdog = new MoveWatchdog(options.nodeReports)
  }

  /** A node that is leaving is never placed again. */
  get leaving(): readonly PeerId[] {
    return this.#placement().leaving
  }

  isPlaced(peer: PeerId): boolean {
    return this.#placement().nodes.some(({ node }) => node === peer)
  }

  /**
   * Lets the node hold replicas. Returns true once no shard waits for it, and none has a replaced node. One placement
   * makes both changes, so that the shards swap the two nodes and never have fewer replicas.
   */
  place(node: PeerId, replaced: readonly PeerId[]): boolean {
    const { leaving, nodes } = this.#placement()
    if (leaving.includes(node)) return false
    const unmarked = replaced.filter((old) => !leaving.includes(old))
    const progress = this.progressOf(node, replaced)
    if (progress !== null && unmarked.length === 0) return progress.done === progress.total
    const domain = this.#options.nodeReports.of(node)?.domain
    const others = nodes.filter((other) => other.node !== node && !replaced.includes(other.node))
    if (domain !== undefined)
      this.#propose({ nodes: [...others, { node, domain }], leaving: [...leaving, ...unmarked] })
    return false
  }

  /** Whether the learner has finished joining, and the meta group does not need its vote. */
  isPermanentLearner(node: PeerId): boolean {
    return this.isPlaced(node) && this.#waitingFor(node).length === 0 && !this.#wantedVoters().includes(node)
  }

  /** The number of shards that place() does not wait for; null if the node is not in the placement. */
  progressOf(
    node: PeerId,
    replaced: readonly PeerId[],
  ): { readonly done: number; readonly total: number } | null {
    const total = this.#options.engine.sharding.count
    const pending = new Set([...this.#waitingFor(node), ...replaced.flatMap((old) => this.#holding(old))])
    return this.isPlaced(node) ? { done: total - pending.size, total } : null
  }

  /** Whether the node has been placed, but can take no replica. */
  isUnfit(node: PeerId): boolean {
    const isEligible = this.#options.nodeReports.of(node)?.isEligible ?? true
    return !isEligible && this.isPlaced(node) && this.#holding(node).length === 0
  }

  /** Marks the node as leaving. Returns true once no shard has it, and the meta group can spare its vote. */
  evict(node: PeerId): boolean {
    const { leaving, nodes } = this.#placement()
    if (leaving.includes(node)) return this.#holding(node).length === 0 && this.#hasQuorumWithout(node)
    this.#propose({ nodes: nodes.filter((other) => other.node !== node), leaving: [...leaving, node] })
    return false
  }

  /** A removal ends long after it was requested, and other voters may have failed since. */
  #hasQuorumWithout(peer: PeerId): boolean {
    const { configuration, nodeReports } = this.#options
    const rest = configuration.confState.voters.filter((node) => node !== peer)
    return majority(rest, (node) => nodeReports.isReachable(node))
  }

  /**
   * The next change of the meta group's voters, if any. It promotes one of the learners that are `ready`, demotes a
   * voter, or does both at once, so that no failure domain has too many votes in between.
   */
  voterSteps(ready: readonly PeerId[], removed: readonly PeerId[]): ConfChangeStep[] {
    const { configuration, nodeReports } = this.#options
    const voters = configuration.confState.voters.filter((node) => !removed.includes(node))
    const wanted = this.#wantedVoters()
    const promoted = ready.filter((node) => wanted.includes(node)).slice(0, 1)
    const isComplete = wanted.every((node) => voters.includes(node))
    const mayDemote = promoted.length > 0 ? voters.length >= wanted.length : isComplete
    // Unless another node takes its place, a leaving voter keeps its vote until it is removed.
    const surplus = voters.filter(
      (node) => !wanted.includes(node) && (promoted.length > 0 || this.isPlaced(node)),
    )
    const demoted = mayDemote ? lowest(surplus, (node) => [Number(nodeReports.isReachable(node))]) : undefined
    const rest = [...voters.filter((node) => node !== demoted), ...promoted]
    const keepsQuorum = majority(rest, (node) => nodeReports.isReachable(node))
    const steps = promoted.map((peer): ConfChangeStep => ({ kind: 'addVoter', peer }))
    return demoted !== undefined && keepsQuorum ? [...steps, { kind: 'addLearner', peer: demoted }] : steps
  }

  /** What the removal of a leaving member waits for; null if that is not known. */
  whyWaiting({ name, peerId }: Member): string | null {
    if (!this.leaving.includes(peerId)) return null
    const shards = this.#holding(peerId)
    if (shards.length === 0) {
      const advice = this.#hasQuorumWithout(peerId) ? null : this.#silentAdvice(peerId)
      return advice && `${name} is leaving, but the meta group has no quorum without it; ${advice}`
    }
    return (
      this.#whyBlocked(peerId) ??
      `${name} is leaving, but has not yet been removed from ${shardList(shards)}. The removal continues ` +
        'automatically, and needs a quorum in each shard; ' +
        (this.#silentAdvice(peerId) ?? 'to skip the wait, repeat it with --force')
    )
  }

  /** Why the member cannot be removed, or null. */
  checkRemoval({ name, peerId }: Member, isForced: boolean, allowsQuorumLoss = false): string | null {
    if (this.#placement().nodes.every(({ node }) => node === peerId))
      return `no other node would keep the shards; add one first, or replace ${name}`
    if (!isForced) return null
    if (allowsQuorumLoss) return this.#checkLoss(name, peerId)
    const { configuration, nodeReports } = this.#options
    const { sharding } = this.#options.engine
    // Removing a running node must not leave a quorum that depends on a silent one.
    const isCounted = (node: PeerId): boolean =>
      this.isPlaced(node) &&
      configuration.contains(node) &&
      (nodeReports.isReachable(node) || !nodeReports.isReachable(peerId))
    // Since its report, a shard may have promoted the member, and may have removed any node that is leaving.
    const lost = this.#shardsWhere((shard, id) => {
      const { voters } = sharding.reportOf(id).configuration
      const voting = allReplicas(shard).filter(
        (one) => one.node === peerId || voters.includes(replicaId(one)),
      )
      const staying = voting.filter(({ node }) => node !== peerId && isCounted(node))
      return voting.some(({ node }) => node === peerId) && staying.length <= voting.length / 2
    })
    if (lost.length === 0) return this.#whyBlocked(peerId)
    const advice = nodeReports.isReachable(peerId)
      ? (this.#silentAdvice(peerId) ?? 'remove it without --force')
      : 'remove it without --force. If it is lost for good, see kvorum recover --help'
    return `without the vote of ${name}, ${shardList(lost)} might never have a quorum again; ${advice}`
  }

  /** M23: a lost node may take quorums with it, if each of its shards has a running replica to be recovered from. */
  #checkLoss(name: string, peer: PeerId): string | null {
    const { configuration, engine, nodeReports } = this.#options
    if (nodeReports.isReachable(peer)) return `${name} is running; remove it without --allow-quorum-loss`
    const surviving = this.#shardsWhere((shard, id) => {
      const { voters } = engine.sharding.reportOf(id).configuration
      return allReplicas(shard).some(
        (one) =>
          voters.includes(replicaId(one)) &&
          configuration.contains(one.node) &&
          nodeReports.isReachable(one.node),
      )
    })
    const lost = this.#holding(peer).filter((id) => !surviving.includes(id))
    return lost.length === 0
      ? null
      : `no running node has ${shardList(lost)}; start one that does, or restore a backup`
  }

  /** What to do about another node that does not respond, when `peer` is leaving or running; null if nothing helps. */
  #silentAdvice(peer: PeerId): string | null {
    const { configuration, nodeReports } = this.#options
    const isLeaving = ({ peerId }: Member): boolean => this.leaving.includes(peerId)
    const silent = lowest(
      configuration.members.filter(({ peerId }) => !nodeReports.isReachable(peerId)),
      (member) => [Number(isLeaving(member))],
    )
    if (silent === undefined) return null
    if (!isLeaving(silent)) return `start or remove ${silent.name} first`
    return nodeReports.isReachable(peer) ? `start ${silent.name} or wait until it has left` : null
  }

  /** A shard keeps a voter while a silent joining node should take its place, even if the meta group has removed it. */
  #whyBlocked(peer: PeerId): string | null {
    const { configuration, nodeReports } = this.#options
    const { nodes, shards } = this.#placement()
    if (!shards.some(({ replicas }) => replicas.some(({ node }) => node === peer))) return null
    const silent = nodes.find(
      ({ node }) =>
        node !== peer &&
        !nodeReports.isReachable(node) &&
        this.#waitingFor(node).length + this.#copying(node).length > 0,
    )
    const name = configuration.member(silent?.node ?? 0)?.name
    return name === undefined
      ? null
      : `the shards wait for a joining node that does not respond; start, replace or remove ${name} first`
  }

  #copying(peer: PeerId): number[] {
    return this.#shardsWhere(({ move }) => move?.to?.node === peer)
  }

  /** `done` is called when the placement has the settings. */
  configure(settings: SettingsRequest['settings'], done: SettingsRequest['done']): void {
    this.#requests.push({ settings, done })
    this.#nextMs = 0
  }

  /** Proposes the next placement, which also loses former members and gains changed domains. */
  tick(nowMs: number): void {
    const { configuration, engine, nodeReports } = this.#options
    if (this.#isProposing || nowMs < this.#nextMs || engine.sharding.version === 0) return
    if (nowMs < this.#pauseEndMs && this.#requests.length === 0) return
    const placement = this.#placement()
    if (placement.shards.every(({ move }) => move === null)) this.#nextMs = nowMs + IDLE_MS
    const nodes = placement.nodes
      .filter(({ node }) => configuration.contains(node))
      .map(({ node, domain }) => ({ node, domain: nodeReports.of(node)?.domain ?? domain }))
    if (nodes.length === 0) return
    const leaving = placement.leaving.filter((node) => configuration.contains(node))
    const next = { ...placement, settings: this.#nextSettings(), nodes, leaving }
    const reachable = [
      ...nodes.filter(({ domain }) => domain !== '').map(({ node }) => node),
      ...leaving,
    ].filter((node) => nodeReports.isReachable(node))
    const shards = planShards(next, {
      reports: engine.sharding.reports,
      archiveNeeds: this.#options.archiveNeeds,
      stalled: placement.shards.map((shard, at) => this.#watchdog.isStalled(at + 1, shard, nowMs)),
      reachable: new Set(reachable),
      eligible: new Set(reachable.filter((node) => nodeReports.of(node)?.isEligible)),
    })
    if (isDeepStrictEqual({ ...next, shards }, placement)) return
    this.#pauseEndMs = nowMs + PAUSE_MS_PER_SHARD * shards.length
    this.#propose({ ...next, shards })
  }

  /** This node does not lead. */
  stepDown(): void {
    this.#watchdog.reset()
    for (const { done } of this.#requests.splice(0)) done(LEADS_NO_MORE)
  }

  get #settings(): PlacementSettings {
    const { settings } = this.#placement()
    return { ...settings, replicas: settings.replicas || this.#options.replicas }
  }

  /** Answers the requests that have taken effect, and returns the settings of the next one. */
  #nextSettings(): PlacementSettings {
    const { settings } = this.#placement()
    const wanted = { ...this.#settings, ...this.#requests[0]?.settings }
    if (this.#requests.length === 0 || !isDeepStrictEqual(wanted, settings)) return wanted
    this.#requests.shift()?.done(null)
    return this.#nextSettings()
  }

  /** This leader and the other voters come first, so that as few votes move as possible. */
  #wantedVoters(): PeerId[] {
    const { configuration, nodeReports, self } = this.#options
    const { nodes } = this.#placement()
    const voters = nodes.filter(({ node }) => configuration.confState.voters.includes(node))
    return chooseMetaVoters([
      ...voters.filter(({ node }) => node === self.peerId),
      ...voters.filter(({ node }) => node !== self.peerId),
      ...nodes.filter((one) => !voters.includes(one) && nodeReports.isReachable(one.node)),
    ])
  }

  /** The shards that lack a replica, and may get it on this node. */
  #waitingFor(peer: PeerId): number[] {
    const wanted = wantedReplicas({ ...this.#placement(), settings: this.#settings })
    return this.#shardsWhere(
      ({ replicas }) => replicas.length < wanted && replicas.every(({ node }) => node !== peer),
    )
  }

  #holding(peer: PeerId): number[] {
    return this.#shardsWhere((shard) => allReplicas(shard).some(({ node }) => node === peer))
  }

  #shardsWhere(isWanted: (shard: ShardPlacement, id: number) => boolean): number[] {
    return this.#placement().shards.flatMap((shard, at) => (isWanted(shard, at + 1) ? [at + 1] : []))
  }

  /** The callers repeat this until the placement shows the change. */
  #propose(change: Pick<Placement, 'nodes'> & Partial<Placement>): void {
    if (this.#isProposing || change.nodes.length === 0) return
    this.#isProposing = true
    const next = { ...this.#placement(), settings: this.#settings, ...change }
    this.#options.submit(placementCommand(next), () => {
      this.#isProposing = false
      this.#nextMs = 0
    })
  }
}
