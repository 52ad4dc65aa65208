/**
 * Admin service: proxies administrative requests from any node to the leader. Each request has a number, which is
 * forgotten at its deadline. A join may take hours and outlast several leaders, so it is repeated until it completes or
 * stops making progress.
 *
 *   admin       u32 number, JSON of the request
 *   adminReply  u32 number, error text (empty = done)
 */

import { type AdminRequest, isJoin, type JoinRequest } from '../../api/execute.ts'
import { readU32, writeU32 } from '../../lib/bytes.ts'
import type { Clock } from '../../lib/clock.ts'
import { parseJsonObject } from '../../lib/json.ts'
import type { PeerId } from '../../protocol/members.ts'
import {
  isLeaderless,
  LEADER_CHANGED,
  LOST,
  learningIn,
  NO_LEADER,
  NOT_LEADER,
  UNREACHED,
} from '../../protocol/membership-answers.ts'

const DEADLINE_MS = 65_000
/** Clients without `waitMs` time out after ten minutes, so they get a progress report before that. */
const JOIN_WAIT_MS = 500_000
/** No election takes this long, so a join that finds no leader for longer fails. */
const LEADERLESS_MS = 15_000
const RETRY_MS = 200

export interface AdminServiceOptions {
  readonly clock: Clock
  readonly self: PeerId
  readonly leader: () => PeerId
  /** Returns false if the frame was certainly not sent. */
  readonly send: (to: PeerId, payload: Buffer) => boolean
  readonly reply: (to: PeerId, payload: Buffer) => void
  /** Carries the request out on the leader. */
  readonly perform: (request: AdminRequest, done: (error: string | null) => void) => void
}

interface PendingRequest {
  readonly leader: PeerId
  readonly done: (error: string | null) => void
}

interface PendingJoin {
  readonly request: JoinRequest
  readonly done: (error: string | null) => void
  readonly untilMs: number
  /** When the last leader that worked on it was lost. */
  ledMs: number
}

export class AdminService {
  readonly #options: AdminServiceOptions
  readonly #waiting = new Map<number, PendingRequest>()
  #nextNumber = 1
  #isStopped = false

  constructor(options: AdminServiceOptions) {
    this.#options = options
  }

  /** `done` gets null, or why it failed. */
  request(request: AdminRequest, done: (error: string | null) => void): void {
    if (!isJoin(request)) return this.#sendToLeader(request, done)
    const nowMs = this.#options.clock.monotonicMs()
    const waitMs = request.waitMs === undefined ? JOIN_WAIT_MS : 0
    this.#retryJoin({ request, done, untilMs: nowMs + waitMs, ledMs: nowMs })
  }

  #retryJoin(joining: PendingJoin): void {
    const { clock } = this.#options
    this.#sendToLeader(joining.request, (answer) => {
      const nowMs = clock.monotonicMs()
      const isLearning = learningIn(answer) !== null
      if (isLearning && nowMs < joining.untilMs) return this.#retryJoin(joining)
      if (answer === LOST || answer === LEADER_CHANGED) joining.ledMs = nowMs
      const isOver = nowMs > Math.min(joining.ledMs, joining.untilMs) + LEADERLESS_MS
      if (!isLeaderless(answer) || isOver) return joining.done(answer)
      clock.setTimer(RETRY_MS, () => this.#retryJoin(joining))
    })
  }

  #sendToLeader(request: AdminRequest, done: (error: string | null) => void): void {
    const { leader, self, perform, send, clock } = this.#options
    const to = leader()
    if (to === 0 || this.#isStopped) return done(NO_LEADER)
    if (to === self) return perform(request, done)
    const number = this.#nextNumber++
    if (!send(to, frame(number, JSON.stringify(request)))) return done(UNREACHED)
    const timer = clock.setTimer(DEADLINE_MS, () =>
      this.#answer(number, 'the leader did not respond in time'),
    )
    const answer = (error: string | null): void => {
      timer.cancel()
      done(error)
    }
    this.#waiting.set(number, { leader: to, done: answer })
  }

  /** The connection to `peer` broke, so its replies may be lost. */
  connectionLost(peer: PeerId): void {
    const lost = [...this.#waiting].filter(([, { leader }]) => leader === peer)
    for (const [number] of lost) this.#answer(number, LOST)
  }

  /** No reply arrives any more. */
  stop(): void {
    this.#isStopped = true
    for (const number of this.#waiting.keys()) this.#answer(number, LOST)
  }

  /** Another node's request. */
  onRequest(from: PeerId, payload: Buffer): void {
    const request = parseJsonObject<AdminRequest>(payload.toString('utf8', 4)) as AdminRequest | null
    if (payload.length < 4 || request?.kind === undefined) return
    const number = readU32(payload, 0)
    const answer = (error: string | null): void => this.#options.reply(from, frame(number, error ?? ''))
    if (this.#options.leader() === this.#options.self) this.#options.perform(request, answer)
    else answer(NOT_LEADER)
  }

  onReply(payload: Buffer): void {
    this.#answer(readU32(payload, 0), payload.length === 4 ? null : payload.toString('utf8', 4))
  }

  #answer(number: number, error: string | null): void {
    const waiting = this.#waiting.get(number)
    this.#waiting.delete(number)
    waiting?.done(error)
  }
}

function frame(number: number, text: string): Buffer {
  const head = Buffer.allocUnsafe(4)
  writeU32(head, 0, number)
  return Buffer.concat([head, Buffer.from(text)])
}
