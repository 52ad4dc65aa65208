/**
 * Tunnel link (M26): the connection that carries all tunnels that one node has opened to another. It is separate from
 * the lanes, so that clients cannot delay Raft. A frame's group field is the id of its tunnel.
 */
import { viewOf } from '../lib/bytes.ts'
import type { Clock } from '../lib/clock.ts'
import type { PeerId } from '../protocol/members.ts'
import type { PeerLink } from './link.ts'
import { type Tunnel, type TunnelCarrier, TunnelFrame, TunnelStream } from './tunnel.ts'
import { FrameType } from './types.ts'

/** Above this, the tunnels wait and then take turns, so that a short message does not queue after long ones. */
const QUEUED_BYTES_MAX = 512 * 1024
const KIND_BYTES = new Map(Object.values<number>(TunnelFrame).map((kind) => [kind, Buffer.of(kind)]))

export class TunnelLink implements TunnelCarrier {
  readonly peer: PeerId
  readonly #clock: Clock
  readonly #tunnels = new Map<number, TunnelStream>()
  /** The tunnels that may have something to send, in the order of their turns. */
  readonly #ready = new Set<TunnelStream>()
  /** Null until the peer is authenticated. */
  #link: PeerLink | null = null
  #lastId = 0

  constructor(peer: PeerId, clock: Clock) {
    this.peer = peer
    this.#clock = clock
  }

  get size(): number {
    return this.#tunnels.size
  }

  attach(link: PeerLink): void {
    this.#link = link
    link.onDrain(() => this.#pump())
    this.#pump()
  }

  open(): Tunnel {
    do this.#lastId = (this.#lastId + 1) >>> 0
    while (this.#tunnels.has(this.#lastId))
    const tunnel = this.#add(this.#lastId)
    tunnel.begin()
    return tunnel
  }

  receive(id: number, payload: Buffer, accept: (tunnel: Tunnel) => void): void {
    const kind = payload[0] ?? TunnelFrame.reset
    if (kind === TunnelFrame.open) accept(this.#add(id))
    else this.#tunnels.get(id)?.receive(kind, viewOf(payload, 1))
  }

  /** The connection has ended, or could not be made. */
  close(): void {
    for (const tunnel of this.#tunnels.values()) tunnel.close(this.#link === null ? 'unreachable' : 'broken')
  }

  reportSilence(): void {
    for (const tunnel of this.#tunnels.values()) tunnel.reportSilence()
  }

  schedule(tunnel: TunnelStream): void {
    this.#ready.add(tunnel)
    this.#pump()
  }

  send(id: number, kind: number, chunks: readonly Buffer[]): void {
    const link = this.#link
    // No frame may follow one that was dropped.
    if (link?.send(FrameType.tunnel, id, [KIND_BYTES.get(kind) as Buffer, ...chunks]) === false)
      link.destroy()
  }

  forget(tunnel: TunnelStream): void {
    this.#tunnels.delete(tunnel.id)
    this.#ready.delete(tunnel)
  }

  defer(task: () => void): void {
    this.#clock.defer(task)
  }

  #add(id: number): TunnelStream {
    const tunnel = new TunnelStream(id, this)
    this.#tunnels.set(id, tunnel)
    return tunnel
  }

  #pump(): void {
    for (const tunnel of this.#ready) {
      if (this.#link === null || this.#link.queuedBytes >= QUEUED_BYTES_MAX) return
      this.#ready.delete(tunnel)
      if (tunnel.sendNext() && !tunnel.hasRoom) this.#ready.add(tunnel)
    }
  }
}
