/**
 * Stale request guard: protects a connection after this process was paused. Data may have waited in the kernel for the
 * whole pause, while the peer closed the connection and told its clients that the outcome is unknown. So frames that
 * would still take effect are held until the peer answers a new ping, which a closed connection never does.
 */
import { limits } from '../protocol/limits.ts'
import { FrameType } from './types.ts'

/** Requests that their sender would not expect to run minutes later. Other frames detect staleness themselves. */
const GUARDED_TYPES: ReadonlySet<number> = new Set([
  FrameType.forward,
  FrameType.openSession,
  FrameType.admin,
  FrameType.tunnel,
])

export interface HeldFrame {
  readonly type: number
  readonly group: number
  readonly payload: Buffer
}

export class StaleRequestGuard {
  /** The timestamp of the ping whose answer releases the held frames; null if the guard is inactive. */
  #pingUs: number | null = null
  #held: HeldFrame[] = []
  #heldBytes = 0

  /** Activates the guard. A ping with this timestamp has just been sent. */
  begin(pingUs: number): void {
    this.#pingUs = pingUs
  }

  /** Whether this ping was sent before the pause, so that its round trip does not measure the network. */
  isBefore(pingUs: number): boolean {
    return this.#pingUs !== null && pingUs < this.#pingUs
  }

  holds(type: number): boolean {
    return this.#pingUs !== null && GUARDED_TYPES.has(type)
  }

  /** False when there is no room for more (R20). */
  hold(frame: HeldFrame): boolean {
    this.#held.push(frame)
    this.#heldBytes += frame.payload.length
    return this.#heldBytes <= 2 * limits.peerQueueBytes
  }

  /** Handles the answer to a ping. If that deactivates the guard, returns the held frames in order. */
  answered(pingUs: number): readonly HeldFrame[] {
    if (this.#pingUs === null || pingUs < this.#pingUs) return []
    const held = this.#held
    this.#pingUs = null
    this.#held = []
    this.#heldBytes = 0
    return held
  }
}
