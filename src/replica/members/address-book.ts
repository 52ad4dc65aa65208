/**
 * Address book: where this node dials the other members, which is normally their configured address. A member that does
 * not answer there is searched for at every candidate: the --cluster list or DNS, the address in its hello, and the
 * host that it dials from. The handshake authenticates the peer, so a wrong address only costs a dial. Once a member is
 * reached, no other address is tried. A new address is reported to the leader, which writes it into the configuration.
 */

import type { AdminRequest } from '../../api/execute.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { isLoopbackHost } from '../../lib/host-port.ts'
import type { Logger } from '../../lib/logger.ts'
import type { Member, PeerId } from '../../protocol/members.ts'
import { atHost, isConnectable, parseAddress } from '../../transport/address.ts'
import type { DialledPeer, Transport } from '../../transport/types.ts'
import type { Configuration } from './configuration.ts'

const LOOK_MS = 200
/** A member that is unreachable for this long is searched for elsewhere. */
const SEARCH_AFTER_MS = 1_000
/** A new address must work for this long before it is reported to the leader. */
const SETTLED_MS = 1_000
/** The leader may be new or busy, or may run an older binary that ignores these reports. */
const REPORT_BACKOFF: Backoff = { initialMs: 500, maxMs: 60_000 }
/** A refusal is logged once the backoff has grown to this. */
const REFUSED_MS = 8_000
const SAY_AFTER_MS = 5_000
const SAY_AGAIN_MS = 60_000
/** An address at which this node reached itself is not dialled for this long. */
const SELF_MS = 60_000

type Move = Extract<AdminRequest, { kind: 'moveNode' }>

export interface WhereaboutsOptions {
  readonly self: Member
  /** The --cluster list or the current DNS answer; names may be ''. Called only during a search. */
  readonly listed: () => readonly { readonly name: string; readonly address: string }[]
  /** Advice for the operator about members that have moved and cannot be found. */
  readonly movedRemedy: () => string
  readonly configuration: Configuration
  readonly transport: Transport
  readonly logger: Logger
  readonly hasLeader: () => boolean
  readonly tellLeader: (move: Move, done: (error: string | null) => void) => void
}

interface Place {
  /** The address in the configuration. */
  configured: string
  /** One address while the member is reached there; else all candidates. */
  dialled: readonly string[]
  /** When it was reached last; at first, when it began to be dialled. */
  reachedMs: number
  /** It is reached at another address than the configured one. */
  hasMoved: boolean
  tellMs: number
  reportsSent: number
  sayMs: number
}

export class Whereabouts {
  readonly #options: WhereaboutsOptions
  readonly #places = new Map<PeerId, Place>()
  /** This node's own addresses, each with the time until which that is assumed. */
  readonly #own = new Map<string, number>()
  #nextMs = 0

  constructor(options: WhereaboutsOptions) {
    this.#options = options
  }

  /** The addresses to dial for the members of the current configuration. */
  peers(nowMs: number): DialledPeer[] {
    const peers = new Map<string, DialledPeer>()
    for (const member of this.#others()) {
      const { dialled } = this.#placeOf(member, nowMs)
      for (const address of dialled) {
        // The address is a candidate for two members, so accept either.
        const name = peers.has(address) ? '' : member.name
        peers.set(address, { name, address, isSpare: dialled.length > 1 })
      }
    }
    return [...peers.values()]
  }

  /** Checks periodically who was reached where. Returns true if peers() has changed. */
  tick(nowMs: number): boolean {
    if (nowMs < this.#nextMs) return false
    this.#nextMs = nowMs + LOOK_MS
    return this.look(nowMs)
  }

  /** Like tick(), but at once, for when a peer has connected. */
  look(nowMs: number): boolean {
    let hasChanged = false
    for (const member of this.#others()) {
      const place = this.#placeOf(member, nowMs)
      const before = place.dialled
      this.#seek(member, place, nowMs)
      if (before.join() !== place.dialled.join()) hasChanged = true
    }
    return hasChanged
  }

  #others(): Member[] {
    const { configuration, self } = this.#options
    return configuration.members.filter(({ peerId }) => peerId !== self.peerId)
  }

