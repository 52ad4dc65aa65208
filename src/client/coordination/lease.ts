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
const RENEWALS_PER_TTL = 3
const RETRY_MS = 100
/** How long to wait for the release of a lease when closing or giving up. */
export const RELEASE_TIMEOUT_MS = 2_000

const nothing = (): void => {}

type Stopwatch = () => number

/** Uses both clocks: the monotonic one stops while the machine sleeps, but the cluster's does not. */
export function stopwatch(): Stopwatch {
  const [monotonicMs, wallMs] = [performance.now(), Date.now()]
  return () => Math.max(performance.now() - monotonicMs, Date.now() - wallMs)
}

/** The validated TTL, and its form in a request. */
export function ttlOf({ ttlMs = TTL_MS }: LeaseOptions): { ttlMs: number; ttl: string } {
  return { ttlMs, ttl: `${wholeMs(ttlMs)}ms` }
}

/** Returns false if the lease had already ended. Its keys may then remain for a moment. */
export async function revokeLease(link: Link, id: number, options: CallOptions): Promise<boolean> {
  try {
    await link.ask({ method: 'DELETE', path: `/v1/leases/${id}`, kind: 'harmless', isCleanup: true }, options)
    return true
  } catch (error) {
    if (hasCode(error, 'LEASE_GONE')) return false
    throw error
  }
}

/** A lease that the cluster has granted. */
interface Grant {
  readonly id: number
  readonly ttlMs: number
  /** The time since the request was first sent. */
  readonly sent: Stopwatch
  /** Called after the first release(), with whether the keys of the lease are certainly deleted. */
  readonly onReleased?: (isRevoked: boolean) => void
}

/** A lease. Keys attached to it are deleted together when it is released or no longer renewed. */
export class Lease {
  /** The lease's id, which other clients and the HTTP API use to attach keys to it. */
  readonly id: number
  /** How long the lease lasts after each renewal. */
  readonly ttlMs: number
  readonly #link: Link
  /** Created on first use: most locks are released before anybody needs a signal or its reason. */
  #lazyScope: Scope | undefined
  #isReleased = false
  /** The time since the last acknowledged renewal was sent. */
  #passedMs: Stopwatch
  #cancelEnd = nothing
  /** Cancels the first renewal and the release on closing. */
  #stopKeeping = nothing
  #onRenewal = nothing
  readonly #onReleased: Grant['onReleased']

  private constructor(link: Link, { id, ttlMs, sent, onReleased }: Grant) {
    this.#link = link
    this.id = id
    this.ttlMs = ttlMs
    this.#passedMs = sent
    this.#onReleased = onReleased
  }

  /** @internal */
  static async grant(link: Link, options: LeaseOptions): Promise<Lease> {
    const { ttlMs, ttl } = ttlOf(options)
    const body = JSON.stringify({ ttl })
    const sent = stopwatch()
    const { id } = await link.ask<{ id: number }>({ path: '/v1/leases', body, kind: 'harmless' }, options)
    return Lease.adopt(link, { id, ttlMs, sent }, options)
  }

  /** @internal */
  static async adopt(link: Link, grant: Grant, options: CallOptions): Promise<Lease> {
    const lease = new Lease(link, grant)
    const periodMs = grant.ttlMs / RENEWALS_PER_TTL
    // During a failover, the grant itself may have used up much of the TTL.
    if (grant.sent() > periodMs) lease.#passedMs = await lease.#renew(options)
    if (link.closed.aborted) throw closedError()
    const unregister = link.beforeClosing(() => lease.release({ timeoutMs: RELEASE_TIMEOUT_MS }))
    const timer = setTimeout(() => lease.#keep(), Math.max(0, periodMs - lease.#passedMs()))
    lease.#stopKeeping = () => {
      clearTimeout(timer)
      unregister()
    }
    return lease
  }

  /** Aborts when the lease can no longer be relied on; its `reason` says why. */
  get signal(): AbortSignal {
    const scope = this.#scope
    if (scope.signal.aborted) return scope.signal
    if (this.#isReleased) scope.abort(this.#gone('was released'))
    // A process that was paused resumes its code before its timers fire.
    else if (this.#leftMs <= 0) scope.abort(this.#lost())
    return scope.signal
  }

  /** @internal */
  onRenewal(listener: () => void): void {
    this.#onRenewal = listener
  }

  /** Revokes the lease and deletes its keys. If this fails, the lease expires with its TTL. */
  async release(options: CallOptions = {}): Promise<void> {
    const onReleased = this.#isReleased ? undefined : this.#onReleased
    this.#isReleased = true
    this.#lazyScope?.abort(this.#gone('was released'))
    this.#cancelEnd()
    this.#stopKeeping()
    if (this.#link.closed.aborted) return
    let isRevoked = false
    try {
      isRevoked = await revokeLease(this.#link, this.id, options)
    } finally {
      onReleased?.(isRevoked)
    }
  }

  /** Releases the lease at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  get #scope(): Scope {
    this.#lazyScope ??= new Scope()
    return this.#lazyScope
  }

  get #leftMs(): number {
    return CLOCK_DRIFT_FACTOR * this.ttlMs - this.#passedMs()
  }

  async #renew(options: CallOptions): Promise<Stopwatch> {
    const sent = stopwatch()
    await this.#link.ask(
      { method: 'POST', path: `/v1/leases/${this.id}/renew`, kind: 'harmless', isUrgent: true },
      options,
    )
    return sent
  }

  /** The keep-alive loop, from the first renewal on. Never rejects. */
  async #keep(): Promise<void> {
    const { signal } = this.#scope
    for (let waitMs = this.#renewed(this.#passedMs); !this.signal.aborted; await sleep(waitMs, signal)) {
      this.#onRenewal()
      try {
        waitMs = this.#renewed(await this.#renew({ signal, timeoutMs: this.ttlMs }))
      } catch (error) {
        if (hasCode(error, 'LEASE_GONE')) this.#scope.abort(error)
        waitMs = Math.max(RETRY_MS, this.#leftMs / RENEWALS_PER_TTL)
      }
    }
    this.#cancelEnd()
    this.#stopKeeping()
  }

  /** Records a renewal and returns the delay until the next one. */
  #renewed(sent: Stopwatch): number {
    this.#passedMs = sent
    this.#cancelEnd()
    this.#cancelEnd = this.#scope.abortAfter(this.#leftMs, () => this.#lost())
    return this.ttlMs / RENEWALS_PER_TTL - sent()
  }

  #lost(): KvorumError {
    return this.#gone(`could not be renewed within ${this.ttlMs} ms`)
  }

  #gone(why: string): KvorumError {
    return new KvorumError('LEASE_GONE', `Lease ${this.id} ${why}`)
  }
}
