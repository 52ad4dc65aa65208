/**
 * Where other nodes may be, by DNS: what SRV records say, else A and AAAA records. It has no timer: it asks when it is
 * asked and that is due. Nothing is decided here and nothing believed: whoever answers at an address proves who it is.
 */
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { formatHostPort, parseHostPort } from '../../lib/host-port.ts'
import { limits } from '../../protocol/limits.ts'
import type { Address, Network } from '../../transport/network.ts'

/** Between two questions; doubles while the answers stay the same. */
const LOOKUP_BACKOFF: Backoff = { initialMs: 500, maxMs: 5_000 }
/** Some servers name a few of many at a time, and records go while a node moves. */
const FORGET_MS = 30_000
/** A question without an answer for this long is worth a word. */
const SLOW_MS = 5_000
const SERVICE = '_peer._tcp'

export interface DiscoveryOptions {
  readonly network: Network
  readonly clock: Clock
  readonly name: string
  /** Of nodes that A and AAAA records name. */
  readonly port: number
}

export class Discovery {
  readonly #options: DiscoveryOptions
  /** By address: when it was named last. */
  readonly #named = new Map<string, number>()
  #isAsking = false
  #askedMs = -Infinity
  #nextMs = -Infinity
  #unchangedLookups = 0
  /** There were SRV records once: a failure is no reason to go by other ones. */
  #hasService = false
  #failure = ''

  constructor(options: DiscoveryOptions) {
    this.#options = options
  }

  get name(): string {
    return this.#options.name
  }

  /** Addresses that DNS names, or named lately. */
  addresses(): readonly string[] {
    const nowMs = this.#options.clock.monotonicMs()
    if (!this.#isAsking && nowMs >= this.#nextMs) this.#ask(nowMs)
    return [...this.#named.keys()].sort()
  }

  /** Why no address is known, or no new one, with the remedy; '' when DNS has answered. */
  get problem(): string {
    const { name, clock } = this.#options
    const isSlow = this.#isAsking && clock.monotonicMs() - this.#askedMs > SLOW_MS
    if (this.#failure === 'ENOTFOUND')
      return `DNS has no record of ${name} yet: start the nodes, and look at the name if it stays so`
    if (this.#failure === '' && !isSlow) return ''
    const what = isSlow ? 'has not answered' : `failed (${this.#failure})`
    return `DNS ${what} when it was asked for ${name}: see to the name servers of this machine; it is asked again`
  }

  #ask(nowMs: number): void {
    const { network, name, port } = this.#options
    this.#isAsking = true
    this.#askedMs = nowMs
    network.findService(`${SERVICE}.${name}`, (error, services) => {
      if (error === null) {
        this.#hasService = true
        return this.#answered(services)
      }
      if (this.#hasService && errorCode(error) !== 'ENOTFOUND') return this.#failed(error)
      // Some servers, that of Docker among them, fail when they are asked for services.
      network.findHosts(name, (failure, hosts) => {
        if (failure === null) this.#answered(hosts.map((host) => ({ host, port })))
        else this.#failed(failure)
      })
    })
  }

  #answered(found: readonly Address[]): void {
    this.#failure = ''
    this.#note(found.flatMap(usable).sort())
  }

  #failed(error: Error): void {
    this.#failure = errorCode(error) || error.message
    if (this.#failure === 'ENOTFOUND') this.#note([])
    else this.#askLater(false)
  }

  #note(found: readonly string[]): void {
    const nowMs = this.#options.clock.monotonicMs()
    let hasNews = false
    for (const address of found) {
      const isKnown = this.#named.has(address)
      if (!isKnown && this.#named.size >= limits.discoveredAddresses) continue
      hasNews ||= !isKnown
      this.#named.set(address, nowMs)
    }
    for (const [address, namedMs] of this.#named) {
      if (nowMs - namedMs > FORGET_MS) this.#named.delete(address)
    }
    this.#askLater(hasNews)
  }

  #askLater(hasNews: boolean): void {
    this.#isAsking = false
    this.#unchangedLookups = hasNews ? 0 : this.#unchangedLookups + 1
    this.#nextMs = this.#options.clock.monotonicMs() + backoffMs(LOOKUP_BACKOFF, this.#unchangedLookups)
  }
}

/** As an address of a peer, if it can be one: records may say anything. */
function usable({ host, port }: Address): string[] {
  const text = formatHostPort(host.replace(/\.$/, ''), port)
  return parseHostPort(text) === null ? [] : [text]
}
