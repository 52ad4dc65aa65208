/**
 * How far the log reached some time ago. What was in it then and is still not committed is older than anybody waits
 * for an outcome: its clients were told that nobody knows. A linearizable read waits for it, so that a write which the
 * read did not show cannot take effect behind it. A log that commits in time has no such entries, and reads wait for
 * nothing.
 */

const PARTS = 5

export class Backlog {
  readonly #partMs: number
  /** The log's last index at the end of each part of the time, as a ring; the last one is the newest. */
  readonly #indexes: number[] = new Array<number>(PARTS + 1).fill(0)
  #newest = 0
  #notedMs = Number.NEGATIVE_INFINITY

  /** `ageMs`: an entry counts from this age on, a little later at the most. */
  constructor(ageMs: number) {
    this.#partMs = ageMs / PARTS
  }

  /** Called often: the log reaches to `lastIndex`. */
  note(lastIndex: number, nowMs: number): void {
    const passedMs = nowMs - this.#notedMs
    if (passedMs < this.#partMs) return
    this.#notedMs = nowMs
    // After a standstill everything is old at once.
    const parts = passedMs === Number.POSITIVE_INFINITY ? 1 : Math.floor(passedMs / this.#partMs)
    for (let i = Math.min(parts, PARTS + 1); i > 0; i--) {
      this.#newest = (this.#newest + 1) % this.#indexes.length
      this.#indexes[this.#newest] = lastIndex
    }
  }

  /** Entries up to here are old. */
  get oldIndex(): number {
    return this.#indexes[(this.#newest + 1) % this.#indexes.length] as number
  }

  /** Another reign: the log may be another one from here on. */
  clear(): void {
    this.#indexes.fill(0)
    this.#notedMs = Number.NEGATIVE_INFINITY
  }
}
