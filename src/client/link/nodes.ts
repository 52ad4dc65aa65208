/**
 * The client library's failover policy: backoff between attempts, and readiness probes. A frozen or partitioned node
 * breaks no connection, so a waiting request probes it, and leaves when another node is ready and this one is not. A
 * node that is only busy with a long query is never left.
 */
import { type Backoff, backoffMs, withJitter } from '../../lib/backoff.ts'
import { Failover } from './failover.ts'
import { Scope, sleep } from './scope.ts'

const PROBE_MS = 500
const BACKOFF: Backoff = { initialMs: 25, maxMs: 500 }

/** Asks a node whether it is ready. It never rejects, and ends when the scope aborts. */
type Probe = (address: string, scope: Scope) => Promise<boolean>

export class Nodes {
  readonly failover: Failover<string>
  readonly #ask: Probe
  /** Requests that wait for the same node share its probes. */
  readonly #probes = new Map<string, { readonly atMs: number; readonly isReady: Promise<boolean> }>()

  constructor(addresses: readonly string[], probe: Probe) {
    this.failover = new Failover(addresses)
    this.#ask = probe
  }

  /** Waits before the next attempt: not at all until every node has been tried, then with backoff and jitter. */
  async pause(failures: number, signal: AbortSignal): Promise<void> {
    const rounds = Math.floor(failures / this.failover.all.length)
    if (rounds === 0) return
    await sleep(withJitter(backoffMs(BACKOFF, rounds), Math.random()), signal)
  }

  /** Probes `address` periodically, and calls `onSwitch` once another node is better. The result stops the probes. */
  guard(address: string, everyMs: number, onSwitch: () => void): () => void {
    if (this.failover.all.length === 1) return () => {}
    let isOver = false
    const look = async (): Promise<void> => {
      const better = await this.#better(address, everyMs)
      if (isOver) return
      if (better === undefined) timer = setTimeout(look, everyMs)
      else {
        if (this.failover.current === address) this.failover.current = better
        onSwitch()
      }
    }
    let timer = setTimeout(look, everyMs)
    return () => {
      isOver = true
      clearTimeout(timer)
    }
  }

  async #better(address: string, ageMs: number): Promise<string | undefined> {
    if (await this.#isReady(address, ageMs)) return undefined
    const others = this.failover.all.filter((other) => other !== address)
    const ready = others.map(async (other) =>
      (await this.#isReady(other, PROBE_MS)) ? other : Promise.reject(),
    )
    return Promise.any(ready).catch(() => undefined)
  }

  #isReady(address: string, ageMs: number): Promise<boolean> {
    const known = this.#probes.get(address)
    const atMs = performance.now()
    if (known !== undefined && atMs - known.atMs < ageMs) return known.isReady
    const isReady = this.#probe(address)
    this.#probes.set(address, { atMs, isReady })
    return isReady
  }

  #probe(address: string): Promise<boolean> {
    const scope = new Scope()
    return this.#ask(address, scope).finally(scope.abortAfter(PROBE_MS, () => undefined))
  }
}
