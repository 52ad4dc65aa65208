/**
 * Peer link: one connection to another node, dialled or accepted. It runs the handshake, sends and receives frames,
 * pings, and detects silence. It reports each stage once to its owner, and nothing after it is closed.
 *
 * Both ends send something every second and close the connection after a few seconds of silence, so data buffered in
 * either kernel cannot arrive long after its sender was considered dead.
 */
import { readU32, readU64, writeU64 } from '../lib/bytes.ts'
import type { Clock } from '../lib/clock.ts'
import { limits } from '../protocol/limits.ts'
import { FrameWriter, LinkFrame, USER_FRAME_MIN } from './frame.ts'
import { FrameDecoder } from './frame-decoder.ts'
import { Handshake, type HandshakeOptions, type HandshakeStep } from './handshake.ts'
import { HeartbeatRepeater } from './heartbeat-repeater.ts'
import { decodeHello, encodeHello, Feature, type Hello } from './hello.ts'
import type { Connection } from './network.ts'
import { StaleRequestGuard } from './stale-request-guard.ts'
import { timing } from './timing.ts'
import type { HeartbeatFrame, Lane } from './types.ts'

export interface PeerLinkOwner {
  /** The other side is authenticated. */
  linkTrusted(link: PeerLink): void
  linkHeard(link: PeerLink): void
  linkFrame(link: PeerLink, type: number, group: number, payload: Buffer): void
  /** An authenticated peer's hello changed. Returns the reason to refuse the peer now, or null. */
  linkUpdated(link: PeerLink, hello: Hello): string | null
  linkPong(link: PeerLink, sample: { rttMs: number; clockOffsetMs: number }): void
  /** `byPeer`: the other side refused this one. linkClosed follows. */
  linkRefused(link: PeerLink, reason: string, byPeer: boolean): void
  /** The last call. */
  linkClosed(link: PeerLink): void
}

export interface PeerLinkOptions extends HandshakeOptions {
  readonly connection: Connection
  readonly clock: Clock
  readonly owner: PeerLinkOwner
  /** TransportOptions.silentMs. */
  readonly silentMs: number
}

type Stage = 'handshake' | 'trusted' | 'lingering' | 'closed'

const NO_PAYLOAD: readonly Buffer[] = []

export class PeerLink {
  readonly side: 'dialled' | 'accepted'
  readonly remote: string
  /** Frames and bytes of this connection, headers included. */
  framesIn = 0
  framesOut = 0
  bytesIn = 0
  bytesOut = 0
  /** Set when the owner closes the link deliberately, so the close is no hint that the peer died. */
  isDismissed = false
  /** One side refused the other, which is also no hint that the peer died. */
  isRefused = false
  /** The hello that this node sent when the connection was made. */
  readonly own: Hello
  readonly repeater = new HeartbeatRepeater()
  readonly #connection: Connection
  readonly #clock: Clock
  readonly #owner: PeerLinkOwner
  readonly #silentMs: number
  readonly #handshake: Handshake
  readonly #writer: FrameWriter
  readonly #decoder = new FrameDecoder(limits.handshakeBytes)
  #lane: Lane
  #stage: Stage = 'handshake'
  /** When the current stage began. */
  #stageMs: number
  #heardMs: number
  #pingMs = -Infinity
  /** The time of the last tick, or of a stall of this process that was detected since then. */
  #tickedMs: number
  /** `bytesOut` at the last tick, and when it last grew. */
  #sentBytes = 0
  #sentMs: number
  /** The bytes handed to the kernel as of the last check, and when that number last grew. */
  #handedBytes = 0
  #progressMs: number
  /** The link has sent frames other than its own control frames. */
  #hasCarriedData = false
  readonly #staleRequestGuard = new StaleRequestGuard()

  constructor(options: PeerLinkOptions) {
    this.side = options.side
    this.remote = options.connection.remote
    this.own = options.own
    this.#lane = options.own.lane
    this.#connection = options.connection
    this.#clock = options.clock
    this.#owner = options.owner
    this.#silentMs = options.silentMs
    this.#handshake = new Handshake(options)
    this.#writer = new FrameWriter((bytes) => this.#connection.write(bytes))
    this.#stageMs = options.clock.monotonicMs()
    this.#heardMs = this.#stageMs
    this.#progressMs = this.#stageMs
    this.#tickedMs = this.#stageMs
    this.#sentMs = this.#stageMs
    this.#connection.onData((bytes) => this.#receive(bytes))
    this.#connection.onClose(() => this.#close())
    if (this.side === 'dialled') this.#write(LinkFrame.hello, this.#handshake.hello)
  }

  get lane(): Lane {
    return this.#lane
  }

  get isTrusted(): boolean {
    return this.#stage === 'trusted'
  }

  /** The other side's hello from the handshake, available once it is authenticated. */
  get hello(): Hello {
    return this.#handshake.remote
  }

  get queuedBytes(): number {
    return this.#connection.bufferedBytes
  }

