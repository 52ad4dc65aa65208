/**
 * Peer transport: dials the configured peers, accepts incoming connections, and tracks each peer's links. This file
 * connects the parts: a PeerLink owns one connection, DialTargets the dialled addresses, and a Peer the state of one
 * node. All handlers are called from here, and never after close().
 */
import type { Clock, Timer } from '../lib/clock.ts'
import { limits } from '../protocol/limits.ts'
import { type PeerId, peerIdOf } from '../protocol/members.ts'
import type { Callback } from '../storage/disk.ts'
import { type DialTarget, DialTargets } from './dial-targets.ts'
import {
  assertEncodable,
  FEATURES,
  type Hello,
  NONCE_SIZE,
  refusalOf,
  VERSION_MAX,
  VERSION_MIN,
} from './hello.ts'
import { PeerLink, type PeerLinkOwner } from './link.ts'
import type { Connection, NetworkListener } from './network.ts'
import { Peer } from './peer.ts'
import { RefusalReporter } from './refusal-reporter.ts'
import { answerMs, timing } from './timing.ts'
import { TunnelLinks } from './tunnel-links.ts'
import {
  type ConnectedPeer,
  type DialledPeer,
  FrameType,
  type HeartbeatFrame,
  type HelloInfo,
  type Lane,
  type PeerInfo,
  type PeerTraffic,
  type Transport,
  type TransportOptions,
} from './types.ts'

const KNOWN_TYPES: ReadonlySet<number> = new Set(Object.values(FrameType))

/** Listens on options.listen. `done` gets a transport without peers, or the error from listening. */
export function openTransport(options: TransportOptions, done: Callback<Transport>): void {
  assertEncodable(options.hello)
  let transport: NodeTransport | null = null
  const accept = (connection: Connection): void => {
    if (transport === null) connection.destroy()
    else transport.accept(connection)
  }
  if (options.listen === null) {
    const listener = noListener(options.clock)
    return options.clock.defer(() => done(null, new NodeTransport(options, listener)))
  }
  options.network.listen(options.listen, accept, (error, listener) => {
    if (error !== null) return done(error, undefined)
    transport = new NodeTransport(options, listener)
    done(null, transport)
  })
}

class NodeTransport implements Transport, PeerLinkOwner {
  readonly tunnels: TunnelLinks
  readonly #options: TransportOptions
  readonly #listener: NetworkListener
  readonly #refusals: RefusalReporter
  readonly #targets: DialTargets
  readonly #links = new Set<PeerLink>()
  readonly #peers = new Map<PeerId, Peer>()
  /** Trusted links only. */
  readonly #peerOf = new Map<PeerLink, Peer>()
  #hello: HelloInfo
  #revision = 0
  #acceptedCount = 0
  #tickTimer: Timer
  #tickMs: number
  /** Since when this event-loop iteration is known to be blocked, and the peers that repeat its heartbeats. */
  #blocked: { readonly sinceMs: number; readonly repeating: Set<Peer> } | null = null
  #isClosed = false

