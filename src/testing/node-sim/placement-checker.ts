/**
 * Placement checker (M24): no change of a shard's voters lowers its fault tolerance further than the operator has asked
 * for, and the placement ends balanced. It uses the shards' Raft configurations and the machines' true domains.
 */
import { allReplicas, type Placement, replicaId } from '../../engine/shards/placement.ts'
import { must } from '../../lib/assert.ts'
import type { Node } from '../../node/node.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { Machine } from './machine.ts'
import { check } from './violation.ts'

export class PlacementChecker {
  readonly counts = { votersSwapped: 0, votersAdded: 0, votersDropped: 0 }
  /** By the peer id of a node or a replica. */
  readonly #domains = new Map<PeerId, string>()
  /** The replicas whose nodes are being removed. Their domain may have no other node. */
  readonly #evicted = new Set<PeerId>()
  /** The ends of the moves that may change the number of voters, as "shard peer". */
  readonly #mayAdd = new Set<string>()
  readonly #mayDrop = new Set<string>()
  #version = 0

  follow({ domain }: Machine, { group, engine: { sharding } }: Node): void {
    this.#domains.set(group.self.peerId, domain)
    sharding.onChange(() => {
      if (sharding.placement.version > this.#version) this.#notePlacement(sharding.placement)
    })
  }

  checkChange(shard: number, before: readonly PeerId[], after: readonly PeerId[]): void {
    const added = after.filter((peer) => !before.includes(peer))
    const dropped = before.filter((peer) => !after.includes(peer))
    if (added.length + dropped.length === 0) return
    const show = (peers: readonly PeerId[]): string =>
      peers.map((peer) => `${peer} in ${this.#domains.get(peer)}`).join(', ')
    const what = (): string =>
      `Shard ${shard} lowered its fault tolerance from ${show(before)} to ${show(after)}`
    if (after.length > before.length) {
      this.counts.votersAdded++
      check(
        added.some((peer) => this.#mayAdd.has(`${shard} ${peer}`)),
        what,
      )
    } else if (after.length < before.length) {
      this.counts.votersDropped++
      check(
        dropped.some((peer) => this.#mayDrop.has(`${shard} ${peer}`)),
        what,
      )
    } else {
      this.counts.votersSwapped++
      const isForced = dropped.some((peer) => this.#evicted.has(peer))
      check(isForced || this.#mostInOneDomain(after) <= this.#mostInOneDomain(before), what)
    }
  }

  /** Requires that no replica moves any more. */
  checkBalance(members: readonly Machine[]): void {
    const { settings, shards } = must(members[0]?.node, 'node').group.placement
    const wanted = Math.min(settings.replicas, members.length)
    const spreadOf = (machines: readonly Machine[]): number =>
      new Set(machines.map(({ domain }) => domain)).size
    for (let shard = 1; shard <= shards.length; shard++) {
      const holders = holdersOf(members, shard)
      check(
        holders.length === wanted && spreadOf(holders) === Math.min(wanted, spreadOf(members)),
        () =>
          `Shard ${shard} needs ${wanted} replicas, and ends in the domains ${holders.map(({ domain }) => domain)}`,
      )
    }
    // Domains of different sizes may force different loads on their nodes.
    const areAllAlike = spreadOf(members) === members.length || wanted === 1
    const loadOf = ({ node }: Machine): number => must(node, 'node').groups.shards.length
    for (const one of members)
      for (const other of members.filter(({ domain }) => areAllAlike || domain === one.domain))
        check(
          loadOf(one) <= loadOf(other) + 1,
          () => `${one.name} ends with ${loadOf(one)} replicas, and ${other.name} with ${loadOf(other)}`,
        )
  }

  #notePlacement({ version, settings, nodes, shards }: Placement): void {
    this.#version = version
    const wanted = Math.min(settings.replicas, nodes.length)
    for (const [at, shard] of shards.entries()) {
      for (const replica of allReplicas(shard)) {
        this.#domains.set(replicaId(replica), must(this.#domains.get(replica.node), 'domain'))
        if (nodes.every(({ node }) => node !== replica.node)) this.#evicted.add(replicaId(replica))
      }
      const { replicas, move } = shard
      const [from, to] = [move?.from, move?.to].map((end) => end && `${at + 1} ${replicaId(end)}`)
      if (to && replicas.length < wanted) this.#mayAdd.add(to)
      // An added replica may take the place of a dead one after its promotion.
      if (from && (replicas.length > wanted || (to && this.#mayAdd.has(to)))) this.#mayDrop.add(from)
    }
  }

  #mostInOneDomain(peers: readonly PeerId[]): number {
    const domains = peers.map((peer) => this.#domains.get(peer))
    return Math.max(...domains.map((domain) => domains.filter((other) => other === domain).length))
  }
}

/** The members that have a replica of the group. One that does not run counts, because it may have one. */
export function holdersOf(members: readonly Machine[], group: number): Machine[] {
  return members.filter(({ node }) => node === null || node.groups.get(group) !== undefined)
}
