/**
 * Placer (M5): the shards' part of a membership change, on the leader of the meta group. It changes the placement and
 * compares it with what the shards report. The meta group changes last, so its configuration shows when a change is
 * complete, and no node is disconnected while a shard needs its vote. Every step follows from replicated state.
 */
import type { OwnCommand } from '../../api/group.ts'
import type { Placement, ShardConfiguration } from '../../engine/shards/placement.ts'
import { placementCommand } from '../../engine/shards/set-placement.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import type { Configuration } from '../members/configuration.ts'
import { shardList } from './shard-list.ts'
import { type PlacementSource, placementIn, placeShards } from './shard-placement.ts'

export interface PlacerOptions extends PlacementSource {
  readonly configuration: Configuration
  readonly submit: (command: OwnCommand, done: () => void) => void
}

export class Placer {
  readonly #options: PlacerOptions
  readonly #placement: () => Placement
  #isProposing = false

  constructor(options: PlacerOptions) {
    this.#options = options
    this.#placement = placementIn(options)
  }

  /** A node that is leaving is never placed again. */
  get leaving(): readonly PeerId[] {
    return this.#placement().leaving
  }

  /**
   * Gives the node a replica of every shard. Returns true once all of them vote, and no shard has a replaced node. One
   * placement makes both changes: a shard that kept a dead voter until the others had been copied would not survive the
   * loss of the new node.
   */
  place(node: PeerId, replaced: readonly PeerId[]): boolean {
    const { leaving } = this
    if (leaving.includes(node)) return false
    const progress = this.progressOf(node)
    const unmarked = replaced.filter((old) => !leaving.includes(old))
    if (progress !== null && unmarked.length === 0)
      return progress.done === progress.total && replaced.every((old) => this.#holding(old).length === 0)
    const others = this.#nodes.filter((other) => other !== node && !replaced.includes(other))
    this.#propose([...others, node], [...leaving, ...unmarked])
    return false
  }

  /** The number of shards in which the node votes; null if it is not in the placement. */
  progressOf(node: PeerId): { readonly done: number; readonly total: number } | null {
    if (!this.#nodes.includes(node)) return null
    const total = this.#options.engine.sharding.count
    return { done: total - this.#pending(({ voters }) => voters.includes(node)).length, total }
  }

  /** Marks the node as leaving. Returns true once no shard has it. */
  evict(node: PeerId): boolean {
    if (this.leaving.includes(node)) return this.#holding(node).length === 0
    this.#propose(
      this.#nodes.filter((other) => other !== node),
      [...this.leaving, node],
    )
    return false
  }

  /** What the removal of a leaving member waits for; null if it is not the shards. */
  whyWaiting({ name, peerId }: Member): string | null {
    const shards = this.leaving.includes(peerId) ? this.#holding(peerId) : []
    if (shards.length === 0) return null
    return (
      `${name} is leaving, but has not yet been removed from ${shardList(shards)}. The removal continues ` +
      'automatically, and needs a quorum in each shard. To skip the wait, repeat it with --force'
    )
  }

  /** Why the member cannot be removed, or null. */
  checkRemoval({ name, peerId }: Member, isForced: boolean): string | null {
    if (this.#nodes.every((node) => node === peerId))
      return `no other node would keep the shards; add one first, or replace ${name}`
    if (!isForced) return null
    const { engine, configuration } = this.#options
    const stays = (node: PeerId): boolean =>
      node !== peerId && configuration.contains(node) && !this.leaving.includes(node)
    const holding = this.#holding(peerId)
    // Since its report, a shard may have promoted the member, and may have removed any node that is leaving.
    const lost = engine.sharding.reports.flatMap(({ configuration: { voters } }, at) => {
      const mayVote = this.#nodes.includes(peerId) || holding.includes(at + 1)
      const count = new Set(mayVote ? [...voters, peerId] : voters).size
      return voters.filter(stays).length > count / 2 ? [] : [at + 1]
    })
    if (lost.length === 0) return null
    return `without the vote of ${name}, ${shardList(lost)} might never have a quorum again; remove it without --force`
  }

  /** Takes former members out of the placement. */
  prune(): void {
    const isMember = (node: PeerId): boolean => this.#options.configuration.contains(node)
    const nodes = this.#nodes
    if (![...nodes, ...this.leaving].every(isMember))
      this.#propose(nodes.filter(isMember), this.leaving.filter(isMember))
  }

  get #nodes(): PeerId[] {
    return this.#placement().shards[0]?.replicas.map(({ node }) => node) ?? []
  }

  #holding(node: PeerId): number[] {
    return this.#pending(({ voters, learners }) => !voters.includes(node) && !learners.includes(node))
  }

  /** The shards that are not done. One that lacks the current placement may still act on an earlier one. */
  #pending(isDone: (configuration: ShardConfiguration) => boolean): number[] {
    const { version } = this.#placement()
    return this.#options.engine.sharding.reports.flatMap((report, at) =>
      report.version >= version && isDone(report.configuration) ? [] : [at + 1],
    )
  }

  /** The callers repeat this until the placement shows the change. */
  #propose(nodes: readonly PeerId[], leaving: readonly PeerId[]): void {
    if (this.#isProposing || nodes.length === 0) return
    const { engine, submit } = this.#options
    const shards = placeShards(nodes, engine.sharding.count)
    this.#isProposing = true
    submit(placementCommand({ ...this.#placement(), shards, leaving }), () => {
      this.#isProposing = false
    })
  }
}
