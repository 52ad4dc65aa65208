/**
 * Dial targets: the addresses that this node stays connected to, each with a dialler per lane and the peer found there.
 */
import { type PeerId, peerIdOf } from '../protocol/members.ts'
import { parseAddress } from './address.ts'
import { Dialler, type DiallerOptions } from './dialler.ts'
import type { PeerLink } from './link.ts'
import type { Address, Connection } from './network.ts'
import { timing } from './timing.ts'
import type { DialledPeer, Lane } from './types.ts'

export interface DialTarget {
  /** The name of the expected node; '' if any may answer. */
  name: string
  /** DialledPeer.isSpare. */
  isSpare: boolean
  /** The peer last found at the address, by lane. */
  readonly found: Record<Lane, PeerId | null>
  /** When the connection to that peer ended; NaN while it is open, or if no peer was found. */
  readonly lostMs: Record<Lane, number>
  /** This node itself answered at the address. */
  isSelf: boolean
  readonly diallers: Readonly<Record<Lane, Dialler>>
}

export interface DialTargetsOptions extends Pick<DiallerOptions, 'network' | 'clock' | 'random'> {
  /** Starts the handshake on a connection that was dialled. */
  readonly begin: (connection: Connection, lane: Lane, target: DialTarget) => PeerLink
  readonly onInvalid: (address: string) => void
}

export class DialTargets {
  readonly #options: DialTargetsOptions
  /** Keyed by the address as it was given. */
  readonly #targets = new Map<string, DialTarget>()
  readonly #dialled = new Map<PeerLink, { target: DialTarget; dialler: Dialler }>()

  constructor(options: DialTargetsOptions) {
    this.#options = options
  }

  /** Replaces the set. New addresses are dialled immediately, and links to removed ones are dismissed. */
  replace(peers: readonly DialledPeer[]): void {
    const requested = new Map(peers.map((peer) => [peer.address, peer]))
    for (const [address, target] of this.#targets) {
      if (requested.has(address)) continue
      this.#targets.delete(address)
      stop(target)
    }
    for (const [address, { name, isSpare = false }] of requested) {
      const target = this.#targets.get(address) ?? this.#add(address)
      if (target === null) continue
      target.name = name
      target.isSpare = isSpare
    }
  }

  /** Hosts at which `name` is, or may be. */
  hostsOf(name: string): string[] {
    const here = [...this.#targets].filter(([, target]) => target.name === name || target.name === '')
    return [...new Set(here.flatMap(([address]) => parseAddress(address)?.host ?? []))]
  }

  /** The link of `lane` to `address`, authenticated or not; null while there is none. */
  link(address: string, lane: Lane): PeerLink | null {
    return this.#targets.get(address)?.diallers[lane].link ?? null
  }

  /** Where this node has last reached the peer; null if it cannot dial it. */
  addressOf(peerId: PeerId): Address | null {
    for (const [address, { found }] of this.#targets)
      if (found.control === peerId) return parseAddress(address)
    return null
  }

  /** Whether this node found itself at the address. */
  isSelf(address: string): boolean {
    return this.#targets.get(address)?.isSelf ?? false
  }

  /** The target for which `link` was dialled; null for an accepted link. */
  targetOf(link: PeerLink): DialTarget | null {
    return this.#dialled.get(link)?.target ?? null
  }

  /** Records that a dialled link was authenticated, so `peerId` is at its address. */
  found(link: PeerLink, peerId: PeerId): void {
    const from = this.#dialled.get(link)
    if (from === undefined) return
    from.dialler.trusted()
    from.target.found[link.lane] = peerId
    from.target.lostMs[link.lane] = NaN
  }

  closed(link: PeerLink): void {
    const from = this.#dialled.get(link)
    if (from === undefined) return
    const { target, dialler } = from
    if (target.found[link.lane] !== null && Number.isNaN(target.lostMs[link.lane]))
      target.lostMs[link.lane] = this.#options.clock.monotonicMs()
    dialler.closed(link.isRefused)
    this.#dialled.delete(link)
  }

  /** Forgets peers that could not be reached again at their address. Returns true if any was forgotten. */
  forgetLost(nowMs: number): boolean {
    let hasForgotten = false
    for (const { found, lostMs } of this.#targets.values()) {
      for (const lane of ['control', 'bulk'] as const) {
        if (!(nowMs - lostMs[lane] > timing.redialMs)) continue
        found[lane] = null
        lostMs[lane] = NaN
        hasForgotten = true
      }
    }
    return hasForgotten
  }

  /** Whether `peerId` was the last to be found by dialling on `lane`. */
  hasFound(peerId: PeerId, lane: Lane): boolean {
    for (const target of this.#targets.values()) if (target.found[lane] === peerId) return true
    return false
  }

  /** Refuses a second connection on one lane, because the two would keep replacing each other at the other end. */
  refusalOfSpare(
    spare: DialTarget,
    lane: Lane,
    { name, incarnation }: { name: string; incarnation: string },
  ): string | null {
    if (!spare.isSpare) return null
    const peerId = peerIdOf(name, incarnation)
    const isReached = [...this.#targets.values()].some(
      (target) =>
        target !== spare && target.found[lane] === peerId && target.diallers[lane].link?.isTrusted === true,
    )
    return isReached ? `${name} is reached at another address already` : null
  }

  /** The peer has shown that it is reachable, so every target where it may be is dialled now. */
  dialNow(peer: { name: string; peerId: PeerId }): void {
    for (const target of this.#targets.values()) {
      const isHere = target.name === peer.name || target.name === '' || target.found.control === peer.peerId
      if (isHere) dialNow(target)
    }
  }

  dialAllNow(): void {
    for (const target of this.#targets.values()) dialNow(target)
  }

  stop(): void {
    for (const target of this.#targets.values()) stop(target)
  }

  #add(text: string): DialTarget | null {
    const address = parseAddress(text)
    if (address === null) {
      this.#options.onInvalid(text)
      return null
    }
    const { network, clock, random, begin } = this.#options
    const dial = (lane: Lane): Dialler => {
      const dialler: Dialler = new Dialler({
        network,
        clock,
        random,
        address,
        begin: (connection) => {
          const link = begin(connection, lane, target)
          this.#dialled.set(link, { target, dialler })
          return link
        },
      })
      return dialler
    }
    const diallers = { control: dial('control'), bulk: dial('bulk') }
    const found = { control: null, bulk: null }
    const lostMs = { control: NaN, bulk: NaN }
    const target: DialTarget = { name: '', isSpare: false, found, lostMs, isSelf: false, diallers }
    this.#targets.set(text, target)
    return target
  }
}

function dialNow(target: DialTarget): void {
  target.diallers.control.dialNow()
  target.diallers.bulk.dialNow()
}

function stop(target: DialTarget): void {
  target.diallers.control.stop()
  target.diallers.bulk.stop()
}
