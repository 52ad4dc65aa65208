/**
 * Send window: adaptive flow control for forwarded writes. It keeps about one second of the cluster's throughput in
 * flight. Further writes wait on the gateway node, where they cost nothing and can still be refused as certainly not
 * applied. Without it overload feeds itself: writes queue until their clients give up, and are executed anyway.
 */
import { assert } from '../../lib/assert.ts'

const KiB = 1024

const BYTES_MIN = 256 * KiB
const BYTES_INITIAL = 1024 * KiB
const BYTES_MAX = 16 * 1024 * KiB
/** This many frames fill the window, so that one travels to the leader while another is being replicated. */
const FRAMES = 8
const FRAME_BYTES_MIN = 64 * KiB
const FRAME_BYTES_MAX = 1024 * KiB
/** The queueing delay to aim for under overload. */
const TARGET_DELAY_MS = 1_000

interface Frame {
  /** Its number in the stream. */
  readonly number: number
  /** Its range of sequence numbers; `to` is exclusive. */
  readonly from: number
  readonly to: number
  readonly bytes: number
  readonly sentMs: number
}

interface InFlightFrame {
  readonly frame: Frame
  /** The bytes in flight when it was sent, including its own. */
  readonly ahead: number
}

export class SendWindow {
  /** Oldest first. */
  readonly #frames: InFlightFrame[] = []
  #bytes = 0
  #bytesMax = BYTES_INITIAL
  #isFull = false
  /** The latency of the last frame, and the lowest latency, which is that without queueing. */
  #latencyMs = 0
  #baseLatencyMs = Number.POSITIVE_INFINITY

  /** The size limit of the next frame; 0 if none may be sent now. Call this only when there is data to send. */
  room(): number {
    // One frame may always be in flight, whatever its size.
    this.#isFull = this.#frames.length > 0 && this.#bytes >= this.#bytesMax
    if (this.#isFull) return 0
    return Math.min(FRAME_BYTES_MAX, Math.max(FRAME_BYTES_MIN, this.#bytesMax / FRAMES))
  }

  /** Records that no write waits for the window any more. */
  allSent(): void {
    this.#isFull = false
  }

  /** Writes are waiting for the window to open. */
  get isFull(): boolean {
    return this.#isFull
  }

  get isEmpty(): boolean {
    return this.#frames.length === 0
  }

  /** The time that a write must have left to be worth sending while others wait. One is always tried. */
  get delayMs(): number {
    return this.#frames.length === 0 ? 0 : this.#latencyMs
  }

  sent(frame: Frame): void {
    const last = this.#frames.at(-1)?.frame
    assert(
      last === undefined || frame.from >= last.to,
      () => `Frame starting at ${frame.from} overlaps the previous one, which ends at ${last?.to}`,
    )
    this.#bytes += frame.bytes
    this.#frames.push({ frame, ahead: this.#bytes })
  }

  /** The write at `sequence` is applied here, which also settles everything sent before it. */
  settled(sequence: number, nowMs: number): void {
    while (this.#frames.length > 0) {
      const { frame, ahead } = this.#frames[0] as InFlightFrame
      if (frame.to > sequence + 1) return
      this.#frames.shift()
      this.#bytes -= frame.bytes
      this.#latencyMs = nowMs - frame.sentMs
      this.#baseLatencyMs = Math.min(this.#baseLatencyMs, this.#latencyMs)
      this.#adapt(ahead)
    }
    assert(this.#bytes === 0, () => `No frames are in flight, but ${this.#bytes} bytes are accounted for`)
  }

  /** The first sequence of the frame with this number; null when it is settled. */
  firstOf(number: number): number | null {
    return this.#frames.find(({ frame }) => frame.number === number)?.frame.from ?? null
  }

  /** A new stream begins, so nothing is in flight any more. */
  clear(): void {
    this.#frames.length = 0
    this.#bytes = 0
  }

  /** Resizes the window from a frame sent with `ahead` bytes in flight, to the size that gives the target delay. */
  #adapt(ahead: number): void {
    const waitedMs = Math.max(1, this.#latencyMs - this.#baseLatencyMs)
    const bytes = (ahead * TARGET_DELAY_MS) / waitedMs
    if (waitedMs > TARGET_DELAY_MS) this.#bytesMax = Math.max(BYTES_MIN, Math.min(this.#bytesMax, bytes))
    else if (this.#isFull && bytes > this.#bytesMax)
      this.#bytesMax = Math.min(BYTES_MAX, bytes, 2 * this.#bytesMax)
  }
}
