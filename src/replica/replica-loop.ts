/**
 * Replica loop (M4): drives all replicas of a node with one ticker, and drains them together once per event-loop
 * iteration, so that they share socket writes and log syncs.
 *
 * A drain takes every replica that has work through one phase before it begins the next. Messages are sent before the
 * disk write starts, so that the followers' disks work in parallel with ours (Raft thesis 10.2.1). That is safe because
 * a Raft core releases a vote or an acknowledgement only once its state is synced. Committed entries are applied last:
 * the leader waits for a follower's disk, not for its state machine (R1).
 */
import type { Clock, Timer } from '../lib/clock.ts'
import { ElapsedTime } from '../lib/elapsed-time.ts'
import { RunningTime } from '../lib/running-time.ts'
import { CommitRounds } from './group-commit.ts'
import type { Replica } from './replica.ts'
import type { NodeGroupOptions } from './replica-options.ts'
import { IDLE_TICKS_MAX, Ticker } from './ticker.ts'
import { ApplySlice, SlicedQueue } from './time-slice.ts'

type ReplicaLoopOptions = Pick<NodeGroupOptions, 'clock' | 'transport' | 'log'>

interface LoopMember {
  readonly replica: Replica
  readonly tick: (ticks: number, nowMs: number) => void
  /** The ticks that have passed since `tick` was last called. */
  ticks: number
}

type BatchPhase = (replica: Replica, nowMs: number) => number

/** O16: a drain that has taken this long sends heartbeats between its phases, each of which copies a large command. */
const LONG_DRAIN_MS = 20

const forward: BatchPhase = (replica, nowMs) => replica.forward(nowMs)
const cut: BatchPhase = (replica, nowMs) => replica.cut(nowMs)

export class ReplicaLoop {
  readonly applySlice: ApplySlice
  readonly readQueue: SlicedQueue
  readonly elapsed: ElapsedTime
  readonly running: RunningTime
  readonly forwards = new CommitRounds()
  readonly proposals = new CommitRounds()
  readonly #options: ReplicaLoopOptions
  readonly #clock: Clock
  readonly #ticker: Ticker
  #members: LoopMember[] = []
  /** The replicas of the next drain. */
  #due: Replica[] = []
  #isScheduled = false
  /** The replicas whose commands wait for group commit. Every drain includes them, since any group may end the wait. */
  readonly #waiting: Replica[] = []
  #waitTimer: Timer | null = null
  #waitUntilMs = 0