  /** Queues a frame. Returns false if the link is not authenticated or its queue is over the limit (R20). */
  send(type: number, group: number, chunks: readonly Buffer[]): boolean {
    if (this.#stage !== 'trusted') return false
    let size = 0
    for (let i = 0; i < chunks.length; i++) size += (chunks[i] as Buffer).length
    const queued = this.#connection.bufferedBytes
    // A frame larger than the limit is still accepted when the queue is empty.
    if (queued > 0 && queued + size > limits.peerQueueBytes) return false
    this.framesOut++
    this.#hasCarriedData = true
    this.bytesOut += this.#writer.write(type, group, chunks, size)
    return true
  }

  onDrain(handler: () => void): void {
    this.#connection.onDrain(handler)
  }

  flush(): void {
    this.#connection.flush()
  }

  /** Asks the other side to repeat the heartbeats until this event-loop iteration ends. */
  sendRepeated(heartbeats: readonly HeartbeatFrame[]): void {
    for (const { group, chunks } of heartbeats) this.send(LinkFrame.repeat, group, chunks)
    this.#clock.defer(() => {
      if (this.isTrusted) this.#ping(this.#clock.monotonicMs())
    })
  }

  /** Notifies an authenticated peer that this node's hello changed. */
  update(hello: Hello): void {
    if (this.#stage === 'trusted') this.#write(LinkFrame.update, encodeHello(hello))
  }

  /** Ends the link with a reason for the other side. */
  refuse(reason: string): void {
    if (this.#stage === 'lingering' || this.#stage === 'closed') return
    this.isRefused = true
    this.#owner.linkRefused(this, reason, false)
    this.#write(LinkFrame.refused, Buffer.from(reason))
    this.#enter('lingering')
    this.#connection.end()
  }

  destroy(): void {
    if (this.#stage === 'closed') return
    this.#connection.destroy()
    this.#close()
  }

  /** Checks the timeouts and sends pings. `peerHeardMs` is when the peer was last heard on any link. */
  tick(nowMs: number, peerHeardMs: number): void {
    if (this.#stage === 'handshake' && nowMs - this.#stageMs > timing.handshakeMs) this.destroy()
    if (this.#stage === 'lingering' && nowMs - this.#stageMs > timing.lingerMs) this.destroy()
    this.#detectStall(nowMs)
    this.#tickedMs = nowMs
    if (this.#stage !== 'trusted') return
    this.#noteProgress(nowMs)
    if (this.#isSilent(nowMs)) this.destroy()
    else if (this.#isPingDue(nowMs, peerHeardMs)) this.#ping(nowMs)
  }

  /** Restarts the timeouts because this process, or the peer's, was blocked until `nowMs`. */
  forgiveSilence(nowMs: number): void {
    this.#heardMs = nowMs
    this.#progressMs = nowMs
    this.#stageMs = nowMs
  }

  /** Activates the stale request guard if this connection went unserviced because the process stalled. */
  #detectStall(nowMs: number): void {
    if (nowMs - this.#tickedMs <= timing.doubtAfterMs) return
    this.#tickedMs = nowMs
    if (this.#stage !== 'trusted') return
    this.#ping(nowMs)
    this.#staleRequestGuard.begin(stampOf(nowMs))
  }

  #noteProgress(nowMs: number): void {
    if (this.bytesOut !== this.#sentBytes) {
      this.#sentBytes = this.bytesOut
      this.#sentMs = nowMs
    }
    const handed = this.bytesOut - this.#connection.bufferedBytes
    if (handed === this.#handedBytes) return
    this.#handedBytes = handed
    this.#progressMs = nowMs
  }

  #isSilent(nowMs: number): boolean {
    const silentMs = nowMs - this.#heardMs
    if (this.#lane === 'control') return silentMs > this.#silentMs
    const speaks = (this.hello.features & Feature.speaks) !== 0
    if (speaks || !this.#hasCarriedData) return silentMs > Math.max(timing.bulkSilentMs, this.#silentMs)
    return Math.min(silentMs, nowMs - this.#progressMs) > timing.oldBulkSilentMs
  }

  /** Whether this link's pings measure the round trip. On a busy bulk connection they would queue after data. */
  get #isMeasured(): boolean {
    return this.#lane === 'control' && this.side === 'dialled'
  }

  #isPingDue(nowMs: number, peerHeardMs: number): boolean {
    const quietMs = Math.min(this.#heardMs, this.#sentMs)
    if (nowMs - Math.max(quietMs, this.#pingMs) >= timing.idlePingAfterMs) return true
    if (!this.#isMeasured) return false
    if (nowMs - this.#pingMs >= timing.measureEveryMs) return true
    return nowMs - Math.max(peerHeardMs, this.#pingMs) >= timing.pingAfterMs
  }

  #receive(bytes: Buffer): void {
    if (this.#stage !== 'handshake' && this.#stage !== 'trusted') return
    this.bytesIn += bytes.length
    const nowMs = this.#clock.monotonicMs()
    this.#detectStall(nowMs)
    this.#heardMs = nowMs
    if (this.#stage === 'trusted') this.#owner.linkHeard(this)
    this.#decoder.push(bytes)
    for (;;) {
      const result = this.#decoder.next()
      if (result === 'more') return
      if (result !== 'frame')
        return this.refuse(result === 'damaged' ? 'damaged frame' : 'frame is too large')
      this.framesIn++
      this.#dispatch(this.#decoder.type, this.#decoder.group, this.#decoder.payload)
      if (this.#stage !== 'handshake' && this.#stage !== 'trusted') return
    }
  }

  #dispatch(type: number, group: number, payload: Buffer): void {
    if (this.#stage === 'handshake') return this.#follow(this.#handshake.receive(type, payload))
    if (type === LinkFrame.repeat) return this.repeater.add(group, payload, this.#heardMs)
    this.repeater.stop()
    if (type >= USER_FRAME_MIN) return this.#take(type, group, payload)
    if (type === LinkFrame.ping) return this.#pong(payload)
    if (type === LinkFrame.pong) return this.#receivePong(payload)
    if (type === LinkFrame.update) return this.#receiveUpdate(payload)
    if (type === LinkFrame.refused) return this.#follow(this.#handshake.receive(type, payload))
  }

  #take(type: number, group: number, payload: Buffer): void {
    if (!this.#staleRequestGuard.holds(type)) this.#owner.linkFrame(this, type, group, payload)
    else if (!this.#staleRequestGuard.hold({ type, group, payload })) this.destroy()
  }

  #follow(step: HandshakeStep): void {
    if (step.kind === 'refuse') return this.refuse(step.reason)
    if (step.kind === 'refusedByPeer') {
      this.isRefused = true
      this.#owner.linkRefused(this, step.reason, true)
      return this.destroy()
    }
    if (step.kind === 'send') {
      this.#write(step.type, step.payload)
      if (!step.trusted) return
    }
    this.#lane = this.#handshake.remote.lane
    this.#decoder.setSizeMax(limits.frameBytes)
    this.#enter('trusted')
    this.#owner.linkTrusted(this)
    if (this.isTrusted && this.#isMeasured) this.#ping(this.#stageMs)
  }

  #receiveUpdate(payload: Buffer): void {
    const hello = decodeHello(payload)
    const reason = typeof hello === 'string' ? hello : this.#owner.linkUpdated(this, hello)
    if (reason !== null) this.refuse(reason)
  }

  /**
   * Ping and pong: u64 the pinging side's monotonic clock in microseconds, u64 the sender's wall clock in ms.
   */
  #ping(nowMs: number): void {
    this.#pingMs = nowMs
    this.#write(LinkFrame.ping, this.#stamps(stampOf(nowMs)))
  }

  #pong(ping: Buffer): void {
    if (ping.length >= 16)
      this.#write(LinkFrame.pong, Buffer.concat([ping.subarray(0, 8), this.#stamps(0).subarray(8)]))
  }

  #stamps(monotonicUs: number): Buffer {
    const out = Buffer.allocUnsafe(16)
    writeU64(out, 0, monotonicUs)
    writeU64(out, 8, Math.max(0, Math.floor(this.#clock.wallMs())))
    return out
  }

  #receivePong(pong: Buffer): void {
    if (pong.length < 16 || !isU53(pong, 0) || !isU53(pong, 8)) return
    const pingUs = readU64(pong, 0)
    if (this.#staleRequestGuard.isBefore(pingUs)) return
    for (const { type, group, payload } of this.#staleRequestGuard.answered(pingUs)) {
      if (this.isTrusted) this.#owner.linkFrame(this, type, group, payload)
    }
    const rttMs = Math.max(0, this.#heardMs - pingUs / 1000)
    const clockOffsetMs = readU64(pong, 8) + rttMs / 2 - this.#clock.wallMs()
    if (this.#lane === 'control') this.#owner.linkPong(this, { rttMs, clockOffsetMs })
  }

  #write(type: number, payload: Buffer): void {
    this.framesOut++
    const chunks = payload.length === 0 ? NO_PAYLOAD : [payload]
    this.bytesOut += this.#writer.write(type, 0, chunks, payload.length)
  }

  #enter(stage: Stage): void {
    this.#stage = stage
    this.#stageMs = this.#clock.monotonicMs()
  }

  #close(): void {
    if (this.#stage === 'closed') return
    this.#enter('closed')
    this.#owner.linkClosed(this)
  }
}

/** The timestamp of a ping sent at `nowMs`. */
function stampOf(nowMs: number): number {
  return Math.floor(nowMs * 1000)
}

/** Whether readU64 accepts what a peer sent. */
function isU53(bytes: Buffer, offset: number): boolean {
  return readU32(bytes, offset + 4) < 2 ** 21
}