  #placeOf({ peerId, peerAddress }: Member, nowMs: number): Place {
    const known = this.#places.get(peerId)
    if (known?.configured === peerAddress) return known
    const dialled = isConnectable(peerAddress) ? [peerAddress] : []
    const place = {
      configured: peerAddress,
      dialled,
      reachedMs: dialled.length === 0 ? Number.NEGATIVE_INFINITY : nowMs,
      hasMoved: false,
      tellMs: 0,
      reportsSent: 0,
      sayMs: nowMs + SAY_AFTER_MS,
    }
    this.#places.set(peerId, place)
    return place
  }

  #seek(member: Member, place: Place, nowMs: number): void {
    const at = place.dialled.find((address) => this.#isAt(address, member.peerId, nowMs))
    if (at !== undefined) {
      place.dialled = [at]
      place.reachedMs = nowMs
      place.sayMs = nowMs + SAY_AFTER_MS
      return this.#noteMove(member, place, at, nowMs)
    }
    place.hasMoved = false
    if (nowMs - place.reachedMs <= SEARCH_AFTER_MS) return
    place.dialled = this.#candidates(member, nowMs)
    if (nowMs >= place.sayMs) this.#sayMissing(member, place, nowMs)
  }

  #isAt(address: string, peerId: PeerId, nowMs: number): boolean {
    const answer = this.#options.transport.peerAt(address)
    if (answer === 'self') this.#own.set(address, nowMs + SELF_MS)
    return answer !== null && answer !== 'self' && answer.peerId === peerId
  }

  /** Every address at which the member may be, the likeliest first. */
  #candidates({ peerId, name, peerAddress }: Member, nowMs: number): string[] {
    const { transport, self } = this.#options
    const listed = this.#options.listed()
    const named = listed.filter((node) => node.name === name)
    const nameless = listed.filter((node) => node.name === '')
    const peer = transport.peers().find(({ info }) => info.peerId === peerId)
    const said = peer?.info.peerAddress ?? ''
    const cameFrom =
      peer === undefined || peer.cameFrom === '' ? '' : atHost(said || peerAddress, peer.cameFrom)
    const all = [peerAddress, ...[...named, ...nameless].map(({ address }) => address), said, cameFrom]
    return [...new Set(all)].filter((address) => {
      const isOwn = address === self.peerAddress || (this.#own.get(address) ?? 0) > nowMs
      return isConnectable(address) && !isOwn && !this.#isTaken(address, peerId, nowMs)
    })
  }

  /** Another member is reached there, and only there. */
  #isTaken(address: string, peerId: PeerId, nowMs: number): boolean {
    return [...this.#places].some(([other, { dialled }]) => {
      const isOnly = other !== peerId && dialled.length === 1 && dialled[0] === address
      return isOnly && this.#isAt(address, other, nowMs)
    })
  }

  /** The member was reached at `at`. If the configuration differs, this reports it to the leader. */
  #noteMove({ peerId, name }: Member, place: Place, at: string, nowMs: number): void {
    const { logger, hasLeader, tellLeader } = this.#options
    if (at === place.configured) {
      place.hasMoved = false
      return
    }
    if (!place.hasMoved) {
      place.hasMoved = true
      place.tellMs = nowMs + SETTLED_MS
      place.reportsSent = 0
      const taken = this.#isForAll(name, place.configured, at)
        ? 'its cluster is told'
        : 'only this node uses that'
      logger.info(`${name} does not answer at ${place.configured} and was found at ${at}: ${taken}`)
    }
    if (nowMs < place.tellMs || !hasLeader() || !this.#isForAll(name, place.configured, at)) return
    const delayMs = backoffMs(REPORT_BACKOFF, place.reportsSent++)
    const isOld = delayMs >= REFUSED_MS
    place.tellMs = nowMs + delayMs
    tellLeader({ kind: 'moveNode', name, peerId, peerAddress: at }, (error) => {
      if (error !== null && isOld) logger.info(`The new address of ${name}, ${at}, was not taken: ${error}`)
    })
  }

  /**
   * Whether all members can use the address that was found. A loopback address does not qualify, and neither does the
   * IP address behind a configured host name, which will lead to the member again.
   */
  #isForAll(name: string, configured: string, at: string): boolean {
    const found = parseAddress(at)?.host ?? ''
    const before = parseAddress(configured)?.host ?? ''
    if (isLoopbackHost(found)) return isLoopbackHost(before)
    if (!isName(before) || isName(found)) return true
    const isOf = (node: { name: string }): boolean => node.name === name || node.name === ''
    return this.#options.listed().some((node) => node.address === at && isOf(node))
  }

  #sayMissing({ peerId, name }: Member, place: Place, nowMs: number): void {
    const { transport, logger, hasLeader, movedRemedy } = this.#options
    place.sayMs = hasLeader() ? Number.POSITIVE_INFINITY : nowMs + SAY_AGAIN_MS
    const tried = place.dialled.length === 0 ? 'any address' : place.dialled.join(' or ')
    const isConnected = transport.peers().some(({ info }) => info.peerId === peerId)
    const remedy = isConnected
      ? `it has reached this node, which answers over that connection; start ${name} with a --cluster list that says ` +
        'where the others reach it'
      : `start it; ${movedRemedy()}`
    logger.warn(`${name} does not answer at ${tried}: ${remedy}`)
  }
}

/** A host name, not an IP address. */
function isName(host: string): boolean {
  return !host.includes(':') && !/^[\d.]*$/.test(host)
}
