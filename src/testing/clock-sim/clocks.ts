/** Wall clocks of simulated machines. Most are correct; some are off by anything from a second to years. */
import type { Random } from '../../lib/random.ts'
import type { Machine } from '../node-sim/machine.ts'

/** The largest error of a synchronized clock. */
export const SYNC_ERROR_MS = 100
const WRONG_MIN_MS = 1_000
const WRONG_MAX_MS = 10 * 365 * 86_400_000

export class WallClocks {
  readonly #machines: readonly Machine[]
  readonly #random: Random
  readonly #skewMs = new Map<Machine, number>()

  constructor(machines: readonly Machine[], random: Random) {
    this.#machines = machines
    this.#random = random
  }

  get areCorrect(): boolean {
    return [...this.#skewMs.values()].every((ms) => ms === 0)
  }

  /** Sets some of the clocks, correctly or not. */
  change(): void {
    const random = this.#random
    const together = random.float() < 0.2 ? this.#draw() : null
    for (const machine of this.#machines) {
      if (together !== null) this.#skewMs.set(machine, together)
      else if (random.float() < 0.4) this.#skewMs.set(machine, random.float() < 0.5 ? 0 : this.#draw())
    }
    this.resync()
  }

  /** Removes accumulated drift, as time synchronization would: each clock returns to its intended skew. */
  resync(): void {
    for (const machine of this.#machines) {
      const { time } = machine.sim
      const targetMs = (this.#skewMs.get(machine) ?? 0) + (this.#random.float() * 2 - 1) * SYNC_ERROR_MS
      time.jump(targetMs - time.skewMs())
    }
  }

  #draw(): number {
    const ms = WRONG_MIN_MS * (WRONG_MAX_MS / WRONG_MIN_MS) ** this.#random.float()
    return this.#random.below(2) === 0 ? ms : -ms
  }
}
