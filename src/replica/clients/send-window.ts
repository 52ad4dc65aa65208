/**
 * How much of this node's writes may be on the way to the leader and back at once: about what the cluster can do in a
 * second, found by trying. What is beyond it waits at the origin, where it costs nobody anything and can still be
 * refused as surely not applied. Without it an overload feeds itself: everything waits so long that nobody waits for it
 * any more, and is done all the same.
 */
import { assert } from '../../lib/assert.ts'

const KiB = 1024

const BYTES_MIN = 256 * KiB
const BYTES_AT_FIRST = 1024 * KiB
const BYTES_MAX = 16 * 1024 * KiB
/** So many frames fill the window: one is on its way to the leader while another is on its way to the followers. */
const FRAMES = 8
const FRAME_BYTES_MIN = 64 * KiB
const FRAME_BYTES_MAX = 1024 * KiB
/** Frames shall wait for others for so long when there is more to do than can be done. */
const TARGET_MS = 1_000

interface Frame {
  /** Its number in the stream. */
  readonly number: number
  /** Its sequences, the second one exclusive. */
  readonly from: number
  readonly to: number
  readonly bytes: number
  readonly sentMs: number
}

interface OnItsWay {
  readonly frame: Frame
  /** Bytes that were on their way when it left, its own included. */
  readonly ahead: number
}

export class SendWindow {
  /** Oldest first. */
  readonly #frames: OnItsWay[] = []
  #bytes = 0
  #bytesMax = BYTES_AT_FIRST
  #isFull = false
  /** What the last frame took, and the fastest one: the way itself, without waiting. */
  #tookMs = 0
  #leastMs = Number.POSITIVE_INFINITY

  /** Bytes that the next frame may have; 0 = none may leave now. Ask only for something that waits. */
  room(): number {
    // Whatever its size, one frame may always be on its way.
    this.#isFull = this.#frames.length > 0 && this.#bytes >= this.#bytesMax
    if (this.#isFull) return 0
    return Math.min(FRAME_BYTES_MAX, Math.max(FRAME_BYTES_MIN, this.#bytesMax / FRAMES))
  }

  /** Nothing waits for room any more. */
  allSent(): void {
    this.#isFull = false
  }

  /** Writes wait for room. */
  get isFull(): boolean {
    return this.#isFull
  }

  /** Milliseconds that a write must still have to be worth sending while others wait; one is always tried. */
  get delayMs(): number {
    return this.#frames.length === 0 ? 0 : this.#tookMs
  }

  sent(frame: Frame): void {
    const last = this.#frames.at(-1)?.frame
    assert(
      last === undefined || frame.from >= last.to,
      () => `Frame from ${frame.from} follows one to ${last?.to}`,
    )
    this.#bytes += frame.bytes
    this.#frames.push({ frame, ahead: this.#bytes })
  }

  /** The write at `sequence` is applied here, and with it whatever was sent ahead of it is settled. */
  settled(sequence: number, nowMs: number): void {
    while (this.#frames.length > 0) {
      const { frame, ahead } = this.#frames[0] as OnItsWay
      if (frame.to > sequence + 1) return
      this.#frames.shift()
      this.#bytes -= frame.bytes
      this.#tookMs = nowMs - frame.sentMs
      this.#leastMs = Math.min(this.#leastMs, this.#tookMs)
      this.#adapt(ahead)
    }
    assert(this.#bytes === 0, () => `Nothing is on its way, but ${this.#bytes} bytes`)
  }

  /** The first sequence of the frame with this number; null when it is settled. */
  firstOf(number: number): number | null {
    return this.#frames.find(({ frame }) => frame.number === number)?.frame.from ?? null
  }

  /** Another stream begins: nothing is on its way any more. */
  clear(): void {
    this.#frames.length = 0
    this.#bytes = 0
  }

  /** A frame with `ahead` bytes on the way came through: how many would have waited just as long as they shall? */
  #adapt(ahead: number): void {
    const waitedMs = Math.max(1, this.#tookMs - this.#leastMs)
    const bytes = (ahead * TARGET_MS) / waitedMs
    if (waitedMs > TARGET_MS) this.#bytesMax = Math.max(BYTES_MIN, Math.min(this.#bytesMax, bytes))
    else if (this.#isFull && bytes > this.#bytesMax)
      this.#bytesMax = Math.min(BYTES_MAX, bytes, 2 * this.#bytesMax)
  }
}
