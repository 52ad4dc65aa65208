/**
 * The choice between a multiplexed connection and HTTP, for each node. Calls wait for a new connection. If a node or a
 * proxy refuses it, they use HTTP, and the connection is tried again in the background, less and less often.
 */
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { MultiplexedConnection } from './multiplexed-connection.ts'
import type { OpenWire } from './wire.ts'

const BACKOFF: Backoff = { initialMs: 1_000, maxMs: 300_000 }

interface Refusals {
  readonly count: number
  readonly retryAtMs: number
}

export class Connections {
  #open: OpenWire | undefined
  readonly #connections = new Map<string, MultiplexedConnection>()
  readonly #refusals = new Map<string, Refusals>()

  /** Without `open`, all calls use HTTP. */
  constructor(open: OpenWire | undefined) {
    this.#open = open
  }

  /** Returns undefined if the call must use HTTP. */
  at(address: string): MultiplexedConnection | undefined {
    let connection = this.#connections.get(address)
    const refusals = this.#refusals.get(address)
    if (connection?.takesCalls !== true) {
      if (this.#open === undefined || (refusals !== undefined && refusals.retryAtMs > Date.now()))
        return undefined
      try {
        connection = new MultiplexedConnection(address, this.#open, (isOpen) => this.#opened(address, isOpen))
      } catch {
        return void this.#opened(address, false)
      }
      this.#connections.set(address, connection)
    }
    return refusals === undefined ? connection : undefined
  }

  /** HTTP has failed too, so the node did not refuse the connection: it is down. */
  unreachable(address: string): void {
    this.#refusals.delete(address)
  }

  /** Calls in flight still complete. Their retries use HTTP. */
  close(): void {
    this.#open = undefined
    for (const connection of this.#connections.values()) connection.retire()
  }

  #opened(address: string, isOpen: boolean): void {
    if (isOpen) return void this.#refusals.delete(address)
    const count = this.#refusals.get(address)?.count ?? 0
    this.#refusals.set(address, { count: count + 1, retryAtMs: Date.now() + backoffMs(BACKOFF, count) })
  }
}
