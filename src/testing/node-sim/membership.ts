/**
 * Membership workload: makes one change at a time, as an operator would. It asks any node, and retries until the
 * configuration shows the change.
 */

import type { AdminRequest } from '../../api/execute.ts'
import type { Random } from '../../lib/random.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import type { SimWorld } from '../sim/world.ts'
import { addressOf, type Machine } from './machine.ts'
import type { NodeSimParams } from './params.ts'

const NODES_MAX = 6
const SHARDED_NODES_MAX = 7
const ASK_AGAIN_MS = 400
/** An operator notices within this time that files are lost. */
const DETECTION_MS = 1_500

export interface MembershipChangesOptions {
  readonly world: SimWorld
  readonly params: NodeSimParams
  readonly machines: readonly Machine[]
  /** Creates a machine that is not a member yet. */
  readonly addMachine: () => Machine
}

interface Change {
  readonly request: AdminRequest
  readonly machine: Machine
  /** The member that is shut down afterward. */
  readonly removed?: Machine
  /** A node has answered that it is complete. */
  isConfirmed?: boolean
  readonly isDone: (
    members: readonly { name: string; peerId: number }[],
    voters: readonly number[],
  ) => boolean
}

export class MembershipChanges {
  readonly #options: MembershipChangesOptions
  readonly #random: Random
  #change: Change | null = null
  #corrupted: Machine | null = null
  readonly counts: Record<string, number> = {}

  constructor(options: MembershipChangesOptions, random: Random) {
    this.#options = options
    this.#random = random
  }

  get isBusy(): boolean {
    return this.#change !== null || this.#corrupted !== null
  }

