/**
 * Simulated network between Raft cores: loss, duplication, delay, stragglers and one-way partitions. Links may be
 * ordered (like one connection) or unordered (like two).
 */

import { must } from '../../lib/assert.ts'
import type { Random } from '../../lib/random.ts'
import { decodeMessage, encodeMessage } from '../../raft/message-codec.ts'
import type { Message } from '../../raft/messages.ts'
import type { RaftSimEventQueue } from './event-queue.ts'
import { type RaftSimNode, SIM_GROUP } from './node.ts'
import type { RaftSimParams } from './params.ts'

const PEERS = 64

type Receive = (node: RaftSimNode) => void

export class RaftSimNetwork {
  readonly #scheduler: RaftSimEventQueue
  readonly #params: RaftSimParams
  readonly #random: Random
  readonly #nodes = new Map<number, RaftSimNode>()
  /** Directed links that deliver nothing: from * PEERS + to. */
  readonly #blocked = new Set<number>()
  readonly #lastArrival = new Map<number, number>()
  /** After the faults end, messages are neither lost nor late. */
  #healed = false
  sent = 0
  dropped = 0
  duplicated = 0
  /** Called with every delivery. */
  onDeliver: (message: Message) => void = () => {}

  constructor(scheduler: RaftSimEventQueue, params: RaftSimParams, random: Random) {
    this.#scheduler = scheduler
    this.#params = params
    this.#random = random
  }

  add(node: RaftSimNode): void {
    this.#nodes.set(node.id, node)
  }

  /** Nothing gets from `from` to `to` until healLinks(). */
  block(from: number, to: number): void {
    this.#blocked.add(from * PEERS + to)
  }

  healLinks(): void {
    this.#blocked.clear()
  }

  heal(): void {
    this.healLinks()
    this.#healed = true
    this.#lastArrival.clear()
  }

  isOpen(from: number, to: number): boolean {
    return !this.#blocked.has(from * PEERS + to)
  }

  send(message: Message): void {
    const arriving = this.#random.float() < this.#params.encoded ? throughCodec(message) : message
    this.carry(message.from, message.to, (node) => {
      this.onDeliver(arriving)
      node.receive(arriving)
    })
  }

  /** Carries a frame of any kind. `receive` is called each time that it arrives at a running node. */
  carry(from: number, to: number, receive: Receive): void {
    this.sent++
    if (!this.isOpen(from, to) || this.#chance(this.#params.loss)) {
      this.dropped++
      return
    }
    this.#deliver(from, to, receive)
    if (this.#chance(this.#params.duplication)) {
      this.duplicated++
      this.#deliver(from, to, receive)
    }
  }

  #chance(probability: number): boolean {
    return !this.#healed && probability > 0 && this.#random.float() < probability
  }

  #deliver(from: number, to: number, receive: Receive): void {
    const { now } = this.#scheduler
    let arrival = now + this.#delay()
    if (this.#params.ordered) {
      const link = from * PEERS + to
      arrival = Math.max(arrival, this.#lastArrival.get(link) ?? 0)
      this.#lastArrival.set(link, arrival)
    }
    this.#scheduler.after(arrival - now, () => this.#arrive(to, receive))
  }

  #delay(): number {
    const { delayMinMs, delayMaxMs, stragglers } = this.#params
    if (this.#healed) return delayMinMs
    const delay = delayMinMs + this.#random.float() * (delayMaxMs - delayMinMs)
    return this.#chance(stragglers) ? delay * (1 + this.#random.below(100)) : delay
  }

  #arrive(to: number, receive: Receive): void {
    const node = this.#nodes.get(to)
    if (node === undefined || node.core === null) return
    if (node.isUp) receive(node)
    else node.later(0, () => this.#arrive(to, receive))
  }
}

function throughCodec(message: Message): Message {
  return must(decodeMessage(Buffer.concat(encodeMessage(message)), SIM_GROUP), 'decoded message')
}
