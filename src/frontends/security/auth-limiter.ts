/**
 * Rate limit for failed authentication (R20): a token bucket per address, from which each wrong password takes one
 * token. Without a token, no password from that address is checked, so guessing is slow however many connections are
 * used. Other addresses are unaffected, and correct passwords cost nothing.
 */
import { isIPv6 } from 'node:net'
import { plainHost } from '../../lib/host-port.ts'
import { limits } from '../../protocol/limits.ts'

/** The burst of wrong passwords, and the refill rate per second. */
const BURST = 20
const PER_SECOND = 5
const IPV6_GROUPS = 8
/** The network half of an IPv6 address. Whoever has one address in a network has them all. */
const NETWORK_GROUPS = 4

interface Bucket {
  tokens: number
  /** The monotonic time of the last update. */
  atMs: number
}

export class AuthLimiter {
  /** By address, least recently failed first. */
  readonly #buckets = new Map<string, Bucket>()

  /** The number of tracked addresses. */
  get size(): number {
    return this.#buckets.size
  }

  /** May this address try a password now? */
  allows(address: string, nowMs: number): boolean {
    const bucket = this.#buckets.get(networkOf(address))
    return bucket === undefined || tokensOf(bucket, nowMs) >= 1
  }

  /** Records a wrong password. */
  failed(address: string, nowMs: number): void {
    const key = networkOf(address)
    const bucket = this.#buckets.get(key)
    const tokens = bucket === undefined ? BURST : tokensOf(bucket, nowMs)
    this.#buckets.delete(key)
    this.#buckets.set(key, { tokens: Math.max(0, tokens - 1), atMs: nowMs })
    if (this.#buckets.size <= limits.authAddresses) return
    for (const oldest of this.#buckets.keys()) return void this.#buckets.delete(oldest)
  }
}

function tokensOf(bucket: Bucket, nowMs: number): number {
  return Math.min(BURST, bucket.tokens + ((nowMs - bucket.atMs) / 1000) * PER_SECOND)
}

/** The bucket key: an IPv4 address, or the network of an IPv6 address. */
function networkOf(address: string): string {
  const bare = plainHost(address.split('%')[0] as string)
  if (!isIPv6(bare)) return bare
  const [head = '', tail] = bare.split('::')
  const left = head === '' ? [] : head.split(':')
  const right = tail === undefined || tail === '' ? [] : tail.split(':')
  const zeros = Array.from({ length: IPV6_GROUPS - left.length - right.length }, () => '0')
  return [...left, ...zeros, ...right].slice(0, NETWORK_GROUPS).join(':')
}
