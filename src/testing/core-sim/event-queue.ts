/**
 * Event queue in virtual time: a heap of events that run one at a time in order of (time, insertion). It is the only
 * source of ordering in the simulation.
 */
import { SimEvent, SimHeap } from '../sim/heap.ts'

export class RaftSimEventQueue {
  #now = 0
  #sequence = 0
  readonly #heap = new SimHeap()

  /** Virtual milliseconds since the start. */
  get now(): number {
    return this.#now
  }

  /** The number of events scheduled so far, whether run or pending. */
  get scheduled(): number {
    return this.#sequence
  }

  after(delayMs: number, action: () => void): void {
    this.#sequence++
    this.#heap.push(new SimEvent(this.#now + delayMs, this.#sequence, null, '', action))
  }

  /** Runs the next event; false when there is none up to `untilMs`. */
  runOne(untilMs: number): boolean {
    const event = this.#heap.peek()
    if (event === undefined || event.time > untilMs) return false
    this.#heap.pop()
    this.#now = event.time
    event.run?.()
    return true
  }
}
