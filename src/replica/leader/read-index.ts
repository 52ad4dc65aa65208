/**
 * ReadIndex on the leader (R3): turns each gateway's round request (replica/clients/read-index-gate.ts) into a read
 * position of the Raft core. When the core confirms the position, the gateway gets its index and the log time. Requests
 * do not survive a loss of leadership; the gateways repeat them.
 */
import { assert } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ReadState } from '../../raft/types.ts'
import type { ReadIndexRequest, ReadIndexResponse } from '../frames.ts'

export interface ReadIndexRequestsOptions {
  /** The core's readIndex(): a position, or null when this node does not lead with complete state. */
  readonly readIndex: () => number | null
  /** This node is elected: it leads, or will as soon as its first entry is applied. */
  readonly isElected: () => boolean
  readonly stampMs: () => number
  /** Proposes a tick entry with at least this stamp, unless one is in flight (R12). */
  readonly tick: (stampMs: number) => void
  readonly respond: (to: PeerId, response: ReadIndexResponse) => void
}

/** The most requests to hold until a new leader is ready. Each node has only a few rounds in flight. */
const EARLY_MAX = 64

export class ReadIndexRequests {
  readonly #options: ReadIndexRequestsOptions
  readonly #waiting = new Map<number, { gateway: PeerId; request: number }>()
  /** Requests that arrived between the election and the term's first applied entry. They start at that entry. */
  #early: { gateway: PeerId; request: ReadIndexRequest }[] = []

  constructor(options: ReadIndexRequestsOptions) {
    this.#options = options
  }

  /** False when this node does not lead. */
  request(gateway: PeerId, request: ReadIndexRequest): boolean {
    const position = this.#options.readIndex()
    if (position === null) {
      if (!this.#options.isElected() || this.#early.length >= EARLY_MAX) return false
      this.#early.push({ gateway, request })
      return true
    }
    if (request.tickMs > 0) this.#options.tick(request.tickMs)
    assert(!this.#waiting.has(position), () => `Read position ${position} was given twice`)
    this.#waiting.set(position, { gateway, request: request.request })
    return true
  }

  confirmed(state: ReadState): void {
    const waiting = this.#waiting.get(state.position)
    if (waiting === undefined) return
    this.#waiting.delete(state.position)
    const { gateway, request } = waiting
    this.#options.respond(gateway, { request, index: state.index, stampMs: this.#options.stampMs() })
  }

  /** This node leads with complete state from now on. */
  began(): void {
    const early = this.#early
    this.#early = []
    for (const { gateway, request } of early) this.request(gateway, request)
  }

  clear(): void {
    this.#early = []
    this.#waiting.clear()
  }
}
