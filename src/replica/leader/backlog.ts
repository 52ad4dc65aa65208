/**
 * Backlog: tracks the last index that the log had some time ago. Entries up to there that are still uncommitted have
 * outlived their clients' timeouts, and the clients were told that the outcome is unknown. A linearizable read waits
 * for them, so that a write that the read did not show cannot take effect after it. A log that commits in time has no
 * such entries.
 */

const PARTS = 5

export class Backlog {
  readonly #partMs: number
  /** A ring buffer of the log's last index at the end of each interval. */
  readonly #indexes: number[] = new Array<number>(PARTS + 1).fill(0)
  #newest = 0
  #notedMs = Number.NEGATIVE_INFINITY

  /** An entry counts as old at `ageMs`, or slightly later. */
  constructor(ageMs: number) {
    this.#partMs = ageMs / PARTS
  }

  /** Records the log's last index. It is called often. */
  note(lastIndex: number, nowMs: number): void {
    const passedMs = nowMs - this.#notedMs
    if (passedMs < this.#partMs) return
    this.#notedMs = nowMs
    // After a process stall everything is old at once.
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

  /** Leadership has changed, so the log may be overwritten. */
  clear(): void {
    this.#indexes.fill(0)
    this.#notedMs = Number.NEGATIVE_INFINITY
  }
}
