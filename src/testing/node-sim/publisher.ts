/**
 * Pub/sub workload: publishes at any node and listens at all of them. From the start of its process or from a snapshot
 * on, every node must deliver the messages of the log in the same order and without gaps. An acknowledged message must
 * be delivered, and none twice.
 */

import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import { pickIfAny } from '../random-choice.ts'
import { command, outcomeOf } from './commands.ts'
import { optionsOf } from './small-cluster.ts'
import { check } from './violation.ts'
import type { ClientWorld } from './workload.ts'

const PAUSE_MS = 15
const TIMEOUT_MS = 2_000

/** The messages in log order, as established by the first node to deliver each. */
export class MessageOrder {
  readonly #positions = new Map<string, number>()
  /** Messages, and deliveries of all nodes. */
  readonly counts = { messages: 0, deliveries: 0, passedOver: 0 }

  /** Listens to a node from its start on. */
  follow(node: Node, name: string): void {
    let last: number | null = null
    node.listen({
      effects: ({ messages }) => {
        for (const { payload } of messages) last = this.#delivered(payload.toString(), last, name)
      },
      reset: () => {
        if (last !== null) this.counts.passedOver++
        last = null
      },
    })
  }

  has(message: string): boolean {
    return this.#positions.has(message)
  }

  /** Returns the message's position, which must follow `last` (null before the node's first delivery). */
  #delivered(message: string, last: number | null, name: string): number {
    this.counts.deliveries++
    const known = this.#positions.get(message)
    const position = known ?? this.counts.messages++
    if (known === undefined) this.#positions.set(message, position)
    check(
      last === null || position === last + 1,
      () => `${name} delivered message ${position} ('${message}') behind message ${last}`,
    )
    return position
  }
}

/** Publishes messages one after another at random nodes, regardless of earlier outcomes. */
export class SimPublisher {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #order: MessageOrder
  readonly #name: string
  #sent = 0
  /** The number of acknowledged messages. */
  acknowledged = 0

  constructor(shared: ClientWorld, order: MessageOrder, name: string, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#order = order
    this.#name = name
    this.#soon()
  }

  #soon(): void {
    this.#shared.world.schedule(1 + this.#random.below(PAUSE_MS), 'messenger', () => this.#publish())
  }

  #publish(): void {
    if (this.#shared.isStopped) return
    this.#soon()
    const up = this.#shared.machines.filter((machine) => machine.isUp)
    const machine = pickIfAny(this.#random, up)
    const node = machine?.node
    if (machine === undefined || node == null) return
    const message = `${this.#name}:${this.#sent++}`
    machine.sim.process.schedule(0, 'publish', () => {
      const options = optionsOf(machine, node, TIMEOUT_MS)
      node.execute(command('publish', 'channel', message), options, ({ reply, error }) => {
        if (outcomeOf(reply, error) !== 'answer') return
        this.acknowledged++
        check(this.#order.has(message), () => `'${message}' was acknowledged and not delivered`)
      })
    })
  }
}
