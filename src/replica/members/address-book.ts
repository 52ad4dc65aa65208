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
import type { DialledPeer, GroupTransport } from '../../transport/types.ts'
import type { Configuration } from './configuration.ts'

const POLL_MS = 200
/** A member that is unreachable for this long is searched for elsewhere. */
const SEARCH_AFTER_MS = 1_000
/** A new address must work for this long before it is reported to the leader. */
const SETTLED_MS = 1_000
/** The leader may be new or busy. */
const REPORT_BACKOFF: Backoff = { initialMs: 500, maxMs: 60_000 }
/** A refusal is logged once the backoff has grown to this. */
const REFUSED_MS = 8_000
const WARN_AFTER_MS = 5_000
const WARN_AGAIN_MS = 60_000
/** An address at which this node reached itself is not dialled for this long. */
const SELF_MS = 60_000

type Move = Extract<AdminRequest, { kind: 'moveNode' }>

export interface AddressBookOptions {
  readonly self: Member
  /** The --cluster list or the current DNS answer; names may be ''. Called only during a search. */
  readonly listed: () => readonly { readonly name: string; readonly address: string }[]
  /** Advice for the operator about members that have moved and cannot be found. */
  readonly movedRemedy: () => string
  readonly configuration: Configuration
  readonly transport: GroupTransport
  readonly logger: Logger
  readonly hasLeader: () => boolean
  readonly reportMove: (move: Move, done: (error: string | null) => void) => void
}

interface MemberAddress {
  /** The address in the configuration. */
  configured: string
  /** One address while the member is reached there; else all candidates. */
  dialled: readonly string[]
  /** When it was reached last; at first, when it began to be dialled. */
  reachedMs: number
  /** It is reached at another address than the configured one. */
  hasMoved: boolean
  reportMs: number
  reportsSent: number
  warnMs: number
}

export class AddressBook {
  readonly #options: AddressBookOptions
  readonly #entries = new Map<PeerId, MemberAddress>()
  /** This node's own addresses, each with the time until which that is assumed. */
  readonly #own = new Map<string, number>()
  #nextMs = 0

  constructor(options: AddressBookOptions) {
    this.#options = options
  }

  /** The addresses to dial for the members of the current configuration. */
  peers(nowMs: number): DialledPeer[] {
    const peers = new Map<string, DialledPeer>()
    for (const member of this.#others()) {
      const { dialled } = this.#entryOf(member, nowMs)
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
    this.#nextMs = nowMs + POLL_MS
    return this.refresh(nowMs)
  }

  /** Like tick(), but at once, for when a peer has connected. */
  refresh(nowMs: number): boolean {
    let hasChanged = false
    for (const member of this.#others()) {
      const entry = this.#entryOf(member, nowMs)
      const before = entry.dialled
      this.#seek(member, entry, nowMs)
      if (before.join() !== entry.dialled.join()) hasChanged = true
    }
    return hasChanged
  }

  #others(): Member[] {
    const { configuration, self } = this.#options
    return configuration.members.filter(({ peerId }) => peerId !== self.peerId)
  }

