/**
 * Memory budget for a node's HTTP responses (R20). It has two shares, so that small responses are served however many
 * large ones are unread. The smallest are not counted, because the connection limit bounds them.
 */
import type { Clock } from '../../../lib/clock.ts'
import type { Scheduler } from '../../../lib/scheduler.ts'
import { SerialQueue } from '../../../lib/serial-queue.ts'
import type { ByteBudget } from '../../gate/byte-budget.ts'
import type { FrontendConfig } from '../../settings/config.ts'
import type { PendingResponse } from './response-end.ts'
import { type MemoryClaim, ResponseShare } from './response-share.ts'

/** Responses below this size are not counted. */
const COUNTED_BYTES = 16 * 1024
/** Responses of at least this size count as large, and are sent in chunks. */
export const LARGE_BYTES = 256 * 1024

type ShareSizes = Pick<FrontendConfig, 'httpReplyBytes' | 'httpSmallReplyBytes'>

/** The usual upper bounds on the memory of a full page and of a short one. */
export interface PageMemory {
  readonly bytes: number
  readonly shortBytes: number
}

export class ResponseBudget {
  /** The share of listings, watches and large responses. */
  readonly large: ResponseShare
  readonly small: ResponseShare
  readonly #claims = new WeakMap<PendingResponse, MemoryClaim>()
  readonly scheduler: Scheduler
  readonly manyValues: SerialQueue

  constructor(
    clock: Clock,
    scheduler: Scheduler,
    { httpReplyBytes, httpSmallReplyBytes }: ShareSizes,
    budget: ByteBudget,
  ) {
    this.scheduler = scheduler
    this.manyValues = new SerialQueue((run) => scheduler.enqueue(run))
    this.large = new ResponseShare(clock, budget.open('answers', httpReplyBytes))
    this.small = new ResponseShare(clock, budget.open('small_answers', httpSmallReplyBytes))
  }

  /**
   * Replaces the response's claim with one for `bytes`. Returns false if there is no room. A write that has already
   * taken effect may exceed the budget by `overdraft`.
   */
  admit(response: PendingResponse, bytes: number, overdraft = 0): boolean {
    this.#claims.get(response)?.release()
    if (bytes < COUNTED_BYTES) return true
    const share = bytes < LARGE_BYTES ? this.small : this.large
    const claim = share.claim(response, bytes, overdraft)
    if (claim !== null) this.#claims.set(response, claim)
    return claim !== null
  }

  /** Reserves `bytes` for a large response that is not built yet; see ResponseShare.reserve(). */
  reserve(
    response: PendingResponse,
    bytes: number,
    waitMs: number,
    done: (claim: MemoryClaim | null) => void,
  ): void {
    this.large.reserve(response, bytes, waitMs, (claim) => {
      if (claim !== null) this.#claims.set(response, claim)
      done(claim)
    })
  }

  /**
   * Reserves memory for a page. If a full page does not fit, a short one is taken from the small share, so that stalled
   * clients cannot keep others from listing.
   */
  reservePage(
    response: PendingResponse,
    { bytes, shortBytes }: PageMemory,
    waitMs: number,
    done: (claim: MemoryClaim | null, isShort: boolean) => void,
  ): void {
    const whole = this.large.claimInTurn(response, bytes)
    const claim = whole ?? this.small.claim(response, shortBytes)
    if (claim === null) return this.reserve(response, bytes, waitMs, (late) => done(late, false))
    this.#claims.set(response, claim)
    done(claim, whole === null)
  }

  /** Records that part of the response was sent. */
  sent(response: PendingResponse): void {
    this.#claims.get(response)?.sent()
  }

  /** Accounts for a whole response. Returns false if it is refusable, has no claim and does not fit. */
  send(response: PendingResponse, payload: unknown, isRefusable: boolean): boolean {
    const isWhole = typeof payload === 'string' || Buffer.isBuffer(payload)
    if (!isWhole || payload.length < COUNTED_BYTES) return true
    const overdraft = isRefusable ? 0 : payload.length
    if (!this.#claims.has(response) && !this.admit(response, payload.length, overdraft)) return !isRefusable
    this.sent(response)
    return true
  }
}
