/**
 * Commit notifier (R1): decides when followers learn a new commit index. It normally goes with the next append. If this
 * iteration sent none, it goes alone to the nodes whose clients wait for it, and to the others after 1 ms without an
 * append (4 ms under a steady flow of commits). The Raft core tracks who has it.
 *
 * Invariant (R15): when the leader applies an entry, it has announced the commit to all followers or to none. Any entry
 * may be slow. If it blocked the leader and only some followers, the rest would hear no majority and refuse commands.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { RaftCore } from '../../raft/core.ts'
import type { Proposer } from './proposer.ts'

const DELAY_MS = 1
/** If the previous commit was this recent, another append is likely, and the notification waits as long for it. */
const FLOW_MS = limits.entryDelayMs
/** After a slow command, more of them are expected for this long. */
const SLOW_PERIOD_MS = 60_000
/** Up to this many commands are applied before the waiting nodes are notified, which saves notifying the others. */
const FEW_COMMANDS = 8

export interface CommitNotifierOptions {
  readonly clock: Clock
  readonly core: Pick<RaftCore, 'commitIndex' | 'commitBroadcastDue' | 'commitIsUneven' | 'broadcastCommit'>
  readonly proposer: Pick<Proposer, 'takeRemote' | 'commandsInFlight'>
  /** Sends what broadcastCommit() made. */
  readonly pump: () => void
  /** Schedules another drain of the replica. */
  readonly schedule: () => void
}

export class CommitNotifier {
  readonly #options: CommitNotifierOptions
  /** The nodes whose clients wait for the commit index. */
  readonly #waiting: PeerId[] = []
  /** Since when some follower has lacked the commit index; null if all have it. */
  #sinceMs: number | null = null
  /** When the last notification became due, and how long the current one may wait. */
  #lastMs = Number.NEGATIVE_INFINITY
  #delayMs = DELAY_MS
  #timer: Timer | null = null
  #slowUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: CommitNotifierOptions) {
    this.#options = options
  }

  /** A command has blocked this node. */
  expectSlowCommands(): void {
    this.#slowUntilMs = this.#options.clock.monotonicMs() + SLOW_PERIOD_MS
  }

  /**
   * Called before entries are applied. Where one may be slow, all followers hear of the commit first, so that the
   * replicas are blocked at the same time. Otherwise the followers would elect one leader after the other, and each
   * would be blocked in turn. A new leader has to expect the entry that blocked its predecessor.
   */
  beforeApplying(isNewLeader: boolean, nowMs: number): void {
    const { core, proposer } = this.#options
    if ((isNewLeader || nowMs < this.#slowUntilMs) && core.commitBroadcastDue) this.#notify()
    else if (proposer.commandsInFlight > FEW_COMMANDS || core.commitIsUneven) this.notifyWaiting()
  }

  /** Notifies the nodes whose clients wait, and the other followers too unless this node has applied the entries. */
  notifyWaiting(): void {
    const { proposer, core } = this.#options
    for (const writer of proposer.takeRemote(core.commitIndex)) this.#waiting.push(writer)
    if (this.#waiting.length > 0) this.#notify(this.#waiting.splice(0))
    if (core.commitIsUneven) this.#notify()
  }

  /** Called at the end of an iteration. Notifies the remaining followers if their delay is over. */
  notifyIfDue(): void {
    const { core, clock } = this.#options
    if (!core.commitBroadcastDue) {
      this.#sinceMs = null
      return
    }
    this.#sinceMs ??= this.#begin(clock.monotonicMs())
    if (this.#waits(this.#sinceMs)) return
    this.#sinceMs = null
    this.#notify()
  }

  /** A read on the node `reader` waits for the commit index, which is sent at the end of this iteration. */
  notifySoon(reader: PeerId): void {
    this.#waiting.push(reader)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #begin(nowMs: number): number {
    this.#delayMs = nowMs - this.#lastMs <= FLOW_MS ? FLOW_MS : DELAY_MS
    this.#lastMs = nowMs
    return nowMs
  }

  /** True while an append may still carry the commit index. A drain is scheduled for the end of that time. */
  #waits(sinceMs: number): boolean {
    const { clock, schedule } = this.#options
    const leftMs = sinceMs + this.#delayMs - clock.monotonicMs()
    if (leftMs <= 0) return false
    this.#timer ??= clock.setTimer(leftMs, () => {
      this.#timer = null
      // An append may have carried the index that this timer was set for, and a newer one may be waiting.
      if (this.#sinceMs !== null && !this.#waits(this.#sinceMs)) schedule()
    })
    return true
  }

  /** Notifies the followers that lack the commit index: all of them, or those among `only`. */
  #notify(only?: readonly PeerId[]): void {
    this.#options.core.broadcastCommit(only)
    this.#options.pump()
  }
}
