/**
 * Fake peer of an older version, whose hello lacks `speaks`. It models only the keepalives: it answers pings, and pings
 * only after a second without input. So it stays silent while it receives a continuous stream of data.
 */
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { FrameWriter, LinkFrame, USER_FRAME_MIN } from '../../transport/frame.ts'
import { FrameDecoder } from '../../transport/frame-decoder.ts'
import { Handshake } from '../../transport/handshake.ts'
import { type Hello, NONCE_SIZE, VERSION_MAX, VERSION_MIN } from '../../transport/hello.ts'
import type { Connection } from '../../transport/network.ts'
import { helloOf } from './transport-world.ts'

const TICK_MS = 50
const PING_MS = 1_000

export class OldPeer {
  /** The number of frames received, not counting the connection's own. */
  frames = 0
  isClosed = false
  readonly #clock: Clock
  readonly #writer: FrameWriter
  readonly #decoder = new FrameDecoder(limits.frameBytes)
  readonly #handshake: Handshake
  #isTrusted = false
  #heardMs: number
  #pingMs = Number.NEGATIVE_INFINITY

  constructor(side: 'dialled' | 'accepted', name: string, connection: Connection, clock: Clock) {
    this.#clock = clock
    this.#heardMs = clock.monotonicMs()
    this.#writer = new FrameWriter((bytes) => connection.write(bytes))
    this.#handshake = new Handshake({ side, own: ownHello(name), secrets: [], check: () => null })
    connection.onData((bytes) => this.#receive(bytes))
    connection.onClose(() => {
      this.isClosed = true
    })
    if (side === 'dialled') this.#write(LinkFrame.hello, this.#handshake.hello)
    this.#tick()
  }

  #receive(bytes: Buffer): void {
    this.#heardMs = this.#clock.monotonicMs()
    this.#decoder.push(bytes)
    while (this.#decoder.next() === 'frame') this.#dispatch(this.#decoder.type, this.#decoder.payload)
  }

  #dispatch(type: number, payload: Buffer): void {
    if (type >= USER_FRAME_MIN) this.frames++
    else if (type === LinkFrame.ping) this.#write(LinkFrame.pong, payload)
    else if (!this.#isTrusted) {
      const step = this.#handshake.receive(type, payload)
      if (step.kind === 'send') this.#write(step.type, step.payload)
      this.#isTrusted = step.kind === 'trusted' || (step.kind === 'send' && step.trusted)
    }
  }

  #tick(): void {
    if (this.isClosed) return
    const nowMs = this.#clock.monotonicMs()
    if (this.#isTrusted && nowMs - Math.max(this.#heardMs, this.#pingMs) >= PING_MS) {
      this.#pingMs = nowMs
      this.#write(LinkFrame.ping, Buffer.alloc(16))
    }
    this.#clock.setTimer(TICK_MS, () => this.#tick())
  }

  #write(type: number, payload: Buffer): void {
    this.#writer.write(type, 0, [payload], payload.length)
  }
}

function ownHello(name: string): Hello {
  return {
    ...helloOf(name, 'of-an-old-program'),
    versionMin: VERSION_MIN,
    versionMax: VERSION_MAX,
    features: 0,
    revision: 0,
    lane: 'bulk',
    hasSecret: false,
    nonce: Buffer.alloc(NONCE_SIZE, 7),
  }
}
