/**
 * Group commit (R1): decides how long commands wait to be batched, into a log entry or into a frame to the leader. Each
 * batch has a fixed cost on every node, whatever it carries.
 *
 * A batch is sent when as many commands wait as are in flight. Closed-loop clients, which send again as soon as they
 * are answered, are best served together: once they have returned several times in a row, commands wait until nothing
 * is in flight, and then until the clients just answered have returned. A lone client does not wait, except once when
 * it sends less than before. If the round trip exceeds the longest wait (slow disks, distant nodes), waiting gains
 * little and is kept short.
 */
import { limits } from '../protocol/limits.ts'

/** How long an answered client is expected to take to return. */
const RETURN_MS = 1
/** The longest wait when the round trip is long. */
const SLOW_PATH_WAIT_MS = 1
/** Clients are waited for once they have returned this many times in a row. */
const RETURNS_MIN = 8

/** With this many batches in flight, later ones merge into the newest, because applying may stall (R20). */
const BATCHES_MAX = 1_000

interface Batch {
  /** The number of its last command, or of its entry. */
  last: number
  commands: number
  readonly sentMs: number
}

export class GroupCommit {
  /** The batches that were sent and are not applied here yet, oldest first. */
  readonly #batches: Batch[] = []
  #inFlight = 0
  /** The latency of the last applied batch. */
  #tookMs = 0
  /** The number of waiting commands at the last call of waitMs(). */
  #waiting = 0
  /** The commands answered since a batch was sent, when their replies left, and how many have returned. */
  #answered = 0
  #answeredMs = 0
  #isAnswering = false
  #returned = 0
  #returnStreak = 0
  /** The commands that were already waiting when those were answered. */
  #before = 0
  #hasSent = false

  /** The number of commands that were sent and are not applied here yet. */
  get inFlight(): number {
    return this.#inFlight
  }

  /** An event-loop iteration begins, so the replies of the previous one have been sent. */
  onIteration(nowMs: number): void {
    if (this.#isAnswering) this.#answeredMs = nowMs
    this.#isAnswering = false
  }

  /** Records that a batch of `commands` was sent. */
  sent(last: number, commands: number, nowMs: number): void {
    const newest = this.#batches[BATCHES_MAX - 1]
    if (newest === undefined) this.#batches.push({ last, commands, sentMs: nowMs })
    else {
      newest.last = last
      newest.commands += commands
    }
    this.#inFlight += commands
    this.#waiting = Math.max(0, this.#waiting - commands)
    this.#hasSent = true
  }

  /** The batches up to `number` are applied here and their clients are answered, while `waiting` commands wait. */
  applied(number: number, waiting: number, nowMs: number): void {
    for (;;) {
      const oldest = this.#batches[0]
      if (oldest === undefined || oldest.last > number) return
      this.#batches.shift()
      this.#inFlight -= oldest.commands
      this.#tookMs = nowMs - oldest.sentMs
      if (this.#hasSent) this.#beginRound(waiting)
      this.#answered += oldest.commands
      this.#isAnswering = true
    }
  }

  #beginRound(waiting: number): void {
    this.#returnStreak = this.#returned >= this.#answered ? this.#returnStreak + 1 : 0
    this.#hasSent = false
    this.#answered = 0
    this.#returned = 0
    this.#before = waiting
  }

  /** How many more ms `waiting` commands, the oldest queued for `waitedMs`, should wait at most; 0 sends them now. */
  waitMs(waiting: number, waitedMs: number, nowMs: number): number {
    if (nowMs - this.#answeredMs < RETURN_MS) this.#returned += Math.max(0, waiting - this.#waiting)
    this.#waiting = waiting
    const isSlowPath = this.#tookMs >= limits.entryDelayMs
    const restMs = (isSlowPath ? SLOW_PATH_WAIT_MS : limits.entryDelayMs) - waitedMs
    if (restMs <= 0) return 0
    const isTogether = this.#returnStreak >= RETURNS_MIN && !isSlowPath
    if (this.#inFlight > 0) return isTogether || waiting < this.#inFlight ? restMs : 0
    if (!isTogether || waiting >= this.#before + this.#answered) return 0
    return Math.min(restMs, Math.max(0, this.#answeredMs + RETURN_MS - nowMs))
  }
}
