/**
 * Simulated link: one direction between two hosts, and the byte streams on it. The bytes of a stream arrive in order or
 * not at all. While the link is blocked or the receiver has no power, they wait, as if TCP were retransmitting; a
 * stream that makes no progress for too long breaks. With limited bandwidth, streams send segments round-robin, so a
 * few bytes never wait for another stream's megabytes.
 */
import type { Random } from '../../lib/random.ts'
import type { SimConnection } from './connection.ts'
import type { SimWorld } from './world.ts'

export interface LinkOptions {
  /** Minimum one-way latency. */
  readonly latencyMs: number
  /** The mean of an additional, exponentially distributed delay. */
  readonly jitterMs: number
  /** Probability of a delay with mean `tailMs` on top. */
  readonly tailRate: number
  readonly tailMs: number
  /** Bytes per millisecond, of all streams together; Infinity = not limited. */
  readonly bytesPerMs: number
}

/** The most that a stream sends in one round. */
const SEGMENT_BYTES = 16 * 1024

export class SimLink {
  readonly label: string
  options: LinkOptions
  /** Streams that are stalled until the link or the receiver is back. */
  readonly waiting = new Set<SimStream>()
  readonly #world: SimWorld
  readonly #random: Random
  #blockedSinceMs = Infinity
  /** The round-robin queue of streams with data to send when bandwidth is limited. */
  readonly #senders: SimStream[] = []
  #transmitting = false

  constructor(world: SimWorld, from: string, to: string, options: LinkOptions) {
    this.#world = world
    this.#random = world.random.fork(`link ${from} ${to}`)
    this.label = `net ${from}>${to}`
    this.options = options
  }

  get blocked(): boolean {
    return this.#blockedSinceMs < Infinity
  }

  /** Infinity while it is open. */
  get blockedSinceMs(): number {
    return this.#blockedSinceMs
  }

  block(): void {
    this.#blockedSinceMs = Math.min(this.#blockedSinceMs, this.#world.nowMs)
  }

  /** Stalled data is retransmitted within `retransmitMs`. */
  unblock(retransmitMs: number): void {
    if (!this.blocked) return
    this.#blockedSinceMs = Infinity
    for (const stream of this.waiting) stream.retry(this.#random.float() * retransmitMs)
  }

  /** Draws the one-way delay of a packet. */
  delayMs(): number {
    const { latencyMs, jitterMs, tailRate, tailMs } = this.options
    const delayMs = latencyMs + this.#exponential(jitterMs)
    return tailRate > 0 && this.#random.float() < tailRate ? delayMs + this.#exponential(tailMs) : delayMs
  }

  /** Queues a stream that has data, which the link then takes segment by segment. */
  enqueue(stream: SimStream): void {
    this.#senders.push(stream)
    if (!this.#transmitting) this.#transmit()
  }

  readonly #transmit = (): void => {
    const stream = this.#senders.shift()
    this.#transmitting = stream !== undefined
    if (stream === undefined) return
    const bytes = stream.transmit(SEGMENT_BYTES)
    if (stream.hasUnsent) this.#senders.push(stream)
    this.#world.schedule(bytes / this.options.bytesPerMs, `${this.label} sent`, this.#transmit)
  }

  #exponential(meanMs: number): number {
    return meanMs === 0 ? 0 : -meanMs * Math.log(1 - this.#random.float())
  }
}

/** Data, the end of the stream (FIN), or a reset (RST). */
export type Packet = Buffer | 'end' | 'reset'

interface InFlight {
  readonly packet: Packet
  readonly arrivesMs: number
}

/** One direction of one connection. */
export class SimStream {
  readonly #world: SimWorld
  readonly #link: SimLink
  readonly #timeoutMs: number
  readonly #isReachable: () => boolean
  readonly #sender: SimConnection
  readonly #receiver: SimConnection
  /** Taken by the kernel, but not sent yet because bandwidth is limited. */
  readonly #unsent: Packet[] = []
  readonly #queue: InFlight[] = []
  #lastArrivalMs = 0
  #waiting = false
  #isReset = false
  /** Incremented on every arrival, to distinguish a stalled stream from a slow one. */
  #progress = 0

  constructor(options: {
    world: SimWorld
    link: SimLink
    timeoutMs: number
    isReachable: () => boolean
    sender: SimConnection
    receiver: SimConnection
  }) {
    this.#world = options.world
    this.#link = options.link
    this.#timeoutMs = options.timeoutMs
    this.#isReachable = options.isReachable
    this.#sender = options.sender
    this.#receiver = options.receiver
  }

  get linkBlocked(): boolean {
    return this.#link.blocked
  }

  get hasUnsent(): boolean {
    return this.#unsent.length > 0
  }

  /** The minimum one-way latency, which is what an acknowledgement takes in this direction. */
  get latencyMs(): number {
    return this.#link.options.latencyMs
  }

  send(packet: Packet): void {
    if (packet === 'reset') return this.#reset()
    if (this.#link.options.bytesPerMs === Infinity && !this.hasUnsent) return this.#depart(packet, 0)
    this.#unsent.push(packet)
    if (this.#unsent.length === 1) this.#link.enqueue(this)
  }

  /** For the link: sends up to `maxBytes` now and returns how many were sent. */
  transmit(maxBytes: number): number {
    const packet = this.#unsent.shift()
    if (packet === undefined) return 0
    const isWhole = typeof packet === 'string' || packet.length <= maxBytes
    if (!isWhole) this.#unsent.unshift(packet.subarray(maxBytes))
    const segment = isWhole ? packet : packet.subarray(0, maxBytes)
    const bytes = segment.length * (typeof segment === 'string' ? 0 : 1)
    this.#depart(segment, bytes / this.#link.options.bytesPerMs)
    return bytes
  }

  #depart(packet: Packet, transmissionMs: number): void {
    const delayMs = transmissionMs + this.#link.delayMs()
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, this.#world.nowMs + delayMs)
    this.#queue.push({ packet, arrivesMs: this.#lastArrivalMs })
    this.#world.schedule(this.#lastArrivalMs - this.#world.nowMs, this.#link.label, this.#arrive)
  }

  /**
   * The sender's kernel forgets the connection: nothing is retransmitted, and the reset is sent once. If it is lost,
   * the peer is left with a half-open connection.
   */
  #reset(): void {
    this.#unsent.length = 0
    this.#isReset = true
    if (this.#waiting) this.#forget()
    else this.#depart('reset', 0)
  }

  #forget(): void {
    this.#queue.length = 0
    this.#waiting = false
    this.#link.waiting.delete(this)
  }

  /** Retries delivery, since the link may work again. */
  retry(delayMs: number): void {
    if (!this.#waiting) return
    this.#waiting = false
    this.#link.waiting.delete(this)
    this.#world.schedule(delayMs, `${this.#link.label} retry`, this.#arrive)
  }

  readonly #arrive = (): void => {
    for (;;) {
      const head = this.#queue[0]
      if (head === undefined || head.arrivesMs > this.#world.nowMs || this.#waiting) return
      if (this.#link.blocked || !this.#isReachable()) {
        this.#stall()
        return
      }
      this.#queue.shift()
      this.#progress++
      this.#receiver.receive(head.packet)
    }
  }

  #stall(): void {
    if (this.#isReset) return this.#forget()
    this.#waiting = true
    this.#link.waiting.add(this)
    const progress = this.#progress
    this.#world.schedule(this.#timeoutMs, `${this.#link.label} timeout`, () => {
      if (this.#progress === progress && this.#queue.length > 0) this.#sender.fail('ETIMEDOUT')
    })
  }
}
