/**
 * A lease that the client renews for as long as it runs. The cluster counts the TTL from when a renewal is applied, and
 * the client from when it was sent, so the client considers the lease lost before the cluster does.
 */
import { wholeMs } from '../keys/operations.ts'
import { closedError, hasCode, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { Scope, sleep } from '../link/scope.ts'
import type { CallOptions } from '../link/settings.ts'

/** Options for a new lease. */
export interface LeaseOptions extends CallOptions {
  /** How long the lease lasts without a renewal, from 1 second to 1 day. Default 10 s. */
  readonly ttlMs?: number | undefined
}

const TTL_MS = 10_000
/** The fraction of the TTL that the client relies on, because clocks run at different rates. */
const CLOCK_DRIFT_FACTOR = 0.99
/** A lease is renewed several times per TTL, because some renewals may fail. */
export const RENEWALS_PER_TTL = 3
const RETRY_MS = 100
/** How long to wait for the release of a lease when closing or giving up. */
export const RELEASE_TIMEOUT_MS = 2_000

type Stopwatch = () => number

/** Uses both clocks: the monotonic one stops while the machine sleeps, but the cluster's does not. */
function stopwatch(): Stopwatch {
  const [monotonicMs, wallMs] = [performance.now(), Date.now()]
  return () => Math.max(performance.now() - monotonicMs, Date.now() - wallMs)
}

/** A lease. Keys attached to it are deleted together when it is released or no longer renewed. */
export class Lease {
  /** The lease's id, which other clients and the HTTP API use to attach keys to it. */
  readonly id: number
  /** How long the lease lasts after each renewal. */
  readonly ttlMs: number
  readonly #link: Link
  readonly #scope = new Scope()
  /** The time since the last acknowledged renewal was sent. */
  #passedMs: Stopwatch = () => 0
  #cancelEnd = (): void => {}

  private constructor(link: Link, id: number, ttlMs: number) {
    this.#link = link
    this.id = id
    this.ttlMs = ttlMs
  }

  /** @internal */
  static async grant(link: Link, options: LeaseOptions): Promise<Lease> {
    const { ttlMs = TTL_MS } = options
    const body = JSON.stringify({ ttl: `${wholeMs(ttlMs)}ms` })
    let sent = stopwatch()
    const { id } = await link.ask<{ id: number }>({ path: '/v1/leases', body, kind: 'harmless' }, options)
    const lease = new Lease(link, id, ttlMs)
    // During a failover, the grant itself may have used up much of the TTL.
    if (sent() > ttlMs / RENEWALS_PER_TTL) sent = await lease.#renew(options)
    if (link.closed.aborted) throw closedError()
    lease.#keep(sent)
    return lease
  }

  /** Aborts when the lease can no longer be relied on; its `reason` says why. */
  get signal(): AbortSignal {
    // A process that was paused resumes its code before its timers fire.
    if (this.#leftMs <= 0) this.#scope.abort(this.#lost())
    return this.#scope.signal
  }

  /** Revokes the lease and deletes its keys. If this fails, the lease expires with its TTL. */
  async release(options: CallOptions = {}): Promise<void> {
    this.#scope.abort(new KvorumError('LEASE_GONE', `Lease ${this.id} was released`))
    this.#cancelEnd()
    if (this.#link.closed.aborted) return
    try {
      await this.#link.ask({ method: 'DELETE', path: `/v1/leases/${this.id}`, kind: 'harmless' }, options)
    } catch (error) {
      if (!hasCode(error, 'LEASE_GONE')) throw error
    }
  }

  /** Releases the lease at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  get #leftMs(): number {
    return CLOCK_DRIFT_FACTOR * this.ttlMs - this.#passedMs()
  }

  async #renew(options: CallOptions): Promise<Stopwatch> {
    const sent = stopwatch()
    await this.#link.ask({ method: 'POST', path: `/v1/leases/${this.id}/renew`, kind: 'harmless' }, options)
    return sent
  }

  /** The keep-alive loop. Never rejects. */
  async #keep(granted: Stopwatch): Promise<void> {
    const { signal } = this.#scope
    const unregister = this.#link.beforeClosing(() => this.release({ timeoutMs: RELEASE_TIMEOUT_MS }))
    let waitMs = this.#renewed(granted)
    for (await sleep(waitMs, signal); !this.signal.aborted; await sleep(waitMs, signal)) {
      try {
        waitMs = this.#renewed(await this.#renew({ signal, timeoutMs: this.ttlMs }))
      } catch (error) {
        if (hasCode(error, 'LEASE_GONE')) this.#scope.abort(error)
        waitMs = Math.max(RETRY_MS, this.#leftMs / RENEWALS_PER_TTL)
      }
    }
    this.#cancelEnd()
    unregister()
  }

  /** Records a renewal and returns the delay until the next one. */
  #renewed(sent: Stopwatch): number {
    this.#passedMs = sent
    this.#cancelEnd()
    this.#cancelEnd = this.#scope.abortAfter(this.#leftMs, () => this.#lost())
    return this.ttlMs / RENEWALS_PER_TTL - sent()
  }

  #lost(): KvorumError {
    return new KvorumError('LEASE_GONE', `Lease ${this.id} could not be renewed within ${this.ttlMs} ms`)
  }
}
