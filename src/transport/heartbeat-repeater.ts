/**
 * Heartbeat repeater (F19): stands in for a peer whose event loop is blocked. Node.js starts only one write on a TLS
 * socket per event-loop iteration, so such a peer cannot keep sending heartbeats. It sends them once, as `repeat`
 * frames, and this end delivers them again at every tick. Raft tolerates duplicate messages.
 *
 * The repetition ends with any other frame on the link, with the link, or after `timing.repeatMs`.
 */
import { timing } from './timing.ts'

export class HeartbeatRepeater {
  /** The encoded Raft message of each group. */
  readonly #heartbeats = new Map<number, Buffer>()
  #untilMs = 0

  add(group: number, heartbeat: Buffer, nowMs: number): void {
    if (this.#heartbeats.size === 0) this.#untilMs = nowMs + timing.repeatMs
    this.#heartbeats.set(group, heartbeat)
  }

  stop(): void {
    if (this.#heartbeats.size > 0) this.#heartbeats.clear()
  }

  due(nowMs: number): ReadonlyMap<number, Buffer> {
    if (nowMs > this.#untilMs) this.stop()
    return this.#heartbeats
  }
}