  constructor(options: TransportOptions, listener: NetworkListener) {
    this.#options = options
    this.#listener = listener
    this.#hello = options.hello
    this.#refusals = new RefusalReporter(options.clock, (remote, reason) => {
      if (!this.#isClosed) options.handlers.onRefused(remote, reason)
    })
    const { network, clock, random } = options
    this.#targets = new DialTargets({
      network,
      clock,
      random,
      begin: (connection, lane, target) => this.#begin(connection, lane, target),
      onInvalid: (address) => this.#refusals.refused(address, 'not an address of the form host:port'),
    })
    this.tunnels = new TunnelLinks(clock, (peer, done) => this.#dialForTunnels(peer, done))
    this.#tickMs = options.clock.monotonicMs()
    this.#tickTimer = options.clock.setTimer(timing.tickMs, this.#tick)
  }

  get port(): number {
    return this.#listener.port
  }

  // The Transport interface.

  setPeers(peers: readonly DialledPeer[]): void {
    this.#targets.replace(peers)
    for (const link of this.#links) if (link.isTrusted) this.#checkName(link)
    this.#noteDialled()
  }

  send(to: PeerId, lane: Lane, type: FrameType, group: number, chunks: readonly Buffer[]): boolean {
    const peer = this.#peers.get(to)
    if (peer === undefined) return false
    const link = peer.out(lane)
    if (link?.send(type, group, chunks) === true) return true
    peer.dropped()
    return false
  }

  flush(): void {
    for (const link of this.#links) link.flush()
  }

  sendWhileBlocked(heartbeats: readonly HeartbeatFrame[]): void {
    const { clock } = this.#options
    if (this.#blocked === null) {
      this.#blocked = { sinceMs: clock.monotonicMs(), repeating: new Set() }
      clock.defer(() => {
        this.#blocked = null
      })
    }
    const { sinceMs, repeating } = this.#blocked
    const isLong = clock.monotonicMs() - sinceMs >= timing.repeatAfterMs
    for (const peer of this.#peers.values()) {
      if (repeating.has(peer)) continue
      const own = heartbeats.filter(({ to }) => to === peer.peerId)
      const spare = isLong ? peer.spareLink() : undefined
      if (spare === undefined) {
        for (const { to, group, chunks } of own) this.send(to, 'control', FrameType.raft, group, chunks)
      } else {
        spare.sendRepeated(own)
        repeating.add(peer)
      }
    }
    this.flush()
  }

  sendTo(address: string, type: FrameType, payload: Buffer): boolean {
    return this.#targets.link(address, 'control')?.send(type, 0, [payload]) ?? false
  }

  peerAt(address: string): PeerInfo | 'self' | null {
    if (this.#targets.isSelf(address)) return 'self'
    const link = this.#targets.link(address, 'control')
    return link?.isTrusted === true ? (this.#peerOf.get(link)?.info ?? null) : null
  }

  peers(): readonly ConnectedPeer[] {
    const connected = [...this.#peers.values()].filter((peer) => peer.links.size > 0)
    return connected.map((peer) => ({
      info: peer.info,
      lastHeardMs: peer.heardMs,
      controlUp: peer.out('control') !== null,
      cameFrom: peer.cameFrom,
    }))
  }

  isConnected(peerId: PeerId): boolean {
    return this.#peers.get(peerId)?.out('control') != null
  }

  lastHeardMs(peerId: PeerId): number {
    return this.#peers.get(peerId)?.heardMs ?? -Infinity
  }

  rttMs(peerId: PeerId): number {
    return this.#peers.get(peerId)?.rttMs ?? NaN
  }

  connections(peerId: PeerId): number {
    return this.#peers.get(peerId)?.connections ?? 0
  }

  bulkBytesIn(peerId: PeerId): number {
    return this.#peers.get(peerId)?.bulkBytesIn ?? 0
  }

  queuedBytes(peerId: PeerId, lane: Lane): number {
    return this.#peers.get(peerId)?.out(lane)?.queuedBytes ?? 0
  }

  traffic(): readonly PeerTraffic[] {
    return [...this.#peers.values()].map((peer) => peer.traffic())
  }

  setHello(hello: HelloInfo): void {
    assertEncodable(hello)
    this.#hello = hello
    this.#revision++
    for (const link of this.#links) if (link.isTrusted && this.#peerOf.has(link)) this.#announce(link)
    this.#targets.dialAllNow()
  }

  close(done: () => void): void {
    if (this.#isClosed) return this.#options.clock.defer(done)
    this.#isClosed = true
    this.#tickTimer.cancel()
    this.#targets.stop()
    for (const link of this.#links) link.destroy()
    this.#listener.close(() => done())
  }

  // Connections.

  accept(connection: Connection): void {
    if (this.#isClosed || this.#acceptedCount >= limits.peerConnections) return connection.destroy()
    this.#acceptedCount++
    this.#begin(connection, 'control', null)
  }

  #dialForTunnels(peer: PeerId, done: (link: PeerLink | null) => void): void {
    const { network, clock } = this.#options
    const address = this.#isClosed ? null : this.#targets.addressOf(peer)
    if (address === null) return clock.defer(() => done(null))
    network.connect(address, timing.connectMs, (error, connection) => {
      if (error === null && !this.#isClosed) return done(this.#begin(connection, 'bulk', null, true))
      if (error === null) connection.destroy()
      done(null)
    })
  }

  #begin(connection: Connection, lane: Lane, target: DialTarget | null, isTunnel = false): PeerLink {
    const { clock, random, silentMs = timing.controlSilentMs } = this.#options
    const link = new PeerLink({
      connection,
      clock,
      owner: this,
      silentMs,
      side: target === null && !isTunnel ? 'accepted' : 'dialled',
      own: { ...this.#ownHello(lane, random.bytes(NONCE_SIZE)), isTunnel },
      secrets: this.#secrets,
      check: (remote) => {
        if (remote.bootId === this.#hello.bootId) this.#noteSelf(remote.nonce)
        const reason =
          this.#refusalOf(remote, target?.name ?? '') ?? this.#certificateError(connection, remote.name)
        return reason ?? (target === null ? null : this.#targets.refusalOfSpare(target, lane, remote))
      },
    })
    this.#links.add(link)
    return link
  }

  /** R19: the secrets for new handshakes. */
  get #secrets(): readonly string[] {
    const { clusterSecret, clusterSecrets } = this.#options
    return clusterSecrets?.() ?? (clusterSecret === '' ? [] : [clusterSecret])
  }

  /** A certificate must be that of the member, or of the host at which the member is known (R19). */
  #certificateError({ identity }: Connection, name: string): string | null {
    if (identity === null || identity === undefined) return null
    const hosts = this.#targets.hostsOf(name)
    if ([name, ...hosts].some((host) => identity.covers(host))) return null
    return `the certificate of ${name} is not a node certificate for ${['its name', ...hosts].join(' or ')}`
  }

  /** This node dialled itself. The nonce identifies the link that it used. */
  #noteSelf(nonce: Buffer): void {
    for (const link of this.#links) {
      const target = link.own.nonce.equals(nonce) ? this.#targets.targetOf(link) : null
      if (target !== null) target.isSelf = true
    }
  }

  /** Refuses the link if a different node is now expected at its address. */
  #checkName(link: PeerLink): void {
    const target = this.#targets.targetOf(link)
    if (target === null || target.name === '' || target.name === link.hello.name) return
    link.refuse(`expected ${target.name}, found ${link.hello.name}`)
  }

  /** Updates the lanes on which each peer is dialled. */
  #noteDialled(): void {
    for (const peer of this.#peers.values()) {
      peer.isDialled.control = this.#targets.hasFound(peer.peerId, 'control')
      peer.isDialled.bulk = this.#targets.hasFound(peer.peerId, 'bulk')
      peer.choose()
      this.#reportLinkChanges(peer)
    }
  }

  /** Reports each lane whose sending link has changed. */
  #reportLinkChanges(peer: Peer): void {
    for (const lane of ['control', 'bulk'] as const) {
      if (peer.takeLinkChange(lane)) this.#options.handlers.onReconnected(peer.peerId, lane)
    }
  }

  #ownHello(lane: Lane, nonce: Buffer): Hello {
    const { min, max } = this.#options.versions ?? { min: VERSION_MIN, max: VERSION_MAX }
    return {
      ...this.#hello,
      versionMin: min,
      versionMax: max,
      features: FEATURES,
      revision: this.#revision,
      wallMs: this.#options.clock.wallMs(),
      lane,
      hasSecret: this.#secrets.length > 0,
      nonce,
    }
  }

  #refusalOf(remote: Hello, expectedName: string): string | null {
    const own = this.#ownHello('control', Buffer.alloc(NONCE_SIZE))
    const reason = refusalOf(own, remote, expectedName)
    return reason ?? this.#options.admit?.(infoOf(remote)) ?? null
  }

  /** Sends the current hello to an authenticated peer, or refuses the peer if it is no longer acceptable. */
  #announce(link: PeerLink): void {
    const remote = {
      ...link.hello,
      clusterId: this.#peerOf.get(link)?.info.clusterId ?? link.hello.clusterId,
    }
    const reason = this.#refusalOf(remote, '')
    if (reason !== null) link.refuse(reason)
    else link.update(this.#ownHello(link.lane, Buffer.alloc(NONCE_SIZE)))
  }

  // The PeerLinkOwner interface.

  linkTrusted(link: PeerLink): void {
    if (link.own.isTunnel || link.hello.isTunnel) return this.tunnels.trusted(link)
    const info = infoOf(link.hello)
    const known = this.#peers.get(info.peerId)
    const peer = known ?? new Peer(info, this.#options.clock.monotonicMs())
    this.#peers.set(info.peerId, peer)
    this.#retireOlder(peer, link)
    const isFirstLink = peer.links.size === 0
    const isChanged = peer.learn(info, link.hello.revision)
    peer.heardMs = this.#options.clock.monotonicMs()
    this.#peerOf.set(link, peer)
    peer.add(link)
    this.#noteTarget(link, peer)
    if (link.own.revision !== this.#revision) this.#announce(link)
    if (!link.isTrusted) return
    if (isFirstLink || isChanged) this.#options.handlers.onPeer(peer.info)
    this.#reportLinkChanges(peer)
  }

  /** Closes links from before the peer restarted, and older accepted links on the same lane. */
  #retireOlder(peer: Peer, link: PeerLink): void {
    const { bootId } = link.hello
    let isRestarted = false
    for (const old of peer.links) {
      const isEarlierRun = old.hello.bootId !== bootId
      const isReplaced = link.side === 'accepted' && old.side === 'accepted' && old.lane === link.lane
      if (!isEarlierRun && !isReplaced) continue
      if (isEarlierRun && old.lane === 'control') isRestarted = true
      old.isDismissed = true
      old.destroy()
    }
    if (isRestarted) this.#options.handlers.onControlLost(peer.peerId)
  }

  /** A dialled link shows who is at the address. An accepted link shows that the peer is up and worth dialling. */
  #noteTarget(link: PeerLink, peer: Peer): void {
    if (link.side === 'accepted') return this.#targets.dialNow(peer.info)
    this.#targets.found(link, peer.peerId)
    this.#noteDialled()
  }

  linkHeard(link: PeerLink): void {
    const peer = this.#peerOf.get(link)
    if (peer !== undefined) peer.heardMs = this.#options.clock.monotonicMs()
  }

  linkFrame(link: PeerLink, type: number, group: number, payload: Buffer): void {
    if (type === FrameType.tunnel) return this.tunnels.receive(link, group, payload)
    const peer = this.#peerOf.get(link)
    if (peer === undefined || !KNOWN_TYPES.has(type)) return
    this.#options.handlers.onFrame(peer.info, type as FrameType, group, payload)
  }

  linkUpdated(link: PeerLink, hello: Hello): string | null {
    const peer = this.#peerOf.get(link)
    const { name, incarnation, bootId } = link.hello
    if (peer === undefined) return 'unexpected hello'
    if (hello.name !== name || hello.incarnation !== incarnation || hello.bootId !== bootId) {
      return `${name} changed its identity`
    }
    const reason = this.#refusalOf(hello, '')
    if (reason === null && peer.learn(infoOf(hello), hello.revision)) this.#options.handlers.onPeer(peer.info)
    return reason
  }

  linkPong(link: PeerLink, sample: { rttMs: number; clockOffsetMs: number }): void {
    this.#peerOf.get(link)?.sample(sample.rttMs, sample.clockOffsetMs, this.#options.clock.monotonicMs())
  }

  linkRefused(link: PeerLink, reason: string, byPeer: boolean): void {
    this.#refusals.refused(link.remote, byPeer ? `refused by the peer: ${reason}` : reason)
    // Anyone can connect to this node and claim anything.
    if (link.side === 'dialled' && !this.#isClosed) this.#options.handlers.onDialRefused?.(reason, byPeer)
  }

  linkClosed(link: PeerLink): void {
    this.#links.delete(link)
    if (link.side === 'accepted') this.#acceptedCount--
    this.#targets.closed(link)
    this.tunnels.closed(link)
    const peer = this.#peerOf.get(link)
    this.#peerOf.delete(link)
    if (peer === undefined) return
    peer.remove(link)
    const isHint = link.lane === 'control' && !link.isDismissed && !link.isRefused
    if (isHint && !this.#isClosed) this.#options.handlers.onControlLost(peer.peerId)
  }

  #repeatHeartbeats(link: PeerLink, peer: Peer, nowMs: number): void {
    const heartbeats = link.repeater.due(nowMs)
    if (heartbeats.size === 0) return
    peer.heardMs = nowMs
    for (const each of peer.links) each.forgiveSilence(nowMs)
    for (const [group, heartbeat] of heartbeats) this.linkFrame(link, FrameType.raft, group, heartbeat)
  }

  /** A control connection that was only reset is back before this is true. */
  #isGone(peerId: PeerId, bootId: string, nowMs: number): boolean {
    const peer = this.#peers.get(peerId)
    if (peer?.info.bootId !== bootId) return true
    return !this.isConnected(peerId) && nowMs - peer.heardMs > timing.redialMs
  }

  /** A peer may have been removed since its handshake, or this node may have replayed the removal only since. */
  #checkAdmission(peer: Peer, nowMs: number): void {
    const reason = peer.links.size === 0 ? null : (this.#options.admit?.(peer.info) ?? null)
    if (reason === null) peer.admittedMs = nowMs
    else if (nowMs - peer.admittedMs >= timing.dismissAfterMs)
      for (const link of [...peer.links]) link.refuse(reason)
  }

  readonly #tick = (): void => {
    const nowMs = this.#options.clock.monotonicMs()
    const hasStalled = nowMs - this.#tickMs > timing.tickMs + timing.stalledMs
    // What has arrived since the previous tick may be unread, if this process was busy.
    const readMs = this.#tickMs
    this.#tickMs = nowMs
    this.#tickTimer = this.#options.clock.setTimer(timing.tickMs, this.#tick)
    for (const [link, peer] of this.#peerOf) this.#repeatHeartbeats(link, peer, nowMs)
    for (const link of this.#links) {
      if (hasStalled) link.forgiveSilence(nowMs)
      link.tick(nowMs, this.#peerOf.get(link)?.heardMs ?? nowMs)
    }
    const areTunnelsStale = nowMs - readMs > Math.max(timing.tunnelStallMs, this.#options.silentMs ?? 0)
    this.tunnels.dismiss((peer, bootId) => areTunnelsStale || this.#isGone(peer, bootId, nowMs))
    this.tunnels.reportSilence(
      (peer) => readMs - this.lastHeardMs(peer) > answerMs(timing.tunnelSilentMs, this.rttMs(peer)),
    )
    if (!hasStalled && this.#targets.forgetLost(nowMs)) this.#noteDialled()
    for (const peer of this.#peers.values()) {
      this.#checkAdmission(peer, nowMs)
      if (peer.links.size > 0 || nowMs - peer.heardMs < timing.forgetPeerMs) continue
      if (this.#targets.hostsOf(peer.info.name).length === 0) this.#peers.delete(peer.peerId)
    }
  }
}

/** For a transport that others reach through accept() alone. */
function noListener(clock: Clock): NetworkListener {
  return { port: 0, close: (done) => clock.defer(() => done(null)) }
}

function infoOf(hello: Hello): PeerInfo {
  const { name, incarnation, bootId, clusterId, engineLevel, wallMs } = hello
  const { redisAddress, httpAddress, sentinelAddress, redisClusterAddress, peerAddress = '' } = hello
  const identity = { peerId: peerIdOf(name, incarnation), name, incarnation, bootId, clusterId }
  return {
    ...identity,
    redisAddress,
    httpAddress,
    ...(sentinelAddress && { sentinelAddress }),
    ...(redisClusterAddress && { redisClusterAddress }),
    peerAddress,
    engineLevel,
    wallMs,
  }
}
