/**
 * Membership workload: makes one change at a time, as an operator would. It asks any node, and retries until the
 * configuration shows the change.
 */

import type { AdminRequest } from '../../api/execute.ts'
import type { Random } from '../../lib/random.ts'
import { pick, pickIfAny } from '../random-choice.ts'
import type { SimWorld } from '../sim/world.ts'
import { addressOf, type Machine } from './machine.ts'

const NODES_MAX = 6
const ASK_AGAIN_MS = 400
/** An operator notices within this time that files are lost. */
const DETECTION_MS = 1_500

export interface MembershipChangesOptions {
  readonly world: SimWorld
  readonly machines: readonly Machine[]
  /** Creates a machine that is not a member yet. */
  readonly addMachine: () => Machine
}

interface Change {
  readonly request: AdminRequest
  readonly machine: Machine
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
    if (members.length < 3) return false
    const kind = random.below(3)
    if (kind === 0 && members.length < NODES_MAX) return this.#add()
    if (kind === 1 && members.length > 3) return this.#remove(pick(random, members))
    return this.#replace(pick(random, members), members)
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

  /** True if at least two other members exist and all of them are healthy. */
  #areOthersHealthy(machine: Machine, members: readonly Machine[]): boolean {
    const others = members.filter((other) => other !== machine)
    return others.length >= 2 && others.every((other) => other.isUp && !other.isPaused)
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
    pickIfAny(this.#random, asked)?.ask(change.request, () => {})
    this.#options.world.schedule(ASK_AGAIN_MS, 'membership', () => this.#retryUntilDone())
  }

  #isDone(change: Change): boolean {
    for (const { node } of this.#options.machines) {
      const replica = node?.group.replica
      if (replica == null || !replica.leading) continue
      const { members, confState } = replica.configuration
      const settled = confState.votersOutgoing.length === 0
      if (settled && change.isDone(members, confState.voters)) return true
    }
    return false
  }

  #finish(change: Change): void {
    this.#options.world.note(`membership done: ${JSON.stringify(change.request)}`)
    this.#change = null
    change.machine.wiped = false
    if (change.request.kind !== 'removeNode') return
    change.machine.removed = true
    change.machine.kill()
  }
}