  get description(): string {
    return this.#corrupted === null
      ? JSON.stringify(this.#change?.request ?? null)
      : `of ${this.#corrupted.name}, which lost files`
  }

  /** Begins a change unless one is in progress. Returns whether it began one. */
  change(random: Random): boolean {
    if (this.isBusy) return false
    const members = this.#options.machines.filter((machine) => !machine.removed)
    if (this.#options.params.movesReplicas) return this.#resize(random, members)
    if (members.length < 3) return false
    const kind = random.below(3)
    if (kind === 0 && members.length < NODES_MAX) return this.#add()
    if (kind === 1 && members.length > 3) return this.#remove(pick(random, members))
    return this.#replace(pick(random, members), members)
  }

  /** Changes a setting of the placement, without waiting for it. */
  configure(random: Random): boolean {
    const replicas = pick(random, this.#mayLoseDisks ? [3, 3, 4, 5] : [1, 2, 3])
    const settings = pick(random, [
      { replicas },
      { replicas, isPaused: false },
      { isPaused: random.below(2) === 0 },
      { moveRate: pick(random, [0, 50_000]) },
    ])
    const machine = pickIfAny(
      random,
      this.#options.machines.filter(({ isUp }) => isUp),
    )
    machine?.ask({ kind: 'setPlacement', settings }, () => {})
    return machine !== undefined
  }

  get #mayLoseDisks(): boolean {
    return this.#options.params.replicas >= 3
  }

  #resize(random: Random, members: readonly Machine[]): boolean {
    const machine = pick(random, members)
    const kind = pick(random, ['add', 'add', 'drain', 'drain', 'swap', 'wipe'])
    if (kind === 'wipe' && this.#replace(machine, members)) return true
    if (members.length === SHARDED_NODES_MAX || (kind === 'drain' && members.length > 2))
      return this.#remove(machine)
    return kind === 'swap' ? this.#swap(machine) : this.#add()
  }

  /** Replaces a member that keeps its data by a machine with another name. */
  #swap(old: Machine): boolean {
    const machine = this.#options.addMachine()
    const { name } = machine
    machine.start()
    old.removing = true
    return this.#begin({
      request: { kind: 'replaceNode', old: old.name, name, peerAddress: addressOf(name) },
      machine,
      removed: old,
      isDone: (members, voters) =>
        voters.includes(machine.node?.status().peerId ?? -1) &&
        members.every((member) => member.name !== old.name),
    })
  }

  #add(): boolean {
    const machine = this.#options.addMachine()
    machine.start()
    return this.#begin({
      request: { kind: 'addNode', name: machine.name, peerAddress: addressOf(machine.name) },
      machine,
      isDone: (_members, voters) => voters.includes(machine.node?.status().peerId ?? -1),
    })
  }

  #remove(machine: Machine): boolean {
    machine.removing = true
    return this.#begin({
      request: { kind: 'removeNode', name: machine.name },
      machine,
      removed: machine,
      isDone: (members) => members.every((member) => member.name !== machine.name),
    })
  }

  /** Corrupts the files of a node. Some time later the operator notices and replaces it. */
  corruptMember(random: Random): boolean {
    const { machines, world } = this.#options
    const members = machines.filter((machine) => !machine.removed)
    const machine = pick(random, members)
    if (this.isBusy || !this.#areOthersHealthy(machine, members)) return false
    const wasRunning = random.below(2) === 0
    if (!wasRunning) machine.crash()
    if (!machine.corrupt(random)) return false
    this.#corrupted = machine
    const notice = (): void => {
      const isDue = this.#areOthersHealthy(machine, members)
      if (!isDue) return void world.schedule(DETECTION_MS, 'operator', notice)
      this.#corrupted = null
      this.#replaceNow(machine)
    }
    world.schedule(random.below(DETECTION_MS), 'operator', notice)
    return true
  }

  /** True if at least two other members have the data, and all of them are healthy. */
  #areOthersHealthy(machine: Machine, members: readonly Machine[]): boolean {
    const others = members.filter((other) => other !== machine)
    // One that is still in a joint configuration may need the vote of this machine.
    const isHealthy = ({ isUp, isPaused, node }: Machine): boolean =>
      isUp && !isPaused && !node?.group.replica?.configuration.confState.votersOutgoing.length
    return this.#mayLoseDisks && others.length >= 2 && others.every(isHealthy)
  }

  /** Wipes a node's disk. All other members must be healthy, because one replica is lost. */
  #replace(machine: Machine, members: readonly Machine[]): boolean {
    return this.#areOthersHealthy(machine, members) && this.#replaceNow(machine)
  }

  #replaceNow(machine: Machine): boolean {
    machine.wipe()
    machine.start()
    const { name } = machine
    return this.#begin({
      request: { kind: 'replaceNode', old: name, name, peerAddress: addressOf(name) },
      machine,
      isDone: (all, voters) =>
        voters.includes(machine.node?.status().peerId ?? -1) &&
        all.filter((member) => member.name === name).length === 1,
    })
  }

  #begin(change: Change): boolean {
    this.#change = change
    const { kind } = change.request
    this.counts[kind] = (this.counts[kind] ?? 0) + 1
    this.#options.world.note(`membership: ${JSON.stringify(change.request)}`)
    this.#retryUntilDone()
    return true
  }

  #retryUntilDone(): void {
    const change = this.#change
    if (change === null) return
    if (this.#isDone(change)) return this.#finish(change)
    const asked = this.#options.machines.filter((machine) => machine.isUp && machine !== change.machine)
    pickIfAny(this.#random, asked)?.ask(change.request, (error) => {
      change.isConfirmed ||= error === null
    })
    this.#options.world.schedule(ASK_AGAIN_MS, 'membership', () => this.#retryUntilDone())
  }

  #isDone(change: Change): boolean {
    for (const { node } of this.#options.machines) {
      const replica = node?.group.replica
      if (replica == null || !replica.leading) continue
      const { members, confState } = replica.configuration
      const settled = confState.votersOutgoing.length === 0
      // With shards, a node that has joined may remain a learner.
      const isLearnerEnough = this.#options.params.shards > 0 && change.isConfirmed
      const joined = [...confState.voters, ...(isLearnerEnough ? confState.learners : [])]
      if (settled && change.isDone(members, joined)) return true
    }
    return false
  }

  #finish(change: Change): void {
    this.#options.world.note(`membership done: ${JSON.stringify(change.request)}`)
    this.#change = null
    change.machine.wiped = false
    if (change.removed === undefined) return
    change.removed.removed = true
    change.removed.kill()
  }
}
