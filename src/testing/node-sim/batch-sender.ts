/**
 * Batch sender: the connection loop of the script and collection workloads. It sends small batches and changes nodes
 * occasionally.
 */

import type { Random } from '../../lib/random.ts'
import { SimClientConnection } from './connection.ts'
import { type ClientWorld, pickMachine, repeat } from './workload.ts'

const PENDING_MAX = 6
const PIPELINE_MAX = 4
const TIMEOUT_MS = 10_000

export interface BatchSenderOptions {
  /** The client id in the history. */
  readonly id: number
  /** Sends one request, within an event of the node. */
  readonly send: (connection: SimClientConnection) => void
}

export class BatchSender {
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #options: BatchSenderOptions
  #connections: SimClientConnection[] = []

  constructor(shared: ClientWorld, random: Random, options: BatchSenderOptions) {
    this.#shared = shared
    this.#random = random
    this.#options = options
    repeat(shared, random, 'roamer thinks', shared.params.thinkMs * 4, () => this.#batch())
  }

  get pending(): number {
    return this.#connections.reduce((sum, { pending }) => sum + pending, 0)
  }

  #batch(): void {
    const shared = this.#shared
    const random = this.#random
    const connection = this.#connect()
    if (connection === null || connection.pending > PENDING_MAX) return
    const count = 1 + random.below(PIPELINE_MAX)
    connection.schedule(shared.params.latencyMs * random.float(), () => {
      for (let i = 0; i < count; i++) this.#options.send(connection)
    })
  }

  #connect(): SimClientConnection | null {
    const { id } = this.#options
    const current = this.#connections.at(-1)
    if (current?.isOpen === true && this.#random.float() > 0.05) return current
    const machine = pickMachine(this.#shared, this.#random)
    if (machine === undefined || machine.node === null) return null
    const connection = new SimClientConnection(id, machine, machine.node, this.#shared.recorder, TIMEOUT_MS)
    this.#connections = [...this.#connections.filter(({ pending }) => pending > 0), connection]
    return connection
  }
}
