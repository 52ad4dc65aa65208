/**
 * Peer: the transport's state for one other node, with its identity, its authenticated links and when it was last
 * heard. It outlives its connections, so that silence can be measured.
 */
import type { PeerId } from '../protocol/members.ts'
import { hostOf } from './address.ts'
import type { PeerLink } from './link.ts'
import type { Lane, PeerInfo, PeerTraffic } from './types.ts'

/** The weight of a new round-trip sample in the smoothed one (RFC 6298). */
const RTT_GAIN = 1 / 8
/** Pongs that arrive within this time form one burst. It is shorter than the interval between pings. */
const BURST_MS = 50

export class Peer {
  readonly peerId: PeerId
  /** Authenticated links, dialled and accepted. */
  readonly links = new Set<PeerLink>()
  info: PeerInfo
  /** Monotonic ms. */
  heardMs: number
  /** When the node last had no reason to refuse it. */
  admittedMs: number
  /** The host from which it last dialled this node; '' if it never has. */
  cameFrom = ''
  /** The lanes on which this node has reached the peer by dialling. There, frames use only the dialled link. */
  readonly isDialled: Record<Lane, boolean> = { control: false, bulk: false }
  /** Smoothed round trip of pings; NaN before the first. */
  rttMs = NaN
  readonly #out: Record<Lane, PeerLink | null> = { control: null, bulk: null }
  /** The last link of each lane that takeLinkChange() reported. */
  readonly #reported: Record<Lane, PeerLink | null> = { control: null, bulk: null }
  /** The revision of the hello that `info` came from. */
  #revision = 0
  #clockOffsetMs = NaN
  /** The latest burst of pongs: when it began, the smoothed round trip before it, and its shortest sample. */
  #burst = { atMs: -Infinity, beforeMs: NaN, leastMs: Infinity }
  #connections = 0
  #framesDropped = 0
  /** Counters of links that are gone. */
  readonly #past = { framesIn: 0, framesOut: 0, bytesIn: 0, bytesOut: 0 }

  constructor(info: PeerInfo, nowMs: number) {
    this.peerId = info.peerId
    this.info = info
    this.heardMs = nowMs
    this.admittedMs = nowMs
  }

  /**
   * The link for sending to this peer: the dialled one, or the accepted one while dialling fails. Keeping to the
   * dialled one keeps frames in order across a reconnection.
   */
  out(lane: Lane): PeerLink | null {
    return this.#out[lane]
  }

  /** If frames are stuck in the control link, another link on which a frame would leave at once. */
  spareLink(): PeerLink | undefined {
    if ((this.#out.control?.queuedBytes ?? 0) === 0) return undefined
    return [...this.links].find((link) => link.queuedBytes === 0)
  }

  /** The number of connections so far. */
  get connections(): number {
    return this.#connections
  }

  /** The bytes received on the open bulk connections. */
  get bulkBytesIn(): number {
    let bytes = 0
    for (const link of this.links) if (link.lane === 'bulk') bytes += link.bytesIn
    return bytes
  }

  add(link: PeerLink): void {
    this.links.add(link)
    this.#connections++
    if (link.side === 'accepted') this.cameFrom = hostOf(link.remote)
    this.choose()
  }

  remove(link: PeerLink): void {
    if (!this.links.delete(link)) return
    this.#past.framesIn += link.framesIn
    this.#past.framesOut += link.framesOut
    this.#past.bytesIn += link.bytesIn
    this.#past.bytesOut += link.bytesOut
    this.choose()
  }

  /** Chooses the sending links again, after `links` or `isDialled` changed. */
  choose(): void {
    this.#out.control = this.#pick('control')
    this.#out.bulk = this.#pick('bulk')
  }

  /** Returns true once for each new sending link. Frames on the previous one may be lost or arrive late. */
  takeLinkChange(lane: Lane): boolean {
    const link = this.#out[lane]
    if (link === null || link === this.#reported[lane]) return false
    this.#reported[lane] = link
    return true
  }

  #pick(lane: Lane): PeerLink | null {
    let accepted: PeerLink | null = null
    for (const link of this.links) {
      if (link.lane !== lane) continue
      if (link.side === 'dialled') return link
      accepted = link
    }
    return this.isDialled[lane] ? null : accepted
  }

  /**
   * Stores `info` from a hello with this revision, unless it is outdated. Returns true if the boot id, the cluster id
   * or an address changed.
   */
  learn(info: PeerInfo, revision: number): boolean {
    const old = this.info
    if (old.bootId === info.bootId && revision < this.#revision) return false
    this.#revision = revision
    this.info = info
    return (
      old.bootId !== info.bootId ||
      old.clusterId !== info.clusterId ||
      old.redisAddress !== info.redisAddress ||
      old.httpAddress !== info.httpAddress ||
      old.sentinelAddress !== info.sentinelAddress ||
      old.redisClusterAddress !== info.redisClusterAddress ||
      old.peerAddress !== info.peerAddress
    )
  }

  /**
   * A peer that was paused answers all waiting pings at once. Only the shortest sample of a burst counts, because the
   * others measure the pause and would raise the election timeout.
   */
  sample(rttMs: number, clockOffsetMs: number, nowMs: number): void {
    if (nowMs - this.#burst.atMs >= BURST_MS)
      this.#burst = { atMs: nowMs, beforeMs: this.rttMs, leastMs: Infinity }
    const { beforeMs, leastMs } = this.#burst
    if (rttMs > leastMs) return
    this.#burst.leastMs = rttMs
    this.rttMs = Number.isNaN(beforeMs) ? rttMs : beforeMs + (rttMs - beforeMs) * RTT_GAIN
    this.#clockOffsetMs = clockOffsetMs
  }

  dropped(): void {
    this.#framesDropped++
  }

  traffic(): PeerTraffic {
    const sum = { ...this.#past }
    for (const link of this.links) {
      sum.framesIn += link.framesIn
      sum.framesOut += link.framesOut
      sum.bytesIn += link.bytesIn
      sum.bytesOut += link.bytesOut
    }
    return {
      info: this.info,
      rttMs: this.rttMs,
      clockOffsetMs: this.#clockOffsetMs,
      connections: this.#connections,
      framesDropped: this.#framesDropped,
      ...sum,
    }
  }
}
