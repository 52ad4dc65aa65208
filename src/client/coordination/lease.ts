/**
 * A lease that its holder renews for as long as he runs. The cluster counts its time from when a renewal applies, the
 * holder from when he sent it: so he gives it up before the cluster does.
 */
import { wholeMs } from '../keys/operations.ts'
import { closedError, hasCode, KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { Scope, sleep } from '../link/scope.ts'
import type { CallOptions } from '../link/settings.ts'

/** Of a new lease. */
export interface LeaseOptions extends CallOptions {
  /** How long it outlives its holder: 10 s unless given, from a second to a day. */
  readonly ttlMs?: number | undefined
}

const TTL_MS = 10_000
/** Clocks run at different speeds. */
const TRUSTED = 0.99
/** Renewals within its time: some may fail. */
export const RENEWALS = 3
const AGAIN_MS = 100
/** Who leaves waits so long for his lease to be released. */
export const LEAVE_MS = 2_000

type Stopwatch = () => number

/** The monotonic clock stands still while the machine sleeps, and the cluster's does not. */
function stopwatch(): Stopwatch {
  const [monotonicMs, wallMs] = [performance.now(), Date.now()]
  return () => Math.max(performance.now() - monotonicMs, Date.now() - wallMs)
}

/** Keys that are set with it are deleted together, when it is released or its holder stops renewing it. */
export class Lease {
  /** By which others can put keys under it, and the HTTP API knows it. */
  readonly id: number
  /** How long it lasts from each renewal. */
  readonly ttlMs: number
  readonly #link: Link
  readonly #scope = new Scope()
  /** Since the last renewal that was answered was sent. */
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
    // Through a failover the answer may have taken much of its time.
    if (sent() > ttlMs / RENEWALS) sent = await lease.#renew(options)
    if (link.closed.aborted) throw closedError()
    lease.#keep(sent)
    return lease
  }

  /** Aborts when the lease cannot be counted on any more; its `reason` says why. */
  get signal(): AbortSignal {
    // A process that was stopped runs on before its timers fire.
    if (this.#leftMs <= 0) this.#scope.abort(this.#lost())
    return this.#scope.signal
  }

  /** Ends it now, with its keys. When that fails it ends by its time. */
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

  /** `await using` releases it. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }

  get #leftMs(): number {
    return TRUSTED * this.ttlMs - this.#passedMs()
  }

  async #renew(options: CallOptions): Promise<Stopwatch> {
    const sent = stopwatch()
    await this.#link.ask({ method: 'POST', path: `/v1/leases/${this.id}/renew`, kind: 'harmless' }, options)
    return sent
  }

  /** Never rejects. */
  async #keep(granted: Stopwatch): Promise<void> {
    const { signal } = this.#scope
    const letGo = this.#link.beforeClosing(() => this.release({ timeoutMs: LEAVE_MS }))
    let waitMs = this.#renewed(granted)
    for (await sleep(waitMs, signal); !this.signal.aborted; await sleep(waitMs, signal)) {
      try {
        waitMs = this.#renewed(await this.#renew({ signal, timeoutMs: this.ttlMs }))
      } catch (error) {
        if (hasCode(error, 'LEASE_GONE')) this.#scope.abort(error)
        waitMs = Math.max(AGAIN_MS, this.#leftMs / RENEWALS)
      }
    }
    this.#cancelEnd()
    letGo()
  }

  /** Returns how long until the next renewal. */
  #renewed(sent: Stopwatch): number {
    this.#passedMs = sent
    this.#cancelEnd()
    this.#cancelEnd = this.#scope.abortAfter(this.#leftMs, () => this.#lost())
    return this.ttlMs / RENEWALS - sent()
  }

  #lost(): KvorumError {
    return new KvorumError('LEASE_GONE', `Lease ${this.id} could not be renewed within ${this.ttlMs} ms`)
  }
}