  #entryOf({ peerId, peerAddress }: Member, nowMs: number): MemberAddress {
    const known = this.#entries.get(peerId)
    if (known?.configured === peerAddress) return known
    const dialled = isConnectable(peerAddress) ? [peerAddress] : []
    const entry = {
      configured: peerAddress,
      dialled,
      reachedMs: dialled.length === 0 ? Number.NEGATIVE_INFINITY : nowMs,
      hasMoved: false,
      reportMs: 0,
      reportsSent: 0,
      warnMs: nowMs + WARN_AFTER_MS,
    }
    this.#entries.set(peerId, entry)
    return entry
  }

  #seek(member: Member, entry: MemberAddress, nowMs: number): void {
    const at = entry.dialled.find((address) => this.#isAt(address, member.peerId, nowMs))
    if (at !== undefined) {
      entry.dialled = [at]
      entry.reachedMs = nowMs
      entry.warnMs = nowMs + WARN_AFTER_MS
      return this.#noteMove(member, entry, at, nowMs)
    }
    entry.hasMoved = false
    if (nowMs - entry.reachedMs <= SEARCH_AFTER_MS) return
    entry.dialled = this.#candidates(member, nowMs)
    if (nowMs >= entry.warnMs) this.#warnMissing(member, entry, nowMs)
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
    const advertised = peer?.info.peerAddress ?? ''
    const cameFrom =
      peer === undefined || peer.cameFrom === '' ? '' : atHost(advertised || peerAddress, peer.cameFrom)
    const all = [peerAddress, ...[...named, ...nameless].map(({ address }) => address), advertised, cameFrom]
    return [...new Set(all)].filter((address) => {
      const isOwn = address === self.peerAddress || (this.#own.get(address) ?? 0) > nowMs
      return isConnectable(address) && !isOwn && !this.#isTaken(address, peerId, nowMs)
    })
  }

  /** Another member is reached there, and only there. */
  #isTaken(address: string, peerId: PeerId, nowMs: number): boolean {
    return [...this.#entries].some(([other, { dialled }]) => {
      const isOnly = other !== peerId && dialled.length === 1 && dialled[0] === address
      return isOnly && this.#isAt(address, other, nowMs)
    })
  }

  /** The member was reached at `at`. If the configuration differs, this reports it to the leader. */
  #noteMove({ peerId, name }: Member, entry: MemberAddress, at: string, nowMs: number): void {
    const { logger, hasLeader, reportMove } = this.#options
    if (at === entry.configured) {
      entry.hasMoved = false
      return
    }
    if (!entry.hasMoved) {
      entry.hasMoved = true
      entry.reportMs = nowMs + SETTLED_MS
      entry.reportsSent = 0
      const taken = this.#isUsableByAll(name, entry.configured, at)
        ? 'The new address will be reported to the leader'
        : 'Only this node will use the new address'
      logger.info(`${name} does not respond at ${entry.configured} but was found at ${at}. ${taken}`, {
        event: 'member_found',
      })
    }
    if (nowMs < entry.reportMs || !hasLeader() || !this.#isUsableByAll(name, entry.configured, at)) return
    const delayMs = backoffMs(REPORT_BACKOFF, entry.reportsSent++)
    const isOld = delayMs >= REFUSED_MS
    entry.reportMs = nowMs + delayMs
    reportMove({ kind: 'moveNode', name, peerId, peerAddress: at }, (error) => {
      if (error !== null && isOld)
        logger.info(`The address of ${name} could not be changed to ${at}: ${error}`, {
          event: 'member_address_rejected',
        })
    })
  }

  /**
   * Whether all members can use the address that was found. A loopback address does not qualify, and neither does the
   * IP address behind a configured host name, which will lead to the member again.
   */
  #isUsableByAll(name: string, configured: string, at: string): boolean {
    const found = parseAddress(at)?.host ?? ''
    const before = parseAddress(configured)?.host ?? ''
    if (isLoopbackHost(found)) return isLoopbackHost(before)
    if (!isName(before) || isName(found)) return true
    const isOf = (node: { name: string }): boolean => node.name === name || node.name === ''
    return this.#options.listed().some((node) => node.address === at && isOf(node))
  }

  #warnMissing({ peerId, name }: Member, entry: MemberAddress, nowMs: number): void {
    const { transport, logger, hasLeader, movedRemedy } = this.#options
    entry.warnMs = hasLeader() ? Number.POSITIVE_INFINITY : nowMs + WARN_AGAIN_MS
    const tried = entry.dialled.length === 0 ? 'any address' : entry.dialled.join(' or ')
    const isConnected = transport.peers().some(({ info }) => info.peerId === peerId)
    const remedy = isConnected
      ? `It has connected to this node, so that connection is used. Restart ${name} with a --cluster list that ` +
        'contains an address at which the other nodes can reach it'
      : `Start it if it is down. ${movedRemedy()}`
    logger.warn(`${name} does not respond at ${tried}. ${remedy}`, { event: 'member_unreachable' })
  }
}

/** A host name, not an IP address. */
function isName(host: string): boolean {
  return !host.includes(':') && !/^[\d.]*$/.test(host)
}
