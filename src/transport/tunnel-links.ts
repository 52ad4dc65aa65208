/** Tunnel links (M26): a transport's connections for tunnels. It dials a peer when the first tunnel to it opens. */
import type { Clock } from '../lib/clock.ts'
import { type PeerId, peerIdOf } from '../protocol/members.ts'
import type { PeerLink } from './link.ts'
import type { Tunnel } from './tunnel.ts'
import { TunnelLink } from './tunnel-link.ts'
import type { PeerTunnels } from './types.ts'

/** Connects to a peer and starts the handshake. `done` gets null on a failure, and is called asynchronously. */
type Dial = (peer: PeerId, done: (link: PeerLink | null) => void) => void

export class TunnelLinks implements PeerTunnels {
  readonly #clock: Clock
  readonly #dial: Dial
  readonly #dialled = new Map<PeerId, TunnelLink>()
  readonly #byLink = new Map<PeerLink, TunnelLink>()
  #accept = (tunnel: Tunnel): void => tunnel.destroy()

  constructor(clock: Clock, dial: Dial) {
    this.#clock = clock
    this.#dial = dial
  }

  get count(): number {
    let count = 0
    for (const { size } of this.#byLink.values()) count += size
    return count
  }

  open(to: PeerId): Tunnel {
    return (this.#dialled.get(to) ?? this.#connect(to)).open()
  }

  serve(accept: (tunnel: Tunnel) => void): void {
    this.#accept = accept
  }

  /** Takes over an authenticated link. A node that is in no cluster yet may connect, but may not act for clients. */
  trusted(link: PeerLink): void {
    const { name, incarnation, clusterId } = link.hello
    const peer = peerIdOf(name, incarnation)
    const carrier = this.#byLink.get(link) ?? new TunnelLink(peer, this.#clock)
    if (carrier.peer !== peer || clusterId === '' || clusterId !== link.own.clusterId)
      return link.refuse(`${name} is not the expected member of this cluster`)
    this.#byLink.set(link, carrier)
    carrier.attach(link)
  }

  receive(link: PeerLink, id: number, payload: Buffer): void {
    this.#byLink.get(link)?.receive(id, payload, this.#accept)
  }

  closed(link: PeerLink): void {
    const carrier = this.#byLink.get(link)
    this.#byLink.delete(link)
    if (carrier !== undefined) this.#close(carrier)
  }

  /** Breaks the tunnels of the peers that have died, restarted or been removed. */
  dismiss(isGone: (peer: PeerId, bootId: string) => boolean): void {
    for (const [link, { peer }] of this.#byLink)
      if (link.isTrusted && isGone(peer, link.hello.bootId)) link.destroy()
  }

  reportSilence(isSilent: (peer: PeerId) => boolean): void {
    for (const [peer, carrier] of this.#dialled) if (isSilent(peer)) carrier.reportSilence()
  }

  #connect(to: PeerId): TunnelLink {
    const carrier = new TunnelLink(to, this.#clock)
    this.#dialled.set(to, carrier)
    this.#dial(to, (link) => {
      if (link === null) this.#close(carrier)
      else this.#byLink.set(link, carrier)
    })
    return carrier
  }

  #close(carrier: TunnelLink): void {
    if (this.#dialled.get(carrier.peer) === carrier) this.#dialled.delete(carrier.peer)
    carrier.close()
  }
}
