/**
 * DNS discovery: finds the addresses of other nodes in SRV records, or else in A and AAAA records. It has no timer: a
 * call to addresses() starts a lookup when one is due. The answers are not trusted, because each peer authenticates
 * itself.
 */
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import { formatHostPort, parseHostPort } from '../../lib/host-port.ts'
import { limits } from '../../protocol/limits.ts'
import type { Address, Network } from '../../transport/network.ts'

/** The pause between lookups, which doubles while the answers stay the same. */
const LOOKUP_BACKOFF: Backoff = { initialMs: 500, maxMs: 5_000 }
/** Addresses are remembered, because some servers return only a subset and records vanish while a node moves. */
const FORGET_MS = 30_000
/** A lookup that takes this long is reported. */
const SLOW_MS = 5_000
const SERVICE = '_peer._tcp'

export interface DnsDiscoveryOptions {
  readonly network: Network
  readonly clock: Clock
  readonly name: string
  /** The port of nodes found in A and AAAA records. */
  readonly port: number
}

export class DnsDiscovery {
  readonly #options: DnsDiscoveryOptions
  /** When each address was last in an answer. */
  readonly #lastSeenMs = new Map<string, number>()
  #isLookingUp = false
  #askedMs = -Infinity
  #nextMs = -Infinity
  #unchangedLookups = 0
  /** SRV records were found once, so a failed lookup is no reason to fall back to other records. */
  #hasService = false
  #failure = ''

  constructor(options: DnsDiscoveryOptions) {
    this.#options = options
  }

  get name(): string {
    return this.#options.name
  }

  /** The addresses in current or recent DNS answers. */
  addresses(): readonly string[] {
    const nowMs = this.#options.clock.monotonicMs()
    if (!this.#isLookingUp && nowMs >= this.#nextMs) this.#lookUp(nowMs)
    return [...this.#lastSeenMs.keys()].sort()
  }

  /** Why no address is known, or no new one, with the remedy; '' when DNS has answered. */
  get problem(): string {
    const { name, clock } = this.#options
    const isSlow = this.#isLookingUp && clock.monotonicMs() - this.#askedMs > SLOW_MS
    if (this.#failure === 'ENOTFOUND')
      return `DNS has no record for ${name} yet. Start the nodes, and check the name if this persists`
    if (this.#failure === '' && !isSlow) return ''
    const what = isSlow ? 'is taking too long' : `failed (${this.#failure})`
    return `the DNS lookup of ${name} ${what} and will be retried; check this machine's DNS servers`
  }

  #lookUp(nowMs: number): void {
    const { network, name, port } = this.#options
    this.#isLookingUp = true
    this.#askedMs = nowMs
    network.findService(`${SERVICE}.${name}`, (error, services) => {
      if (error === null) {
        this.#hasService = true
        return this.#answered(services)
      }
      if (this.#hasService && errorCode(error) !== 'ENOTFOUND') return this.#failed(error)
      // Some servers, including Docker's, fail on SRV queries.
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
    else this.#scheduleLookup(false)
  }

  #note(found: readonly string[]): void {
    const nowMs = this.#options.clock.monotonicMs()
    let hasNewAddress = false
    for (const address of found) {
      const isKnown = this.#lastSeenMs.has(address)
      if (!isKnown && this.#lastSeenMs.size >= limits.discoveredAddresses) continue
      hasNewAddress ||= !isKnown
      this.#lastSeenMs.set(address, nowMs)
    }
    for (const [address, namedMs] of this.#lastSeenMs) {
      if (nowMs - namedMs > FORGET_MS) this.#lastSeenMs.delete(address)
    }
    this.#scheduleLookup(hasNewAddress)
  }

  #scheduleLookup(hasNewAddress: boolean): void {
    this.#isLookingUp = false
    this.#unchangedLookups = hasNewAddress ? 0 : this.#unchangedLookups + 1
    this.#nextMs = this.#options.clock.monotonicMs() + backoffMs(LOOKUP_BACKOFF, this.#unchangedLookups)
  }
}

/** The peer address of a record, if it is valid. Records may contain anything. */
function usable({ host, port }: Address): string[] {
  const text = formatHostPort(host.replace(/\.$/, ''), port)
  return parseHostPort(text) === null ? [] : [text]
}
