/**
 * Group commit (R1): decides how long commands wait to be batched, into a log entry or into a frame to the leader. Each
 * batch has a fixed cost on every node, whatever it carries.
 *
 * A batch is sent when as many commands wait as are in flight. Closed-loop clients, which send again as soon as they
 * are answered, are best served together: once they have returned several times in a row, commands wait until nothing
 * is in flight, and then until the clients just answered have returned. A lone client does not wait, except once when
 * it sends less than before. If the round trip exceeds the longest wait (slow disks, distant nodes), waiting gains
 * little and is kept short.
 *
 * The groups of a node share socket writes and syncs, so these rules count the commands of all groups, and all send
 * their batches when one does (M4). A command's longest wait never depends on the progress of another group.
 */
import { limits } from '../protocol/limits.ts'

/** How long an answered client is expected to take to return. */
const RETURN_MS = 1
/** The longest wait when the round trip is long. */
const SLOW_PATH_WAIT_MS = 1
/** Clients are waited for once they have returned this many times in a row. */
const RETURNS_MIN = 8
/** The other groups stop counting a group whose oldest command is this old. */
const STALLED_MS = 250

/** With this many batches in flight, later ones merge into the newest, because applying may stall (R20). */
const BATCHES_MAX = 1_000

interface Batch {
  /** The number of its last command, or of its entry. */
  last: number
  commands: number
  readonly sentMs: number
}

/** What the forwarders of a node have in common, or its proposers. */
export class CommitRounds {
  /** The groups with commands that wait or are in flight. */
  readonly active = new Set<GroupCommit>()
  /** The group that was the first to send a batch in this event-loop iteration. */
  opener: GroupCommit | null = null
  /** The commands answered since a batch was sent, when their replies left, and how many have returned. */
  #answered = 0
  #answeredMs = 0
  #isAnswering = false
  #returned = 0
  #returnStreak = 0
  /** The commands that were already waiting when those were answered. */
  #before = 0
  #hasSent = false

  get isClosedLoop(): boolean {
    return this.#returnStreak >= RETURNS_MIN
  }

  onIteration(nowMs: number): void {
    if (this.#isAnswering) this.#answeredMs = nowMs
    this.#isAnswering = false
  }

  arrived(commands: number, nowMs: number): void {
    if (nowMs - this.#answeredMs < RETURN_MS) this.#returned += commands
  }

  sent(group: GroupCommit): void {
    this.opener ??= group
    this.#hasSent = true
  }

  answered(commands: number, waiting: number): void {
    if (this.#hasSent) {
      this.#returnStreak = this.#returned >= this.#answered ? this.#returnStreak + 1 : 0
      this.#hasSent = false
      this.#answered = 0
      this.#returned = 0
      this.#before = waiting
    }
    this.#answered += commands
    this.#isAnswering = true
  }

  /** How long the clients just answered may still take to join `waiting` commands; 0 if all have. */
  returnMs(waiting: number, nowMs: number): number {
    return waiting >= this.#before + this.#answered ? 0 : Math.max(0, this.#answeredMs + RETURN_MS - nowMs)
  }

  /** Forgets how the clients have behaved. */
  restart(): void {
    this.#answered = 0
    this.#returnStreak = 0
    this.#isAnswering = false
  }
}

interface NodeLoad {
  waiting: number
  inFlight: number
  /** The longest of the groups' last round trips. */
  tookMs: number
}

/** The batches of one group's forwarder or proposer. */
export class GroupCommit {
  readonly #rounds: CommitRounds
  /** The batches that were sent and are not applied here yet, oldest first. */
  readonly #batches: Batch[] = []
  #inFlight = 0
  /** The latency of the last applied batch. */
  #tookMs = 0
  /** The number of waiting commands at the last call of waitMs(), and when the oldest was queued. */
  #waiting = 0
  #queuedMs = 0

  constructor(rounds = new CommitRounds()) {
    this.#rounds = rounds
  }

  /** The number of commands that were sent and are not applied here yet. */
  get inFlight(): number {
    return this.#inFlight
  }

  /** The batches in flight may never be applied. */
  clear(): void {
    this.#batches.length = 0
    this.#inFlight = 0
    this.#tookMs = 0
    this.#waiting = 0
    this.#rounds.active.delete(this)
    if (this.#rounds.active.size === 0) this.#rounds.restart()
  }

  /** An event-loop iteration begins, so the replies of the previous one have been sent. */
  onIteration(nowMs: number): void {
    this.#rounds.onIteration(nowMs)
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
    this.#rounds.sent(this)
  }

  /** The batches up to `number` are applied here and their clients are answered, while `waiting` commands wait. */
  applied(number: number, waiting: number, nowMs: number): void {
    for (;;) {
      const oldest = this.#batches[0]
      if (oldest === undefined || oldest.last > number) return
      this.#batches.shift()
      this.#inFlight -= oldest.commands
      this.#tookMs = nowMs - oldest.sentMs
      this.#rounds.answered(oldest.commands, this.#nodeLoad(waiting, nowMs).waiting)
    }
  }

  /** How many more ms `waiting` commands, the oldest queued for `waitedMs`, should wait at most; 0 sends them now. */
  waitMs(waiting: number, waitedMs: number, nowMs: number): number {
    const rounds = this.#rounds
    rounds.active.add(this)
    rounds.arrived(Math.max(0, waiting - this.#waiting), nowMs)
    this.#waiting = waiting
    this.#queuedMs = nowMs - waitedMs
    if (rounds.opener !== null && rounds.opener !== this) return 0
    const load = this.#nodeLoad(waiting, nowMs)
    const isSlowPath = load.tookMs >= limits.entryDelayMs
    const restMs = (isSlowPath ? SLOW_PATH_WAIT_MS : limits.entryDelayMs) - waitedMs
    if (restMs <= 0) return 0
    const isTogether = rounds.isClosedLoop && !isSlowPath
    if (load.inFlight > 0) return isTogether || load.waiting < load.inFlight ? restMs : 0
    return isTogether ? Math.min(restMs, rounds.returnMs(load.waiting, nowMs)) : 0
  }

  /** Adds the other groups' commands to those of this one. */
  #nodeLoad(waiting: number, nowMs: number): NodeLoad {
    const { active } = this.#rounds
    const load = { waiting, inFlight: this.#inFlight, tookMs: this.#tookMs }
    for (const other of active) {
      if (other === this) continue
      const ageMs = nowMs - (other.#batches[0]?.sentMs ?? other.#queuedMs)
      if (other.#waiting + other.#inFlight === 0 || ageMs >= STALLED_MS) {
        active.delete(other)
        continue
      }
      load.waiting += other.#waiting
      load.inFlight += other.#inFlight
      load.tookMs = Math.max(load.tookMs, other.#tookMs)
    }
    return load
  }
}
