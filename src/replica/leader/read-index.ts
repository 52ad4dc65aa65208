/**
 * ReadIndex on the leader (R3): turns each gateway's round request (replica/clients/read-index-gate.ts) into a read
 * position of the Raft core, unless the request confirms itself (R22). Once it is confirmed, the gateway gets its index
 * and the log time. Requests do not survive a loss of leadership; the gateways repeat them.
 */
import { assert } from '../../lib/assert.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { ReadState } from '../../raft/types.ts'
import type { ReadIndexRequest, ReadIndexResponse } from '../frames.ts'

export interface ReadIndexRequestsOptions {
  readonly core: Pick<RaftCore, 'role' | 'readIndex' | 'readIndexOf'>
  /** This node leads, and has applied the first entry of its term. */
  readonly isLeading: () => boolean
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
    const { core, isLeading, tick } = this.#options
    if (!isLeading()) return this.#hold(gateway, request)
    if (request.tickMs > 0) tick(request.tickMs)
    const index = core.readIndexOf(gateway, request.term)
    if (index !== null) {
      this.#respond(gateway, request.request, index)
      return true
    }
    const position = core.readIndex()
    if (position === null) return this.#hold(gateway, request)
    assert(!this.#waiting.has(position), () => `Read position ${position} was given twice`)
    this.#waiting.set(position, { gateway, request: request.request })
    return true
  }

  #hold(gateway: PeerId, request: ReadIndexRequest): boolean {
    if (this.#options.core.role !== 'leader' || this.#early.length >= EARLY_MAX) return false
    this.#early.push({ gateway, request })
    return true
  }

  confirmed(state: ReadState): void {
    const waiting = this.#waiting.get(state.position)
    if (waiting === undefined) return
    this.#waiting.delete(state.position)
    this.#respond(waiting.gateway, waiting.request, state.index)
  }

  #respond(gateway: PeerId, request: number, index: number): void {
    this.#options.respond(gateway, { request, index, stampMs: this.#options.stampMs() })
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
