/**
 * Queue joiner: adds a waiter to a lock queue (lock-queue.ts). That is one write, which also reports whether the queue
 * was empty.
 */
import { valueJson } from '../keys/entry.ts'
import { keyJson } from '../keys/key.ts'
import { transact } from '../keys/operations.ts'
import { queryOf, randomId } from '../link/bytes.ts'
import { KvorumError } from '../link/error.ts'
import type { Link } from '../link/link.ts'
import { onAbort, Scope, sleep } from '../link/scope.ts'
import type { CallOptions } from '../link/settings.ts'
import { Lease, type LeaseOptions, RELEASE_TIMEOUT_MS, revokeLease, stopwatch, ttlOf } from './lease.ts'

/** The reused key was detached from its lease and still exists, or the lease expired before its response arrived. */
const UNUSABLE = ['PRECONDITION_FAILED', 'LEASE_GONE']
/** How long an aborted call waits for the response, which has the id of the lease to revoke. */
const ABORT_GRACE_MS = 500
/** A write whose outcome is unknown is applied within this time, or never (docs/guides/retries.md). */
const LATE_WRITE_MS = 15_000
const FIRST_PAUSE_MS = 100
const LONGEST_PAUSE_MS = 4_000
/** Bounds the memory for the keys of locks that were lost and never released. */
const KEYS_IN_USE_MAX = 10_000

export interface JoinRequest extends LeaseOptions {
  /** The value that other clients see for the holder. */
  readonly value: unknown
}

export interface Waiter {
  readonly key: string
  readonly lease: Lease
  /** The revision that created the key. */
  readonly token: number
  /** The queue was empty, so this waiter holds the lock. */
  readonly isAlone: boolean
}

/** One object serves all locks of a client. */
export class QueueJoiner {
  readonly #link: Link
  /** Reused, because each new key leaves a tombstone that later reads of the queue have to skip. */
  #waiterId = randomId()
  /** The keys with that id that may exist. */
  readonly #keysInUse = new Set<string>()

  constructor(link: Link) {
    this.#link = link
  }

  /** Returns undefined if the caller must join with a lease grant and a put instead. */
  async join(prefix: string, request: JoinRequest): Promise<Waiter | undefined> {
    const joining = this.#join(this.#takeKey(prefix), request)
    const unregister = this.#link.beforeClosing(() => settledWithin(joining, RELEASE_TIMEOUT_MS))
    try {
      return await joining
    } catch (error) {
      this.#changeWaiterId()
      if (!(error instanceof KvorumError) || !UNUSABLE.includes(error.code)) throw error
      return undefined
    } finally {
      unregister()
    }
  }

  async #join(key: string, request: JoinRequest): Promise<Waiter> {
    const link = this.#link
    const { ttlMs, ttl } = ttlOf(request)
    const body = JSON.stringify({ ...keyJson(key), ...valueJson(request.value, link.settings), ttl })
    const path = `/v1/locks?${queryOf({ db: link.settings.database ?? 0 })}`
    const sent = stopwatch()
    const grace = request.signal?.aborted === false ? delayedAbort(request.signal) : undefined
    let reply: { lease: number; alone: boolean } | undefined
    try {
      const options: CallOptions = { signal: grace?.signal ?? request.signal, timeoutMs: request.timeoutMs }
      reply = await link.ask<NonNullable<typeof reply>>({ path, body, kind: 'once' }, options)
      const onReleased = (isRevoked: boolean): void => {
        if (isRevoked) this.#keysInUse.delete(key)
        else this.#changeWaiterId()
      }
      const lease = await Lease.adopt(link, { id: reply.lease, ttlMs, sent, onReleased }, options)
      return { key, lease, token: lease.id, isAlone: reply.alone }
    } catch (error) {
      if (reply !== undefined)
        await revokeLease(link, reply.lease, { timeoutMs: RELEASE_TIMEOUT_MS }).catch(() => {})
      else if (error instanceof KvorumError && error.outcome !== 'none') withdraw(link, key, ttlMs)
      throw error
    } finally {
      grace?.cancel()
    }
  }

  #takeKey(prefix: string): string {
    if (this.#keysInUse.size >= KEYS_IN_USE_MAX) this.#changeWaiterId()
    const key = prefix + this.#waiterId
    if (this.#keysInUse.has(key)) return prefix + randomId()
    this.#keysInUse.add(key)
    return key
  }

  #changeWaiterId(): void {
    this.#waiterId = randomId()
    this.#keysInUse.clear()
  }
}

/** A signal that aborts ABORT_GRACE_MS after `signal`. */
function delayedAbort(signal: AbortSignal): { readonly signal: AbortSignal; cancel(): void } {
  const scope = new Scope()
  let stop = onAbort(signal, () => {
    stop()
    stop = scope.abortAfter(ABORT_GRACE_MS, () => signal.reason)
  })
  return { signal: scope.signal, cancel: () => stop() }
}

async function settledWithin(work: Promise<unknown>, ms: number): Promise<void> {
  const scope = new Scope()
  await Promise.race([work.catch(() => {}), sleep(ms, scope.signal)])
  scope.abort()
}

/**
 * Removes a waiter that may have been added without a response, so that it does not block the lock for its TTL. The id
 * of its lease is the revision that created its key. Never rejects, and its pauses keep no process alive.
 */
async function withdraw(link: Link, key: string, ttlMs: number): Promise<void> {
  const passedMs = stopwatch()
  const options = { timeoutMs: RELEASE_TIMEOUT_MS, consistency: 'linearizable' } as const
  let pauseMs = FIRST_PAUSE_MS
  while (!link.closed.aborted && passedMs() < LATE_WRITE_MS + ttlMs) {
    const isFinal = passedMs() > LATE_WRITE_MS
    try {
      const entry = (await transact(link, { then: [{ get: key }] }, options)).results[0]?.entry
      if (entry !== undefined) await revokeLease(link, entry.createRevision, options)
      if (entry !== undefined || isFinal) return
    } catch {
      // The cluster may still be unreachable.
    }
    await new Promise((resolve) => (setTimeout(resolve, pauseMs) as { unref?(): void }).unref?.())
    pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
  }
}
