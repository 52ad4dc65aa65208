/**
 * Memory budget for a node's HTTP request bodies (R20). A body counts by its Content-Length, or by the maximum size,
 * from before it is read until its response is sent. A body that does not fit waits unread. A client that is admitted
 * but sends nothing is disconnected if others wait.
 *
 * A streamed body (a file upload) counts only by its buffers, but may keep them for minutes. Such bodies therefore have
 * their own queue, and together take about half of the room at most.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { AccountPool } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import type { BudgetHolder, BudgetShare, ByteBudget } from '../gate/byte-budget.ts'
import { onResponseEnd } from './responses/response-end.ts'
import { principalOfSocket } from './socket-principal.ts'
import { WaitQueue } from './wait-queue.ts'

/** Bodies up to this size are admitted at once, because the connection limit bounds their total. */
const SMALL_BYTES = 16 * 1024
const CHECK_MS = 500
/** Counted in checks, not milliseconds, because a stalled node reads nothing itself. */
const SILENT_CHECKS = 10

export interface BodyHolder extends BudgetHolder {
  /** Only for a body that was charged before it arrived. */
  readonly upload?: Upload
}

interface Upload {
  readonly request: IncomingMessage
  /** The socket's bytes read at the last check, and for how many checks that has not changed. */
  seen: number
  silentChecks: number
}

export class BodyBudget {
  readonly #clock: Clock
  readonly #queue: WaitQueue
  readonly #streamQueue: WaitQueue
  readonly #share: BudgetShare<BodyHolder>
  readonly #bodies = new WeakMap<IncomingMessage, BodyHolder>()
  readonly #streamed = new AccountPool({ node: limits.httpBodiesBytes })
  #checkTimer: Timer | null = null

  constructor(clock: Clock, waitMs: number, budget: ByteBudget) {
    this.#clock = clock
    this.#share = budget.open('bodies', limits.httpBodiesBytes)
    this.#queue = new WaitQueue(clock, waitMs, this.#share.roomFor)
    this.#streamQueue = new WaitQueue(clock, waitMs, this.#share.roomFor)
    this.#share.onRoom = () => {
      this.#queue.advance()
      this.#streamQueue.advance()
    }
  }

  /** Calls `go` once, when the body may be read, or with false when there was no room for it in time. */
  admit(request: IncomingMessage, response: ServerResponse, go: (isAdmitted: boolean) => void): void {
    const bytes = announced(request)
    if (bytes === 0) return go(true)
    const principal = principalOfSocket(request.socket)
    const enter = (isAdmitted: boolean): void => {
      if (isAdmitted) this.#add(request, response, bytes, principal)
      go(isAdmitted)
    }
    if (bytes <= SMALL_BYTES) return enter(true)
    this.#queue.enter(request.socket, () => bytes <= this.#share.roomFor(principal), enter, principal)
    this.#watch()
  }

  /** Like admit(), for a body that its route streams. */
  admitStream(request: IncomingMessage, response: ServerResponse, go: (isAdmitted: boolean) => void): void {
    const bytes = Math.min(announced(request), limits.uploadMemoryBytes)
    if (bytes <= SMALL_BYTES) return this.admit(request, response, go)
    const principal = principalOfSocket(request.socket)
    const enter = (isAdmitted: boolean): void => {
      if (isAdmitted) {
        const claim = this.#streamed.open(principal)
        claim.add(bytes)
        // This comes before the release in #add(), which admits the next body.
        onResponseEnd(response, () => claim.release())
        this.#add(request, response, bytes, principal)
      }
      go(isAdmitted)
    }
    const hasRoom = (): boolean => bytes <= this.#streamed.roomFor(principal, this.#share.roomFor(principal))
    this.#streamQueue.enter(request.socket, hasRoom, enter, principal)
    this.#watch()
  }

  isFullFor(principal: Principal): boolean {
    return this.#share.roomFor(principal) <= 0
  }

  /** Charges bodies that have already arrived, whether there is room or not. */
  hold(holder: BodyHolder, bytes: number): void {
    this.#share.hold(holder, bytes)
  }

  /** Reduces the charge to the actual size once the whole body has arrived. */
  arrived(request: IncomingMessage, bytes: number): void {
    const body = this.#bodies.get(request)
    if (body !== undefined && bytes < body.held) this.#share.hold(body, bytes)
  }

  #add(request: IncomingMessage, response: ServerResponse, bytes: number, principal: Principal): void {
    const body = { held: 0, principal, upload: { request, seen: 0, silentChecks: 0 } }
    this.#share.hold(body, bytes)
    this.#bodies.set(request, body)
    onResponseEnd(response, () => this.#share.hold(body, 0))
  }

  /** Checks for silent senders while any request waits. */
  #watch(): void {
    if (this.#checkTimer !== null || (this.#queue.isEmpty && this.#streamQueue.isEmpty)) return
    this.#checkTimer = this.#clock.setTimer(CHECK_MS, () => {
      this.#checkTimer = null
      for (const { upload } of this.#share.holders) if (upload !== undefined) cutWhenSilent(upload)
      this.#watch()
    })
  }
}

function cutWhenSilent(body: Upload): void {
  const { socket, complete, readableLength } = body.request
  // Unread input means that the client is waiting for this node.
  body.silentChecks =
    complete || readableLength > 0 || socket.bytesRead > body.seen ? 0 : body.silentChecks + 1
  body.seen = socket.bytesRead
  if (body.silentChecks >= SILENT_CHECKS) socket.destroy()
}

/** An oversized body is rejected unread, so it counts only as the maximum. */
function announced({ headers }: IncomingMessage): number {
  const { 'content-length': length, 'transfer-encoding': encoding } = headers
  if (encoding !== undefined) return limits.jsonBodyBytes
  return length === undefined ? 0 : Math.min(Number(length), limits.jsonBodyBytes)
}
