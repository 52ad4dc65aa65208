/**
 * Batch sender: the connection loop of the script and collection workloads. It sends small batches and changes nodes
 * occasionally, using only nodes whose version supports its commands.
 */
import type { Random } from '../../lib/random.ts'
import { SimClientConnection } from './connection.ts'
import type { ClientWorld } from './key-value-client.ts'

const PENDING_MAX = 6
const PIPELINE_MAX = 4
const TIMEOUT_MS = 10_000

export interface BatchSenderOptions {
  readonly shared: ClientWorld
  readonly random: Random
  /** The client id in the history. */
  readonly id: number
  /** The cluster version that the commands require. */
  readonly engineLevel: number
  /** Sends one request, within an event of the node. */
  readonly send: (connection: SimClientConnection) => void
}

export class BatchSender {
  readonly #options: BatchSenderOptions
  #connections: SimClientConnection[] = []
  #isStopped = false

  constructor(options: BatchSenderOptions) {
    this.#options = options
    this.#wait()
  }

  get pending(): number {
    return this.#connections.reduce((sum, { pending }) => sum + pending, 0)
  }

  stop(): void {
    this.#isStopped = true
  }

  #wait(): void {
    const { shared, random } = this.#options
    shared.world.schedule(shared.params.thinkMs * 4 * random.float(), 'roamer thinks', () => {
      if (this.#isStopped) return
      this.#batch()
      this.#wait()
    })
  }

  #batch(): void {
    const { shared, random, send } = this.#options
    const connection = this.#connect()
    if (connection === null || connection.pending > PENDING_MAX) return
    const count = 1 + random.below(PIPELINE_MAX)
    connection.schedule(shared.params.latencyMs * random.float(), () => {
      for (let i = 0; i < count; i++) send(connection)
    })
  }

  #connect(): SimClientConnection | null {
    const { shared, random, id, engineLevel } = this.#options
    const current = this.#connections.at(-1)
    if (current?.isOpen === true && random.float() > 0.05) return current
    const { machines, recorder } = shared
    const open = machines.filter(
      ({ node, leaving, program }) => node !== null && !leaving && program >= engineLevel,
    )
    const machine = open[random.below(Math.max(1, open.length))]
    if (machine === undefined || machine.node === null) return null
    const connection = new SimClientConnection(id, machine, machine.node, recorder, TIMEOUT_MS)
    this.#connections = [...this.#connections.filter(({ pending }) => pending > 0), connection]
    return connection
  }
}
