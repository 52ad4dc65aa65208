/**
 * Dial targets: the addresses that this node stays connected to, each with a dialler per lane and the peer found there.
 */
import { type PeerId, peerIdOf } from '../protocol/members.ts'
import { parseAddress } from './address.ts'
import { Dialler, type DiallerOptions } from './dialler.ts'
import type { Link } from './link.ts'
import type { Connection } from './network.ts'
import { timing } from './timing.ts'
import type { DialledPeer, Lane } from './types.ts'

export interface Slot {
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

export interface SlotsOptions extends Pick<DiallerOptions, 'network' | 'clock' | 'random'> {
  /** Starts the handshake on a connection that was dialled. */
  readonly begin: (connection: Connection, lane: Lane, slot: Slot) => Link
  readonly onInvalid: (address: string) => void
}

export class Slots {
  readonly #options: SlotsOptions
  /** Keyed by the address as it was given. */
  readonly #slots = new Map<string, Slot>()
  readonly #dialled = new Map<Link, { slot: Slot; dialler: Dialler }>()

  constructor(options: SlotsOptions) {
    this.#options = options
  }

  /** Replaces the set. New addresses are dialled immediately, and links to removed ones are dismissed. */
  replace(peers: readonly DialledPeer[]): void {
    const wanted = new Map(peers.map((peer) => [peer.address, peer]))
    for (const [address, slot] of this.#slots) {
      if (wanted.has(address)) continue
      this.#slots.delete(address)
      stop(slot)
    }
    for (const [address, { name, isSpare = false }] of wanted) {
      const slot = this.#slots.get(address) ?? this.#add(address)
      if (slot === null) continue
      slot.name = name
      slot.isSpare = isSpare
    }
  }

  /** Hosts at which `name` is, or may be. */
  hostsOf(name: string): string[] {
    const here = [...this.#slots].filter(([, slot]) => slot.name === name || slot.name === '')
    return [...new Set(here.flatMap(([address]) => parseAddress(address)?.host ?? []))]
  }

  /** The link of `lane` to `address`, authenticated or not; null while there is none. */
  link(address: string, lane: Lane): Link | null {
    return this.#slots.get(address)?.diallers[lane].link ?? null
  }

  /** Whether this node found itself at the address. */
  isSelf(address: string): boolean {
    return this.#slots.get(address)?.isSelf ?? false
  }

  /** The target for which `link` was dialled; null for an accepted link. */
  slotOf(link: Link): Slot | null {
    return this.#dialled.get(link)?.slot ?? null
  }

  /** Records that a dialled link was authenticated, so `peerId` is at its address. */
  found(link: Link, peerId: PeerId): void {
    const from = this.#dialled.get(link)
    if (from === undefined) return
    from.dialler.trusted()
    from.slot.found[link.lane] = peerId
    from.slot.lostMs[link.lane] = NaN
  }

  closed(link: Link): void {
    const from = this.#dialled.get(link)
    if (from === undefined) return
    const { slot, dialler } = from
    if (slot.found[link.lane] !== null && Number.isNaN(slot.lostMs[link.lane]))
      slot.lostMs[link.lane] = this.#options.clock.monotonicMs()
    dialler.closed(link.isRefused)
    this.#dialled.delete(link)
  }

  /** Forgets peers that could not be reached again at their address. Returns true if any was forgotten. */
  forgetLost(nowMs: number): boolean {
    let hasForgotten = false
    for (const { found, lostMs } of this.#slots.values()) {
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
    for (const slot of this.#slots.values()) if (slot.found[lane] === peerId) return true
    return false
  }

  /** Refuses a second connection on one lane, because the two would keep replacing each other at the other end. */
  refusalOfSpare(
    spare: Slot,
    lane: Lane,
    { name, incarnation }: { name: string; incarnation: string },
  ): string | null {
    if (!spare.isSpare) return null
    const peerId = peerIdOf(name, incarnation)
    const isReached = [...this.#slots.values()].some(
      (slot) => slot !== spare && slot.found[lane] === peerId && slot.diallers[lane].link?.isTrusted === true,
    )
    return isReached ? `${name} is reached at another address already` : null
  }

  /** The peer has shown that it is reachable, so every target where it may be is dialled now. */
  hurry(peer: { name: string; peerId: PeerId }): void {
    for (const slot of this.#slots.values()) {
      const isHere = slot.name === peer.name || slot.name === '' || slot.found.control === peer.peerId
      if (isHere) hurry(slot)
    }
  }

  hurryAll(): void {
    for (const slot of this.#slots.values()) hurry(slot)
  }

  stop(): void {
    for (const slot of this.#slots.values()) stop(slot)
  }

  #add(text: string): Slot | null {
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
          const link = begin(connection, lane, slot)
          this.#dialled.set(link, { slot, dialler })
          return link
        },
      })
      return dialler
    }
    const diallers = { control: dial('control'), bulk: dial('bulk') }
    const found = { control: null, bulk: null }
    const lostMs = { control: NaN, bulk: NaN }
    const slot: Slot = { name: '', isSpare: false, found, lostMs, isSelf: false, diallers }
    this.#slots.set(text, slot)
    return slot
  }
}

function hurry(slot: Slot): void {
  slot.diallers.control.hurry()
  slot.diallers.bulk.hurry()
}

function stop(slot: Slot): void {
  slot.diallers.control.stop()
  slot.diallers.bulk.stop()
}
