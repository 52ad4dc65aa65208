/**
 * How long commands wait for others before they leave together (R1), as an entry or on the way to the leader: that
 * costs every node the same, whatever it carries.
 *
 * They leave when as many wait as are under way. Clients that go on as soon as they are answered are served best
 * together: once they came back several times in a row, commands wait until nothing is under way, and then until those
 * just answered are back. A lone client waits for nobody, but once when it brings less than it used to. Where the way
 * takes longer than the longest wait (slow disks, nodes far apart), waiting gains little: there it is short.
 */
import { limits } from '../protocol/limits.ts'

/** Who was answered is expected back for so long. */
const BACK_MS = 1
/** The longest wait where the way is long. */
const FAR_MS = 1
/** Who came back so many times in a row is waited for. */
const HABIT = 8

/** Beyond so many groups under way the newest grows: applying may stand still for long (R20). */
const GROUPS = 1_000

interface Group {
  /** The number of its last command, or of its entry. */
  last: number
  commands: number
  readonly leftMs: number
}

export class Gathering {
  /** What left and is not applied here, oldest first. */
  readonly #groups: Group[] = []
  #underWay = 0
  /** How long the group took that was applied last. */
  #tookMs = 0
  /** How many commands waited when somebody last looked. */
  #waiting = 0
  /** Commands that were answered since a group left, and when the replies had left; how many came back since. */
  #answered = 0
  #answeredMs = 0
  #isAnswering = false
  #back = 0
  #timesBack = 0
  /** Those that waited already when they were answered. */
  #before = 0
  #hasLeft = false

  /** A turn begins: replies given in the one before have left. */
  onTurn(nowMs: number): void {
    if (this.#isAnswering) this.#answeredMs = nowMs
    this.#isAnswering = false
  }

  /** A group of `commands` leaves. */
  left(last: number, commands: number, nowMs: number): void {
    const newest = this.#groups[GROUPS - 1]
    if (newest === undefined) this.#groups.push({ last, commands, leftMs: nowMs })
    else {
      newest.last = last
      newest.commands += commands
    }
    this.#underWay += commands
    this.#waiting = Math.max(0, this.#waiting - commands)
    this.#hasLeft = true
  }

  /** What left is applied here up to `number`, while `waiting` commands wait: its clients are answered. */
  applied(number: number, waiting: number, nowMs: number): void {
    for (;;) {
      const oldest = this.#groups[0]
      if (oldest === undefined || oldest.last > number) return
      this.#groups.shift()
      this.#underWay -= oldest.commands
      this.#tookMs = nowMs - oldest.leftMs
      if (this.#hasLeft) this.#beginRound(waiting)
      this.#answered += oldest.commands
      this.#isAnswering = true
    }
  }

  #beginRound(waiting: number): void {
    this.#timesBack = this.#back >= this.#answered ? this.#timesBack + 1 : 0
    this.#hasLeft = false
    this.#answered = 0
    this.#back = 0
    this.#before = waiting
  }

  /** Milliseconds until `waiting` commands, the oldest for `waitedMs`, leave although nothing happens; 0 = now. */
  waitMs(waiting: number, waitedMs: number, nowMs: number): number {
    if (nowMs - this.#answeredMs < BACK_MS) this.#back += Math.max(0, waiting - this.#waiting)
    this.#waiting = waiting
    const isFar = this.#tookMs >= limits.entryDelayMs
    const restMs = (isFar ? FAR_MS : limits.entryDelayMs) - waitedMs
    if (restMs <= 0) return 0
    const isTogether = this.#timesBack >= HABIT && !isFar
    if (this.#underWay > 0) return isTogether || waiting < this.#underWay ? restMs : 0
    if (!isTogether || waiting >= this.#before + this.#answered) return 0
    return Math.min(restMs, Math.max(0, this.#answeredMs + BACK_MS - nowMs))
  }
}
