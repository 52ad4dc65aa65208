/**
 * ReadIndex on the leader (R3): turns each gateway's round request (clients/reads.ts) into a read position of the Raft
 * core. When the core confirms the position, the gateway gets its index and the log time. Requests do not survive a
 * loss of leadership; the gateways repeat them.
 */
import { assert } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ReadState } from '../../raft/types.ts'
import type { ReadRequest, ReadResponse } from '../frames.ts'

export interface RoundRequestsOptions {
  /** The core's readIndex(): a position, or null when this node does not lead with complete state. */
  readonly readIndex: () => number | null
  /** This node is elected: it leads, or will as soon as its first entry is applied. */
  readonly isElected: () => boolean
  readonly stampMs: () => number
  /** Proposes a tick entry with at least this stamp, unless one is in flight (R12). */
  readonly tick: (stampMs: number) => void
  readonly respond: (to: PeerId, response: ReadResponse) => void
}

/** The most requests to hold until a new leader is ready. Each node has only a few rounds in flight. */
const EARLY_MAX = 64

export class RoundRequests {
  readonly #options: RoundRequestsOptions
  readonly #waiting = new Map<number, { origin: PeerId; request: number }>()
  /** Requests that arrived between the election and the term's first applied entry. They start at that entry. */
  #early: { origin: PeerId; request: ReadRequest }[] = []

  constructor(options: RoundRequestsOptions) {
    this.#options = options
  }

  /** False when this node does not lead. */
  request(origin: PeerId, request: ReadRequest): boolean {
    const position = this.#options.readIndex()
    if (position === null) {
      if (!this.#options.isElected() || this.#early.length >= EARLY_MAX) return false
      this.#early.push({ origin, request })
      return true
    }
    if (request.tickMs > 0) this.#options.tick(request.tickMs)
    assert(!this.#waiting.has(position), () => `Read position ${position} was given twice`)
    this.#waiting.set(position, { origin, request: request.request })
    return true
  }

  confirmed(state: ReadState): void {
    const waiting = this.#waiting.get(state.position)
    if (waiting === undefined) return
    this.#waiting.delete(state.position)
    const { origin, request } = waiting
    this.#options.respond(origin, { request, index: state.index, stampMs: this.#options.stampMs() })
  }

  /** This node leads with complete state from now on. */
  began(): void {
    const early = this.#early
    this.#early = []
    for (const { origin, request } of early) this.request(origin, request)
  }

  clear(): void {
    this.#early = []
    this.#waiting.clear()
  }
}