  constructor(options: ReplicaLoopOptions) {
    const { clock } = options
    this.#options = options
    this.#clock = clock
    this.#ticker = new Ticker({
      clock,
      ticksAhead: () => this.#ticksAhead(),
      tick: (ticks) => this.#tick(ticks),
    })
    this.applySlice = new ApplySlice(clock)
    this.readQueue = new SlicedQueue({ clock, onOverrun: () => this.afterOverrun(0) })
    this.elapsed = new ElapsedTime(clock)
    this.running = new RunningTime(clock.monotonicMs())
  }

  /** The first tick comes at once. */
  add(replica: Replica, tick: LoopMember['tick']): void {
    if (this.#members.push({ replica, tick, ticks: 0 }) === 1) return this.#ticker.start()
    tick(0, this.#clock.monotonicMs())
    this.wake()
  }

  /** The loop ends with its last replica. */
  remove(replica: Replica): void {
    this.#members = this.#members.filter((member) => member.replica !== replica)
    if (this.#members.length > 0) return
    this.#ticker.stop()
    this.#waitTimer?.cancel()
  }

  /** A replica must tick at the full rate. */
  wake(): void {
    this.#ticker.wake()
  }

  /** Drains the replica at the end of this event-loop iteration. It must not be scheduled already. */
  schedule(replica: Replica): void {
    this.#due.push(replica)
    this.#scheduleDrain()
  }

  /** The event loop was blocked: for `appliedMs` by a command that the other nodes run too, or (0) by a read. */
  afterOverrun(appliedMs: number): void {
    for (const { replica } of this.#members) replica.afterOverrun(appliedMs)
  }

  /** F19: a command is blocking the event loop, and with it all groups that this node leads. */
  sendHeartbeats(): void {
    this.#options.transport.sendWhileBlocked(this.#members.flatMap(({ replica }) => replica.takeHeartbeats()))
  }

  #scheduleDrain(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#clock.defer(this.#drain)
  }

  readonly #drain = (): void => {
    const { transport, log } = this.#options
    this.#isScheduled = true
    while (this.#waiting.length > 0) this.#waiting.pop()?.schedule()
    const due = this.#due
    this.#due = []
    this.#isScheduled = false
    const nowMs = this.#clock.monotonicMs()
    for (const replica of due) replica.begin(nowMs)
    this.#sendBatches(due, this.forwards, forward, nowMs)
    this.#keepAlive(nowMs)
    this.#sendBatches(due, this.proposals, cut, nowMs)
    this.#keepAlive(nowMs)
    for (const replica of due) replica.replicate(nowMs)
    if (this.#members.length === 0) return
    transport.flush()
    log.flush()
    this.#keepAlive(nowMs)
    this.applySlice.renew()
    for (const replica of due) replica.apply()
    transport.flush()
  }

  #keepAlive(sinceMs: number): void {
    if (this.#clock.monotonicMs() - sinceMs >= LONG_DRAIN_MS) this.sendHeartbeats()
  }

  /** When a group sends a batch, the groups that had just decided to wait send theirs too. */
  #sendBatches(due: readonly Replica[], rounds: CommitRounds, send: BatchPhase, nowMs: number): void {
    rounds.opener = null
    let waitMs = this.#runPhase(due, send, nowMs)
    if (waitMs > 0 && rounds.opener !== null && due.length > 1) waitMs = this.#runPhase(due, send, nowMs)
    if (waitMs === 0 || (this.#waitTimer !== null && this.#waitUntilMs <= nowMs + waitMs)) return
    this.#waitTimer?.cancel()
    this.#waitUntilMs = nowMs + waitMs
    this.#waitTimer = this.#clock.setTimer(waitMs, () => {
      this.#waitTimer = null
      this.#scheduleDrain()
    })
  }

  /** Returns the shortest wait, or 0 if no replica waits. */
  #runPhase(due: readonly Replica[], send: BatchPhase, nowMs: number): number {
    let shortestMs = 0
    for (const replica of due) {
      const waitMs = send(replica, nowMs)
      if (waitMs === 0) continue
      this.#waiting.push(replica)
      if (shortestMs === 0 || waitMs < shortestMs) shortestMs = waitMs
    }
    return shortestMs
  }

  /** Replicas without client requests tick together, when one of them must, however busy the others are. */
  #tick(ticks: number): void {
    const members = this.#members
    const nowMs = this.#clock.monotonicMs()
    for (const member of members) member.ticks += ticks
    const busy = members.filter(({ replica }) => !replica.clients.isIdle)
    const isForAll =
      busy.length === 0 || members.some((member) => member.replica.clients.isIdle && idleTicks(member) <= 0)
    this.#isScheduled = true
    for (const member of isForAll ? members : busy) {
      member.tick(member.ticks, nowMs)
      member.ticks = 0
    }
    if (isForAll || busy.length === members.length) this.#alignHeartbeats()
    this.#drain()
  }

  /** The groups that this node leads send their heartbeats with the earliest, in one write to each peer. */
  #alignHeartbeats(): void {
    let ticks = Number.POSITIVE_INFINITY
    for (const { replica } of this.#members) ticks = Math.min(ticks, replica.core.ticksToHeartbeat)
    for (const { replica } of this.#members) replica.core.heartbeatWithin(ticks)
  }

  #ticksAhead(): number {
    let ticks = IDLE_TICKS_MAX
    for (const member of this.#members) {
      if (!member.replica.clients.isIdle) return 1
      ticks = Math.min(ticks, idleTicks(member))
    }
    return Math.max(1, ticks)
  }
}

/** How many more ticks may pass before a replica without client requests must be given them. */
function idleTicks({ replica, ticks }: LoopMember): number {
  return Math.min(replica.core.ticksAhead, IDLE_TICKS_MAX) - ticks
}
