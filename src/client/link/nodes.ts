/**
 * Which node is asked. Any node takes any request, so the client stays with one until it fails. A node that is frozen
 * or cut off breaks no connection: who waits for it has it probed, and leaves when another one is ready and it is not.
 * A node that is merely busy with a long query is never left.
 */
import { type Backoff, backoffMs, withJitter } from '../../lib/backoff.ts'
import { Scope, sleep } from './scope.ts'
import type { Settings } from './settings.ts'

const PROBE_MS = 500
const BACKOFF: Backoff = { initialMs: 25, maxMs: 500 }

export class Nodes {
  readonly all: readonly string[]
  #current: string
  readonly #fetch: NonNullable<Settings['fetch']>
  /** All who wait for a node share its probes. */
  readonly #probes = new Map<string, { readonly atMs: number; readonly isReady: Promise<boolean> }>()

  constructor(addresses: readonly string[], fetcher: NonNullable<Settings['fetch']>) {
    this.all = addresses
    this.#current = addresses[0] as string
    this.#fetch = fetcher
  }

  get current(): string {
    return this.#current
  }

  /** `address` has failed; many calls may say so. */
  pass(address: string): void {
    if (address !== this.#current) return
    this.#current = this.all[(this.all.indexOf(address) + 1) % this.all.length] as string
  }

  /**
   * Before the next try: none until each node had its turn, then longer and longer, and for no two clients the same.
   */
  async pause(failures: number, signal: AbortSignal): Promise<void> {
    const rounds = Math.floor(failures / this.all.length)
    if (rounds === 0) return
    await sleep(withJitter(backoffMs(BACKOFF, rounds), Math.random()), signal)
  }

  /** Looks after `address` every so often, until it calls `leave` or the result is called. */
  guard(address: string, everyMs: number, leave: () => void): () => void {
    if (this.all.length === 1) return () => {}
    let isOver = false
    const look = async (): Promise<void> => {
      const better = await this.#better(address, everyMs)
      if (isOver) return
      if (better === undefined) timer = setTimeout(look, everyMs)
      else {
        if (this.#current === address) this.#current = better
        leave()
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
    const others = this.all.filter((other) => other !== address)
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

  async #probe(address: string): Promise<boolean> {
    const scope = new Scope()
    const cancel = scope.abortAfter(PROBE_MS, () => undefined)
    try {
      const response = await this.#fetch(`${address}/readyz`, { signal: scope.signal })
      await response.text()
      return response.ok
    } catch {
      return false
    } finally {
      cancel()
    }
  }
}
